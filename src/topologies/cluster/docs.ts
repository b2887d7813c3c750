/** COMMAND DOCS entries of the cluster commands. */
import type { DocsOf } from '../../database/engine/command-doc.ts';
import {
  after,
  block,
  integer,
  keyword,
  multiple,
  oneOf,
  option,
  optional,
  pattern,
  shownAs,
  since,
  string,
} from '../../database/engine/registry/argument-docs.ts';
import type { clusterRows } from './rows.ts';

const slotRanges = multiple(block('range', integer('start-slot'), integer('end-slot')));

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
    arguments: [integer('version'), optional(string('request'))],
  },
  clusterscan: {
    summary: 'Iterate over the keys of the whole cluster',
    complexity: 'O(N), N = keys returned',
    arguments: [
      string('cursor'),
      option('MATCH', pattern('match-pattern')),
      option('COUNT', integer('count')),
      option('TYPE', string('type')),
      option('SLOT', integer('slot')),
    ],
  },
  cluster: {
    summary: 'Manage and inspect the cluster',
    complexity: 'Depends on the subcommand',
    subcommands: {
      addslots: {
        summary: 'Assign unassigned slots to this node',
        complexity: 'O(N), N = slots given',
        arguments: [multiple(integer('slot'))],
      },
      addslotsrange: {
        summary: 'Assign ranges of unassigned slots to this node',
        complexity: 'O(N), N = slots in the ranges',
        arguments: [slotRanges],
      },
      bumpepoch: { summary: 'Advance the configuration epoch of this node', complexity: 'O(1)' },
      cancelslotmigrations: {
        summary: 'Cancel all slot migrations started by this node',
        complexity: 'O(N), N = migrations cancelled',
      },
      'count-failure-reports': {
        summary: 'Count the active failure reports for a node',
        complexity: 'O(N), N = failure reports',
        arguments: [string('node-id')],
      },
      countkeysinslot: {
        summary: 'Count the keys in a slot',
        complexity: 'O(1)',
        arguments: [integer('slot')],
      },
      delslots: {
        summary: 'Mark slots as unassigned',
        complexity: 'O(N), N = slots given',
        arguments: [multiple(integer('slot'))],
      },
      delslotsrange: {
        summary: 'Mark ranges of slots as unassigned',
        complexity: 'O(N), N = slots in the ranges',
        arguments: [slotRanges],
      },
      failover: {
        summary: "Start a manual failover of this replica's primary",
        complexity: 'O(1)',
        arguments: [optional(oneOf('options', 'FORCE', 'TAKEOVER'))],
      },
      flushslot: {
        summary: 'Delete all keys in a slot',
        complexity: 'O(N), N = keys in the slot',
        arguments: [integer('slot'), optional(oneOf('flush-type', 'ASYNC', 'SYNC'))],
      },
      flushslots: { summary: 'Mark all slots of this node as unassigned', complexity: 'O(1)' },
      forget: {
        summary: 'Remove a node from the cluster',
        complexity: 'O(1)',
        arguments: [string('node-id')],
      },
      getkeysinslot: {
        summary: 'List the keys in a slot',
        complexity: 'O(N), N = keys requested',
        arguments: [integer('slot'), integer('count')],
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
        arguments: [optional(integer('count'))],
      },
      keyslot: {
        summary: 'Return the hash slot of a key',
        complexity: 'O(N), N = length of the key',
        arguments: [string('key')],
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
          string('ip'),
          integer('port'),
          since('4.0.0', optional(integer('cluster-bus-port'))),
        ],
      },
      migrateslots: {
        summary: 'Atomically migrate slots and their keys to other nodes',
        complexity: 'O(N), N = slots in the ranges',
        arguments: [
          multiple(
            block(
              'migration-group',
              keyword('SLOTSRANGE', 'slotsrange-token'),
              slotRanges,
              keyword('NODE', 'node-token'),
              string('node-id'),
            ),
          ),
        ],
      },
      migration: {
        summary:
          'Atomically import slots and their keys from another node, or inspect or cancel an import',
        complexity: 'O(N), N = slots in the ranges',
        arguments: [
          oneOf(
            'subcommand',
            after('IMPORT', multiple(block('import', integer('start-slot'), integer('end-slot')))),
            after('CANCEL', oneOf('cancel', after('ID', string('task-id')), 'ALL')),
            after('STATUS', oneOf('status', after('ID', string('task-id')), 'ALL')),
          ),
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
        arguments: [string('node-id')],
      },
      replicate: {
        summary: 'Make this node a replica of a primary, or stop replicating',
        complexity: 'O(1)',
        history: [['9.0.0', 'NO ONE']],
        arguments: [oneOf('args', string('node-id'), since('9.0.0', block('no-one', 'NO', 'ONE')))],
      },
      reset: {
        summary: 'Reset this node and remove it from the cluster',
        complexity: 'O(N), N = nodes; a replica also deletes all its keys',
        arguments: [optional(oneOf('reset-type', 'HARD', 'SOFT'))],
      },
      saveconfig: { summary: 'Write nodes.conf', complexity: 'O(1)' },
      'set-config-epoch': {
        summary: 'Set the configuration epoch of a new node',
        complexity: 'O(1)',
        arguments: [integer('config-epoch')],
      },
      setslot: {
        summary: 'Assign a slot to a node, or set its migration state',
        complexity: 'O(1)',
        arguments: [
          integer('slot'),
          oneOf(
            'subcommand',
            after('IMPORTING', shownAs('node-id', string('importing'))),
            after('MIGRATING', shownAs('node-id', string('migrating'))),
            after('NODE', shownAs('node-id', string('node'))),
            'STABLE',
          ),
          option('TIMEOUT', integer('timeout')),
        ],
      },
      shards: {
        summary: 'List the shards, with the slots and nodes of each',
        complexity: 'O(N), N = nodes',
      },
      slaves: {
        summary: 'List the replicas of a primary',
        complexity: 'O(N), N = replicas',
        arguments: [string('node-id')],
      },
      'slot-stats': {
        summary: 'Return usage statistics for the slots of this node',
        complexity: 'O(N), or O(N*log(N)) with ORDERBY, N = slots examined',
        arguments: [
          oneOf(
            'filter',
            after('SLOTSRANGE', block('slotsrange', integer('start-slot'), integer('end-slot'))),
            after(
              'ORDERBY',
              block(
                'orderby',
                string('metric'),
                option('LIMIT', integer('limit')),
                optional(oneOf('order', 'ASC', 'DESC')),
              ),
            ),
          ),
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
