/**
 * Command table rows for the JSON commands: arity, flags, key specs and ACL categories. The key
 * specs match those of Redis and do not state all the access that a command needs, so the command
 * handlers make the remaining ACL checks.
 */
import type { CommandRow, CommandRows } from '../../engine/command.ts';
import { keyAt, keyRange } from '../../engine/registry/key-specs.ts';

const readKey = [keyAt(1, 'RO')];
const writtenKey = [keyAt(1, 'RW')];

function row(arity: number, flags: string, since = '1.0.0'): CommandRow {
  const keys = flags === 'readonly' ? readKey : writtenKey;
  return { arity, flags: `${flags} module`, group: 'json', categories: 'json', keys, since };
}

export const jsonRows = {
  'json.arrappend': row(-3, 'write denyoom'),
  'json.arrindex': row(-4, 'readonly'),
  'json.arrinsert': row(-5, 'write denyoom'),
  'json.arrlen': row(-2, 'readonly'),
  'json.arrpop': row(-2, 'write'),
  'json.arrtrim': row(5, 'write'),
  'json.clear': row(-2, 'write', '2.0.0'),
  'json.debug': { ...row(-2, 'readonly'), keys: [] },
  'json.del': row(-2, 'write'),
  'json.forget': row(-2, 'write'),
  'json.get': row(-2, 'readonly'),
  'json.merge': row(-4, 'write denyoom', '2.6.0'),
  'json.mget': row(-3, 'readonly'),
  'json.mset': {
    ...row(-4, 'write denyoom', '2.6.0'),
    keys: [keyRange(1, 'RW', { lastKey: -1, step: 3 })],
  },
  'json.numincrby': row(4, 'write'),
  'json.nummultby': row(4, 'write'),
  'json.numpowby': row(4, 'write'),
  'json.objkeys': row(-2, 'readonly'),
  'json.objlen': row(-2, 'readonly'),
  'json.resp': row(-2, 'readonly'),
  'json.set': row(-4, 'write denyoom'),
  'json.strappend': row(-3, 'write denyoom'),
  'json.strlen': row(-2, 'readonly'),
  'json.toggle': row(3, 'write', '2.0.0'),
  'json.type': row(-2, 'readonly'),
} as const satisfies CommandRows;
