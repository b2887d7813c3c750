/**
 * The run-time support for compiled code: the helper functions, and the short names by which the
 * code refers to everything outside itself. `writer.ts` explains the generated code.
 */
import { pow } from '../../common/base/portable-math/precise.ts';
import { SuspendedCall } from './continuation.ts';
import { LuaError } from './error.ts';
import type { FunctionCode } from './function-code.ts';
import { objectBytes } from './heap.ts';
import { inext, next } from './library/iterators.ts';
import { type Operators, toNumber } from './operators.ts';
import type { State } from './state.ts';
import { hashOfString, LuaTable } from './table.ts';
import type { Frame } from './trace.ts';
import {
  allResults,
  emptyResults,
  first,
  type LuaFunction,
  type LuaValue,
  type Outcome,
  type Results,
} from './value.ts';

/** The bindings that a function's code receives. */
export interface Linkage {
  /** Operators. */
  readonly O: Operators;
  readonly R: State;
  readonly B: typeof LuaTable;
  readonly Z: readonly LuaValue[];
  readonly hash: typeof hashOfString;
  readonly one: typeof first;
  readonly all: typeof allResults;
  /** Like `all`, for arguments, which take room on the JavaScript stack. */
  readonly wide: typeof allResults;
  readonly floor: (value: number) => number;
  readonly pow: (base: number, exponent: number) => number;
  readonly isList: (results: Results) => boolean;
  readonly close: (outer: LuaFunction, code: FunctionCode, upvalues: unknown[]) => LuaFunction;
  readonly table: (arraySize: number, hashSize: number) => LuaTable;
  readonly list: (table: LuaTable, values: LuaValue[]) => LuaTable;
  readonly arg: (values: readonly LuaValue[]) => LuaTable;
  readonly count: (value: LuaValue, which: 0 | 1 | 2) => number;
  /** Suspends the running function, which has saved its registers. */
  readonly suspend: (
    called: LuaFunction,
    site: number,
    varargs: LuaValue[],
    frame?: Frame,
  ) => Outcome;
  /**
   * Called when the callee of a tail call was suspended. Returns true if the caller must be
   * suspended too. Otherwise the caller is dropped, so that tail calls use no memory.
   */
  readonly stays: (called: LuaFunction) => boolean;
  readonly seek: (table: LuaTable, position: number, key: LuaValue) => number;
  readonly next: LuaFunction;
  readonly inext: LuaFunction;
}

export const linkageNames =
  'O R B Z hash one all wide floor pow isList close table list arg count suspend stays seek next inext'.split(
    ' ',
  ) as readonly (keyof Linkage)[];

/** More arguments would not fit on the JavaScript stack. */
const argumentsMax = 30_000;

const loopParts = ['initial value', 'limit', 'step'] as const;

export function linkageOf(state: State, operators: Operators): Linkage {
  const { heap } = state;
  const list = (table: LuaTable, values: LuaValue[]): LuaTable => {
    table.fill(values);
    return table;
  };
  return {
    O: operators,
    R: state,
    B: LuaTable,
    hash: hashOfString,
    Z: emptyResults(),
    one: first,
    all: allResults,
    wide: (results) => {
      const values = allResults(results);
      if (values.length > argumentsMax) throw LuaError.runtime('stack overflow');
      state.slots += values.length;
      return values;
    },
    floor: Math.floor,
    pow,
    isList: Array.isArray,
    close: (outer, code, upvalues) => {
      heap.charge(objectBytes.closure + upvalues.length * objectBytes.slot);
      return code.close(outer.env, upvalues);
    },
    table: (arraySize, hashSize) => new LuaTable(heap, arraySize, hashSize),
    list,
    arg: (values) => {
      const table = list(new LuaTable(heap, values.length, 1), values.slice());
      table.set('n', values.length);
      return table;
    },
    count: (value, which) => {
      const number = toNumber(value);
      if (number !== undefined) return number;
      throw LuaError.runtime(`'for' ${loopParts[which]} must be a number`);
    },
    suspend: (called, site, varargs, frame) => {
      const { saved } = state;
      state.saved = [];
      heap.reserve(saved.length * objectBytes.slot);
      return state.suspend(new SuspendedCall(called, site, saved, varargs, frame));
    },
    stays: (called) => {
      if (!called.isNative) (state.suspended.at(-1) as SuspendedCall).tailCalls++;
      return called.isNative;
    },
    seek,
    next,
    inext,
  };
}

/**
 * Returns the table position of the next entry in a loop over `next`, or -1 at the end. `key` is
 * the previous key, and `position` is the position after that key. If a change to the table has
 * moved the key, the key is looked up again.
 */
function seek(table: LuaTable, position: number, key: LuaValue): number {
  const isKeyUnmoved = position === 0 ? key === undefined : table.keyAt(position - 1) === key;
  const from = isKeyUnmoved ? position : table.positionAfter(key);
  if (from < 0) throw new LuaError("invalid key to 'next'", 0);
  return table.seek(from);
}
