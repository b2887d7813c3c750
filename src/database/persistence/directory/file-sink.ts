/**
 * Writes a snapshot's bytes to a file, and discards them after the first failure. On a full disk it
 * asks its owner for room. The owner may want to know how much is missing before it deletes data:
 *
 *   writing ──full──▶ ask ──measure──▶ hold the output ──▶ ask ──measure──▶ count the rest ──▶ ask
 *
 * (1) A `retry` resumes writing. After counting, the file is lost, and the room serves the next
 *     one.
 * (2) The held output exceeds `heldBytesMax` by at most one step of the writer.
 */
import { assert } from '../../../common/base/assert.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import type { JobFile } from '../../../common/platform/threads.ts';
import type { ByteSink } from '../rdb/byte-sink.ts';
import { isOutOfSpace } from './publish.ts';

/** Bytes written between incremental syncs (REDIS_AUTOSYNC_BYTES). */
const syncedBytes = 4 * 1024 * 1024;
/** Writing waits for a disk that is this far behind, which bounds the delay of other syncs. */
const unsyncedBytesMax = 4 * syncedBytes;
const heldBytesMax = 8 * 1024 * 1024;

export type RoomAnswer = 'retry' | 'measure' | 'fail';

export interface Shortage {
  readonly writtenBytes: number;
  readonly unwrittenBytes: number;
  /** How much of the output after the failed write is in `unwrittenBytes`. */
  readonly measured: 'none' | 'some' | 'all';
}

export interface SinkOptions {
  readonly syncsOften: boolean;
  /** True if callbacks can run between the steps. */
  readonly isJob?: boolean;
  /** Called when the disk is full. If it returns no answer, the writer must wait for `resume`. */
  readonly askForRoom?: ((shortage: Shortage) => RoomAnswer | undefined) | undefined;
}

interface Unwritten {
  readonly cause: Failure;
  /** Undefined while the output is only counted. */
  pieces: Uint8Array[] | undefined;
  bytes: number;
}

export class FileSink implements ByteSink {
  failure: Failure | undefined;
  isSyncing = false;
  /** Set while the sink waits for `resume`. */
  asked: Shortage['measured'] | undefined;
  readonly #file: JobFile;
  readonly #plan: SinkOptions;
  #unwritten: Unwritten | undefined;
  #writtenBytes = 0;
  #unsynced = 0;

  constructor(file: JobFile, plan: SinkOptions) {
    this.#file = file;
    this.#plan = plan;
  }

  write(bytes: Uint8Array, start: number, end: number): void {
    for (let at = start; at < end && this.failure === undefined;) {
      const rest = this.#unwritten;
      if (rest !== undefined) {
        rest.pieces?.push(new Uint8Array(bytes.subarray(at, end)));
        rest.bytes += end - at;
        if (!this.asked && rest.pieces && rest.bytes > heldBytesMax) this.#ask('some');
        return;
      }
      const written = this.#file.writeNow(bytes, at, end) || failure('ENOSPC');
      if (written instanceof Failure) this.#stop(written);
      else {
        at += written;
        this.#writtenBytes += written;
      }
    }
    this.#unsynced += end - start;
    const isDue = this.#unsynced >= (this.isSyncing ? unsyncedBytesMax : syncedBytes);
    if (isDue && this.#plan.syncsOften && this.failure === undefined) this.#sync();
  }

  /** Follows the last write, and each `resume` after it. */
  end(): void {
    while (this.#unwritten !== undefined && this.asked === undefined) this.#ask('all');
  }

  resume(answer: RoomAnswer): void {
    const [asked, rest] = [this.asked, this.#unwritten];
    assert(asked !== undefined && rest !== undefined, 'RDB file: only a request is answered');
    this.asked = undefined;
    if (answer !== 'measure' || asked === 'all') {
      this.#unwritten = undefined;
      if (answer !== 'retry' || rest.pieces === undefined) this.failure ??= rest.cause;
      for (const piece of rest.pieces ?? []) this.write(piece, 0, piece.length);
    } else if (asked === 'some') {
      rest.pieces = undefined;
      // The AOF needs the space meanwhile.
      this.#file.truncateNow(0);
    }
  }

  #stop(cause: Failure): void {
    if (this.#plan.askForRoom === undefined || !isOutOfSpace(cause)) this.failure = cause;
    else {
      this.#unwritten = { cause, pieces: [], bytes: 0 };
      this.#ask('none');
    }
  }

  #ask(measured: Shortage['measured']): void {
    const [writtenBytes, unwrittenBytes] = [this.#writtenBytes, this.#unwritten?.bytes ?? 0];
    this.asked = measured;
    const answer = this.#plan.askForRoom?.({ measured, unwrittenBytes, writtenBytes });
    if (answer !== undefined) this.resume(answer);
  }

  #sync(): void {
    this.#unsynced = 0;
    if (this.isSyncing || this.#plan.isJob !== true) {
      this.failure = this.#file.datasyncNow();
      return;
    }
    this.isSyncing = true;
    this.#file.datasync((failed) => {
      this.isSyncing = false;
      this.failure ??= failed;
    });
  }
}
