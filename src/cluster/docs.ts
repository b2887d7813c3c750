/** COMMAND DOCS entries of the cluster commands. */
import type { DocsOf } from '../engine/command-doc.ts';
import type { clusterRows } from './rows.ts';

export const clusterDocs: DocsOf<typeof clusterRows> = {
  asking: {
    summary: 'Allow the next command to access a slot that is being imported',
    complexity: 'O(1)',
  },
  readonly: {
    summary: 'Enable reads from a cluster replica on this connection',
    complexity: 'O(1)',
  },
  readwrite: {
    summary: 'Disable reads from a cluster replica on this connection',
    complexity: 'O(1)',
  },
  shardscope: {
    summary:
      'Run the next query only on the keys of this shard. Cluster nodes send this command to each other',
    complexity: 'O(N), N = size of the request',
    arguments: [
      { name: 'version', type: 'integer' },
      { name: 'request', type: 'string', optional: true },
    ],
  },
  clusterscan: {
    summary: 'Iterate over the keys of the whole cluster',
    complexity: 'O(N), N = keys returned',
    arguments: [
      { name: 'cursor', type: 'string' },
      { name: 'match-pattern', type: 'pattern', token: 'MATCH', optional: true },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
      { name: 'type', type: 'string', token: 'TYPE', optional: true },
      { name: 'slot', type: 'integer', token: 'SLOT', optional: true },
    ],
  },
  cluster: {
    summary: 'Manage and inspect the cluster',
    complexity: 'Depends on the subcommand',
    subcommands: {
      addslots: {
        summary: 'Assign unassigned slots to this node',
        complexity: 'O(N), N = slots given',
        arguments: [{ name: 'slot', type: 'integer', multiple: true }],
      },
      addslotsrange: {
        summary: 'Assign ranges of unassigned slots to this node',
        complexity: 'O(N), N = slots in the ranges',
        arguments: [
          {
            name: 'range',
            type: 'block',
            multiple: true,
            arguments: [
              { name: 'start-slot', type: 'integer' },
              { name: 'end-slot', type: 'integer' },
            ],
          },
        ],
      },
      bumpepoch: { summary: 'Advance the configuration epoch of this node', complexity: 'O(1)' },
      cancelslotmigrations: {
        summary: 'Cancel all slot migrations started by this node',
        complexity: 'O(N), N = migrations cancelled',
      },
      'count-failure-reports': {
        summary: 'Count the active failure reports for a node',
        complexity: 'O(N), N = failure reports',
        arguments: [{ name: 'node-id', type: 'string' }],
      },
      countkeysinslot: {
        summary: 'Count the keys in a slot',
        complexity: 'O(1)',
        arguments: [{ name: 'slot', type: 'integer' }],
      },
      delslots: {
        summary: 'Mark slots as unassigned',
        complexity: 'O(N), N = slots given',
        arguments: [{ name: 'slot', type: 'integer', multiple: true }],
      },
      delslotsrange: {
        summary: 'Mark ranges of slots as unassigned',
        complexity: 'O(N), N = slots in the ranges',
        arguments: [
          {
            name: 'range',
            type: 'block',
            multiple: true,
            arguments: [
              { name: 'start-slot', type: 'integer' },
              { name: 'end-slot', type: 'integer' },
            ],
          },
        ],
      },
      failover: {
        summary: "Start a manual failover of this replica's primary",
        complexity: 'O(1)',
        arguments: [
          {
            name: 'options',
            type: 'oneof',
            optional: true,
            arguments: [
              { name: 'force', type: 'pure-token', token: 'FORCE' },
              { name: 'takeover', type: 'pure-token', token: 'TAKEOVER' },
            ],
          },
        ],
      },
      flushslot: {
        summary: 'Delete all keys in a slot',
        complexity: 'O(N), N = keys in the slot',
        arguments: [
          { name: 'slot', type: 'integer' },
          {
            name: 'flush-type',
            type: 'oneof',
            optional: true,
            arguments: [
              { name: 'async', type: 'pure-token', token: 'ASYNC' },
              { name: 'sync', type: 'pure-token', token: 'SYNC' },
            ],
          },
        ],
      },
      flushslots: { summary: 'Mark all slots of this node as unassigned', complexity: 'O(1)' },
      forget: {
        summary: 'Remove a node from the cluster',
        complexity: 'O(1)',
        arguments: [{ name: 'node-id', type: 'string' }],
      },
      getkeysinslot: {
        summary: 'List the keys in a slot',
        complexity: 'O(N), N = keys requested',
        arguments: [
          { name: 'slot', type: 'integer' },
          { name: 'count', type: 'integer' },
        ],
      },
      getslotmigrations: {
        summary: 'List active and recent slot migrations to and from this node',
        complexity: 'O(N), N = migrations listed',
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      info: { summary: 'Return information about the state of the cluster', complexity: 'O(1)' },
      journal: {
        summary: 'List recent failovers and role changes',
        complexity: 'O(N), N = entries returned',
        arguments: [{ name: 'count', type: 'integer', optional: true }],
      },
      keyslot: {
        summary: 'Return the hash slot of a key',
        complexity: 'O(N), N = length of the key',
        arguments: [{ name: 'key', type: 'string' }],
      },
      links: {
        summary: 'List the connections to and from other nodes',
        complexity: 'O(N), N = nodes',
      },
      meet: {
        summary: 'Add a node to the cluster',
        complexity: 'O(1)',
        history: [['4.0.0', 'Added the optional `cluster_bus_port` argument.']],
        arguments: [
          { name: 'ip', type: 'string' },
          { name: 'port', type: 'integer' },
          { name: 'cluster-bus-port', type: 'integer', optional: true, since: '4.0.0' },
        ],
      },
      migrateslots: {
        summary: 'Atomically migrate slots and their keys to other nodes',
        complexity: 'O(N), N = slots in the ranges',
        arguments: [
          {
            name: 'migration-group',
            type: 'block',
            multiple: true,
            arguments: [
              { name: 'slotsrange-token', type: 'pure-token', token: 'SLOTSRANGE' },
              {
                name: 'range',
                type: 'block',
                multiple: true,
                arguments: [
                  { name: 'start-slot', type: 'integer' },
                  { name: 'end-slot', type: 'integer' },
                ],
              },
              { name: 'node-token', type: 'pure-token', token: 'NODE' },
              { name: 'node-id', type: 'string' },
            ],
          },
        ],
      },
      migration: {
        summary:
          'Atomically import slots and their keys from another node, or inspect or cancel an import',
        complexity: 'O(N), N = slots in the ranges',
        arguments: [
          {
            name: 'subcommand',
            type: 'oneof',
            arguments: [
              {
                name: 'import',
                type: 'block',
                token: 'IMPORT',
                multiple: true,
                arguments: [
                  { name: 'start-slot', type: 'integer' },
                  { name: 'end-slot', type: 'integer' },
                ],
              },
              {
                name: 'cancel',
                type: 'oneof',
                token: 'CANCEL',
                arguments: [
                  { name: 'task-id', type: 'string', token: 'ID' },
                  { name: 'all', type: 'pure-token', token: 'ALL' },
                ],
              },
              {
                name: 'status',
                type: 'oneof',
                token: 'STATUS',
                arguments: [
                  { name: 'task-id', type: 'string', token: 'ID' },
                  { name: 'all', type: 'pure-token', token: 'ALL' },
                ],
              },
            ],
          },
        ],
      },
      myid: { summary: 'Return the ID of this node', complexity: 'O(1)' },
      myshardid: { summary: "Return the ID of this node's shard", complexity: 'O(1)' },
      nodes: {
        summary: 'List the nodes, in the format of nodes.conf',
        complexity: 'O(N), N = nodes',
      },
      replicas: {
        summary: 'List the replicas of a primary',
        complexity: 'O(N), N = replicas',
        arguments: [{ name: 'node-id', type: 'string' }],
      },
      replicate: {
        summary: 'Make this node a replica of a primary, or stop replicating',
        complexity: 'O(1)',
        history: [['9.0.0', 'NO ONE']],
        arguments: [
          {
            name: 'args',
            type: 'oneof',
            arguments: [
              { name: 'node-id', type: 'string' },
              {
                name: 'no-one',
                type: 'block',
                since: '9.0.0',
                arguments: [
                  { name: 'no', type: 'pure-token', token: 'NO' },
                  { name: 'one', type: 'pure-token', token: 'ONE' },
                ],
              },
            ],
          },
        ],
      },
      reset: {
        summary: 'Reset this node and remove it from the cluster',
        complexity: 'O(N), N = nodes; a replica also deletes all its keys',
        arguments: [
          {
            name: 'reset-type',
            type: 'oneof',
            optional: true,
            arguments: [
              { name: 'hard', type: 'pure-token', token: 'HARD' },
              { name: 'soft', type: 'pure-token', token: 'SOFT' },
            ],
          },
        ],
      },
      saveconfig: { summary: 'Write nodes.conf', complexity: 'O(1)' },
      'set-config-epoch': {
        summary: 'Set the configuration epoch of a new node',
        complexity: 'O(1)',
        arguments: [{ name: 'config-epoch', type: 'integer' }],
      },
      setslot: {
        summary: 'Assign a slot to a node, or set its migration state',
        complexity: 'O(1)',
        arguments: [
          { name: 'slot', type: 'integer' },
          {
            name: 'subcommand',
            type: 'oneof',
            arguments: [
              { name: 'importing', display: 'node-id', type: 'string', token: 'IMPORTING' },
              { name: 'migrating', display: 'node-id', type: 'string', token: 'MIGRATING' },
              { name: 'node', display: 'node-id', type: 'string', token: 'NODE' },
              { name: 'stable', type: 'pure-token', token: 'STABLE' },
            ],
          },
          { name: 'timeout', type: 'integer', token: 'TIMEOUT', optional: true },
        ],
      },
      shards: {
        summary: 'List the shards, with the slots and nodes of each',
        complexity: 'O(N), N = nodes',
      },
      slaves: {
        summary: 'List the replicas of a primary',
        complexity: 'O(N), N = replicas',
        arguments: [{ name: 'node-id', type: 'string' }],
      },
      'slot-stats': {
        summary: 'Return usage statistics for the slots of this node',
        complexity: 'O(N), or O(N*log(N)) with ORDERBY, N = slots examined',
        arguments: [
          {
            name: 'filter',
            type: 'oneof',
            arguments: [
              {
                name: 'slotsrange',
                type: 'block',
                token: 'SLOTSRANGE',
                arguments: [
                  { name: 'start-slot', type: 'integer' },
                  { name: 'end-slot', type: 'integer' },
                ],
              },
              {
                name: 'orderby',
                type: 'block',
                token: 'ORDERBY',
                arguments: [
                  { name: 'metric', type: 'string' },
                  { name: 'limit', type: 'integer', token: 'LIMIT', optional: true },
                  {
                    name: 'order',
                    type: 'oneof',
                    optional: true,
                    arguments: [
                      { name: 'asc', type: 'pure-token', token: 'ASC' },
                      { name: 'desc', type: 'pure-token', token: 'DESC' },
                    ],
                  },
                ],
              },
            ],
          },
        ],
      },
      slots: {
        summary: 'List ranges of slots with their nodes',
        complexity: 'O(N), N = nodes',
        history: [
          ['4.0.0', 'Added node IDs.'],
          ['7.0.0', 'Added additional networking metadata field.'],
        ],
      },
      syncslots: {
        summary: 'Coordinate an atomic slot migration between nodes',
        complexity: 'Depends on the subcommand',
      },
    },
  },
};
