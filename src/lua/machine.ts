/**
 * The `Machine` class runs Lua scripts. A pausable script is one whose functions are compiled to
 * generators. The machine keeps the call stack of such a script in an array instead of on
 * JavaScript's stack. The script can therefore pause at any loop or call, at any depth, and later
 * be resumed or discarded.
 *
 * (1) One script runs at a time. Between calls of `run`, no function of the script is on the
 *     JavaScript stack.
 * (2) A discarded script runs no more code, not even error handlers.
 */
import { assert } from '../base/assert.ts';
import { LuaError } from './error.ts';
import type { Heap } from './heap.ts';
import { type State, tail } from './state.ts';
import { Switch, Thread } from './thread.ts';
import { LuaFunction, type LuaValue, type Results, type Steps } from './value.ts';

/** A script's budget: the loop iterations and calls between two clock checks (about 50 µs). */
export const budgetMax = 10_000;

/** The maximum call depth, as in Lua. */
const framesMax = 20_000;

export class Machine {
  readonly #state: State;
  #thread = new Thread(undefined);
  /** The value with which the top frame is resumed. */
  #input: Results = undefined;
  #results: Results = undefined;
  /** An error to throw into the top frame when it is resumed. */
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

  /**
   * Calls a function. Returns true if the function has already finished. Otherwise the caller must
   * continue it with `run`.
   */
  begin(called: LuaFunction, args: readonly LuaValue[]): boolean {
    this.#state.budget = budgetMax;
    this.#state.slots = 0;
    const results = called.run(...args);
    if (!called.suspends) {
      this.#results = results as Results;
      return true;
    }
    this.#thread = new Thread(undefined);
    this.#thread.status = 'running';
    this.#thread.frames.push(results as Steps);
    this.#input = undefined;
    return false;
  }

  /**
   * Runs the function that `begin` called. Returns true when the function finishes, and rethrows
   * any error that the script does not catch. Calls `shouldStop` whenever the budget is used up. If
   * `shouldStop` returns true, the script is paused and `run` returns false.
   */
  run(shouldStop: () => boolean): boolean {
    const state = this.#state;
    let { frames } = this.#thread;
    let steps = frames[frames.length - 1];
    let input = this.#input;
    let error: unknown = this.#raised;
    this.#raised = undefined;
    for (;;) {
      let step: IteratorResult<unknown, Results>;
      try {
        step = error === undefined ? steps.next(input) : steps.throw(error);
        error = undefined;
      } catch (thrown) {
        error = thrown;
        frames.pop();
        if (frames.length === 0) {
          if (this.#thread.resumer === undefined) throw thrown;
          input = [false, errorValue(thrown, state.heap)];
          error = undefined;
          frames = this.#leave('dead');
        }
        steps = frames[frames.length - 1];
        continue;
      }
      const { value } = step;
      if (step.done === true) {
        if (value === tail) {
          steps = state.steps as Steps;
          frames[frames.length - 1] = steps;
          input = undefined;
          continue;
        }
        input = value as Results;
        frames.pop();
        if (frames.length === 0) {
          if (this.#thread.resumer === undefined) {
            this.#results = input;
            return true;
          }
          input = Array.isArray(input) ? [true, ...input] : [true, input as LuaValue];
          frames = this.#leave('dead');
        }
        steps = frames[frames.length - 1];
      } else if (value === undefined) {
        input = undefined;
        state.heap.chargeTick();
        if (shouldStop()) {
          this.#input = undefined;
          return false;
        }
        state.budget = budgetMax;
      } else if (value instanceof Switch) {
        input = this.#switch(value);
        ({ frames } = this.#thread);
        steps = frames[frames.length - 1];
      } else {
        input = undefined;
        if (frames.length >= framesMax) error = LuaError.runtime('stack overflow');
        else {
          steps = value as Steps;
          frames.push(steps);
        }
      }
    }
  }

  /** Makes the paused script raise this error when it is resumed. */
  raise(error: LuaError): void {
    this.#raised = error;
  }

  /** Runs `work`, which may call other Lua functions, and preserves the paused script. */
  runIsolated(work: () => void): void {
    const thread = this.#thread;
    const input = this.#input;
    try {
      work();
    } finally {
      this.#thread = thread;
      this.#input = input;
    }
  }

  /**
   * Discards the script. `error` is first thrown into the innermost function, only so that the
   * function records its current line in the error. The script cannot catch the error.
   */
  abort(error: LuaError): void {
    try {
      this.#thread.frames.at(-1)?.throw(error);
    } catch (thrown) {
      assert(thrown === error, 'lua: an error leaves the function that it ends');
    }
    this.discard();
  }

  discard(): void {
    this.#thread = new Thread(undefined);
    this.#input = undefined;
  }

  /** Switches from the running thread to its resumer, and returns the resumer's frames. */
  #leave(status: 'dead' | 'suspended'): Steps[] {
    const thread = this.#thread;
    const { resumer } = thread;
    assert(resumer !== undefined, 'lua: a coroutine has a thread that waits for it');
    thread.status = status;
    thread.resumer = undefined;
    resumer.status = 'running';
    this.#thread = resumer;
    return resumer.frames;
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
    if (body === undefined) return values;
    to.body = undefined;
    const called = body;
    to.frames.push(coroutineEntry(called, values));
    return undefined;
  }
}

/** The first frame of a coroutine. A frame must be a generator, and `body` might not be one. */
function* coroutineEntry(body: LuaFunction, args: readonly LuaValue[]): Steps {
  const results = body.run(...args);
  return body.suspends ? ((yield results) as Results) : (results as Results);
}

/**
 * Wraps a library function that can suspend, for use by scripts that cannot pause. The wrapper runs
 * the function's generator to completion in one call.
 */
export function runToCompletion(called: LuaFunction): LuaFunction {
  if (!called.suspends) return called;
  const run = (...args: LuaValue[]): Results => {
    const steps = called.run(...args) as Steps;
    for (;;) {
      const { done, value } = steps.next(undefined);
      if (done === true) return value as Results;
      assert(value === undefined, 'lua: functions of a plain script cannot stop');
    }
  };
  return new LuaFunction(run, false, undefined, true);
}

/** Returns the Lua value of a caught error. Rethrows anything that is not a Lua error. */
export function errorValue(thrown: unknown, heap: Heap): LuaValue {
  if (!(thrown instanceof LuaError)) throw thrown;
  const { value } = thrown.finalize();
  // Prepending the source position may have created a new string, of any length. Count that string
  // towards the script's memory use, and have V8 copy it into one piece.
  return typeof value === 'string' ? heap.flatten(value) : value;
}
