/**
 * Command table rows and COMMAND DOCS text for SHARD, and for SHARDLINK, which only other shards
 * send. Redis has neither, and only Raft members register them.
 */
import type { CommandRows } from '../../engine/command.ts';
import type { DocsOf } from '../../engine/command-doc.ts';

const common = { categories: '', since: '0.3.0' } as const;
const container = { arity: -2, flags: '', group: 'cluster', ...common } as const;
const view = {
  arity: 2,
  flags: 'admin noscript loading stale',
  tips: ['nondeterministic_output'],
  ...common,
} as const;
const order = { flags: 'admin noscript no_multi', ...common } as const;
const login = { ...order, flags: 'admin noscript no_multi no_auth loading stale' } as const;

export const shardRows = {
  shard: {
    ...container,
    traits: 'repairs',
    subcommands: {
      help: { arity: 2, flags: 'loading stale', ...common, traits: 'on_member' },
      keep: { arity: 3, ...order },
      list: { ...view, traits: 'on_member' },
      pause: { arity: 2, ...order },
      recover: { arity: 3, ...order },
      remove: { arity: -3, ...order },
      resume: { arity: 2, ...order },
      status: { ...view, traits: 'on_member' },
    },
  },
} as const satisfies CommandRows;

export const shardLinkRows = {
  shardlink: {
    ...container,
    traits: 'repairs no_data',
    docFlags: 'syscmd',
    subcommands: {
      challenge: { arity: 2, ...login, traits: 'on_member' },
      hello: { arity: 3, ...login },
      join: { arity: 2, ...order, flags: 'admin noscript no_multi no_auth' },
      rejoin: { arity: 3, ...order, flags: 'admin noscript no_multi no_auth' },
      key: { arity: 4, ...order },
      map: { arity: -3, ...order },
      order: { arity: 5, ...order },
      import: { arity: 4, ...order },
      data: { arity: 4, ...order, flags: 'admin noscript no_multi write denyoom skip_monitor' },
      take: { arity: 4, ...order },
      publish: { arity: -4, ...order, flags: 'admin noscript no_multi may_replicate skip_monitor' },
      resolve: { arity: 2, ...order },
      survey: { arity: 3, ...order },
      settings: { arity: 4, ...order },
      change: { arity: -7, ...order },
    },
  },
} as const satisfies CommandRows;

const shard = { name: 'shard', type: 'string' } as const;
const force = { name: 'force', type: 'pure-token', token: 'FORCE' } as const;
const complexity = 'O(N), N = shards';

export const shardDocs: DocsOf<typeof shardRows> = {
  shard: {
    summary: 'Inspect and manage a cluster of Raft groups',
    complexity: 'Depends on the subcommand',
    subcommands: {
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      keep: { summary: 'Cancel the removal of a shard', complexity, arguments: [shard] },
      list: { summary: 'List the shards with their states and slots', complexity },
      pause: { summary: 'Start no more slot moves', complexity },
      recover: {
        summary: 'Confirm that this moved, restarted or recovered group is the shard',
        complexity: 'O(1)',
        arguments: [force],
      },
      remove: {
        summary: 'Drain and remove a shard; with FORCE, give up lost shards and their keys',
        complexity,
        arguments: [
          { ...shard, multiple: true },
          { ...force, optional: true },
        ],
      },
      resume: { summary: 'Continue to move slots', complexity },
      status: { summary: 'Describe the shards and the progress of slot moves', complexity },
    },
  },
};
