/**
 * AOF rewrite: replaces the logged commands with a snapshot of the data set.
 *
 *   new incremental file ──▶ snapshot to a temporary file ──▶ it becomes the base,
 *                                                             older files become history
 *
 * After a failed fsync the AOF may have lost data, so it is rewritten immediately.
 *
 * After three consecutive failures, automatic attempts back off for 1, 2, 4, … up to 60 minutes.
 * BGREWRITEAOF is not subject to this backoff. While there is no AOF yet, the delay is 5 seconds.
 *
 * (1) The snapshot is taken at the instant the new incremental file starts, so the two together
 *     always equal the data set. A rewrite therefore cannot start until all pending changes have
 *     been written to the old incremental file.
 * (2) The old files remain authoritative until the manifest with the new base is on disk.
 * (3) The snapshot is written while the manifest that lists the new incremental file is synced. The
 *     rewrite waits for both, and the snapshot becomes the base only if both have succeeded.
 */

import { assert } from '../../../common/base/assert.ts';
import { alreadyLogged, explained, Failure } from '../../../common/platform/failure.ts';
import { temporaryName } from '../directory/names.ts';
import type { AofHost, AppendOnlyLog } from './log.ts';
import {
  lastIncrement,
  type Manifest,
  temporaryIncrementName,
  withNewBase,
  withNewIncrement,
  withRewritten,
} from './manifest.ts';

export type BaseForm = 'rdb' | 'aof';

/** Writes snapshots. */
export interface BaseWriter {
  /** True while any snapshot is being written. */
  readonly isBusy: boolean;
  /** Asks an optional snapshot to end. */
  makeWay(): void;
  /**
   * Starts writing the current data set to a file. `done` is called once, asynchronously, unless
   * the write is cancelled.
   */
  begin(
    path: string,
    form: BaseForm,
    done: (failed: Failure | undefined) => void,
  ): Failure | undefined;
  cancel(): void;
  /** Writes the data set on the calling thread. */
  writeNow(path: string, form: BaseForm): Failure | undefined;
}

export interface RewriteHost extends AofHost {
  readonly bases: BaseWriter;
  readonly pid: number;
  /**
   * Returns true if the files on disk may have other data, so that a rewrite must not delete them.
   */
  keepsOldLog(): boolean;
  /** Called when a rewrite has replaced an AOF that was not being written. */
  replaced(old: Manifest): void;
}

/** The reply to BGREWRITEAOF. */
export type RewriteReply = { readonly status: string } | { readonly error: string };

const busy = new Failure('EBUSY', 'Another snapshot is being written');
const never = -1;
const failuresBeforeLimit = 3;
const limitMinutesMax = 60;
const firstBaseRetrySeconds = 5;

export class LogRewrite {
  /** True if a rewrite should start as soon as possible. */
  isScheduled = false;
  /** When the running rewrite started, in Unix seconds; -1 while no rewrite runs. */
  startedSeconds = never;
  /** Duration of the last rewrite; -1 before the first. */
  lastSeconds = never;
  isLastGood = true;
  /** Why the last attempt failed, unless the AOF has been turned on since. */
  failure: Failure | undefined;
  /** Number of rewrites started. */
  count = 0;
  failuresInARow = 0;
  readonly #host: RewriteHost;
  readonly #log: AppendOnlyLog;
  #form: BaseForm = 'rdb';
  /** Set once the snapshot of the running rewrite has ended. */
  #snapshot: { readonly failed: Failure | undefined } | undefined;
  #delayMinutes = 0;
  #notBeforeSeconds = 0;

  constructor(host: RewriteHost, log: AppendOnlyLog) {
    this.#host = host;
    this.#log = log;
  }

  get isRunning(): boolean {
    return this.startedSeconds !== never;
  }

  /** BGREWRITEAOF */
  ask(isInTransaction: boolean): RewriteReply {
    if (this.isRunning) {
      return { error: 'ERR Background append only file rewriting already in progress' };
    }
    if (this.#isBusy || isInTransaction || this.#isStuck) {
      this.isScheduled = true;
      this.failuresInARow = 0;
      return { status: 'Background append only file rewriting scheduled' };
    }
    if (this.begin() === undefined) {
      return { status: 'Background append only file rewriting started' };
    }
    return {
      error:
        "ERR Can't execute an AOF background rewriting. Please check the server logs for more " +
        'information.',
    };
  }

  /** Starts a scheduled or automatic rewrite if one is due. */
  tick(): void {
    if (this.isScheduled || this.#log.writer.isDoubtful) this.#host.bases.makeWay();
    if (this.#isBusy || this.#isStuck) return;
    if (this.isScheduled || this.#log.writer.isDoubtful) {
      if (!this.#isLimited()) this.begin();
      return;
    }
    const growth = this.#growthPercent();
    if (growth === undefined || this.#isLimited()) return;
    this.#host.log('notice', `Starting automatic rewriting of AOF on ${growth}% growth`);
    this.begin();
  }

  /** Starts a rewrite. An error is logged as well as returned. */
  begin(): Failure | undefined {
    const log = this.#log;
    const { bases } = this.#host;
    if (this.#isBusy) return busy;
    const unprepared = this.#prepare();
    if (unprepared !== undefined) {
      this.#noteOutcome(unprepared);
      return unprepared;
    }
    const failed = bases.begin(this.#temporaryPath, this.#form, (why) => this.#written(why));
    if (failed !== undefined) {
      this.#noteOutcome(failed);
      this.failuresInARow++;
      return this.#logged(explained("Can't rewrite append only file in background: fork", failed));
    }
    this.#host.log(
      'notice',
      `Background append only file rewriting started by pid ${this.#host.pid}`,
    );
    this.isScheduled = false;
    this.startedSeconds = this.#seconds;
    if (log.state === 'starting') log.subscribe();
    return undefined;
  }

  /** Performs a whole rewrite before it returns. For a small data set this is faster than a job. */
  runNow(): Failure | undefined {
    const { bases } = this.#host;
    const unprepared = this.#isBusy ? busy : (this.#log.writer.problem ?? this.#prepare());
    if (unprepared !== undefined) return unprepared;
    this.startedSeconds = this.#seconds;
    this.#written(bases.writeNow(this.#temporaryPath, this.#form));
    this.#log.settle();
    return this.failure;
  }

  /**
   * Cancels a running rewrite that has become useless. Schedules a new one, which starts once the
   * cancelled job has stopped.
   */
  beginAgain(): void {
    if (!this.isRunning || this.#snapshot !== undefined) return;
    this.cancel();
    this.isScheduled = true;
  }

  /**
   * Cancels a running rewrite and removes its temporary file. One that has its snapshot finishes.
   */
  cancel(): void {
    if (this.#snapshot !== undefined) this.#log.settle();
    if (!this.isRunning) return;
    this.#host.log('notice', `Killing running AOF rewrite child: ${this.#host.pid}`);
    this.#host.bases.cancel();
    this.#host.disk.unlink(this.#temporaryPath, () => {});
    this.startedSeconds = never;
  }

  get #isBusy(): boolean {
    return this.#host.bases.isBusy || this.#log.isUpdating;
  }

  /** True while the disk is not accepting the pending changes; see `#switchFile`. */
  get #isStuck(): boolean {
    return this.#log.writer.problem !== undefined || this.#log.loss !== undefined;
  }

  get #seconds(): number {
    return Math.floor(this.#host.time.nowMs / 1000);
  }

  get #monotonicSeconds(): number {
    return this.#host.monotonicUs() / 1_000_000;
  }

  get #temporaryPath(): string {
    return temporaryName('rewrite', this.#host.fileMark);
  }

  #prepare(): Failure | undefined {
    const log = this.#log;
    if (!log.isOurs()) return alreadyLogged;
    const failed = log.lock.takeNow() ?? this.#logged(log.directory.make()) ?? this.#switchFile();
    if (failed !== undefined) return failed;
    assert(log.stream.length === 0, 'rewrite: the snapshot begins with the incremental file');
    assert(log.lock.isTaken, 'rewrite: the server holds the lock');
    this.count++;
    this.#form = this.#host.config.bool('aof-use-rdb-preamble') ? 'rdb' : 'aof';
    return undefined;
  }

  /** Flushes all changes to the old file and directs later ones to a new file. */
  #switchFile(): Failure | undefined {
    const log = this.#log;
    if (log.state === 'off') return undefined;
    log.stream.forgetDatabase();
    log.writer.flush(true);
    // The snapshot will include any changes that could not be written. If they also went to the new
    // file, they would be applied twice.
    if (log.stream.length > 0 || log.loss !== undefined) return alreadyLogged;
    let outcome: Failure | undefined;
    log.beginIncrement((failed) => {
      outcome = this.#logged(failed);
      if (this.isRunning) this.#switched(failed);
    });
    return outcome;
  }

  /** See (3). */
  #switched(failed: Failure | undefined): void {
    if (failed !== undefined) {
      this.#host.bases.cancel();
      this.#ended(failed);
    } else if (this.#snapshot !== undefined) this.#written(this.#snapshot.failed);
  }

  #noteOutcome(failed: Failure | undefined): void {
    this.isLastGood = failed === undefined;
    this.failure = failed;
  }

  #logged(failed: Failure | undefined): Failure | undefined {
    if (failed !== undefined) this.#host.log('warning', failed.message);
    return failed;
  }

  // Scheduling.

  /**
   * Returns the AOF's growth since the last rewrite, in percent. Returns undefined unless the
   * growth calls for an automatic rewrite.
   */
  #growthPercent(): number | undefined {
    const { config } = this.#host;
    const { baseBytes, state, writer } = this.#log;
    const percentage = config.integer('auto-aof-rewrite-percentage');
    const isLarge = writer.logBytes > config.integer('auto-aof-rewrite-min-size');
    if (state !== 'on' || percentage === 0 || !isLarge) return undefined;
    const growth = Math.floor((writer.logBytes * 100) / Math.max(1, baseBytes)) - 100;
    return growth >= percentage ? growth : undefined;
  }

  #isLimited(): boolean {
    if (this.failuresInARow < failuresBeforeLimit) {
      this.#delayMinutes = 0;
      this.#notBeforeSeconds = 0;
      return false;
    }
    if (this.#notBeforeSeconds !== 0) {
      if (this.#monotonicSeconds < this.#notBeforeSeconds) return true;
      this.#notBeforeSeconds = 0;
      return false;
    }
    if (this.#log.state === 'starting') {
      this.#notBeforeSeconds = this.#monotonicSeconds + firstBaseRetrySeconds;
      return true;
    }
    this.#delayMinutes = Math.min(Math.max(1, 2 * this.#delayMinutes), limitMinutesMax);
    this.#notBeforeSeconds = this.#monotonicSeconds + this.#delayMinutes * 60;
    this.#host.log(
      'warning',
      'Background AOF rewrite has repeatedly failed and triggered the limit, will retry in ' +
        `${this.#delayMinutes} minutes`,
    );
    return true;
  }

  // Completion.

  #written(failed: Failure | undefined): void {
    this.#snapshot = { failed };
    if (this.#log.isUpdating) return;
    if (failed !== undefined) {
      this.#host.log('warning', 'Background AOF rewrite terminated with error');
      this.#ended(failed);
      return;
    }
    const path = this.#temporaryPath;
    this.#host.log('notice', `Successfully created the temporary AOF base file ${path}`);
    this.#host.log('notice', 'Background AOF rewrite terminated with success');
    this.#adopt();
  }

  #ended(failed: Failure | undefined): void {
    const log = this.#log;
    this.#snapshot = undefined;
    this.#noteOutcome(failed);
    this.failuresInARow = this.isLastGood ? 0 : this.failuresInARow + 1;
    this.#host.disk.unlink(this.#temporaryPath, () => {});
    if (log.state === 'starting') {
      log.unsubscribe();
      // On Windows, the next attempt cannot create the file while the deleted one is open.
      log.writer.discard();
      const name = temporaryIncrementName(log.directory.logName);
      this.#host.log('notice', `Removing the temp incr aof file ${name} in the background`);
      this.#host.disk.unlink(log.directory.pathOf(name), () => {});
      this.isScheduled = true;
    }
    this.lastSeconds = this.#seconds - this.startedSeconds;
    this.startedSeconds = never;
  }

  /** Installs the snapshot as the base. */
  #adopt(): void {
    const log = this.#log;
    if (!log.isOurs()) {
      this.#ended(alreadyLogged);
      return;
    }
    const { directory, state, writer } = log;
    const isStarting = state === 'starting';
    assert(state === 'off' || writer.isOpen, 'rewrite: an incremental file follows the snapshot');
    const old = log.manifest;
    let manifest = withNewBase(old, directory.logName, this.#form === 'rdb');
    const base = manifest.base?.name ?? '';
    const baseFailure = this.#rename('base', base);
    if (baseFailure !== undefined) {
      this.#ended(this.#logged(baseFailure));
      return;
    }
    if (isStarting) manifest = withNewIncrement(manifest, directory.logName);
    const increment = isStarting ? lastIncrement(manifest)?.name : undefined;
    const incrementFailure = increment === undefined ? undefined : this.#rename('incr', increment);
    if (incrementFailure !== undefined) {
      this.#unlink(base);
      this.#ended(this.#logged(incrementFailure));
      return;
    }
    manifest = withRewritten(manifest, state === 'off' ? 0 : 1);
    if (state !== 'on' && this.#host.keepsOldLog()) {
      manifest = { ...manifest, history: old.history };
    }
    const home = this.#host.config.directory();
    log.update(manifest, (unlisted) => {
      if (unlisted === undefined) {
        assert(log.manifest === manifest, 'rewrite: the old files outlive their manifest');
        this.#adopted(old, base);
        return;
      }
      // After the rename, a restart may find either manifest, so the files of both stay.
      if (unlisted.step === 'syncDirectory') log.manifest = manifest;
      else if (log.loss === undefined && this.#host.config.directory() === home) {
        this.#unlink(base);
        if (increment !== undefined) this.#unlink(increment);
      }
      this.#ended(this.#logged(unlisted));
    });
  }

  #adopted(old: Manifest, base: string): void {
    const log = this.#log;
    const { state, writer } = log;
    writer.logBytes = this.#sizeOf(base) + writer.fileBytes;
    log.baseBytes = writer.logBytes;
    if (state !== 'off') log.watchFiles();
    log.identifyBase();
    log.deleteHistory(() => {
      this.#host.log('notice', 'Background AOF rewrite finished successfully', 'save');
      if (state === 'starting') log.state = 'on';
      if (state !== 'on') this.#host.replaced(old);
      if (state !== 'off') writer.hasBase();
      // A command may be running, if it has called `settle`.
      this.#host.clock.soon(() => this.#host.synced());
      this.#ended(undefined);
    });
  }

  #rename(kind: 'base' | 'incr', name: string): Failure | undefined {
    const { disk, log } = this.#host;
    const { directory } = this.#log;
    const isBase = kind === 'base';
    const temporary = isBase ? this.#temporaryPath : temporaryIncrementName(directory.logName);
    const from = isBase ? temporary : directory.pathOf(temporary);
    const to = directory.pathOf(name);
    const what = `the temporary AOF ${kind} file`;
    const failed = disk.renameNow(from, to);
    if (failed) return explained(`Error trying to rename ${what} ${from} into ${to}`, failed);
    log('notice', `Successfully renamed ${what} ${temporary} into ${name}`);
    return undefined;
  }

  #unlink(name: string): void {
    this.#host.disk.unlink(this.#log.directory.pathOf(name), () => {});
  }

  #sizeOf(name: string): number {
    const stat = this.#host.disk.statNow(this.#log.directory.pathOf(name));
    return stat instanceof Failure ? 0 : stat.sizeBytes;
  }
}
