/**
 * The format of a change file: a checksum, the file's own name, then commands as in the append-only
 * file. A timestamp precedes the first command of each second.
 *
 *   #BACKUP:9c1f…\r\n  #FILE:2026-…aof\r\n  #TS:1782050579\r\n  *2\r\n$6\r\nSELECT\r\n…
 *
 * (1) A file holds only whole units. A unit is a single command, or a transaction from MULTI to
 *     EXEC.
 * (2) A file has its own SELECT, so it does not depend on the database that an earlier file
 *     selected.
 * (3) AOF loaders skip lines that start with `#`, so files can be concatenated.
 * (4) Files written by earlier releases do not contain their name.
 */
import { asciiLower } from '../../base/ascii.ts';
import { joinBytes, latin1, latin1Bytes } from '../../base/bytes.ts';
import { Crc64 } from '../../base/crc64.ts';
import type { Failure } from '../../platform/failure.ts';
import { needMore, protocolError, RequestParser } from '../../resp/request-parser.ts';
import { damagedFile, misplacedFile } from './file-faults.ts';
import type { ChangesFile } from './names.ts';

const hash = 35;
const newline = 10;
const mark = '#BACKUP:';
const nameMark = '#FILE:';
const sumDigits = 16;
const headBytes = mark.length + sumDigits + 2;
const stampPattern = /^#TS:(\d{1,15})\r\n$/;
const annotationBytesMax = 127;
/** The clock may be set back by at most this much within one sequence of change files. */
const clockStepMsMax = 5000;

/** Returns the contents of the change file `name`, with its checksum. */
export function encodeChanges(pieces: readonly Uint8Array[], name: string): Uint8Array {
  const encoded = joinBytes([new Uint8Array(headBytes), latin1Bytes(nameLine(name)), ...pieces]);
  encoded.set(latin1Bytes(`${mark}${sumOf(encoded)}\r\n`));
  return encoded;
}

/** The line that ties a file's contents to its name, so that a misplaced file is detected. */
export function nameLine(name: string): string {
  return `${nameMark}${name}\r\n`;
}

/** Returns true if the file's checksum matches. */
export function isIntact(encoded: Uint8Array): boolean {
  if (encoded.length < headBytes) return false;
  return latin1(encoded, 0, headBytes) === `${mark}${sumOf(encoded)}\r\n`;
}

/** Returns true if an intact file was written under this name. */
function belongsTo(encoded: Uint8Array, { atMs, name }: ChangesFile): boolean {
  const line = latin1(encoded, headBytes, Math.min(encoded.length, headBytes + annotationBytesMax));
  if (line.startsWith(nameMark)) return line.startsWith(nameLine(name));
  // An older file has no name line (4). Reject such a file only if its first change is later than
  // the time in its name.
  const stamp = /^#TS:(\d{1,15})\r\n/.exec(line);
  return stamp === null || Number(stamp[1]) * 1000 <= atMs + clockStepMsMax;
}

function sumOf(encoded: Uint8Array): string {
  const crc = new Crc64();
  crc.update(encoded, headBytes, encoded.length);
  return [crc.hi, crc.lo].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}

/**
 * Extracts the changes and timestamps from a part of the append-only file. Returns undefined unless
 * the part starts and ends between units.
 */
export function changesIn(log: Uint8Array): Uint8Array | undefined {
  const parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });
  const bytes = new Uint8Array(log.length);
  let length = 0;
  for (let at = 0; at < log.length; ) {
    const isNote = log[at] === hash;
    let end = log.subarray(at, at + annotationBytesMax).indexOf(newline) + at + 1;
    if (!isNote) end = parser.next(log, at, log.length) > 0 ? parser.position : at;
    if (end <= at) return undefined;
    if (!isNote || stampPattern.test(latin1(log, at, end))) {
      bytes.set(log.subarray(at, end), length);
      length += end - at;
    }
    at = end;
  }
  return bytes.subarray(0, length);
}

/** Describes the command that a restore stops before. */
export interface CommandFilter {
  /** Case-insensitive. */
  readonly name: string;
  /** If set, a command that takes keys matches only if `isKey` accepts one of its arguments. */
  readonly isKey?: ((key: string) => boolean) | undefined;
  /** If set, a command that affects a single database matches only if it ran in this database. */
  readonly database?: number | undefined;
}

export interface FoundCommand {
  /** The offset at which the command's unit starts, in the concatenation of all files. */
  readonly at: number;
  readonly second: number;
}

const serverCommands = new Set(['flushall', 'swapdb']);

/** Reads consecutive change files in order, up to the end of the target second `toSecond`. */
export class ChangesScan {
  /** The number of bytes in the files read so far, up to the end of the target second. */
  length = 0;
  /** True once a change after the target second is found. The remaining files are not needed. */
  isOver = false;
  /** The last unit that contains a matching command. */
  found: FoundCommand | undefined;
  readonly #toSecond: number;
  readonly #filter: CommandFilter | undefined;
  readonly #parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });
  #second = 0;
  #database = 0;
  #argumentCount = 0;

  constructor(toSecond: number | undefined, filter?: CommandFilter) {
    this.#toSecond = toSecond ?? Number.POSITIVE_INFINITY;
    this.#filter = filter && { ...filter, name: asciiLower(filter.name) };
  }

  /** Verifies and adds the next file. */
  addFile(file: ChangesFile, encoded: Uint8Array): Failure | undefined {
    if (!isIntact(encoded)) return damagedFile(file.name);
    if (!belongsTo(encoded, file)) return misplacedFile(file.name);
    return this.add(encoded) ? undefined : damagedFile(file.name);
  }

  /** Adds the next file. Returns false if it does not consist of whole units. */
  add(encoded: Uint8Array): boolean {
    let unitAt = 0;
    let isOpen = false;
    for (let at = 0; at < encoded.length; ) {
      if (!isOpen) unitAt = at;
      const next = encoded[at] === hash ? this.#note(encoded, at) : this.#request(encoded, at);
      if (next < 0) return false;
      if (!isOpen && this.#second > this.#toSecond) {
        this.isOver = true;
        this.length += unitAt;
        return true;
      }
      if (encoded[at] !== hash) {
        const name = asciiLower(this.#argument(encoded, 0));
        if (name === 'multi') isOpen = true;
        else if (name === 'exec') isOpen = false;
        else if (name === 'select') this.#database = Number(this.#argument(encoded, 1));
        if (this.#matches(encoded, name))
          this.found = { at: this.length + unitAt, second: this.#second };
      }
      at = next;
    }
    this.length += encoded.length;
    return !isOpen;
  }

  #note(bytes: Uint8Array, at: number): number {
    const end = bytes.subarray(at, at + annotationBytesMax).indexOf(newline);
    if (end < 0) return needMore;
    const stamp = stampPattern.exec(latin1(bytes, at, at + end + 1));
    if (stamp !== null) this.#second = Math.max(this.#second, Number(stamp[1]));
    return at + end + 1;
  }

  #request(bytes: Uint8Array, at: number): number {
    const count = this.#parser.next(bytes, at, bytes.length);
    this.#argumentCount = count;
    if (count > 0) return this.#parser.position;
    this.#parser.forget();
    return count === needMore ? needMore : protocolError;
  }

  #matches(bytes: Uint8Array, name: string): boolean {
    if (this.#filter?.name !== name) return false;
    const { database = this.#database, isKey } = this.#filter;
    if (serverCommands.has(name)) return true;
    if (database !== this.#database) return false;
    if (isKey === undefined || name === 'flushdb') return true;
    for (let i = 1; i < this.#argumentCount; i++) if (isKey(this.#argument(bytes, i))) return true;
    return false;
  }

  #argument(bytes: Uint8Array, index: number): string {
    const { bounds } = this.#parser;
    return index < this.#argumentCount
      ? latin1(bytes, bounds[2 * index], bounds[2 * index + 1])
      : '';
  }
}
