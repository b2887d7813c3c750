/**
 * The closed segments of a stream that are not stored yet. Those that wait for an earlier upload
 * are merged into one file, so a slow destination gets fewer files instead of falling behind.
 *
 *   waiting segments ──▶ merged, numbered and encoded ──▶ files, oldest first
 *
 * (1) A file ends at a mark if it contains one, so that another stream can continue from it.
 * (2) Committed changes do not share a file with changes that may be rolled back.
 */
import { changesName } from '../names.ts';
import { encodeChanges, intervalLine } from '../segment.ts';

/** A file is closed at this size, so that computing its checksum does not stall clients. */
export const segmentBytes = 4 * 1024 * 1024;
const mergedMax = 600;

export interface Segment {
  readonly atMs: number;
  readonly mark: string;
  readonly pieces: readonly Uint8Array[];
  /** The size of the segment's changes; 0 if the segment only records that nothing changed. */
  readonly changedBytes: number;
  /** The next segment is closed within this time if the data changes. */
  readonly nextSeconds: number;
  /** The replication offset that must be committed before the upload. */
  readonly offset: number;
}

interface QueuedFile extends Pick<Segment, 'atMs' | 'changedBytes' | 'offset'> {
  readonly name: string;
  readonly bytes: Uint8Array;
}

export class SegmentQueue {
  /** The number of the next file that is made from waiting segments. */
  number = 1;
  changedBytes = 0;
  readonly #stream: string;
  readonly #isCommitted: (offset: number) => boolean;
  readonly #waiting: Segment[] = [];
  #files: QueuedFile[] = [];

  constructor(stream: string, isCommitted: (offset: number) => boolean) {
    this.#stream = stream;
    this.#isCommitted = isCommitted;
  }

  get isEmpty(): boolean {
    return this.#waiting.length + this.#files.length === 0;
  }

  add(segment: Segment): void {
    const isLarge = bytesOf(this.#waiting) + segment.changedBytes > segmentBytes;
    if (isLarge || this.#waiting.length === mergedMax) this.flush();
    this.#waiting.push(segment);
    this.changedBytes += segment.changedBytes;
  }

  /** Turns all waiting segments into files, so that the next change is in file `number`. */
  flush(): void {
    while (this.#waiting.length > 0) this.#merge();
  }

  /** Returns the file to upload now, if any. It stays the same until `shift`. */
  next(): QueuedFile | undefined {
    const first = this.#files.at(0) ?? this.#waiting.at(0);
    if (first === undefined || !this.#isCommitted(first.offset)) return undefined;
    if (this.#files.length === 0) this.#merge();
    return this.#files[0];
  }

  shift(): void {
    this.changedBytes -= this.#files.shift()?.changedBytes ?? 0;
  }

  /** Returns true if anything was dropped. */
  dropUncommitted(): boolean {
    this.flush();
    const first = this.#files.findIndex(({ offset }) => !this.#isCommitted(offset));
    if (first >= 0) this.changedBytes -= bytesOf(this.#files.splice(first));
    // A rollback lowers the committed offset for a while.
    this.#files = this.#files.map((file) => ({ ...file, offset: 0 }));
    return first >= 0;
  }

  clear(): void {
    this.#waiting.length = 0;
    this.#files = [];
  }

  #merge(): void {
    const waiting = this.#waiting;
    const uncommitted = waiting.findIndex(({ offset }) => !this.#isCommitted(offset));
    const count = uncommitted < 0 ? waiting.length : Math.max(1, uncommitted);
    const marked = waiting.slice(0, count).findLastIndex(({ mark }) => mark !== '') + 1;
    const merged = waiting.splice(0, marked || count);
    const { atMs, mark, nextSeconds, offset } = merged[merged.length - 1];
    const name = changesName({ atMs, stream: this.#stream, number: this.number++, mark });
    const pieces = [intervalLine(nextSeconds), ...merged.flatMap((one) => one.pieces)];
    const bytes = encodeChanges(pieces, name);
    this.#files.push({ name, atMs, bytes, changedBytes: bytesOf(merged), offset });
  }
}

function bytesOf(items: readonly Pick<Segment, 'changedBytes'>[]): number {
  return items.reduce((sum, { changedBytes }) => sum + changedBytes, 0);
}
