/** Command table rows for the list commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { countedKeys, keyAt, keyRange } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'list', categories: 'list' });

export const listRows = {
  blmove: row(6, 'write denyoom blocking', {
    since: '6.2.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW insert')],
  }),
  blmovem: row(-6, 'write denyoom blocking', {
    since: '8.10.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW insert')],
  }),
  blmpop: row(-5, 'write blocking', {
    since: '7.0.0',
    keys: [countedKeys(2, 'RW access delete')],
    keyFinder: 'countedAfterTimeout',
  }),
  blpop: row(-3, 'write blocking', {
    since: '2.0.0',
    keys: [keyRange(1, 'RW access delete', { lastKey: -2, step: 1 })],
  }),
  brpop: row(-3, 'write blocking', {
    since: '2.0.0',
    keys: [keyRange(1, 'RW access delete', { lastKey: -2, step: 1 })],
  }),
  brpoplpush: row(4, 'write denyoom blocking', {
    since: '2.2.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW insert')],
    deprecatedSince: '6.2.0',
    replacedBy: '`BLMOVE` from `RIGHT` to `LEFT`',
  }),
  lindex: row(3, 'readonly', { since: '1.0.0', key: 'RO access' }),
  linsert: row(5, 'write denyoom', { since: '2.2.0', key: 'RW insert' }),
  llen: row(2, 'readonly fast', { since: '1.0.0', key: 'RO' }),
  lmove: row(5, 'write denyoom', {
    since: '6.2.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW insert')],
  }),
  lmovem: row(-5, 'write denyoom', {
    since: '8.10.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW insert')],
  }),
  lmpop: row(-4, 'write', {
    since: '7.0.0',
    keys: [countedKeys(1, 'RW access delete')],
    keyFinder: 'counted',
  }),
  lpop: row(-2, 'write fast', { since: '1.0.0', key: 'RW access delete' }),
  lpos: row(-3, 'readonly', { since: '6.0.6', key: 'RO access' }),
  lpush: row(-3, 'write denyoom fast', { since: '1.0.0', key: 'RW insert' }),
  lpushx: row(-3, 'write denyoom fast', { since: '2.2.0', key: 'RW insert' }),
  lrange: row(4, 'readonly', { since: '1.0.0', key: 'RO access' }),
  lrem: row(4, 'write', { since: '1.0.0', key: 'RW delete' }),
  lset: row(4, 'write denyoom', { since: '1.0.0', key: 'RW update' }),
  ltrim: row(4, 'write', { since: '1.0.0', key: 'RW delete' }),
  rpop: row(-2, 'write fast', { since: '1.0.0', key: 'RW access delete' }),
  rpoplpush: row(3, 'write denyoom', {
    since: '1.2.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW insert')],
    deprecatedSince: '6.2.0',
    replacedBy: '`LMOVE` from `RIGHT` to `LEFT`',
  }),
  rpush: row(-3, 'write denyoom fast', { since: '1.0.0', key: 'RW insert' }),
  rpushx: row(-3, 'write denyoom fast', { since: '2.2.0', key: 'RW insert' }),
} satisfies CommandRows;
