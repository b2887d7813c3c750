/**
 * The format of a change file: a checksum, the file's own name, the upload interval, then commands
 * as in the append-only file. A timestamp precedes the first command of each second.
 *
 *   #BACKUP:9c1f…\r\n  #FILE:2026-…aof\r\n  #NEXT:5\r\n  #TS:1782050579\r\n  *2\r\n$6\r\n…
 *
 * (1) A file holds only whole units. A unit is a single command, or a transaction from MULTI to
 *     EXEC.
 * (2) A file has its own SELECT, so it does not depend on the database that an earlier file
 *     selected.
 * (3) AOF loaders skip lines that start with `#`, so files can be concatenated.
 * (4) Files written by earlier releases do not contain their name or the upload interval.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { joinBytes, latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import type { Failure } from '../../../common/platform/failure.ts';
import { needMore, protocolError, RequestParser } from '../../../common/resp/request-parser.ts';
import type { Request } from '../../../database/engine/registry/key-specs.ts';
import { damagedFile, misplacedFile } from './file-faults.ts';
import type { ChangesFile } from './names.ts';
import type { StoredFile } from './store.ts';

const hash = 35;
const newline = 10;
const sumPrefix = '#BACKUP:';
const namePrefix = '#FILE:';
const sumDigits = 16;
const headBytes = sumPrefix.length + sumDigits + 2;
const stampPattern = /^#TS:(\d{1,15})\r\n$/;
const annotationBytesMax = 127;
/** What encryption to one recipient adds to a small file. */
const ageBytesMin = 200;
/** The clock may be set back by at most this much within one sequence of change files. */
const clockStepMsMax = 5000;

/** Returns the contents of the change file `name`, with its checksum. */
export function encodeChanges(pieces: readonly Uint8Array[], name: string): Uint8Array {
  const encoded = joinBytes([new Uint8Array(headBytes), latin1Bytes(nameLine(name)), ...pieces]);
  encoded.set(latin1Bytes(`${sumPrefix}${sumOf(encoded)}\r\n`));
  return encoded;
}

/** The line that ties a file's contents to its name, so that a misplaced file is detected. */
export function nameLine(name: string): string {
  return `${namePrefix}${name}\r\n`;
}

/** The line that says within how many seconds the next file is closed if the data changes. */
export function intervalLine(seconds: number): Uint8Array {
  return latin1Bytes(`#NEXT:${seconds}\r\n`);
}

/** Returns the time in milliseconds that a file's `intervalLine` states, if it has one. */
export function uploadIntervalOf(encoded: Uint8Array): number | undefined {
  const head = latin1(encoded, 0, Math.min(encoded.length, headBytes + 2 * annotationBytesMax));
  const found = /^#BACKUP:.*\r\n#FILE:.*\r\n#NEXT:(\d{1,9})\r\n/.exec(head);
  return found === null ? undefined : Number(found[1]) * 1000;
}

/** Returns true if the size of a change file shows that it has no command. */
export function isIdle({ isEncrypted, name, sizeBytes }: StoredFile): boolean {
  const textBytes = headBytes + nameLine(name).length + intervalLine(9999).length;
  return sizeBytes <= textBytes + (isEncrypted ? ageBytesMin : 0);
}

/** Returns true if the file's checksum matches. */
export function isIntact(encoded: Uint8Array): boolean {
  if (encoded.length < headBytes) return false;
  return latin1(encoded, 0, headBytes) === `${sumPrefix}${sumOf(encoded)}\r\n`;
}

/** Returns true if an intact file was written under this name. */
function belongsTo(encoded: Uint8Array, { atMs, name }: ChangesFile): boolean {
  const line = latin1(encoded, headBytes, Math.min(encoded.length, headBytes + annotationBytesMax));
  if (line.startsWith(namePrefix)) return line.startsWith(nameLine(name));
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
  for (let at = 0; at < log.length;) {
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

/** The command that a scan has just read. It is valid only during the call that receives it. */
export interface LoggedCommand extends Request {
  /** In lower case. */
  readonly name: string;
  readonly database: number;
  readonly second: number;
  /** The offset in the file at which the command's unit starts. */
  readonly unitAt: number;
  readonly isInTransaction: boolean;
  /** Returns the first `bytesMax` bytes of an argument, or an empty string if there is none. */
  argument(index: number, bytesMax?: number): string;
}

class ScannedCommand implements LoggedCommand {
  bytes: Uint8Array = new Uint8Array(0);
  bounds: Int32Array = new Int32Array(0);
  count = 0;
  name = '';
  database = 0;
  second = 0;
  unitAt = 0;
  isInTransaction = false;

  argument(index: number, bytesMax = Number.POSITIVE_INFINITY): string {
    if (index >= this.count) return '';
    const start = this.bounds[2 * index];
    return latin1(this.bytes, start, Math.min(this.bounds[2 * index + 1], start + bytesMax));
  }
}

/** Reads consecutive change files in order, up to the end of the target second `toSecond`. */
export class ChangesScan {
  /** The number of bytes in the files read so far, up to the end of the target second. */
  length = 0;
  /** True once a change after the target second is found. The remaining files are not needed. */
  isOver = false;
  readonly #toSecond: number;
  readonly #visit: ((command: LoggedCommand) => void) | undefined;
  readonly #parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });
  readonly #command = new ScannedCommand();

  constructor(toSecond: number | undefined, visit?: (command: LoggedCommand) => void) {
    this.#toSecond = toSecond ?? Number.POSITIVE_INFINITY;
    this.#visit = visit;
  }

  /** Verifies and adds the next file. */
  addFile(file: ChangesFile, encoded: Uint8Array): Failure | undefined {
    if (!isIntact(encoded)) return damagedFile(file.name);
    if (!belongsTo(encoded, file)) return misplacedFile(file.name);
    return this.add(encoded) ? undefined : damagedFile(file.name);
  }

  /** Adds the next file. Returns false if it does not consist of whole units. */
  add(encoded: Uint8Array): boolean {
    const command = this.#command;
    command.isInTransaction = false;
    for (let at = 0; at < encoded.length;) {
      if (!command.isInTransaction) command.unitAt = at;
      const isAnnotation = encoded[at] === hash;
      const next = isAnnotation ? this.#annotation(encoded, at) : this.#request(encoded, at);
      if (next < 0) return false;
      if (!command.isInTransaction && command.second > this.#toSecond) {
        this.isOver = true;
        this.length += command.unitAt;
        return true;
      }
      if (!isAnnotation) {
        const name = asciiLower(command.argument(0));
        command.name = name;
        if (name === 'multi' || name === 'exec') command.isInTransaction = name === 'multi';
        else if (name === 'select') command.database = Number(command.argument(1));
        this.#visit?.(command);
      }
      at = next;
    }
    this.length += encoded.length;
    return !command.isInTransaction;
  }

  #annotation(bytes: Uint8Array, at: number): number {
    const end = bytes.subarray(at, at + annotationBytesMax).indexOf(newline);
    if (end < 0) return needMore;
    const stamp = stampPattern.exec(latin1(bytes, at, at + end + 1));
    if (stamp !== null) this.#command.second = Math.max(this.#command.second, Number(stamp[1]));
    return at + end + 1;
  }

  #request(bytes: Uint8Array, at: number): number {
    const count = this.#parser.next(bytes, at, bytes.length);
    if (count <= 0) {
      this.#parser.forget();
      return count === needMore ? needMore : protocolError;
    }
    const command = this.#command;
    command.bytes = bytes;
    command.bounds = this.#parser.bounds;
    command.count = count;
    return this.#parser.position;
  }
}
