/** Command table rows for the replication commands. */
import type { CommandRows } from '../../../database/engine/command.ts';
import { rowBuilder } from '../../../database/engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'server' });

export const replicationRows = {
  failover: row(-1, 'admin noscript stale', { since: '6.2.0', traits: 'on_member' }),
  psync: row(-3, 'admin noscript no_async_loading no_multi', {
    since: '2.8.0',
    traits: 'on_member unlogged full_sync',
  }),
  replconf: row(-1, 'admin noscript loading stale allow_busy', {
    since: '3.0.0',
    traits: 'on_member',
    docFlags: 'syscmd',
  }),
  replicaof: row(3, 'admin noscript stale no_async_loading', {
    since: '5.0.0',
    traits: 'follows_source',
  }),
  role: row(1, 'noscript loading stale fast sentinel', {
    since: '2.8.12',
    categories: 'admin dangerous',
    traits: 'on_member discovery',
  }),
  slaveof: row(3, 'admin noscript stale no_async_loading', {
    since: '1.0.0',
    traits: 'follows_source',
    deprecatedSince: '5.0.0',
    replacedBy: '`REPLICAOF`',
  }),
  sync: row(1, 'admin noscript no_async_loading no_multi', {
    since: '1.0.0',
    traits: 'on_member unlogged full_sync',
  }),
  wait: row(3, 'blocking', {
    since: '3.0.0',
    group: 'generic',
    categories: 'connection',
    traits: 'waits',
    tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  }),
  waitaof: row(4, 'blocking', {
    since: '7.2.0',
    group: 'generic',
    categories: 'connection',
    traits: 'waits',
    tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  }),
} satisfies CommandRows;
