/**
 * Judges whether backups work. Its main measure is the age of the newest restorable data: how far
 * back the data set would go if it were restored from the destination now.
 *
 * (1) The age is derived from what has been stored, not from the absence of errors, so it grows
 *     whatever the cause: a failing or hanging destination, a lost primary, or another server that
 *     has stopped making the backups.
 * (2) The data of a replica is only as recent as the last thing it received from its primary.
 * (3) Recent data is useless if a restore would be refused; `history/audit.ts` checks that.
 */

import { isoText } from '../../../common/base/calendar.ts';
import { nextTime, type Schedule } from '../../../common/base/cron.ts';
import type { LogTopic } from '../../../database/engine/engine.ts';
import { skewMsMax } from './change-log/change-buffer.ts';
import type { ChangeSender } from './change-log/change-sender.ts';
import type { BackupHost } from './host.ts';
import type { Snapshotter } from './snapshotter.ts';
import type { Target } from './target.ts';

/**
 * `active`: this server makes the backups. `standby`: another server with the same backup name
 * does. `delegated`: this is a primary that leaves them to a replica.
 */
export type BackupRole = 'active' | 'standby' | 'delegated';

/** The state of the backup service. */
export interface BackupActivity {
  readonly role: BackupRole;
  /** True on a cluster node that has nothing to back up yet. */
  readonly isUnassigned: boolean;
  readonly sender: ChangeSender | undefined;
  /** Why a Raft group cannot store its settings. */
  readonly settingsError: string | undefined;
  readonly snapshotter: Pick<Snapshotter, 'error' | 'latestSeconds' | 'schedule'>;
}

export interface HealthReport {
  /**
   * `pending` until the first backup exists. `unknown` if a replica stores the backups under a name
   * that this server does not know.
   */
  readonly health: 'ok' | 'err' | 'pending' | 'unknown';
  /** Empty unless `health` is `err`. */
  readonly error: string;
  /** The time of the newest restorable data; undefined if there is no such data. */
  readonly safeMs: number | undefined;
  /**
   * The age of the newest restorable data. If there is no backup yet, this is the time since
   * backups were enabled. Undefined if `health` is `unknown`.
   */
  readonly ageMs: number | undefined;
  /** The maximum age expected under the current configuration. Older data is stale. */
  readonly ageLimitMs: number | undefined;
  readonly isSnapshotOk: boolean;
  /**
   * `waiting`: the change log is enabled, but this server has not stored the snapshot that the log
   * starts from.
   */
  readonly changesStatus: 'off' | 'waiting' | 'ok' | 'err';
  readonly unsentMs: number;
}

/** A replica may take this long to connect before that counts as a failure. */
const connectMsMax = 10_000;
/** How often the destination is listed to find the backups that other servers have made. */
const surveyMs = 60_000;
/**
 * A margin that is added to the age limit when the change log is on. An idle server uploads once a
 * minute, the other servers list the destination once a minute, and both steps may be slow.
 */
const changesSlackMs = 180_000;
const snapshotSlackMs = 900_000;
const silentMsMax = 60_000;
/** Dropped changes are reported for long enough to raise the alert. */
const droppedUs = 300_000_000;
const lateIntervals = 3;
const noPrimary = 'the replica has no link to its primary';

export class BackupHealth {
  readonly #server: BackupHost;
  readonly #activity: BackupActivity;
  readonly #target: Target;
  /** When backups were enabled, or the last time at which there was nothing to back up. */
  #enabledMs: number;
  /** The time up to which this server's data is current; see (2). */
  #dataMs = Number.NEGATIVE_INFINITY;
  /** The last time at which this server was a primary or a connected replica. */
  #linkedMs: number;
  #droppedUntilUs = 0;
  #due: { schedule: Schedule; lastMs: number; atMs: number | undefined } | undefined;
  /** The conditions that have been logged and still hold. */
  readonly #logged = new Set<'link' | 'skipped' | 'stale'>();

  constructor(server: BackupHost, activity: BackupActivity, target: Target) {
    this.#server = server;
    this.#activity = activity;
    this.#target = target;
    this.#enabledMs = server.platform.clock.nowMs();
    this.#linkedMs = this.#enabledMs;
  }

  get #nowMs(): number {
    return this.#server.engine.keyspace.nowMs;
  }

  get #everyMs(): number {
    return this.#server.config.integer('backup-changes-every') * 1000;
  }

  get #isDisconnected(): boolean {
    const { link } = this.#server.replication;
    return link !== undefined && link.state !== 'connected';
  }

  get #hasLostPrimary(): boolean {
    const wasStreaming = this.#activity.sender?.hasBase === true;
    return this.#isDisconnected && (wasStreaming || this.#nowMs - this.#linkedMs > connectMsMax);
  }

  /** When the next scheduled snapshot is due; undefined until a first snapshot exists. */
  get #dueMs(): number | undefined {
    const { schedule } = this.#activity.snapshotter;
    const { lastMs } = this.#target;
    if (schedule === undefined || lastMs === undefined) return undefined;
    if (this.#due?.schedule !== schedule || this.#due.lastMs !== lastMs) {
      const { clock } = this.#server.platform;
      const atMs = nextTime(schedule, lastMs, (ms) => clock.utcOffsetMs(ms));
      this.#due = { schedule, lastMs, atMs };
    }
    return this.#due.atMs;
  }

  get #isSnapshotDue(): boolean {
    return (this.#dueMs ?? 0) <= this.#nowMs;
  }

  tick(): void {
    if (this.#activity.isUnassigned) this.#enabledMs = this.#nowMs;
    const { ageLimitMs = 0, ageMs = 0, health, safeMs } = this.report();
    const isStale =
      this.#target.history.origin !== undefined &&
      health !== 'unknown' &&
      (safeMs === undefined || ageMs > surveyMs);
    // Only a request can show that a silent destination is back.
    const isSilent = this.#silenceError !== undefined;
    if (isSilent || (isStale && (this.#everyMs > 0 || this.#isSnapshotDue)))
      this.#target.survey(surveyMs);
    const isLost = this.#hasLostPrimary;
    if (this.#begins('link', isLost)) this.#warn(`Backups are not advancing: ${noPrimary}`);
    if (this.#begins('skipped', isLost && this.#isSnapshotDue)) {
      this.#warn(
        `Backup failed: the scheduled snapshot is postponed because ${noPrimary}`,
        'saveFailure',
      );
    }
    const wasStale = this.#logged.has('stale');
    if (this.#begins('stale', ageMs > ageLimitMs)) {
      this.#warn(`Backups are stale: ${this.#staleText(safeMs)}`);
    } else if (wasStale && ageMs <= ageLimitMs && health !== 'unknown') {
      this.#server.log.write('notice', 'Backups are up to date again');
    }
  }

  #begins(condition: 'link' | 'skipped' | 'stale', holds: boolean): boolean {
    const isNew = holds && !this.#logged.has(condition);
    if (holds) this.#logged.add(condition);
    else this.#logged.delete(condition);
    return isNew;
  }

  #warn(line: string, topic?: LogTopic): void {
    this.#server.log.write('warning', line, topic);
  }

  /** Set while the destination hangs, which a request may take minutes to report. */
  get #silenceError(): string | undefined {
    const { silentMs } = this.#target.store;
    if (silentMs < silentMsMax) return undefined;
    return `the destination has not responded for ${Math.floor(silentMs / 1000)} seconds`;
  }

  /** The next snapshot makes the backup recent again, so its age does not reveal the gap. */
  changesDropped(): void {
    this.#droppedUntilUs = this.#server.engine.monotonicUs() + droppedUs;
  }

  get #droppedError(): string | undefined {
    if (this.#server.engine.monotonicUs() >= this.#droppedUntilUs) return undefined;
    return 'changes were dropped because their upload could not keep up with the writes';
  }

  report(): HealthReport {
    const { settingsError, role, sender, snapshotter } = this.#activity;
    const safeMs = this.#updateSafeTime();
    if (role === 'delegated' && !this.#target.isShareable) return this.#unknown();
    const ageMs = Math.max(0, this.#nowMs - (safeMs ?? this.#enabledMs));
    const ageLimitMs = this.#ageLimitMs();
    const isStale = ageMs > ageLimitMs;
    const isLost = this.#hasLostPrimary;
    const changesError = isLost
      ? noPrimary
      : (sender?.error ?? this.#silenceError ?? this.#droppedError);
    // A failed attempt no longer matters once another server has taken over.
    const ownError =
      settingsError ?? (role === 'active' ? (snapshotter.error ?? this.#silenceError) : undefined);
    const { audit, lease } = this.#target;
    const error =
      lease.problem ??
      changesError ??
      ownError ??
      audit.problem ??
      (isStale ? this.#staleText(safeMs) : '');
    const isBehind = isLost || isStale || (sender?.unsentBytes ?? 0) > 0;
    const streams = sender?.hasBase === true ? 'ok' : 'waiting';
    const changesStatus = changesError === undefined ? streams : 'err';
    const working = safeMs === undefined || audit.isPending ? 'pending' : 'ok';
    return {
      health: error === '' ? working : 'err',
      error,
      safeMs,
      ageMs,
      ageLimitMs,
      isSnapshotOk: ownError === undefined && !(isLost && this.#isSnapshotDue),
      changesStatus: this.#everyMs === 0 ? 'off' : changesStatus,
      unsentMs:
        this.#everyMs > 0 && (isBehind || (role === 'active' && streams !== 'ok')) ? ageMs : 0,
    };
  }

  /**
   * The report of a primary whose replica stores the backups under the replica's own name. Only the
   * replica can report on those backups.
   */
  #unknown(): HealthReport {
    return {
      health: 'unknown',
      error: '',
      safeMs: undefined,
      ageMs: undefined,
      ageLimitMs: undefined,
      isSnapshotOk: true,
      changesStatus: this.#everyMs === 0 ? 'off' : 'waiting',
      unsentMs: 0,
    };
  }

  #updateSafeTime(): number | undefined {
    const { link } = this.#server.replication;
    const { sender } = this.#activity;
    if (!this.#isDisconnected) {
      this.#linkedMs = this.#nowMs;
      this.#dataMs = link?.lastIoMs ?? this.#nowMs;
    }
    if (sender?.hasBase === true) {
      const isComplete = sender.unsentBytes === 0 && !sender.isPaused;
      this.#target.advanceSafeTime(
        isComplete ? this.#dataMs : Math.min(sender.sentMs, this.#dataMs),
      );
    }
    const { safeMs } = this.#target;
    if (safeMs === undefined || !Number.isFinite(this.#dataMs)) return safeMs;
    // Until its link to a dead primary times out, a replica keeps timestamping files by its own
    // clock. Those files can therefore look newer than the data in them.
    return safeMs <= this.#linkedMs + skewMsMax ? Math.min(safeMs, this.#dataMs) : safeMs;
  }

  #ageLimitMs(): number {
    const { lastMs, safeMs } = this.#target;
    if (this.#everyMs > 0 && safeMs !== undefined) {
      return lateIntervals * this.#everyMs + changesSlackMs;
    }
    const intervalMs = (this.#dueMs ?? lastMs ?? 0) - (lastMs ?? 0);
    return (
      intervalMs + snapshotSlackMs + 2000 * Math.max(0, this.#activity.snapshotter.latestSeconds)
    );
  }

  #staleText(safeMs: number | undefined): string {
    const fact =
      safeMs === undefined
        ? 'no backup has been stored'
        : `the newest restorable data is from ${isoText(safeMs)}`;
    if (this.#activity.role !== 'delegated') return fact;
    return `${fact}; check the replica that makes the backups, and that it uses the name ${this.#target.directory}`;
  }
}
