/**
 * The arguments of the running command. `Args` is a reusable view of a request: `bytes` holds the
 * data, and `bounds` holds the start and end offset of each argument. Nothing is copied and no
 * string is created unless a method says so. Index 0 is the command name.
 *
 * (1) The bytes belong to the receive buffer or to a queued command. A command handler must not
 *     keep a reference to them after it returns.
 * (2) Parsing methods throw `ReplyError` with Redis's error text.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { joinBytes, latin1, stringBytesMax, textBytesMax } from '../../common/base/bytes.ts';
import {
  parseDouble,
  parseInt64,
  parseIntegerLossy,
  parseSafeInteger,
} from '../../common/base/number.ts';
import { fail, replyErrors } from './reply-error.ts';

export interface KeptRequest {
  readonly bytes: Uint8Array;
  readonly bounds: Int32Array;
  readonly count: number;
}

/** Copies these arguments into one request. */
export function joinRequest(parts: readonly Uint8Array[]): KeptRequest {
  const bounds = new Int32Array(2 * parts.length);
  let end = 0;
  parts.forEach((part, i) => {
    bounds[2 * i] = end;
    end += part.length;
    bounds[2 * i + 1] = end;
  });
  return { bytes: joinBytes(parts), bounds, count: parts.length };
}

export class Args {
  bytes: Uint8Array = new Uint8Array(0);
  bounds: Int32Array = new Int32Array(0);
  count = 0;
  /** Throws if the heap has no room for all arguments as strings, and `bytesEach` more. */
  requireRoom: (bytesEach?: number) => void = () => {};
  /** Indexes of the arguments to redact. */
  #secrets: Set<number> | undefined;

  set(bytes: Uint8Array, bounds: Int32Array, count: number): void {
    this.bytes = bytes;
    this.bounds = bounds;
    this.count = count;
    this.#secrets = undefined;
  }

  /** Runs `work` with the arguments of `request`, then restores the current ones. */
  during(request: KeptRequest, work: () => void): void {
    const { bounds, bytes, count } = this;
    const secrets = this.#secrets;
    this.set(request.bytes, request.bounds, request.count);
    try {
      work();
    } finally {
      this.set(bytes, bounds, count);
      this.#secrets = secrets;
    }
  }

  /** Redacts the argument in MONITOR and the slow log. */
  hide(index: number): void {
    this.#secrets ??= new Set();
    this.#secrets.add(index);
  }

  isHidden(index: number): boolean {
    return this.#secrets?.has(index) === true;
  }

  /** Formats the argument for a log: redacted if secret, otherwise truncated to `bytesMax`. */
  shown(index: number, bytesMax: number): string {
    if (this.isHidden(index)) return '(redacted)';
    const more = this.length(index) - bytesMax;
    if (more <= 0) return this.text(index);
    const start = this.start(index);
    return `${latin1(this.bytes, start, start + bytesMax)}... (${more} more bytes)`;
  }

  start(index: number): number {
    return this.bounds[index << 1];
  }

  end(index: number): number {
    return this.bounds[(index << 1) + 1];
  }

  length(index: number): number {
    return this.bounds[(index << 1) + 1] - this.bounds[index << 1];
  }

  /** Compares the argument with `word`, ignoring case. `word` must be lower-case ASCII. */
  is(index: number, word: string): boolean {
    const start = this.bounds[index << 1];
    const length = this.bounds[(index << 1) + 1] - start;
    if (length !== word.length) return false;
    for (let i = 0; i < length; i++) {
      let byte = this.bytes[start + i];
      if (byte >= 65 && byte <= 90) byte |= 32;
      if (byte !== word.charCodeAt(i)) return false;
    }
    return true;
  }

  /**
   * Returns the argument as a Latin-1 string. Throws if it is longer than `textBytesMax`. Intended
   * for names.
   */
  text(index: number): string {
    this.checkText(index);
    return latin1(this.bytes, this.start(index), this.end(index));
  }

  /** Like `text`, but limited only by V8's maximum string length. Intended for script input. */
  longText(index: number): string {
    if (this.length(index) > stringBytesMax) fail(replyErrors.scriptTextTooLong);
    return latin1(this.bytes, this.start(index), this.end(index));
  }

  checkText(index: number): void {
    if (this.length(index) > textBytesMax) fail(replyErrors.textTooLong);
  }

  /** Returns the arguments from index `first` onward as strings. */
  texts(first: number): string[] {
    this.requireRoom();
    const texts: string[] = [];
    for (let i = first; i < this.count; i++) texts.push(this.text(i));
    return texts;
  }

  /** Returns the argument in ASCII lower case. Intended for option and subcommand names. */
  word(index: number): string {
    return asciiLower(this.text(index));
  }

  /** Returns a view of the bytes, valid until the handler returns. */
  slice(index: number): Uint8Array {
    return this.bytes.subarray(this.start(index), this.end(index));
  }

  copy(index: number): Uint8Array {
    return this.bytes.slice(this.start(index), this.end(index));
  }

  /**
   * Parses an int64 that is used as a count or index. Values beyond 2^53 are rounded to the nearest
   * double. Throws `error` if the argument is not a valid int64.
   */
  integer(index: number, error: string = replyErrors.notInteger): number {
    const value = parseIntegerLossy(this.bytes, this.start(index), this.end(index));
    return Number.isNaN(value) ? fail(error) : value;
  }

  /** Like `integer`, but also throws `error` if the value is outside [min, max]. */
  integerIn(index: number, min: number, max: number, error: string): number {
    const value = this.integer(index, error);
    return value < min || value > max ? fail(error) : value;
  }

  /**
   * Parses a safe integer, or returns NaN. Faster than `int64`, so callers should try this first.
   */
  safeInteger(index: number): number {
    return parseSafeInteger(this.bytes, this.start(index), this.end(index));
  }

  /** Parses an int64 without rounding. Throws `error` if the argument is not a valid int64. */
  int64(index: number, error: string = replyErrors.notInteger): bigint {
    return parseInt64(this.bytes, this.start(index), this.end(index)) ?? fail(error);
  }

  /** Parses a double. Infinities are accepted; NaN is not. */
  double(index: number, error: string = replyErrors.notFloat): number {
    return parseDouble(this.bytes, this.start(index), this.end(index)) ?? fail(error);
  }
}
