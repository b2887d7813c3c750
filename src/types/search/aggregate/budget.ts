/** The time and memory that a pipeline may use. */
import { fail } from '../../../engine/reply-error.ts';
import type { Deadline } from '../execute/deadline.ts';
import { type Row, valueBytes } from '../expression/value.ts';
import { rowBytesMax } from './limits.ts';

/** Processing this many bytes counts as one unit of work for a `Deadline`. */
const bytesPerUnit = 16;

export class Budget {
  /** A cursor sets a new deadline for each page that it reads. */
  deadline: Deadline;
  heldBytes = 0;

  constructor(deadline: Deadline) {
    this.deadline = deadline;
  }

  /** Accounts for the time that it takes to process this many bytes. */
  spendBytes(bytes: number): void {
    this.deadline.spend(Math.ceil(bytes / bytesPerUnit));
  }

  /** Accounts for memory that is kept, or released if `bytes` is negative. */
  hold(bytes: number): void {
    this.heldBytes += bytes;
    this.check(0);
  }

  /** Fails unless there is room for a row of this size. */
  check(bytes: number): void {
    if (this.heldBytes + bytes <= rowBytesMax) return;
    fail(
      `The aggregation needs more than ${rowBytesMax} bytes of memory (load fewer fields, or use LIMIT or WITHCURSOR)`,
    );
  }
}

export function rowBytes(row: Row): number {
  let bytes = 64;
  for (let i = 0; i < row.length; i++) bytes += valueBytes(row[i]);
  return bytes;
}
