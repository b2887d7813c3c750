/**
 * Takes snapshots and compacts the log. A snapshot is taken when the log since the last one has
 * grown larger than both `raft-log-size` and that snapshot, which bounds write amplification.
 *
 * (1) A leader's data set may be ahead of the commit index, so its snapshot is published only once
 *     its last entry is committed.
 * (2) The log is kept for a connected member that lags, but only up to twice that threshold. Disk
 *     use is therefore bounded while a member is slow or down.
 */
import { assert } from '../../../common/base/assert.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { formOf } from '../../../database/persistence/rdb-file.ts';
import { saveJob, threadPlan } from '../../../database/persistence/save-job.ts';
import { rootsOf } from '../../../database/persistence/snapshot-jobs.ts';
import { isLackOfSpace } from '../storage/reserve.ts';
import { type Snapshot, type SnapshotInfo, SnapshotStore } from '../storage/snapshot-store.ts';
import { Backpressure, free, full } from './backpressure.ts';
import type { SnapshotsHost } from './host.ts';
import { SnapshotTransfers } from './snapshot-transfer.ts';

const retryMs = 5000;
/** An attempt that fills the disk is followed by a rest of ten times its duration, within these. */
const [restMsMin, restMsMax] = [500, 30_000];
/** A snapshot is urgent once the log has used this share of its room beyond the threshold. */
const urgentShare = 0.25;
/** The log's changes of users and directives stay on the heap until a snapshot has them. */
const configurationShareMax = 1 / 32;

export class Snapshots {
  readonly backpressure: Backpressure;
  readonly transfers: SnapshotTransfers;
  /** The number of snapshots that this member has taken. */
  taken = 0;
  /** Why the latest attempt failed, or empty. */
  problem = '';
  isTaking = false;
  readonly #raft: SnapshotsHost;
  readonly #store: SnapshotStore;
  /** True if the log has had no room since the latest snapshot began. */
  #wasLate = false;
  /** A member needs a snapshot that reaches this entry, even if the current one does. */
  #wantedIndex = 0;
  #retryAtMs = 0;
  /** The log's `appendedBytes` when the current snapshot was taken. */
  #loggedBytes = 0;

  constructor(raft: SnapshotsHost) {
    this.#raft = raft;
    this.#store = raft.storage.snapshots;
    this.backpressure = new Backpressure(raft, this);
    this.transfers = new SnapshotTransfers(raft, this);
    raft.host.engine.heapUse.definitions.set('raft log', () => raft.log.configurationBytes);
  }

  get thresholdBytes(): number {
    const configured = this.#raft.host.config.integer('raft-log-size');
    return Math.max(configured, this.#store.current?.bytes ?? 0);
  }

  /** The size of the log since the current snapshot. */
  get backlogBytes(): number {
    return this.#raft.log.appendedBytes - this.#loggedBytes;
  }

  /** How much of the running snapshot is written, from 0 to 1. */
  get progress(): number {
    const { keys, keysSeen, running } = this.#raft.host.snapshots;
    if (!this.isTaking) return 0;
    return running === 'raft' ? Math.min(1, keysSeen / Math.max(1, keys)) : 1;
  }

  /** True while a requested snapshot does not exist yet. */
  get isWanted(): boolean {
    return this.#wantedIndex > 0;
  }

  /** Requests a new snapshot that includes the entry. */
  want(index: number): void {
    this.#wantedIndex = Math.max(this.#wantedIndex, index, 1);
  }

  /** Must be called between turns, when all changes are in the log. */
  tick(): void {
    const { applier, consensus, host, log } = this.#raft;
    const { backpressure, transfers } = this;
    this.#compact();
    this.#wasLate ||=
      backpressure.own !== free || (!this.isTaking && this.#usedShare > urgentShare);
    if (this.isTaking || consensus.nowMs < this.#retryAtMs || applier.state !== 'ready') return;
    if (host.snapshots.isOccupied || host.engine.gates.busy !== undefined) return;
    // A new snapshot would make the transfer of the current one start again.
    const dueBytes = transfers.isSending ? backpressure.allowedBytes : this.thresholdBytes;
    const fillsHeap =
      log.configurationBytes >= host.engine.heapUse.limitBytes * configurationShareMax;
    const isDue =
      (this.backlogBytes >= dueBytes || backpressure.isOutOfSpace || fillsHeap) &&
      !transfers.isReceiving &&
      applier.appliedIndex >= consensus.commitIndex &&
      applier.appliedIndex > (this.#store.current?.index ?? 0);
    const isRetry = this.problem !== '' && backpressure.isOutOfSpace && !transfers.isReceiving;
    const isAsked = this.isWanted && applier.appliedIndex >= this.#wantedIndex;
    if ((isDue || isRetry || isAsked) && host.snapshots.makeWay('raft')) this.#take();
    // The values that an import is reading belong to no key.
    else if (!this.#raft.import.isFollowed) host.images.tick(() => applier.mark);
  }

  /** How much of the room between the threshold and the limit the log has used. */
  get #usedShare(): number {
    const { backlogBytes, thresholdBytes } = this;
    return (backlogBytes - thresholdBytes) / (this.backpressure.limitBytes - thresholdBytes);
  }

  #take(): void {
    const { applier, host, log, settings } = this.#raft;
    const index = applier.appliedIndex;
    const term = log.termAt(index);
    assert(!this.isTaking, 'raft: one snapshot is taken at a time');
    assert(applier.state === 'ready', 'raft: a snapshot holds a complete data set');
    assert(term !== undefined, 'raft: a snapshot ends at an entry of the log');
    const { appendedBytes } = log;
    const wantedIndex = this.#wantedIndex;
    const startMs = this.#raft.consensus.nowMs;
    if (this.backpressure.isOutOfSpace) log.files.seal();
    const info = {
      index,
      term,
      offset: host.replication.offset,
      membership: log.membershipAt(index),
      database: host.replication.database,
      settings: settings.all,
      terms: log.termsUpTo(index),
    };
    const ended = (result: Snapshot | string | undefined): void => {
      this.isTaking = false;
      this.problem = typeof result === 'string' ? result : '';
      const { nowMs } = this.#raft.consensus;
      const restMs = Math.min(Math.max(10 * (nowMs - startMs), restMsMin), restMsMax);
      if (this.backpressure.isOutOfSpace) this.#retryAtMs = nowMs + restMs;
      if (typeof result === 'string') {
        this.#retryAtMs = nowMs + (isLackOfSpace(result) ? restMs : retryMs);
        host.log.write('warning', `Can't save a Raft snapshot: ${result}`);
      } else if (result !== undefined) {
        this.taken++;
        this.#loggedBytes = appendedBytes;
        if (this.#wantedIndex === wantedIndex) this.#wantedIndex = 0;
        host.log.write('notice', `Saved a Raft snapshot at entry ${index} (${result.bytes} bytes)`);
      }
    };
    this.isTaking = true;
    this.write(info, (snapshot) => {
      if (typeof snapshot !== 'object') {
        ended(snapshot);
        return;
      }
      applier.whenCommitted(index, (isCommitted) => {
        const { commitIndex } = this.#raft.consensus;
        assert(
          !isCommitted || index <= commitIndex,
          'raft: only a committed snapshot is published',
        );
        if (isCommitted && log.termAt(index) === term) this.publish(snapshot, ended);
        else {
          this.#store.discard(snapshot.name);
          ended(undefined);
        }
      });
    });
  }

  /** Writes the data set to a file. The result is undefined if the data set was replaced. */
  write(info: SnapshotInfo, done: (result: Snapshot | string | undefined) => void): void {
    const { applier, host, state } = this.#raft;
    const { rollbacks } = applier;
    // Clients wait for the first snapshot of a new group, and for snapshots that are late.
    const isUrgent = state.group === '' || this.#wasLate;
    this.#wasLate = false;
    const name = SnapshotStore.nameFor(info.index, host.randomId());
    const plan = {
      directory: this.#store.directory,
      temporary: name,
      target: name,
      databases: rootsOf(host.engine.keyspace),
      format: { ...host.snapshotFormat(), sums: true },
      syncsOften: true,
    };
    const { keyspace, stats } = host.engine;
    const written = stats.snapshotSizes.taken(keyspace, formOf(plan.format));
    const failed = host.snapshots.run('raft', {
      kind: isUrgent ? { ...saveJob, isUrgent: true } : saveJob,
      data: ({ freezeAuxiliary, keyDelay, memory, progress }) => {
        return { auxiliary: freezeAuxiliary(), keyDelay, memory, progress, plan: threadPlan(plan) };
      },
      done: (outcome) => {
        const stat = host.platform.disk.statNow(this.#store.pathOf(name));
        const report = outcome.is === 'done' ? outcome.reports[0] : undefined;
        const isCurrent = outcome.is !== 'cancelled' && applier.rollbacks === rollbacks;
        if (isCurrent && outcome.is === 'done' && report === undefined && 'sizeBytes' in stat) {
          written(stat.sizeBytes);
          done({ ...info, name, bytes: stat.sizeBytes });
          return;
        }
        this.#store.discard(name);
        // The copy of a diverged member is optional, and is not tried again.
        const isNecessary = this.isTaking || state.group === '';
        if (isNecessary && isLackOfSpace(String(report)))
          host.directory.budget.makeRoom(this.#store.pathOf(name));
        if (outcome.is === 'failed') done(outcome.why);
        else done(isCurrent ? String(report ?? 'the file has disappeared') : undefined);
      },
    });
    if (failed !== undefined) done(failed.message);
  }

  /** Makes a snapshot current, and the log continue from it. */
  publish(snapshot: Snapshot, done: (result: Snapshot | string | undefined) => void): void {
    this.#store.publish(snapshot, (result) => {
      this.#raft.event(() => {
        if (result === true) this.#raft.consensus.snapshotStored(snapshot);
        if (result instanceof Failure) done(result.message);
        else done(result ? snapshot : undefined);
      });
    });
  }

  /** Called when a snapshot from the leader has become current. */
  received(): void {
    this.#loggedBytes = this.#raft.log.appendedBytes;
    this.problem = '';
  }

  #compact(): void {
    const { applier, consensus, log, transport } = this.#raft;
    const { backpressure } = this;
    let index = this.#store.current?.index ?? 0;
    if (applier.state === 'ready') index = Math.min(index, applier.appliedIndex);
    if (log.files.bytes <= 2 * this.thresholdBytes && !backpressure.isOutOfSpace) {
      for (const [id, { nextIndex }] of consensus.leadership?.peers ?? []) {
        if (transport.isResponsive(id) && backpressure.of(id) !== full)
          index = Math.min(index, nextIndex - 1);
      }
    }
    log.compact(index);
  }
}
