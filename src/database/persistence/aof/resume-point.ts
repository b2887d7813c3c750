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
import { writeLatin1 } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import { writeInteger } from '../../../common/base/number.ts';
import type { FeedStream } from '../../engine/feed.ts';

export interface ResumePoint {
  readonly id: string;
  readonly offset: number;
  /** The database that the replication stream has selected. */
  readonly database: number;
}

export const resumePrefix = '#RESUME:';
const colon = 58;
const hexDigits = '0123456789abcdef';
const lineBytesMax = 128;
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
  /** A replica writes a line in every turn, so it is built without strings. */
  readonly #line = new Uint8Array(lineBytesMax);

  constructor(stream: FeedStream) {
    this.#stream = stream;
    writeLatin1(resumePrefix, this.#line, 0);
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

  /** Returns the checksum of the current file with the buffered changes, if it is known. */
  sumAll(): Crc64 | undefined {
    this.sum(this.#stream.length);
    return this.#crc;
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
    const line = this.#line;
    let at = writeField(fileBytes + this.#stream.length, line, resumePrefix.length);
    at = writeField(offset, line, at);
    at = writeField(database, line, at);
    at = writeHex(contentsChecksum(this.base, this.#crc) | 0, line, at);
    this.#endLine(this.#hasId(id) ? at : writeLatin1(`:${id}`, line, at));
    this.#latest = point;
  }

  revoke(): void {
    if (this.#latest !== 'none')
      this.#endLine(writeLatin1('none', this.#line, resumePrefix.length));
    this.#latest = 'none';
  }

  #hasId(id: string): boolean {
    return typeof this.#latest === 'object' && this.#latest.id === id;
  }

  #endLine(at: number): void {
    const stream = this.#stream;
    stream.uncountedNote(this.#line, writeLatin1('\r\n', this.#line, at));
    this.#latestEndAt = stream.takenBytes + stream.length;
  }
}

function writeField(value: number, line: Uint8Array, at: number): number {
  const end = writeInteger(value, line, at);
  line[end] = colon;
  return end + 1;
}

/** Writes 32 bits without leading zeros. */
function writeHex(value: number, line: Uint8Array, at: number): number {
  let end = at;
  for (let shift = (31 - Math.clz32(value | 1)) & ~3; shift >= 0; shift -= 4) {
    line[end++] = hexDigits.charCodeAt((value >>> shift) & 15);
  }
  return end;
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
