/**
 * Loads an RDB file into a keyspace step by step, by feeding chunks of the file to an `RdbReader`.
 *
 *   open ──▶ step, step, ... ──▶ 'done' | 'failed'
 *
 * If the file is still being written, a step can also return 'waiting'.
 */
import type { Disk, File } from '../../common/platform/disk.ts';
import { Failure } from '../../common/platform/failure.ts';
import { RdbReader, type RdbReaderOptions } from './rdb/rdb-reader.ts';

/** An RDB file that is still being written by a restore from a backup. */
export interface ArrivingFile {
  readonly path: string;
  /** Upper bound on the final size. */
  readonly bytesMax: number;
  isWhole: boolean;
}

/** A piece stays in the CPU cache between reading and parsing. */
const pieceBytes = 128 * 1024;
/** Extra buffer space, because a pipe or a growing file holds more than its reported size. */
const pieceBytesMin = 16 * 1024;

export class RdbLoad {
  readonly reader: RdbReader;
  /** Size of the file when it was opened. */
  readonly totalBytes: number;
  readonly #file: File;
  readonly #piece: Uint8Array;
  /** Bytes of the file that were read. */
  #readBytes = 0;
  #failure: Failure | undefined;
  readonly #arriving: ArrivingFile | undefined;

  private constructor(
    file: File,
    totalBytes: number,
    options: RdbReaderOptions,
    arriving?: ArrivingFile,
  ) {
    this.#file = file;
    this.#arriving = arriving;
    this.totalBytes = totalBytes;
    this.#piece = new Uint8Array(Math.min(pieceBytes, totalBytes + pieceBytesMin));
    this.reader = new RdbReader(options);
  }

  static open(disk: Disk, path: string, options: RdbReaderOptions): RdbLoad | Failure {
    const stat = disk.statNow(path);
    if (stat instanceof Failure) return stat;
    const file = disk.openNow(path, 'read');
    return file instanceof Failure ? file : new RdbLoad(file, stat.sizeBytes, options);
  }

  static openArriving(
    disk: Disk,
    arriving: ArrivingFile,
    options: RdbReaderOptions,
  ): RdbLoad | Failure {
    const file = disk.openNow(arriving.path, 'read');
    if (file instanceof Failure) return file;
    return new RdbLoad(file, arriving.bytesMax, options, arriving);
  }

  /** Loads about `bytes` more bytes of the file. */
  step(bytes: number): 'more' | 'waiting' | 'done' | 'failed' {
    const { reader } = this;
    const until = reader.position + bytes;
    while (reader.position < until) {
      const progress = reader.step(until - reader.position);
      if (progress === 'hungry') {
        if (!this.#feed()) return 'waiting';
      } else if (progress !== 'more') {
        this.#file.closeNow();
        return progress;
      } else if (reader.isCompressed) {
        // The position in a compressed file says little about the work that was done.
        break;
      }
    }
    return 'more';
  }

  /** Gives up a load that has not ended. */
  abandon(): void {
    this.#file.closeNow();
  }

  /** The log lines that explain a failure. */
  get errorLines(): readonly string[] {
    const { error } = this.reader;
    const unread = this.#failure;
    const lines = error?.lines ?? [];
    return unread === undefined
      ? lines
      : [`Error reading the RDB file: ${unread.message}`, ...lines];
  }

  /** Feeds the next chunk to the reader. Returns false if that chunk has not been written yet. */
  #feed(): boolean {
    const piece = this.#piece;
    const isWhole = this.#arriving?.isWhole !== false;
    const count = this.#file.readAtNow(this.#readBytes, piece, 0, piece.length);
    if (count === 0 && !isWhole) return false;
    if (count instanceof Failure) this.#failure = count;
    if (count instanceof Failure || count === 0) {
      this.reader.end();
      return true;
    }
    this.#readBytes += count;
    this.reader.feed(piece, 0, count);
    return true;
  }
}
