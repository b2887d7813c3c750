/**
 * The connections to flush at the end of the current event loop iteration, in the order in which
 * they began to have pending output.
 *
 * The queue is filled and emptied in every iteration, so its arrays are reused. Growing a new array
 * each time would cost about 50 ns per connection.
 */
import type { ClientConnection } from './connection.ts';

type QueueSlots = (ClientConnection | undefined)[];

export class FlushQueue {
  #waiting: QueueSlots = [];
  #spare: QueueSlots | undefined;
  #count = 0;

  get length(): number {
    return this.#count;
  }

  /** The latest entry. There must be one. */
  get last(): ClientConnection {
    return this.#waiting[this.#count - 1] as ClientConnection;
  }

  push(connection: ClientConnection): void {
    this.#waiting[this.#count++] = connection;
  }

  /** Calls `take` for each entry and empties the queue. New entries wait for the next call. */
  drain(take: (connection: ClientConnection) => void): void {
    const leaving = this.#waiting;
    const count = this.#count;
    this.#waiting = this.#spare ?? [];
    // `take` might call `drain` again. That nested call needs a spare array other than `#waiting`,
    // which is being filled.
    this.#spare = undefined;
    this.#count = 0;
    for (let i = 0; i < count; i++) {
      const connection = leaving[i] as ClientConnection;
      leaving[i] = undefined;
      take(connection);
    }
    this.#spare = leaving;
  }
}
