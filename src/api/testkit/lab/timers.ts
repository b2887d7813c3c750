/**
 * Simulated timers. The replacements for Node's timer functions are installed permanently when this
 * module loads, so saved references such as `promisify(setTimeout)` use the replacements too.
 *
 * When a *program* (application code on a simulated machine, see `program.ts`) calls a replacement,
 * the timer follows that machine's clock. For all other callers, the replacement calls Node's
 * original function.
 */
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import { promisify } from 'node:util';
import { delayMsMax, type Timer } from '../../../common/platform/clock.ts';
import { currentProgram, type Program } from './program.ts';

type Work = (...args: unknown[]) => void;

/** Node's original function. */
export const realSetImmediate = timers.setImmediate;

const real = { ...timers };
const realPromises = { ...timers.promises };
const realAbortTimeout = AbortSignal.timeout;

/** The object that `setTimeout` and `setInterval` return inside a program. */
class SimTimeout {
  readonly #program: Program;
  readonly #run: () => void;
  readonly #delayMs: number;
  #timer: Timer | undefined;
  #isCleared = false;
  #hasRef = true;

  constructor(program: Program, work: () => void, delayMs: unknown, repeats: boolean) {
    const enter = program.entrance();
    this.#program = program;
    this.#delayMs = delayOf(delayMs);
    this.#run = () => {
      if (repeats) this.#start();
      enter(work);
    };
    this.#start();
  }

  #start(): void {
    this.#timer = this.#program.platform.clock.after(this.#delayMs, this.#run);
  }

  refresh(): this {
    this.#timer?.cancel();
    if (!this.#isCleared) this.#start();
    return this;
  }

  close(): this {
    this.#isCleared = true;
    this.#timer?.cancel();
    return this;
  }

  ref(): this {
    this.#hasRef = true;
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    return this;
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  [Symbol.toPrimitive](): number {
    const { numbered } = this.#program;
    if (!numbered.includes(this)) numbered.push(this);
    return numbered.indexOf(this) + 1;
  }
}

/** Normalizes a delay as Node does. */
function delayOf(given: unknown): number {
  const delayMs = Number(given);
  return delayMs >= 1 && delayMs <= delayMsMax ? Math.trunc(delayMs) : 1;
}

class SimImmediate {
  #isCleared = false;

  constructor(program: Program, work: () => void) {
    const enter = program.entrance();
    program.platform.clock.soon(() => {
      if (!this.#isCleared) enter(work);
    });
  }

  close(): void {
    this.#isCleared = true;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  hasRef(): boolean {
    return true;
  }
}

// Like Node's functions, these pass extra arguments to the callback.

function setTimeout(work: Work, delayMs?: number, ...args: unknown[]): unknown {
  const program = currentProgram();
  if (program === undefined) return real.setTimeout(work, delayMs, ...args);
  return new SimTimeout(program, checked(work, args), delayMs, false);
}

function setInterval(work: Work, delayMs?: number, ...args: unknown[]): unknown {
  const program = currentProgram();
  if (program === undefined) return real.setInterval(work, delayMs, ...args);
  return new SimTimeout(program, checked(work, args), delayMs, true);
}

function setImmediate(work: Work, ...args: unknown[]): unknown {
  const program = currentProgram();
  if (program === undefined) return real.setImmediate(work, ...args);
  return new SimImmediate(program, checked(work, args));
}

function checked(work: Work, args: unknown[]): () => void {
  if (typeof work === 'function') return () => work(...args);
  throw Object.assign(new TypeError('The "callback" argument must be of type function.'), {
    code: 'ERR_INVALID_ARG_TYPE',
  });
}

function clearTimeout(timer: unknown): void {
  if (timer instanceof SimTimeout || timer instanceof SimImmediate) {
    timer.close();
    return;
  }
  const numbered = currentProgram()?.numbered[Number(timer) - 1];
  if (numbered instanceof SimTimeout && typeof timer !== 'object') numbered.close();
  else real.clearTimeout(timer as NodeJS.Timeout);
}

function clearImmediate(immediate: unknown): void {
  if (immediate instanceof SimImmediate) immediate.close();
  else real.clearImmediate(immediate as NodeJS.Immediate);
}

// `node:timers/promises`.

interface WaitOptions {
  readonly signal?: AbortSignal;
  readonly ref?: boolean;
}

/** Resolves when `start` calls back, or rejects if the signal aborts first. */
function wait<Value>(
  start: (done: () => void) => { close(): void },
  value: Value,
  signal?: AbortSignal,
): Promise<Value> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      started?.close();
      reject(abortError(signal));
    };
    let started: { close(): void } | undefined;
    if (signal?.aborted) {
      abort();
      return;
    }
    started = start(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    });
    signal?.addEventListener('abort', abort, { once: true });
  });
}

function abortError(signal: AbortSignal | undefined): Error {
  const error = new Error('The operation was aborted', { cause: signal?.reason });
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' });
}

function sleep<Value>(delayMs?: number, value?: Value, options?: WaitOptions): Promise<unknown> {
  const program = currentProgram();
  if (program === undefined) return realPromises.setTimeout(delayMs, value, options);
  const start = (done: () => void) => new SimTimeout(program, done, delayMs, false);
  return wait(start, value, options?.signal);
}

function nextTurn<Value>(value?: Value, options?: WaitOptions): Promise<unknown> {
  const program = currentProgram();
  if (program === undefined) return realPromises.setImmediate(value, options);
  return wait((done) => new SimImmediate(program, done), value, options?.signal);
}

function intervals<Value>(
  delayMs?: number,
  value?: Value,
  options?: WaitOptions,
): AsyncIterable<unknown> {
  if (currentProgram() === undefined) return realPromises.setInterval(delayMs, value, options);
  return ticks(delayMs, value, options);
}

async function* ticks(
  delayMs?: number,
  value?: unknown,
  options?: WaitOptions,
): AsyncGenerator<unknown> {
  for (;;) yield await sleep(delayMs, value, options);
}

function waitOnScheduler(delayMs: number, options?: WaitOptions): Promise<unknown> {
  return sleep(delayMs, undefined, options);
}

/** Replaces `AbortSignal.timeout`. */
function abortAfter(delayMs: number): AbortSignal {
  const program = currentProgram();
  if (program === undefined) return realAbortTimeout.call(AbortSignal, delayMs);
  const controller = new AbortController();
  const reason = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
  new SimTimeout(program, () => controller.abort(reason), delayMs, false);
  return controller.signal;
}

function install(): void {
  const clearInterval = clearTimeout;
  const plain = {
    setTimeout,
    setInterval,
    setImmediate,
    clearTimeout,
    clearInterval,
    clearImmediate,
  };
  Object.defineProperty(setTimeout, promisify.custom, { value: sleep });
  Object.defineProperty(setImmediate, promisify.custom, { value: nextTurn });
  Object.assign(timers, plain);
  Object.assign(globalThis, plain);
  Object.assign(timers.promises, {
    setTimeout: sleep,
    setImmediate: nextTurn,
    setInterval: intervals,
  });
  Object.assign(Object.getPrototypeOf(timers.promises.scheduler), {
    wait: waitOnScheduler,
    yield: () => nextTurn(),
  });
  AbortSignal.timeout = abortAfter;
  syncBuiltinESMExports();
}

install();
