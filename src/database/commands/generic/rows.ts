/**
 * Command table rows for the commands that work on keys of any type: arity, flags, key specs and
 * ACL categories.
 */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, keysFrom, noted, unknownKeys } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'generic', categories: 'keyspace' });

export const genericRows = {
  bless: {
    ...row(-2, '', { since: '8.12.0', categories: '' }),
    subcommands: {
      clear: row(4, 'write fast', { since: '8.12.0', keys: [keyAt(2, 'RW update')] }),
      get: row(3, 'readonly fast', { since: '8.12.0', keys: [keyAt(2, 'RO')] }),
      help: row(2, 'loading stale', { since: '8.12.0' }),
      scan: row(-4, 'readonly', {
        since: '8.12.0',
        traits: 'cursor',
        tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
      }),
      set: row(4, 'write denyoom fast', {
        since: '8.12.0',
        categories: 'dangerous',
        keys: [keyAt(2, 'RW update')],
      }),
    },
  },
  copy: row(-3, 'write denyoom', {
    since: '6.2.0',
    keys: [keyAt(1, 'RO access'), keyAt(2, 'OW update')],
  }),
  del: row(-2, 'write', {
    since: '1.0.0',
    keys: [keysFrom(1, 'RM delete')],
    tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  }),
  exists: row(-2, 'readonly fast', {
    since: '1.0.0',
    keys: [keysFrom(1, 'RO')],
    tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  }),
  expire: row(-3, 'write fast', { since: '1.0.0', key: 'RW update' }),
  expireat: row(-3, 'write fast', { since: '1.2.0', key: 'RW update' }),
  expiretime: row(2, 'readonly fast', { since: '7.0.0', key: 'RO access' }),
  keys: row(2, 'readonly', {
    since: '1.0.0',
    categories: 'keyspace dangerous',
    tips: ['request_policy:all_shards', 'nondeterministic_output_order'],
  }),
  move: row(3, 'write fast', {
    since: '1.0.0',
    key: 'RW access update',
    extraKeywords: ['replace'],
  }),
  object: {
    ...row(-2, '', { since: '2.2.3', categories: '' }),
    subcommands: {
      encoding: row(3, 'readonly', {
        since: '2.2.3',
        keys: [keyAt(2, 'RO')],
        tips: ['nondeterministic_output'],
      }),
      freq: row(3, 'readonly', {
        since: '4.0.0',
        keys: [keyAt(2, 'RO')],
        tips: ['nondeterministic_output'],
      }),
      help: row(2, 'loading stale', { since: '6.2.0' }),
      idletime: row(3, 'readonly', {
        since: '2.2.3',
        keys: [keyAt(2, 'RO')],
        tips: ['nondeterministic_output'],
      }),
      refcount: row(3, 'readonly', {
        since: '2.2.3',
        keys: [keyAt(2, 'RO')],
        tips: ['nondeterministic_output'],
      }),
    },
  },
  persist: row(2, 'write fast', { since: '2.2.0', key: 'RW update' }),
  pexpire: row(-3, 'write fast', { since: '2.6.0', key: 'RW update' }),
  pexpireat: row(-3, 'write fast', { since: '2.6.0', key: 'RW update' }),
  pexpiretime: row(2, 'readonly fast', { since: '7.0.0', key: 'RO access' }),
  pttl: row(2, 'readonly fast', {
    since: '2.6.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  randomkey: row(1, 'readonly touches_arbitrary_keys', {
    since: '1.0.0',
    tips: ['request_policy:all_shards', 'response_policy:special', 'nondeterministic_output'],
  }),
  rename: row(3, 'write', {
    since: '1.0.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'OW update')],
  }),
  renamenx: row(3, 'write fast', {
    since: '1.0.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'OW insert')],
  }),
  scan: row(-2, 'readonly touches_arbitrary_keys', {
    since: '2.8.0',
    traits: 'cursor',
    tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  }),
  sort: row(-2, 'write denyoom', {
    since: '1.0.0',
    categories: 'set sortedset list dangerous',
    keys: [
      keyAt(1, 'RO access'),
      noted(unknownKeys('RO access'), 'BY and GET derive key names from the data'),
      noted(unknownKeys('OW update'), 'the destination of STORE, which can appear at any position'),
    ],
    keyFinder: 'sort',
    traits: 'pages',
  }),
  sort_ro: row(-2, 'readonly', {
    since: '7.0.0',
    categories: 'set sortedset list dangerous',
    keys: [
      keyAt(1, 'RO access'),
      noted(unknownKeys('RO access'), 'BY and GET derive key names from the data'),
    ],
    keyFinder: 'sortReadOnly',
    traits: 'pages',
  }),
  touch: row(-2, 'readonly fast', {
    since: '3.2.1',
    keys: [keysFrom(1, 'RO')],
    tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  }),
  trimslots: row(-5, 'write', {
    since: '8.4.0',
    group: 'server',
    categories: 'keyspace dangerous',
  }),
  ttl: row(2, 'readonly fast', {
    since: '1.0.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  type: row(2, 'readonly fast', { since: '1.0.0', key: 'RO' }),
  unlink: row(-2, 'write fast', {
    since: '4.0.0',
    keys: [keysFrom(1, 'RM delete')],
    tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  }),
} satisfies CommandRows;
