/** The functions that iterate over tables. The code generator inlines loops that use them. */
import { LuaError } from '../error.ts';
import { emptyResults, type LuaFunction } from '../value.ts';
import { intArg, plain, tableArg } from './arguments.ts';

export const next: LuaFunction = plain((...args) => {
  const table = tableArg(args, 0);
  const from = table.positionAfter(args[1]);
  if (from < 0) throw new LuaError("invalid key to 'next'", 0);
  const position = table.seek(from);
  return position < 0 ? undefined : [table.keyAt(position), table.valueAt(position)];
});

/** The iterator that `ipairs` returns. */
export const inext: LuaFunction = plain((...args) => {
  const index = (intArg(args, 1) + 1) | 0;
  const value = tableArg(args, 0).getNumber(index);
  return value === undefined ? emptyResults() : [index, value];
});

export const pairs: LuaFunction = plain((...args) => [next, tableArg(args, 0), undefined]);

export const ipairs: LuaFunction = plain((...args) => [inext, tableArg(args, 0), 0]);
