/**
 * Keeps the backup's change log free of gaps when the server that uploads it fails or is replaced.
 *
 * A primary writes marks into the replication stream. A mark is a random ID that names a point in
 * the stream. Every server divides its changes into parts at these points, both in memory and in
 * its AOF. Each server buffers the recent changes and uploads those that the backup store lacks.
 *
 * (1) Missing changes are uploaded once they are overdue. They are uploaded immediately if the data
 *     set is about to be replaced, if the server stops, or if it has just restarted from its AOF.
 */

import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { timeMark } from '../../../../database/engine/feed.ts';
import { lastIncrement } from '../../../../database/persistence/aof/manifest.ts';
import { backupFiles } from '../catalog.ts';
import type { BackupHost } from '../host.ts';
import { listSome } from '../listing.ts';
import { cutMark, markDigits, stamp } from '../names.ts';
import type { StoredFile } from '../store.ts';
import { overdueAfterMs, type Target } from '../target.ts';
import {
  type BufferedRun,
  ChangeBuffer,
  missingRuns,
  sendRuns,
  sharedParts,
  skewMsMax,
} from './change-buffer.ts';
import type { StreamTime } from './stream-time.ts';

/** While nothing changes, an empty change file is written at this interval. */
export const idleUs = 60_000_000;

export class Continuity {
  /** True if the last listing of the store showed that changes were missing. */
  wasMissing = false;
  readonly #server: BackupHost;
  readonly #time: StreamTime;
  /** Called with each mark that this server has written into its replication stream. */
  readonly #marked: (mark: string) => void;
  readonly #buffer: ChangeBuffer;
  /** Whether anything has changed since the last mark, and when that mark was written. */
  #isUnmarked = false;
  #markedUs = 0;
  /** The AOF's current incremental file. */
  #logFile: string | undefined;
  #isFilling = false;
  #bufferUploads = 0;

  constructor(server: BackupHost, time: StreamTime, marked: (mark: string) => void) {
    this.#marked = marked;
    this.#server = server;
    this.#time = time;
    this.#buffer = new ChangeBuffer(server, time);
  }

  /** The time of the oldest buffered changes, or undefined if there are none. */
  get fromMs(): number | undefined {
    return this.#buffer.fromMs;
  }

  get isUploadingBuffer(): boolean {
    return this.#bufferUploads > 0;
  }

  get bufferedBytes(): number {
    return this.#buffer.bufferedBytes;
  }

  /**
   * Called on every tick while the change log is enabled. This server's own stream is still going
   * to upload the changes from `queuedMs` on.
   */
  tick(target: Target, hasChanged: boolean, queuedMs = Number.POSITIVE_INFINITY): void {
    const everySeconds = this.#server.config.integer('backup-changes-every');
    this.#buffer.tick();
    this.markIfDue(everySeconds, hasChanged);
    const { listedChanges } = target;
    if (listedChanges === undefined || this.#isFilling) return;
    target.listedChanges = undefined;
    const dueMs = Math.min(queuedMs, target.listedMs - overdueAfterMs(everySeconds));
    const runs = this.#buffer.missing(listedChanges, dueMs);
    this.wasMissing = runs.length > 0;
    if (!this.wasMissing) return;
    this.#isFilling = true;
    this.#fill(target, runs, () => {
      this.#isFilling = false;
    });
  }

  markIfDue(everySeconds: number, hasChanged: boolean): void {
    const { aof, engine } = this.#server;
    if (hasChanged) this.#isUnmarked = true;
    // A new file means that a rewrite will soon delete the older AOF files and the marks in them,
    // so the new file needs a mark right away.
    const logFile = lastIncrement(aof.log.manifest)?.name;
    const isNewFile = logFile !== this.#logFile;
    this.#logFile = logFile;
    const nowUs = engine.monotonicUs();
    const afterUs = this.#isUnmarked ? everySeconds * 1_000_000 : idleUs;
    if (isNewFile || nowUs - this.#markedUs >= afterUs) this.mark();
  }

  mark(): void {
    const { engine, replication } = this.#server;
    this.#markedUs = engine.monotonicUs();
    const mark = this.#newMark();
    const texts = [`${timeMark}${engine.keyspace.nowMs}`, cutMark + mark];
    if (!replication.annotate(texts)) return;
    this.#isUnmarked = false;
    this.#marked(mark);
  }

  #newMark(): string {
    return this.#server.randomId().slice(0, markDigits);
  }

  cutAt(mark: string): void {
    this.#isUnmarked = false;
    this.#buffer.cutAt(mark);
    this.#server.aof.log.cutAt(mark, this.#time.nowMs);
  }

  #fill(target: Target, runs: readonly BufferedRun[], done: () => void): void {
    sendRuns(target, runs, (failed) => {
      const outcome = failed === undefined ? 'sent' : `not sent: ${failed.message}`;
      const level = failed === undefined ? 'notice' : 'warning';
      this.#server.log.write(level, `Changes that no server had sent to the backup: ${outcome}`);
      done();
    });
  }

  /**
   * At shutdown, uploads the changes that the store still lacks. The other servers may be stopping
   * too, or may have restarted without these changes. Returns false if there is nothing to do.
   * Otherwise returns true and calls `done` later.
   */
  finish(target: Target, done: () => void): boolean {
    const { isRaftMember, role } = this.#server.replication;
    if (role.is === 'follower') return false;
    // In a Raft group, a mark that is not in the log would look like a fork of the history.
    if (!isRaftMember && role.is !== 'replica') this.cutAt(this.#newMark());
    return this.uploadBuffer(target, done);
  }

  /** Empties the buffer, uploading the changes that the store lacks. */
  uploadBuffer(target: Target, done = (): void => {}): boolean {
    const parts = this.#buffer.end();
    if (parts.length < 2 || target.history.origin === undefined) return false;
    const after = stamp(parts[0].atMs - skewMsMax);
    this.#bufferUploads++;
    const end = (): void => {
      this.#bufferUploads--;
      done();
    };
    const listed: Done<readonly StoredFile[]> = (stored) => {
      const files = stored instanceof Failure ? [] : backupFiles(stored);
      const changes = files.filter((file) => file.is === 'changes');
      const runs = missingRuns(sharedParts(parts, changes), changes);
      if (runs.length > 0) this.#fill(target, runs, end);
      else end();
    };
    listSome(target, { after }, listed);
    return true;
  }

  /**
   * Recovers recent changes from the AOF at start-up. A replica's AOF will be replaced by a full
   * sync, but may hold changes that no other server has.
   */
  recall(): void {
    this.#buffer.recall();
    this.#isUnmarked = true;
  }

  /** See `ChangeBuffer.takeAfter`. */
  takeAfter(mark: string): readonly Uint8Array[] | undefined {
    return this.#buffer.takeAfter(mark);
  }

  end(): void {
    this.#buffer.end();
  }
}
