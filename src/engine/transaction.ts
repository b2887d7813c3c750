/**
 * The commands that a session has queued after MULTI. Their bytes are copied because the receive
 * buffer is reused.
 */
import { copyBytes } from '../base/bytes.ts';
import type { Args } from './args.ts';
import type { Command } from './command.ts';

export interface QueuedCommand {
  readonly command: Command;
  readonly bytes: Uint8Array;
  readonly bounds: Int32Array;
  readonly count: number;
}

export class Transaction {
  readonly queue: QueuedCommand[] = [];
  /** A command was rejected while queueing, so EXEC will fail. */
  isAborted = false;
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

  /**
   * `flags` are the command's flags. If the command runs a script, they are adjusted for the flags
   * that the script declares, such as `no-writes`.
   */
  add(command: Command, args: Args, flags: number): void {
    const queued = keepArgs(command, args);
    this.queue.push(queued);
    this.bytesUsed += queued.bytes.length + queued.bounds.byteLength;
    this.flags |= flags;
    this.lacking |= ~flags;
  }
}

/** Copies a command and its arguments for later execution. */
export function keepArgs(command: Command, args: Args): QueuedCommand {
  const { bounds, bytes, count } = args;
  const kept = new Int32Array(count * 2);
  let length = 0;
  for (let i = 0; i < count; i++) length += bounds[2 * i + 1] - bounds[2 * i];
  const copy = new Uint8Array(length);
  let at = 0;
  for (let i = 0; i < count; i++) {
    const start = bounds[2 * i];
    const end = bounds[2 * i + 1];
    copyBytes(bytes, start, end, copy, at);
    kept[2 * i] = at;
    at += end - start;
    kept[2 * i + 1] = at;
  }
  return { command, bytes: copy, bounds: kept, count };
}
