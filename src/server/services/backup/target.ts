/**
 * This server's backup directory, and what is known of other servers' uploads to it. The servers of
 * a cluster shard share one directory. Outside a cluster, a primary and its replicas can be
 * configured to share one. A server uploads its changes as a stream: a sequence of consecutively
 * numbered files with the same stream ID in their names.
 *
 * (1) One server uploads changes; the others see its files and stand by. If two servers start at
 *     once, the one with the lower stream ID continues.
 * (2) A server that should stop uploading asks for a successor. An example is a promoted replica
 *     when `backup-by` is `replica`. The server continues to upload until the successor has stored
 *     a snapshot, so that there is no gap.
 * (3) A stream ID starts with digits that identify its server. Otherwise a restarted server would
 *     mistake its own earlier files for those of another server, and would stand by.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { dayMs } from '../../../common/base/calendar.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import { slotRangesText } from '../../../topologies/cluster/slot-migration/slot-ranges.ts';
import { backupFiles } from './catalog.ts';
import { skewMsMax } from './change-log/change-buffer.ts';
import { defaultName, hostAndPort, shardDirectory } from './default-name.ts';
import { Audit } from './history/audit.ts';
import { Membership, writerDigits } from './history/membership.ts';
import { shardOf } from './history/records.ts';
import type { BackupHost } from './host.ts';
import { changesUpTo, hasSnapshot, listBack, listSome, nameFrom } from './listing.ts';
import { type BackupFile, type ChangesFile, handoverName, slotsName, timeOfName } from './names.ts';
import { Pruner } from './pruning/pruner.ts';
import { nameLine } from './segment.ts';
import type { BackupStore, StoredFile } from './store.ts';
import { Lease, type Uploader } from './writer/lease.ts';
import { Signals } from './writer/signals.ts';

/**
 * An idle server uploads a file once a minute. A stream with no new file for 2 minutes counts as
 * ended.
 */
const silentMsMax = 120_000;
/** A change is overdue after `lateIntervals` upload intervals plus this margin. */
const lateMs = 5000;
const lateIntervals = 3;
/** The listing interval while waiting for a successor. */
export const successorMs = 5000;
/**
 * The maximum number of stream IDs to remember. Every server restart adds a stream, and only recent
 * streams matter.
 */
const streamsMax = 1000;
const probeAfterMs = 2000;
const streamStepMs = 100;
const streamDigits = 8;
export const noStream = '0'.repeat(streamDigits);
/** Follows the writer's digits in a snapshot that has no change log. */
const noCounter = noStream.slice(writerDigits);
const noUploader = { name: '', stream: '', atMs: Number.NEGATIVE_INFINITY };

export class Target {
  readonly store: BackupStore;
  readonly directory: string;
  readonly pruner: Pruner;
  readonly history: Membership;
  readonly signals: Signals;
  readonly lease: Lease;
  readonly audit: Audit;
  /** The monotonic time of the last listing, or undefined before the first. */
  listedUs: number | undefined;
  /** When the last successful listing began. It may lack the files that were stored since. */
  listedMs = 0;
  /** The start time of the latest snapshot. */
  lastMs: number | undefined;
  /** The time of the newest data that is known to be restorable from here. */
  safeMs: number | undefined;
  /** True if other servers might use this directory. False if it has this server's default name. */
  readonly isShareable: boolean;
  /**
   * The change files found by the last listing. The `Continuity` class compares them with this
   * server's recent changes to find gaps in the backup, and resets this field to undefined.
   */
  listedChanges: readonly ChangesFile[] | undefined;
  readonly #server: BackupHost;
  #surveyedUs: number;
  #isSurveying = false;
  #isProbing = false;
  /**
   * The streams that have a snapshot. Unlike `#withSnapshot`, this set includes the streams found
   * by `survey`, whose results must not affect which server uploads changes.
   */
  readonly #restorable = new Set<string>();
  /** The latest file seen from another server that uploads changes. */
  #otherUploader = noUploader;
  /** True if that server has uploaded another file since it was first seen. */
  #hasOtherAdvanced = false;
  /** The time of the first local change since we last saw a new file from that server. */
  #unsentMs: number | undefined;
  /** The time of the latest local change. */
  #changedMs = Number.NEGATIVE_INFINITY;
  /** The streams whose servers ask for a successor. */
  readonly #handedOver = new Set<string>();
  readonly #withSnapshot = new Set<string>();
  /** The streams of this server's earlier runs, which may have had another host name. */
  readonly #ended = new Set<string>();
  readonly #uploader: Uploader;
  #streamCounter = 0;
  #isTakenOver = false;
  /** The epoch and slots that were last uploaded. */
  #slots = '';

  constructor(server: BackupHost, store: BackupStore, uploader: Uploader) {
    const { cluster, config, engine } = server;
    const name = config.text('backup-name');
    this.#server = server;
    this.#uploader = uploader;
    this.store = store;
    this.isShareable = name !== '' || config.bool('cluster-enabled') || server.engine.mode.isRaft;
    const own = this.isShareable ? hostAndPort(server) : defaultName(server);
    this.directory = sharedDirectory(server, name) || own;
    const where = { store, directory: this.directory };
    this.history = new Membership(server, where, `${own} ${cluster?.cluster.myself.id ?? ''}`);
    this.signals = new Signals(server, () => {
      const shard = shardOf(this.history.group);
      return { store, directory: `${this.directory}/.writers${shard ? `-${shard}` : ''}` };
    });
    this.lease = new Lease(server, uploader, this);
    this.audit = new Audit(server, this);
    this.pruner = new Pruner(where, this.history);
    this.#surveyedUs = engine.monotonicUs();
  }

  /** Returns a new stream ID. This server does not repeat an ID within an hour. */
  newStream(): string {
    const now = Math.floor(this.#server.engine.keyspace.nowMs / streamStepMs);
    this.#streamCounter = Math.max(this.#streamCounter + 1, now);
    const digits = noCounter.length;
    const counter = this.#streamCounter.toString(16).slice(-digits).padStart(digits, '0');
    return counter === noCounter ? this.newStream() : this.history.writer + counter;
  }

  /** The stream ID of this server's snapshots while it has no change log. */
  get idleStream(): string {
    return this.history.writer + noCounter;
  }

  /**
   * Lists the directory. After the first call, it lists only new files and files since `wantedMs`.
   * If such a later listing fails, the earlier results stay in effect.
   */
  list(wantedMs: number, ownStream: string | undefined, done: Done<undefined>): void {
    const { engine } = this.#server;
    const isFirst = this.listedUs === undefined;
    // If uploading of changes is enabled, the server always starts with a new snapshot, so it does
    // not need the full listing.
    const isImmediate = isFirst && this.#server.config.integer('backup-changes-every') > 0;
    const beganMs = engine.keyspace.nowMs;
    const recentMs = Math.min(wantedMs, beganMs - silentMsMax);
    const listed: Done<readonly StoredFile[]> = (stored) => {
      if (stored instanceof Failure) {
        if (!isFirst) this.listedUs = engine.monotonicUs();
        done(isFirst ? stored : undefined);
        return;
      }
      this.learn(stored, beganMs);
      // Remove the remains of interrupted uploads, unless another server might be uploading. Those
      // of another history must be a day old. A failure is ignored, because not every store can
      // list incomplete uploads and no backup depends on the cleanup.
      if (isFirst && !this.isCovered(engine.keyspace.nowMs))
        this.store.tidy(
          this.directory,
          (name) => this.history.owns(name) || (timeOfName(name) ?? beganMs) < beganMs - dayMs,
          () => done(undefined),
        );
      else done(undefined);
    };
    // The server that makes the backups knows its snapshots, unless it waits for a successor's.
    const isActive = ownStream !== undefined && !this.#handedOver.has(ownStream);
    if (isImmediate || isActive) listSome(this, { after: nameFrom(recentMs) }, listed);
    else this.#listSince(recentMs, listed);
  }

  /**
   * Lists all files since `recentMs`, and what shows how far the backup reaches. A snapshot is
   * dated by its start, so a new one can appear anywhere after the latest that is known.
   */
  #listSince(recentMs: number, done: Done<readonly StoredFile[]>): void {
    const except = changesUpTo(Math.min(recentMs, this.safeMs ?? 0));
    if (this.lastMs === undefined)
      listBack(this, { fromMs: recentMs, except, isEnough: hasSnapshot }, done);
    else listSome(this, { after: nameFrom(Math.min(this.lastMs, recentMs)), except }, done);
  }

  learn(stored: readonly StoredFile[], beganMs = this.#server.engine.keyspace.nowMs): void {
    const files = backupFiles(stored);
    this.#noteSafe(files);
    this.listedChanges = files.filter((file) => file.is === 'changes');
    const { engine } = this.#server;
    if (this.listedUs === undefined && this.#uploader.provenance.tokens !== undefined)
      for (const { stream } of files) remember(this.#ended, stream);
    this.listedUs = engine.monotonicUs();
    this.listedMs = beganMs;
    this.lastMs = files.findLast(({ is }) => is === 'snapshot')?.atMs ?? this.lastMs;
    for (const { is, stream } of files) {
      if (is === 'handover') remember(this.#handedOver, stream);
      if (is === 'snapshot') remember(this.#withSnapshot, stream);
    }
    const isOther = (stream: string): boolean =>
      !this.#isTakenOver &&
      !stream.endsWith(noCounter) &&
      !this.history.isOwn(stream) &&
      !this.#ended.has(stream) &&
      !this.#handedOver.has(stream);
    const other = files.findLast(({ stream }) => isOther(stream));
    if (other?.name === this.#otherUploader.name) return;
    if (other === undefined && !this.#handedOver.has(this.#otherUploader.stream)) return;
    this.#hasOtherAdvanced = other !== undefined && other.stream === this.#otherUploader.stream;
    this.#otherUploader = other ?? noUploader;
    // A file that we see for the first time may be old, because the other server may have died
    // after uploading it. If local changes are much newer than the file, treat them as having
    // waited for upload since the file's time.
    const everySeconds = this.#server.config.integer('backup-changes-every');
    const isLate = this.#changedMs > this.#otherUploader.atMs + overdueAfterMs(everySeconds);
    this.#unsentMs = isLate ? this.#otherUploader.atMs : undefined;
  }

  /**
   * Lists the directory and updates `safeMs` with the uploads of other servers, unless the last
   * listing was within `periodMs`. A failed listing needs no report, because it shows as a growing
   * age of the restorable data.
   */
  survey(periodMs: number): void {
    const nowUs = this.#server.engine.monotonicUs();
    const lastUs = Math.max(this.#surveyedUs, this.listedUs ?? 0);
    if (this.#isSurveying || nowUs - lastUs < periodMs * 1000) return;
    this.#surveyedUs = nowUs;
    this.#isSurveying = true;
    const listed: Done<readonly StoredFile[]> = (stored) => {
      this.#isSurveying = false;
      if (stored instanceof Failure) return;
      const files = backupFiles(stored);
      this.#noteSafe(files);
      this.lastMs = files.findLast(({ is }) => is === 'snapshot')?.atMs ?? this.lastMs;
    };
    this.#listSince(this.#server.engine.keyspace.nowMs, listed);
  }

  /**
   * Returns the store's `silentMs`, for a caller that polls it before giving up. A long upload is
   * silent too, so this reads a file that does not exist: even a refusal ends the silence.
   */
  probeSilenceMs(): number {
    const { directory, store } = this;
    if (store.silentMs >= probeAfterMs && !this.#isProbing) {
      this.#isProbing = true;
      store.readAt(
        directory,
        `probe-${this.#server.engine.keyspace.nowMs}`,
        { at: 0, bytesMax: 1 },
        () => {
          this.#isProbing = false;
        },
      );
    }
    return store.silentMs;
  }

  /**
   * Advances `safeMs` to the newest restorable file. A change file counts only if its stream has a
   * snapshot.
   */
  #noteSafe(files: readonly BackupFile[]): void {
    const snapshot = files.findLast(({ is }) => is === 'snapshot');
    if (snapshot !== undefined) this.audit.found(snapshot);
    for (const { atMs, is, stream } of files) {
      if (is === 'snapshot') remember(this.#restorable, stream);
      if (is === 'snapshot' || (is === 'changes' && this.#restorable.has(stream)))
        this.advanceSafeTime(atMs);
    }
  }

  advanceSafeTime(atMs: number): void {
    // After the clock is set back, a `safeMs` in the future would hide failures until that time.
    const limitMs = this.#server.engine.keyspace.nowMs + skewMsMax;
    const known = this.safeMs ?? Number.POSITIVE_INFINITY;
    if (atMs > 0 && atMs <= limitMs && (atMs > known || known > limitMs)) this.safeMs = atMs;
  }

  /**
   * Records that the local data has changed. The server that uploads the change log should receive
   * the same change and upload it.
   */
  changed(nowMs: number): void {
    this.#unsentMs ??= nowMs;
    this.#changedMs = nowMs;
  }

  /**
   * Returns true if a listing is due, because the other server's upload is late or this server is
   * waiting for a successor.
   */
  isInDoubt(nowMs: number, stream: string | undefined): boolean {
    const isHandedOver = stream !== undefined && this.#handedOver.has(stream);
    if (isHandedOver && nowMs - this.listedMs > successorMs) return true;
    const dueMs = this.#dueMs;
    return nowMs > dueMs && this.listedMs <= dueMs;
  }

  /**
   * The time by which the other server should have uploaded the changes that this server has seen.
   */
  get #dueMs(): number {
    const everySeconds = this.#server.config.integer('backup-changes-every');
    return (this.#unsentMs ?? Number.POSITIVE_INFINITY) + overdueAfterMs(everySeconds);
  }

  /**
   * Returns true if another server is uploading changes. If this server is uploading too, `stream`
   * is its own stream ID, and the other server counts only once it has been seen to make progress.
   */
  isCovered(nowMs: number, stream?: string): boolean {
    const { atMs, stream: other } = this.#otherUploader;
    if (atMs <= nowMs - silentMsMax || this.listedMs > this.#dueMs) return false;
    if (stream === undefined) return true;
    if (!this.#hasOtherAdvanced) return false;
    return this.#handedOver.has(stream) ? this.#withSnapshot.has(other) : other < stream;
  }

  /** From now on, this server does not stand by for any other. */
  takeOver(): void {
    this.#isTakenOver = true;
    this.#otherUploader = noUploader;
  }

  isHandedOver(stream: string): boolean {
    return this.#handedOver.has(stream);
  }

  /** Asks for a successor by storing a handover file; see (2). */
  handOver(stream: string): void {
    if (this.#handedOver.has(stream)) return;
    remember(this.#handedOver, stream);
    const name = handoverName({ atMs: this.#server.engine.keyspace.nowMs, stream });
    this.store.put(this.directory, name, new Uint8Array(0), (failed) => {
      // The next tick tries again.
      if (failed !== undefined) this.#handedOver.delete(stream);
    });
  }

  /** In a cluster, uploads the shard's slots and epoch if they have changed. */
  uploadSlots(stream: string): void {
    const { cluster, engine } = this.#server;
    if (cluster === undefined) return;
    const { myself } = cluster.cluster;
    const { configEpoch: number, slots } = myself.primary ?? myself;
    const text = `${slotRangesText(slots.ranges())}\n`;
    const claim = `${number} ${text}`;
    if (claim === this.#slots) return;
    this.#slots = claim;
    const name = slotsName({ atMs: engine.keyspace.nowMs, stream, number });
    this.store.put(this.directory, name, latin1Bytes(text + nameLine(name)), (failed) => {
      // The next tick tries again.
      if (failed !== undefined) this.#slots = '';
    });
  }
}

function remember(streams: Set<string>, stream: string): void {
  streams.delete(stream);
  streams.add(stream);
  const [oldest] = streams;
  if (streams.size > streamsMax) streams.delete(oldest);
}

/** Returns the time in milliseconds after which a change that is not stored is overdue. */
export function overdueAfterMs(everySeconds: number): number {
  return lateIntervals * everySeconds * 1000 + lateMs;
}

/** Returns the directory that this server shares with others, or an empty string. */
export function sharedDirectory(server: BackupHost, name: string): string {
  const { cluster, replication, shard } = server;
  if (name !== '') return name + (shard?.backup.nameSuffix ?? '');
  if (server.engine.mode.isRaft) return `raft-${replication.id.slice(0, 12)}`;
  return cluster === undefined ? '' : shardDirectory(cluster.cluster.myself);
}
