/** The state that is shared by the compiled code, operators and libraries of one Lua instance. */
import type { Continuation } from './continuation.ts';
import type { Heap } from './heap.ts';
import type { LuaTable } from './table.ts';
import type { Switch } from './thread.ts';
import { type LuaFunction, pending } from './value.ts';

/** The approximate number of JavaScript stack slots that a call needs besides its registers. */
export const frameSlots = 24;
/**
 * The stack limit in slots, which is a quarter of Node's stack. The arguments of the innermost call
 * can take another quarter (`linkage.ts`). The other half is left for what that call runs, such as
 * the compiler or a command with a deeply nested query.
 */
export const slotsMax = 30_000;

/** A script's budget: the loop iterations and calls between two clock checks (about 50 µs). */
const budgetMax = 10_000;

export class State {
  /** Loop iterations and calls left until the next clock check. */
  budget = 0;
  /** The budget after a clock check. Tests set it to 0, to pause a script wherever it can pause. */
  fullBudget = budgetMax;
  /** The JavaScript stack slots that the script uses. */
  slots = 0;
  /** The registers that the function being suspended has saved, from the highest to the lowest. */
  saved: unknown[] = [];
  /** The calls that have been suspended since the machine last had control, innermost first. */
  readonly suspended: Continuation[] = [];
  /** Why they were suspended. Undefined means that the JavaScript stack was full. */
  request: 'pause' | Switch | undefined = undefined;
  shouldStop: () => boolean = () => false;
  readonly heap: Heap;
  /** The metatable that all strings share. */
  stringMeta: LuaTable | undefined = undefined;
  /** The Lua function that called `getfenv` or `setfenv`. Other calls do not set this field. */
  caller: LuaFunction | undefined = undefined;
  /** The literals of the latest script that was made from a template (`templates.ts`). */
  literals: readonly unknown[] = [];

  constructor(heap: Heap) {
    this.heap = heap;
  }

  /** Called when the budget is used up. If this returns true, the caller must suspend itself. */
  mustPause(): boolean {
    this.budget = this.fullBudget;
    this.heap.chargeTick();
    if (!this.shouldStop()) return false;
    this.request = 'pause';
    return true;
  }

  /** Suspends a call, which `rest` continues. The caller must return the result. */
  suspend(rest: Continuation): typeof pending {
    this.suspended.push(rest);
    return pending;
  }
}
