/** Tracks the time and memory that an aggregation pipeline uses, and enforces their limits. */
import { refuse } from '../errors.ts';
import type { Deadline } from '../execute/deadline.ts';
import type { HeapMeter } from '../execute/heap-meter.ts';
import { type Row, valueBytes } from '../expression/value.ts';
import { rowBytesMax } from './limits.ts';

/**
 * A `Deadline` counts units of work to decide when to read the clock. Processing this many bytes
 * counts as one unit.
 */
const bytesPerUnit = 16;

export class Budget {
  /** A cursor sets a new deadline for each page that it reads. */
  deadline: Deadline;
  heldBytes = 0;
  readonly #heap: HeapMeter;

  constructor(deadline: Deadline) {
    this.deadline = deadline;
    this.#heap = deadline.newHeapMeter();
  }

  /** Reports the work of processing `bytes` bytes to the deadline. */
  spendBytes(bytes: number): void {
    this.deadline.spend(Math.ceil(bytes / bytesPerUnit));
  }

  /** Adds `bytes` to the memory in use and checks the limit. A negative number releases memory. */
  hold(bytes: number): void {
    this.heldBytes += bytes;
    this.check(0);
  }

  /** Throws a reply error if `bytes` more would exceed the memory limit. */
  check(bytes: number): void {
    this.#heap.check(this.heldBytes + bytes);
    if (this.heldBytes + bytes <= rowBytesMax) return;
    refuse(
      'LIMIT_OVER',
      `The aggregation needs more than ${rowBytesMax} bytes of memory (load fewer fields, or use LIMIT or WITHCURSOR)`,
    );
  }
}

export function rowBytes(row: Row): number {
  let bytes = 64;
  for (let i = 0; i < row.length; i++) bytes += valueBytes(row[i]);
  return bytes;
}
