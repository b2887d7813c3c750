/**
 * Uploads the changes since the last snapshot to the backup store. The changes come from the feed
 * that also supplies the AOF and the replicas. They are split into segments, which are
 * stored as change files. The files of one `ChangeSender` are called a stream.
 *
 *   feed ──▶ buffer ──▶ every few seconds: a segment ──▶ queue ──▶ store
 *
 * (1) Files are numbered consecutively and uploaded in order, one at a time. A failed upload is
 *     retried.
 * (2) Memory is bounded: if too much data is waiting, the stream is abandoned and a new stream
 *     starts with a new snapshot.
 * (3) The stream is also abandoned if the clock is set back, because timestamps must be
 *     unambiguous. A small clock skew between successive primaries is tolerated.
 * (4) A Raft leader uploads a segment only when it is committed.
 */

import { backoffAfter } from '../../../../common/base/cron.ts';
import { freeMemory } from '../../../../common/platform/free-memory.ts';
import { FeedStream } from '../../../../database/engine/feed.ts';
import { appliesStream, type BackupHost, isCommitted } from '../host.ts';
import type { BackupStore } from '../store.ts';
import { SegmentQueue, segmentBytes } from '../transfer/segment-queue.ts';
import { pieceBytes, skewMsMax } from './change-buffer.ts';
import { idleUs } from './continuity.ts';
import type { StreamTime } from './stream-time.ts';

const unsentBytesMax = 256 * 1024 * 1024;
/** More unsent changes than this are dropped if the process has less than twice this left. */
const shortageBytes = 16 * 1024 * 1024;
/** Changes can be lost until they are uploaded, so the backoff stays short. */
const backoffMsMax = 30_000;
/** A segment that should end at a mark is closed without one after this many upload intervals. */
const lateMarkFactor = 2;
const logPeriodUs = 300_000_000;

export interface ChangeSenderOptions {
  readonly server: BackupHost;
  readonly time: StreamTime;
  readonly store: BackupStore;
  readonly directory: string;
  /** The stream ID: 8 hexadecimal digits. */
  readonly id: string;
  /** True if nothing is uploaded before the stream's first snapshot. */
  readonly awaitsBase: boolean;
}

export class ChangeSender {
  readonly id: string;
  /** True once the stream's first snapshot is in the store. */
  hasBase = false;
  isPaused = false;
  /** See (2). */
  isOverfull = false;
  /** The reason why the stream cannot continue, if any. */
  broken: string | undefined;
  /** All changes up to this time are in the store. */
  sentMs: number;
  /** Why the latest upload failed; undefined if it succeeded. */
  error: string | undefined;
  /** Consecutive failures. */
  #failures = 0;
  #loggedUs = 0;
  readonly #options: ChangeSenderOptions;
  readonly #stream: FeedStream;
  /** The open segment's data that has been moved out of `#stream`. */
  #pieces: Uint8Array[] = [];
  #pieceBytes = 0;
  readonly #queue: SegmentQueue;
  #isSending = false;
  #atMs: number;
  /** The time of the latest change. */
  #changedMs = 0;
  #cutUs: number;
  /** True once a mark has arrived (see `cutAt`). From then on, segments normally end at marks. */
  #isMarked = false;
  #failedUs = 0;
  #whenEmpty: (() => void) | undefined;

  /** Starts collecting all changes from the feed. */
  constructor(options: ChangeSenderOptions) {
    const { server, time } = options;
    const { engine, feed } = server;
    this.#options = options;
    this.id = options.id;
    this.#queue = new SegmentQueue(this.id, (offset) => isCommitted(server, offset));
    // The stream reads its clock whenever a change is added.
    const readClock = (): number => {
      const { nowMs } = time;
      this.#changedMs = Math.max(this.#changedMs, nowMs);
      return nowMs;
    };
    this.#stream = new FeedStream({
      get nowMs() {
        return readClock();
      },
    });
    this.#stream.isStamped = true;
    // The first time mark may show that this replica lags. That is not a clock that was set back.
    this.#atMs = appliesStream(server) && !time.hasMark ? 0 : time.nowMs;
    this.sentMs = time.nowMs;
    this.#cutUs = engine.monotonicUs();
    feed.add(this.#stream);
    server.feedChanged();
  }

  /** Continues a stored stream after its last file. `changes` were made since that file. */
  resume(last: { atMs: number; number: number }, changes: readonly Uint8Array[]): void {
    this.hasBase = true;
    this.sentMs = last.atMs;
    this.#queue.number = last.number + 1;
    this.#pieces = [...changes];
    this.#pieceBytes = changes.reduce((sum, { length }) => sum + length, 0);
  }

  /** Why the closed segments are not all in the store, or undefined if they are. */
  get whyIncomplete(): string | undefined {
    if (this.#queue.isEmpty) return undefined;
    return this.error ?? 'the upload did not finish in time';
  }

  /** The time from which changes are waiting for their upload; undefined if none are. */
  get queuedMs(): number | undefined {
    return this.hasBase && !this.#queue.isEmpty ? this.sentMs : undefined;
  }

  get unsentBytes(): number {
    return this.#openBytes + this.#queue.changedBytes;
  }

  #holdsTooMuch(): boolean {
    const { unsentBytes } = this;
    if (unsentBytes <= shortageBytes) return false;
    const { bytes, swapBytes } = freeMemory(this.#options.server.platform.host);
    return unsentBytes > unsentBytesMax || bytes + swapBytes < 2 * shortageBytes;
  }

  /** The size of the open segment. */
  get #openBytes(): number {
    return this.#pieceBytes + this.#stream.length;
  }

  #moveToPieces(): void {
    const piece = this.#stream.give();
    this.#pieces.push(piece);
    this.#pieceBytes += piece.length;
  }

  /** Closes the open segment. Returns the number of the file that gets the next change. */
  cut(): number {
    if (this.#openBytes > 0) this.#closeSegment();
    this.#queue.flush();
    return this.#queue.number;
  }

  tick(everyUs: number): void {
    const { engine } = this.#options.server;
    const { nowMs } = this.#options.time;
    this.isOverfull ||= this.#holdsTooMuch();
    if (nowMs < Math.max(this.#atMs, this.#changedMs) - skewMsMax)
      this.broken = 'the clock was set back';
    else if (this.isOverfull) this.broken = 'too many changes are waiting to be uploaded';
    if (this.broken !== undefined) return;
    const passedUs = engine.monotonicUs() - this.#cutUs;
    if (this.#stream.length >= pieceBytes) this.#moveToPieces();
    const length = this.#openBytes;
    const waitUs = this.#isMarked ? lateMarkFactor * everyUs : everyUs;
    const isDue =
      length >= segmentBytes || passedUs >= (length > 0 ? waitUs : Math.max(waitUs, idleUs));
    if (isDue && !this.isPaused) this.#closeSegment();
    this.#send();
  }

  /**
   * Closes the segment at a mark: a point in the replication stream at which all servers split
   * their changes. See `ChangeBuffer`.
   */
  cutAt(mark: string): void {
    this.#isMarked = true;
    if (!this.isPaused) this.#closeSegment(mark);
  }

  #closeSegment(mark = ''): void {
    const { server, time } = this.#options;
    const { engine, replication } = server;
    // A former leader does not know since when another member has been accepting writes.
    const isDeposed = replication.role.is === 'follower';
    this.#atMs = Math.max(this.#atMs, isDeposed ? this.#changedMs : time.nowMs);
    this.#cutUs = engine.monotonicUs();
    this.#moveToPieces();
    const changedBytes = this.#pieceBytes;
    // A primary writes the marks itself, so it never has to wait for a late one.
    let seconds = server.config.integer('backup-changes-every');
    if (this.#isMarked && replication.isReplica) seconds *= lateMarkFactor;
    const { offset } = replication;
    this.#queue.add({
      atMs: this.#atMs,
      mark,
      pieces: this.#pieces,
      changedBytes,
      nextSeconds: seconds,
      offset,
    });
    this.#pieces = [];
    this.#pieceBytes = 0;
    this.#stream.forgetDatabase();
  }

  #send(): void {
    const { awaitsBase, directory, server, store } = this.#options;
    if (this.#isSending || (awaitsBase && !this.hasBase)) return;
    const { monotonicUs } = server.engine;
    const backoffMs = Math.min(backoffMsMax, backoffAfter(this.#failures));
    if (this.#failures > 0 && monotonicUs() - this.#failedUs < backoffMs * 1000) return;
    const file = this.#queue.next();
    if (file === undefined) return;
    this.#isSending = true;
    store.put(directory, file.name, file.bytes, (failed) => {
      this.#isSending = false;
      if (failed === undefined) {
        this.#queue.shift();
        this.sentMs = file.atMs;
        if (this.error !== undefined) server.log.write('notice', 'Backup of changes resumed');
        this.#failures = 0;
        this.error = undefined;
        this.#send();
      } else this.#failed(failed.message);
      this.#reportEmpty();
    });
  }

  #failed(why: string): void {
    const { engine, log } = this.#options.server;
    this.#failures++;
    this.#failedUs = engine.monotonicUs();
    if (this.error === undefined || this.#failedUs - this.#loggedUs >= logPeriodUs) {
      this.#loggedUs = this.#failedUs;
      log.write('warning', `Backup of changes failed: ${why}`, 'saveFailure');
    }
    this.error = why;
  }

  /**
   * Closes the open segment, but no later ones, because this server's data may now lag behind the
   * primary's. A later segment would wrongly claim that the backup is complete up to the time in
   * its name. The segments that are already closed are still uploaded.
   */
  pause(): void {
    if (!this.isPaused) this.#closeSegment();
    this.isPaused = true;
  }

  /**
   * Ends the stream after uploading all changes so far. If `pause` was called earlier, only the
   * changes up to that call are uploaded.
   */
  endComplete(): void {
    this.pause();
    this.#stopCollecting();
    this.finish(() => this.#queue.clear());
  }

  /**
   * Uploads all pending changes. Returns false if there are none. Otherwise returns true, and calls
   * `done` when the upload has finished or failed.
   */
  finish(done: () => void): boolean {
    // An empty segment records the idle time since the last one, unless a last mark will do so.
    const isWorthwhile = this.#openBytes > 0 || (this.hasBase && !this.#isMarked);
    if (isWorthwhile && !this.isPaused) this.#closeSegment();
    // The other members upload the dropped changes from their buffers, if those are committed.
    if (this.#queue.dropUncommitted()) this.isPaused = true;
    if (this.#queue.isEmpty) return false;
    this.#failures = 0;
    this.#whenEmpty = done;
    this.#send();
    return true;
  }

  /** Ends the backoff after a failed upload. */
  hurry(): void {
    this.#failures = 0;
  }

  #reportEmpty(): void {
    if (this.#isSending || (!this.#queue.isEmpty && this.#failures === 0)) return;
    const done = this.#whenEmpty;
    this.#whenEmpty = undefined;
    done?.();
  }

  /** Stops collecting changes and drops those not yet uploaded. */
  end(): void {
    this.#stopCollecting();
    this.#queue.clear();
  }

  #stopCollecting(): void {
    this.#options.server.feed.remove(this.#stream);
    this.#options.server.feedChanged();
  }
}
