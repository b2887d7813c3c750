/** The `cmsgpack` library. Its MessagePack output is identical to that of lua-cmsgpack 0.4. */
import { ByteBuilder } from '../byte-builder.ts';
import { LuaError } from '../error.ts';
import type { Heap } from '../heap.ts';
import { RecordBuilder } from '../record.ts';
import { LuaTable } from '../table.ts';
import type { LuaValue, Results } from '../value.ts';
import {
  type Args,
  integerArg,
  isAbsent,
  type Library,
  large,
  plain,
  resultsMax,
  stringArg,
} from './arguments.ts';
import {
  bigEndian,
  bigEndian64,
  doubleAt,
  doubleText,
  floatAt,
  floatText,
  numberAt,
} from './bytes.ts';

/** Tables nested deeper than this are encoded as nil, because a table can contain itself. */
const nestingMax = 16;
/** The memory charged per decoded value. A string's bytes are shared with the input. */
const valueBytes = 40;
const arrayTooDeep = 'stack overflow (in function mp_decode_to_lua_array)';
const tooManyResults =
  'stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)';

export function messagePackLibrary(heap: Heap): Library {
  heap.pinnedInstances.push(new Unpacker('', 0, heap));
  return {
    pack: large((args) => {
      if (args.length === 0) throw LuaError.argument(0, 'MessagePack pack needs input.');
      const output = new ByteBuilder(heap);
      for (const value of args) pack(output, value, 0);
      return output.finish();
    }),
    unpack: large((args) => unpack(args, 0, 0, heap)),
    unpack_one: plain((...args) => {
      return unpack(args, 1, isAbsent(args, 1) ? 0 : integerArg(args, 1), heap);
    }),
    unpack_limit: plain((...args) => {
      const limit = integerArg(args, 1);
      return unpack(args, limit, isAbsent(args, 2) ? 0 : integerArg(args, 2), heap);
    }),
  };
}

function pack(output: ByteBuilder, value: LuaValue, level: number): void {
  if (typeof value === 'string') {
    output.add(stringHeader(value.length));
    output.add(value);
  } else if (typeof value === 'number') output.add(packNumber(value));
  else if (typeof value === 'boolean') output.add(value ? '\xc3' : '\xc2');
  else if (!(value instanceof LuaTable) || level === nestingMax) output.add('\xc0');
  else if (isArray(value)) packArray(output, value, level);
  else packMap(output, value, level);
}

function stringHeader(length: number): string {
  if (length < 32) return String.fromCharCode(0xa0 | length);
  if (length <= 0xff) return `\xd9${bigEndian(length, 1)}`;
  return length <= 0xffff ? `\xda${bigEndian(length, 2)}` : `\xdb${bigEndian(length, 4)}`;
}

function packNumber(value: number): string {
  const isInteger = Math.trunc(value) === value && value >= -(2 ** 63) && value < 2 ** 63;
  if (isInteger) return packInteger(value);
  if (Math.fround(value) === value) return `\xca${floatText(value, false)}`;
  return `\xcb${doubleText(value, false)}`;
}

function packInteger(value: number): string {
  if (value >= 0) {
    if (value <= 127) return String.fromCharCode(value);
    if (value <= 0xff) return `\xcc${bigEndian(value, 1)}`;
    if (value <= 0xffff) return `\xcd${bigEndian(value, 2)}`;
    return value <= 0xffffffff ? `\xce${bigEndian(value, 4)}` : `\xcf${bigEndian64(BigInt(value))}`;
  }
  if (value >= -32) return String.fromCharCode(value & 0xff);
  if (value >= -128) return `\xd0${bigEndian(value, 1)}`;
  if (value >= -32768) return `\xd1${bigEndian(value, 2)}`;
  return value >= -(2 ** 31) ? `\xd2${bigEndian(value, 4)}` : `\xd3${bigEndian64(BigInt(value))}`;
}

/**
 * Encodes an array or map header. A length up to 15 fits in the type byte. A larger length follows
 * the type byte in 2 or 4 bytes.
 */
function packLength(length: number, short: number, long: number): string {
  if (length <= 15) return String.fromCharCode(short | length);
  return length <= 0xffff
    ? String.fromCharCode(long) + bigEndian(length, 2)
    : String.fromCharCode(long + 1) + bigEndian(length, 4);
}

function isArray(table: LuaTable): boolean {
  let count = 0;
  let largest = 0;
  for (let position = table.seek(0); position >= 0; position = table.seek(position + 1)) {
    const key = table.keyAt(position);
    if (typeof key !== 'number' || key <= 0 || (key | 0) !== key) return false;
    largest = Math.max(largest, key);
    count++;
  }
  return largest === count;
}

function packArray(output: ByteBuilder, table: LuaTable, level: number): void {
  const { length } = table;
  output.add(packLength(length, 0x90, 0xdc));
  for (let i = 1; i <= length; i++) pack(output, table.getNumber(i), level + 1);
}

function packMap(output: ByteBuilder, table: LuaTable, level: number): void {
  let count = 0;
  for (let position = table.seek(0); position >= 0; position = table.seek(position + 1)) count++;
  output.add(packLength(count, 0x80, 0xde));
  for (let position = table.seek(0); position >= 0; position = table.seek(position + 1)) {
    pack(output, table.keyAt(position), level + 1);
    pack(output, table.valueAt(position), level + 1);
  }
}

/**
 * Returns all values if `limit` and `offset` are 0. Otherwise the first result is the offset at
 * which to continue (-1 at the end of the input), and up to `limit` values follow.
 */
function unpack(args: Args, limit: number, offset: number, heap: Heap): Results {
  const text = stringArg(args, 0);
  if (offset < 0 || limit < 0) {
    const what = `offset of ${offset} and limit of ${text.length}`;
    throw LuaError.runtime(`Invalid request to unpack with ${what}.`);
  }
  if (offset > text.length) {
    throw LuaError.runtime(`Start offset ${offset} greater than input length ${text.length}.`);
  }
  const isAll = limit === 0 && offset === 0;
  const reader = new Unpacker(text, offset, heap);
  const values: LuaValue[] = [];
  while (!reader.isAtEnd && (isAll || values.length < limit)) {
    if (values.length >= resultsMax) throw LuaError.runtime(tooManyResults);
    values.push(reader.read());
  }
  return isAll ? values : [reader.isAtEnd ? -1 : reader.at, ...values];
}

/** lua-cmsgpack uses two slots of Lua's stack for each level of nesting. */
const unpackDepthMax = resultsMax / 2 - 1;

/** An array or a map whose values have not all been read yet. */
interface Open {
  readonly outer: Open | undefined;
  readonly depth: number;
  readonly array: LuaTable | undefined;
  readonly record: RecordBuilder | undefined;
  /** The number of values, including a map's keys. */
  readonly length: number;
  count: number;
  /** The key of the map's next value. */
  key: LuaValue;
}

/** The unpacker does not recurse, because the deepest values would overflow JavaScript's stack. */
class Unpacker {
  readonly #text: string;
  readonly #heap: Heap;
  at: number;
  #open: Open | undefined = undefined;

  constructor(text: string, at: number, heap: Heap) {
    this.#text = text;
    this.#heap = heap;
    this.at = at | 0;
  }

  get isAtEnd(): boolean {
    return this.at >= this.#text.length;
  }

  /** Consumes `count` bytes and returns their offset. */
  #take(count: number): number {
    const { at } = this;
    if (at + count > this.#text.length) throw LuaError.runtime('Missing bytes in input.');
    this.at = (at + count) | 0;
    return at;
  }

  #number(size: number): number {
    return numberAt(this.#text, this.#take(size), size);
  }

  #string(length: number): string {
    const at = this.#take(length);
    return this.#heap.part(this.#text, at, at + length);
  }

  read(): LuaValue {
    for (;;) {
      let open = this.#open;
      let value = this.#item();
      if (this.#open !== open) continue;
      for (; open !== undefined && add(open, value); open = this.#open) {
        value = open.array ?? open.record?.finish();
        this.#open = open.outer;
      }
      if (open === undefined) return value;
    }
  }

  /** Reads a value. If it is an array or a map that is not empty, only opens it. */
  #item(): LuaValue {
    this.#heap.reserve(valueBytes);
    const code = this.#text.charCodeAt(this.#take(1));
    if (code < 0x80) return code;
    if (code >= 0xe0) return code - 256;
    if (code >= 0xa0 && code < 0xc0) return this.#string(code & 0x1f);
    if (code >= 0x90 && code < 0xa0) return this.#array(code & 0xf);
    if (code < 0x90) return this.#map(code & 0xf);
    return this.#readLong(code);
  }

  #readLong(code: number): LuaValue {
    const text = this.#text;
    switch (code) {
      case 0xc0:
        return undefined;
      case 0xc2:
      case 0xc3:
        return code === 0xc3;
      case 0xca:
        return floatAt(text, this.#take(4), false);
      case 0xcb:
        return doubleAt(text, this.#take(8), false);
      case 0xcc:
      case 0xcd:
      case 0xce:
        return this.#number(1 << (code - 0xcc));
      case 0xcf:
        return this.#number(4) * 2 ** 32 + this.#number(4);
      case 0xd0:
        return (this.#number(1) << 24) >> 24;
      case 0xd1:
        return (this.#number(2) << 16) >> 16;
      case 0xd2:
        return this.#number(4) | 0;
      case 0xd3:
        return (this.#number(4) | 0) * 2 ** 32 + this.#number(4);
      case 0xd9:
      case 0xda:
      case 0xdb:
        return this.#string(this.#number(1 << (code - 0xd9)));
      case 0xdc:
      case 0xdd:
        return this.#array(this.#number(code === 0xdc ? 2 : 4));
      case 0xde:
      case 0xdf:
        return this.#map(this.#number(code === 0xde ? 2 : 4));
      default:
        throw LuaError.runtime('Bad data format in input.');
    }
  }

  #array(length: number): LuaValue {
    const array = new LuaTable(this.#heap, 0, 0);
    return length === 0 ? array : this.#descend(array, undefined, length);
  }

  #map(length: number): LuaValue {
    const record = new RecordBuilder(this.#heap);
    return length === 0 ? record.finish() : this.#descend(undefined, record, 2 * length);
  }

  #descend(array: Open['array'], record: Open['record'], length: number): undefined {
    const outer = this.#open;
    const depth = (outer?.depth ?? 0) + 1;
    if (depth > unpackDepthMax) throw LuaError.runtime(array ? arrayTooDeep : tooManyResults);
    this.#open = { outer, depth, array, record, length, count: 0, key: undefined };
  }
}

/** Returns true if the value completes the array or map. */
function add(open: Open, value: LuaValue): boolean {
  const count = ++open.count;
  if (open.array !== undefined) open.array.setNumber(count, value);
  else if (count % 2 === 1) open.key = value;
  else open.record?.add(open.key, value);
  return count === open.length;
}
