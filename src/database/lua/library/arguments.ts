/**
 * Argument readers for library functions. Each takes all arguments and a 0-based index. Error
 * messages count from 1, as in Lua.
 */
import { LuaError } from '../error.ts';
import { numberText, parseNumber } from '../number-text.ts';
import { LuaTable } from '../table.ts';
import { typeName } from '../type-name.ts';
import {
  emptyResults,
  first,
  LuaFunction,
  type LuaValue,
  nativeFunction,
  type Outcome,
  type Results,
} from '../value.ts';

export type Args = readonly LuaValue[];

/** The functions of a library by their names. */
export type Library = Readonly<Record<string, LuaFunction>>;

/** The number of values that fit on Lua's stack for one call. */
export const resultsMax = 8000;

/** Wraps a library function. */
export function plain(run: (...args: LuaValue[]) => Outcome): LuaFunction {
  return nativeFunction(run);
}

/**
 * Like `plain`, but prevents V8 from inlining `run`. Otherwise V8 would compile a copy of a large
 * function into each Lua function that calls it. To prevent inlining, `run` is read from an array
 * and called in `callFirst`, a call site that all such functions share. V8 cannot inline a call
 * once it has seen several different targets at its call site.
 */
export function large(run: (args: Args) => Results): LuaFunction {
  const holder = [run];
  return plain((...args) => callFirst(holder, args));
}

// Make V8 see two other targets first. Loop, because V8 does not record the first few calls.
for (let i = 0; i < 16; i++) callFirst(i % 2 === 0 ? [emptyResults] : [first], []);

function callFirst(holder: readonly ((args: Args) => Results)[], args: Args): Results {
  return holder[0](args);
}

function wrongType(args: Args, index: number, expected: string): never {
  const got = index < args.length ? typeName(args[index]) : 'no value';
  throw LuaError.argument(index + 1, `${expected} expected, got ${got}`);
}

export function anyArg(args: Args, index: number): LuaValue {
  if (index >= args.length) throw LuaError.argument(index + 1, 'value expected');
  return args[index];
}

export function tableArg(args: Args, index: number): LuaTable {
  const value = args[index];
  return value instanceof LuaTable ? value : wrongType(args, index, 'table');
}

export function functionArg(args: Args, index: number): LuaFunction {
  const value = args[index];
  return value instanceof LuaFunction ? value : wrongType(args, index, 'function');
}

export function stringArg(args: Args, index: number): string {
  const value = args[index];
  if (typeof value === 'string') return value;
  return typeof value === 'number' ? numberText(value) : wrongType(args, index, 'string');
}

export function numberArg(args: Args, index: number): number {
  const value = args[index];
  if (typeof value === 'number') return value;
  const number = typeof value === 'string' ? parseNumber(value) : undefined;
  return number ?? wrongType(args, index, 'number');
}

/** Casts a number to a 64-bit integer as C does on x86-64. Out-of-range values become -2^63. */
export function integerArg(args: Args, index: number): number {
  const value = numberArg(args, index);
  return Math.abs(value) < 2 ** 63 ? Math.trunc(value) : -(2 ** 63);
}

/** A number cast to a C int: the low 32 bits. */
export function intArg(args: Args, index: number): number {
  const value = numberArg(args, index);
  return Math.abs(value) < 2 ** 63 ? value | 0 : 0;
}

/** Returns true if the argument is missing or nil, so that its default applies. */
export function isAbsent(args: Args, index: number): boolean {
  return args[index] === undefined;
}
