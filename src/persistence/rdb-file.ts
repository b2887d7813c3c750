/**
 * Writes an RDB file incrementally. It runs in a background thread, or
 * on the main thread for SAVE.
 *
 *   open the temporary file ──▶ write ──▶ sync ──▶ close          then the caller publishes it
 *
 * The temporary file is removed after a write error.
 *
 * (1) In a job, the incremental syncs are asynchronous, so that encoding continues. The system
 *     reports a disk error to only one sync, so the file is not complete until all have returned.
 * (2) While a job waits for room on a full disk, it holds the output of one step and encodes no
 *     more.
 */

import { assert } from '../base/assert.ts';
import type { BulkItem } from '../keyspace/auxiliary.ts';
import type { DatabaseRoots } from '../keyspace/key-walk.ts';
import type { View } from '../memory/view.ts';
import { Failure, failure } from '../platform/failure.ts';
import type { JobDisk, JobFile } from '../platform/threads.ts';
import { BaseCommands, type BaseCommandsOptions } from './aof/base-commands.ts';
import { isOutOfSpace, type PublishFailure } from './directory/publish.ts';
import type { ByteSink } from './rdb/byte-sink.ts';
import { RdbWriter, type RdbWriterOptions } from './rdb/rdb-writer.ts';

/** Bytes written between incremental syncs (REDIS_AUTOSYNC_BYTES). */
const syncedBytes = 4 * 1024 * 1024;
/** Writing waits for a disk that is this far behind, which bounds the delay of other syncs. */
const unsyncedBytesMax = 4 * syncedBytes;

/** The options for one of two formats: RDB, or the commands of an AOF base file. */
export type SnapshotFormat = RdbWriterOptions | BaseCommandsOptions;

export interface RdbFilePlan {
  /** An absolute path. */
  readonly directory: string;
  /** The temporary and final file names within the directory. */
  readonly temporary: string;
  readonly target: string;
  readonly databases: readonly DatabaseRoots[];
  readonly format: SnapshotFormat;
  /** Sync incrementally while writing, instead of only at the end. */
  readonly syncsOften: boolean;
}

interface WritingPlan extends RdbFilePlan {
  readonly bulk?: Iterator<BulkItem>;
  /** True if callbacks can run between the steps; see (1). */
  readonly isJob?: boolean;
  /** Called when the disk is full. Writing then waits for `resume`; see (2). */
  readonly askForRoom?: (() => void) | undefined;
}

/** A sink that writes to a file and discards all data after the first failure. */
class FileSink implements ByteSink {
  failure: Failure | undefined;
  isSyncing = false;
  /** Set while the sink waits for room. */
  held: { readonly cause: Failure; readonly pieces: Uint8Array[] } | undefined;
  readonly #file: JobFile;
  readonly #plan: WritingPlan;
  #unsynced = 0;

  constructor(file: JobFile, plan: WritingPlan) {
    this.#file = file;
    this.#plan = plan;
  }

  write(bytes: Uint8Array, start: number, end: number): void {
    for (let at = start; at < end && this.failure === undefined; ) {
      if (this.held !== undefined) {
        this.held.pieces.push(new Uint8Array(bytes.subarray(at, end)));
        return;
      }
      const written = this.#file.writeNow(bytes, at, end) || failure('ENOSPC');
      if (written instanceof Failure) this.#stop(written);
      else at += written;
    }
    this.#unsynced += end - start;
    const isDue = this.#unsynced >= (this.isSyncing ? unsyncedBytesMax : syncedBytes);
    if (isDue && this.#plan.syncsOften && this.failure === undefined) this.#sync();
  }

  #stop(cause: Failure): void {
    assert(this.held === undefined, 'RDB file: nothing is written while it waits for room');
    const { askForRoom } = this.#plan;
    if (askForRoom === undefined || !isOutOfSpace(cause)) this.failure = cause;
    else {
      this.held = { cause, pieces: [] };
      askForRoom();
    }
  }

  resume(hasRoom: boolean): void {
    const { held } = this;
    assert(held !== undefined, 'RDB file: only a request for room is answered');
    this.held = undefined;
    if (!hasRoom) this.failure ??= held.cause;
    for (const piece of held.pieces) this.write(piece, 0, piece.length);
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

export class RdbFile {
  /** The error message for the log, or undefined if nothing has failed. */
  error: string | undefined;
  readonly #disk: JobDisk;
  readonly #plan: RdbFilePlan;
  readonly #file: JobFile | undefined;
  readonly #sink: FileSink | undefined;
  readonly #writer: RdbWriter | BaseCommands | undefined;
  #hasStopped = false;

  constructor(view: View, disk: JobDisk, plan: WritingPlan) {
    this.#disk = disk;
    this.#plan = plan;
    const file = disk.openNow(temporaryPath(plan), 'write');
    if (file instanceof Failure) {
      this.error =
        `Failed opening the temp RDB file ${plan.temporary} ` +
        `(in server root dir ${plan.directory}) ` +
        `for saving: ${file.message}`;
      return;
    }
    this.#file = file;
    this.#sink = new FileSink(file, plan);
    const { format } = plan;
    this.#writer =
      'version' in format
        ? new RdbWriter(view, this.#sink, format)
        : new BaseCommands(view, this.#sink, format);
    this.#writer.begin(plan.databases, plan.bulk);
  }

  /** Keys written. */
  get keys(): number {
    return this.#writer?.keys ?? 0;
  }

  /** True if `step` can do nothing until a sync returns, or until `resume`. */
  get isWaiting(): boolean {
    return this.#sink?.held !== undefined || (this.#hasStopped && this.#sink?.isSyncing === true);
  }

  /** Answers `askForRoom`. */
  resume(hasRoom: boolean): void {
    this.#sink?.resume(hasRoom);
  }

  /**
   * Writes up to `units` units, each a key or a part of a large value. Returns true once the file
   * is complete or writing has failed. After a failure, `error` is set.
   */
  step(units: number): boolean {
    const sink = this.#sink;
    const writer = this.#writer;
    if (sink === undefined || writer === undefined) return true;
    if (this.isWaiting) return false;
    this.#hasStopped ||= writer.step(units) || sink.failure !== undefined;
    if (!this.#hasStopped || this.isWaiting) return false;
    if (sink.failure !== undefined) this.#failed('rdbSaveRio', sink.failure);
    else this.#complete();
    return true;
  }

  #complete(): void {
    assert(
      !this.isWaiting,
      'RDB file: it is complete only when all writes and syncs have returned',
    );
    const unsynced = this.#file?.syncNow();
    if (unsynced !== undefined) {
      this.#failed('fsync', unsynced);
      return;
    }
    const unclosed = this.#file?.closeNow();
    if (unclosed !== undefined) this.#failed('fclose', unclosed);
  }

  #failed(what: string, failure: Failure): void {
    this.error = `Write error while saving DB to the disk(${what}): ${failure.message}`;
    if (what !== 'fclose') this.#file?.closeNow();
    this.#disk.unlinkNow(temporaryPath(this.#plan));
  }
}

export function temporaryPath({ directory, temporary }: RdbFilePlan): string {
  return pathIn(directory, temporary);
}

/** Cleans up after a finished file could not be published. Returns the message to log. */
export function abandonSave(disk: JobDisk, plan: RdbFilePlan, failed: PublishFailure): string {
  const { directory, target, temporary } = plan;
  if (failed.step === 'syncDirectory') {
    return `Failed to fsync directory while saving DB: ${failed.message}`;
  }
  disk.unlinkNow(temporaryPath(plan));
  return (
    `Error moving temp DB file ${temporary} on the final destination ${target} ` +
    `(in server root dir ${directory}): ${failed.message}`
  );
}

export function pathIn(directory: string, name: string): string {
  return directory.endsWith('/') ? directory + name : `${directory}/${name}`;
}
