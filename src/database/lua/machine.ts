/**
 * Runs Lua scripts. Lua functions call each other on the JavaScript stack. To pause, to switch to a
 * coroutine or to make room on that stack, the active calls suspend themselves (`continuation.ts`).
 * The machine keeps them in the thread's array, and later continues them one at a time, innermost
 * first. Nothing is run twice.
 *
 * (1) One script runs at a time. Between calls of `run`, no function of the script is on the
 *     JavaScript stack.
 * (2) A discarded script runs no more code, not even error handlers.
 */
import { assert } from '../../common/base/assert.ts';
import { type Continuation, continuation, SuspendedCall } from './continuation.ts';
import { LuaError } from './error.ts';
import type { Heap } from './heap.ts';
import { frameSlots, type State, slotsMax } from './state.ts';
import { Switch, Thread } from './thread.ts';
import {
  allResults,
  type LuaFunction,
  type LuaValue,
  type Outcome,
  pending,
  type Results,
} from './value.ts';

/** The maximum call depth, as in Lua. */
const framesMax = 20_000;

export class Machine {
  readonly #state: State;
  #thread = new Thread(undefined);
  #results: Results = undefined;
  /** An error to raise in the innermost call when the script is resumed. */
  #raised: LuaError | undefined;

  constructor(state: State) {
    this.#state = state;
  }

  /** The running thread. */
  get thread(): Thread {
    return this.#thread;
  }

  /** The results of the last function that returned. */
  get results(): Results {
    return this.#results;
  }

  /** Returns `results` and drops them, so that they take no heap space from the next script. */
  takeResults(): Results {
    const results = this.#results;
    this.#results = undefined;
    return results;
  }

  /** Prepares a call, which `run` then performs. */
  begin(called: LuaFunction, args: readonly LuaValue[]): void {
    if (this.#thread.resumer !== undefined || this.#thread.frames.length > 0) this.discard();
    this.#thread.status = 'running';
    this.#thread.frames.push(continuation(() => called.run(...args)));
  }

  /**
   * Starts or continues the call. Returns true when it finishes, and rethrows any error that the
   * script does not catch. Calls `shouldStop` whenever the budget is used up. If `shouldStop`
   * returns true, the script is paused and `run` returns false.
   */
  run(shouldStop: () => boolean): boolean {
    const state = this.#state;
    state.shouldStop = shouldStop;
    state.budget = state.fullBudget;
    let input: Results;
    let error = this.#raised;
    this.#raised = undefined;
    for (;;) {
      const { frames, resumer } = this.#thread;
      const frame = frames.pop();
      if (frame === undefined) {
        if (resumer === undefined) break;
        input =
          error === undefined
            ? [true, ...allResults(input)]
            : [false, errorValue(error, state.heap)];
        error = undefined;
        this.#leave('dead');
        continue;
      }
      // Near the depth limit, the stack seems full early, so that `#keep` can count the calls.
      state.slots = Math.max(0, slotsMax - (framesMax - frames.length) * frameSlots);
      let outcome: Outcome;
      try {
        outcome = error === undefined ? frame.resume(input) : frame.raise(error);
        error = undefined;
      } catch (thrown) {
        if (!(thrown instanceof LuaError)) {
          this.discard();
          throw thrown;
        }
        if (frame instanceof SuspendedCall) thrown.passTailCalls(frame.tailCalls);
        error = thrown;
        continue;
      }
      if (outcome !== pending) {
        input = outcome;
        continue;
      }
      const { request } = state;
      error = this.#keep(frame);
      if (request === 'pause') {
        this.#raised ??= error;
        return false;
      }
      input = request === undefined ? undefined : this.#switch(request);
    }
    if (error !== undefined) throw error;
    this.#results = input;
    return true;
  }

  /**
   * Moves the calls that were suspended while `resumed` ran to the thread. Returns an error if the
   * innermost one is too deep.
   */
  #keep(resumed: Continuation): LuaError | undefined {
    const state = this.#state;
    const { request, suspended } = state;
    const { frames } = this.#thread;
    if (resumed instanceof SuspendedCall) {
      (suspended[suspended.length - 1] as SuspendedCall).tailCalls += resumed.tailCalls;
    }
    while (suspended.length > 0) frames.push(suspended.pop() as Continuation);
    state.request = undefined;
    if (request instanceof Switch || frames.length <= framesMax) return undefined;
    const refused = frames.pop();
    if (refused instanceof SuspendedCall) refused.frame?.leave();
    return LuaError.runtime('stack overflow');
  }

  /** Makes the paused script raise this error when it is resumed. */
  raise(error: LuaError): void {
    this.#raised = error;
  }

  /** Runs `work`, which may call other Lua functions, and preserves the paused script. */
  runIsolated(work: () => void): void {
    const thread = this.#thread;
    this.discard();
    try {
      work();
    } finally {
      this.#thread = thread;
    }
  }

  /** Discards the paused script, and records its current line in `error`. */
  abort(error: LuaError): void {
    const innermost = this.#thread.frames.findLast((frame) => frame instanceof SuspendedCall);
    innermost?.pass(error);
    this.discard();
  }

  discard(): void {
    this.#thread = new Thread(undefined);
    this.#raised = undefined;
    // The script may have run out of memory while it was being suspended.
    this.#state.suspended.length = 0;
    this.#state.request = undefined;
  }

  /** Switches from the running thread to its resumer. */
  #leave(status: 'dead' | 'suspended'): void {
    const thread = this.#thread;
    const { resumer } = thread;
    assert(resumer !== undefined, 'lua: a coroutine has a thread that waits for it');
    thread.status = status;
    thread.resumer = undefined;
    resumer.status = 'running';
    this.#thread = resumer;
  }

  /** Switches threads, and returns the values with which the new thread is resumed. */
  #switch({ to, values }: Switch): Results {
    if (to === undefined) {
      this.#leave('suspended');
      return [true, ...values];
    }
    this.#thread.status = 'normal';
    to.resumer = this.#thread;
    to.status = 'running';
    this.#thread = to;
    const { body } = to;
    to.body = undefined;
    if (body !== undefined) to.frames.push(continuation(() => body.run(...values)));
    return values;
  }
}

/** Returns the Lua value of a caught error. Rethrows anything that is not a Lua error. */
export function errorValue(thrown: unknown, heap: Heap): LuaValue {
  if (!(thrown instanceof LuaError)) throw thrown;
  const { value } = thrown.finalize();
  // Prepending the source position may have created a new string, of any length. Count that string
  // towards the script's memory use, and have V8 copy it into one piece.
  return typeof value === 'string' ? heap.flatten(value) : value;
}
