/**
 * Limits the number of sockets in transit to an I/O thread.
 *
 * A socket that has arrived in the I/O thread uses two file descriptors until the main thread
 * closes its own descriptor. Without a limit, a burst of clients could need twice as many
 * descriptors as the process may open.
 */
import type { Handle } from '../network/socket-internals.ts';
import type { HandlePipe } from './handle-pipe.ts';

/**
 * The most sockets in transit to one I/O thread. `filesPerThread` in `server/open-files.ts`
 * reserves descriptors for these sockets.
 */
const crossingsMax = 2;

interface Crossing {
  readonly handle: Handle;
  readonly id: number;
  readonly lost: () => void;
}

export class Crossings {
  readonly #pipe: HandlePipe;
  readonly #inProgress = new Set<number>();
  #waiting: Crossing[] = [];
  #next = 0;

  constructor(pipe: HandlePipe) {
    this.#pipe = pipe;
  }

  /**
   * Sends or queues a socket's handle, which stays open in this thread. Calls `lost` on failure.
   */
  send(handle: Handle, id: number, lost: () => void): void {
    this.#waiting.push({ handle, id, lost });
    this.#sendNext();
  }

  /** Called when the I/O thread reports that the handle has arrived or never will. */
  ended(id: number): void {
    if (this.#inProgress.delete(id)) this.#sendNext();
  }

  /** Called when the I/O thread has exited. */
  cancel(): void {
    this.#waiting = [];
    this.#next = 0;
    this.#inProgress.clear();
  }

  #sendNext(): void {
    while (this.#inProgress.size < crossingsMax && this.#next < this.#waiting.length) {
      const { handle, id, lost } = this.#waiting[this.#next++];
      this.#inProgress.add(id);
      this.#pipe.send(handle, id, (isSent) => {
        if (!isSent) lost();
      });
    }
    if (this.#next === this.#waiting.length) {
      this.#waiting = [];
      this.#next = 0;
    }
  }
}
