/** The state that the compiled code, operators and libraries of one machine share. */
import type { Heap } from './heap.ts';
import type { LuaTable } from './table.ts';
import type { LuaFunction, LuaObject, Steps } from './value.ts';

/**
 * Returned by an operator whose result depends on a function that may suspend, such as a
 * metamethod. `State.steps` then holds the steps that compute the result.
 */
export const pending: LuaObject = { address: 0 };

/** Returned by a function for a tail call. The callee's steps are in `State.steps`. */
export const tail: LuaObject = { address: 0 };

export interface State {
  /** Loop iterations and calls left until the next clock check. */
  budget: number;
  /** The steps that `pending` and `tail` refer to. */
  steps: Steps | undefined;
  /** JavaScript stack slots in use by the functions of a script in plain mode (`writer.ts`). */
  slots: number;
  readonly heap: Heap;
  /** The metatable that all strings share. */
  stringMeta: LuaTable | undefined;
  /** The caller of `getfenv` or `setfenv`. It is recorded only for these two functions. */
  caller: LuaFunction | undefined;
}
