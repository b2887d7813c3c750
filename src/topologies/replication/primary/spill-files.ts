/**
 * A contiguous range of the replication stream in temporary files, called segments.
 *
 * (1) A segment is unlinked before its first byte is written, so the operating system frees it
 *     however the process ends. No name is used twice, because Windows keeps the name of an
 *     unlinked file until the file is closed.
 * (2) Only `freeNow` waits for the disk. Bytes join the range when their write has completed.
 * (3) A segment may be dropped at any time. A write to it then ends without an effect or an error.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Disk, File } from '../../../common/platform/disk.ts';
import { type Done, Failure, failure } from '../../../common/platform/failure.ts';

interface Segment {
  readonly start: number;
  end: number;
  /** Like `end`, but includes the write in progress. */
  writingEnd: number;
  reader?: File;
  /** Only the last segment has one. */
  writer?: File | undefined;
  /** The number of reads in progress. */
  reads: number;
}

const ignore = (): void => {};

export class SpillFiles {
  /** A segment of this size takes no more writes. */
  segmentBytes = 0;
  readonly #disk: Disk;
  readonly #pathOf: (number: number) => string;
  readonly #segments: Segment[] = [];
  #created = 0;

  constructor(disk: Disk, pathOf: (number: number) => string) {
    this.#disk = disk;
    this.#pathOf = pathOf;
  }

  /** The stream offsets of the range. Both are 0 if there is no segment. */
  get start(): number {
    return this.#segments.at(0)?.start ?? 0;
  }

  get end(): number {
    return this.#segments.at(-1)?.end ?? 0;
  }

  /** Includes the write in progress. */
  get sizeBytes(): number {
    return (this.#segments.at(-1)?.writingEnd ?? 0) - this.start;
  }

  has(offset: number): boolean {
    return offset >= this.start && offset < this.end;
  }

  /** Adds the stream from `offset` on. After a failure, the caller must drop all segments. */
  append(offset: number, bytes: Uint8Array, done: Done<undefined>): void {
    const segment = this.#segmentFor(offset);
    segment.writingEnd += bytes.length;
    const written: Done<undefined> = (failed) => {
      if (failed === undefined) segment.end = segment.writingEnd;
      done(this.#segments.includes(segment) ? failed : undefined);
    };
    if (segment.writer !== undefined) {
      segment.writer.write(bytes, 0, bytes.length, written);
      return;
    }
    this.#create((files) => {
      if (files instanceof Failure) written(files);
      else if (this.#segments.includes(segment)) {
        [segment.writer, segment.reader] = files;
        segment.writer.write(bytes, 0, bytes.length, written);
      } else {
        for (const file of files) file.close(ignore);
        done(undefined);
      }
    });
  }

  #segmentFor(offset: number): Segment {
    const last = this.#segments.at(-1);
    if (last !== undefined) {
      assert(last.end === last.writingEnd, 'spill: one write at a time');
      assert(last.end === offset, 'spill: the range has no gap');
      if (last.end - last.start < this.segmentBytes) return last;
      last.writer?.close(ignore);
      last.writer = undefined;
    }
    const segment = { start: offset, end: offset, writingEnd: offset, reads: 0 };
    this.#segments.push(segment);
    return segment;
  }

  #create(done: Done<readonly [writer: File, reader: File]>): void {
    const disk = this.#disk;
    const path = this.#pathOf(++this.#created);
    const fail = (failed: Failure, ...files: File[]): void => {
      for (const file of files) file.close(ignore);
      disk.unlink(path, () => done(failed));
    };
    disk.open(path, 'write', (writer) => {
      if (writer instanceof Failure) return fail(writer);
      disk.open(path, 'read', (reader) => {
        if (reader instanceof Failure) return fail(reader, writer);
        disk.unlink(path, (failed) =>
          failed === undefined ? done([writer, reader]) : fail(failed, writer, reader),
        );
      });
    });
  }

  /** Reads at least one byte at stream offset `offset`. `done` gets their number. */
  read(offset: number, target: Uint8Array, done: Done<number>): void {
    const segment = this.#segments.find(({ end, start }) => offset >= start && offset < end);
    assert(segment?.reader !== undefined, 'spill: the offset is within range');
    const length = Math.min(target.length, segment.end - offset);
    segment.reads++;
    segment.reader.readAt(offset - segment.start, target, 0, length, (count) => {
      segment.reads--;
      // After `freeNow` has emptied a file, a late write lands at the wrong position.
      done(count === 0 || !this.#segments.includes(segment) ? failure('EIO') : count);
    });
  }

  /** Drops the segments that end at or before `neededFrom`. */
  trim(neededFrom: number): void {
    const segments = this.#segments;
    while (segments.length > 0 && segments[0].writingEnd <= neededFrom) {
      const { reader, writer } = segments.shift() as Segment;
      reader?.close(ignore);
      writer?.close(ignore);
    }
  }

  /**
   * Drops all segments. Their space is free on return, except for an older one that is being read.
   */
  freeNow(): void {
    for (const { reader, reads, writer } of this.#segments.splice(0)) {
      writer?.truncateNow(0);
      writer?.close(ignore);
      if (reads === 0) reader?.closeNow();
      else reader?.close(ignore);
    }
  }
}
