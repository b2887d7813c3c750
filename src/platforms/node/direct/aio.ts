/**
 * Implements `Batch` (many socket operations in one system call) with Linux AIO, the asynchronous
 * I/O interface that predates io_uring. AIO is used where io_uring is forbidden, as in Docker.
 * `io_submit` runs operations on sockets synchronously, and `io_getevents` fetches their results.
 */
import { assert } from '../../../common/base/assert.ts';
import { Batch, operationsMax } from './batch.ts';
import { interrupted, type Pinned, type System, wouldBlock } from './system.ts';

const numbers =
  process.arch === 'x64'
    ? { setUp: 206n, getEvents: 208n, submit: 209n }
    : { setUp: 0n, getEvents: 4n, submit: 2n };
/** The sizes of `struct iocb` (a control block) and `struct io_event`, in 32-bit words. */
const blockWords = 16;
const eventWords = 8;

/** Returns undefined if the kernel lacks the interface, or its limit `aio-max-nr` is reached. */
export function openAio(system: System, memory: Pinned): Batch | undefined {
  const context = new BigUint64Array(1);
  const { address } = system.pin(new Uint8Array(context.buffer));
  if (system.call(numbers.setUp, BigInt(operationsMax), address, 0n, 0n) < 0) return undefined;
  return new AioBatch(system, context[0], memory);
}

class AioBatch extends Batch {
  readonly name = 'aio';
  readonly #system: System;
  readonly #context: bigint;
  readonly #blocks: Pinned;
  /** The array of control block addresses that `io_submit` takes. */
  readonly #list: Pinned;
  readonly #events: Pinned;

  constructor(system: System, context: bigint, memory: Pinned) {
    super(memory);
    this.#system = system;
    this.#context = context;
    this.#blocks = system.pin(new Uint8Array(4 * blockWords * operationsMax));
    this.#events = system.pin(new Uint8Array(4 * eventWords * operationsMax));
    const list = BigUint64Array.from(
      { length: operationsMax },
      (_, i) => this.#blocks.address + BigInt(4 * blockWords * i),
    );
    this.#list = system.pin(new Uint8Array(list.buffer));
  }

  add(isSend: boolean, fd: number, start: number, end: number, place: number): void {
    const { words } = this.#blocks;
    const at = this.count * blockWords;
    this.putRange(words, at + 6, start, end);
    words[at] = place;
    words[at + 4] = isSend ? 1 : 0;
    words[at + 5] = fd;
  }

  run(results: Int32Array): void {
    const { count } = this;
    this.count = 0;
    for (let at = 0; at < count;) {
      const list = this.#list.address + BigInt(8 * at);
      const taken = this.#system.call(numbers.submit, this.#context, BigInt(count - at), list, 0n);
      if (taken > 0) {
        this.#collect(taken, results);
        at += taken;
      } else {
        // The socket has been closed, or the kernel has no memory. The caller handles both.
        results[this.#blocks.words[at++ * blockWords]] = wouldBlock;
      }
    }
  }

  #collect(count: number, results: Int32Array): void {
    const { address, words } = this.#events;
    for (let left = count; left > 0;) {
      const wanted = BigInt(left);
      const got = this.#system.call(numbers.getEvents, this.#context, wanted, wanted, address);
      assert(got >= 0 || got === interrupted, 'aio: the results can be fetched');
      for (let i = 0; i < got; i++) results[words[i * eventWords]] = words[i * eventWords + 4];
      left -= Math.max(0, got);
    }
  }
}
