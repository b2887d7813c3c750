/**
 * `string.format`: C's printf, with 64-bit integers.
 */
import { asciiLower, asciiUpper } from '../../../common/base/ascii.ts';
import { formatExponent, formatFixed, formatGeneral } from '../../../common/base/digits/decimal.ts';
import { LuaError } from '../error.ts';
import type { Heap } from '../heap.ts';
import { TextBuilder } from '../text-builder.ts';
import type { LuaValue } from '../value.ts';
import { type Args, integerArg, numberArg, stringArg } from './arguments.ts';

/** Flags, width, precision. */
const specification = /([-+ #0]*)(\d{0,2})(?:(\.)(\d{0,2}))?/y;
const flagsMax = 5;
/** If `%s` has no precision, a string of at least this length is copied as is, without padding. */
const plainLength = 100;

const percent = 0x25;
const lowerD = 0x64;
const lowerS = 0x73;

interface Item {
  readonly flags: string;
  readonly width: number;
  /** Undefined if no precision was given. */
  readonly precision: number | undefined;
}

export function format(args: Args, heap: Heap): string {
  const template = stringArg(args, 0);
  const result = new TextBuilder(heap);
  let at = 0;
  let used = 0;
  for (;;) {
    const next = nextItem(template, at);
    if (next < 0) break;
    if (next > at) result.add(template.slice(at, next));
    at = next + 1;
    const code = at < template.length ? template.charCodeAt(at) : 0;
    if (code === percent) {
      result.add('%');
      at++;
      continue;
    }
    if (++used >= args.length) throw LuaError.argument(used + 1, 'no value');
    const simple = simpleItem(code, args[used]);
    if (simple !== undefined) {
      result.add(simple);
      at++;
      continue;
    }
    specification.lastIndex = at;
    const [text, flags, width, point, precision] = specification.exec(template) as RegExpExecArray;
    if (flags.length > flagsMax) throw LuaError.runtime('invalid format (repeated flags)');
    at += text.length;
    if (/\d/.test(template[at] ?? '')) {
      throw LuaError.runtime('invalid format (width or precision too long)');
    }
    const item: Item = {
      flags,
      width: Number(width),
      precision: point === undefined ? undefined : Number(precision),
    };
    const conversion = template[at++] ?? '\0';
    if (conversion === 'q') addQuoted(result, stringArg(args, used));
    else result.add(formatItem(item, conversion, args, used));
  }
  if (at < template.length) result.add(template.slice(at));
  return result.finish();
}

/** Items are usually close together, and a loop finds those faster than `indexOf`. */
function nextItem(template: string, start: number): number {
  const end = Math.min(start + 4, template.length);
  for (let at = start; at < end; at++) if (template.charCodeAt(at) === percent) return at;
  return end === template.length ? -1 : template.indexOf('%', end);
}

/** Formats the usual cases of `%s` and `%d` without flags. Returns undefined for all others. */
function simpleItem(conversion: number, value: LuaValue): string | undefined {
  if (typeof value === 'string') {
    return conversion === lowerS && !value.includes('\0') ? value : undefined;
  }
  return conversion === lowerD && Number.isSafeInteger(value) ? `${value}` : undefined;
}

function formatItem(item: Item, conversion: string, args: Args, index: number): string {
  switch (conversion) {
    case 'c': {
      const code = numberArg(args, index);
      // C casts directly to int, so out-of-range values become INT_MIN, whose low byte is 0.
      const isInt = code > -(2 ** 31) - 1 && code < 2 ** 31;
      const text = pad(String.fromCharCode(isInt ? code & 0xff : 0), item);
      // PUC Lua treats the output as a C string, which ends at a zero byte.
      return cut(text);
    }
    case 'd':
    case 'i':
      return signedInteger(item, args, index);
    case 'o':
    case 'u':
    case 'x':
    case 'X':
      return unsignedInteger(item, conversion, args, index);
    case 'e':
    case 'E':
    case 'f':
    case 'g':
    case 'G':
      return double(item, conversion, numberArg(args, index));
    case 's': {
      const text = stringArg(args, index);
      if (item.precision === undefined && text.length >= plainLength) return text;
      return pad(cut(text).slice(0, item.precision), item);
    }
    default:
      throw LuaError.runtime(`invalid option '%${cut(conversion)}' to 'format'`);
  }
}

function cut(text: string): string {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}

function pad(text: string, { flags, width }: Item): string {
  return flags.includes('-') ? text.padEnd(width) : text.padStart(width);
}

/** Pads a signed number. With the flag 0, zeros go between the sign and the digits. */
function padNumber(sign: string, digits: string, item: Item, allowsZeroPadding: boolean): string {
  const { flags, width } = item;
  const padsWithZeros = allowsZeroPadding && flags.includes('0') && !flags.includes('-');
  return padsWithZeros
    ? sign + digits.padStart(width - sign.length, '0')
    : pad(sign + digits, item);
}

function signOf(isNegative: boolean, flags: string): string {
  if (isNegative) return '-';
  if (flags.includes('+')) return '+';
  return flags.includes(' ') ? ' ' : '';
}

/** Pads the digits of an integer with zeros to the precision. */
function withPrecision(digits: string, precision: number | undefined): string {
  if (precision === undefined) return digits;
  return digits === '0' && precision === 0 ? '' : digits.padStart(precision, '0');
}

function signedInteger(item: Item, args: Args, index: number): string {
  const value = integerArg(args, index);
  const size = Math.abs(value);
  const text = size <= Number.MAX_SAFE_INTEGER ? `${size}` : BigInt(size).toString();
  const digits = withPrecision(text, item.precision);
  return padNumber(signOf(value < 0, item.flags), digits, item, item.precision === undefined);
}

const bases: Readonly<Record<string, number>> = { o: 8, u: 10, x: 16, X: 16 };

function unsignedInteger(item: Item, conversion: string, args: Args, index: number): string {
  const value = unsigned64(numberArg(args, index));
  const text = value.toString(bases[conversion]);
  let digits = withPrecision(conversion === 'X' ? asciiUpper(text) : text, item.precision);
  let prefix = '';
  if (item.flags.includes('#')) {
    if (conversion === 'o' && !digits.startsWith('0')) digits = `0${digits}`;
    if (bases[conversion] === 16 && value !== 0n) prefix = `0${conversion}`;
  }
  return padNumber(prefix, digits, item, item.precision === undefined);
}

/** Casts a double to an unsigned 64-bit integer as on x86-64, including out-of-range values. */
function unsigned64(value: number): bigint {
  if (!(Math.abs(value) < 2 ** 64)) return value > 0 ? 0n : 2n ** 63n;
  if (value < -(2 ** 63)) return 2n ** 63n;
  return BigInt.asUintN(64, BigInt(Math.trunc(value)));
}

function double(item: Item, conversion: string, value: number): string {
  const { flags, precision = 6 } = item;
  const isNegative = value < 0 || Object.is(value, -0) || Number.isNaN(value);
  const sign = signOf(isNegative, flags);
  const size = Math.abs(value);
  const isUpper = conversion < 'a';
  if (!Number.isFinite(value)) {
    const word = Number.isNaN(value) ? 'nan' : 'inf';
    return pad(sign + (isUpper ? asciiUpper(word) : word), item);
  }
  const keepsPoint = flags.includes('#');
  const kind = asciiLower(conversion);
  const write = kind === 'e' ? formatExponent : kind === 'f' ? formatFixed : formatGeneral;
  const digits = write(size, precision, keepsPoint);
  return padNumber(sign, isUpper ? asciiUpper(digits) : digits, item, true);
}

const quotes: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\n': '\\\n',
  '\r': '\\r',
  '\0': '\\000',
};

function addQuoted(result: TextBuilder, text: string): void {
  result.add('"');
  result.addConverted(text, (window) =>
    window.replace(/["\\\n\r\0]/g, (character) => quotes[character]),
  );
  result.add('"');
}
