/** Command table rows for the cluster commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../database/engine/command.ts';
import { rowBuilder } from '../../database/engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'cluster' });

export const clusterRows = {
  asking: row(1, 'fast', { since: '3.0.0', categories: 'connection' }),
  readonly: row(1, 'fast loading stale', {
    since: '3.0.0',
    categories: 'connection',
    traits: 'on_member',
  }),
  readwrite: row(1, 'fast loading stale', {
    since: '3.0.0',
    categories: 'connection',
    traits: 'on_member',
  }),
  shardscope: row(-2, 'admin noscript no_multi loading stale', { since: '8.8.0' }),
  clusterscan: row(-2, 'readonly touches_arbitrary_keys', {
    since: '9.1.0',
    categories: 'keyspace',
    key: 'not_key',
    traits: 'on_leader',
    tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  }),
  cluster: {
    ...row(-2, '', { since: '3.0.0', traits: 'on_member' }),
    subcommands: {
      addslots: row(-3, 'no_async_loading admin stale', { since: '3.0.0' }),
      addslotsrange: row(-4, 'no_async_loading admin stale', { since: '7.0.0' }),
      bumpepoch: row(2, 'no_async_loading admin stale', {
        since: '3.0.0',
        tips: ['nondeterministic_output'],
      }),
      cancelslotmigrations: row(2, 'no_async_loading admin stale', { since: '9.0.0' }),
      'count-failure-reports': row(3, 'admin loading stale', {
        since: '3.0.0',
        tips: ['nondeterministic_output'],
      }),
      countkeysinslot: row(3, 'stale', { since: '3.0.0', traits: 'on_reader' }),
      delslots: row(-3, 'no_async_loading admin stale', { since: '3.0.0' }),
      delslotsrange: row(-4, 'no_async_loading admin stale', { since: '7.0.0' }),
      failover: row(-2, 'no_async_loading admin stale', { since: '3.0.0' }),
      flushslot: row(-3, 'write no_async_loading admin', {
        since: '9.0.0',
        categories: 'keyspace',
        traits: 'on_leader',
      }),
      flushslots: row(2, 'no_async_loading admin stale', { since: '3.0.0' }),
      forget: row(3, 'no_async_loading admin stale', { since: '3.0.0' }),
      getkeysinslot: row(4, 'stale', {
        since: '3.0.0',
        traits: 'on_reader',
        tips: ['nondeterministic_output'],
      }),
      getslotmigrations: row(2, 'no_async_loading admin stale', { since: '9.0.0' }),
      help: row(2, 'loading stale', { since: '5.0.0' }),
      info: row(2, 'loading stale', { since: '3.0.0', tips: ['nondeterministic_output'] }),
      journal: row(-2, 'admin loading stale', {
        since: '7.2.0',
        tips: ['request_policy:all_nodes', 'nondeterministic_output'],
      }),
      keyslot: row(3, 'loading stale', { since: '3.0.0' }),
      links: row(2, 'loading stale', { since: '7.0.0', tips: ['nondeterministic_output'] }),
      meet: row(-4, 'no_async_loading admin stale', { since: '3.0.0' }),
      migrateslots: row(-4, 'no_async_loading admin stale', { since: '9.0.0' }),
      migration: row(-4, 'no_async_loading admin stale', { since: '8.4.0' }),
      myid: row(2, 'loading stale', { since: '3.0.0' }),
      myshardid: row(2, 'loading stale', { since: '7.2.0', tips: ['nondeterministic_output'] }),
      nodes: row(2, 'loading stale', { since: '3.0.0', tips: ['nondeterministic_output'] }),
      replicas: row(3, 'admin loading stale', {
        since: '5.0.0',
        tips: ['nondeterministic_output'],
      }),
      replicate: row(-3, 'no_async_loading admin stale', { since: '3.0.0' }),
      reset: row(-2, 'admin stale noscript', { since: '3.0.0' }),
      saveconfig: row(2, 'no_async_loading admin stale', { since: '3.0.0' }),
      'set-config-epoch': row(3, 'no_async_loading admin stale', { since: '3.0.0' }),
      setslot: row(-4, 'no_async_loading admin stale', { since: '3.0.0' }),
      shards: row(2, 'loading stale', { since: '7.0.0', tips: ['nondeterministic_output'] }),
      slaves: row(3, 'admin loading stale', {
        since: '3.0.0',
        tips: ['nondeterministic_output'],
        deprecatedSince: '5.0.0',
        replacedBy: '`CLUSTER REPLICAS`',
      }),
      'slot-stats': row(-4, 'stale loading', {
        since: '8.0.0',
        traits: 'on_leader',
        tips: ['nondeterministic_output', 'request_policy:all_shards'],
      }),
      slots: row(2, 'loading stale', {
        since: '3.0.0',
        tips: ['nondeterministic_output'],
        deprecatedSince: '7.0.0',
        replacedBy: '`CLUSTER SHARDS`',
      }),
      syncslots: row(-3, 'no_async_loading admin stale may_replicate', {
        since: '9.0.0',
        docFlags: 'syscmd',
      }),
    },
  },
} satisfies CommandRows;
