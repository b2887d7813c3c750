/**
 * An incremental client-side parser that turns RESP2 and RESP3 replies into trees of values.
 *
 * It keeps the state of an incomplete reply, so the caller need not keep any bytes:
 *
 *     #line     the start of an unterminated line
 *     #body     a partly received bulk string
 *     #open     the enclosing arrays, maps and sets, outermost first
 *
 * (1) Each byte is examined a bounded number of times, however fragmented the input is.
 * (2) Memory grows with the data received, never with the length that a header announces.
 * (3) The parser never throws, whatever the input. After the first protocol violation, every call
 *     returns `Broken`.
 * (4) Bytes after the reply are not consumed, because they might be other data, such as the RDB
 *     payload of a full sync. `position` marks the end of the reply.
 *
 * A bare line feed between replies is skipped, because a primary sends it as a keepalive. Streamed
 * RESP3 strings and aggregates are rejected; Redis never sends them.
 */
import { assert } from '../base/assert.ts';
import { latin1 } from '../base/bytes.ts';
import { parseInt64, parseSafeInteger } from '../base/number.ts';
import {
  replyBulkBytesMax,
  replyDepthMax,
  replyElementsMax,
  replyLineBytesMax,
  replyTrustBytes,
} from './limits.ts';
import type { Broken, Entry, Reply } from './reply.ts';

const carriageReturn = 13;
const newline = 10;
const colon = 58;
const minus = 45;

const nullReply: Reply = { is: 'null' };
const trueReply: Reply = { is: 'boolean', value: true };
const falseReply: Reply = { is: 'boolean', value: false };
const noBytes = new Uint8Array(0);
const lineBytesInitial = 128;

/** An incomplete aggregate with `left` elements still to come. */
interface Open {
  readonly is: 'array' | 'set' | 'push' | 'map' | 'attribute';
  readonly items: Reply[];
  left: number;
}

/** An incomplete bulk string, bulk error or verbatim string. */
interface Body {
  readonly type: string;
  readonly length: number;
  /**
   * The number of leading bytes to keep. It is less than `length` only because of the `Allowance`.
   */
  readonly kept: number;
  bytes: Uint8Array<ArrayBuffer>;
  /** Bytes seen, including the line terminator. */
  seen: number;
}

type Step = Reply | 'more' | 'go on';

/** A memory budget for replies. Data beyond it is read and discarded. */
export interface Allowance {
  bytes: number;
  /** True if any data was discarded. */
  isSpent: boolean;
  /** Only this much of each bulk string is kept. That does not count as discarding. */
  stringBytesMax?: number | undefined;
}

/** The number of bytes charged to the `Allowance` for each element of an aggregate. */
const elementBytes = 16;
/** This many bytes of a string are always kept, to cover the "txt:" of a verbatim string. */
const keptBytesMin = 4;

/** Each connection has its own parser. */
export class ReplyParser {
  /** The position after the last reply, or the end of the input if no reply was complete. */
  position = 0;
  /**
   * If set, it creates the reply for each bulk string that lies wholly in the input, so that the
   * string need not be copied first. The `Allowance` does not apply to such strings.
   */
  bulkOf: ((start: number, end: number) => Reply) | undefined;

  #line = noBytes;
  #lineLength = 0;
  #body: Body | undefined;
  readonly #open: Open[] = [];
  #broken: Broken | undefined;
  readonly #allowance: Allowance | undefined;

  constructor(allowance?: Allowance) {
    this.#allowance = allowance;
  }

  /**
   * Parses bytes[at, end) until a reply is complete, and returns it. Returns undefined if all input
   * was consumed and more is needed, or `Broken` after a protocol violation.
   */
  next(bytes: Uint8Array, at: number, end: number): Reply | Broken | undefined {
    this.position = at;
    while (this.#broken === undefined) {
      const step =
        this.#body === undefined
          ? this.#readLine(bytes, end)
          : this.#readBody(this.#body, bytes, end);
      if (step === 'more') return undefined;
      if (step === 'go on') continue;
      const reply = this.#placed(step);
      if (reply !== undefined) return reply;
    }
    return this.#broken;
  }

  /** True if the next byte starts a new reply. */
  get isIdle(): boolean {
    return this.#lineLength === 0 && this.#body === undefined && this.#open.length === 0;
  }

  /**
   * Adds a value to the enclosing aggregate. Returns the whole reply if this value completes it.
   */
  #placed(value: Reply): Reply | undefined {
    let complete = value;
    for (;;) {
      const around = this.#open.at(-1);
      if (around === undefined) return complete;
      if (this.#mayKeep(around)) around.items.push(complete);
      around.left--;
      if (around.left > 0) return undefined;
      this.#open.pop();
      complete = closed(around);
    }
  }

  #mayKeep({ is }: Open): boolean {
    const allowance = this.#allowance;
    if (allowance === undefined || is === 'attribute') return true;
    allowance.bytes -= elementBytes;
    if (allowance.bytes < 0) allowance.isSpent = true;
    return allowance.bytes >= 0;
  }

  #break(reason: string): Step {
    this.#broken = { is: 'broken', reason };
    return 'go on';
  }

  #readLine(bytes: Uint8Array, end: number): Step {
    const start = this.position;
    let lineFeed = start;
    while (lineFeed < end && bytes[lineFeed] !== newline) lineFeed++;
    if (this.#lineLength + lineFeed - start > replyLineBytesMax)
      return this.#break('line too long');
    if (lineFeed === end) {
      this.#keepLine(bytes, start, end);
      this.position = end;
      return 'more';
    }
    this.position = lineFeed + 1;
    if (this.#lineLength === 0) return this.#understand(bytes, start, lineFeed);
    this.#keepLine(bytes, start, lineFeed);
    const length = this.#lineLength;
    this.#lineLength = 0;
    const step = this.#understand(this.#line, 0, length);
    this.#line = noBytes;
    return step;
  }

  #keepLine(bytes: Uint8Array, start: number, end: number): void {
    const length = this.#lineLength + end - start;
    this.#line = withRoom(this.#line, length, lineBytesInitial, replyLineBytesMax);
    this.#line.set(bytes.subarray(start, end), this.#lineLength);
    this.#lineLength = length;
  }

  /** Parses the line in [start, lineFeed). */
  #understand(bytes: Uint8Array, start: number, lineFeed: number): Step {
    if (lineFeed === start && this.#open.length === 0) return 'go on';
    const end = lineFeed - 1;
    if (end <= start || bytes[end] !== carriageReturn) return this.#break('unterminated line');
    const type = String.fromCharCode(bytes[start]);
    switch (type) {
      case '+':
        return { is: 'simple', text: latin1(bytes, start + 1, end) };
      case '-':
        return { is: 'error', text: latin1(bytes, start + 1, end) };
      case ':':
        return this.#integer(bytes, start + 1, end);
      case '$':
      case '!':
      case '=':
        return this.#bodyBegun(type, parseSafeInteger(bytes, start + 1, end));
      case '*':
      case '~':
      case '>':
      case '%':
      case '|':
        return this.#opened(type, parseSafeInteger(bytes, start + 1, end));
      case '_':
        return end === start + 1 ? nullReply : this.#break('invalid null');
      case '#':
        return this.#boolean(latin1(bytes, start + 1, end));
      case ',':
        return this.#double(bytes, start + 1, end);
      case '(':
        return isDecimal(bytes, start + 1, end)
          ? { is: 'bignumber', text: latin1(bytes, start + 1, end) }
          : this.#break('invalid big number');
      default:
        return this.#break('unknown type of reply');
    }
  }

  #integer(bytes: Uint8Array, start: number, end: number): Step {
    const value = parseSafeInteger(bytes, start, end);
    if (!Number.isNaN(value)) return { is: 'integer', value };
    const wide = parseInt64(bytes, start, end);
    return wide === undefined ? this.#break('invalid integer') : { is: 'integer', value: wide };
  }

  #boolean(text: string): Step {
    if (text === 't') return trueReply;
    return text === 'f' ? falseReply : this.#break('invalid boolean');
  }

  #double(bytes: Uint8Array, start: number, end: number): Step {
    const text = latin1(bytes, start, end);
    if (text === 'inf') return { is: 'double', value: Number.POSITIVE_INFINITY, text };
    if (text === '-inf') return { is: 'double', value: Number.NEGATIVE_INFINITY, text };
    if (text === 'nan' || text === '-nan') return { is: 'double', value: Number.NaN, text };
    const value = isDoubleText(text) ? Number(text) : Number.NaN;
    return Number.isNaN(value) ? this.#break('invalid double') : { is: 'double', value, text };
  }

  #opened(type: string, count: number): Step {
    if (count === -1 && type === '*') return nullReply;
    if (!(count >= 0 && count <= replyElementsMax)) return this.#break('invalid element count');
    const open = openOf(type, count);
    if (open.left === 0) return closed(open);
    if (this.#open.length === replyDepthMax) return this.#break('nested too deeply');
    this.#open.push(open);
    return 'go on';
  }

  #bodyBegun(type: string, length: number): Step {
    if (length === -1 && type === '$') return nullReply;
    if (!(length >= 0 && length <= replyBulkBytesMax)) return this.#break('invalid bulk length');
    const wanted = Math.min(length, (type === '$' && this.#allowance?.stringBytesMax) || length);
    this.#body = { type, length, kept: this.#allowed(wanted), bytes: noBytes, seen: 0 };
    return 'go on';
  }

  #allowed(length: number): number {
    const allowance = this.#allowance;
    if (allowance === undefined) return length;
    const kept = Math.min(length, Math.max(keptBytesMin, allowance.bytes));
    allowance.bytes -= kept;
    if (kept < length) allowance.isSpent = true;
    return kept;
  }

  #readBody(body: Body, bytes: Uint8Array, end: number): Step {
    const start = this.position;
    const bodyEnd = start + body.length;
    const isWhole = body.seen === 0 && bodyEnd + 2 <= end && body.type === '$';
    if (isWhole && this.bulkOf !== undefined && isLineEnd(bytes, bodyEnd)) {
      this.#body = undefined;
      this.position = bodyEnd + 2;
      return this.bulkOf(start, bodyEnd);
    }
    const take = Math.min(end - start, body.length - body.seen);
    if (take > 0) this.#fillBody(body, bytes, start + take);
    while (body.seen >= body.length && this.position < end) {
      const wanted = body.seen === body.length ? carriageReturn : newline;
      if (bytes[this.position++] !== wanted) return this.#break('unterminated bulk string');
      body.seen++;
      if (body.seen === body.length + 2) {
        this.#body = undefined;
        return this.#bodyDone(body);
      }
    }
    return 'more';
  }

  #fillBody(body: Body, bytes: Uint8Array, end: number): void {
    const start = this.position;
    const { kept, seen } = body;
    const keptEnd = Math.min(end, start + Math.max(0, kept - seen));
    if (keptEnd - start === kept) {
      body.bytes = new Uint8Array(bytes.subarray(start, keptEnd));
    } else if (keptEnd > start) {
      body.bytes = withRoom(body.bytes, seen + keptEnd - start, replyTrustBytes, kept);
      body.bytes.set(bytes.subarray(start, keptEnd), seen);
    }
    body.seen += end - start;
    this.position = end;
  }

  #bodyDone(body: Body): Step {
    const bytes = body.bytes;
    assert(bytes.length === body.kept, 'reply: a body fills its memory');
    if (body.type === '$') {
      const isClipped = body.kept < body.length && this.#allowance?.isSpent === false;
      return isClipped ? { is: 'bulk', bytes, fullLength: body.length } : { is: 'bulk', bytes };
    }
    if (body.type === '!') return { is: 'error', text: latin1(bytes, 0, bytes.length) };
    if (bytes.length < 4 || bytes[3] !== colon) return this.#break('invalid verbatim text');
    return { is: 'verbatim', format: latin1(bytes, 0, 3), bytes: bytes.subarray(4) };
  }
}

function openOf(type: string, count: number): Open {
  if (type === '%') return { is: 'map', items: [], left: 2 * count };
  // Attributes are followed by the reply that they describe, which is stored as one extra item.
  if (type === '|') return { is: 'attribute', items: [], left: 2 * count + 1 };
  return { is: type === '*' ? 'array' : type === '~' ? 'set' : 'push', items: [], left: count };
}

function closed(open: Open): Reply {
  switch (open.is) {
    case 'map':
      return { is: 'map', entries: entriesOf(open.items) };
    case 'attribute': {
      const reply = open.items.pop();
      assert(reply !== undefined, 'reply: an attribute is about a reply');
      return { is: 'attribute', entries: entriesOf(open.items), reply };
    }
    default:
      return { is: open.is, items: open.items };
  }
}

function entriesOf(items: readonly Reply[]): Entry[] {
  const entries: Entry[] = [];
  // The last key has no value if the allowance caused that value to be discarded.
  for (let i = 0; i + 1 < items.length; i += 2) entries.push([items[i], items[i + 1]]);
  return entries;
}

/** Grows `bytes` to hold `length` bytes. The capacity doubles, from `least` up to `most`. */
function withRoom(
  bytes: Uint8Array<ArrayBuffer>,
  length: number,
  least: number,
  most: number,
): Uint8Array<ArrayBuffer> {
  if (length <= bytes.length) return bytes;
  const grown = new Uint8Array(Math.min(most, Math.max(length, 2 * bytes.length, least)));
  grown.set(bytes);
  return grown;
}

function isLineEnd(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === carriageReturn && bytes[at + 1] === newline;
}

function isDigit(code: number): boolean {
  return code >= 48 && code <= 57;
}

function isDecimal(bytes: Uint8Array, start: number, end: number): boolean {
  const first = start < end && bytes[start] === minus ? start + 1 : start;
  for (let i = first; i < end; i++) if (!isDigit(bytes[i])) return false;
  return first < end;
}

/** Checks for the characters of a decimal double, because `Number` accepts other forms too. */
function isDoubleText(text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    if (!isDigit(text.charCodeAt(i)) && !'+-.eE'.includes(text[i])) return false;
  }
  return text !== '';
}
