/** The `struct` library, which packs values as C structures. */
import { LuaError } from '../error.ts';
import type { Heap } from '../heap.ts';
import { TextBuilder } from '../text-builder.ts';
import type { LuaValue, Results } from '../value.ts';
import {
  type Args,
  integerArg,
  isAbsent,
  type Library,
  numberArg,
  plain,
  resultsMax,
  stringArg,
} from './arguments.ts';
import { doubleAt, doubleText, floatAt, floatText } from './bytes.ts';

const integerSizeMax = 32;
const intMax = 0x7fffffff;
const fixedSizes: Readonly<Record<string, number>> = {
  B: 1,
  b: 1,
  H: 2,
  h: 2,
  L: 8,
  l: 8,
  T: 8,
  f: 4,
  d: 8,
  x: 1,
};
const integers = 'bBhHlLTiI';

/** The memory charged per unpacked value. A string's bytes are shared with the input. */
const valueBytes = 40;

export function structLibrary(heap: Heap): Library {
  return {
    pack: plain((...args) => pack(args, heap)),
    unpack: plain((...args) => unpack(args, heap)),
    size: plain((...args) => sizeOf(args)),
  };
}

/** Iterates over a format string, tracking alignment and byte order. */
class Format {
  readonly #text: string;
  #at = 0;
  isLittle = true;
  #alignment = 1;
  option = '';
  /** The option's size in bytes, or 0 if it depends on the value. */
  size = 0;

  constructor(text: string) {
    this.#text = text.split('\0', 1)[0];
  }

  /** Reads the next option. Returns false at the end of the format string. */
  next(): boolean {
    if (this.#at >= this.#text.length) return false;
    this.option = this.#text[this.#at++];
    this.size = this.#sizeOfOption();
    return true;
  }

  #sizeOfOption(): number {
    if (this.option === 'c') return this.#number(1);
    if (this.option !== 'i' && this.option !== 'I') return fixedSizes[this.option] ?? 0;
    const size = this.#number(4);
    if (size <= integerSizeMax) return size;
    throw LuaError.runtime(`integral size ${size} is larger than limit of ${integerSizeMax}`);
  }

  #number(defaultValue: number): number {
    const digits = /^\d*/.exec(this.#text.slice(this.#at))?.[0] ?? '';
    this.#at += digits.length;
    if (Number(digits) > intMax) throw LuaError.runtime('integral size overflow');
    return digits === '' ? defaultValue : Number(digits);
  }

  /** Returns the number of padding bytes before a value at `position`. */
  padding(position: number): number {
    if (this.size === 0 || this.option === 'c') return 0;
    const size = Math.min(this.size, this.#alignment);
    return (size - (position & (size - 1))) & (size - 1);
  }

  /** Handles an option that has no value: byte order, alignment or a space. */
  control(): void {
    const { option } = this;
    if (option === '>') this.isLittle = false;
    else if (option === '<') this.isLittle = true;
    else if (option === '!') {
      const alignment = this.#number(8);
      if (alignment <= 0 || (alignment & (alignment - 1)) !== 0) {
        throw LuaError.runtime(`alignment ${alignment} is not a power of 2`);
      }
      this.#alignment = alignment;
    } else if (option !== ' ') {
      throw LuaError.argument(1, `invalid format option '${option}'`);
    }
  }
}

function pack(given: Args, heap: Heap): string {
  const format = new Format(stringArg(given, 0));
  // Redis's C version pushes a nil after the arguments, so the error for a missing argument says
  // "got nil".
  const args = [...given, undefined];
  const result = new TextBuilder(heap);
  let used = 1;
  while (format.next()) {
    const { option, size, isLittle } = format;
    result.add('\0'.repeat(format.padding(result.length)));
    if (integers.includes(option)) result.add(integerText(numberArg(args, used++), size, isLittle));
    else if (option === 'x') result.add('\0');
    else if (option === 'f') result.add(floatText(numberArg(args, used++), isLittle));
    else if (option === 'd') result.add(doubleText(numberArg(args, used++), isLittle));
    else if (option === 'c' || option === 's') {
      const text = stringArg(args, used++);
      const length = size === 0 ? text.length : size;
      if (text.length < length) throw LuaError.argument(used + 1, 'string too short');
      result.add(text.slice(0, length));
      if (option === 's') result.add('\0');
    } else format.control();
  }
  return result.finish();
}

/** Encodes an integer. Bytes beyond the eighth are zero, even for negative numbers. */
function integerText(value: number, size: number, isLittle: boolean): string {
  let bits = 0n;
  // Values that do not fit in 64 bits give the same result as a C cast on x86-64.
  if (!(value >= -(2 ** 63))) bits = 1n << 63n;
  else if (value < 2 ** 64) bits = BigInt.asUintN(64, BigInt(Math.trunc(value)));
  const bytes: number[] = [];
  for (let i = 0; i < size; i++) {
    bytes.push(Number(bits & 0xffn));
    bits >>= 8n;
  }
  return String.fromCharCode(...(isLittle ? bytes : bytes.reverse()));
}

function integerAt(text: string, at: number, { size, isLittle, option }: Format): number {
  let bits = 0n;
  for (let i = 0; i < size; i++) {
    const position = isLittle ? at + size - 1 - i : at + i;
    bits = ((bits << 8n) | BigInt(text.charCodeAt(position))) & 0xffffffffffffffffn;
  }
  const isSigned = option >= 'a';
  if (!isSigned) return Number(bits);
  return Number(BigInt.asIntN(Math.min(size * 8, 64), bits));
}

function unpack(args: Args, heap: Heap): Results {
  const format = new Format(stringArg(args, 0));
  const data = stringArg(args, 1);
  const start = isAbsent(args, 2) ? 1 : integerArg(args, 2);
  // Redis's C version interprets a negative offset as a very large positive offset.
  if (start === 0) throw LuaError.argument(3, 'offset must be 1 or greater');
  let at = start < 0 ? Number.MAX_SAFE_INTEGER : start - 1;
  const values: LuaValue[] = [];
  while (format.next()) {
    const { option, isLittle } = format;
    let { size } = format;
    at += format.padding(at);
    needBytes(data, at, size);
    if (values.length >= resultsMax) throw LuaError.runtime('stack overflow (too many results)');
    heap.reserve(valueBytes);
    if (integers.includes(option)) values.push(integerAt(data, at, format));
    else if (option === 'f') values.push(floatAt(data, at, isLittle));
    else if (option === 'd') values.push(doubleAt(data, at, isLittle));
    else if (option === 'c') {
      if (size === 0) {
        const length = values.pop();
        if (typeof length !== 'number') throw LuaError.runtime("format 'c0' needs a previous size");
        size = length < 0 ? Number.MAX_SAFE_INTEGER : Math.trunc(length);
        needBytes(data, at, size);
      }
      values.push(heap.part(data, at, at + size));
    } else if (option === 's') {
      const end = data.indexOf('\0', at);
      if (end < 0) throw LuaError.runtime('unfinished string in data');
      values.push(heap.part(data, at, end));
      size = end - at + 1;
    } else if (option !== 'x') format.control();
    at += size;
  }
  values.push(at + 1);
  return values;
}

function needBytes(data: string, at: number, size: number): void {
  if (at + size > data.length) throw LuaError.argument(2, 'data string too short');
}

function sizeOf(args: Args): number {
  const format = new Format(stringArg(args, 0));
  let position = 0;
  while (format.next()) {
    const { option, size } = format;
    position += format.padding(position);
    if (option === 's') throw LuaError.argument(1, "option 's' has no fixed size");
    if (option === 'c' && size === 0) {
      throw LuaError.argument(1, "option 'c0' has no fixed size");
    }
    if (!/[\dA-Za-z]/.test(option)) format.control();
    position += size;
  }
  return position;
}
