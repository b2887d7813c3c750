/**
 * A binary encoding of plain data, in which nodes exchange partial query results. Unlike JSON, it
 * preserves byte arrays, NaN and 64-bit integers.
 *
 * Each value starts with a tag byte. For a number, the tag is followed by a double. For a value of
 * variable size, the tag is followed by a 32-bit count and that many items. The byte order is
 * little-endian.
 */
import { assert } from '../../../common/base/assert.ts';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';

const constants = [undefined, null, false, true] as const;
const tags = {
  number: 4,
  bigint: 5,
  latin1: 6,
  utf16: 7,
  bytes: 8,
  doubles: 9,
  array: 10,
  object: 11,
} as const;
const depthMax = 64;
/** The approximate heap memory of a string or a container, without its content. */
const headerBytes = 48;

/** Announces heap memory that is about to be allocated. It may throw. */
export type Meter = (bytes: number) => void;

export function encodePlain(value: unknown): Uint8Array {
  const encoder = new Encoder();
  encoder.value(value);
  return encoder.result;
}

/** Throws a RangeError if the bytes are not a valid encoding. */
export function decodePlain(bytes: Uint8Array, meter?: Meter): unknown {
  return new Decoder(bytes, meter).value(0);
}

class Encoder {
  #bytes = new Uint8Array(256);
  #view = new DataView(this.#bytes.buffer);
  #length = 0;

  get result(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  value(value: unknown): void {
    if (typeof value === 'number') {
      const at = this.#item(tags.number, 8);
      this.#view.setFloat64(at, value, true);
    } else if (typeof value === 'string') this.#string(value);
    else if (typeof value === 'bigint') this.#run(tags.bigint, latin1Bytes(String(value)));
    else if (value instanceof Uint8Array) this.#run(tags.bytes, value);
    else if (value instanceof Float64Array) {
      const at = this.#counted(tags.doubles, value.length, 8);
      for (let i = 0; i < value.length; i++) this.#view.setFloat64(at + 8 * i, value[i], true);
    } else if (Array.isArray(value)) {
      this.#counted(tags.array, value.length, 0);
      for (const item of value) this.value(item);
    } else if (typeof value === 'object' && value !== null) {
      assert(!(Symbol.iterator in value), 'fan-out: a part contains no Map, Set or other view');
      const entries = Object.entries(value);
      this.#counted(tags.object, entries.length, 0);
      for (const [name, item] of entries) {
        this.#string(name);
        this.value(item);
      }
    } else {
      const tag = (constants as readonly unknown[]).indexOf(value);
      assert(tag >= 0, 'fan-out: a part is plain data');
      this.#item(tag, 0);
    }
  }

  #string(text: string): void {
    if (/[\u0100-\uffff]/.test(text)) {
      const at = this.#counted(tags.utf16, text.length, 2);
      for (let i = 0; i < text.length; i++) {
        this.#view.setUint16(at + 2 * i, text.charCodeAt(i), true);
      }
    } else {
      this.#run(tags.latin1, latin1Bytes(text));
    }
  }

  #run(tag: number, bytes: Uint8Array): void {
    const at = this.#counted(tag, bytes.length, 1);
    this.#bytes.set(bytes, at);
  }

  #counted(tag: number, count: number, itemBytes: number): number {
    const at = this.#item(tag, 4 + count * itemBytes);
    this.#view.setUint32(at, count, true);
    return at + 4;
  }

  /** Writes the tag, reserves `size` bytes and returns their position. */
  #item(tag: number, size: number): number {
    const at = this.#length;
    this.#length += 1 + size;
    if (this.#length > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(this.#length, 2 * this.#bytes.length));
      grown.set(this.#bytes);
      this.#bytes = grown;
      this.#view = new DataView(grown.buffer);
    }
    this.#bytes[at] = tag;
    return at + 1;
  }
}

class Decoder {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #meter: Meter | undefined;
  #at = 0;

  constructor(bytes: Uint8Array, meter: Meter | undefined) {
    this.#meter = meter;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  value(depth: number): unknown {
    const view = this.#view;
    const tag = view.getUint8(this.#take(1));
    if (tag < constants.length) return constants[tag];
    if (tag === tags.number) return view.getFloat64(this.#take(8), true);
    const length = view.getUint32(this.#take(4), true);
    if (depth > depthMax || length > view.byteLength - this.#at) throw invalid();
    this.#meter?.(headerBytes + (tag === tags.array ? 8 * length : length));
    switch (tag) {
      case tags.bigint: {
        const digits = latin1(this.#bytes, this.#take(length), this.#at);
        if (!/^-?\d{1,40}$/.test(digits)) throw invalid();
        return BigInt(digits);
      }
      case tags.latin1:
        return latin1(this.#bytes, this.#take(length), this.#at);
      case tags.utf16: {
        const character = () => String.fromCharCode(view.getUint16(this.#take(2), true));
        return Array.from({ length }, character).join('');
      }
      case tags.bytes:
        return this.#bytes.subarray(this.#take(length), this.#at);
      case tags.doubles: {
        const at = this.#take(8 * length);
        return new Float64Array(length).map((_, i) => view.getFloat64(at + 8 * i, true));
      }
      case tags.array:
        return Array.from({ length }, () => this.value(depth + 1));
      case tags.object:
        return Object.fromEntries(Array.from({ length }, () => this.#entry(depth + 1)));
      default:
        throw invalid();
    }
  }

  #entry(depth: number): [string, unknown] {
    const name = this.value(depth);
    if (typeof name !== 'string') throw invalid();
    return [name, this.value(depth)];
  }

  #take(size: number): number {
    if (size > this.#bytes.length - this.#at) throw invalid();
    this.#at += size;
    return this.#at - size;
  }
}

function invalid(): RangeError {
  return new RangeError('invalid encoding');
}
