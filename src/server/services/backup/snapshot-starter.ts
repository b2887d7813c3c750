/**
 * Starts a snapshot when one is due, after the listings and the record that must precede it.
 *
 * (1) Only one snapshot runs at a time, and none starts while the server writes another snapshot.
 */
import type { Failure } from '../../../common/platform/failure.ts';
import { timeMark } from '../../../database/engine/feed.ts';
import { skewMsMax } from './change-log/change-buffer.ts';
import type { ChangeLog } from './change-log/change-log.ts';
import type { FinalSnapshot } from './final-snapshot.ts';
import type { BackupHost } from './host.ts';
import { ListingSchedule } from './listing-schedule.ts';
import { hasBackupReplica } from './peers.ts';
import type { Snapshotter } from './snapshotter.ts';
import type { Target } from './target.ts';

/** A listing older than this is refreshed before a backup, in case another server has made one. */
const freshUsMax = 2_000_000;
/** After this long without a tick between other snapshots, a backup starts right after one. */
const blockedUsMax = 60_000_000;

/** The backup service, as the starter sees it. */
interface Owner {
  readonly target: Target | undefined;
  readonly snapshotter: Snapshotter;
  readonly finalSnapshot: FinalSnapshot;
  readonly isAwaited: boolean;
  readonly lacksSnapshot: boolean;
  /** False on a Raft member that does not lead, or has not stored the group's settings. */
  readonly mayTakeSnapshot: boolean;
  tick(): void;
}

export class SnapshotStarter {
  /** True during a step that precedes a snapshot. */
  isListing = false;
  readonly listings: ListingSchedule;
  readonly #server: BackupHost;
  readonly #owner: Owner;
  readonly #changeLog: ChangeLog;
  #awaitsIdle = false;
  #unblockedUs = 0;

  constructor(server: BackupHost, owner: Owner, changeLog: ChangeLog) {
    this.#server = server;
    this.#owner = owner;
    this.#changeLog = changeLog;
    this.listings = new ListingSchedule(server);
  }

  startIfDue(target: Target, isContinuous: boolean): void {
    const { engine, log, replication, saving, shard, snapshots } = this.#server;
    const { nowMs } = engine.keyspace;
    // A replica that has just started may still be empty, and must not back up that state.
    const isCutOff = replication.isReplica && replication.link?.state !== 'connected';
    if (isCutOff && this.#owner.finalSnapshot.atMs === undefined) return;
    const isBlocked = snapshots.running !== undefined;
    if (!isBlocked) this.#unblockedUs = engine.monotonicUs();
    const isExporting = shard !== undefined && snapshots.running === 'slots';
    const isStarved =
      snapshots.running === 'raft' && engine.monotonicUs() - this.#unblockedUs > blockedUsMax;
    if (saving.isRunning || (isBlocked && !isExporting && !isStarved)) return;
    // Writes are paused, for example before a shutdown.
    const isAwaited = this.#owner.isAwaited || target.lease.phase === 'yielding';
    if (engine.pause.isActive(nowMs) && !(isAwaited && this.#owner.lacksSnapshot)) return;
    if (isContinuous && this.isListDue(target)) {
      this.list(target);
      return;
    }
    if (!this.#owner.mayTakeSnapshot || replication.groupSource?.isPartial === true) return;
    if (isContinuous && target.isCovered(nowMs, this.#changeLog.sender?.id)) {
      if (this.#changeLog.sender !== undefined) {
        log.write('notice', 'Another server uploads the change log for this data set');
      }
      this.#changeLog.handOverStream(target);
      return;
    }
    // This server asked for a successor, but none took over and no replica makes backups now. End
    // the stream that was offered for handover, so that a new stream starts.
    if (
      this.#changeLog.sender !== undefined &&
      target.isHandedOver(this.#changeLog.sender.id) &&
      !hasBackupReplica(this.#server)
    ) {
      this.#changeLog.handOverStream(target);
    }
    const needsStream = isContinuous && this.#changeLog.sender === undefined;
    // Without a change log, the snapshots from before and after a move do not fit together.
    const hasMoved = !isContinuous && shard?.backup.isOutdated === true && !shard.backup.isMoving;
    if (
      !this.#owner.snapshotter.isDue(
        target,
        this.#changeLog.time.snapshotMs,
        needsStream || hasMoved,
      )
    )
      return;
    if (!target.history.isEntered) this.enter(target);
    else if (engine.monotonicUs() - (target.listedUs ?? 0) > freshUsMax) this.list(target);
    else if (isBlocked) this.#tickWhenIdle();
    else this.#startSnapshot(target, isContinuous);
  }

  /** If one snapshot follows another, a tick would rarely fall between two. */
  #tickWhenIdle(): void {
    const server = this.#server;
    if (this.#awaitsIdle) return;
    this.#awaitsIdle = true;
    server.snapshots.whenIdle(() => {
      this.#awaitsIdle = false;
      server.platform.clock.soon(() => server.event(() => this.#owner.tick()));
    });
  }

  isListDue(target: Target): boolean {
    if (target.listedUs === undefined) return this.#owner.snapshotter.mayRetry;
    return this.listings.isDue(
      target,
      this.#changeLog.sender?.id,
      this.#changeLog.continuity.wasMissing,
    );
  }

  /** Lists the stored files of this server and of others that share its directory. */
  list(target: Target): void {
    const wantedMs = this.#changeLog.continuity.fromMs ?? Number.POSITIVE_INFINITY;
    const listed = this.beginListing(target);
    this.#owner.snapshotter.staging.measure(() =>
      target.list(wantedMs - skewMsMax, this.#changeLog.sender?.id, listed),
    );
  }

  enter(target: Target): void {
    target.history.enter(this.beginListing(target));
  }

  /** Begins a step that precedes a snapshot, and returns the function that ends it. */
  beginListing(target: Target): (failed: Failure | undefined) => void {
    this.isListing = true;
    this.#owner.snapshotter.isStopping = false;
    return (failed) =>
      this.#server.event(() => {
        this.isListing = false;
        if (
          failed === undefined ||
          target !== this.#owner.target ||
          this.#owner.snapshotter.isStopping
        )
          return;
        if (this.#owner.snapshotter.request === 'waiting') this.#owner.snapshotter.request = 'err';
        this.#owner.snapshotter.fail(failed.message);
      });
  }

  #startSnapshot(target: Target, isContinuous: boolean): void {
    const { time } = this.#changeLog;
    const server = this.#server;
    // A leader that has been replaced without knowing it cannot commit this entry, so it does not
    // store old data under the current time.
    const finalMs = this.#owner.finalSnapshot.atMs;
    if (server.replication.isRaftMember && finalMs === undefined)
      server.replication.annotate([`${timeMark}${time.nowMs}`]);
    // Start the change log in the same event as the snapshot, so that no change is missed.
    if (isContinuous && this.#changeLog.sender === undefined)
      this.#changeLog.begin(target, target.newStream());
    this.#owner.snapshotter.start(target, {
      atMs: finalMs ?? time.snapshotMs,
      stream: this.#changeLog.sender?.id ?? target.idleStream,
      number: this.#changeLog.sender?.cut() ?? 0,
      isBase: this.#changeLog.sender?.hasBase === false,
    });
  }
}
