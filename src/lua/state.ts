/** The state that is shared by the compiled code, operators and libraries of one Lua instance. */
import type { Heap } from './heap.ts';
import type { LuaTable } from './table.ts';
import type { LuaFunction, LuaObject, Steps } from './value.ts';

/**
 * Returned by an operator whose result depends on a function that can suspend, such as a
 * metamethod. `State.steps` then holds the generator that computes the result.
 */
export const pending: LuaObject = { address: 0 };

/** Returned by a function that makes a tail call. The callee's generator is in `State.steps`. */
export const tail: LuaObject = { address: 0 };

export interface State {
  /** Loop iterations and calls left until the next clock check. */
  budget: number;
  /** The generator to run after an operator returns `pending` or a function returns `tail`. */
  steps: Steps | undefined;
  /**
   * The JavaScript stack slots in use by a script that is compiled to ordinary functions instead of
   * generators (plain mode, see `writer.ts`).
   */
  slots: number;
  readonly heap: Heap;
  /** The metatable that all strings share. */
  stringMeta: LuaTable | undefined;
  /** The Lua function that called `getfenv` or `setfenv`. Other calls do not set this field. */
  caller: LuaFunction | undefined;
}
