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
 * (2) While a job waits for room on a full disk, it encodes no more.
 */

import { assert } from '../../common/base/assert.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { JobDisk, JobFile } from '../../common/platform/threads.ts';
import type { BulkItem } from '../../storage/keyspace/auxiliary.ts';
import type { DatabaseRoots } from '../../storage/keyspace/key-walk.ts';
import type { View } from '../../storage/memory/view.ts';
import type { SnapshotForm } from '../engine/stats/snapshot-sizes.ts';
import { BaseCommands, type BaseCommandsOptions } from './aof/base-commands.ts';
import { FileSink, type RoomAnswer, type SinkOptions } from './directory/file-sink.ts';
import type { PublishFailure } from './directory/publish.ts';
import { RdbWriter, type RdbWriterOptions } from './rdb/rdb-writer.ts';

/** The options for one of two formats: RDB, or the commands of an AOF base file. */
export type SnapshotFormat = RdbWriterOptions | BaseCommandsOptions;

export function formOf(format: SnapshotFormat): SnapshotForm {
  if (!('version' in format)) return 'commands';
  return format.compresses ? 'compressed' : 'uncompressed';
}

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

interface WritingPlan extends RdbFilePlan, SinkOptions {
  readonly bulk?: Iterator<BulkItem>;
}

export class RdbFile {
  /** The error message for the log, or undefined if nothing has failed. */
  error: string | undefined;
  readonly openFailure: Failure | undefined;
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
      this.openFailure = file;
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
    return this.#sink?.asked !== undefined || (this.#hasStopped && this.#sink?.isSyncing === true);
  }

  /** Answers `askForRoom`. */
  resume(answer: RoomAnswer): void {
    this.#sink?.resume(answer);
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
    if (this.#hasStopped && sink.failure === undefined) sink.end();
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
