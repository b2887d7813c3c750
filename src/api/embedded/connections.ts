/**
 * The connections of a database's own client: the one that all uses of `db.call` share, and the
 * private ones of `db.connection`.
 */
import { Calls, type Connect } from './calls.ts';
import type { Connection } from './index.ts';

export class Connections {
  readonly shared: Calls;
  readonly #private = new Set<Calls>();

  constructor(connect: Connect, password: string) {
    this.shared = new Calls(connect, password);
    this.shared.isShared = true;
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

  open(): Connection {
    const calls = this.#add();
    const close = (): Promise<void> => this.#remove(calls);
    // The caller states the type of a reply.
    return {
      call: (...words) => calls.call(words, false) as Promise<never>,
      callBuffer: (...words) => calls.call(words, true) as Promise<never>,
      transaction: (commands) => calls.transaction(commands, false) as Promise<never>,
      transactionBuffer: (commands) => calls.transaction(commands, true) as Promise<never>,
      close,
      [Symbol.asyncDispose]: close,
    };
  }

  flush(): void {
    for (const calls of [this.shared, ...this.#private]) calls.flush();
  }

  async drain(): Promise<void> {
    await Promise.all([this.shared, ...this.#private].map((calls) => calls.drain()));
  }

  /** Rejects all pending and later calls with `error`. */
  close(error: Error): void {
    for (const calls of [this.shared, ...this.#private]) calls.close(error);
    this.#private.clear();
  }

  #add(): Calls {
    const calls = this.shared.duplicate();
    this.#private.add(calls);
    return calls;
  }

  async #remove(calls: Calls): Promise<void> {
    await calls.drain();
    calls.close(new Error('The connection is closed'));
    this.#private.delete(calls);
  }
}
