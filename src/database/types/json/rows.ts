/**
 * Command table rows for the JSON commands: arity, flags, key specs and ACL categories. The key
 * specs match those of Redis and do not state all the access that a command needs, so the command
 * handlers make the remaining ACL checks.
 */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, keyRange } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'json', categories: 'json' });

export const jsonRows = {
  'json.arrappend': row(-3, 'write denyoom module', { since: '1.0.0', key: 'RW' }),
  'json.arrindex': row(-4, 'readonly module', { since: '1.0.0', key: 'RO' }),
  'json.arrinsert': row(-5, 'write denyoom module', { since: '1.0.0', key: 'RW' }),
  'json.arrlen': row(-2, 'readonly module', { since: '1.0.0', key: 'RO' }),
  'json.arrpop': row(-2, 'write module', { since: '1.0.0', key: 'RW' }),
  'json.arrtrim': row(5, 'write module', { since: '1.0.0', key: 'RW' }),
  'json.clear': row(-2, 'write module', { since: '2.0.0', key: 'RW' }),
  // Unlike Redis, we declare the key of JSON.DEBUG MEMORY, so that a cluster routes the command.
  'json.debug': row(-2, 'readonly module', { since: '1.0.0', keys: [keyAt(2, 'RO')] }),
  'json.del': row(-2, 'write module', { since: '1.0.0', key: 'RW' }),
  'json.forget': row(-2, 'write module', { since: '1.0.0', key: 'RW' }),
  'json.get': row(-2, 'readonly module', { since: '1.0.0', key: 'RO' }),
  'json.merge': row(-4, 'write denyoom module', { since: '2.6.0', key: 'RW' }),
  'json.mget': row(-3, 'readonly module', { since: '1.0.0', key: 'RO' }),
  'json.mset': row(-4, 'write denyoom module', {
    since: '2.6.0',
    keys: [keyRange(1, 'RW', { lastKey: -1, step: 3 })],
  }),
  'json.numincrby': row(4, 'write module', { since: '1.0.0', key: 'RW' }),
  'json.nummultby': row(4, 'write module', { since: '1.0.0', key: 'RW' }),
  'json.numpowby': row(4, 'write module', { since: '1.0.0', key: 'RW' }),
  'json.objkeys': row(-2, 'readonly module', { since: '1.0.0', key: 'RO' }),
  'json.objlen': row(-2, 'readonly module', { since: '1.0.0', key: 'RO' }),
  'json.resp': row(-2, 'readonly module', { since: '1.0.0', key: 'RO' }),
  'json.set': row(-4, 'write denyoom module', { since: '1.0.0', key: 'RW' }),
  'json.strappend': row(-3, 'write denyoom module', { since: '1.0.0', key: 'RW' }),
  'json.strlen': row(-2, 'readonly module', { since: '1.0.0', key: 'RO' }),
  'json.toggle': row(3, 'write module', { since: '2.0.0', key: 'RW' }),
  'json.type': row(-2, 'readonly module', { since: '1.0.0', key: 'RO' }),
} satisfies CommandRows;
