/**
 * `table.sort`: quicksort with a median-of-three pivot. It follows PUC Lua step by step, because
 * scripts can observe the comparisons and the order of equal elements.
 */
import { hasRoom, postponed, type Steps } from '../continuation.ts';
import { finalized, LuaError } from '../error.ts';
import type { Operators } from '../operators.ts';
import type { State } from '../state.ts';
import type { LuaTable } from '../table.ts';
import {
  emptyResults,
  first,
  isTrue,
  type LuaFunction,
  type LuaValue,
  type Outcome,
  pending,
  type Results,
} from '../value.ts';
import { type Args, functionArg, isAbsent, tableArg } from './arguments.ts';

/** The JavaScript stack slots for each level of the recursion. */
const rangeSlots = 48;

export function* sort(args: Args, state: State, operators: Operators): Steps {
  const table = tableArg(args, 0);
  const { length } = table;
  const order = isAbsent(args, 1) ? undefined : functionArg(args, 1).prepare();
  if (table.isReadOnly && length > 1) throw new LuaError('Attempt to modify a readonly table', 0);
  const sorting = new Sorting(table, order, state, operators);
  // The ranges are nested this deep.
  const { slots } = state;
  state.slots += rangeSlots * (32 - Math.clz32(length));
  yield* sorting.range(1, length);
  state.slots = Math.min(slots, state.slots);
  return emptyResults();
}

class Sorting {
  readonly #table: LuaTable;
  readonly #order: LuaFunction | undefined;
  readonly #state: State;
  readonly #operators: Operators;

  constructor(table: LuaTable, order: LuaFunction | undefined, state: State, operators: Operators) {
    this.#table = table;
    this.#order = order;
    this.#state = state;
    this.#operators = operators;
  }

  *range(from: number, to: number): Steps<void> {
    const table = this.#table;
    let low = from;
    let high = to;
    while (low < high) {
      if (this.#state.budget < 0 && this.#state.mustPause()) yield;
      const ends = this.#less(table.getNumber(high), table.getNumber(low));
      if (ends === true || (ends !== false && isFirstTrue(yield))) this.#swap(low, high);
      if (high - low === 1) return;
      const middle = Math.floor((low + high) / 2);
      const left = this.#less(table.getNumber(middle), table.getNumber(low));
      if (left === true || (left !== false && isFirstTrue(yield))) this.#swap(middle, low);
      else {
        const right = this.#less(table.getNumber(high), table.getNumber(middle));
        if (right === true || (right !== false && isFirstTrue(yield))) this.#swap(middle, high);
      }
      if (high - low === 2) return;
      const pivot = table.getNumber(middle);
      this.#swap(middle, high - 1);
      const at = yield* this.#partition(low, high, pivot);
      this.#swap(high - 1, at);
      if (at - low < high - at) {
        yield* this.range(low, at - 1);
        low = at + 1;
      } else {
        yield* this.range(at + 1, high);
        high = at - 1;
      }
    }
  }

  /** Moves elements less than the pivot to the left, and returns the boundary index. */
  *#partition(low: number, high: number, pivot: LuaValue): Steps<number> {
    const table = this.#table;
    let i = low;
    let j = high - 1;
    for (;;) {
      for (;;) {
        const less = this.#less(table.getNumber(++i), pivot);
        if (less === false || (less !== true && !isFirstTrue(yield))) break;
        if (i > high) throw invalidOrder();
      }
      for (;;) {
        const less = this.#less(pivot, table.getNumber(--j));
        if (less === false || (less !== true && !isFirstTrue(yield))) break;
        if (j < low) throw invalidOrder();
      }
      if (j < i) return i;
      this.#swap(i, j);
    }
  }

  #swap(a: number, b: number): void {
    const table = this.#table;
    const value = table.getNumber(a);
    table.setNumber(a, table.getNumber(b));
    table.setNumber(b, value);
  }

  /** Returns true if `a` sorts before `b`, or `pending` if the comparison was suspended. */
  #less(a: LuaValue, b: LuaValue): boolean | typeof pending {
    const order = this.#order;
    const state = this.#state;
    const { slots } = state;
    state.budget--;
    try {
      let results: Outcome;
      if (order === undefined) results = this.#operators.less(a, b);
      else results = hasRoom(state, 2) ? order.run(a, b) : postponed(state, order, [a, b]);
      state.slots = slots;
      return results === pending ? pending : isFirstTrue(results);
    } catch (error) {
      // The caller is native code, so no line number is added to an error from a comparison.
      throw finalized(error);
    }
  }
}

function isFirstTrue(results: Results): boolean {
  return isTrue(first(results));
}

function invalidOrder(): LuaError {
  return LuaError.runtime('invalid order function for sorting');
}
