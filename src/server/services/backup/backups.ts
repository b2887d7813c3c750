/**
 * A server's backups. Decides whether this server makes them, and coordinates its snapshots with
 * its change log. The change log is uploaded in streams. A stream is a sequence of consecutively
 * numbered files from one server, and starts with a snapshot.
 *
 * (1) Only one snapshot runs at a time, and none starts while the server writes another snapshot.
 * (2) A failure is reported in the log and in INFO, and has no other effect on the server.
 * (3) In a Raft group only the leader takes snapshots and starts streams. The followers buffer the
 *     recent changes, and upload those that a failed leader did not.
 * (4) A sole server has no other to complete its backup. It uploads no change that a restore could
 *     not reach, ends each run at a mark, and continues from there in its next run.
 * (5) A primary uploads only while it is the directory's writer (writer/lease.ts).
 */

import { Failure } from '../../../common/platform/failure.ts';
import { timeMark } from '../../../database/engine/feed.ts';
import { skewMsMax } from './change-buffer.ts';
import { ChangeSender } from './change-sender.ts';
import { Continuity } from './continuity.ts';
import { destinationDirectives, openTarget, recipientError } from './destination.ts';
import { GroupSettings } from './group-settings.ts';
import { type BackupActivity, BackupHealth, type BackupRole } from './health.ts';
import { lookUpHistory } from './history/lookup.ts';
import { Provenance } from './history/provenance.ts';
import { type AdmissionSteps, appliesStream, type BackupHost } from './host.ts';
import { ListingSchedule } from './listing-schedule.ts';
import { isMark } from './names.ts';
import { findLogEnd } from './resumption.ts';
import { limitUpload } from './shutdown-waits.ts';
import { Snapshotter } from './snapshotter.ts';
import { isDirectory } from './stores.ts';
import { StreamTime } from './stream-time.ts';
import { sharedDirectory, type Target } from './target.ts';
import { Admission } from './writer/admission.ts';
import type { Lease, Uploader } from './writer/lease.ts';

/** A listing older than this is refreshed before a backup, in case another server has made one. */
const freshUsMax = 2_000_000;
/** After this long without a tick between other snapshots, a backup starts right after one. */
const blockedUsMax = 60_000_000;

export class Backups implements BackupActivity, Uploader {
  /** Undefined while backups are off. */
  health: BackupHealth | undefined;
  /** See (4). It has no effect while the server is a replica, or has one that makes backups. */
  isSole = false;
  /** True if the stored change log was made with the current settings. */
  mayResume = false;
  /** True while a shutdown waits for a snapshot (shutdown-waits.ts). */
  isAwaited = false;
  /** Why a sole server's `finish` left changes out of the backup, if it did. */
  unsent: string | undefined;
  readonly snapshotter: Snapshotter;
  readonly time: StreamTime;
  readonly provenance: Provenance;
  readonly runTokens = new Set<string>();
  readonly #server: BackupHost;
  readonly #continuity: Continuity;
  readonly #listings: ListingSchedule;
  #target: Target | undefined;
  #sender: ChangeSender | undefined;
  /** The stream that was handed over last. It may still be uploading. */
  #formerSender: ChangeSender | undefined;
  /** Undefined outside Raft mode. */
  #settings: GroupSettings | undefined;
  #isListing = false;
  #awaitsIdle = false;
  #unblockedUs = 0;
  /** The server's `dirty` counter at the previous tick. */
  #dirty = 0;
  /** The server's count of changes when `flush` last ended a change file. */
  #flushedChanges: number | undefined;

  constructor(server: BackupHost) {
    this.#server = server;
    this.time = new StreamTime(server);
    this.provenance = new Provenance(server);
    this.#continuity = new Continuity(server, this.time, (mark) => this.#cut(mark));
    this.#listings = new ListingSchedule(server);
    this.snapshotter = new Snapshotter(server, {
      target: () => this.#target,
      stored: (stream) => {
        if (this.#sender?.id === stream) this.#sender.hasBase = true;
      },
      notStored: () => {
        // Changes are useless without a preceding snapshot.
        if (this.#sender?.hasBase === false) this.#endStream();
      },
    });
    server.config.onApply(['backup-recipients'], () => recipientError(server));
    server.config.watch(destinationDirectives, () => this.#openDestination());
  }

  /** The start time of the last complete backup, or undefined if there is none. */
  get lastMs(): number | undefined {
    return this.#target?.lastMs;
  }

  get isOn(): boolean {
    return this.#target !== undefined;
  }

  /** The memory used by buffered recent changes. */
  get bufferedBytes(): number {
    return this.#continuity.bufferedBytes;
  }

  get sender(): ChangeSender | undefined {
    return this.#sender;
  }

  get lease(): Lease | undefined {
    return this.#target?.lease;
  }

  /** Returns undefined unless the server would be the writer of the backup that it restores. */
  admission(): AdmissionSteps | undefined {
    const { cluster, config } = this.#server;
    // A cluster node that restores a backup founds another shard.
    if (cluster !== undefined || config.replicaOf() !== undefined) return undefined;
    return this.#target && new Admission(this.#server, this.#target, this.provenance);
  }

  get settingsError(): string | undefined {
    return this.#settings?.error;
  }

  get role(): BackupRole {
    const { config, engine } = this.#server;
    if (this.#isFollower || this.lease?.problem !== undefined) return 'standby';
    if (this.#sender?.hasBase === true) return 'active';
    if (config.enumeration('backup-by') === 'replica' && this.#hasBackupReplica) return 'delegated';
    const waits = config.integer('backup-changes-every') > 0 && this.#sender === undefined;
    return waits && this.#target?.isCovered(engine.keyspace.nowMs) ? 'standby' : 'active';
  }

  /**
   * True on a cluster node whose shard has had nothing to back up so far. Most such nodes are about
   * to become replicas in another shard, and would leave a useless directory behind.
   */
  get isUnassigned(): boolean {
    const { cluster, engine, shard } = this.#server;
    if (shard !== undefined) return shard.backup.isOutside;
    if (cluster === undefined || this.lastMs !== undefined || this.#sender !== undefined)
      return false;
    const { myself } = cluster.cluster;
    if ((myself.primary ?? myself).slots.size > 0) return false;
    return engine.keyspace.databases.every(({ size }) => size === 0);
  }

  /** True if no other server can complete the backup. */
  get #isAlone(): boolean {
    const { isRaftMember } = this.#server.replication;
    return !isRaftMember && !appliesStream(this.#server) && !this.hasBackupReplicas;
  }

  get #actsAlone(): boolean {
    return this.isSole && this.#isAlone;
  }

  get hasBackupReplicas(): boolean {
    return this.#backupReplicas > 0;
  }

  get #isContinuous(): boolean {
    return this.#server.config.integer('backup-changes-every') > 0;
  }

  /** True if only a snapshot by this server can bring its writes into the backup. */
  get lacksSnapshot(): boolean {
    const { engine, replication } = this.#server;
    const { changes } = engine.stats;
    const { lease, snapshotter } = this;
    if (lease === undefined || (!lease.mayUpload && lease.phase !== 'opening')) return false;
    if (snapshotter.schedule === undefined || this.role !== 'active' || this.isUnassigned)
      return false;
    if (this.#isContinuous) {
      // The peers of a replica or a Raft member upload the changes.
      if (this.#sender?.hasBase === true || replication.isReplica || engine.mode.isRaft)
        return false;
    } else if (this.#requestRefusal() !== undefined) return false;
    else if (snapshotter.storedChanges !== undefined) return snapshotter.storedChanges !== changes;
    const isEmpty = engine.keyspace.databases.every(({ size }) => size === 0);
    return changes > 0 || snapshotter.isRunning || !(lease.wasComplete || isEmpty);
  }

  /** Makes the server start whatever the backup needs to become current, without any backoff. */
  hurry(): void {
    if (this.#actsAlone) this.#target?.takeOver();
    this.snapshotter.forgetFailures();
    this.#sender?.hurry();
    this.#requestMissingSnapshot();
  }

  #requestMissingSnapshot(): void {
    if (!this.#isContinuous && this.lacksSnapshot && !this.snapshotter.isRunning)
      this.requestSnapshot();
  }

  /**
   * True if, right after a tick, the backup lacks nothing but the changes that `finish` uploads.
   */
  get isCurrent(): boolean {
    const { isPruning, isRunning, requestStatus, schedule } = this.snapshotter;
    const { lease } = this;
    if (!this.#actsAlone || lease === undefined) return true;
    if (!lease.mayUpload) return lease.phase !== 'opening';
    if (this.#isBusy || isRunning || isPruning || this.#target?.listedUs === undefined)
      return false;
    if (schedule === undefined) return true;
    return requestStatus !== 'pending' && (!this.#isContinuous || this.#sender?.hasBase === true);
  }

  get readiness(): Uploader['readiness'] {
    const isReady = this.#isContinuous
      ? this.#sender?.hasBase === true
      : !this.snapshotter.isRunning;
    if (isReady && !this.#server.engine.isLoading) return 'ready';
    return this.snapshotter.error === undefined ? 'busy' : 'failing';
  }

  flush(): boolean {
    const { engine } = this.#server;
    const sender = this.#sender;
    if (engine.isLoading) return false;
    if (this.#flushedChanges !== engine.stats.changes) {
      this.hurry();
      // A snapshot that is still being uploaded must not be later than the last change file.
      if (sender?.hasBase === true) {
        this.#continuity.mark();
        sender.cut();
      }
      this.#flushedChanges = engine.stats.changes;
    }
    this.#requestMissingSnapshot();
    return this.#isComplete;
  }

  /** True if the destination has every write, and no upload can still add one. */
  get #isComplete(): boolean {
    const sender = this.#sender;
    if (sender?.hasBase === true) return sender.unsentBytes === 0 && sender.queuedMs === undefined;
    return !this.lacksSnapshot && !this.snapshotter.isRunning;
  }

  /** See `Target.probeSilenceMs`. */
  probeSilenceMs(): number {
    return this.#target?.probeSilenceMs() ?? 0;
  }

  get #isFollower(): boolean {
    return this.#server.replication.role.is === 'follower';
  }

  /** Schedules a snapshot that starts after this call, or returns why that is not possible. */
  requestSnapshot(): string | undefined {
    const refusal = this.#requestRefusal();
    if (refusal === undefined) this.snapshotter.request = 'waiting';
    return refusal;
  }

  #requestRefusal(): string | undefined {
    const { link } = this.#server.replication;
    if (!this.isOn) return 'Backups are not enabled: backup-to is not set';
    if (this.settingsError !== undefined && this.#sender === undefined) return this.settingsError;
    if (link !== undefined && link.state !== 'connected') {
      return 'The replica has no link to its primary, so its data may be out of date';
    }
    // Only the server that makes the backups (role `active`) may take a snapshot. Restores start
    // from the latest snapshot, and another server's change log would not continue from a snapshot
    // taken here.
    if (this.role === 'active') return undefined;
    return 'Another server makes these backups. Use the one whose backup_role is active';
  }

  /** Switches to the configured destination, or turns backups off. */
  #openDestination(): void {
    const { replication } = this.#server;
    const wasOn = this.isOn;
    replication.stream.isStamped = false;
    // The old destination still gets the changes up to now.
    if (this.#sender?.hasBase === true) this.#sender.endComplete();
    else this.#sender?.end();
    this.#sender = undefined;
    this.#settings = undefined;
    this.#continuity.end();
    this.#target?.lease.close();
    this.#target = openTarget(this.#server, this);
    this.health = this.#target && new BackupHealth(this.#server, this, this.#target);
    this.snapshotter.destinationChanged();
    // A primary makes the backups itself unless a replica announces that it makes them. That
    // announcement is part of the replica's handshake.
    if (this.isOn !== wasOn) replication.link?.repeatHandshake();
  }

  tick(): void {
    const { cluster, config, engine, replication, shard } = this.#server;
    this.health?.tick();
    if (this.snapshotter.request === 'waiting' && this.#requestRefusal() !== undefined)
      this.snapshotter.request = 'err';
    // A server that has been admitted as the writer must answer while it loads the data.
    if (engine.isLoading && this.lease?.phase === 'held') this.lease.tick();
    if (engine.isLoading || !replication.hasData) return;
    this.provenance.tick(this.isOn);
    if (this.#target === undefined) {
      if (replication.isRaftMember) this.#markForReplicas();
      return;
    }
    // The directory is named after the shard or the Raft group, which this server may have joined.
    const isGrouped = cluster !== undefined || this.#server.engine.mode.isRaft;
    const name = config.text('backup-name');
    if (shard?.backup.isOutside === true) return;
    if (isGrouped && this.#target.directory !== sharedDirectory(this.#server, name))
      this.#openDestination();
    if (this.#knowsHistory(this.#target) && this.#isWriter(this.#target))
      this.#upload(this.#target);
  }

  /** See (5). */
  #isWriter(target: Target): boolean {
    const { audit, lease } = target;
    // A server with nothing to store must not leave a directory behind.
    const isUnneeded =
      (this.isUnassigned && this.snapshotter.request !== 'waiting') ||
      (!target.isShareable && lease.phase === 'opening' && this.role === 'delegated');
    if (!isUnneeded || appliesStream(this.#server)) lease.tick();
    if (lease.phase !== 'yielding') this.#flushedChanges = undefined;
    if (lease.mayUpload || lease.phase === 'rejected') audit.tick();
    if (audit.isDamaged && this.snapshotter.mayRetry && !this.snapshotter.isRunning)
      this.requestSnapshot();
    if (lease.problem !== undefined && !lease.mayUpload) {
      this.#endStream();
      this.#continuity.end();
    } else if (lease.phase === 'opening' && !this.mayResume && this.#isContinuous) {
      // A replica's change log goes on meanwhile.
      this.#server.replication.stream.isStamped = true;
      this.#continuity.tick(target, this.#takeChanged());
    }
    return lease.mayUpload;
  }

  #upload(target: Target): void {
    const { config, engine, replication } = this.#server;
    this.#storeSettings(target);
    const everySeconds = config.integer('backup-changes-every');
    if (this.#resumes(target)) return;
    const hasChanged = this.#takeChanged();
    if (this.#isFollower) this.#handOverStream(target);
    this.time.tick(hasChanged);
    replication.stream.isStamped = everySeconds > 0;
    this.#listings.noteRoles(this.#backupReplicas);
    if (everySeconds > 0) this.#continuity.tick(target, hasChanged, this.#sender?.queuedMs);
    else this.#continuity.end();
    if (config.enumeration('backup-by') === 'replica' && this.#hasBackupReplica) {
      if (this.#sender === undefined) {
        if (everySeconds > 0 && !this.#isBusy && this.#isListDue(target)) this.#list(target);
        return;
      }
      // This server should leave the backups to its replica, but is already uploading. It started
      // to upload as a replica, or before it had such a replica. It continues until another server
      // takes over, even if its first snapshot is not stored yet: the replica may already stand by.
      target.handOver(this.#sender.id);
    }
    if (hasChanged) target.changed(engine.keyspace.nowMs);
    this.#followLink(target);
    this.#sender?.tick(everySeconds * 1_000_000);
    if (this.#sender?.broken !== undefined) this.#abandonStream(target, this.#sender);
    if (everySeconds === 0) this.#endStream();
    if (this.#sender !== undefined) target.uploadSlots(this.#sender.id);
    if (this.#isBusy || this.snapshotter.isRunning) return;
    if (this.isUnassigned && this.snapshotter.request !== 'waiting') return;
    // A replica that connects to this server's primary finds the history by its replication ID.
    const isUnrecorded = this.#sender !== undefined && !target.history.isEntered;
    if (isUnrecorded && this.snapshotter.mayRetry) this.#enter(target);
    else if (target.listedUs !== undefined) this.#snapshotIfDue(target, everySeconds > 0);
    else if (this.snapshotter.mayRetry) this.#list(target);
  }

  /** Returns true while the store is searched for the end of the change log; see (4). */
  #resumes(target: Target): boolean {
    if (!this.mayResume || this.#isListing) return this.mayResume;
    const markMs = this.#continuity.fromMs;
    this.mayResume = this.#actsAlone && markMs !== undefined;
    if (!this.mayResume || markMs === undefined) return false;
    this.#isListing = true;
    findLogEnd(target, markMs, (end) =>
      this.#server.event(() => {
        this.#isListing = false;
        this.mayResume = false;
        if (end === undefined || target !== this.#target || end.last.atMs > this.time.nowMs) return;
        const { atMs, mark, number, stream } = end.last;
        const pieces = this.#continuity.takeAfter(mark);
        if (pieces === undefined) return;
        target.takeOver();
        target.learn(end.stored);
        this.#sender = this.#newSender(target, stream);
        this.#sender.resume({ atMs, number }, pieces);
        this.#server.log.write('notice', 'Backup of changes continued from the previous run');
      }),
    );
    return true;
  }

  #newSender({ directory, store }: Target, id: string): ChangeSender {
    const { time } = this;
    const awaitsBase = this.#isAlone;
    return new ChangeSender({ server: this.#server, time, store, directory, id, awaitsBase });
  }

  /** Returns false while the history of the data is unknown. It may replace the target. */
  #knowsHistory(target: Target): boolean {
    const { provenance } = this;
    if (provenance.origin !== undefined) {
      this.#joinHistory(false);
      return true;
    }
    // The changes before RAFT RECOVER belong to the former history.
    if (this.#server.replication.isRaftMember) this.#continuity.uploadBuffer(target);
    this.#endStream();
    this.#markForReplicas();
    const { epoch, question } = provenance;
    if (question === undefined || this.#isListing || !this.snapshotter.mayRetry) return false;
    const ended = this.#beginListing(target);
    lookUpHistory(this.#server, { question, target }, (origin) => {
      ended(origin instanceof Failure ? origin : undefined);
      if (origin instanceof Failure || target !== this.#target) return;
      this.#server.event(() => {
        if (epoch === provenance.epoch) this.#joinHistory(provenance.answer(origin));
      });
    });
    return false;
  }

  /** Handles the primary's announcement of its history. */
  applyHistory(text: string): void {
    this.#joinHistory(this.provenance.applyMark(text));
  }

  /** Makes the target that of the data's history. `withdraws` if the former was a false start. */
  #joinHistory(withdraws: boolean): void {
    const { origin } = this.provenance;
    const former = this.#target?.history;
    if (former === undefined || origin === undefined) return;
    if (former.origin !== undefined && former.origin.id !== origin.id) {
      const { log } = this.#server;
      log.write('notice', `The backup continues as history ${origin.id}`);
      if (withdraws)
        former.withdraw(
          origin,
          (failed) => failed && log.write('warning', `Backup failed: ${failed.message}`),
        );
      // The latest changes may be those of the new history.
      this.#endStream();
      this.#openDestination();
    }
    this.#target?.history.join(origin);
  }

  #storeSettings(target: Target): void {
    const group = this.#server.raft?.settings.backup;
    const tag = group?.origin?.tag;
    if (group === undefined || tag === undefined) return;
    this.#settings ??= new GroupSettings(this.#server, target);
    this.#settings.tick(group, tag);
  }

  /** Returns true if the data has changed since the last call. */
  #takeChanged(): boolean {
    const before = this.#dirty;
    this.#dirty = this.#server.engine.stats.dirty;
    return this.#dirty > before;
  }

  /**
   * Writes marks although this group makes no backups itself. With them, a replica that does can
   * continue its change log after it has reconnected to another member.
   */
  #markForReplicas(): void {
    const { config, replication } = this.#server;
    const isWanted = this.isOn || this.hasBackupReplicas || config.isGiven('backup-changes-every');
    const everySeconds = isWanted ? config.integer('backup-changes-every') : 0;
    replication.stream.isStamped = everySeconds > 0;
    if (everySeconds > 0) this.#continuity.markIfDue(everySeconds, this.#takeChanged());
  }

  get #isBusy(): boolean {
    return this.#isListing || this.snapshotter.isVerifying;
  }

  /**
   * Ends the current change file at a mark: a point in the replication stream at which all servers
   * have the same data.
   */
  cutAt(mark: string): void {
    // The marks of a server that a Raft group replicates from do not reach the followers.
    if (this.#server.replication.role.is !== 'leader') this.#cut(mark);
  }

  #cut(mark: string): void {
    if (!isMark(mark) || !this.isOn || this.#server.config.integer('backup-changes-every') === 0)
      return;
    this.#sender?.cutAt(mark);
    this.#continuity.cutAt(mark);
    // The part after the mark may be uploaded from the AOF, and must select its database itself.
    if (this.isSole) this.#server.aof.log.stream.forgetDatabase();
  }

  /** Recovers recent changes after the server has started from its AOF. */
  recall(): void {
    // The changes of an earlier run belong to that run's history.
    if (this.isOn && this.#isContinuous && this.provenance.mayContinue) this.#continuity.recall();
    this.#joinHistory(false);
  }

  /**
   * Pauses the change stream while this replica is disconnected from its primary, and starts a new
   * stream on reconnection. If the old stream continued, changes made during the disconnection
   * would be timestamped when they arrive, which is later than they were made.
   */
  #followLink(target: Target): void {
    const { isReplica, link } = this.#server.replication;
    if (this.#sender === undefined || (this.time.hasMark && !this.#sender.isPaused)) return;
    if (isReplica && link?.state !== 'connected') this.#sender.pause();
    else if (!isReplica) this.#sender.isPaused = false;
    else if (this.#sender.isPaused) {
      this.#server.log.write('notice', 'Backup of changes restarted: the primary was unreachable');
      this.#handOverStream(target);
    }
  }

  /** True on a primary that has a replica which can make the backups in its place. */
  get #hasBackupReplica(): boolean {
    // A replica does not know which of a shard's keys are hidden.
    if (this.#server.shard?.backup.cluster !== undefined) return false;
    return !appliesStream(this.#server) && this.#backupReplicas > 0;
  }

  /** The number of replicas that make backups. */
  get #backupReplicas(): number {
    let count = 0;
    for (const { isLoaded, preferences } of this.#server.replication.replicas.all()) {
      if (isLoaded && preferences.makesBackups) count++;
    }
    return count;
  }

  #snapshotIfDue(target: Target, isContinuous: boolean): void {
    const { engine, log, replication, saving, shard, snapshots } = this.#server;
    const { nowMs } = engine.keyspace;
    // A replica that has just started may still be empty, and must not back up that state.
    if (replication.isReplica && replication.link?.state !== 'connected') return;
    const isBlocked = snapshots.running !== undefined;
    if (!isBlocked) this.#unblockedUs = engine.monotonicUs();
    const isExporting = shard !== undefined && snapshots.running === 'slots';
    const isStarved =
      snapshots.running === 'raft' && engine.monotonicUs() - this.#unblockedUs > blockedUsMax;
    if (saving.isRunning || (isBlocked && !isExporting && !isStarved)) return;
    // Writes are paused, for example before a shutdown.
    const isAwaited = this.isAwaited || target.lease.phase === 'yielding';
    if (engine.pause.isActive(nowMs) && !(isAwaited && this.lacksSnapshot)) return;
    if (isContinuous && this.#isListDue(target)) {
      this.#list(target);
      return;
    }
    if (this.#isFollower || replication.groupSource?.isPartial === true) return;
    if (this.#settings?.isStored === false) return;
    if (isContinuous && target.isCovered(nowMs, this.#sender?.id)) {
      if (this.#sender !== undefined) {
        log.write('notice', 'Another server uploads the change log for this data set');
      }
      this.#handOverStream(target);
      return;
    }
    // This server asked for a successor, but none took over and no replica makes backups now. End
    // the stream that was offered for handover, so that a new stream starts.
    if (
      this.#sender !== undefined &&
      target.isHandedOver(this.#sender.id) &&
      !this.#hasBackupReplica
    ) {
      this.#handOverStream(target);
    }
    const needsStream = isContinuous && this.#sender === undefined;
    // Without a change log, the snapshots from before and after a move do not fit together.
    const hasMoved = !isContinuous && shard?.backup.isOutdated === true && !shard.backup.isMoving;
    if (!this.snapshotter.isDue(target, this.time.snapshotMs, needsStream || hasMoved)) return;
    if (!target.history.isEntered) this.#enter(target);
    else if (engine.monotonicUs() - (target.listedUs ?? 0) > freshUsMax) this.#list(target);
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
      server.platform.clock.soon(() => server.event(() => this.tick()));
    });
  }

  #isListDue(target: Target): boolean {
    if (target.listedUs === undefined) return this.snapshotter.mayRetry;
    return this.#listings.isDue(target, this.#sender?.id, this.#continuity.wasMissing);
  }

  /** Lists the stored files of this server and of others that share its directory. */
  #list(target: Target): void {
    const wantedMs = this.#continuity.fromMs ?? Number.POSITIVE_INFINITY;
    const listed = this.#beginListing(target);
    this.snapshotter.staging.measure(() =>
      target.list(wantedMs - skewMsMax, this.#sender?.id, listed),
    );
  }

  #enter(target: Target): void {
    target.history.enter(this.#beginListing(target));
  }

  /** Begins a step that precedes a snapshot, and returns the function that ends it. */
  #beginListing(target: Target): (failed: Failure | undefined) => void {
    this.#isListing = true;
    this.snapshotter.isStopping = false;
    return (failed) =>
      this.#server.event(() => {
        this.#isListing = false;
        if (failed === undefined || target !== this.#target || this.snapshotter.isStopping) return;
        if (this.snapshotter.request === 'waiting') this.snapshotter.request = 'err';
        this.snapshotter.fail(failed.message);
      });
  }

  #startSnapshot(target: Target, isContinuous: boolean): void {
    const { time } = this;
    const server = this.#server;
    // A leader that has been replaced without knowing it cannot commit this entry, so it does not
    // store old data under the current time.
    if (server.replication.isRaftMember) server.replication.annotate([`${timeMark}${time.nowMs}`]);
    // Start the change log in the same event as the snapshot, so that no change is missed.
    if (isContinuous) this.#sender ??= this.#newSender(target, target.newStream());
    this.snapshotter.start(target, {
      atMs: time.snapshotMs,
      stream: this.#sender?.id ?? target.idleStream,
      number: this.#sender?.cut() ?? 0,
      isBase: this.#sender?.hasBase === false,
    });
  }

  // Ending the change stream.

  /**
   * Ends the change stream because the data set changes in a way that the stream does not record,
   * for example through DEBUG RELOAD.
   */
  interrupt(why: string): void {
    if (this.#target !== undefined) this.#continuity.uploadBuffer(this.#target);
    if (this.#target !== undefined && this.#sender !== undefined) {
      this.#server.log.write('warning', `Backup of changes restarted: ${why}`);
      this.#handOverStream(this.#target);
    }
    this.time.forgetMark();
  }

  /** Abandons a broken stream and its unsent changes. */
  #abandonStream(target: Target, { broken, id, isOverfull }: ChangeSender): void {
    if (isOverfull) this.health?.changesDropped();
    // If the destination stays too slow, the buffers of successive streams would accumulate.
    if (isOverfull && this.#continuity.isUploadingBuffer) this.#continuity.end();
    else this.#continuity.uploadBuffer(target);
    this.#server.log.write('warning', `Backup of changes restarted: ${broken}`);
    target.handOver(id);
    this.#endStream();
  }

  /** Ends the stream and stores a handover file, so that another server can take over at once. */
  #handOverStream(target: Target): void {
    if (this.#sender === undefined) return;
    target.handOver(this.#sender.id);
    this.#sender.endComplete();
    if (this.#sender.hasBase) this.#formerSender = this.#sender;
    this.#sender = undefined;
  }

  #endStream(): void {
    this.#sender?.end();
    this.#sender = undefined;
  }

  /** Called at shutdown when writes have stopped. Uploads remaining changes, then calls `done`. */
  finish(done: () => void, earlierMs = 0): void {
    const { platform, snapshots } = this.#server;
    if (snapshots.running === 'backup') snapshots.cancel();
    let isOver = false;
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      if (this.#actsAlone) this.unsent = this.#sender?.whyIncomplete;
      cancelLimit();
      this.#server.event(() => this.#stop(done));
    };
    const silenceMs = (): number => this.probeSilenceMs();
    const cancelLimit = limitUpload(platform.clock, { earlierMs, silenceMs }, end);
    const { lease } = this;
    const uploaded = (): void => {
      if (!isOver && lease?.mayUpload === true && this.#isComplete) lease.stop(end);
      else end();
    };
    const uploadRest = (): void => (isOver ? undefined : this.#uploadRest(uploaded));
    // A Raft leader gives up its role just before it shuts down.
    if (lease?.mayUpload !== true) end();
    else if (this.#formerSender?.finish(() => this.#server.event(uploadRest)) !== true)
      uploadRest();
  }

  #uploadRest(done: () => void): void {
    const target = this.#target;
    const later = (): void => this.#server.event(done);
    const uploadBuffer = (): void => {
      if (!(target && this.#isContinuous && this.#continuity.finish(target, later))) done();
    };
    const hasBase = this.#sender?.hasBase === true;
    // A file without a snapshot before it would leave a gap, even if it has no changes.
    if (this.#isAlone && !hasBase) {
      this.#endStream();
      if (this.provenance.mayContinue && !this.isSole) uploadBuffer();
      else done();
    } else if (this.#actsAlone || (this.#isAlone && this.provenance.tokens !== undefined)) {
      this.#continuity.mark();
      if (this.#sender?.finish(later) !== true) done();
    } else if (this.#sender?.finish(() => this.#server.event(uploadBuffer)) !== true)
      uploadBuffer();
  }

  /** Leaves neither a local copy nor a helper process behind. */
  #stop(done: () => void): void {
    const { config, platform } = this.#server;
    const { snapshotter } = this;
    snapshotter.isStopping = true;
    snapshotter.staging.release();
    const usesMount = [config.text('backup-to'), config.text('restore-from')].some(isDirectory);
    if (!usesMount || platform.mount?.reset === undefined) done();
    else platform.mount.reset(() => this.#server.event(done));
  }
}
