/**
 * Writes the log's entries to its files, which are called segments.
 *
 *   entries ──▶ one write ──▶ fsync on another thread ──▶ durable
 *
 * (1) One write is in progress at a time. Entries that arrive meanwhile share the next fsync.
 * (2) After a failed write or fsync, the file is cut back to its fsynced length and the entries are
 *     written again from memory. Repeating only the fsync could succeed although the kernel has
 *     dropped the data.
 * (3) Removed entries are gone from the disk before their replacements are written.
 * (4) A log that has had a file always has one, so a log without files has lost them.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Disk, File } from '../../../common/platform/disk.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import type { Entry } from '../core/protocol.ts';
import { FieldWriter } from './fields.ts';
import { checkpointRecord } from './record.ts';
import { Segment } from './segment.ts';

const writeBytesMax = 8 * 1024 * 1024;

export interface LogFilesHost {
  readonly disk: Disk;
  readonly directory: string;
  /** A segment of this size is followed by a new one. */
  segmentBytes(): number;
  commitIndex(): number;
  /** Called, outside any event, when a write has become durable or has failed. */
  written(tookMs: number): void;
  monotonicUs(): number;
}

export class LogFiles {
  readonly segments: Segment[];
  durableIndex: number;
  /** The error of the latest write, if it failed. */
  problem: Failure | undefined;
  /** The number of writes that have begun. It identifies the one in progress. */
  writes = 0;
  isWriting = false;
  readonly #host: LogFilesHost;
  readonly #buffer = new FieldWriter();
  /** The entries after `durableIndex`. */
  #unsynced: Entry[] = [];
  /** The last segment, if it is open. */
  #file: File | undefined;
  /** The files hold stale data from this index on, or from their start if it is 0. */
  #staleFrom = Number.POSITIVE_INFINITY;
  /** The last segment may be longer than its valid part. */
  #isOverlong = false;
  #isDirectorySynced = true;
  #isSealed = false;
  #checkpointIndex: number;
  #checkpointCommit = 0;

  constructor(host: LogFilesHost, segments: Segment[], durableIndex: number) {
    this.#host = host;
    this.segments = segments;
    this.durableIndex = durableIndex;
    this.#checkpointIndex = 0;
  }

  get bytes(): number {
    return this.segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get hasWork(): boolean {
    return this.#unsynced.length > 0 && !this.isWriting && this.problem === undefined;
  }

  append(entry: Entry): void {
    assert(
      entry.index === this.durableIndex + this.#unsynced.length + 1,
      'raft log: entries are consecutive',
    );
    this.#unsynced.push(entry);
  }

  /** Removes the entries from `index` on. */
  truncate(index: number): void {
    this.#staleFrom = Math.min(this.#staleFrom, index);
    this.#unsynced = this.#unsynced.filter((entry) => entry.index < index);
    this.durableIndex = Math.min(this.durableIndex, index - 1);
  }

  /** Removes all entries. The next one follows a durable snapshot at `index`. */
  reset(index: number): void {
    this.#staleFrom = 0;
    this.#unsynced = [];
    this.durableIndex = index;
  }

  /** Begins a new segment soon, so that a snapshot of all entries so far frees the last one too. */
  seal(): void {
    this.#isSealed =
      (this.segments.at(-1)?.firstIndex ?? Number.POSITIVE_INFINITY) <= this.durableIndex;
  }

  /** Deletes the oldest segment, whose entries are all in a snapshot. */
  dropOldest(): void {
    assert(this.segments.length > 1, 'raft log: the last segment is kept');
    // The next segment must survive a power loss; see (4).
    if (!this.#isDirectorySynced) this.#host.disk.syncDirectoryNow(this.#host.directory);
    const [{ path }] = this.segments.splice(0, 1);
    this.#host.disk.unlink(path, () => {});
  }

  /** Starts writing the new entries, unless a write is in progress or the last one failed. */
  flush(): void {
    if (this.hasWork) this.#write();
  }

  /** Retries a failed write. When idle, records how far the log is fsynced and committed. */
  tick(): void {
    if (this.isWriting) return;
    if (this.#unsynced.length > 0) {
      this.#write();
      return;
    }
    const isCurrent =
      this.#checkpointIndex === this.durableIndex && this.#checkpointCommit === this.#commitIndex;
    if (isCurrent && this.problem === undefined && !this.#isSealed) return;
    const segment = this.#prepare();
    if (segment instanceof Failure) {
      this.problem = segment;
      return;
    }
    this.#addCheckpoint();
    const { length } = this.#buffer;
    this.problem = this.#writeBuffer();
    if (this.problem === undefined) segment.bytes += length;
  }

  get #commitIndex(): number {
    return Math.min(this.#host.commitIndex(), this.durableIndex);
  }

  #addCheckpoint(): void {
    this.#checkpointIndex = this.durableIndex;
    this.#checkpointCommit = this.#commitIndex;
    const record = checkpointRecord(this.#checkpointIndex, this.#checkpointCommit);
    this.#buffer.raw(record, 0, record.length);
  }

  #write(): void {
    assert(!this.isWriting, 'raft log: one write is in progress at a time');
    assert(this.#unsynced[0].index === this.durableIndex + 1, 'raft log: writes leave no gap');
    const segment = this.#prepare();
    if (segment instanceof Failure) {
      this.problem = segment;
      return;
    }
    assert(this.#staleFrom === Number.POSITIVE_INFINITY, 'raft log: removed entries go first');
    const buffer = this.#buffer;
    const start = segment.bytes;
    let lastIndex = this.durableIndex;
    this.#addCheckpoint();
    for (const { index, record } of this.#unsynced) {
      if (buffer.length >= writeBytesMax) break;
      segment.note(index, start + buffer.length);
      buffer.raw(record, 0, record.length);
      lastIndex = index;
    }
    const end = start + buffer.length;
    const ended = (failed: Failure | undefined): void => {
      this.isWriting = false;
      this.problem = failed;
      this.#isOverlong = failed !== undefined;
      segment.shorten(failed === undefined ? end : start);
      const durableIndex = Math.min(lastIndex, this.#staleFrom - 1);
      if (failed !== undefined || durableIndex <= this.durableIndex) return;
      const count = durableIndex - this.durableIndex;
      assert(count <= this.#unsynced.length, 'raft log: only written entries become durable');
      this.#unsynced.splice(0, count);
      this.durableIndex = durableIndex;
    };
    const failed = this.#writeBuffer();
    if (failed !== undefined) {
      ended(failed);
      return;
    }
    this.isWriting = true;
    this.writes++;
    const startUs = this.#host.monotonicUs();
    this.#sync((result) => {
      ended(result);
      this.#host.written((this.#host.monotonicUs() - startUs) / 1000);
    });
  }

  #writeBuffer(): Failure | undefined {
    const { bytes, length } = this.#buffer;
    const written = (this.#file as File).writeNow(bytes, 0, length);
    this.#buffer.clear();
    if (written === length) return undefined;
    this.#isOverlong = true;
    return written instanceof Failure ? written : failure('ENOSPC');
  }

  #sync(done: (failed: Failure | undefined) => void): void {
    const { directory, disk } = this.#host;
    (this.#file as File).datasync((failed) => {
      if (failed !== undefined || this.#isDirectorySynced) {
        done(failed);
        return;
      }
      disk.syncDirectory(directory, (result) => {
        this.#isDirectorySynced = result === undefined;
        done(result);
      });
    });
  }

  /** Removes stale data and returns the open segment to which the next entry belongs. */
  #prepare(): Segment | Failure {
    const { directory, disk } = this.#host;
    const failed = this.#removeStale();
    if (failed !== undefined) return failed;
    let segment = this.segments.at(-1);
    const isFull =
      segment !== undefined &&
      (this.#isSealed ||
        (segment.bytes >= this.#host.segmentBytes() && this.#unsynced.length > 0)) &&
      segment.firstIndex <= this.durableIndex &&
      !this.#isOverlong;
    this.#isSealed &&= this.#isOverlong;
    if (segment === undefined || isFull) {
      this.#close();
      segment = new Segment(disk, directory, this.durableIndex + 1);
      this.segments.push(segment);
      this.#isDirectorySynced = false;
      this.#isOverlong = false;
    }
    if (this.#isOverlong) {
      this.#close();
      const uncut = cutFile(disk, segment);
      if (uncut !== undefined) return uncut;
      this.#isOverlong = false;
    }
    const file = this.#file ?? disk.openNow(segment.path, 'append');
    if (file instanceof Failure) return file;
    this.#file = file;
    return segment;
  }

  #removeStale(): Failure | undefined {
    const from = this.#staleFrom;
    if (from === Number.POSITIVE_INFINITY) return undefined;
    this.#close();
    const failed =
      from === 0
        ? replaceSegments(this.#host, this.segments, this.durableIndex + 1)
        : deleteAfter(this.#host, this.segments, from);
    if (failed !== undefined) return failed;
    const last = this.segments.at(-1);
    if (from > 0 && last !== undefined) {
      // A checkpoint that vouches for a removed entry follows that entry, so it is removed too.
      const at = last.read(
        from - 1,
        (record) => record.kind === 'checkpoint' || record.index < from,
      );
      if (at instanceof Failure && at.code !== 'ENOENT') return at;
      last.shorten(at instanceof Failure ? 0 : at);
      this.#isOverlong = true;
    }
    this.#staleFrom = Number.POSITIVE_INFINITY;
    return undefined;
  }

  #close(): void {
    this.#file?.closeNow();
    this.#file = undefined;
  }
}

type Place = Pick<LogFilesHost, 'directory' | 'disk'>;

/** Replaces the segments with an empty one that begins at `firstIndex`; see (4). */
export function replaceSegments(
  place: Place,
  segments: Segment[],
  firstIndex: number,
): Failure | undefined {
  const { directory, disk } = place;
  const fresh = new Segment(disk, directory, firstIndex);
  const uncreated =
    deleteAfter(place, segments, firstIndex) ??
    cutFile(disk, fresh) ??
    disk.syncDirectoryNow(directory);
  if (uncreated !== undefined) return uncreated;
  // If these survive a crash, the start-up deletes them, because they precede the snapshot.
  for (const { path } of segments) if (path !== fresh.path) disk.unlinkNow(path);
  segments.splice(0, segments.length, fresh);
  return undefined;
}

/** Deletes the segments that begin after `index`, newest first, so that a crash leaves no gap. */
function deleteAfter(place: Place, segments: Segment[], index: number): Failure | undefined {
  const { directory, disk } = place;
  for (let last = segments.at(-1); last !== undefined && last.firstIndex > index;) {
    const failed = disk.unlinkNow(last.path);
    if (failed !== undefined && failed.code !== 'ENOENT') return failed;
    const unsynced = disk.syncDirectoryNow(directory);
    if (unsynced !== undefined) return unsynced;
    segments.pop();
    last = segments.at(-1);
  }
  return undefined;
}

/** Cuts the segment's file to its valid length, and fsyncs it. */
export function cutFile(disk: Disk, { bytes, path }: Segment): Failure | undefined {
  const file = disk.openNow(path, 'append');
  if (file instanceof Failure) return file;
  const failed = file.truncateNow(bytes) ?? file.syncNow();
  file.closeNow();
  return failed;
}
