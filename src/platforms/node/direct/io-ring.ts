/** Implements `Batch` (many socket operations in one system call) with io_uring. */
import { Batch, operationsMax } from './batch.ts';
import { countOf, type Pinned, type System, wouldBlock } from './system.ts';

const setUpNumber = 425n;
const enterNumber = 426n;
/** IORING_ENTER_GETEVENTS, IORING_OP_SEND and IORING_OP_RECV. */
const awaitsCompletions = 1n;
const send = 26;
const receive = 27;
/** SUBMIT_ALL, COOP_TASKRUN, SINGLE_ISSUER and DEFER_TASKRUN. They require Linux 6.1. */
const setupFlags = (1 << 7) | (1 << 8) | (1 << 12) | (1 << 13);
/** MSG_DONTWAIT and MSG_NOSIGNAL. */
const messageFlags = 0x40 | 0x4000;
const entriesOffset = 0x1000_0000n;
const entryWords = 16;
const completionWords = 4;

/** Word indexes in `struct io_uring_params`. Most fields hold byte offsets into the queues. */
const parameter = {
  completionCount: 1,
  flags: 2,
  head: 10,
  tail: 11,
  array: 16,
  completionHead: 20,
  completionTail: 21,
  completions: 25,
};

/** Returns undefined if the kernel is too old or forbids io_uring, as Docker does by default. */
export function openRing(system: System, memory: Pinned): Batch | undefined {
  const parameters = system.pin(new Uint8Array(120));
  const { words } = parameters;
  words[parameter.flags] = setupFlags;
  const fd = system.call(setUpNumber, BigInt(operationsMax), parameters.address, 0n, 0n);
  if (fd < 0) return undefined;
  const queueBytes = Math.max(
    words[parameter.array] + 4 * operationsMax,
    words[parameter.completions] + 4 * completionWords * words[parameter.completionCount],
  );
  const queues = system.mapRing(fd, 0n, queueBytes);
  const entries = system.mapRing(fd, entriesOffset, 4 * entryWords * operationsMax);
  if (queues === undefined || entries === undefined) {
    system.close(fd);
    return undefined;
  }
  return new IoRing(system, { fd, layout: words, queues, entries, memory });
}

interface RingParts {
  readonly fd: number;
  readonly layout: Int32Array;
  readonly queues: Int32Array;
  readonly entries: Int32Array;
  readonly memory: Pinned;
}

class IoRing extends Batch {
  readonly name = 'io_uring';
  readonly #system: System;
  readonly #parts: RingParts;
  #tail = 0;

  constructor(system: System, parts: RingParts) {
    const { layout, memory, queues } = parts;
    super(memory);
    this.#system = system;
    this.#parts = parts;
    for (let i = 0; i < operationsMax; i++) queues[(layout[parameter.array] >>> 2) + i] = i;
  }

  add(isSend: boolean, fd: number, start: number, end: number, place: number): void {
    const { entries } = this.#parts;
    const at = ((this.#tail + this.count) & (operationsMax - 1)) * entryWords;
    this.putRange(entries, at + 4, start, end);
    entries[at] = isSend ? send : receive;
    entries[at + 1] = fd;
    entries[at + 7] = messageFlags;
    entries[at + 8] = place;
  }

  run(results: Int32Array): void {
    const { count } = this;
    if (count === 0) return;
    const { entries, layout, queues } = this.#parts;
    const first = this.#tail;
    this.count = 0;
    queues[layout[parameter.tail] >>> 2] = first + count;
    this.#enter(count, count);
    // If the kernel is short of memory, it accepts only some entries. Withdraw the rest.
    this.#tail = queues[layout[parameter.head] >>> 2];
    queues[layout[parameter.tail] >>> 2] = this.#tail;
    const taken = (this.#tail - first) | 0;
    for (let i = taken; i < count; i++) {
      results[entries[((first + i) & (operationsMax - 1)) * entryWords + 8]] = wouldBlock;
    }
    for (let left = taken - this.#collect(results); left > 0; left -= this.#collect(results)) {
      this.#enter(0, left);
    }
  }

  #enter(submitted: number, awaited: number): void {
    const fd = countOf(this.#parts.fd);
    this.#system.call(enterNumber, fd, countOf(submitted), countOf(awaited), awaitsCompletions);
  }

  /** Stores the available completions in `results`, and returns their number. */
  #collect(results: Int32Array): number {
    const { layout, queues } = this.#parts;
    const headAt = layout[parameter.completionHead] >>> 2;
    const head = queues[headAt];
    const count = (queues[layout[parameter.completionTail] >>> 2] - head) | 0;
    const firstAt = layout[parameter.completions] >>> 2;
    const mask = layout[parameter.completionCount] - 1;
    for (let i = 0; i < count; i++) {
      const at = firstAt + ((head + i) & mask) * completionWords;
      results[queues[at]] = queues[at + 2];
    }
    queues[headAt] = head + count;
    return count;
  }
}
