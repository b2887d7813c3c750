/**
 * Command table rows for the server commands: arity, flags, key specs and ACL categories. Larger
 * commands, such as CONFIG, have their own tables. The rest are in `serverRows`, at the end.
 */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'server' });

export const commandRows = {
  command: {
    ...row(-1, 'loading stale sentinel', {
      since: '2.8.13',
      categories: 'connection',
      traits: 'on_member discovery',
      tips: ['nondeterministic_output_order'],
    }),
    runsWithoutSubcommand: true,
    subcommands: {
      count: row(2, 'loading stale sentinel', { since: '2.8.13', categories: 'connection' }),
      docs: row(-2, 'loading stale sentinel', {
        since: '7.0.0',
        categories: 'connection',
        tips: ['nondeterministic_output_order'],
      }),
      getkeys: row(-3, 'loading stale sentinel', { since: '2.8.13', categories: 'connection' }),
      getkeysandflags: row(-3, 'loading stale sentinel', {
        since: '7.0.0',
        categories: 'connection',
      }),
      help: row(2, 'loading stale sentinel', { since: '5.0.0', categories: 'connection' }),
      info: row(-2, 'loading stale sentinel', {
        since: '2.8.13',
        categories: 'connection',
        tips: ['nondeterministic_output_order'],
      }),
      list: row(-2, 'loading stale sentinel', {
        since: '7.0.0',
        categories: 'connection',
        tips: ['nondeterministic_output_order'],
      }),
    },
  },
} satisfies CommandRows;

export const configRows = {
  config: {
    ...row(-2, '', { since: '2.0.0', traits: 'on_member' }),
    subcommands: {
      get: row(-3, 'admin noscript loading stale', { since: '2.0.0' }),
      help: row(2, 'loading stale', { since: '5.0.0' }),
      resetstat: row(2, 'admin noscript loading stale', {
        since: '2.0.0',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      rewrite: row(2, 'admin noscript loading stale', {
        since: '2.8.0',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
      set: row(-4, 'admin noscript loading stale', {
        since: '2.0.0',
        traits: 'unlogged settings',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
    },
  },
} satisfies CommandRows;

export const debugRows = {
  debug: row(-2, 'admin noscript loading stale protected', {
    since: '1.0.0',
    traits: 'on_member unlogged',
    docFlags: 'syscmd',
  }),
} satisfies CommandRows;

export const hotkeysRows = {
  hotkeys: {
    ...row(-2, '', { since: '8.6.0', traits: 'on_group' }),
    subcommands: {
      get: row(2, 'admin noscript', { since: '8.6.0' }),
      help: row(2, 'loading stale', { since: '8.6.1', categories: 'admin' }),
      reset: row(2, 'admin noscript', { since: '8.6.0' }),
      start: row(-2, 'admin noscript', { since: '8.6.0' }),
      stop: row(2, 'admin noscript', { since: '8.6.0' }),
    },
  },
} satisfies CommandRows;

export const latencyRows = {
  latency: {
    ...row(-2, '', { since: '2.8.13', traits: 'on_member' }),
    subcommands: {
      doctor: row(2, 'admin noscript loading stale', {
        since: '2.8.13',
        tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      }),
      graph: row(3, 'admin noscript loading stale', {
        since: '2.8.13',
        tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      }),
      help: row(2, 'loading stale', { since: '2.8.13' }),
      histogram: row(-2, 'admin noscript loading stale', {
        since: '7.0.0',
        traits: 'on_group',
        tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      }),
      history: row(3, 'admin noscript loading stale', {
        since: '2.8.13',
        tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      }),
      latest: row(2, 'admin noscript loading stale', {
        since: '2.8.13',
        tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      }),
      reset: row(-2, 'admin noscript loading stale', {
        since: '2.8.13',
        tips: ['request_policy:all_nodes', 'response_policy:agg_sum'],
      }),
    },
  },
} satisfies CommandRows;

export const memoryRows = {
  memory: {
    ...row(-2, '', { since: '4.0.0', traits: 'on_member' }),
    subcommands: {
      doctor: row(2, '', {
        since: '4.0.0',
        tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
      }),
      help: row(2, 'loading stale', { since: '4.0.0' }),
      'malloc-stats': row(2, '', {
        since: '4.0.0',
        tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
      }),
      purge: row(2, '', {
        since: '4.0.0',
        tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      }),
      stats: row(2, '', {
        since: '4.0.0',
        tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
      }),
      usage: row(-3, 'readonly', { since: '4.0.0', keys: [keyAt(2, 'RO')], traits: 'on_reader' }),
    },
  },
} satisfies CommandRows;

export const commandlogRows = {
  commandlog: {
    ...row(-2, '', { since: '8.1.0', traits: 'on_group' }),
    subcommands: {
      get: row(4, 'admin loading stale', {
        since: '8.1.0',
        tips: ['request_policy:all_nodes', 'nondeterministic_output'],
      }),
      help: row(2, 'loading stale', { since: '8.1.0' }),
      len: row(3, 'admin loading stale', {
        since: '8.1.0',
        tips: ['request_policy:all_nodes', 'response_policy:agg_sum', 'nondeterministic_output'],
      }),
      reset: row(3, 'admin loading stale', {
        since: '8.1.0',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
    },
  },
} satisfies CommandRows;

export const slowlogRows = {
  slowlog: {
    ...row(-2, '', { since: '2.2.12', traits: 'on_group' }),
    subcommands: {
      get: row(-2, 'admin loading stale', {
        since: '2.2.12',
        tips: ['request_policy:all_nodes', 'nondeterministic_output'],
      }),
      help: row(2, 'loading stale', { since: '6.2.0' }),
      len: row(2, 'admin loading stale', {
        since: '2.2.12',
        tips: ['request_policy:all_nodes', 'response_policy:agg_sum', 'nondeterministic_output'],
      }),
      reset: row(2, 'admin loading stale', {
        since: '2.2.12',
        tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      }),
    },
  },
} satisfies CommandRows;

export const serverRows = {
  bgsave: row(-1, 'admin noscript no_async_loading', {
    since: '1.0.0',
    traits: 'on_member unlogged',
  }),
  dbsize: row(1, 'readonly fast', {
    since: '1.0.0',
    categories: 'keyspace',
    tips: ['request_policy:all_shards', 'response_policy:agg_sum'],
  }),
  flushall: row(-1, 'write', {
    since: '1.0.0',
    categories: 'keyspace dangerous',
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  }),
  flushdb: row(-1, 'write', {
    since: '1.0.0',
    categories: 'keyspace dangerous',
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  }),
  bgrewriteaof: row(1, 'admin noscript no_async_loading', {
    since: '1.0.0',
    traits: 'on_member unlogged',
  }),
  info: row(-1, 'loading stale sentinel', {
    since: '1.0.0',
    categories: 'dangerous',
    traits: 'on_member discovery',
    tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  }),
  lastsave: row(1, 'loading stale fast', {
    since: '1.0.0',
    categories: 'admin dangerous',
    traits: 'on_member',
    tips: ['nondeterministic_output'],
  }),
  lolwut: row(-1, 'readonly fast', { since: '5.0.0', traits: 'on_member no_data' }),
  module: {
    ...row(-2, '', { since: '4.0.0', traits: 'on_member' }),
    subcommands: {
      help: row(2, 'loading stale', { since: '5.0.0' }),
      list: row(2, 'admin noscript', { since: '4.0.0', tips: ['nondeterministic_output_order'] }),
      load: row(-3, 'admin noscript no_async_loading protected', { since: '4.0.0' }),
      loadex: row(-3, 'admin noscript no_async_loading protected', { since: '7.0.0' }),
      unload: row(3, 'admin noscript no_async_loading protected', { since: '4.0.0' }),
    },
  },
  monitor: row(1, 'admin noscript loading stale', { since: '1.0.0' }),
  save: row(1, 'admin noscript no_async_loading no_multi', {
    since: '1.0.0',
    traits: 'on_member unlogged',
  }),
  shutdown: row(-1, 'admin noscript loading stale no_multi allow_busy sentinel', {
    since: '1.0.0',
    traits: 'on_member',
  }),
  swapdb: row(3, 'write fast', { since: '4.0.0', categories: 'keyspace dangerous' }),
  time: row(1, 'loading stale fast', { since: '2.6.0', tips: ['nondeterministic_output'] }),
} satisfies CommandRows;
