/**
 * A server's backups: scheduled snapshots, and the change log between them. The change log is
 * uploaded in streams. A stream is a sequence of consecutively numbered files from one server.
 *
 *   listing ──▶ waiting ──▶ writing (a job, as for BGSAVE) ──▶ uploading ──▶ pruning ──▶ waiting
 *                  └──────────────┴─── on failure: retry with exponential backoff
 *
 * (1) Only one backup runs at a time, and none starts while the server writes another snapshot.
 * (2) Whether a backup is due is derived from the stored files, so the schedule survives restarts.
 * (3) A failure is reported in the log and in INFO, and has no other effect on the server.
 */

import { splitOnWhitespace } from '../../base/ascii.ts';
import { backoffAfter, isDue, parseSchedule, type Schedule } from '../../base/cron.ts';
import { pathIn, type RdbFilePlan } from '../../persistence/rdb-file.ts';
import { saveJob, threadPlan } from '../../persistence/save-job.ts';
import { rootsOf, type SnapshotOutcome } from '../../persistence/snapshot-jobs.ts';
import { Failure } from '../../platform/failure.ts';
import { skewMsMax } from './change-buffer.ts';
import { ChangeSender } from './change-sender.ts';
import { Continuity } from './continuity.ts';
import { type BackupActivity, BackupHealth, type BackupRole } from './health.ts';
import type { BackupHost } from './host.ts';
import { isMark, snapshotName } from './names.ts';
import { prune } from './prune.ts';
import { snapshotIdField } from './snapshot-check.ts';
import { accessOf, openStore } from './stores.ts';
import { StreamTime } from './stream-time.ts';
import { noStream, overdueAfterMs, shardDirectory, successorMs, Target } from './target.ts';
import { Verification } from './verification.ts';

interface RunningBackup {
  readonly target: Target;
  readonly path: string;
  readonly startedMs: number;
  readonly startedUs: number;
  readonly stream: string;
  readonly number: number;
  readonly keys: number;
  readonly recipients: string;
}

/** If any of these directives changes, the destination is opened and listed again. */
const placeNames = [
  'backup-to',
  'backup-name',
  'backup-s3-endpoint',
  'backup-s3-region',
  'backup-s3-path-style',
  'backup-s3-addressing-style',
  'backup-s3-storage-class',
  'backup-s3-encryption',
  'backup-s3-role-from',
] as const;
/** A listing older than this is refreshed before a backup, in case another server has made one. */
const freshUsMax = 2_000_000;
/**
 * How often the destination is listed when the change log is on. If several servers share a
 * directory, only one uploads the change log. The others use the listing to check that the uploads
 * continue.
 */
const watchUs = 60_000_000;
/** The listing interval after a listing has shown that the store lacks some changes. */
const watchAgainUs = 10_000_000;
/** The maximum time that shutdown waits for unsent changes. */
const finishMsMax = 10_000;

export class Backups implements BackupActivity {
  /** Undefined while backups are off. */
  health: BackupHealth | undefined;
  snapshotError: string | undefined;
  isPruneOk = true;
  schedule: Schedule | undefined;
  readonly verification: Verification;
  /** The duration and size of the last successful backup. */
  latestSeconds = -1;
  latestBytes = 0;
  readonly time: StreamTime;
  readonly #server: BackupHost;
  #target: Target | undefined;
  #sender: ChangeSender | undefined;
  #running: RunningBackup | undefined;
  /** True while the store is being listed, verified or pruned. */
  #isBusy = false;
  #failures = 0;
  #failedUs = 0;
  /** The state of the latest BGBACKUP. */
  #request: 'none' | 'waiting' | 'running' | 'ok' | 'err' = 'none';
  /** The value of `dirty` at the previous tick. */
  #dirty = 0;
  readonly #continuity: Continuity;
  /**
   * The state of the link to the primary and the number of replicas that make backups, as one
   * string, and the time when that string last changed.
   */
  #roles = '';
  #rolesUs = 0;
  /** The public encryption keys in effect when the last successful snapshot started. */
  #basedRecipients: string;

  constructor(server: BackupHost) {
    this.#server = server;
    this.time = new StreamTime(server);
    this.verification = new Verification(server);
    this.#continuity = new Continuity(server, this.time, (mark) => this.cutAt(mark));
    const { config } = server;
    config.onApply(['backup-recipients'], () => this.#wrongRecipient());
    this.#basedRecipients = this.#recipients;
    config.watch(placeNames, () => this.#aim());
    config.watch(['backup-schedule'], () => {
      this.schedule = parseSchedule(config.text('backup-schedule'));
    });
  }

  /** The start time of the last complete backup, or undefined if there is none. */
  get lastMs(): number | undefined {
    return this.#target?.lastMs;
  }

  get #recipients(): string {
    return this.#server.config.text('backup-recipients');
  }

  get isOn(): boolean {
    return this.#target !== undefined;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** The memory used by buffered recent changes. */
  get keptBytes(): number {
    return this.#continuity.keptBytes;
  }

  get sender(): ChangeSender | undefined {
    return this.#sender;
  }

  get role(): BackupRole {
    const { config, engine } = this.#server;
    if (this.#sender?.hasBase === true) return 'active';
    if (config.enumeration('backup-by') === 'replica' && this.#hasHelp) return 'delegated';
    const waits = config.integer('backup-changes-every') > 0 && this.#sender === undefined;
    return waits && this.#target?.isCovered(engine.keyspace.nowMs) ? 'standby' : 'active';
  }

  get requestStatus(): 'none' | 'pending' | 'ok' | 'err' {
    const request = this.#request;
    return request === 'waiting' || request === 'running' ? 'pending' : request;
  }

  /** Schedules a snapshot that starts after this call, or returns why that is not possible. */
  requestSnapshot(): string | undefined {
    const refusal = this.#refusal();
    if (refusal === undefined) this.#request = 'waiting';
    return refusal;
  }

  #refusal(): string | undefined {
    const { link } = this.#server.replication;
    if (!this.isOn) return 'Backups are not enabled: backup-to is not set';
    if (link !== undefined && link.state !== 'connected') {
      return 'The replica has no link to its primary, so its data may be out of date';
    }
    // Only the server that makes the backups (role `active`) may take a snapshot. Restores start
    // from the latest snapshot, and another server's change log would not continue from a snapshot
    // taken here.
    if (this.role === 'active') return undefined;
    return 'Another server makes these backups. Use the one whose backup_role is active';
  }

  #wrongRecipient(): string | undefined {
    const recipients = splitOnWhitespace(this.#recipients);
    const encryptor = this.#server.platform.encryption?.encrypt(recipients);
    return encryptor instanceof Failure ? encryptor.message : undefined;
  }

  /** Switches to the configured destination, or turns backups off. */
  #aim(): void {
    const { config, platform, replication } = this.#server;
    const to = config.text('backup-to');
    const wasOn = this.isOn;
    replication.stream.isStamped = false;
    // The old destination still gets the changes up to now.
    if (this.#sender?.hasBase === true) this.#sender.endComplete();
    else this.#sender?.end();
    this.#sender = undefined;
    this.#continuity.end();
    this.#failures = 0;
    const open = (): Target =>
      new Target(
        this.#server,
        openStore(platform, to, accessOf(config)),
        config.text('backup-name'),
      );
    this.#target = to === '' ? undefined : open();
    this.health = this.#target && new BackupHealth(this.#server, this, this.#target);
    if (this.requestStatus === 'pending') this.#request = 'err';
    // A primary makes the backups itself unless a replica announces that it makes them. That
    // announcement is part of the replica's handshake.
    if (this.isOn !== wasOn) replication.link?.repeatHandshake();
  }

  tick(): void {
    const { cluster, config, engine, replication } = this.#server;
    this.health?.tick();
    if (this.#request === 'waiting' && this.#refusal() !== undefined) this.#request = 'err';
    if (this.#target === undefined || engine.isLoading || !replication.hasData) return;
    // A cluster node may have moved to another shard, which has a different backup directory.
    const hasMoved = cluster !== undefined && config.text('backup-name') === '';
    if (hasMoved && this.#target.directory !== shardDirectory(this.#server)) this.#aim();
    const target = this.#target;
    const everySeconds = config.integer('backup-changes-every');
    const hasChanged = engine.stats.dirty > this.#dirty;
    this.#dirty = engine.stats.dirty;
    this.time.tick(hasChanged);
    replication.stream.isStamped = everySeconds > 0;
    this.#followRoles();
    if (everySeconds > 0) this.#continuity.tick(target, everySeconds, hasChanged);
    else this.#continuity.end();
    if (config.enumeration('backup-by') === 'replica' && this.#hasHelp) {
      if (this.#sender?.hasBase !== true) {
        this.#endStream();
        if (everySeconds > 0 && !this.#isBusy && this.#isListDue(target)) this.#list(target);
        return;
      }
      // This server should leave the backups to its replica, but is already uploading. It started
      // to upload as a replica, or before it had such a replica. It continues until another server
      // takes over.
      target.handOver(this.#sender.id);
    }
    if (hasChanged) target.changed(engine.keyspace.nowMs);
    this.#followLink(target);
    this.#sender?.tick(everySeconds * 1_000_000);
    if (this.#sender?.broken !== undefined) this.#giveUp(target, this.#sender);
    if (everySeconds === 0) this.#endStream();
    if (this.#sender !== undefined) target.uploadSlots(this.#sender.id);
    if (this.#isBusy || this.isRunning) return;
    if (target.listedUs !== undefined) this.#check(target, everySeconds > 0);
    else if (this.#mayTry()) this.#list(target);
  }

  /** Records the time when the link state or the number of replicas that make backups changes. */
  #followRoles(): void {
    const { engine, replication } = this.#server;
    const roles = `${replication.link?.state} ${this.#helpers}`;
    if (roles !== this.#roles) this.#rolesUs = engine.monotonicUs();
    this.#roles = roles;
  }

  /**
   * Ends the current change file at a mark: a point in the replication stream at which all servers
   * have the same data.
   */
  cutAt(mark: string): void {
    if (!isMark(mark) || !this.isOn || this.#server.config.integer('backup-changes-every') === 0)
      return;
    this.#sender?.cutAt(mark);
    this.#continuity.cutAt(mark);
  }

  /** Recovers recent changes after the server has started from its AOF. */
  recall(): void {
    const isContinuous = this.#server.config.integer('backup-changes-every') > 0;
    if (this.isOn && isContinuous) this.#continuity.recall();
  }

  /**
   * Pauses the change stream while this replica is disconnected from its primary, and starts a new
   * stream on reconnection. If the old stream continued, changes made during the disconnection
   * would be timestamped when they arrive, which is later than they were made.
   */
  #followLink(target: Target): void {
    const { isReplica, link } = this.#server.replication;
    if (this.#sender === undefined || (this.time.hasMark && !this.#sender.isHeld)) return;
    if (isReplica && link?.state !== 'connected') this.#sender.hold();
    else if (!isReplica) this.#sender.isHeld = false;
    else if (this.#sender.isHeld) {
      this.#server.log.write('notice', 'Backup of changes restarted: the primary was unreachable');
      this.#leaveStream(target);
    }
  }

  /** True on a primary that has a replica which makes backups. */
  get #hasHelp(): boolean {
    return !this.#server.replication.isReplica && this.#helpers > 0;
  }

  /** The number of replicas that make backups. */
  get #helpers(): number {
    let count = 0;
    for (const { isLoaded, preferences } of this.#server.replication.replicas.all()) {
      if (isLoaded && preferences.makesBackups) count++;
    }
    return count;
  }

  /** Starts a backup if one is due. */
  #check(target: Target, isContinuous: boolean): void {
    const { engine, log, platform, replication, saving, snapshots } = this.#server;
    const { nowMs } = engine.keyspace;
    // A replica that has just started may still be empty, and must not back up that state.
    if (replication.isReplica && replication.link?.state !== 'connected') return;
    if (this.schedule === undefined || saving.isRunning || snapshots.running !== undefined) return;
    // Writes are paused, for example before a shutdown.
    if (engine.pause.holds(nowMs)) return;
    // A clock that was set back must not delay the next backup by the same amount.
    if (target.lastMs !== undefined && target.lastMs > nowMs) target.lastMs = nowMs;
    const nowUs = engine.monotonicUs();
    const ageUs = nowUs - (target.listedUs ?? 0);
    if (isContinuous && this.#isListDue(target)) {
      this.#list(target);
      return;
    }
    if (isContinuous && target.isCovered(nowMs, this.#sender?.id)) {
      if (this.#sender !== undefined) {
        log.write('notice', 'Another server uploads the change log for this data set');
      }
      this.#leaveStream(target);
      return;
    }
    // This server asked for a successor, but none took over and no replica makes backups now. End
    // the stream that was offered for handover, so that a new stream starts.
    if (this.#sender !== undefined && target.isLeaving(this.#sender.id) && !this.#hasHelp) {
      this.#leaveStream(target);
    }
    const needsStream = isContinuous && this.#sender === undefined;
    // When the encryption keys change, change files are encrypted to the new keys at once. A user
    // who has only the new keys also needs a snapshot that is encrypted to them, so a change of
    // keys makes a snapshot due.
    const hasNewKeys = this.#recipients !== this.#basedRecipients;
    const isRequested = this.#request === 'waiting';
    const times = {
      lastMs: needsStream || hasNewKeys || isRequested ? undefined : target.lastMs,
      failures: isRequested ? 0 : this.#failures,
      failedUs: this.#failedUs,
      nowMs,
      nowUs,
    };
    const offsetMs = (atMs: number): number => platform.clock.utcOffsetMs(atMs);
    if (!isDue(this.schedule, times, offsetMs)) return;
    if (ageUs > freshUsMax) this.#list(target);
    else this.#begin(target, isContinuous);
  }

  /** Returns true if the store should be listed to see what other servers have uploaded. */
  #isListDue(target: Target): boolean {
    const { engine } = this.#server;
    if (target.listedUs === undefined) return this.#mayTry();
    const nowUs = engine.monotonicUs();
    if (nowUs - target.listedUs > (this.#continuity.wasMissing ? watchAgainUs : watchUs))
      return true;
    // After a role change, the uploading server may be gone. List the destination again when enough
    // time has passed for a successor's files to appear.
    const everySeconds = this.#server.config.integer('backup-changes-every');
    const shownUs = this.#rolesUs + (overdueAfterMs(everySeconds) + successorMs) * 1000;
    if (nowUs > shownUs && target.listedUs <= shownUs) return true;
    return target.isInDoubt(engine.keyspace.nowMs, this.#sender?.id);
  }

  #mayTry(): boolean {
    const nowUs = this.#server.engine.monotonicUs();
    if (this.#failures === 0 || this.#request === 'waiting') return true;
    return nowUs - this.#failedUs >= backoffAfter(this.#failures) * 1000;
  }

  /** Lists the stored files of this server and of others that share its directory. */
  #list(target: Target): void {
    this.#isBusy = true;
    const wantedMs = this.#continuity.fromMs ?? Number.POSITIVE_INFINITY;
    target.list(wantedMs - skewMsMax, (failed) =>
      this.#server.event(() => {
        this.#isBusy = false;
        if (failed === undefined || target !== this.#target) return;
        if (this.#request === 'waiting') this.#request = 'err';
        this.#failed(failed.message);
      }),
    );
  }

  // Snapshots.

  #begin(target: Target, isContinuous: boolean): void {
    const { engine, platform, snapshots } = this.#server;
    const { directory, store } = target;
    const { nowMs } = engine.keyspace;
    if (this.#request === 'waiting') this.#request = 'running';
    const staging = store.stagingDirectory(directory) ?? platform.host.currentDirectory();
    // The temporary file has a fixed name, so that crashes leave at most one such file behind.
    const { temporaryName: temporary } = target;
    // Start the change log in the same event as the snapshot, so that no change is missed.
    if (isContinuous) this.#sender ??= this.#newSender(target);
    const running: RunningBackup = {
      target,
      path: pathIn(staging, temporary),
      // The snapshot's timestamp must not be earlier than the changes that it contains.
      startedMs: Math.max(nowMs, this.time.nowMs),
      startedUs: engine.monotonicUs(),
      stream: this.#sender?.id ?? noStream,
      number: this.#sender?.cut() ?? 0,
      keys: engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0),
      recipients: this.#recipients,
    };
    target.uploadSlots(running.stream);
    const plan = this.#plan(staging, temporary, running.startedMs);
    const failed = snapshots.run('backup', {
      kind: saveJob,
      data: ({ freezeAuxiliary, keyDelay, memory, progress }) => ({
        auxiliary: freezeAuxiliary(),
        keyDelay,
        memory,
        progress,
        plan: threadPlan(plan),
      }),
      done: (outcome) => this.#written(running, outcome),
    });
    if (failed === undefined) {
      this.#running = running;
      this.#server.log.write('notice', 'Backup started');
    } else {
      this.#failed(failed.message);
    }
  }

  #newSender(target: Target): ChangeSender {
    const { directory, store } = target;
    const { time } = this;
    return new ChangeSender({
      server: this.#server,
      time,
      store,
      directory,
      id: target.newStream(),
    });
  }

  #plan(directory: string, temporary: string, atMs: number): RdbFilePlan {
    const { config, engine } = this.#server;
    const format = this.#server.snapshotFormat();
    return {
      directory,
      temporary,
      target: temporary,
      databases: rootsOf(engine.keyspace),
      format: { ...format, aux: [snapshotIdField({ atMs }), ...format.aux] },
      syncsOften: config.bool('rdb-save-incremental-fsync'),
    };
  }

  #written(running: RunningBackup, outcome: SnapshotOutcome): void {
    const { disk } = this.#server.platform;
    const { path, target } = running;
    const error = outcome.is === 'done' ? outcome.reports[0] : outcome.is;
    if (error !== undefined || target !== this.#target) {
      disk.unlinkNow(path);
      this.#running = undefined;
      if (target !== this.#target) return;
      if (outcome.is === 'cancelled') {
        if (this.#request === 'running') this.#request = 'waiting';
        if (this.#sender?.hasBase === false) this.#endStream();
        return;
      }
      this.#failed(outcome.is === 'failed' ? outcome.why : String(error));
      return;
    }
    const stat = disk.statNow(path);
    const sizeBytes = stat instanceof Failure ? 0 : stat.sizeBytes;
    const { keys, number, startedMs: atMs, stream } = running;
    const name = snapshotName({ atMs, stream, number, keys });
    target.store.putFile(target.directory, name, path, (failed) =>
      this.#server.event(() => this.#sent(running, sizeBytes, failed)),
    );
  }

  #sent(running: RunningBackup, sizeBytes: number, failed: Failure | undefined): void {
    this.#running = undefined;
    if (running.target !== this.#target) return;
    if (failed !== undefined) {
      this.#failed(failed.message);
      return;
    }
    if (!this.verification.isWanted(running.recipients !== '' || this.#recipients !== '')) {
      this.#good(running, sizeBytes);
      return;
    }
    const { directory, store } = running.target;
    const name = snapshotName({ ...running, atMs: running.startedMs });
    this.#isBusy = true;
    this.verification.run({ store, directory, name, sizeBytes }, running.startedMs, (wrong) =>
      this.#server.event(() => {
        this.#isBusy = false;
        if (running.target !== this.#target) return;
        if (wrong === undefined) this.#good(running, sizeBytes);
        else this.#failed(wrong.message);
      }),
    );
  }

  #good(running: RunningBackup, sizeBytes: number): void {
    const { engine, log } = this.#server;
    if (this.#sender?.id === running.stream) this.#sender.hasBase = true;
    this.#failures = 0;
    this.snapshotError = undefined;
    if (this.#request === 'running') this.#request = 'ok';
    this.#basedRecipients = running.recipients;
    running.target.lastMs = running.startedMs;
    running.target.markSafe(running.startedMs);
    this.latestBytes = sizeBytes;
    this.latestSeconds = Math.floor((engine.monotonicUs() - running.startedUs) / 1_000_000);
    log.write('notice', `Backup done: ${running.keys} keys, ${sizeBytes} bytes`);
    this.#prune(running.target);
  }

  #failed(why: string): void {
    this.#failures++;
    this.#failedUs = this.#server.engine.monotonicUs();
    this.snapshotError = why;
    if (this.#request === 'running') this.#request = 'err';
    // Changes are useless without a preceding snapshot.
    if (this.#sender?.hasBase === false) this.#endStream();
    this.#server.log.write('warning', `Backup failed: ${why}`);
  }

  #prune(target: Target): void {
    this.#isBusy = true;
    prune(this.#server, target, (failed) => {
      this.#isBusy = false;
      this.isPruneOk = failed === undefined;
      if (failed === undefined) return;
      this.#server.log.write('warning', `Old backups could not be removed: ${failed.message}`);
    });
  }

  // Ending the change stream.

  /**
   * Ends the change stream because the data set changes in a way that the stream does not record,
   * for example through DEBUG RELOAD.
   */
  interrupt(why: string): void {
    if (this.#target !== undefined) this.#continuity.rescue(this.#target);
    if (this.#target === undefined || this.#sender === undefined) return;
    this.#server.log.write('warning', `Backup of changes restarted: ${why}`);
    this.#leaveStream(this.#target);
  }

  /** Abandons a broken stream and its unsent changes. */
  #giveUp(target: Target, { broken, id }: ChangeSender): void {
    this.#continuity.rescue(target);
    this.#server.log.write('warning', `Backup of changes restarted: ${broken}`);
    target.handOver(id);
    this.#endStream();
  }

  /** Ends the stream and stores a handover file, so that another server can take over at once. */
  #leaveStream(target: Target): void {
    if (this.#sender === undefined) return;
    target.handOver(this.#sender.id);
    this.#sender.endComplete();
    this.#sender = undefined;
  }

  #endStream(): void {
    this.#sender?.end();
    this.#sender = undefined;
  }

  /** Called at shutdown when writes have stopped. Uploads remaining changes, then calls `done`. */
  finish(done: () => void): void {
    const { platform, snapshots } = this.#server;
    if (snapshots.running === 'backup') snapshots.cancel();
    let isOver = false;
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      limit.cancel();
      this.#server.event(done);
    };
    const limit = platform.clock.after(finishMsMax, end);
    const target = this.#target;
    const isContinuous = this.#server.config.integer('backup-changes-every') > 0;
    const sendsRest = (): boolean =>
      target !== undefined && isContinuous && this.#continuity.finish(target, end);
    const sent = (): void => {
      let isMore = false;
      this.#server.event(() => {
        isMore = sendsRest();
      });
      if (!isMore) end();
    };
    if (this.#sender?.finish(sent) === true || sendsRest()) return;
    limit.cancel();
    done();
  }
}
