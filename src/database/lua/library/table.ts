/** Lua's `table` library. */
import { callBack, runSteps, type Steps } from '../continuation.ts';
import { LuaError } from '../error.ts';
import type { Heap } from '../heap.ts';
import { numberText } from '../number-text.ts';
import type { Operators } from '../operators.ts';
import type { State } from '../state.ts';
import type { LuaTable } from '../table.ts';
import { TextBuilder } from '../text-builder.ts';
import { typeName } from '../type-name.ts';
import { emptyResults, first, type LuaValue, pending, type Results } from '../value.ts';
import {
  type Args,
  functionArg,
  intArg,
  isAbsent,
  type Library,
  plain,
  stringArg,
  tableArg,
} from './arguments.ts';
import { sort } from './sort.ts';

export function tableLibrary(state: State, operators: Operators): Library {
  return {
    concat: plain((...args) => concat(args, state.heap)),
    foreach: plain((...args) => runSteps(state, forEach(state, args))),
    foreachi: plain((...args) => runSteps(state, forEachIndex(state, args))),
    getn: plain((...args) => tableArg(args, 0).length),
    insert: plain((...args) => insert(args)),
    maxn: plain((...args) => largestKey(tableArg(args, 0))),
    remove: plain((...args) => remove(args)),
    setn: plain((...args) => {
      tableArg(args, 0);
      throw LuaError.runtime("'setn' is obsolete");
    }),
    sort: plain((...args) => runSteps(state, sort(args, state, operators))),
  };
}

function concat(args: Args, heap: Heap): string {
  const separator = isAbsent(args, 1) ? '' : stringArg(args, 1);
  const table = tableArg(args, 0);
  const from = isAbsent(args, 2) ? 1 : intArg(args, 2);
  const to = isAbsent(args, 3) ? table.length : intArg(args, 3);
  const result = new TextBuilder(heap);
  for (let i = from; i <= to; i++) {
    const value = table.getNumber(i);
    if (typeof value !== 'string' && typeof value !== 'number') {
      const what = `invalid value (${typeName(value)}) at index ${i} in table for 'concat'`;
      throw LuaError.runtime(what);
    }
    if (i > from) result.add(separator);
    result.add(typeof value === 'string' ? value : numberText(value));
  }
  return result.finish();
}

function* forEach(state: State, args: Args): Steps {
  const table = tableArg(args, 0);
  const run = functionArg(args, 1);
  let position = table.seek(0);
  while (position >= 0) {
    const key = table.keyAt(position);
    const results = callBack(state, run, key, table.valueAt(position));
    const value = first(results === pending ? yield : results);
    if (value !== undefined) return value;
    const next = table.positionAfter(key);
    if (next < 0) throw new LuaError("invalid key to 'next'", 0);
    position = table.seek(next);
  }
  return emptyResults();
}

function* forEachIndex(state: State, args: Args): Steps {
  const table = tableArg(args, 0);
  const run = functionArg(args, 1);
  const { length } = table;
  for (let i = 1; i <= length; i++) {
    const results = callBack(state, run, i, table.getNumber(i));
    const value = first(results === pending ? yield : results);
    if (value !== undefined) return value;
  }
  return emptyResults();
}

function largestKey(table: LuaTable): number {
  let largest = 0;
  for (let position = table.seek(0); position >= 0; position = table.seek(position + 1)) {
    const key = table.keyAt(position);
    if (typeof key === 'number' && key > largest) largest = key;
  }
  return largest;
}

function writable(table: LuaTable): LuaTable {
  if (table.isReadOnly) throw new LuaError('Attempt to modify a readonly table', 0);
  return table;
}

function insert(args: Args): Results {
  const table = tableArg(args, 0);
  const end = table.length + 1;
  if (args.length === 2) {
    writable(table).setNumber(end, args[1]);
    return emptyResults();
  }
  if (args.length !== 3) throw LuaError.runtime("wrong number of arguments to 'insert'");
  const at = intArg(args, 1);
  writable(table);
  for (let i = Math.max(end, at); i > at; i--) table.setNumber(i, table.getNumber(i - 1));
  table.setNumber(at, args[2]);
  return emptyResults();
}

function remove(args: Args): Results {
  const table = tableArg(args, 0);
  const end = table.length;
  const at = isAbsent(args, 1) ? end : intArg(args, 1);
  if (at < 1 || at > end) return emptyResults();
  const value: LuaValue = table.getNumber(at);
  writable(table);
  for (let i = at; i < end; i++) table.setNumber(i, table.getNumber(i + 1));
  table.setNumber(end, undefined);
  return value;
}
