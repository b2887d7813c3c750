/**
 * Takes the snapshots of a backup, on schedule or on request, and stores them.
 *
 *   idle ──▶ writing (a job, as for BGSAVE) ──▶ uploading ──▶ verifying ──▶ pruning ──▶ idle
 *               └───────────────────────────────┴─────────────┴── on failure: retry with backoff
 *
 * (1) The stored files determine whether a snapshot is due, so the schedule survives restarts.
 * (2) A snapshot for a destination that has been replaced in the meantime has no effect.
 * (3) A snapshot gives way to saves, syncs and Raft snapshots, but only `yieldsMax` times in a row,
 *     and not if a new change log depends on it. A streamed one can take any time, so it always
 *     gives way to a Raft snapshot, without which writes would stop.
 */

import { backoffAfter, isDue, parseSchedule, type Schedule } from '../../../common/base/cron.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { RdbWriterOptions } from '../../../database/persistence/rdb/rdb-writer.ts';
import { ownershipField } from './cluster/ownership.ts';
import type { BackupHost } from './host.ts';
import { snapshotName } from './names.ts';
import { retentionOf } from './pruning/retention.ts';
import { snapshotIdField } from './snapshot-check.ts';
import type { Target } from './target.ts';
import {
  cancelled,
  type SnapshotUpload,
  stageSnapshot,
  streamSnapshot,
} from './transfer/snapshot-upload.ts';
import { Staging } from './transfer/staging.ts';
import { Verification } from './verification.ts';

const yieldsMax = 2;
/** The time that the other work gets to start its snapshot. */
const yieldedUs = 2_000_000;

/** The position of a snapshot in the change log. */
export interface LogPosition {
  readonly atMs: number;
  readonly stream: string;
  /** The number of the first change file that the snapshot does not include. */
  readonly number: number;
  /** True if the stream has no snapshot yet. */
  readonly isBase: boolean;
}

interface RunningSnapshot extends LogPosition {
  readonly target: Target;
  readonly startedUs: number;
  readonly keys: number;
  readonly changes: number;
  readonly recipients: string;
  readonly ownership: string | undefined;
}

export interface SnapshotListener {
  /** The current destination; undefined while backups are off. */
  target(): Target | undefined;
  stored(stream: string): void;
  /** Called when an attempt has failed or has been cancelled. */
  notStored(): void;
}

export class Snapshotter {
  schedule: Schedule | undefined;
  /** Why the latest attempt failed; undefined if it succeeded. */
  error: string | undefined;
  isPruneOk = true;
  isVerifying = false;
  isPruning = false;
  /** True while a shutdown interrupts the work in progress, which is then no failure. */
  isStopping = false;
  /** The duration and size of the last successful snapshot. */
  latestSeconds = -1;
  latestBytes = 0;
  /** The server's count of changes at that snapshot, if it went to the current destination. */
  storedChanges: number | undefined;
  /** The state of the latest BGBACKUP. */
  request: 'none' | 'waiting' | 'running' | 'ok' | 'err' = 'none';
  readonly verification: Verification;
  readonly staging: Staging;
  readonly #server: BackupHost;
  readonly #listener: SnapshotListener;
  #running: RunningSnapshot | undefined;
  #failures = 0;
  #failedUs = 0;
  /** See (3). */
  #yields = 0;
  #resumesUs = 0;
  /** The public encryption keys in effect when the last successful snapshot started. */
  #latestRecipients: string;

  constructor(server: BackupHost, listener: SnapshotListener) {
    this.#server = server;
    this.#listener = listener;
    this.staging = new Staging(server);
    this.verification = new Verification(server, this.staging);
    this.#latestRecipients = this.#recipients;
    const { config } = server;
    config.watch(['backup-schedule'], () => {
      this.schedule = parseSchedule(config.text('backup-schedule'));
    });
  }

  get #recipients(): string {
    return this.#server.config.text('backup-recipients');
  }

  /** True while a snapshot is written or uploaded. */
  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  get requestStatus(): 'none' | 'pending' | 'ok' | 'err' {
    const { request } = this;
    return request === 'waiting' || request === 'running' ? 'pending' : request;
  }

  /** False while the backoff after a failure lasts. */
  get mayRetry(): boolean {
    if (this.#failures === 0 || this.request === 'waiting') return true;
    const waitedUs = this.#server.engine.monotonicUs() - this.#failedUs;
    return waitedUs >= backoffAfter(this.#failures) * 1000;
  }

  forgetFailures(): void {
    this.#failures = 0;
    this.error = undefined;
  }

  destinationChanged(): void {
    this.storedChanges = undefined;
    this.#failures = 0;
    if (this.requestStatus === 'pending') this.request = 'err';
  }

  /**
   * `nowMs` is the time that a snapshot would get. `isNeeded` is true if one is due regardless
   * of the schedule, as when the change log cannot start without it.
   */
  isDue(target: Target, nowMs: number, isNeeded: boolean): boolean {
    const { engine, platform } = this.#server;
    if (engine.monotonicUs() < this.#resumesUs) return false;
    // A clock that was set back must not delay the next backup by the same amount.
    if (target.lastMs !== undefined && target.lastMs > nowMs) target.lastMs = nowMs;
    // When the encryption keys change, change files are encrypted to the new keys at once. A user
    // who has only the new keys also needs a snapshot that is encrypted to them, so a change of
    // keys makes a snapshot due.
    const hasNewKeys = this.#recipients !== this.#latestRecipients;
    const isRequested = this.request === 'waiting';
    const times = {
      lastMs: isNeeded || hasNewKeys || isRequested ? undefined : target.lastMs,
      failures: isRequested ? 0 : this.#failures,
      failedUs: this.#failedUs,
      nowMs,
      nowUs: engine.monotonicUs(),
    };
    const offsetMs = (atMs: number): number => platform.clock.utcOffsetMs(atMs);
    return this.schedule !== undefined && isDue(this.schedule, times, offsetMs);
  }

  start(target: Target, position: LogPosition): void {
    const { engine, log } = this.#server;
    this.isStopping = false;
    if (this.request === 'waiting') this.request = 'running';
    const running: RunningSnapshot = {
      ...position,
      target,
      startedUs: engine.monotonicUs(),
      keys: engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0),
      changes: engine.stats.changes,
      recipients: this.#recipients,
      ownership: this.#server.shard?.backup.ownership,
    };
    target.uploadSlots(running.stream);
    const failed = this.#upload(running);
    if (failed === undefined) {
      this.#running = running;
      log.write('notice', 'Backup started', 'save');
    } else {
      this.fail(failed.message);
    }
  }

  #upload(running: RunningSnapshot): Failure | undefined {
    const server = this.#server;
    const { staging } = this;
    const { directory, store } = running.target;
    const name = snapshotName(running);
    const streamed = staging.isAvailable ? undefined : store.upload?.(directory, name);
    const mayYield = !running.isBase && this.#yields < yieldsMax;
    const upload: SnapshotUpload = {
      format: this.#format(running.atMs),
      // The Raft log grows until this job ends.
      isUrgent: !mayYield && server.engine.mode.isRaft,
      yieldsTo: (purpose) => {
        if (!mayYield && (streamed === undefined || purpose !== 'raft')) return false;
        this.#yields++;
        this.#resumesUs = server.engine.monotonicUs() + yieldedUs;
        server.log.write('notice', 'Backup postponed: another snapshot is needed first', 'save');
        return true;
      },
      isObsolete: () => this.#isObsolete(running),
      done: (result) => server.event(() => this.#uploaded(running, result)),
    };
    if (streamed !== undefined) {
      const why = 'The data directory may be unable to hold a copy of the snapshot';
      server.log.write('notice', `${why}, so the backup is streamed`, 'save');
      return streamSnapshot(server, streamed, upload);
    }
    const putFile = (path: string, done: Done<undefined>): void =>
      store.putFile(directory, name, path, done);
    return stageSnapshot(
      server,
      { staging, putFile, canStream: store.upload !== undefined },
      upload,
    );
  }

  #format(atMs: number): RdbWriterOptions {
    const { shard } = this.#server;
    const format = this.#server.snapshotFormat();
    const aux = [snapshotIdField({ atMs })];
    const ownership = shard?.backup.ownership;
    if (ownership !== undefined) aux.push([ownershipField, ownership]);
    return { ...format, aux: [...aux, ...format.aux] };
  }

  /** See (2). */
  #isObsolete({ target }: RunningSnapshot): boolean {
    return target !== this.#listener.target();
  }

  #uploaded(running: RunningSnapshot, result: number | Failure): void {
    this.#running = undefined;
    if (this.#isObsolete(running)) return;
    if (result === cancelled || (this.isStopping && result instanceof Failure)) {
      if (this.request === 'running') this.request = 'waiting';
      this.#listener.notStored();
    } else if (result instanceof Failure) this.fail(result.message);
    else this.#verify(running, result);
  }

  #verify(running: RunningSnapshot, sizeBytes: number): void {
    const { directory, store } = running.target;
    const isEncrypted = running.recipients !== '' || this.#recipients !== '';
    if (!this.verification.isWanted(!isEncrypted)) {
      this.#succeed(running, sizeBytes);
      return;
    }
    const name = snapshotName(running);
    this.isVerifying = true;
    this.verification.run({ store, directory, name, sizeBytes }, running.atMs, (fault) =>
      this.#server.event(() => {
        this.isVerifying = false;
        if (this.#isObsolete(running)) return;
        if (fault === undefined) this.#succeed(running, sizeBytes);
        else this.fail(fault.message);
      }),
    );
  }

  #succeed(running: RunningSnapshot, sizeBytes: number): void {
    const { engine, log, shard } = this.#server;
    if (shard && shard.backup.ownership === running.ownership) shard.backup.isOutdated = false;
    this.#listener.stored(running.stream);
    this.#yields = 0;
    this.#failures = 0;
    this.error = undefined;
    if (this.request === 'running') this.request = 'ok';
    this.#latestRecipients = running.recipients;
    this.storedChanges = running.changes;
    const { atMs, number, stream } = running;
    running.target.audit.stored({ name: snapshotName(running), atMs, number, stream });
    running.target.lastMs = atMs;
    running.target.advanceSafeTime(running.atMs);
    this.latestBytes = sizeBytes;
    this.latestSeconds = Math.floor((engine.monotonicUs() - running.startedUs) / 1_000_000);
    log.write('notice', `Backup done: ${running.keys} keys, ${sizeBytes} bytes`, 'save');
    if (!this.isPruning) this.#prune(running);
  }

  /** Records a failed attempt. A failure of the listing that precedes a snapshot counts as one. */
  fail(why: string): void {
    this.#failures++;
    this.#failedUs = this.#server.engine.monotonicUs();
    this.error = why;
    if (this.request === 'running') this.request = 'err';
    this.#listener.notStored();
    this.#server.log.write('warning', `Backup failed: ${why}`, 'saveFailure');
  }

  #prune(running: RunningSnapshot): void {
    const { config, engine } = this.#server;
    const { nowMs } = engine.keyspace;
    const pass = { retention: retentionOf(config), nowMs, latest: snapshotName(running) };
    this.isPruning = true;
    const { pruner } = running.target;
    pruner.run(pass, (failed) => {
      this.isPruning = false;
      if (this.isStopping) return;
      this.isPruneOk = failed === undefined;
      pruner.archive(nowMs, ({ message }) => {
        if (this.isStopping) return;
        this.isPruneOk = false;
        this.#server.log.write('warning', `Old change files could not be archived: ${message}`);
      });
      if (failed === undefined) return;
      this.#server.log.write('warning', `Old backups could not be removed: ${failed.message}`);
    });
  }
}
