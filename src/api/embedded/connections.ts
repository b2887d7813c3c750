/**
 * The connections of a database's own client: the one that all uses of `db.call` share, and the
 * private ones of `db.connection` and of blocking commands.
 */
import { Calls, type Connect, type Stream } from './calls.ts';
import { type Line, OrderedCalls } from './ordered-calls.ts';

/** The caller states the type of a reply. */
interface UntypedConnection {
  call(...words: unknown[]): Promise<never>;
  callBuffer(...words: unknown[]): Promise<never>;
  transaction(commands: unknown): Promise<never>;
  transactionBuffer(commands: unknown): Promise<never>;
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** How many connections are kept for the next blocking commands. */
const sparesMax = 16;

export class Connections {
  readonly shared: Calls;
  /** The way to `shared` for the application's calls. */
  readonly calls: OrderedCalls;
  /** With the application's way to each, if it has one. */
  readonly #private = new Map<Calls, OrderedCalls | undefined>();
  readonly #spares: Calls[] = [];
  #hasExited = false;

  constructor(connect: Connect, password: string) {
    this.shared = new Calls(connect, password);
    this.shared.isShared = true;
    this.calls = new OrderedCalls(this.shared, {
      take: () => {
        this.shared.isUsed = true;
        return this.#spares.pop() ?? this.#add();
      },
      give: (line: Line) => {
        if (this.#spares.length < sparesMax) this.#spares.push(line as Calls);
        else void this.#remove(line as Calls);
      },
    });
  }

  /** Runs `work` on a private connection. */
  async borrow<Result>(work: (calls: Calls) => Promise<Result>): Promise<Result> {
    const calls = this.#add();
    try {
      return await work(calls);
    } finally {
      await this.#remove(calls);
    }
  }

  open(): UntypedConnection {
    const line = this.#add();
    const calls = new OrderedCalls(line);
    this.#private.set(line, calls);
    if (this.#hasExited) calls.exit();
    const close = (): Promise<void> => this.#remove(line);
    return {
      call: (...words) => calls.call(words, false) as Promise<never>,
      callBuffer: (...words) => calls.call(words, true) as Promise<never>,
      transaction: (commands) => calls.transaction(commands, false) as Promise<never>,
      transactionBuffer: (commands) => calls.transaction(commands, true) as Promise<never>,
      close,
      [Symbol.asyncDispose]: close,
    };
  }

  /** Resolves when the shared calls so far have ended, except for blocking commands. */
  async settled(): Promise<void> {
    await this.calls.sent();
    await this.shared.settled();
  }

  /** While the process exits, sends all commands. `connectNow` serves a line without a stream. */
  flush(connectNow?: () => Stream | undefined): void {
    this.#hasExited = true;
    for (const calls of [this.calls, ...this.#private.values()]) calls?.exit();
    for (const calls of this.#lines) calls.flush(connectNow);
  }

  async drain(): Promise<void> {
    for (const calls of [this.calls, ...this.#private.values()]) calls?.release();
    await Promise.all(this.#lines.map((calls) => calls.drain()));
  }

  get #lines(): Calls[] {
    return [this.shared, ...this.#private.keys()];
  }

  /** Rejects all pending and later calls with `error`. */
  close(error: Error): void {
    for (const calls of this.#lines) calls.close(error);
    this.#private.clear();
  }

  #add(): Calls {
    const calls = this.shared.duplicate();
    this.#private.set(calls, undefined);
    return calls;
  }

  async #remove(calls: Calls): Promise<void> {
    this.#private.get(calls)?.release();
    await calls.drain();
    calls.close(new Error('The connection is closed'));
    this.#private.delete(calls);
  }
}
