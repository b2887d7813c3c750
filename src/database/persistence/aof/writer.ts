/**
 * Writes the changes that are buffered in a `FeedStream` to the incremental AOF file, and syncs the
 * file according to `appendfsync`.
 *
 *   always     one write and one fsync per event loop turn; the turn's replies are sent afterwards
 *   everysec   one write per turn, before its replies; one background fsync per second
 *   no         one write per turn; the operating system decides when to sync
 *
 * A write does not wait for a running fsync of its own file. It is postponed, for up to 2 seconds,
 * only while the previous incremental file is being synced. Otherwise a crash could leave the new
 * data on disk while older data in the previous file is lost. Its reply waits (`fsync-policy.ts`).
 * Between `pause` and `resume`, a write is postponed too, because it has no file yet. After the
 * same time, or at `pausedBytesMax`, the thread blocks until it has one, which stops further
 * writes.
 *
 * The file contains only complete commands and transactions, except after a short write that could
 * not be undone.
 *
 * After a failed fsync the kernel may have dropped the dirty pages, and later fsyncs do not report
 * the loss. Data written before the failure therefore counts as synced only once a new base file
 * contains it.
 *
 * Intervals use the monotonic clock, because the wall clock can go backwards.
 *
 * (1) With `always`, no client sees an acknowledgement or value that is not on disk, and the
 *     process exits if a write or fsync fails. With the other policies, such a failure makes the
 *     server refuse write commands until the disk recovers, and no buffered change is dropped.
 */
import { assert } from '../../../common/base/assert.ts';
import type { File } from '../../../common/platform/disk.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import type { Config } from '../../engine/config/config.ts';
import type { Choice } from '../../engine/config/directives/table.ts';
import type { EngineLog } from '../../engine/engine.ts';
import type { FeedStream, StreamClock } from '../../engine/feed.ts';
import type { LatencyMonitor } from '../../engine/stats/latency-monitor.ts';

/** What the writer needs from the server. */
export interface WriterHost {
  readonly config: Config;
  readonly log: EngineLog;
  readonly latency: LatencyMonitor;
  /** The cached current time, as the commands that are running see it. */
  readonly time: StreamClock;
  readonly monotonicUs: () => number;
  /** Sleeps before a write if DEBUG AOF-FLUSH-SLEEP has set a delay. */
  stallBeforeWrite(): void;
  /** Returns true if a snapshot is being written. */
  isSaving(): boolean;
  exit(code: number): void;
  /** Called when `problem` changes. */
  problemChanged(): void;
  /** Called when an fsync has finished and a postponed write can proceed. */
  mayWrite(): void;
  /** Called when more of the AOF is on disk, so that waiting clients can resume. */
  synced(): void;
  /** Returns the replication offset that the data set has reached. */
  replicationOffset(): number;
}

const postponedSecondsMax = 2;
const pausedBytesMax = 16 * 1024 * 1024;
const secondsBetweenErrors = 30;
const never = -1;
/** A position in the AOF, counted across all files, and the matching replication offset. */
interface LogPosition {
  readonly at: number;
  readonly offset: number;
}

/** An fsync that covers everything written up to `position`. */
interface Sync {
  readonly position: LogPosition;
  state: 'running' | 'good' | 'failed';
}

/** Maximum size of one write system call. */
const writeBytesMax = 1024 * 1024 * 1024;

export class LogWriter {
  /** Number of postponed writes that went ahead because an fsync took too long. */
  delayedSyncs = 0;
  /** Size of the current incremental file. */
  fileBytes = 0;
  /** Total size of all AOF files. */
  logBytes = 0;
  /** Number of background fsyncs in progress. */
  pendingSyncs = 0;
  /** True if no client may see a change that is not in the file, whatever the policy. */
  isStrict = false;
  /** True if the fsync of `always` must not block the thread. Replies then wait for `safeAt`. */
  syncsInBackground = false;
  /** Why the last blocking fsync failed, if it did. */
  unsynced: Failure | undefined;
  /**
   * Asked before each write. `isPromised` is true if replies guarantee that it is in the file. It
   * calls `abandon` before it returns false.
   */
  isOurs: (isPromised: boolean) => boolean = () => true;
  /** Called if a write cannot wait for `resume`. It calls `resume` before it returns. */
  hurry: () => void = () => {};
  /** Called when the first `count` buffered bytes are in the file. */
  written: (count: number) => void = () => {};
  readonly #host: WriterHost;
  readonly #stream: FeedStream;
  /** The files that have ended and are still being synced. They stay open until then. */
  readonly #endings: File[] = [];
  #file: File | undefined;
  #isPaused = false;
  /** Bytes of the file that are synced or being synced. */
  #syncedBytes = 0;
  #lastSyncSeconds: number;
  #postponedSeconds = never;
  #writeProblem: Failure | undefined;
  #syncProblem: Failure | undefined;
  #lastErrorSeconds = Number.NEGATIVE_INFINITY;
  /** Everything up to this position is on disk. */
  #synced: LogPosition = { at: 0, offset: 0 };
  /** The position covered by the latest successful fsync, even if an earlier fsync failed. */
  #reached: LogPosition = { at: 0, offset: 0 };
  /** The position at which the current file starts. */
  #begun: LogPosition = { at: 0, offset: 0 };
  /** Data written up to this position may be missing from the disk. */
  #doubtfulAt = never;
  /**
   * Outstanding fsyncs, ordered by position. The result of an fsync is applied only after all
   * earlier fsyncs have finished.
   */
  #syncs: Sync[] = [];
  // Cached configuration settings, which are read on every event loop turn.
  #policy: Choice<'appendfsync'> = 'everysec';
  #skipsSyncDuringRewrite = false;

  constructor(host: WriterHost, stream: FeedStream) {
    const { config } = host;
    this.#host = host;
    config.watch(['appendfsync', 'no-appendfsync-on-rewrite'], () => {
      this.#policy = config.enumeration('appendfsync');
      this.#skipsSyncDuringRewrite = config.bool('no-appendfsync-on-rewrite');
    });
    this.#stream = stream;
    this.#lastSyncSeconds = this.#seconds();
  }

  /** The end of the AOF, including unwritten changes. */
  get endAt(): number {
    return this.#stream.takenBytes + this.#stream.length;
  }

  /** The position up to which the AOF is on disk. */
  get syncedAt(): number {
    return this.#synced.at;
  }

  /** The position up to which changes may be acknowledged. */
  get safeAt(): number {
    const awaitsSync = this.syncsInBackground && this.syncsAlways && !this.#skipsSync;
    return awaitsSync ? this.#reached.at : this.#stream.takenBytes;
  }

  get #skipsSync(): boolean {
    return this.#skipsSyncDuringRewrite && this.#host.isSaving();
  }

  /** The bytes of the current file that are on disk. */
  get syncedFileBytes(): number {
    return Math.max(0, this.fileBytes - (this.#stream.takenBytes - this.#synced.at));
  }

  /** The replication offset up to which all changes are on disk. */
  get syncedOffset(): number {
    const isAll = this.#synced.at === this.endAt;
    return isAll ? this.#host.replicationOffset() : this.#synced.offset;
  }

  get syncsAlways(): boolean {
    return this.#policy === 'always';
  }

  get isOpen(): boolean {
    return this.#file !== undefined;
  }

  /** True if the AOF needs a new base because the disk may have lost part of it. */
  get isDoubtful(): boolean {
    return this.#doubtfulAt !== never;
  }

  /** True if the latest fsync failed and no other is in progress. */
  get isSyncBroken(): boolean {
    return this.#syncProblem !== undefined && this.pendingSyncs === 0;
  }

  /** The error that currently prevents writing, if any. */
  get problem(): Failure | undefined {
    return this.#writeProblem ?? this.#syncProblem;
  }

  /** Starts writing to `file`, which already holds `fileBytes` bytes. */
  open(file: File, fileBytes: number): void {
    this.pause();
    this.resume(file, fileBytes);
  }

  /** Ends the current file and syncs it. Later changes stay in the buffer until `resume`. */
  pause(): void {
    const old = this.#file;
    this.#isPaused = true;
    this.#begun = this.#position;
    if (old === undefined) {
      // No file was open, so all earlier changes are in the base.
      this.#reached = this.#begun;
      this.#synced = this.#begun;
      return;
    }
    if (this.#syncedBytes !== this.fileBytes || this.pendingSyncs > 0) {
      this.#endings.push(old);
      this.#syncInBackground(old, () => {
        this.#endings.splice(this.#endings.indexOf(old), 1);
        this.#closeIfUnused(old);
      });
    }
    this.#lastSyncSeconds = this.#seconds();
  }

  /** Continues in `file`, which already holds `fileBytes` bytes, or else in the previous file. */
  resume(file?: File, fileBytes = 0): void {
    this.#isPaused = false;
    if (file === undefined) return;
    this.abandon();
    this.#file = file;
    this.fileBytes = fileBytes;
    this.#syncedBytes = fileBytes;
  }

  #closeIfUnused(file: File): void {
    if (file !== this.#file && !this.#endings.includes(file)) file.close(() => {});
  }

  /** Writes and syncs everything, then closes the file. */
  close(): void {
    this.flush(true);
    if (this.isOpen) this.syncNow();
    this.discard();
  }

  /** Closes the file and forgets what was written to it. */
  discard(): void {
    this.#syncs = [];
    this.#doubtfulAt = never;
    this.fileBytes = 0;
    this.#syncedBytes = 0;
    this.abandon();
  }

  /** Closes the file without writing to it again. */
  abandon(): void {
    const file = this.#file;
    this.#file = undefined;
    if (file !== undefined) this.#closeIfUnused(file);
  }

  /** Clears earlier errors after the AOF was turned off and on again. */
  forgetProblems(): void {
    this.#lastSyncSeconds = this.#seconds();
    const { log } = this.#host;
    if (this.#syncProblem !== undefined) {
      log('warning', 'AOF reopen, just ignore the AOF fsync error in bio job');
    }
    if (this.#writeProblem !== undefined) {
      log('warning', 'AOF reopen, just ignore the last error.');
    }
    this.#setProblems(undefined, undefined);
  }

  /** Called when a synced base contains everything written before the current file. */
  hasBase(): void {
    if (this.#doubtfulAt > this.#begun.at) return;
    this.#doubtfulAt = never;
    if (this.#reached.at < this.#begun.at) this.#reached = this.#begun;
    this.#synced = this.#reached;
  }

  /** Called when the disk accepts data again. */
  recovered(): void {
    if (this.#syncProblem === undefined) return;
    this.#host.log('notice', 'AOF fsync error looks solved, Redis can write again.');
    this.#setProblems(this.#writeProblem, undefined);
  }

  /**
   * Writes the buffered changes, and syncs if an fsync is due. Call this before sending the replies
   * of an event loop turn, and periodically. If `isForced` is set, the write is never postponed.
   */
  flush(isForced: boolean): void {
    if (this.#isPaused) {
      if (!isForced && this.#awaitsFile()) return;
      this.hurry();
      assert(!this.#isPaused, 'AOF: a forced write has a file');
    }
    const file = this.#file;
    if (file === undefined) return;
    if (this.#stream.length === 0) {
      if (this.#isBehindSync()) this.#sync(file);
      return;
    }
    const isEnding = this.#endings.length > 0;
    const isSyncing = isEnding || (this.#policy === 'everysec' && this.pendingSyncs > 0);
    if (isEnding && !isForced && this.#postpones()) return;
    if (!this.isOurs(this.isStrict || this.syncsAlways)) return;
    if (this.#write(file, isSyncing)) this.#sync(file);
  }

  /** Runs a blocking fsync and logs any error. */
  syncNow(): void {
    // The process may exit before the background fsync of a previous file has run.
    const failed = [...this.#endings, this.#file].map((file) => file?.syncNow()).find(Boolean);
    this.unsynced = failed;
    if (failed === undefined) this.#hasSynced();
    else this.#host.log('warning', `Fail to fsync the AOF file: ${failed.message}`);
  }

  #seconds(): number {
    return Math.floor(this.#host.monotonicUs() / 1_000_000);
  }

  /** Returns true if written data is unsynced and an fsync is due. */
  #isBehindSync(): boolean {
    if (this.#syncedBytes === this.fileBytes) return false;
    if (this.#policy === 'always') return true;
    const isTime = this.#seconds() > this.#lastSyncSeconds && this.pendingSyncs === 0;
    return this.#policy === 'everysec' && isTime;
  }

  #awaitsFile(): boolean {
    const { length } = this.#stream;
    if (length === 0) return true;
    // A write that blocks for its own fsync gains nothing by waiting.
    const blocks = this.syncsAlways && !this.syncsInBackground;
    return !blocks && length < pausedBytesMax && this.#postpones();
  }

  /** Returns true if the write should be postponed because an fsync is still running. */
  #postpones(): boolean {
    const now = this.#seconds();
    if (this.#postponedSeconds === never) this.#postponedSeconds = now;
    if (now - this.#postponedSeconds < postponedSecondsMax) return true;
    this.delayedSyncs++;
    this.#host.log(
      'notice',
      'Asynchronous AOF fsync is taking too long (disk is busy?). Writing the AOF buffer without ' +
        'waiting for fsync to complete, this may slow down Redis.',
    );
    return false;
  }

  // Writing.

  /** Returns true if everything was written. */
  #write(file: File, isSyncing: boolean): boolean {
    const { latency, monotonicUs } = this.#host;
    const stream = this.#stream;
    this.#host.stallBeforeWrite();
    const startUs = monotonicUs();
    const written = writeAll(file, stream.bytes, stream.length);
    const us = monotonicUs() - startUs;
    if (us >= latency.thresholdUs) this.#sampleWrite(us, isSyncing);
    this.#postponedSeconds = never;
    if (written !== stream.length) {
      this.#failed(file, written);
      return false;
    }
    this.#wrote(written);
    if (this.#writeProblem !== undefined) {
      this.#host.log('notice', 'AOF write error looks solved, Redis can write again.');
      this.#setProblems(undefined, this.#syncProblem);
    }
    return true;
  }

  #wrote(bytes: number): void {
    assert(bytes <= this.#stream.length, 'AOF: only buffered changes are written');
    this.fileBytes += bytes;
    this.logBytes += bytes;
    this.written(bytes);
    this.#stream.taken(bytes);
  }

  #sampleWrite(us: number, isSyncing: boolean): void {
    const { latency, time } = this.#host;
    let how = 'alone';
    if (isSyncing) how = 'pending-fsync';
    else if (this.#host.isSaving()) how = 'active-child';
    latency.sample(`aof-write-${how}`, us, time.nowMs);
    latency.sample('aof-write', us, time.nowMs);
  }

  /** Handles a failed or short write. */
  #failed(file: File, written: number | Failure): void {
    const { exit, log } = this.#host;
    const mayLog = this.#seconds() - this.#lastErrorSeconds > secondsBetweenErrors;
    if (mayLog) this.#lastErrorSeconds = this.#seconds();
    const say = (text: string): void => {
      if (mayLog) log('warning', text);
    };
    if (written instanceof Failure) say(`Error writing to the AOF file: ${written.message}`);
    const kept = written instanceof Failure ? 0 : this.#undo(file, written, say);
    if (this.#policy === 'always') {
      log(
        'warning',
        "Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...",
      );
      exit(1);
      return;
    }
    if (kept > 0) this.#wrote(kept);
    assert(this.#stream.length > 0, 'AOF: a failed write drops no change');
    const problem = written instanceof Failure ? written : failure('ENOSPC');
    this.#setProblems(problem, this.#syncProblem);
  }

  /**
   * Removes the bytes of a short write from the file. Returns how many of them remain: 0, or
   * `written` if the truncation failed.
   */
  #undo(file: File, written: number, say: (text: string) => void): number {
    say(
      'Short write while writing to the AOF file: ' +
        `(nwritten=${written}, expected=${this.#stream.length})`,
    );
    const failed = file.truncateNow(this.fileBytes);
    if (failed === undefined) return 0;
    say(
      'Could not remove short write from the append-only file.  Redis may refuse to load the AOF ' +
        `the next time it starts.  ftruncate: ${failed.message}`,
    );
    return written;
  }

  // Syncing.

  #sync(file: File): void {
    if (this.#skipsSync) return;
    if (this.#policy === 'always') {
      if (!this.syncsInBackground) this.#syncAlways(file);
      else if (this.pendingSyncs === 0) this.#syncInBackground(file);
    } else if (this.#policy === 'everysec' && this.#seconds() > this.#lastSyncSeconds) {
      if (this.pendingSyncs === 0) this.#syncInBackground(file);
      this.#lastSyncSeconds = this.#seconds();
    }
  }

  #syncAlways(file: File): void {
    const { latency, monotonicUs, time } = this.#host;
    const startUs = monotonicUs();
    const failed = file.datasyncNow();
    if (failed !== undefined) {
      this.#exitUnsynced(failed);
      return;
    }
    latency.sample('aof-fsync-always', monotonicUs() - startUs, time.nowMs);
    this.#syncedBytes = this.fileBytes;
    this.#hasSynced();
  }

  #exitUnsynced({ message }: Failure): void {
    this.#host.log(
      'warning',
      "Can't persist AOF for fsync error when the AOF fsync policy is 'always': " +
        `${message}. Exiting...`,
    );
    this.#host.exit(1);
  }

  #syncInBackground(file: File, done: () => void = () => {}): void {
    this.pendingSyncs++;
    this.#syncedBytes = this.fileBytes;
    const sync = this.#beginSync();
    file.datasync((failed) => {
      const isAwaited = this.syncsInBackground && this.syncsAlways;
      if (isAwaited && failed !== undefined) {
        this.#exitUnsynced(failed);
        return;
      }
      this.pendingSyncs--;
      done();
      this.#endSync(sync, failed);
      // The writes that arrived meanwhile share the next fsync.
      if (isAwaited && this.#file !== undefined && this.#isBehindSync()) this.#sync(this.#file);
      if (failed === undefined) {
        this.recovered();
      } else {
        if (this.#syncProblem === undefined) {
          this.#host.log('warning', `Fail to fsync the AOF file: ${failed.message}`);
        }
        this.#setProblems(this.#writeProblem, failed);
      }
      if (this.#postponedSeconds !== never) this.#host.mayWrite();
      this.#host.synced();
    });
  }

  /** The position of the end of the written data. */
  get #position(): LogPosition {
    return { at: this.#stream.takenBytes, offset: this.#host.replicationOffset() };
  }

  /** Records that everything written is on disk. */
  #hasSynced(): void {
    this.#lastSyncSeconds = this.#seconds();
    this.#endSync(this.#beginSync(), undefined);
  }

  #beginSync(): Sync {
    const sync: Sync = { position: this.#position, state: 'running' };
    this.#syncs.push(sync);
    return sync;
  }

  #endSync(sync: Sync, failed: Failure | undefined): void {
    sync.state = failed === undefined ? 'good' : 'failed';
    const syncs = this.#syncs;
    while (syncs.length > 0 && syncs[0].state !== 'running') {
      const [{ position, state }] = syncs;
      if (state === 'good') this.#reached = position;
      else this.#doubtfulAt = position.at;
      syncs.shift();
    }
    assert(this.#reached.at <= this.#stream.takenBytes, 'AOF: only written data counts as synced');
    if (!this.isDoubtful) this.#synced = this.#reached;
  }

  #setProblems(write: Failure | undefined, sync: Failure | undefined): void {
    const before = this.problem;
    this.#writeProblem = write;
    this.#syncProblem = sync;
    if (this.problem !== before) this.#host.problemChanged();
  }
}

/** Returns the number of bytes written, or a Failure if none were. */
function writeAll(file: File, bytes: Uint8Array, length: number): number | Failure {
  let written = 0;
  while (written < length) {
    const end = Math.min(length, written + writeBytesMax);
    const count = file.writeNow(bytes, written, end);
    if (count instanceof Failure) return written > 0 ? written : count;
    written += count;
  }
  return written;
}
