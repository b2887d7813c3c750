/**
 * The rest of a suspended call. A function whose callee returns `pending` records a continuation
 * and returns `pending` too. `Machine` later gives the continuation the callee's results or error.
 *
 * (1) A call must behave the same whether or not it was suspended. Library functions therefore use
 *     the same code for both cases.
 */
import { finalized, type LuaError } from './error.ts';
import type { FunctionCode } from './function-code.ts';
import { type State, slotsMax } from './state.ts';
import type { Frame } from './trace.ts';
import type { LuaFunction, LuaValue, Outcome, Results } from './value.ts';

export interface Continuation {
  resume(results: Results): Outcome;
  raise(error: LuaError): Outcome;
}

/** A suspended call of a Lua function. */
export class SuspendedCall implements Continuation {
  /** The number of callers that this call has replaced by tail calls. */
  tailCalls = 0;
  readonly frame: Frame | undefined;
  readonly #called: LuaFunction;
  readonly #site: number;
  readonly #registers: unknown[];
  readonly #varargs: readonly LuaValue[];

  constructor(
    called: LuaFunction,
    site: number,
    registers: unknown[],
    varargs: readonly LuaValue[],
    frame: Frame | undefined,
  ) {
    this.#called = called;
    this.#site = site;
    this.#registers = registers;
    this.#varargs = varargs;
    this.frame = frame;
  }

  resume(results: Results): Outcome {
    const called = this.#called;
    const { resume } = called.code as FunctionCode;
    return resume.call(called, this.#site, results, this.#registers, this.#varargs, this.frame);
  }

  raise(error: LuaError): never {
    throw this.pass(error);
  }

  /** Records the call's position in the error. */
  pass(error: LuaError): unknown {
    return (this.#called.code as FunctionCode).pass(error, this.#site, this.frame);
  }
}

function rethrow(error: LuaError): never {
  throw error;
}

/** Returns a continuation that lets errors through. */
export function continuation(resume: (results: Results) => Outcome): Continuation {
  return { resume, raise: rethrow };
}

/**
 * A library function that calls Lua functions in a loop. It yields when a callee returns `pending`,
 * and then receives the callee's results.
 */
export type Steps<Result = Results> = Generator<undefined, Result, Results>;

/** Runs such a function until it returns or is suspended. */
export function runSteps(state: State, steps: Steps): Outcome {
  return outcomeOf(state, steps, steps.next(undefined));
}

function outcomeOf(state: State, steps: Steps, step: IteratorResult<undefined, Results>): Outcome {
  if (step.done === true) return step.value;
  return state.suspend({
    resume: (results) => outcomeOf(state, steps, steps.next(results)),
    raise: (error) => outcomeOf(state, steps, steps.throw(error.finalize())),
  });
}

/** The JavaScript stack slots of a library function or an operator that calls a function. */
const nativeSlots = 256;

/**
 * Counts the slots of a call by a library function or an operator. These can fill the stack without
 * any Lua function in between, as in `pcall(pcall, pcall, ...)`. If this returns false, the caller
 * must use `postponed`. Either way, it must restore `state.slots` afterwards.
 */
export function hasRoom(state: State, argumentCount: number): boolean {
  state.slots += nativeSlots + argumentCount;
  return state.slots <= slotsMax;
}

/** Makes the call after the JavaScript stack has been emptied. */
export function postponed(state: State, called: LuaFunction, args: readonly LuaValue[]): Outcome {
  // Library functions that only call each other have no other point at which they can be paused.
  state.mustPause();
  return state.suspend(continuation(() => called.run(...args)));
}

/**
 * Calls a function from a library function. Hot callers repeat these lines, because V8 does not
 * inline at a call site that has many targets.
 */
export function callNested(state: State, called: LuaFunction, args: readonly LuaValue[]): Outcome {
  const { slots } = state;
  const outcome = hasRoom(state, args.length)
    ? called.run(...args)
    : postponed(state, called, args);
  state.slots = slots;
  return outcome;
}

/**
 * Like `callNested`, for a library function that `runSteps` runs. The caller has no source
 * position, so none is added to an error.
 */
export function callBack(state: State, called: LuaFunction, ...args: LuaValue[]): Outcome {
  try {
    return callNested(state, called, args);
  } catch (error) {
    throw finalized(error);
  }
}
