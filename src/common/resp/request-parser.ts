/**
 * Finds one request in the receive buffer and records where its arguments are. It copies nothing
 * and creates no strings. Only an inline request, which must be unescaped, is rewritten into a
 * separate buffer.
 *
 *     *3\r\n $3\r\nSET\r\n $3\r\nkey\r\n $5\r\nvalue\r\n        bounds = [8,11, 17,20, 26,31]
 *     ^ at        ^ bounds[0]                          ^ position
 *
 * The *start* is the first byte of the request. An *offset* is relative to the start, and a
 * *position* is relative to the buffer. A *plain* header is well formed and has at most nine
 * digits. The fast path handles only plain headers. Any other header is parsed by slower code that
 * follows Redis's rules exactly.
 *
 * (1) The resulting arguments or error do not depend on how the input is split into reads.
 * (2) The state of an incomplete request consists only of offsets, so the caller may move the
 *     request's bytes. Parsing resumes at a *checkpoint* after the last complete argument. A
 *     request with fewer than `rereadArgumentsMax` complete arguments is parsed again from its
 *     start instead. Rereading is thus bounded, and the total time is linear.
 * (3) Memory grows with the arguments received, never with the size that a header announces.
 * (4) An idle parser holds no array. `bounds` and `source` belong to the `RequestScratch` that a
 *     server's parsers share, and are valid until `next` is called on any of those parsers.
 * (5) Redis searches for the end of a line as in a C string, so it never finds a terminator after a
 *     zero byte. This parser does the same: such a line never ends, and is rejected when it grows
 *     too long. Only the CR of a line terminator is checked, and the two bytes after an argument
 *     are skipped unchecked.
 */
import { splitInline } from './inline-request.ts';
import {
  boundsArgumentsInitial,
  boundsArgumentsKept,
  lineBytesMax,
  requestArgumentsMax,
  requestBytesMax,
  rereadArgumentsMax,
  unauthenticatedArgumentsMax,
  unauthenticatedBulkBytesMax,
} from './limits.ts';

/** The request is not complete: keep its bytes and call again with more. */
export const needMore = -1;

/** The request is malformed: reply with `error`, close the connection and discard the parser. */
export const protocolError = -2;

/** The limits are shared by all parsers of a server, and can change at run time. */
export interface RequestLimits {
  /** Longest argument in bytes (proto-max-bulk-len); infinite for the link from a primary. */
  maxBulkBytes: number;
}

const star = 42;
const dollar = 36;
const zero = 48;
const minus = 45;
const carriageReturn = 13;
const newline = 10;
const plainDigitsMax = 9;
/** The lengths of the shortest count header ("*1\r\n") and the shortest argument ("$0\r\n\r\n"). */
const countBytesMin = 4;
const bulkBytesMin = 6;
const boundsKept = 2 * boundsArgumentsKept;
const noBytes = new Uint8Array(0);
const noBounds = new Int32Array(0);

/** State shared by the parsers of one server, so that an idle connection needs little memory. */
export class RequestScratch {
  bounds = new Int32Array(2 * boundsArgumentsInitial);
  /** The buffer that `bounds` refers to. Kept until the next request. */
  source: Uint8Array = noBytes;
  /** The rewritten inline request. */
  line: Uint8Array = noBytes;

  /** Makes room for `count` arguments, keeping the existing ones. */
  reserve(count: number): void {
    if (2 * count > this.bounds.length) this.bounds = grownBounds(this.bounds, count);
  }
}

function grownBounds(bounds: Int32Array, count: number): Int32Array<ArrayBuffer> {
  const grown = new Int32Array(Math.max(2 * count, 2 * bounds.length, 2 * boundsArgumentsInitial));
  grown.set(bounds);
  return grown;
}

/** Each connection has its own parser. */
export class RequestParser {
  /** While false, the lower limits for unauthenticated clients apply. */
  authenticated = true;
  /** While false, inline requests are rejected. */
  takesLines = true;
  /** After a complete request: the position of the first byte that follows the request. */
  position = 0;
  /** After `protocolError`: the exact text that follows "-ERR ". */
  error = '';
  /**
   * After `needMore`: the request's length up to the end of the incomplete argument, or 0 if
   * unknown.
   */
  wantedBytes = 0;
  /** After `needMore`: the length of the incomplete argument, or 0 if it is unknown. */
  argumentBytes = 0;

  readonly #limits: RequestLimits;
  readonly #scratch: RequestScratch;
  /**
   * The checkpoint: the number of arguments announced, the number that are complete, and the offset
   * of the next header. Offset 0 means that there is no checkpoint.
   */
  #count = 0;
  #complete = 0;
  #offset = 0;
  /**
   * For the last unterminated line: the offset of its start, and the offset up to which it has been
   * searched for a terminator.
   */
  #line = 0;
  #scanned = 0;
  /** The start and end offsets of the arguments before the checkpoint. */
  #offsets: Int32Array = noBounds;

  /**
   * While the arguments that one parser found are still in use, no other parser with the same
   * `scratch` may be called.
   */
  constructor(limits: RequestLimits, scratch: RequestScratch = new RequestScratch()) {
    this.#limits = limits;
    this.#scratch = scratch;
  }

  /** Discards the state of an incomplete request. The next call may start at any position. */
  forget(): void {
    this.#count = 0;
    this.#complete = 0;
    this.#offset = 0;
    this.#line = 0;
    this.#scanned = 0;
  }

  /**
   * After a complete request: the positions in `source` at which the arguments start and end.
   * Argument i starts at `bounds[2 * i]` and ends at `bounds[2 * i + 1]`.
   */
  get bounds(): Int32Array {
    return this.#scratch.bounds;
  }

  /**
   * After a complete request: the buffer that `bounds` refers to. This is the receive buffer,
   * unless the request was inline.
   */
  get source(): Uint8Array {
    return this.#scratch.source;
  }

  /**
   * Parses one request at bytes[at, end). Returns the number of arguments (0 for an empty line or
   * array), `needMore` or `protocolError`. After `needMore`, call again with more data and with
   * `at` pointing to the start of the same request. The request may be moved between calls.
   *
   * The most common case is inlined: a complete request with up to 9 arguments of up to 999 bytes.
   * @hot 22 ns for three arguments, or 36 ns on the general path. Slicing each argument out of the
   * buffer instead takes 97-178 ns.
   */
  next(bytes: Uint8Array, at: number, end: number): number {
    const bounds = this.#scratch.bounds;
    if (this.#offset !== 0 || !this.authenticated || end - at < countBytesMin) {
      return this.#general(bytes, at, end);
    }
    const count = bytes[at] === star ? bytes[at + 1] ^ zero : 0;
    const isPlain = count >= 1 && count <= 9 && bytes[at + 2] === carriageReturn;
    if (!isPlain || bounds.length > boundsKept) return this.#general(bytes, at, end);
    const bulkMax = this.#limits.maxBulkBytes;
    let position = at + countBytesMin;
    for (let i = 0; i < 2 * count; i += 2) {
      if (end - position < bulkBytesMin) return this.#general(bytes, at, end);
      const first = bytes[position + 1] ^ zero;
      let length = first;
      let lineEnd = position + 2;
      let digit = bytes[lineEnd] ^ zero;
      if (digit <= 9 && first !== 0) {
        length = length * 10 + digit;
        digit = bytes[++lineEnd] ^ zero;
        if (digit <= 9) {
          length = length * 10 + digit;
          lineEnd++;
        }
      }
      const isPlainBulk =
        bytes[position] === dollar && first <= 9 && bytes[lineEnd] === carriageReturn;
      const start = lineEnd + 2;
      position = start + length + 2;
      if (!isPlainBulk || position > end || length > bulkMax) {
        return this.#general(bytes, at, end);
      }
      bounds[i] = start;
      bounds[i + 1] = start + length;
    }
    return this.#finish(bytes, count, position);
  }

  #general(bytes: Uint8Array, at: number, end: number): number {
    if (this.#offset !== 0) return this.#arguments(bytes, at, end);
    if (at >= end) return this.#pause(0);
    if (bytes[at] !== star) {
      return this.takesLines ? this.#inline(bytes, at, end) : this.#refuse('Protocol error');
    }
    if (this.#scratch.bounds.length > boundsKept) {
      this.#scratch.bounds = new Int32Array(2 * boundsArgumentsInitial);
    }
    let lineEnd = at + 1;
    let count = 0;
    const digitsEnd = Math.min(end, lineEnd + plainDigitsMax);
    for (; lineEnd < digitsEnd; lineEnd++) {
      const digit = bytes[lineEnd] ^ zero;
      if (digit > 9) break;
      count = count * 10 + digit;
    }
    const isPlain =
      lineEnd + 1 < end &&
      bytes[lineEnd] === carriageReturn &&
      bytes[at + 1] !== zero &&
      lineEnd > at + 1 &&
      (this.authenticated || count <= unauthenticatedArgumentsMax);
    if (!isPlain) {
      count = this.#countHeader(bytes, at, end);
      if (count < 0) return count;
      lineEnd = this.position;
      if (count === 0) return this.#finish(bytes, 0, lineEnd + 2);
    }
    this.#count = count;
    this.#offset = lineEnd + 2 - at;
    return this.#arguments(bytes, at, end);
  }

  /**
   * Parses the remaining arguments. When resuming from a checkpoint, it records their bounds as
   * offsets in `#offsets`. Otherwise it records them as positions directly in `#scratch.bounds`.
   */
  #arguments(bytes: Uint8Array, at: number, end: number): number {
    const resumes = this.#complete !== 0;
    const origin = resumes ? at : 0;
    let bounds = resumes ? this.#offsets : this.#scratch.bounds;
    const plainMax = this.authenticated
      ? this.#limits.maxBulkBytes
      : Math.min(this.#limits.maxBulkBytes, unauthenticatedBulkBytesMax);
    const count = this.#count;
    let complete = this.#complete;
    let position = at + this.#offset;
    while (complete < count) {
      let lineEnd = position + 1;
      let length = 0;
      const digitsEnd = Math.min(end, lineEnd + plainDigitsMax);
      for (; lineEnd < digitsEnd; lineEnd++) {
        const digit = bytes[lineEnd] ^ zero;
        if (digit > 9) break;
        length = length * 10 + digit;
      }
      const isPlain =
        lineEnd + 1 < end &&
        bytes[lineEnd] === carriageReturn &&
        bytes[position] === dollar &&
        (bytes[position + 1] !== zero || lineEnd === position + 2) &&
        lineEnd > position + 1 &&
        length <= plainMax;
      if (!isPlain) {
        length = this.#bulkHeader(bytes, at, position, end);
        if (length < 0) {
          if (length === needMore) this.#checkpoint(at, position, complete);
          return length;
        }
        lineEnd = this.position;
      }
      const stop = lineEnd + 2 + length;
      if (stop + 2 > end) {
        if (stop - at > requestBytesMax) return this.#refuse('Protocol error: invalid bulk length');
        this.#checkpoint(at, position, complete);
        return this.#pause(stop + 2 - at, length);
      }
      if (2 * complete === bounds.length) bounds = this.#moreBounds(resumes, complete + 1);
      bounds[2 * complete] = lineEnd + 2 - origin;
      bounds[2 * complete + 1] = stop - origin;
      complete++;
      position = stop + 2;
    }
    if (resumes) this.#publish(at, count);
    return this.#finish(bytes, count, position);
  }

  #finish(bytes: Uint8Array, count: number, position: number): number {
    if (this.#scratch.source !== bytes) this.#scratch.source = bytes;
    this.position = position;
    this.#offset = 0;
    this.#scanned = 0;
    return count;
  }

  #pause(wantedBytes: number, argumentBytes = 0): number {
    this.wantedBytes = wantedBytes;
    this.argumentBytes = argumentBytes;
    return needMore;
  }

  #refuse(error: string): number {
    this.error = error;
    return protocolError;
  }

  /**
   * Records where to resume. A request with few complete arguments gets no checkpoint and is parsed
   * again from its start. Most incomplete requests are of this kind, so an array for their offsets
   * rarely has to be allocated.
   */
  #checkpoint(at: number, position: number, complete: number): void {
    if (this.#complete === 0) {
      if (complete < rereadArgumentsMax) {
        this.#offset = 0;
        return;
      }
      this.#offsets = this.#scratch.bounds.slice(0, 2 * complete);
      for (let i = 0; i < 2 * complete; i++) this.#offsets[i] -= at;
    }
    this.#complete = complete;
    this.#offset = position - at;
  }

  #moreBounds(resumes: boolean, count: number): Int32Array {
    if (resumes) {
      this.#offsets = grownBounds(this.#offsets, count);
      return this.#offsets;
    }
    this.#scratch.reserve(count);
    return this.#scratch.bounds;
  }

  /** Converts `#offsets` to positions in `#scratch.bounds`, and then discards `#offsets`. */
  #publish(at: number, count: number): void {
    this.#scratch.reserve(count);
    const bounds = this.#scratch.bounds;
    for (let i = 0; i < 2 * count; i++) bounds[i] = at + this.#offsets[i];
    this.#offsets = noBounds;
    this.#complete = 0;
  }

  /**
   * Returns the position of the first `wanted` byte at or after `position`. Returns -1 if no such
   * byte has arrived yet, or if a zero byte comes first; see (5).
   */
  #lineEnd(bytes: Uint8Array, at: number, position: number, end: number, wanted: number): number {
    let i = this.#line === position - at ? Math.max(position, at + this.#scanned) : position;
    while (i < end && bytes[i] !== wanted && bytes[i] !== 0) i++;
    if (i < end && bytes[i] === wanted) return i;
    this.#line = position - at;
    this.#scanned = i - at;
    return -1;
  }

  /**
   * Finds the end of a header line by Redis's exact rules. Returns the position of its CR,
   * `needMore` or `protocolError`. To satisfy (1), a line that is too long is rejected even if it
   * is complete.
   */
  #headerEnd(
    bytes: Uint8Array,
    at: number,
    position: number,
    end: number,
    tooLong: string,
  ): number {
    const lineEnd = this.#lineEnd(bytes, at, position, end, carriageReturn);
    if ((lineEnd < 0 ? end : lineEnd) - position > lineBytesMax) return this.#refuse(tooLong);
    if (lineEnd < 0 || lineEnd + 1 >= end) return this.#pause(0);
    return lineEnd;
  }

  /**
   * Returns the announced argument count and sets `position` to the line's CR. A negative count is
   * returned as 0.
   */
  #countHeader(bytes: Uint8Array, at: number, end: number): number {
    const tooLong = 'Protocol error: too big mbulk count string';
    const lineEnd = this.#headerEnd(bytes, at, at, end, tooLong);
    if (lineEnd < 0) return lineEnd;
    const count = headerNumber(bytes, at + 1, lineEnd);
    if (!(count <= requestArgumentsMax)) {
      return this.#refuse('Protocol error: invalid multibulk length');
    }
    if (count > unauthenticatedArgumentsMax && !this.authenticated) {
      return this.#refuse('Protocol error: unauthenticated multibulk length');
    }
    this.position = lineEnd;
    return Math.max(0, count);
  }

  /** Returns the announced length of an argument, and sets `position` to the line's CR. */
  #bulkHeader(bytes: Uint8Array, at: number, position: number, end: number): number {
    const tooLong = 'Protocol error: too big bulk count string';
    const lineEnd = this.#headerEnd(bytes, at, position, end, tooLong);
    if (lineEnd < 0) return lineEnd;
    if (bytes[position] !== dollar) {
      const got = String.fromCharCode(bytes[position]);
      return this.#refuse(`Protocol error: expected '$', got '${got}'`);
    }
    const length = headerNumber(bytes, position + 1, lineEnd);
    if (!(length >= 0 && length <= this.#limits.maxBulkBytes)) {
      return this.#refuse('Protocol error: invalid bulk length');
    }
    if (length > unauthenticatedBulkBytesMax && !this.authenticated) {
      return this.#refuse('Protocol error: unauthenticated bulk length');
    }
    this.position = lineEnd;
    return length;
  }

  #inline(bytes: Uint8Array, at: number, end: number): number {
    const lineFeed = this.#lineEnd(bytes, at, at, end, newline);
    if ((lineFeed < 0 ? end : lineFeed) - at > lineBytesMax) {
      return this.#refuse('Protocol error: too big inline request');
    }
    if (lineFeed < 0) return this.#pause(0);
    const hasReturn = lineFeed > at && bytes[lineFeed - 1] === carriageReturn;
    const count = splitInline(bytes, at, hasReturn ? lineFeed - 1 : lineFeed, this.#scratch);
    if (count < 0) return this.#refuse('Protocol error: unbalanced quotes in request');
    return this.#finish(this.#scratch.line, count, lineFeed + 1);
  }
}

/**
 * Parses the range as a decimal integer, or returns NaN. The only sign allowed is '-', leading
 * zeros are invalid, and the value must fit in 64 bits. Numbers beyond 2^53 lose precision, which
 * is harmless because all limits are lower.
 */
function headerNumber(bytes: Uint8Array, start: number, end: number): number {
  const first = start < end && bytes[start] === minus ? start + 1 : start;
  const digits = end - first;
  if (digits < 1 || digits > 19) return Number.NaN;
  if (bytes[first] === zero && end - start > 1) return Number.NaN;
  let value = 0n;
  for (let i = first; i < end; i++) {
    const digit = bytes[i] ^ zero;
    if (digit > 9) return Number.NaN;
    value = value * 10n + BigInt(digit);
  }
  const signed = first > start ? -value : value;
  return BigInt.asIntN(64, signed) === signed ? Number(signed) : Number.NaN;
}
