/**
 * Takes the snapshots of a backup, on schedule or on request, and stores them.
 *
 *   idle ──▶ writing (a job, as for BGSAVE) ──▶ uploading ──▶ verifying ──▶ pruning ──▶ idle
 *               └───────────────────────────────┴─────────────┴── on failure: retry with backoff
 *
 * (1) The stored files determine whether a snapshot is due, so the schedule survives restarts.
 * (2) A snapshot for a destination that has been replaced in the meantime has no effect.
 * (3) A Raft leader uploads a snapshot only when its changes are committed.
 */

import { backoffAfter, isDue, parseSchedule, type Schedule } from '../../base/cron.ts';
import { pathIn, type RdbFilePlan } from '../../persistence/rdb-file.ts';
import { saveJob, threadPlan } from '../../persistence/save-job.ts';
import { rootsOf, type SnapshotOutcome } from '../../persistence/snapshot-jobs.ts';
import { Failure } from '../../platform/failure.ts';
import { ownershipField } from './cluster/ownership.ts';
import type { BackupHost } from './host.ts';
import { snapshotName } from './names.ts';
import { prune } from './prune.ts';
import { snapshotIdField } from './snapshot-check.ts';
import type { Target } from './target.ts';
import { Verification } from './verification.ts';

/** The position of a snapshot in the change log. */
export interface LogPosition {
  readonly atMs: number;
  readonly stream: string;
  /** The number of the first change file that the snapshot does not include. */
  readonly number: number;
}

interface RunningSnapshot extends LogPosition {
  readonly target: Target;
  readonly path: string;
  readonly startedUs: number;
  readonly keys: number;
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
  /** True while a stored snapshot is verified, and while old files are pruned. */
  isFinishing = false;
  /** The duration and size of the last successful snapshot. */
  latestSeconds = -1;
  latestBytes = 0;
  /** The state of the latest BGBACKUP. */
  request: 'none' | 'waiting' | 'running' | 'ok' | 'err' = 'none';
  readonly verification: Verification;
  readonly #server: BackupHost;
  readonly #listener: SnapshotListener;
  #running: RunningSnapshot | undefined;
  #failures = 0;
  #failedUs = 0;
  /** The public encryption keys in effect when the last successful snapshot started. */
  #latestRecipients: string;

  constructor(server: BackupHost, listener: SnapshotListener) {
    this.#server = server;
    this.#listener = listener;
    this.verification = new Verification(server);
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
    this.#failures = 0;
    if (this.requestStatus === 'pending') this.request = 'err';
  }

  /**
   * `nowMs` is the time that a snapshot would get. `isNeeded` is true if one is due regardless
   * of the schedule, as when the change log cannot start without it.
   */
  isDue(target: Target, nowMs: number, isNeeded: boolean): boolean {
    const { engine, platform } = this.#server;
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
    const { engine, log, platform, snapshots } = this.#server;
    if (this.request === 'waiting') this.request = 'running';
    const staging =
      target.store.stagingDirectory(target.directory) ?? platform.host.currentDirectory();
    // The temporary file has a fixed name, so that crashes leave at most one such file behind.
    const { temporaryName } = target;
    const running: RunningSnapshot = {
      ...position,
      target,
      path: pathIn(staging, temporaryName),
      startedUs: engine.monotonicUs(),
      keys: engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0),
      recipients: this.#recipients,
      ownership: this.#server.shard?.backup.ownership,
    };
    target.uploadSlots(running.stream);
    const plan = this.#filePlan(staging, temporaryName, running.atMs);
    const failed = snapshots.run('backup', {
      kind: saveJob,
      data: ({ freezeAuxiliary, keyDelay, memory, progress }) => ({
        auxiliary: freezeAuxiliary(),
        keyDelay,
        memory,
        progress,
        plan: threadPlan(plan),
      }),
      done: (outcome) => {
        const { raft } = engine.gates;
        if (raft === undefined || outcome.is !== 'done') this.#written(running, outcome);
        else raft.whenCommitted((is) => this.#written(running, is ? outcome : { is: 'cancelled' }));
      },
    });
    if (failed === undefined) {
      this.#running = running;
      log.write('notice', 'Backup started', 'save');
    } else {
      this.fail(failed.message);
    }
  }

  #filePlan(directory: string, temporary: string, atMs: number): RdbFilePlan {
    const { config, engine, shard } = this.#server;
    const format = this.#server.snapshotFormat();
    const aux = [snapshotIdField({ atMs })];
    const ownership = shard?.backup.ownership;
    if (ownership !== undefined) aux.push([ownershipField, ownership]);
    return {
      directory,
      temporary,
      target: temporary,
      databases: rootsOf(engine.keyspace),
      format: { ...format, aux: [...aux, ...format.aux] },
      syncsOften: config.bool('rdb-save-incremental-fsync'),
    };
  }

  /** See (2). */
  #isObsolete({ target }: RunningSnapshot): boolean {
    return target !== this.#listener.target();
  }

  #written(running: RunningSnapshot, outcome: SnapshotOutcome): void {
    const { disk } = this.#server.platform;
    const { path, target } = running;
    const error = outcome.is === 'done' ? outcome.reports[0] : outcome.is;
    if (error !== undefined || this.#isObsolete(running)) {
      disk.unlinkNow(path);
      this.#running = undefined;
      if (this.#isObsolete(running)) return;
      if (outcome.is === 'cancelled') {
        if (this.request === 'running') this.request = 'waiting';
        this.#listener.notStored();
        return;
      }
      this.fail(outcome.is === 'failed' ? outcome.why : String(error));
      return;
    }
    const stat = disk.statNow(path);
    const sizeBytes = stat instanceof Failure ? 0 : stat.sizeBytes;
    target.store.putFile(target.directory, snapshotName(running), path, (failed) =>
      this.#server.event(() => this.#uploaded(running, sizeBytes, failed)),
    );
  }

  #uploaded(running: RunningSnapshot, sizeBytes: number, failed: Failure | undefined): void {
    this.#running = undefined;
    if (this.#isObsolete(running)) return;
    if (failed !== undefined) {
      this.fail(failed.message);
      return;
    }
    if (!this.verification.isWanted(running.recipients !== '' || this.#recipients !== '')) {
      this.#succeed(running, sizeBytes);
      return;
    }
    const { directory, store } = running.target;
    const name = snapshotName(running);
    this.isFinishing = true;
    this.verification.run({ store, directory, name, sizeBytes }, running.atMs, (fault) =>
      this.#server.event(() => {
        this.isFinishing = false;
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
    this.#failures = 0;
    this.error = undefined;
    if (this.request === 'running') this.request = 'ok';
    this.#latestRecipients = running.recipients;
    running.target.lastMs = running.atMs;
    running.target.advanceSafeTime(running.atMs);
    this.latestBytes = sizeBytes;
    this.latestSeconds = Math.floor((engine.monotonicUs() - running.startedUs) / 1_000_000);
    log.write('notice', `Backup done: ${running.keys} keys, ${sizeBytes} bytes`, 'save');
    this.#prune(running.target);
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

  #prune(target: Target): void {
    this.isFinishing = true;
    prune(this.#server, target, (failed) => {
      this.isFinishing = false;
      this.isPruneOk = failed === undefined;
      if (failed === undefined) return;
      this.#server.log.write('warning', `Old backups could not be removed: ${failed.message}`);
    });
  }
}
