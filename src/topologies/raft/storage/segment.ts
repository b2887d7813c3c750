/**
 * One file of the log. Its name gives the index of its first entry.
 *
 * Damage at the end of the last file is either a *torn tail*, a write that a power loss interrupted
 * and that was never acknowledged, or *corruption* of entries that were. A later checkpoint tells
 * them apart, because it says how far the log had been fsynced.
 */
import { indexOfByte } from '../../../common/base/bytes.ts';
import type { Disk, File } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Entry } from '../core/protocol.ts';
import {
  type Checkpoint,
  decodeRecord,
  headerBytes,
  recordBytesAt,
  recordBytesMin,
} from './record.ts';

/** The distance between the entries whose positions are remembered. */
const indexStepBytes = 64 * 1024;
const readBytes = 256 * 1024;
const namePattern = /^log-(\d{16})$/;

export function segmentName(firstIndex: number): string {
  return `log-${String(firstIndex).padStart(16, '0')}`;
}

/** Returns the first index of the segment with this file name, or undefined for another file. */
export function firstIndexOf(name: string): number | undefined {
  const digits = namePattern.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

export class Segment {
  readonly path: string;
  readonly firstIndex: number;
  /** The length of the valid part of the file. */
  bytes = 0;
  readonly #disk: Disk;
  readonly #positions: { readonly index: number; readonly at: number }[] = [];

  constructor(disk: Disk, directory: string, firstIndex: number) {
    this.#disk = disk;
    this.path = `${directory}/${segmentName(firstIndex)}`;
    this.firstIndex = firstIndex;
  }

  /** Records that the entry `index` begins at position `at`. */
  note(index: number, at: number): void {
    const last = this.#positions.at(-1);
    if (last === undefined || at - last.at >= indexStepBytes) this.#positions.push({ index, at });
  }

  /** Forgets everything from position `at` on. */
  shorten(at: number): void {
    this.bytes = at;
    while ((this.#positions.at(-1)?.at ?? -1) >= at) this.#positions.pop();
  }

  /**
   * Passes the intact records to `visit` until it returns false, starting at or shortly before the
   * entry `index`. Returns the position at which it stopped.
   */
  read(
    index: number,
    visit: (record: Entry | Checkpoint, at: number) => boolean,
  ): number | Failure {
    const file = this.#disk.openNow(this.path, 'read');
    if (file instanceof Failure) return file;
    const start = this.#positions.findLast((position) => position.index <= index)?.at ?? 0;
    const end = this.#visit(file, start, visit);
    file.closeNow();
    return end;
  }

  #visit(
    file: File,
    start: number,
    visit: (record: Entry | Checkpoint, at: number) => boolean,
  ): number | Failure {
    let position = start;
    let wanted = readBytes;
    while (position < this.bytes) {
      const piece = new Uint8Array(Math.min(wanted, this.bytes - position));
      const count = file.readAtNow(position, piece, 0, piece.length);
      if (count instanceof Failure) return count;
      if (count < piece.length) return position;
      let at = 0;
      for (let record = decodeRecord(piece, 0); record !== undefined;) {
        if (!visit(record, position + at)) return position + at;
        at += record.record.length;
        record = decodeRecord(piece, at);
      }
      position += at;
      if (at > 0) {
        wanted = readBytes;
        continue;
      }
      // The record is either longer than the piece or damaged.
      wanted = piece.length < headerBytes ? 0 : recordBytesAt(piece, 0);
      if (wanted <= piece.length || position + wanted > this.bytes) break;
    }
    return position;
  }

  /** Returns the highest `syncedIndex` of the checkpoints after position `from`, or 0. */
  syncedIndexAfter(from: number): number | Failure {
    const file = this.#disk.openNow(this.path, 'read');
    if (file instanceof Failure) return file;
    const piece = new Uint8Array(readBytes + recordBytesMin);
    let highest = 0;
    for (let position = from; position < this.bytes; position += readBytes) {
      const count = file.readAtNow(position, piece, 0, piece.length);
      if (count instanceof Failure) {
        file.closeNow();
        return count;
      }
      for (let at = 0; at + recordBytesMin <= count; at++) {
        at = indexOfByte(piece, 0x52, at, count);
        if (at < 0) break;
        if (at + recordBytesMin > count || recordBytesAt(piece, at) !== recordBytesMin) continue;
        const record = decodeRecord(piece, at);
        if (record?.kind === 'checkpoint') highest = Math.max(highest, record.syncedIndex);
      }
    }
    file.closeNow();
    return highest;
  }
}
