/**
 * Keeps calls in program order, although a blocking command on a shared connection delays no other
 * call, and an `AbortSignal` can end it. This does not depend on how the commands are sent.
 *
 *   earlier calls end ──▶ PING and BLPOP on a borrowed line ──▶ PING's reply ──▶ later calls
 *
 * (1) The server reads PING and the command together, so that reply shows that the command has
 *     begun. `XREAD … $` therefore sees an entry that the next call adds.
 * (2) A command that can be aborted is alone on its line, so ending the line affects no other call.
 *     If the server has replied first, the call resolves, and no element is lost.
 * (3) WAIT and WAITAOF concern the writes of their own connection, so they cannot move to another.
 */
import { queueMicrotask } from '../../platforms/node/timers.ts';
import { waitsForKey, waitsForWrites } from './blocking-commands.ts';

/** One connection. Its commands run in the order of the calls. */
export interface Line {
  call(words: readonly unknown[], isBinary: boolean): Promise<unknown>;
  transaction(commands: unknown, isBinary: boolean): Promise<unknown>;
  /** Resolves when the calls so far have ended. */
  idle(): Promise<void>;
  /** Ends the blocked call, unless its reply is on the way. Resolves when the line is usable. */
  interrupt(): Promise<void>;
}

/** Has lines with the same database and user as a shared one. */
export interface Lender {
  take(): Line;
  give(line: Line): void;
}

/** The later steps wait for the promise that a step returns. It never rejects. */
type Step = () => Promise<unknown> | undefined;

interface BlockingCall {
  readonly words: readonly unknown[];
  readonly isBinary: boolean;
  readonly signal: AbortSignal | undefined;
}

const ignore = (): void => {};
const doneStepsMax = 1024;

export class OrderedCalls {
  readonly #line: Line;
  readonly #lender: Lender | undefined;
  /** The steps from `#head` on are waiting. It is empty if calls go straight to the line. */
  #steps: Step[] = [];
  #head = 0;
  #hasExited = false;

  /** With `lender`, unrelated callers share the line. */
  constructor(line: Line, lender?: Lender) {
    this.#line = line;
    this.#lender = lender;
  }

  /** The last of `given` may be an object with a `signal`. */
  call(given: readonly unknown[], isBinary: boolean): Promise<unknown> {
    this.#refuseAfterExit();
    const last = given.at(-1);
    if (typeof last === 'object' && last !== null && 'signal' in last) {
      return this.#callWith(last.signal, given.slice(0, -1), isBinary);
    }
    if (this.#lender !== undefined && waitsForKey(given)) {
      return this.#block({ words: copyOf(given), isBinary, signal: undefined });
    }
    if (this.#steps.length === 0) return this.#line.call(given, isBinary);
    const words = copyOf(given);
    return this.#inTurn(() => this.#line.call(words, isBinary));
  }

  transaction(given: unknown, isBinary: boolean): Promise<unknown> {
    this.#refuseAfterExit();
    if (this.#steps.length === 0) return this.#line.transaction(given, isBinary);
    const commands = copyOf(given);
    return this.#inTurn(() => this.#line.transaction(commands, isBinary));
  }

  /** Resolves when the calls so far have been passed to their lines. */
  async sent(): Promise<void> {
    if (this.#steps.length > 0) await this.#inTurn(ignore);
  }

  /** Passes all waiting calls to their lines, which are about to close. */
  release(): void {
    while (this.#head < this.#steps.length) void this.#steps[this.#head++]();
  }

  /** Like `release`. Later calls throw, because nothing would observe a rejection. */
  exit(): void {
    this.release();
    this.#hasExited = true;
  }

  #refuseAfterExit(): void {
    if (this.#hasExited) throw new Error('The database is closed, because the process is exiting');
  }

  #callWith(signal: unknown, words: readonly unknown[], isBinary: boolean): Promise<unknown> {
    if (signal === undefined) return this.call(words, isBinary);
    if (!isSignal(signal)) return Promise.reject(new TypeError('signal must be an AbortSignal'));
    if (signal.aborted) return Promise.reject(signal.reason);
    if (!waitsForKey(words) && !waitsForWrites(words)) return this.call(words, isBinary);
    if (this.#lender !== undefined && waitsForWrites(words)) {
      const advice = 'Send it, and the writes that it waits for, through db.connection()';
      return Promise.reject(new TypeError(`db.call() cannot abort ${words[0]}. ${advice}`));
    }
    return this.#block({ words: copyOf(words), isBinary, signal });
  }

  #inTurn(send: () => unknown): Promise<unknown> {
    return new Promise((resolve) => this.#add(() => void resolve(send())));
  }

  #block(call: BlockingCall): Promise<unknown> {
    const { signal } = call;
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(signal?.reason);
      const begin: Step = () => {
        signal?.removeEventListener('abort', abort);
        if (signal?.aborted === true) return undefined;
        const lender = this.#lender;
        const line = lender?.take() ?? this.#line;
        // See (1). Any reply will do.
        const begun = lender && line.call(['PING'], false).catch(ignore);
        const reply = abortable(line, call).finally(() => lender?.give(line));
        resolve(reply);
        return begun ?? line.idle();
      };
      signal?.addEventListener('abort', abort);
      this.#add(() => this.#line.idle(), begin);
    });
  }

  #add(...steps: readonly Step[]): void {
    if (this.#steps.length === 0) queueMicrotask(this.#run);
    this.#steps.push(...steps);
  }

  readonly #run = (): void => {
    while (this.#head < this.#steps.length) {
      const wait = this.#steps[this.#head++]();
      if (wait === undefined) continue;
      // Under constant load the list never runs out, so its start is dropped.
      if (this.#head > doneStepsMax) {
        this.#steps.splice(0, this.#head - 1);
        this.#head = 1;
      }
      void wait.then(this.#run);
      return;
    }
    this.#steps = [];
    this.#head = 0;
  };
}

/** See (2). */
async function abortable(line: Line, { isBinary, signal, words }: BlockingCall): Promise<unknown> {
  let interrupted: Promise<void> | undefined;
  const interrupt = (): void => {
    interrupted = line.interrupt();
  };
  signal?.addEventListener('abort', interrupt);
  try {
    return await line.call(words, isBinary);
  } catch (error) {
    throw interrupted === undefined ? error : signal?.reason;
  } finally {
    signal?.removeEventListener('abort', interrupt);
    await interrupted;
  }
}

/** Under Jest and jsdom, a signal can be an instance of another realm's class. */
function isSignal(value: unknown): value is AbortSignal {
  return typeof Object(value).aborted === 'boolean' && 'addEventListener' in Object(value);
}

/** A caller may change its arrays and buffers once the call has returned. */
function copyOf<Value>(value: Value): Value {
  if (Array.isArray(value)) return value.map(copyOf) as Value;
  if (!ArrayBuffer.isView(value)) return value;
  return new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice() as Value;
}
