/**
 * Saves the data set as an RDB file: on demand, at save points and at shutdown.
 *
 *   save              blocks until the file is written (SAVE, FLUSHALL)
 *   saveInBackground  a job on another thread writes a snapshot (BGSAVE, save points)
 *   saveLast          either blocks or uses a job; the caller keeps the data unchanged (SHUTDOWN)
 *
 *   idle ──▶ writing ──▶ rename, directory fsync ──▶ idle
 *               └──▶ cancelled ──▶ idle, once the job has stopped
 *
 * `dirty` counts unsaved changes, including those made while a background save was running.
 *
 * (1) A job writes a temporary file. The main thread renames that file only if the job was not
 *     cancelled, so an older snapshot never replaces a newer one.
 */

import { assert } from '../../common/base/assert.ts';
import { type Done, Failure } from '../../common/platform/failure.ts';
import type { LogTopic } from '../../database/engine/engine.ts';
import { type Move, publish, publishNow } from '../../database/persistence/directory/publish.ts';
import { keyDelayUs } from '../../database/persistence/key-pace.ts';
import type { RdbReceiver } from '../../database/persistence/rdb/rdb-writer.ts';
import {
  abandonSave,
  pathIn,
  type RdbFilePlan,
  temporaryPath,
} from '../../database/persistence/rdb-file.ts';
import type { Relation } from '../../database/persistence/restart/record.ts';
import { lackOfMemory, rootsOf } from '../../database/persistence/snapshot-jobs.ts';
import type { Server } from '../server.ts';
import { type FileUse, rdbFormat } from './rdb-format.ts';
import { cancelled, writeSnapshot, writeSnapshotNow } from './snapshot-files.ts';

/** The delay before retrying a failed save (CONFIG_BGSAVE_RETRY_DELAY). */
const retrySeconds = 5;
/**
 * A save that runs out of memory this many times in a row has failed, which can stop all writes.
 */
const cancellationsMax = 3;
/**
 * Up to this size, saving the data set on the main thread takes less time than starting a thread.
 */
export const smallBytesMax = 4 * 1024 * 1024;
const cancelledLine = 'Background saving terminated by signal 10';

/**
 * The result of `saveInBackground`. Every value except `started` says why the save did not start:
 *
 * - `saving`: a save is already running.
 * - `rewriting`: a snapshot is running for another purpose, such as an AOF rewrite.
 * - `failed`: no thread was available.
 */
export type SaveStart = 'started' | 'saving' | 'rewriting' | 'failed';

interface BackgroundSave {
  readonly startedMs: number;
  readonly dirtyBefore: number;
  readonly plan: RdbFilePlan;
  readonly relation: Relation;
  readonly ended: Done<undefined>;
  isCancelled: boolean;
  /** True if a foreground save has written newer data since this job started. */
  isOutdated: boolean;
}

export class Saving {
  /** The Unix time of the last successful save, or of start-up. */
  lastSaveSeconds: number;
  /** The number of saves attempted by SAVE or in the background (`rdb_saves` in INFO). */
  saves = 0;
  /** The duration of the last job in seconds, or -1 before the first. */
  latestSeconds = -1;
  /** The copy-on-write memory of the last successful background save. */
  latestCopiedBytes = 0;
  /** True if a background save is to start as soon as no other snapshot is running. */
  isScheduled = false;
  readonly #server: Server;
  failuresInARow = 0;
  // The next three times use the monotonic clock, because the wall clock can be set back.
  #savedAtSeconds: number;
  #triedAtSeconds = Number.NEGATIVE_INFINITY;
  /**
   * True if saves have failed only because the primary's stream outran them. Refusing PING and
   * writes would slow nobody down, and would rule this replica out for a failover.
   */
  #wasOutrun = false;
  #restUntilSeconds = 0;
  #isPromised = false;
  #running: BackgroundSave | undefined;
  #jobs = 0;
  readonly #whenIdle: (() => void)[] = [];

  constructor(server: Server) {
    this.#server = server;
    this.lastSaveSeconds = Math.floor(server.startedMs / 1000);
    this.#savedAtSeconds = this.#monotonicSeconds;
    server.config.watch(['rdb-key-save-delay'], () => {
      server.snapshots.setKeyDelay(server.config.integer('rdb-key-save-delay'));
    });
    server.config.watch(['save', 'stop-writes-on-bgsave-error'], () => this.#refuseWrites());
  }

  /** Includes the pause before a save that lacked memory is repeated, which is no success. */
  get isInProgress(): boolean {
    return this.isRunning || (this.isScheduled && (this.#isPromised || this.#restUntilSeconds > 0));
  }

  /** True unless the last save failed. */
  get isOk(): boolean {
    return this.failuresInARow === 0;
  }

  /** True while a save job is running. */
  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** The duration of the running job in seconds, or -1 if there is none. */
  get runningSeconds(): number {
    const running = this.#running;
    return running === undefined ? -1 : this.#nowSeconds - Math.floor(running.startedMs / 1000);
  }

  // Saving. A failure is logged as well as reported. A cancelled job fails with `cancelled`.

  /** Logs a warning if save points are configured and the directory is not writable. */
  warnIfUnwritable(): void {
    const { config } = this.#server;
    const why = config.savePoints().length === 0 ? undefined : this.whyUnwritable();
    if (why === undefined) return;
    this.#log('warning', `WARNING: The data set cannot be saved in ${config.directory()}: ${why}`);
  }

  whyUnwritable(): string | undefined {
    const { directory, platform } = this.#server;
    const path = directory.temporaryPath('save');
    const file = platform.disk.openNow(path, 'write');
    if (file instanceof Failure) return file.message;
    file.closeNow();
    platform.disk.unlinkNow(path);
    return undefined;
  }

  /** Saves synchronously. */
  save(use: FileUse = 'file'): Failure | undefined {
    const { directory, engine } = this.#server;
    const plan = this.#plan(directory.temporaryName('save'), undefined, use);
    const failed =
      writeSnapshotNow(this.#server, plan, { keyDelayUs: this.#keyDelayUs }) ??
      this.#dropIfDisowned(plan) ??
      this.#publishNow(plan);
    if (failed !== undefined) {
      this.#log('warning', failed.message);
      return failed;
    }
    if (this.#running !== undefined) this.#running.isOutdated = true;
    this.#saved();
    engine.stats.saved();
    return undefined;
  }

  /** Starts a background save. If it starts, `done` later receives the outcome. */
  saveInBackground(done?: Done<undefined>, receiver?: RdbReceiver): SaveStart {
    const { engine, platform, snapshots } = this.#server;
    if (this.isRunning) return 'saving';
    if (!snapshots.makeWay('rdb')) return 'rewriting';
    if (this.#isPromised) this.isScheduled = false;
    this.#isPromised = false;
    this.saves++;
    this.#restUntilSeconds = 0;
    this.#triedAtSeconds = this.#monotonicSeconds;
    const { pid } = platform.host;
    const temporary = this.#server.directory.temporaryName('backgroundSave', ++this.#jobs);
    const plan = this.#plan(temporary, receiver);
    const failed = this.#start(plan, (unsaved) => {
      this.#backgroundSaveEnded(unsaved);
      done?.(unsaved);
    });
    if (failed !== undefined) {
      this.#log('warning', `Can't save in background: fork: ${failed.message}`, 'saveFailure');
      this.#wasOutrun = false;
      this.failuresInARow++;
      this.#refuseWrites();
      return 'failed';
    }
    engine.latency.sample('fork', snapshots.latestBeginUs, engine.keyspace.nowMs);
    this.#log('notice', `Background saving started by pid ${pid}`);
    return 'started';
  }

  /**
   * Schedules a save that counts as in progress from now on. It waits only for the thread of a
   * cancelled restart image, of which clients know nothing.
   */
  promise(): void {
    this.isScheduled = true;
    this.#isPromised = true;
  }

  /**
   * Performs the final save at shutdown, synchronously or in a job. The caller must prevent all
   * changes to the data until `done` is called.
   */
  saveLast(done: Done<undefined>): void {
    const { directory, engine } = this.#server;
    if (engine.keyspace.arena.usedBytes <= smallBytesMax && this.#keyDelayUs === 0) {
      done(this.save());
      return;
    }
    const temporary = directory.temporaryName('save');
    // Create the file now for programs that watch the directory, since a thread takes a while to
    // start. If the file cannot be created, the job will fail too and report the error.
    const file = directory.disk.openNow(directory.pathOf(temporary), 'write');
    if (!(file instanceof Failure)) file.closeNow();
    const failed = this.#start(this.#plan(temporary), (unsaved) => {
      if (unsaved === undefined) this.#saved();
      else if (unsaved !== cancelled) this.#log('warning', unsaved.message);
      done(unsaved);
    });
    if (failed !== undefined) done(this.save());
  }

  /** Cancels the running job, leaving the existing RDB file unchanged. */
  cancel(): void {
    const { snapshots } = this.#server;
    if (this.#running === undefined || this.#running.isCancelled) return;
    this.#running.isCancelled = true;
    if (snapshots.running === 'rdb') snapshots.cancel();
  }

  /** Calls `run` when no save job is running, immediately if possible. */
  whenIdle(run: () => void): void {
    if (this.isRunning) this.#whenIdle.push(run);
    else run();
  }

  /** Removes the temporary file just before the process exits. */
  abandon(): void {
    if (this.#running !== undefined) this.#remove(this.#running.plan);
  }

  /** Starts a save if a save point is reached or BGSAVE SCHEDULE is pending. */
  tick(): void {
    const { engine, snapshots } = this.#server;
    if (engine.isLoading || this.isRunning || snapshots.isOccupied) return;
    this.#checkSavePoints();
    if (this.isScheduled && this.#mayTry && this.saveInBackground() === 'started') {
      this.isScheduled = false;
    }
  }

  #checkSavePoints(): void {
    const { config, engine, replication } = this.#server;
    const { dirty } = engine.stats;
    if (dirty === 0 || !this.#mayTry || !replication.hasData) return;
    const passed = this.#monotonicSeconds - this.#savedAtSeconds;
    for (const { changes, seconds } of config.savePoints()) {
      if (dirty < changes || passed <= seconds) continue;
      if (!this.#server.snapshots.makeWay('rdb')) return;
      this.#log('notice', `${changes} changes in ${seconds} seconds. Saving...`, 'save');
      this.saveInBackground();
      return;
    }
  }

  get #mayTry(): boolean {
    if (this.#monotonicSeconds < this.#restUntilSeconds) return false;
    return this.isOk || this.#monotonicSeconds - this.#triedAtSeconds > retrySeconds;
  }

  // Jobs.

  /** Starts the job. Returns the failure if it could not be started. */
  #start(plan: RdbFilePlan, ended: Done<undefined>): Failure | undefined {
    const { engine } = this.#server;
    assert(!this.isRunning, 'saving: only one job runs at a time');
    const running: BackgroundSave = {
      startedMs: engine.keyspace.nowMs,
      dirtyBefore: engine.stats.dirty,
      plan,
      relation: this.#server.dataFiles.relation,
      ended,
      isCancelled: false,
      isOutdated: false,
    };
    this.#running = running;
    const failed = writeSnapshot(this.#server, { purpose: 'rdb', plan }, (unwritten) => {
      const written = (isCommitted: boolean): void => {
        running.isCancelled ||= !isCommitted || unwritten === cancelled;
        this.#written(running, unwritten);
      };
      // A Raft leader's data may hold changes that are not committed yet.
      if (engine.gates.raft === undefined) written(true);
      else engine.gates.raft.whenCommitted(written);
    });
    if (failed !== undefined) this.#running = undefined;
    return failed;
  }

  /** Called when the job has ended. */
  #written(running: BackgroundSave, unwritten: Failure | undefined): void {
    const { plan } = running;
    if (running.isCancelled || running.isOutdated) {
      this.#remove(plan);
      this.#ended(running, undefined);
      return;
    }
    assert(running === this.#running, 'saving: only the newest snapshot is published');
    const { disk } = this.#server.platform;
    const unusable = unwritten ?? this.#dropIfDisowned(plan);
    if (unusable !== undefined) {
      this.#ended(running, unusable);
      return;
    }
    publish(disk, this.#moveOf(plan, running.relation), (failed) => {
      const end = failed && new Failure(failed.code, abandonSave(disk, plan, failed));
      if (failed?.step === 'rename') this.#ended(running, end);
      else this.#server.event(() => this.#ended(running, end));
    });
  }

  #ended(running: BackgroundSave, failed: Failure | undefined): void {
    const { stats } = this.#server.engine;
    this.#running = undefined;
    const end = running.isCancelled ? cancelled : failed;
    if (end === undefined && !running.isOutdated) {
      stats.saved(running.dirtyBefore);
    }
    this.latestSeconds = this.#nowSeconds - Math.floor(running.startedMs / 1000);
    running.ended(end);
    for (const run of this.#whenIdle.splice(0)) run();
  }

  #backgroundSaveEnded(failed: Failure | undefined): void {
    if (failed === cancelled) {
      this.#log('warning', cancelledLine);
      return;
    }
    const lacksMemory = failed?.message === lackOfMemory;
    if (lacksMemory) this.isScheduled = true;
    if (lacksMemory && this.#server.snapshots.cancellationsInARow('rdb') < cancellationsMax) {
      this.#log(
        'warning',
        `${lackOfMemory}. Saving again in ${retrySeconds} seconds`,
        'saveFailure',
      );
      this.#restUntilSeconds = this.#monotonicSeconds + retrySeconds;
      return;
    }
    if (failed !== undefined) {
      this.#log('warning', failed.message);
      this.#log('warning', 'Background saving error', 'saveFailure');
      const isReplica = this.#server.replication.link !== undefined;
      this.#wasOutrun = lacksMemory && isReplica && (this.isOk || this.#wasOutrun);
      this.failuresInARow++;
    } else {
      this.latestCopiedBytes = this.#server.snapshots.copiedBytes;
      this.#saved();
      this.#log('notice', copiedLine(this.latestCopiedBytes));
      this.#log('notice', 'Background saving terminated with success');
    }
    this.#refuseWrites();
  }

  /** Records a successful save. */
  #saved(): void {
    this.#log('notice', 'DB saved on disk', 'save');
    this.lastSaveSeconds = this.#nowSeconds;
    this.#savedAtSeconds = this.#monotonicSeconds;
    this.failuresInARow = 0;
    this.#wasOutrun = false;
    this.#refuseWrites();
    this.#server.dataFiles.saved();
  }

  /** Applies `stop-writes-on-bgsave-error`. */
  #refuseWrites(): void {
    const { config, refusals } = this.#server;
    const isStrict = config.bool('stop-writes-on-bgsave-error') && config.savePoints().length > 0;
    refusals.cannotSave(!this.isOk && isStrict && !this.#wasOutrun);
  }

  #moveOf(plan: RdbFilePlan, relation: Relation): Move {
    const path = pathIn(plan.directory, plan.target);
    return this.#server.dataFiles.rdbMove(temporaryPath(plan), path, { relation });
  }

  #publishNow(plan: RdbFilePlan): Failure | undefined {
    const { dataFiles, directory } = this.#server;
    const failed = publishNow(directory.disk, this.#moveOf(plan, dataFiles.relation));
    return failed && new Failure(failed.code, abandonSave(directory.disk, plan, failed));
  }

  /** A directory that was taken from this server may hold the RDB file of another. */
  #dropIfDisowned(plan: RdbFilePlan): Failure | undefined {
    const { aof } = this.#server;
    if (aof.log.isOurs()) return undefined;
    this.#remove(plan);
    return new Failure('EBUSY', `${plan.target} is not replaced, because ${aof.log.loss}`);
  }

  #remove(plan: RdbFilePlan): void {
    this.#server.platform.disk.unlinkNow(temporaryPath(plan));
  }

  // Helpers.

  #plan(temporary: string, receiver?: RdbReceiver, use: FileUse = 'file'): RdbFilePlan {
    const { config, engine, platform } = this.#server;
    return {
      directory: platform.host.currentDirectory(),
      temporary,
      target: config.text('dbfilename'),
      databases: rootsOf(engine.keyspace),
      format: rdbFormat(this.#server, use, receiver),
      syncsOften: config.bool('rdb-save-incremental-fsync'),
    };
  }

  get #keyDelayUs(): number {
    return keyDelayUs(this.#server.config.integer('rdb-key-save-delay'));
  }

  get #nowSeconds(): number {
    return Math.floor(this.#server.engine.keyspace.nowMs / 1000);
  }

  get #monotonicSeconds(): number {
    return Math.floor(this.#server.engine.monotonicUs() / 1_000_000);
  }

  #log(level: 'notice' | 'warning', line: string, topic?: LogTopic): void {
    this.#server.log.write(level, line, topic);
  }
}

/**
 * Formats Redis's log line about the copy-on-write memory of a fork. Starling does not fork, so it
 * reports the memory that was copied for the snapshot.
 */
function copiedLine(bytes: number): string {
  const megabytes = Math.floor(bytes / 2 ** 20);
  return `Fork CoW for RDB: current ${megabytes} MB, peak ${megabytes} MB, average ${megabytes} MB`;
}
