/**
 * Collects a batch of socket writes and sends them back to back.
 *
 * A system call leaves the TLB cold, and preparing a write touches about a dozen memory pages
 * (session, writer, buffers). All writes are therefore prepared first, so that as little work as
 * possible remains between the system calls (docs/internals/network.md).
 *
 * (1) The bytes of a queued write must not change until they have been sent; see invariant (7) in
 *     platform/network.ts.
 * (2) Writes are sent in the order in which they were added.
 */
import type { DirectSockets } from '../direct/direct-sockets.ts';
import type { Handle, Parts } from './socket-internals.ts';

const placesMax = 64;

export class Outbox {
  /** Whether writes may be queued. */
  isOpen = false;
  /** Incremented on each flush, so a connection can check whether its write is still queued. */
  round = 0;
  /** Sends all queued writes. */
  readonly send: () => void;
  direct: DirectSockets | undefined;
  #count = 0;
  readonly #handles: Handle[] = [];
  readonly #ranges: Uint8Array[] = [];

  constructor({ isPendingAt, numbers, WriteRequest }: Parts) {
    const handles = this.#handles;
    const ranges = this.#ranges;
    let request = new WriteRequest();
    // Each call loads its handle and range before it recurses, and writes afterwards. All handles
    // and ranges are therefore loaded from memory before the first write. `sendUntil` is a closure
    // because V8 compiles captured values as constants, which need no memory loads.
    const sendUntil = (i: number): void => {
      const handle = handles[i];
      const range = ranges[i];
      if (i > 0) sendUntil(i - 1);
      const error = handle.writeBuffer(request, range);
      if (error === 0 && numbers[isPendingAt] === 0) return;
      const cut = request;
      cut.buffer = range;
      request = new WriteRequest();
      handle.owner.wasCut(range, error === 0 ? cut : error);
    };
    this.send = () => {
      const count = this.#count;
      this.#count = 0;
      this.round++;
      if (this.direct !== undefined) this.direct.sendAll(handles, ranges, count);
      else if (count > 0) sendUntil(count - 1);
    };
  }

  get isFull(): boolean {
    return this.#count === placesMax;
  }

  /** Queues a write. The outbox must not be full. */
  put(handle: Handle, range: Uint8Array): void {
    const i = this.#count++;
    this.#handles[i] = handle;
    this.#ranges[i] = range;
  }
}
