/**
 * Decodes JSON as lua-cjson does. Error messages use lua-cjson's token names, and numbers can have
 * any form that C's strtod accepts. The reader does not recurse, because a script can raise the
 * limit on nesting.
 */
import { utf8Of } from '../../../common/base/characters.ts';
import { LuaError } from '../error.ts';
import type { Heap } from '../heap.ts';
import { parseNumber, shortDecimal } from '../number-text.ts';
import { RecordBuilder } from '../record.ts';
import { LuaTable } from '../table.ts';
import { TextBuilder } from '../text-builder.ts';
import { type LuaValue, nullPointer } from '../value.ts';
import { resultsMax } from './arguments.ts';
import type { JsonSettings } from './json.ts';

/** The field of a metatable that makes `cjson.encode` write a table as an array. */
export const arrayMark = '__is_cjson_array';

type Token =
  | 'T_OBJ_BEGIN'
  | 'T_OBJ_END'
  | 'T_ARR_BEGIN'
  | 'T_ARR_END'
  | 'T_STRING'
  | 'T_NUMBER'
  | 'T_BOOLEAN'
  | 'T_NULL'
  | 'T_COLON'
  | 'T_COMMA'
  | 'T_END'
  | 'T_ERROR';

/** Single-character tokens, indexed by character code. As in C, the input ends at a zero byte. */
const signs: (Token | undefined)[] = Array.from({ length: 256 }, (_, code) => {
  const tokens = [
    'T_OBJ_BEGIN',
    'T_OBJ_END',
    'T_ARR_BEGIN',
    'T_ARR_END',
    'T_COLON',
    'T_COMMA',
    'T_END',
  ] as const;
  return tokens['{}[]:,\0'.indexOf(String.fromCharCode(code))];
});
const quote = 34;
const comma = 44;
const colon = 58;
const backslash = 92;
/** Strings longer than this are scanned with a regular expression, which is faster for them. */
const shortStringMax = 48;
const escapes: Readonly<Record<string, string>> = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
};

const plainText = /[^"\\\0]*/y;
/** Matches the characters that C's strtod would consume. */
const number =
  /[+-]?(?:0[xX](?:[\da-fA-F]+\.?[\da-fA-F]*|\.[\da-fA-F]+)(?:[pP][+-]?\d+)?|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?|inf(?:inity)?|nan)/iy;
/** Forms that strtod accepts but JSON does not. */
const invalidNumber = /\+|-?(?:0[xX\d]|inf|nan)/iy;
const hexDigits = /^[\da-fA-F]{4}$/;

/** The memory charged for a decoded number or a string header. */
const tokenBytes = 32;

/** An array or an object whose end has not been read yet. */
interface Open {
  readonly outer: Open | undefined;
  readonly depth: number;
  /** The slots of Lua's stack that lua-cjson would use up to here, which limit its nesting. */
  readonly slots: number;
  readonly array: LuaTable | undefined;
  readonly record: RecordBuilder | undefined;
  /** The number of elements in the array. */
  length: number;
  /** The key of the object's next value. */
  key: LuaValue;
}

export class JsonReader {
  readonly #text: string;
  readonly #settings: JsonSettings;
  readonly #heap: Heap;
  #at = 0;
  #token: Token = 'T_END';
  #tokenAt = 0;
  /** The token's value, or the error description for T_ERROR. */
  #value: LuaValue;

  constructor(text: string, settings: JsonSettings, heap: Heap) {
    this.#text = text;
    this.#settings = settings;
    this.#heap = heap;
  }

  read(): LuaValue {
    const text = this.#text;
    if (text.length >= 2 && (text[0] === '\0' || text[1] === '\0')) {
      throw LuaError.runtime('JSON parser does not support UTF-16 or UTF-32');
    }
    this.#next();
    const value = this.#read();
    this.#next();
    if (this.#token !== 'T_END') this.#fail('the end');
    return value;
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    const start = this.#at;
    if (pattern.test(this.#text)) this.#at = pattern.lastIndex;
    return this.#heap.part(this.#text, start, this.#at);
  }

  /** Reads the next token. */
  #next(): Token {
    this.#heap.reserve(tokenBytes);
    const text = this.#text;
    let at = this.#at;
    let code = at < text.length ? text.charCodeAt(at) : 0;
    while (isSpace(code)) code = ++at < text.length ? text.charCodeAt(at) : 0;
    this.#at = at;
    this.#tokenAt = at;
    const sign = signs[code];
    if (sign !== undefined) {
      this.#token = sign;
      if (code !== 0) this.#at++;
    } else if (code === quote) {
      const problem = this.#shortString() ? undefined : this.#string();
      if (problem !== undefined) this.#error(problem);
    } else if (isInNumber(code) && code !== 46) {
      if (!this.#shortNumber()) this.#number(this.#settings.decodesInvalid);
    } else if (text.startsWith('true', this.#at)) this.#word('T_BOOLEAN', true, 4);
    else if (text.startsWith('false', this.#at)) this.#word('T_BOOLEAN', false, 5);
    else if (text.startsWith('null', this.#at)) this.#word('T_NULL', nullPointer, 4);
    else if (this.#settings.decodesInvalid && this.#isInvalid()) {
      this.#number(true);
    } else this.#error('invalid token');
    return this.#token;
  }

  #word(token: Token, value: LuaValue, length: number): void {
    this.#token = token;
    this.#value = value;
    this.#at += length;
  }

  #error(what: string): void {
    this.#token = 'T_ERROR';
    this.#tokenAt = this.#at;
    this.#value = what;
  }

  #isInvalid(): boolean {
    invalidNumber.lastIndex = this.#at;
    return invalidNumber.test(this.#text);
  }

  #number(takesAll: boolean): void {
    const found = !takesAll && this.#isInvalid() ? '' : this.#match(number);
    if (found === '') this.#error('invalid number');
    else {
      this.#token = 'T_NUMBER';
      this.#value = parseNumber(found);
    }
  }

  /** Reads a decimal number with few digits and no exponent. Returns false for any other form. */
  #shortNumber(): boolean {
    const text = this.#text;
    const start = this.#at;
    let end = start + 1;
    while (end < text.length && end - start < 20 && isInNumber(text.charCodeAt(end))) end++;
    // A letter may begin an exponent or a hexadecimal number.
    const next = end < text.length ? text.charCodeAt(end) | 32 : 0;
    if (next === 101 || next === 120 || !this.#settings.decodesInvalid) return false;
    const value = shortDecimal(text, start, end);
    if (Number.isNaN(value)) return false;
    this.#word('T_NUMBER', value, end - start);
    return true;
  }

  /** Reads a short string without escapes. Returns false if the string is long or has escapes. */
  #shortString(): boolean {
    const text = this.#text;
    const start = this.#at + 1;
    const limit = Math.min(text.length, start + shortStringMax);
    for (let end = start; end < limit; end++) {
      const code = text.charCodeAt(end);
      if (code === backslash || code === 0) break;
      if (code !== quote) continue;
      this.#heap.charge(end - start);
      this.#word('T_STRING', this.#heap.part(text, start, end), end - start + 2);
      return true;
    }
    return false;
  }

  /** Reads a string. Returns an error description, or undefined on success. */
  #string(): string | undefined {
    const text = this.#text;
    this.#at++;
    const value = new TextBuilder(this.#heap);
    value.add(this.#match(plainText));
    while (text[this.#at] !== '"') {
      if (text[this.#at] !== '\\') return 'unexpected end of string';
      const next = text[this.#at + 1] ?? '\0';
      if (next === 'u') {
        const character = this.#unicode();
        if (character === undefined) return 'invalid unicode escape code';
        value.add(character);
      } else {
        const character = escapes[next];
        if (character === undefined) return 'invalid escape code';
        value.add(character);
        this.#at += 2;
      }
      value.add(this.#match(plainText));
    }
    this.#at++;
    this.#token = 'T_STRING';
    this.#value = value.finish();
    return undefined;
  }

  /** Decodes one code point, written as one or two escapes, to UTF-8. */
  #unicode(): string | undefined {
    const high = this.#hex(this.#at + 2);
    if (high === undefined) return undefined;
    if ((high & 0xf800) !== 0xd800) {
      this.#at += 6;
      return utf8Of(high);
    }
    const low = this.#text.startsWith('\\u', this.#at + 6) ? this.#hex(this.#at + 8) : undefined;
    if ((high & 0x400) !== 0 || low === undefined || (low & 0xfc00) !== 0xdc00) return undefined;
    this.#at += 12;
    return utf8Of((((high & 0x3ff) << 10) | (low & 0x3ff)) + 0x10000);
  }

  #hex(at: number): number | undefined {
    const digits = this.#text.slice(at, at + 4);
    return hexDigits.test(digits) ? Number.parseInt(digits, 16) : undefined;
  }

  /** Reads the value that begins with the current token. */
  #read(): LuaValue {
    let open: Open | undefined;
    for (;;) {
      let value = this.#value;
      const token = this.#token;
      if (token === 'T_OBJ_BEGIN' || token === 'T_ARR_BEGIN') {
        const inner = this.#open(open, token === 'T_OBJ_BEGIN');
        if (this.#next() !== (token === 'T_OBJ_BEGIN' ? 'T_OBJ_END' : 'T_ARR_END')) {
          if (token === 'T_OBJ_BEGIN') inner.key = this.#key();
          open = inner;
          continue;
        }
        value = tableOf(inner);
      } else if (!isScalar(token)) this.#fail('value');
      for (; open !== undefined && !this.#add(open, value); open = open.outer) {
        value = tableOf(open);
      }
      if (open === undefined) return value;
    }
  }

  #open(outer: Open | undefined, isObject: boolean): Open {
    const depth = (outer?.depth ?? 0) + 1;
    const slots = (outer?.slots ?? 1) + (isObject ? 2 : 1);
    if (depth > this.#settings.decodeDepthMax || slots >= resultsMax) {
      const where = `(${depth}) at character ${this.#at}`;
      throw LuaError.runtime(`Found too many nested data structures ${where}`);
    }
    const array = isObject ? undefined : this.#newArray();
    const record = isObject ? new RecordBuilder(this.#heap) : undefined;
    return { outer, depth, slots, array, record, length: 0, key: undefined };
  }

  /** Adds a value. Moves to the next value and returns true, unless the array or object ends. */
  #add(open: Open, value: LuaValue): boolean {
    const { array, record } = open;
    if (record === undefined) array?.setNumber(++open.length, value);
    else record.add(open.key, value);
    const token = this.#accept(comma) ? 'T_COMMA' : this.#next();
    if (token !== 'T_COMMA') {
      if (token === (record === undefined ? 'T_ARR_END' : 'T_OBJ_END')) return false;
      this.#fail(record === undefined ? 'comma or array end' : 'comma or object end');
    }
    this.#next();
    if (record !== undefined) open.key = this.#key();
    return true;
  }

  /** Returns the key in the current token, and moves to its value. */
  #key(): LuaValue {
    if (this.#token !== 'T_STRING') this.#fail('object key string');
    const key = this.#value;
    if (!this.#accept(colon) && this.#next() !== 'T_COLON') this.#fail('colon');
    this.#next();
    return key;
  }

  /** Consumes the next character if its code is `code`. This is faster than reading a token. */
  #accept(code: number): boolean {
    if (this.#at >= this.#text.length || this.#text.charCodeAt(this.#at) !== code) return false;
    this.#at++;
    return true;
  }

  #newArray(): LuaTable {
    const table = new LuaTable(this.#heap, 0, 0);
    if (this.#settings.marksArrays) {
      table.meta = new LuaTable(this.#heap, 0, 1);
      table.meta.set(arrayMark, true);
      table.meta.isReadOnly = true;
    }
    return table;
  }

  #fail(expected: string): never {
    const found = this.#token === 'T_ERROR' ? this.#value : this.#token;
    const at = this.#tokenAt + 1;
    throw LuaError.runtime(`Expected ${expected} but found ${found} at character ${at}`);
  }
}

function tableOf({ array, record }: Open): LuaTable {
  return record === undefined ? (array as LuaTable) : record.finish();
}

function isScalar(token: Token): boolean {
  return (
    token === 'T_STRING' || token === 'T_NUMBER' || token === 'T_BOOLEAN' || token === 'T_NULL'
  );
}

function isSpace(code: number): boolean {
  return code === 32 || code === 10 || code === 9 || code === 13;
}

/** Returns true for a digit, `-` or `.`. */
function isInNumber(code: number): boolean {
  return code >= 45 && code <= 57 && code !== 47;
}
