/**
 * Command table rows for SHARD, and for SHARDLINK, which only other shards send. Redis has neither,
 * and only Raft members register them.
 */
import type { CommandRows } from '../../../database/engine/command.ts';
import { rowBuilder } from '../../../database/engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'cluster' });

export const shardRows = {
  shard: {
    ...row(-2, '', { since: '0.3.0', traits: 'repairs' }),
    subcommands: {
      create: row(2, 'admin noscript no_multi', { since: '0.9.0' }),
      help: row(2, 'loading stale', { since: '0.3.0', traits: 'on_member' }),
      keep: row(3, 'admin noscript no_multi', { since: '0.3.0' }),
      list: row(2, 'admin noscript loading stale', {
        since: '0.3.0',
        traits: 'on_member',
        tips: ['nondeterministic_output'],
      }),
      pause: row(2, 'admin noscript no_multi', { since: '0.3.0' }),
      recover: row(3, 'admin noscript no_multi', { since: '0.3.0' }),
      remove: row(-3, 'admin noscript no_multi', { since: '0.3.0' }),
      resume: row(2, 'admin noscript no_multi', { since: '0.3.0' }),
      status: row(2, 'admin noscript loading stale', {
        since: '0.3.0',
        traits: 'on_member',
        tips: ['nondeterministic_output'],
      }),
    },
  },
} satisfies CommandRows;

export const shardLinkRows = {
  shardlink: {
    ...row(-2, '', { since: '0.3.0', traits: 'repairs no_data', docFlags: 'syscmd' }),
    subcommands: {
      challenge: row(2, 'admin noscript no_multi no_auth loading stale', {
        since: '0.3.0',
        traits: 'on_member',
      }),
      hello: row(3, 'admin noscript no_multi no_auth loading stale', { since: '0.3.0' }),
      join: row(2, 'admin noscript no_multi no_auth', { since: '0.3.0' }),
      rejoin: row(3, 'admin noscript no_multi no_auth', { since: '0.3.0' }),
      key: row(4, 'admin noscript no_multi', { since: '0.3.0' }),
      map: row(-3, 'admin noscript no_multi', { since: '0.3.0' }),
      order: row(5, 'admin noscript no_multi', { since: '0.3.0' }),
      import: row(4, 'admin noscript no_multi', { since: '0.3.0' }),
      data: row(4, 'admin noscript no_multi write denyoom skip_monitor', { since: '0.3.0' }),
      take: row(4, 'admin noscript no_multi', { since: '0.3.0' }),
      publish: row(-4, 'admin noscript no_multi may_replicate skip_monitor', { since: '0.3.0' }),
      resolve: row(2, 'admin noscript no_multi', { since: '0.3.0' }),
      survey: row(3, 'admin noscript no_multi', { since: '0.3.0' }),
      settings: row(4, 'admin noscript no_multi', { since: '0.3.0' }),
      change: row(-7, 'admin noscript no_multi', { since: '0.3.0' }),
    },
  },
} satisfies CommandRows;
