/**
 * A resume point is an AOF annotation that states the exact replication position of the data up to
 * that line. A server that loads the AOF can continue from there with a partial resync.
 *
 *   #RESUME:<offset of this line>:<replication offset>:<database>:<checksum>[:<replication ID>]
 *   #RESUME:none                                               revokes the previous resume point
 *
 * A resume point is used only if no command follows it. It therefore stays true whatever part of
 * the file is lost, and whichever server appends to the file.
 *
 * A resume point is used only if its checksum matches the base and the bytes before the line.
 * Otherwise a file has been replaced or edited, for example to remove a FLUSHALL, and the data no
 * longer matches the position.
 *
 * The replication ID is omitted if it is the same as in the file's previous resume point.
 */
import { Crc64 } from '../../base/crc64.ts';
import type { FeedStream } from '../../engine/feed.ts';

export interface ResumePoint {
  readonly id: string;
  readonly offset: number;
  /** The database that the replication stream has selected. */
  readonly database: number;
}

export const resumePrefix = '#RESUME:';
const pattern = /^#RESUME:(\d{1,15}):(\d{1,15}):(\d{1,10}):([0-9a-f]{1,8})(?::([0-9a-f]{40}))?\r$/;

/** What a resume point says about the contents of the AOF before the file offset `at`. */
export interface StatedContents {
  readonly at: number;
  readonly checksum: number;
}

export function contentsChecksum(base: number, increment: Crc64): number {
  return (base ^ increment.lo) >>> 0;
}

export class ResumePointWriter {
  /** The checksum of the base that the current file follows. Undefined during a rewrite. */
  base: number | undefined;
  /** The checksum of the current file, up to `#summedAt`. Undefined if it is unknown. */
  #crc: Crc64 | undefined = new Crc64();
  /** Counted like `FeedStream.takenBytes`. */
  #summedAt = 0;
  readonly #stream: FeedStream;
  #latest: ResumePoint | 'none' | undefined;
  /** The end of the latest line, counted like `FeedStream.takenBytes`. */
  #latestEndAt = -1;

  constructor(stream: FeedStream) {
    this.#stream = stream;
  }

  /** Called when the AOF continues in another file. */
  reset(): void {
    this.#latest = undefined;
  }

  /** Continues in a file whose contents have this checksum. */
  useFile(crc: Crc64 | undefined): void {
    this.#crc = crc;
    this.#summedAt = this.#stream.takenBytes;
    this.reset();
  }

  /** Extends the checksum over the first `count` buffered bytes, before they leave the buffer. */
  sum(count: number): void {
    const { bytes, takenBytes } = this.#stream;
    const start = Math.max(0, this.#summedAt - takenBytes);
    if (start >= count) return;
    this.#crc?.update(bytes, start, count);
    this.#summedAt = takenBytes + count;
  }

  /** True if the AOF ends with a resume point that has this replication ID. */
  endsWith(id: string): boolean {
    const { length, takenBytes } = this.#stream;
    return this.#hasId(id) && this.#latestEndAt === takenBytes + length;
  }

  /** `fileBytes` is the size of the file, without the buffered changes. */
  write(point: ResumePoint, fileBytes: number): void {
    const { database, id, offset } = point;
    if (this.base === undefined || this.#crc === undefined) return;
    this.sum(this.#stream.length);
    const checksum = contentsChecksum(this.base, this.#crc).toString(16);
    const at = fileBytes + this.#stream.length;
    this.#line(`${at}:${offset}:${database}:${checksum}${this.#hasId(id) ? '' : `:${id}`}`);
    this.#latest = point;
  }

  revoke(): void {
    if (this.#latest !== 'none') this.#line('none');
    this.#latest = 'none';
  }

  #hasId(id: string): boolean {
    return typeof this.#latest === 'object' && this.#latest.id === id;
  }

  #line(text: string): void {
    const stream = this.#stream;
    stream.uncountedNote(`${resumePrefix}${text}\r\n`);
    this.#latestEndAt = stream.takenBytes + stream.length;
  }
}

/** Follows the resume points of one file while it is loaded. */
export class ResumePointReader {
  /** The position of the data that has been loaded so far, if it is known. */
  point: ResumePoint | undefined;
  /** From the latest resume point, even if commands follow it. The caller must verify it. */
  contents: StatedContents | undefined;
  #id: string | undefined;

  /** Reads a line that starts with `resumePrefix`, at file offset `at`. */
  read(line: string, at: number): void {
    const found = pattern.exec(line);
    const isValid = found !== null && Number(found[1]) === at;
    const id = isValid ? (found[5] ?? this.#id) : undefined;
    if (found !== null) this.contents = { at, checksum: Number.parseInt(found[4], 16) };
    this.#id = id;
    this.point =
      found === null || id === undefined
        ? undefined
        : { id, offset: Number(found[2]), database: Number(found[3]) };
  }
}
