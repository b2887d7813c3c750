/**
 * Converts command replies to Lua values, following the same rules as Redis:
 *
 *   $ bulk string   string           ~ set        {set = {member = true}}
 *   : integer       number           % map        {map = {field = value}}
 *   + status        {ok = text}      , double     {double = number}
 *   - error         {err = text}     ( big number {big_number = text}
 *   * array         list             = verbatim   {verbatim_string = {string, format}}
 *   null            false; nil in RESP3           # boolean    boolean
 */
import { latin1, textBytesMax } from '../../common/base/bytes.ts';
import { flat, objectBytes, viewLengthMin } from '../lua/heap.ts';
import type { Lua } from '../lua/lua.ts';
import { parseNumber } from '../lua/number-text.ts';
import { hashOfString, LuaTable } from '../lua/table.ts';
import type { LuaValue } from '../lua/value.ts';

const dollar = 36;
const colon = 58;
const plus = 43;
const minus = 45;
const star = 42;
const tilde = 126;
const percent = 37;
const comma = 44;
const parenthesis = 40;
const equals = 61;
const hash = 35;
const bar = 124;
const carriageReturn = 13;
const zero = 48;
const upperK = 75;
const upperO = 79;
/** The overhead that each reply element counts against the script's memory allowance. */
const valueBytes = 48;
/** In a longer array, short strings are cut from a window, which takes a third of the time. */
const windowedCountMin = 8;
const windowBytes = 512;
const okHash = hashOfString('ok');

/** Converts RESP replies to Lua values. Each reply must be complete. */
export class ReplyReader {
  readonly #lua: Lua;
  #bytes: Uint8Array = new Uint8Array(0);
  #at = 0;
  /** A part of `#bytes` as a string, which ends at `#windowEnd`. */
  #window = '';
  #windowEnd = 0;
  #usesWindow = false;

  constructor(lua: Lua) {
    this.#lua = lua;
  }

  /** Converts the reply at the start of `bytes`. */
  read(bytes: Uint8Array): LuaValue {
    this.#bytes = bytes;
    this.#at = 0;
    this.#windowEnd = 0;
    this.#usesWindow = false;
    return this.#value();
  }

  #status(): LuaValue {
    const bytes = this.#bytes;
    const at = this.#at;
    const isOk =
      bytes[at] === upperO && bytes[at + 1] === upperK && bytes[at + 2] === carriageReturn;
    if (isOk) this.#at += 4;
    const table = this.#lua.newTable(0, 1);
    table.setString('ok', okHash, isOk ? 'OK' : this.#line());
    return table;
  }

  #value(): LuaValue {
    this.#lua.heap.reserve(valueBytes);
    const type = this.#bytes[this.#at++];
    switch (type) {
      case dollar:
        return this.#bulk(this.#length());
      case colon:
        return this.#integer();
      case plus:
        return this.#status();
      case minus:
        return errorTable(this.#lua, this.#line(), true);
      case star:
        return this.#array(this.#length());
      case tilde:
        return this.#set(this.#length());
      case percent:
        return this.#map(this.#length());
      case comma:
        return this.#labelled('double', parseNumber(this.#line()));
      case parenthesis:
        return this.#labelled('big_number', this.#line());
      case equals:
        return this.#verbatim(this.#length());
      case hash:
        return this.#line() === 't';
      case bar:
        return this.#readAfterAttributes(this.#length());
      default:
        this.#line();
        return undefined;
    }
  }

  /** Parses the number that ends the current line. */
  #length(): number {
    const bytes = this.#bytes;
    let at = this.#at;
    const isNegative = bytes[at] === minus;
    if (isNegative) at++;
    let value = 0;
    for (; bytes[at] !== carriageReturn; at++) value = value * 10 + bytes[at] - zero;
    this.#at = at + 2;
    return isNegative ? -value : value;
  }

  /**
   * Like `#length`, but an integer beyond 2^53 is parsed again from its text, because `#length`
   * would accumulate a rounding error with each digit.
   */
  #integer(): number {
    const start = this.#at;
    const value = this.#length();
    return Number.isSafeInteger(value) ? value : Number(latin1(this.#bytes, start, this.#at - 2));
  }

  #line(): string {
    const bytes = this.#bytes;
    const start = this.#at;
    const end = bytes.indexOf(carriageReturn, start);
    this.#at = end + 2;
    return latin1(bytes, start, end);
  }

  #bulk(length: number): LuaValue {
    if (length < 0) return false;
    const start = this.#at;
    this.#at = start + length + 2;
    this.#lua.heap.chargeString(length);
    if (length < viewLengthMin && this.#usesWindow) return this.#cut(start, start + length);
    if (length <= textBytesMax) return latin1(this.#bytes, start, start + length);
    const parts: string[] = [];
    for (let at = start; at < start + length; at += textBytesMax) {
      parts.push(latin1(this.#bytes, at, Math.min(at + textBytesMax, start + length)));
    }
    return parts.join('');
  }

  #cut(start: number, end: number): string {
    if (end > this.#windowEnd) {
      this.#windowEnd = Math.min(start + windowBytes, this.#bytes.length);
      this.#window = latin1(this.#bytes, start, this.#windowEnd);
    }
    const windowStart = this.#windowEnd - this.#window.length;
    return this.#window.slice(start - windowStart, end - windowStart);
  }

  #labelled(name: string, value: LuaValue): LuaTable {
    const table = this.#lua.newTable(0, 1);
    table.set(name, value);
    return table;
  }

  #array(count: number): LuaValue {
    if (count < 0) return false;
    const { heap } = this.#lua;
    heap.reserve(count * objectBytes.slot);
    if (count >= windowedCountMin) this.#usesWindow = true;
    const values = new Array<LuaValue>(count);
    for (let i = 0; i < count; i++) values[i] = this.#value();
    return LuaTable.ofList(heap, values);
  }

  /**
   * Reads a set. The table is not presized, so that `pairs` iterates in the same order as in Redis.
   */
  #set(count: number): LuaTable {
    const members = this.#lua.newTable(0, 0);
    for (let i = 0; i < count; i++) members.set(this.#value(), true);
    return this.#labelled('set', members);
  }

  #map(count: number): LuaTable {
    const fields = this.#lua.newTable(0, 0);
    for (let i = 0; i < count; i++) {
      const key = this.#value();
      fields.set(key, this.#value());
    }
    return this.#labelled('map', fields);
  }

  #verbatim(length: number): LuaTable {
    const text = this.#bulk(length) as string;
    const parts = this.#lua.newTable(0, 2);
    parts.set('string', text.slice(4));
    parts.set('format', text.slice(0, 3));
    return this.#labelled('verbatim_string', parts);
  }

  /** Skips attributes, which scripts do not see, and reads the value after them. */
  #readAfterAttributes(count: number): LuaValue {
    for (let i = 0; i < 2 * count; i++) this.#value();
    return this.#value();
  }
}

/**
 * Creates an error table. `text` starts with the error code. `isCounted` is true if the statistics
 * already include the error.
 */
export function errorTable(lua: Lua, text: string, isCounted: boolean): LuaTable {
  const table = lua.newTable(0, isCounted ? 2 : 1);
  lua.heap.chargeString(text.length);
  table.set('err', flat(text.includes(' ') ? text : `ERR ${text}`));
  if (isCounted) table.set('ignore_error_stats_update', true);
  return table;
}
