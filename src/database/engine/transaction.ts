/** The commands that a session has queued after MULTI, and what the gates need to know of them. */
import { keepShape } from '../../common/base/shapes.ts';
import type { Args } from './args.ts';
import type { Command } from './command.ts';
import { CommandQueue } from './command-queue.ts';

/** A queued command takes an element in each of three arrays, which have spare capacity. */
export const queuedHeapBytes = 36;

export class Transaction {
  readonly queue = new CommandQueue();
  /** A command was rejected while queueing, so EXEC will fail. */
  isAborted = false;
  /** Why the server dropped the queue, if it did. Further commands and EXEC report this error. */
  refusal: string | undefined;
  /** The index of the last queued SELECT, or -1. */
  lastSelect = -1;
  /**
   * A command flag is set in `flags` if at least one queued command has it. It is set in `lacking`
   * if at least one queued command lacks it.
   */
  flags = 0;
  lacking = 0;
  /** Size of the queue in bytes, which counts toward `client-query-buffer-limit`. */
  bytesUsed = 0;
  /**
   * In a cluster, the slot of the transaction's keys, including keys that its scripts access. It is
   * -1 until the first key is seen.
   */
  slot = -1;

  /** What the session is charged in `HeapUse` until EXEC starts. */
  get heapBytes(): number {
    return this.queue.length * queuedHeapBytes;
  }

  /**
   * `flags` are the command's flags. If the command runs a script, they are adjusted for the flags
   * that the script declares, such as `no-writes`.
   */
  add(command: Command, args: Args, flags: number): void {
    if (command.name === 'select') this.lastSelect = this.queue.length;
    this.bytesUsed +=
      this.queue.push(command, args) + args.count * 2 * Int32Array.BYTES_PER_ELEMENT;
    this.flags |= flags;
    this.lacking |= ~flags;
  }
}

keepShape(new Transaction());
