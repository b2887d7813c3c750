/**
 * A batch runs many socket reads or writes in one system call. `io-ring.ts` and `aio.ts` contain
 * the implementations.
 *
 * (1) No operation waits: an operation that would block fails with EAGAIN. All operations have
 *     therefore completed when `run` returns. Nothing needs to be cancelled, and the kernel never
 *     holds on to memory.
 * (2) Operations use only `memory`, which the batch owns.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Pinned } from './system.ts';

export const operationsMax = 64;

export abstract class Batch {
  readonly memory: Uint8Array;
  protected count = 0;
  readonly #addressLow: number;
  readonly #addressHigh: number;

  constructor({ address, bytes }: Pinned) {
    this.memory = bytes;
    this.#addressLow = Number(address & 0xffff_ffffn);
    this.#addressHigh = Number(address >> 32n);
  }

  abstract readonly name: 'io_uring' | 'aio';

  /** Queues an operation on memory[start, end). `run` will store its result in `results[place]`. */
  abstract add(isSend: boolean, fd: number, start: number, end: number, place: number): void;

  /** Runs the queued operations. Each result is a number of bytes or a negative error number. */
  abstract run(results: Int32Array): void;

  /** Counts an operation, and stores its address and length in words[at, at + 3). */
  protected putRange(words: Int32Array, at: number, start: number, end: number): void {
    const isInside = start >= 0 && start <= end && end <= this.memory.length;
    assert(isInside && this.count < operationsMax, 'batch: the operation fits');
    this.count++;
    const low = this.#addressLow + start;
    words[at] = low;
    words[at + 1] = this.#addressHigh + (low > 0xffff_ffff ? 1 : 0);
    words[at + 2] = end - start;
  }
}
