/**
 * The change feed: propagates changes to the AOF and the replicas as RESP commands. A *stream*
 * (`FeedStream`) buffers these commands for one consumer, such as the AOF.
 *
 *   command ──▶ verbatim, or rewritten by its handler ──▶ encoded once ──▶ each stream
 *
 * A *unit* is the set of changes made by one command, transaction or script. Replicas and the AOF
 * apply it atomically, so a unit of several commands is wrapped in MULTI and EXEC. Two examples:
 *
 *     SET k v                          MULTI ∙ SELECT 1 ∙ DEL k ∙ SET k v ∙ EXEC
 *
 * (1) A stream contains only complete units, except while a command runs.
 * (2) SELECT is emitted when a command's database differs from that of the previous command in the
 *     stream.
 */

import { copyBytes, latin1Bytes, writeLatin1 } from '../../common/base/bytes.ts';
import { integerLength, writeInteger } from '../../common/base/number.ts';
import { encodeRequest } from '../../common/resp/request-writer.ts';
import type { Args } from './args.ts';

/** One argument: a Latin-1 string, bytes or an integer. */
export type FeedPart = string | Uint8Array | number;

type FeedTarget = 'log' | 'replicas' | 'redis8';

/** The destination of propagated changes. */
export interface Feed {
  /** Propagates the running command unchanged. */
  verbatim(database: number, args: Args): void;
  /** Propagates a command that changed no data, such as PUBLISH, to replicas only. */
  message(database: number, args: Args): void;
  /** Propagates a rewritten command. */
  command(database: number, parts: readonly FeedPart[]): void;
  /**
   * Ends the current unit. If `isAtomic` is false, the unit's commands are not wrapped in MULTI and
   * EXEC, so each is a separate unit. Returns false if the unit is empty.
   */
  unitEnds(isAtomic: boolean): boolean;
  /**
   * Suspends the current unit so that the server can do other work, as during a busy script. The
   * unit's commands stay out of the streams until it has been resumed with `resumeUnit` and has
   * ended.
   */
  holdUnit(): void;
  resumeUnit(): void;
  /**
   * Returns a feed restricted to one target: the AOF (`log`) or the replicas. The target `redis8`
   * also means the replicas, but matches only if a Redis 8 server has ever connected as a replica.
   * Returns undefined if no stream matches.
   */
  part(goesTo: FeedTarget): Feed | undefined;
}

const star = 42;
const dollar = 36;
const zero = 48;
const carriageReturn = 13;
const newline = 10;
/** The longest header: a type byte, ten digits and CRLF. */
const headerBytesMax = 13;
const bytesMin = 16 * 1024;
/** A buffer that has grown beyond this size is released once it is empty. */
const bytesKept = 1024 * 1024;
const noDatabase = -1;
const multiRequest = latin1Bytes('*1\r\n$5\r\nMULTI\r\n');
const execRequest = latin1Bytes('*1\r\n$4\r\nEXEC\r\n');
const selectBytesMax = 40;
const stampBytesMax = 60;
/**
 * Approximate interval between full `#REPL:` lines. These AOF annotations give the database and the
 * replication ID in addition to the replication offset.
 */
const fullAnnotationIntervalBytes = 1024 * 1024;

/** Prefix of a PING argument that gives the time of the following writes, in Unix milliseconds. */
export const timeMark = 'starling:at ';

/** The position of the replication stream at the end of the latest unit. */
export interface FeedPosition {
  readonly id: string;
  readonly offset: number;
}

/** A server's feed. Encodes each change once and appends it to every stream. */
export class ChangeFeed implements Feed {
  /** Undefined if the changes do not belong to this server's own replication stream. */
  position: FeedPosition | undefined;
  readonly #streams: FeedStream[] = [];

  get isEmpty(): boolean {
    return this.#streams.length === 0;
  }

  add(stream: FeedStream): void {
    // The other streams copy each command from the first, so one that skips commands stays last.
    if (this.#streams.at(-1)?.maySkip === true) this.#streams.splice(-1, 0, stream);
    else this.#streams.push(stream);
  }

  remove(stream: FeedStream): void {
    const at = this.#streams.indexOf(stream);
    if (at >= 0) this.#streams.splice(at, 1);
  }

  verbatim(database: number, args: Args): void {
    const first = this.#streams[0];
    first.add(database, args);
    this.#share(database, first);
  }

  message(database: number, args: Args): void {
    for (const stream of this.#streams) if (stream.takesMessages) stream.add(database, args);
  }

  command(database: number, parts: readonly FeedPart[]): void {
    const first = this.#streams[0];
    first.addParts(database, parts);
    this.#share(database, first);
  }

  unitEnds(isAtomic: boolean): boolean {
    const { position } = this;
    let hasEnded = false;
    for (let i = 0; i < this.#streams.length; i++) {
      if (this.#streams[i].unitEnds(isAtomic)) hasEnded = true;
    }
    if (position === undefined) return hasEnded;
    for (let i = 0; i < this.#streams.length; i++) {
      if (this.#streams[i].annotatesOffset)
        this.#streams[i].annotateOffset(position.id, position.offset);
    }
    return hasEnded;
  }

  holdUnit(): void {
    for (const stream of this.#streams) stream.holdUnit();
  }

  resumeUnit(): void {
    for (const stream of this.#streams) stream.resumeUnit();
  }

  part(goesTo: FeedTarget): Feed | undefined {
    const part = new ChangeFeed();
    for (const stream of this.#streams) {
      if (goesTo === 'redis8' && !stream.reachesRedis8) continue;
      if (stream.takesMessages === (goesTo !== 'log')) part.add(stream);
    }
    return part.isEmpty ? undefined : part;
  }

  #share(database: number, { bytes, length, lastAt }: FeedStream): void {
    for (let i = 1; i < this.#streams.length; i++) {
      this.#streams[i].addEncoded(database, bytes, lastAt, length);
    }
  }
}

/** The clock that commands see, used for timestamps. */
export interface StreamClock {
  readonly nowMs: number;
}

/**
 * The commands of a unit that `holdUnit` has suspended. They are copied back into the stream only
 * once, when the unit ends.
 */
interface HeldUnit {
  /** The bytes written before each suspension. Each call to `holdUnit` adds at most one piece. */
  readonly pieces: Uint8Array[];
  commands: number;
  /** The database selected before the first piece, and the one selected after the last. */
  readonly from: number;
  to: number;
}

/** Buffers the feed for one consumer until the consumer takes the bytes. */
export class FeedStream {
  /** True if the stream may leave out commands. A feed has at most one such stream. */
  readonly maySkip: boolean = false;
  bytes = new Uint8Array(bytesMin);
  /** Number of bytes available to the consumer. */
  length = 0;
  /** Total bytes consumed so far. */
  takenBytes = 0;
  /** Offset of the last command, after any SELECT that precedes it. */
  lastAt = 0;
  /**
   * Whether to emit timestamps, at most one per second: `#TS:` lines in the AOF, and a PING to
   * replicas.
   */
  isStamped = false;
  /** Whether to emit `#REPL:` lines with the replication offset. */
  annotatesOffset = false;
  /** Whether the stream receives commands that change no data, such as PUBLISH. */
  takesMessages = false;
  /**
   * Set once a Redis 8 server has connected as a replica. It is never cleared, because that replica
   * may reconnect and resume from the backlog.
   */
  reachesRedis8 = false;
  readonly #clock: StreamClock;
  #stampedSeconds = 0;
  /** A unit has ended since the last call to `annotateOffset`. */
  #hasEnded = false;
  #annotatedId = '';
  #annotatedShift = 0;
  /** Byte position of the last full `#REPL:` line. */
  #annotatedAt = 0;
  #database = noDatabase;
  #unitAt = 0;
  /** The database that was selected before the unit. */
  #unitDatabase = noDatabase;
  #held: HeldUnit | undefined;
  /** True if the commands from `#unitAt` on continue the suspended unit in `#held`. */
  #isResumed = false;
  #unitCommands = 0;

  constructor(clock: StreamClock) {
    this.#clock = clock;
  }

  /** The database of the latest command, or -1. */
  get database(): number {
    return this.#database;
  }

  /** True if the buffer ends with the commands of a unit that has not ended. */
  get isInUnit(): boolean {
    return this.#unitCommands > 0;
  }

  /** Call when a new file or connection starts, so that SELECT and annotations are repeated. */
  forgetDatabase(): void {
    this.#database = noDatabase;
    this.#stampedSeconds = 0;
    this.#annotatedId = '';
  }

  /** Removes the first `count` bytes, which the consumer has taken. */
  taken(count: number): void {
    if (count < this.length) this.bytes.copyWithin(0, count, this.length);
    this.length -= count;
    this.takenBytes += count;
    if (this.length === 0 && this.bytes.length > bytesKept) this.bytes = new Uint8Array(bytesMin);
  }

  add(database: number, args: Args): void {
    const { bounds, bytes: source, count } = args;
    const from = encodedAt(args);
    if (from >= 0) {
      const end = bounds[2 * count - 1] + 2;
      this.#begin(database, headerBytesMax + end - from);
      const at = writeHeader(this.bytes, this.length, star, count);
      copyBytes(source, from, end, this.bytes, at);
      this.length = at + end - from;
      return;
    }
    let size = headerBytesMax;
    for (let i = 0; i < 2 * count; i += 2) size += bounds[i + 1] - bounds[i] + headerBytesMax + 2;
    this.#begin(database, size);
    const { bytes } = this;
    let at = writeHeader(bytes, this.length, star, count);
    for (let i = 0; i < 2 * count; i += 2) {
      const start = bounds[i];
      const end = bounds[i + 1];
      at = writeHeader(bytes, at, dollar, end - start);
      copyBytes(source, start, end, bytes, at);
      at = writeLineEnd(bytes, at + end - start);
    }
    this.length = at;
  }

  addParts(database: number, parts: readonly FeedPart[]): void {
    let size = headerBytesMax;
    for (let i = 0; i < parts.length; i++) size += lengthOf(parts[i]) + headerBytesMax + 2;
    this.#begin(database, size);
    const { bytes } = this;
    let at = writeHeader(bytes, this.length, star, parts.length);
    for (let i = 0; i < parts.length; i++) {
      at = writeHeader(bytes, at, dollar, lengthOf(parts[i]));
      at = writeLineEnd(bytes, writePart(parts[i], bytes, at));
    }
    this.length = at;
  }

  /** Appends an already encoded command. */
  addEncoded(database: number, source: Uint8Array, start: number, end: number): void {
    this.#begin(database, end - start);
    copyBytes(source, start, end, this.bytes, this.length);
    this.length += end - start;
  }

  unitEnds(isAtomic: boolean): boolean {
    const commands = this.#unitCommands;
    if (commands === 0) return false;
    this.#unitCommands = 0;
    this.#hasEnded = true;
    if (this.#isResumed) this.#insertHeld();
    if (commands === 1 || !isAtomic) return true;
    this.#reserve(multiRequest.length + execRequest.length);
    const { bytes } = this;
    bytes.copyWithin(this.#unitAt + multiRequest.length, this.#unitAt, this.length);
    bytes.set(multiRequest, this.#unitAt);
    this.length += multiRequest.length;
    bytes.set(execRequest, this.length);
    this.length += execRequest.length;
    return true;
  }

  holdUnit(): void {
    if (this.#unitCommands === 0) return;
    this.#held ??= { pieces: [], commands: 0, from: this.#unitDatabase, to: noDatabase };
    const held = this.#held;
    if (this.length > this.#unitAt) held.pieces.push(this.bytes.slice(this.#unitAt, this.length));
    held.commands = this.#unitCommands;
    held.to = this.#database;
    this.length = this.#unitAt;
    this.#database = this.#unitDatabase;
    this.#unitCommands = 0;
    this.#isResumed = false;
  }

  resumeUnit(): void {
    const held = this.#held;
    if (held === undefined || this.#isResumed) return;
    this.#isResumed = true;
    this.#unitAt = this.length;
    this.#unitDatabase = this.#database;
    this.#unitCommands = held.commands;
    this.#database = held.to;
  }

  /** Inserts the commands of the suspended unit before those written since it was last resumed. */
  #insertHeld(): void {
    const { from, pieces } = this.#held as HeldUnit;
    this.#held = undefined;
    this.#isResumed = false;
    const database = this.#database;
    pieces.push(this.bytes.slice(this.#unitAt, this.length));
    this.length = this.#unitAt;
    const framingBytes = selectBytesMax + multiRequest.length + execRequest.length;
    this.#reserve(pieces.reduce((sum, piece) => sum + piece.length, framingBytes));
    // Other units may have selected another database since the first piece was written.
    if (from !== noDatabase && from !== this.#unitDatabase) this.#select(from);
    for (const piece of pieces) {
      this.bytes.set(piece, this.length);
      this.length += piece.length;
    }
    this.#database = database;
  }

  /**
   * Writes a `#REPL:` line after a unit if the replication offset cannot be derived from the number
   * of bytes since the previous line.
   */
  annotateOffset(id: string, offset: number): void {
    if (!this.#hasEnded) return;
    this.#hasEnded = false;
    const at = this.takenBytes + this.length;
    const shift = offset - at;
    const isFar = at - this.#annotatedAt > fullAnnotationIntervalBytes || id !== this.#annotatedId;
    if (shift === this.#annotatedShift && !isFar) return;
    const more = isFar ? `:${this.#database}:${id}` : '';
    const line = `#REPL:${offset}${more}\r\n`;
    if (isFar) this.#annotatedAt = at;
    this.#reserve(line.length);
    this.length = writeLatin1(line, this.bytes, this.length);
    this.#annotatedShift = shift - line.length;
    this.#annotatedId = id;
  }

  /**
   * Writes an annotation, which is skipped when the AOF is loaded. A reader might start right after
   * the annotation, so SELECT and the timestamp are written again before the next command.
   */
  note(line: string): void {
    this.#reserve(line.length);
    this.length = writeLatin1(line, this.bytes, this.length);
    this.#database = noDatabase;
    this.#stampedSeconds = 0;
    this.#hasEnded = true;
  }

  /**
   * Writes the annotation in line[0, end), whose bytes do not count when a reader derives a
   * replication offset.
   */
  uncountedNote(line: Uint8Array, end: number): void {
    this.#reserve(end);
    for (let i = 0; i < end; i++) this.bytes[this.length + i] = line[i];
    this.length += end;
    this.#annotatedShift -= end;
  }

  /** Hands all buffered bytes over to the caller. Large buffers are not copied. */
  give(): Uint8Array {
    const { bytes, length } = this;
    this.takenBytes += length;
    this.length = 0;
    if (2 * length < bytes.length) return bytes.slice(0, length);
    // Allocate a large buffer again, because the next call will probably take as many bytes.
    this.bytes = new Uint8Array(Math.min(bytes.length, bytesKept));
    return bytes.subarray(0, length);
  }

  /** Reserves space for a command of `size` bytes and writes any timestamp and SELECT before it. */
  #begin(database: number, size: number): void {
    this.#reserve(size + selectBytesMax + stampBytesMax);
    if (this.#unitCommands++ === 0) {
      if (this.isStamped) this.#stamp();
      this.#unitAt = this.length;
      this.#unitDatabase = this.#database;
    }
    if (database !== this.#database) this.#select(database);
    this.lastAt = this.length;
  }

  #select(database: number): void {
    const number = String(database);
    const text = `*2\r\n$6\r\nSELECT\r\n$${number.length}\r\n${number}\r\n`;
    this.length = writeLatin1(text, this.bytes, this.length);
    this.#database = database;
  }

  #stamp(): void {
    const seconds = Math.floor(this.#clock.nowMs / 1000);
    if (seconds === this.#stampedSeconds) return;
    // Only replicas need to know that the clock was set back.
    if (seconds < this.#stampedSeconds && !this.takesMessages) return;
    this.#stampedSeconds = seconds;
    if (this.takesMessages) {
      const ping = encodeRequest(['PING', `${timeMark}${seconds * 1000}`]);
      this.bytes.set(ping, this.length);
      this.length += ping.length;
    } else this.length = writeLatin1(`#TS:${seconds}\r\n`, this.bytes, this.length);
  }

  #reserve(size: number): void {
    const needed = this.length + size;
    if (needed <= this.bytes.length) return;
    const grown = new Uint8Array(Math.max(needed, 2 * this.bytes.length));
    grown.set(this.bytes.subarray(0, this.length));
    this.bytes = grown;
  }
}

/**
 * Returns the offset of the first argument's header if the arguments are already in canonical RESP,
 * so that they can be copied in one piece. For a 64-byte SET this takes 20% less time than encoding
 * each argument. Returns -1 if the arguments are not canonical. Also returns -1 if an argument is
 * over 99 bytes, because copying in one piece gains little for long arguments. Line endings are
 * checked here because the parser does not check all of them.
 */
function encodedAt({ bounds, bytes, count }: Args): number {
  const first = bounds[0] - (bounds[1] - bounds[0] > 9 ? 5 : 4);
  if (first < 0) return -1;
  let at = first;
  for (let i = 0; i < 2 * count; i += 2) {
    const start = bounds[i];
    const end = bounds[i + 1];
    const tens = ((end - start) / 10) | 0;
    const ones = end - start - 10 * tens;
    const isHeader =
      tens <= 9 &&
      bytes[at] === dollar &&
      (tens === 0 ? at === start - 4 : at === start - 5 && bytes[at + 1] === zero + tens) &&
      bytes[start - 3] === zero + ones &&
      endsLine(bytes, start - 2);
    if (!isHeader || !endsLine(bytes, end)) return -1;
    at = end + 2;
  }
  return first;
}

function endsLine(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === carriageReturn && bytes[at + 1] === newline;
}

/** Writes a header such as `*3\r\n` or `$16\r\n` and returns the offset after it. */
function writeHeader(bytes: Uint8Array, at: number, mark: number, value: number): number {
  bytes[at] = mark;
  if (value > 9) return writeLineEnd(bytes, writeInteger(value, bytes, at + 1));
  bytes[at + 1] = zero + value;
  return writeLineEnd(bytes, at + 2);
}

function writeLineEnd(bytes: Uint8Array, at: number): number {
  bytes[at] = carriageReturn;
  bytes[at + 1] = newline;
  return at + 2;
}

function lengthOf(part: FeedPart): number {
  if (typeof part !== 'number') return part.length;
  return Number.isSafeInteger(part) ? integerLength(part) : String(part).length;
}

function writePart(part: FeedPart, bytes: Uint8Array, at: number): number {
  if (typeof part === 'string') return writeLatin1(part, bytes, at);
  if (typeof part === 'object') {
    bytes.set(part, at);
    return at + part.length;
  }
  if (Number.isSafeInteger(part)) return writeInteger(part, bytes, at);
  return writeLatin1(String(part), bytes, at);
}

/** Converts a time for `Feed.command`. A number is cheaper to encode than its text. */
export function timePart(atMs: number | bigint): FeedPart {
  return typeof atMs === 'number' ? atMs : `${atMs}`;
}
