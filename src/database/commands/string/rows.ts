/** Command table rows for the string commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { countedKeys, keyAt, keyRange, keysFrom, noted } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'string', categories: 'string' });

export const stringRows = {
  append: row(3, 'write denyoom fast', { since: '2.0.0', key: 'RW insert' }),
  decr: row(2, 'write denyoom fast', { since: '1.0.0', key: 'RW access update' }),
  decrby: row(3, 'write denyoom fast', { since: '1.0.0', key: 'RW access update' }),
  delex: row(-2, 'write fast', {
    since: '8.4.0',
    keys: [noted(keyAt(1, 'RW delete variable_flags'), 'reads the value only with a condition')],
    keyFinder: 'delex',
  }),
  delifeq: row(3, 'write fast', { since: '9.0.0', key: 'RM delete' }),
  digest: row(2, 'readonly fast', { since: '8.4.0', key: 'RO access' }),
  get: row(2, 'readonly fast', { since: '1.0.0', key: 'RO access' }),
  getdel: row(2, 'write fast', { since: '6.2.0', key: 'RW access delete' }),
  getex: row(-2, 'write fast', {
    since: '6.2.0',
    keys: [noted(keyAt(1, 'RW access update'), 'writes: it may change the expiry')],
  }),
  getrange: row(4, 'readonly', { since: '2.4.0', key: 'RO access' }),
  getset: row(3, 'write denyoom fast', {
    since: '1.0.0',
    key: 'RW access update',
    deprecatedSince: '6.2.0',
    replacedBy: '`SET` with `GET`',
  }),
  incr: row(2, 'write denyoom fast', { since: '1.0.0', key: 'RW access update' }),
  incrby: row(3, 'write denyoom fast', { since: '1.0.0', key: 'RW access update' }),
  incrbyfloat: row(3, 'write denyoom fast', { since: '2.6.0', key: 'RW access update' }),
  increx: row(-2, 'write denyoom fast', { since: '8.8.0', key: 'RW access update' }),
  lcs: row(-3, 'readonly', {
    since: '7.0.0',
    keys: [keyRange(1, 'RO access', { lastKey: 1, step: 1 })],
  }),
  mget: row(-2, 'readonly fast', {
    since: '1.0.0',
    keys: [keysFrom(1, 'RO access')],
    tips: ['request_policy:multi_shard'],
  }),
  mset: row(-3, 'write denyoom', {
    since: '1.0.1',
    keys: [keyRange(1, 'OW update', { lastKey: -1, step: 2 })],
    tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
  }),
  msetex: row(-4, 'write denyoom', {
    since: '9.1.0',
    keys: [countedKeys(1, 'OW update', 2)],
    tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
  }),
  msetnx: row(-3, 'write denyoom', {
    since: '1.0.1',
    keys: [keyRange(1, 'OW insert', { lastKey: -1, step: 2 })],
  }),
  psetex: row(4, 'write denyoom', {
    since: '2.6.0',
    key: 'OW update',
    isConstant: true,
    deprecatedSince: '2.6.12',
    replacedBy: '`SET` with `PX`',
  }),
  set: row(-3, 'write denyoom', {
    since: '1.0.0',
    keys: [
      noted(
        keyAt(1, 'RW access update variable_flags'),
        'reads the old value only with GET and with a condition on it',
      ),
    ],
    keyFinder: 'set',
    isConstant: true,
  }),
  setex: row(4, 'write denyoom', {
    since: '2.0.0',
    key: 'OW update',
    isConstant: true,
    deprecatedSince: '2.6.12',
    replacedBy: '`SET` with `EX`',
  }),
  setnx: row(3, 'write denyoom fast', {
    since: '1.0.0',
    key: 'OW insert',
    deprecatedSince: '2.6.12',
    replacedBy: '`SET` with `NX`',
  }),
  setrange: row(4, 'write denyoom', { since: '2.2.0', key: 'RW update' }),
  strlen: row(2, 'readonly fast', { since: '2.2.0', key: 'RO' }),
  substr: row(4, 'readonly', {
    since: '1.0.0',
    key: 'RO access',
    deprecatedSince: '2.0.0',
    replacedBy: '`GETRANGE`',
  }),
} satisfies CommandRows;
