/**
 * Command table metadata (such as arity, flags and ACL categories) and COMMAND DOCS text for the
 * replication commands.
 */
import type { CommandRow, CommandRows } from '../../engine/command.ts';
import type { CommandDoc, DocsOf } from '../../engine/command-doc.ts';

const replicaOfRow = {
  arity: 3,
  flags: 'admin noscript stale no_async_loading',
  traits: 'follows_source',
  group: 'server',
  categories: '',
  since: '5.0.0',
} as const satisfies CommandRow;

export const replicationRows = {
  failover: {
    arity: -1,
    flags: 'admin noscript stale',
    traits: 'on_member',
    group: 'server',
    categories: '',
    since: '6.2.0',
  },
  psync: {
    arity: -3,
    flags: 'admin noscript no_async_loading no_multi',
    traits: 'on_member unlogged full_sync',
    group: 'server',
    categories: '',
    since: '2.8.0',
  },
  replconf: {
    arity: -1,
    flags: 'admin noscript loading stale allow_busy',
    traits: 'on_member',
    group: 'server',
    categories: '',
    since: '3.0.0',
    docFlags: 'syscmd',
  },
  replicaof: replicaOfRow,
  role: {
    arity: 1,
    flags: 'noscript loading stale fast sentinel',
    traits: 'on_member discovery',
    group: 'server',
    categories: 'admin dangerous',
    since: '2.8.12',
  },
  slaveof: {
    ...replicaOfRow,
    since: '1.0.0',
    docFlags: 'deprecated',
    deprecatedSince: '5.0.0',
    replacedBy: '`REPLICAOF`',
  },
  sync: {
    arity: 1,
    flags: 'admin noscript no_async_loading no_multi',
    traits: 'on_member unlogged full_sync',
    group: 'server',
    categories: '',
    since: '1.0.0',
  },
  wait: {
    arity: 3,
    flags: 'blocking',
    traits: 'waits',
    group: 'generic',
    categories: 'connection',
    since: '3.0.0',
    tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  },
  waitaof: {
    arity: 4,
    flags: 'blocking',
    traits: 'waits',
    group: 'generic',
    categories: 'connection',
    since: '7.2.0',
    tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  },
} as const satisfies CommandRows;

const replicaOfDoc: CommandDoc = {
  summary: 'Make the server a replica of another server, or promote it to primary',
  complexity: 'O(1)',
  arguments: [
    {
      name: 'args',
      type: 'oneof',
      arguments: [
        {
          name: 'host-port',
          type: 'block',
          arguments: [
            { name: 'host', type: 'string' },
            { name: 'port', type: 'integer' },
          ],
        },
        {
          name: 'no-one',
          type: 'block',
          arguments: [
            { name: 'no', type: 'pure-token', token: 'NO' },
            { name: 'one', type: 'pure-token', token: 'ONE' },
          ],
        },
      ],
    },
  ],
};

export const replicationDocs: DocsOf<typeof replicationRows> = {
  failover: {
    summary: 'Start a coordinated failover to a replica',
    complexity: 'O(1)',
    arguments: [
      {
        name: 'target',
        type: 'block',
        token: 'TO',
        optional: true,
        arguments: [
          { name: 'host', type: 'string' },
          { name: 'port', type: 'integer' },
          { name: 'force', type: 'pure-token', token: 'FORCE', optional: true },
        ],
      },
      { name: 'abort', type: 'pure-token', token: 'ABORT', optional: true },
      { name: 'milliseconds', type: 'integer', token: 'TIMEOUT', optional: true },
    ],
  },
  psync: {
    summary: 'Start or resume replication; used internally by replicas',
    arguments: [
      { name: 'replicationid', type: 'string' },
      { name: 'offset', type: 'integer' },
    ],
  },
  replconf: {
    summary: 'Configure the replication stream',
    complexity: 'O(1)',
  },
  replicaof: replicaOfDoc,
  role: {
    summary: 'Return the replication role and state of the server',
    complexity: 'O(1)',
  },
  slaveof: {
    ...replicaOfDoc,
    summary: 'Make the server a replica of another server, or promote it to primary',
  },
  sync: { summary: 'Start a full sync; the predecessor of PSYNC' },
  wait: {
    summary: "Block until the given number of replicas have acknowledged this client's writes",
    complexity: 'O(1)',
    arguments: [
      { name: 'numreplicas', type: 'integer' },
      { name: 'timeout', type: 'integer' },
    ],
  },
  waitaof: {
    summary: "Block until this client's writes are fsynced to the AOF locally and on replicas",
    complexity: 'O(1)',
    arguments: [
      { name: 'numlocal', type: 'integer' },
      { name: 'numreplicas', type: 'integer' },
      { name: 'timeout', type: 'integer' },
    ],
  },
};
