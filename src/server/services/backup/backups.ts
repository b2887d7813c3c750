/**
 * A server's backups. Decides whether this server makes them, and coordinates its snapshots
 * (snapshot-starter.ts) with its change log (change-log/).
 *
 * (1) A failure is reported in the log and in INFO, and has no other effect on the server.
 * (2) In a Raft group only the leader takes snapshots and starts streams. The followers buffer the
 *     recent changes, and upload those that a failed leader did not.
 * (3) A sole server has no other to complete its backup. It uploads no change that a restore could
 *     not reach, ends each run at a mark, and continues from there in its next run.
 * (4) A primary uploads only while it is the directory's writer (writer/lease.ts).
 */

import { Failure } from '../../../common/platform/failure.ts';
import { ChangeLog } from './change-log/change-log.ts';
import type { ChangeSender } from './change-log/change-sender.ts';
import { findLogEnd } from './change-log/resumption.ts';
import type { StreamTime } from './change-log/stream-time.ts';
import { destinationDirectives, openTarget, recipientError } from './destination.ts';
import { FinalSnapshot } from './final-snapshot.ts';
import { FinalUpload } from './final-upload.ts';
import { GroupSettings } from './group-settings.ts';
import { type BackupActivity, BackupHealth, type BackupRole } from './health.ts';
import { lookUpHistory } from './history/lookup.ts';
import { Provenance } from './history/provenance.ts';
import { type AdmissionSteps, appliesStream, type BackupHost } from './host.ts';
import { backupReplicas, hasBackupReplica, isAlone } from './peers.ts';
import { SnapshotStarter } from './snapshot-starter.ts';
import { Snapshotter } from './snapshotter.ts';
import { sharedDirectory, type Target } from './target.ts';
import { Admission } from './writer/admission.ts';
import type { Lease, Uploader } from './writer/lease.ts';

export class Backups implements BackupActivity, Uploader {
  /** Undefined while backups are off. */
  health: BackupHealth | undefined;
  /** See (3). It has no effect while the server is a replica, or has one that makes backups. */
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
  readonly finalSnapshot: FinalSnapshot;
  readonly runTokens = new Set<string>();
  readonly #server: BackupHost;
  readonly #changeLog: ChangeLog;
  readonly #starter: SnapshotStarter;
  #target: Target | undefined;
  /** Undefined outside Raft mode. */
  #settings: GroupSettings | undefined;
  /** The server's count of changes when `flush` last ended a change file. */
  #flushedChanges: number | undefined;

  constructor(server: BackupHost) {
    this.#server = server;
    this.#changeLog = new ChangeLog(server, this);
    this.time = this.#changeLog.time;
    this.provenance = new Provenance(server);
    this.finalSnapshot = new FinalSnapshot(server);
    this.#starter = new SnapshotStarter(server, this, this.#changeLog);
    this.snapshotter = new Snapshotter(server, {
      target: () => this.#target,
      stored: (stream) => {
        if (this.#changeLog.sender?.id === stream) this.#changeLog.sender.hasBase = true;
      },
      notStored: () => {
        // Changes are useless without a preceding snapshot.
        if (this.#changeLog.sender?.hasBase === false) this.#changeLog.endStream();
      },
    });
    server.config.onApply(['backup-recipients'], () => recipientError(server));
    server.config.watch(destinationDirectives, () => this.#openDestination());
  }

  get target(): Target | undefined {
    return this.#target;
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
    return this.#changeLog.continuity.bufferedBytes;
  }

  get sender(): ChangeSender | undefined {
    return this.#changeLog.sender;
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
    if (this.#changeLog.sender?.hasBase === true) return 'active';
    if (this.#delegates) return 'delegated';
    const waits =
      config.integer('backup-changes-every') > 0 && this.#changeLog.sender === undefined;
    return waits && this.#target?.isCovered(engine.keyspace.nowMs) ? 'standby' : 'active';
  }

  /**
   * True on a cluster node whose shard has had nothing to back up so far. Most such nodes are about
   * to become replicas in another shard, and would leave a useless directory behind.
   */
  get isUnassigned(): boolean {
    const { cluster, engine, shard } = this.#server;
    if (shard !== undefined) return shard.backup.isOutside;
    if (cluster === undefined || this.lastMs !== undefined || this.#changeLog.sender !== undefined)
      return false;
    const { myself } = cluster.cluster;
    if ((myself.primary ?? myself).slots.size > 0) return false;
    return engine.keyspace.databases.every(({ size }) => size === 0);
  }

  get actsAlone(): boolean {
    return this.isSole && isAlone(this.#server);
  }

  get hasBackupReplicas(): boolean {
    return backupReplicas(this.#server) > 0;
  }

  /** True if only a snapshot by this server can bring its writes into the backup. */
  get lacksSnapshot(): boolean {
    const { engine, replication } = this.#server;
    const { changes } = engine.stats;
    const { lease, snapshotter } = this;
    if (lease === undefined || (!lease.mayUpload && lease.phase !== 'opening')) return false;
    if (snapshotter.schedule === undefined || this.role !== 'active' || this.isUnassigned)
      return false;
    if (this.#changeLog.isOn) {
      // The peers of a replica or a Raft member upload the changes.
      if (this.#changeLog.sender?.hasBase === true || replication.isReplica || engine.mode.isRaft)
        return false;
    } else if (this.#requestRefusal() !== undefined) return false;
    else if (snapshotter.storedChanges !== undefined) return snapshotter.storedChanges !== changes;
    const isEmpty = engine.keyspace.databases.every(({ size }) => size === 0);
    return changes > 0 || snapshotter.isRunning || !(lease.wasComplete || isEmpty);
  }

  /** Makes the server start whatever the backup needs to become current, without any backoff. */
  hurry(): void {
    if (this.actsAlone) this.#target?.takeOver();
    this.snapshotter.forgetFailures();
    this.#changeLog.sender?.hurry();
    this.#requestMissingSnapshot();
  }

  #requestMissingSnapshot(): void {
    if (!this.#changeLog.isOn && this.lacksSnapshot && !this.snapshotter.isRunning)
      this.requestSnapshot();
  }

  /**
   * True if, right after a tick, the backup lacks nothing but the changes that `finish` uploads.
   */
  get isCurrent(): boolean {
    const { isPruning, isRunning, requestStatus, schedule } = this.snapshotter;
    const { lease } = this;
    if (!this.actsAlone || lease === undefined) return true;
    if (!lease.mayUpload) return lease.phase !== 'opening';
    if (this.#isBusy || isRunning || isPruning || this.#target?.listedUs === undefined)
      return false;
    if (schedule === undefined) return true;
    return (
      requestStatus !== 'pending' &&
      (!this.#changeLog.isOn || this.#changeLog.sender?.hasBase === true)
    );
  }

  get readiness(): Uploader['readiness'] {
    const isReady = this.#changeLog.isOn
      ? this.#changeLog.sender?.hasBase === true
      : !this.snapshotter.isRunning;
    if (isReady && !this.#server.engine.isLoading) return 'ready';
    return this.snapshotter.error === undefined ? 'busy' : 'failing';
  }

  flush(): boolean {
    const { engine } = this.#server;
    const sender = this.#changeLog.sender;
    if (engine.isLoading) return false;
    if (this.#flushedChanges !== engine.stats.changes) {
      this.hurry();
      // A snapshot that is still being uploaded must not be later than the last change file.
      if (sender?.hasBase === true) {
        this.#changeLog.continuity.mark();
        sender.cut();
      }
      this.#flushedChanges = engine.stats.changes;
    }
    this.#requestMissingSnapshot();
    return this.isComplete;
  }

  /** True if the destination has every write, and no upload can still add one. */
  get isComplete(): boolean {
    const sender = this.#changeLog.sender;
    if (sender?.hasBase === true) return sender.unsentBytes === 0 && sender.queuedMs === undefined;
    return !this.lacksSnapshot && !this.snapshotter.isRunning;
  }

  /** See `Target.probeSilenceMs`. */
  probeSilenceMs(): number {
    return this.#target?.probeSilenceMs() ?? 0;
  }

  get #isFollower(): boolean {
    return this.#server.replication.role.is === 'follower' && this.finalSnapshot.atMs === undefined;
  }

  /** True on a primary that leaves the backups to a replica. */
  get #delegates(): boolean {
    const { config, engine } = this.#server;
    // Without a change log, the replica may keep the last writes to itself for a long time.
    const isLast = engine.pause.isFrozen && !this.#changeLog.isOn && this.#target?.isShareable;
    return (
      !isLast && config.enumeration('backup-by') === 'replica' && hasBackupReplica(this.#server)
    );
  }

  get mayTakeSnapshot(): boolean {
    if (this.finalSnapshot.isPreparing) return false;
    return !this.#isFollower && this.#settings?.isStored !== false;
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
    if (this.settingsError !== undefined && this.#changeLog.sender === undefined)
      return this.settingsError;
    if (link !== undefined && link.state !== 'connected' && this.finalSnapshot.atMs === undefined) {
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
    if (this.#changeLog.sender?.hasBase === true) this.#changeLog.sender.endComplete();
    else this.#changeLog.sender?.end();
    this.#changeLog.sender = undefined;
    this.#settings = undefined;
    this.#changeLog.continuity.end();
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
    this.finalSnapshot.tick(this.time.snapshotMs);
    if (this.#target === undefined) {
      if (replication.isRaftMember) this.#changeLog.markForReplicas();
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

  /** See (4). */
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
      this.#changeLog.endStream();
      this.#changeLog.continuity.end();
    } else if (lease.phase === 'opening' && !this.mayResume && this.#changeLog.isOn) {
      // A replica's change log goes on meanwhile.
      this.#server.replication.stream.isStamped = true;
      this.#changeLog.continuity.tick(target, this.#changeLog.takeChanged());
    }
    return lease.mayUpload;
  }

  #upload(target: Target): void {
    const { config, engine, replication } = this.#server;
    this.#storeSettings(target);
    const everySeconds = config.integer('backup-changes-every');
    if (this.#resumes(target)) return;
    const hasChanged = this.#changeLog.takeChanged();
    if (this.#isFollower) this.#changeLog.handOverStream(target);
    this.time.tick(hasChanged);
    replication.stream.isStamped = everySeconds > 0;
    this.#starter.listings.noteRoles(backupReplicas(this.#server));
    if (everySeconds > 0)
      this.#changeLog.continuity.tick(target, hasChanged, this.#changeLog.sender?.queuedMs);
    else this.#changeLog.continuity.end();
    if (this.#delegates) {
      if (this.#changeLog.sender === undefined) {
        if (everySeconds > 0 && !this.#isBusy && this.#starter.isListDue(target))
          this.#starter.list(target);
        return;
      }
      // This server should leave the backups to its replica, but is already uploading. It started
      // to upload as a replica, or before it had such a replica. It continues until another server
      // takes over, even if its first snapshot is not stored yet: the replica may already stand by.
      target.handOver(this.#changeLog.sender.id);
    }
    if (hasChanged) target.changed(engine.keyspace.nowMs);
    this.#changeLog.followLink(target);
    this.#changeLog.sender?.tick(everySeconds * 1_000_000);
    if (this.#changeLog.sender?.broken !== undefined)
      this.#changeLog.abandonStream(target, this.#changeLog.sender);
    if (everySeconds === 0) this.#changeLog.endStream();
    if (this.#changeLog.sender !== undefined) target.uploadSlots(this.#changeLog.sender.id);
    if (this.#isBusy || this.snapshotter.isRunning) return;
    if (this.isUnassigned && this.snapshotter.request !== 'waiting') return;
    // A replica that connects to this server's primary finds the history by its replication ID.
    const isUnrecorded = this.#changeLog.sender !== undefined && !target.history.isEntered;
    if (isUnrecorded && this.snapshotter.mayRetry) this.#starter.enter(target);
    else if (target.listedUs !== undefined) this.#starter.startIfDue(target, everySeconds > 0);
    else if (this.snapshotter.mayRetry) this.#starter.list(target);
  }

  /** Returns true while the store is searched for the end of the change log; see (3). */
  #resumes(target: Target): boolean {
    if (!this.mayResume || this.#starter.isListing) return this.mayResume;
    const markMs = this.#changeLog.continuity.fromMs;
    this.mayResume = this.actsAlone && markMs !== undefined;
    if (!this.mayResume || markMs === undefined) return false;
    this.#starter.isListing = true;
    findLogEnd(target, markMs, (end) =>
      this.#server.event(() => {
        this.#starter.isListing = false;
        this.mayResume = false;
        if (end === undefined || target !== this.#target || end.last.atMs > this.time.nowMs) return;
        const { atMs, mark, number, stream } = end.last;
        const pieces = this.#changeLog.continuity.takeAfter(mark);
        if (pieces === undefined) return;
        target.takeOver();
        target.learn(end.stored);
        this.#changeLog.begin(target, stream).resume({ atMs, number }, pieces);
        this.#server.log.write('notice', 'Backup of changes continued from the previous run');
      }),
    );
    return true;
  }

  /** Returns false while the history of the data is unknown. It may replace the target. */
  #knowsHistory(target: Target): boolean {
    const { provenance } = this;
    if (provenance.origin !== undefined) {
      this.#joinHistory(false);
      return true;
    }
    // The changes before RAFT RECOVER belong to the former history.
    if (this.#server.replication.isRaftMember) this.#changeLog.continuity.uploadBuffer(target);
    this.#changeLog.endStream();
    this.#changeLog.markForReplicas();
    const { epoch, question } = provenance;
    if (question === undefined || this.#starter.isListing || !this.snapshotter.mayRetry)
      return false;
    const ended = this.#starter.beginListing(target);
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
      this.#changeLog.endStream();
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

  get #isBusy(): boolean {
    return this.#starter.isListing || this.snapshotter.isVerifying;
  }

  /**
   * Ends the current change file at a mark: a point in the replication stream at which all servers
   * have the same data.
   */
  cutAt(mark: string): void {
    // The marks of a server that a Raft group replicates from do not reach the followers.
    if (this.#server.replication.role.is !== 'leader') this.#changeLog.cut(mark);
  }

  /** Called at start-up, when the data has been loaded. */
  loaded(): void {
    this.lease?.continueHandover();
  }

  /** Recovers recent changes after the server has started from its AOF. */
  recall(): void {
    // The changes of an earlier run belong to that run's history.
    if (this.isOn && this.#changeLog.isOn && this.provenance.mayContinue)
      this.#changeLog.continuity.recall();
    this.#joinHistory(false);
  }

  /**
   * Ends the change stream because the data set changes in a way that the stream does not record,
   * for example through DEBUG RELOAD.
   */
  interrupt(why: string): void {
    if (this.#target !== undefined) this.#changeLog.continuity.uploadBuffer(this.#target);
    if (this.#target !== undefined && this.#changeLog.sender !== undefined) {
      this.#server.log.write('warning', `Backup of changes restarted: ${why}`);
      this.#changeLog.handOverStream(this.#target);
    }
    this.time.forgetMark();
  }

  /** Called at shutdown when writes have stopped. Uploads remaining changes, then calls `done`. */
  finish(done: () => void, earlierMs = 0): void {
    new FinalUpload(this.#server, this, this.#changeLog).run(done, earlierMs);
  }
}
