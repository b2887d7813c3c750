/** Command table rows for the hash commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, noted } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'hash', categories: 'hash' });

export const hashRows = {
  hdel: row(-3, 'write fast', { since: '2.0.0', key: 'RW delete' }),
  hexists: row(3, 'readonly fast', { since: '2.0.0', key: 'RO' }),
  hexpire: row(-6, 'write fast', { since: '7.4.0', key: 'RW update' }),
  hexpireat: row(-6, 'write fast', { since: '7.4.0', key: 'RW update' }),
  hexpiretime: row(-5, 'readonly fast', { since: '7.4.0', key: 'RO access' }),
  hget: row(3, 'readonly fast', { since: '2.0.0', key: 'RO access' }),
  hgetall: row(2, 'readonly', {
    since: '2.0.0',
    key: 'RO access',
    tips: ['nondeterministic_output_order'],
  }),
  hgetdel: row(-5, 'write fast', { since: '8.0.0', key: 'RW access delete' }),
  hgetex: row(-5, 'write fast', {
    since: '8.0.0',
    keys: [noted(keyAt(1, 'RW access update'), 'writes: it may change the expiry')],
  }),
  himport: {
    ...row(-2, '', { since: '8.10.0', categories: '' }),
    subcommands: {
      discard: row(3, 'noscript', { since: '8.10.0' }),
      discardall: row(2, 'noscript', { since: '8.10.0' }),
      help: row(2, 'loading stale', { since: '8.10.0' }),
      prepare: row(-4, 'noscript', { since: '8.10.0' }),
      set: row(-5, 'write denyoom', { since: '8.10.0', keys: [keyAt(2, 'OW update')] }),
    },
  },
  hincrby: row(4, 'write denyoom fast', { since: '2.0.0', key: 'RW access update' }),
  hincrbyfloat: row(4, 'write denyoom fast', { since: '2.6.0', key: 'RW access update' }),
  hkeys: row(2, 'readonly', {
    since: '2.0.0',
    key: 'RO access',
    tips: ['nondeterministic_output_order'],
  }),
  hlen: row(2, 'readonly fast', { since: '2.0.0', key: 'RO' }),
  hmget: row(-3, 'readonly fast', { since: '2.0.0', key: 'RO access' }),
  hmset: row(-4, 'write denyoom fast', {
    since: '2.0.0',
    key: 'RW update',
    deprecatedSince: '4.0.0',
    replacedBy: '`HSET` with several pairs',
  }),
  hpersist: row(-5, 'write fast', { since: '7.4.0', key: 'RW update' }),
  hpexpire: row(-6, 'write fast', { since: '7.4.0', key: 'RW update' }),
  hpexpireat: row(-6, 'write fast', { since: '7.4.0', key: 'RW update' }),
  hpexpiretime: row(-5, 'readonly fast', { since: '7.4.0', key: 'RO access' }),
  hpttl: row(-5, 'readonly fast', {
    since: '7.4.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  hrandfield: row(-2, 'readonly', {
    since: '6.2.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  hscan: row(-3, 'readonly', {
    since: '2.8.0',
    key: 'RO access',
    traits: 'cursor',
    tips: ['nondeterministic_output'],
  }),
  hset: row(-4, 'write denyoom fast', { since: '2.0.0', key: 'RW update' }),
  hsetex: row(-6, 'write denyoom fast', { since: '8.0.0', key: 'RW update' }),
  hsetnx: row(4, 'write denyoom fast', { since: '2.0.0', key: 'RW insert' }),
  hstrlen: row(3, 'readonly fast', { since: '3.2.0', key: 'RO' }),
  httl: row(-5, 'readonly fast', {
    since: '7.4.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  hvals: row(2, 'readonly', {
    since: '2.0.0',
    key: 'RO access',
    tips: ['nondeterministic_output_order'],
  }),
} satisfies CommandRows;
