/**
 * A contiguous range of the replication stream in temporary files, called segments.
 *
 * (1) A segment is unlinked before its first byte is written, so the operating system frees it
 *     however the process ends. No name is used twice, because Windows keeps the name of an
 *     unlinked file until the file is closed.
 * (2) Writes are synchronous and never fsynced. They only reach the page cache, and if the disk
 *     falls behind, they slow the server down instead of queuing up in memory.
 */
import { assert } from '../../base/assert.ts';
import { pathIn } from '../../persistence/rdb-file.ts';
import type { Disk, File } from '../../platform/disk.ts';
import { Failure, failure } from '../../platform/failure.ts';
import type { Host } from '../../platform/host.ts';

interface SpillPlatform {
  readonly disk: Disk;
  readonly host: Pick<Host, 'currentDirectory' | 'fileMark'>;
}

interface Segment {
  readonly reader: File;
  readonly start: number;
  end: number;
}

export class SpillFiles {
  /** The bytes that the last segment can still take. */
  roomBytes = 0;
  readonly #platform: SpillPlatform;
  readonly #segments: Segment[] = [];
  #writer: File | undefined;
  #created = 0;

  constructor(platform: SpillPlatform) {
    this.#platform = platform;
  }

  /** The stream offsets of the range. Both are 0 if there is no segment. */
  get start(): number {
    return this.#segments.at(0)?.start ?? 0;
  }

  get end(): number {
    return this.#segments.at(-1)?.end ?? 0;
  }

  get sizeBytes(): number {
    return this.end - this.start;
  }

  has(offset: number): boolean {
    return offset >= this.start && offset < this.end;
  }

  /** Starts a segment for up to `sizeBytes` bytes of the stream from `offset` on. */
  addSegment(offset: number, sizeBytes: number): Failure | undefined {
    assert(this.#segments.length === 0 || offset === this.end, 'spill: the range has no gap');
    const { disk, host } = this.#platform;
    this.#closeWriter();
    const path = pathIn(host.currentDirectory(), `temp-${host.fileMark}-${++this.#created}.spill`);
    const writer = disk.openNow(path, 'write');
    if (writer instanceof Failure) return writer;
    const reader = disk.openNow(path, 'read');
    const failed = reader instanceof Failure ? reader : disk.unlinkNow(path);
    if (reader instanceof Failure || failed !== undefined) {
      writer.closeNow();
      if (!(reader instanceof Failure)) reader.closeNow();
      disk.unlink(path, () => {});
      return failed;
    }
    this.#segments.push({ reader, start: offset, end: offset });
    this.#writer = writer;
    this.roomBytes = sizeBytes;
    return undefined;
  }

  /** After a failure, the caller must drop all segments. */
  append(bytes: Uint8Array, start: number, end: number): Failure | undefined {
    assert(this.#writer !== undefined && end - start <= this.roomBytes, 'spill: the bytes fit');
    const written = this.#writer.writeNow(bytes, start, end);
    if (written instanceof Failure) return written;
    if (written < end - start) return failure('ENOSPC');
    this.#segments[this.#segments.length - 1].end += written;
    this.roomBytes -= written;
    return undefined;
  }

  /** Reads between 1 and `bytesMax` bytes at stream offset `offset`, and returns their number. */
  read(offset: number, target: Uint8Array, bytesMax: number): number | Failure {
    assert(this.has(offset), 'spill: the offset is within range');
    const { end, reader, start } = this.#segments.find((it) => offset < it.end) as Segment;
    const count = reader.readAtNow(offset - start, target, 0, Math.min(bytesMax, end - offset));
    return count === 0 ? failure('EIO') : count;
  }

  /** Drops the segments that end at or before `neededFrom`. */
  trim(neededFrom: number): void {
    const segments = this.#segments;
    // The close is asynchronous, because it frees the file's blocks.
    while (segments.length > 0 && segments[0].end <= neededFrom)
      segments.shift()?.reader.close(() => {});
    if (segments.length === 0) this.#closeWriter();
  }

  #closeWriter(): void {
    this.#writer?.close(() => {});
    this.#writer = undefined;
    this.roomBytes = 0;
  }
}
