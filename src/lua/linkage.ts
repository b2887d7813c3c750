/**
 * The run-time support for compiled code: the helper functions, and the short names by which the
 * code refers to everything outside itself. `writer.ts` explains the generated code.
 */
import { LuaError, type Site } from './error.ts';
import { objectBytes } from './heap.ts';
import { type Operators, toNumber } from './operators.ts';
import { pending, type State, tail } from './state.ts';
import { Stop } from './stop.ts';
import { LuaTable } from './table.ts';
import {
  allResults,
  emptyResults,
  first,
  isTrue,
  LuaFunction,
  type LuaValue,
  type Results,
  type Run,
} from './value.ts';

/** The bindings that a chunk's code receives. */
export interface Linkage {
  /** Operators. */
  readonly O: Operators;
  readonly R: State;
  readonly F: typeof LuaFunction;
  readonly B: typeof LuaTable;
  readonly Q: typeof pending;
  readonly W: typeof tail;
  readonly Z: readonly LuaValue[];
  readonly one: typeof first;
  readonly all: typeof allResults;
  /** The first result of a call, as a boolean. */
  readonly yes: (results: Results) => boolean;
  readonly floor: (value: number) => number;
  readonly pow: (base: number, exponent: number) => number;
  readonly isList: (results: Results) => boolean;
  readonly close: (outer: LuaFunction, run: Run, suspends: boolean) => LuaFunction;
  readonly table: (arraySize: number, hashSize: number) => LuaTable;
  readonly list: (table: LuaTable, values: LuaValue[]) => LuaTable;
  readonly arg: (values: readonly LuaValue[]) => LuaTable;
  readonly count: (value: LuaValue, which: 0 | 1 | 2) => number;
  /**
   * Called when a script that cannot pause is due to check the clock. A check is due after a
   * certain number of loop iterations and function calls.
   */
  readonly tick: () => void;
  /** Called when a script that cannot pause exceeds the stack limit. */
  readonly deep: () => never;
  readonly seek: (table: LuaTable, position: number, key: LuaValue) => number;
  readonly next: LuaFunction;
  readonly inext: LuaFunction;
}

const loopParts = ['initial value', 'limit', 'step'] as const;

/**
 * Records the source position (`site`) in a Lua error that is leaving a function. Other exceptions
 * are returned unchanged.
 */
export function recordUnwind(thrown: unknown, source: string, site: Site): unknown {
  if (thrown instanceof LuaError) thrown.pass(source, site);
  return thrown;
}

export interface LinkageParts {
  readonly state: State;
  readonly operators: Operators;
  readonly power: (base: number, exponent: number) => number;
  readonly tick: () => void;
  /** `next` and the iterator of `ipairs`. Loops over them are inlined. */
  readonly next: LuaFunction;
  readonly inext: LuaFunction;
}

export function linkageOf({ state, operators, power, tick, next, inext }: LinkageParts): Linkage {
  const { heap } = state;
  const list = (table: LuaTable, values: LuaValue[]): LuaTable => {
    table.fill(values);
    return table;
  };
  return {
    O: operators,
    R: state,
    F: LuaFunction,
    B: LuaTable,
    Q: pending,
    W: tail,
    Z: emptyResults(),
    one: first,
    all: allResults,
    yes: (results) => isTrue(first(results)),
    floor: Math.floor,
    pow: power,
    isList: Array.isArray,
    close: (outer, run, suspends) => {
      heap.charge(objectBytes.closure);
      return new LuaFunction(run, suspends, outer.env, false);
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
    tick,
    deep: () => {
      throw new Stop('depth');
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
