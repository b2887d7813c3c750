/**
 * Converts a document from CBOR, which version 4 of RedisJSON's RDB encoding uses, to JSON text. In
 * that text, an array of 16-bit or 32-bit floats has a mark: a byte after the opening bracket that
 * gives the float format. Strings and member names are validated later, when the caller parses the
 * text.
 */
import { fail } from '../../../engine/reply-error.ts';
import { floatFormats, floatText, narrowText } from '../floats.ts';
import { loadedDepthMax } from '../limits.ts';
import { chars, encodeString, type JsonText } from '../text.ts';
import { TextBuffer } from '../text-buffer.ts';
import { firstSizeCode, floatArrays, fromShortBits, majors, simples } from './cbor.ts';

/**
 * The tags of integer arrays have the bits 0100sell: `s` means signed, `e` means little-endian, and
 * `ll` is log2 of the element size.
 */
const integerTags: ReadonlySet<number> = new Set([64, 69, 70, 71, 72, 77, 78, 79]);
const signedBit = 8;

/** Throws a reply error if the data is invalid. */
export function decodeCbor(bytes: Uint8Array): JsonText {
  return new CborReader(bytes).read();
}

class CborReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #out: TextBuffer;
  #at = 0;
  #marks = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#out = new TextBuffer(2 * bytes.length);
  }

  read(): JsonText {
    this.#value(0);
    if (this.#at < this.#bytes.length) fail('data after the CBOR value');
    return this.#out.take(this.#marks);
  }

  #value(depth: number): void {
    const out = this.#out;
    const head = this.#bytes[this.#advance(1)];
    const major = head >>> 5;
    if (major === majors.simple) {
      out.ascii(this.#simple(head & 31));
      return;
    }
    const argument = this.#argument(head & 31);
    if (major === majors.unsigned) out.ascii(String(argument));
    else if (major === majors.negative) out.ascii(String(-1n - BigInt(argument)));
    else if (major === majors.tag) this.#typedArray(Number(argument));
    else if (major === majors.bytes) fail('a CBOR byte string without a tag');
    else if (major !== majors.text) this.#container(major === majors.map, Number(argument), depth);
    else encodeString(this.#bytes.subarray(this.#advance(Number(argument)), this.#at), out);
  }

  #container(isObject: boolean, count: number, depth: number): void {
    if (depth >= loadedDepthMax) fail('recursion limit exceeded');
    const out = this.#out;
    out.byte(isObject ? chars.openObject : chars.openArray);
    for (let i = 0; i < count; i++) {
      if (i > 0) out.byte(chars.comma);
      this.#value(depth + 1);
      if (!isObject) continue;
      out.byte(chars.colon);
      this.#value(depth + 1);
    }
    out.byte(isObject ? chars.closeObject : chars.closeArray);
  }

  #simple(code: number): string {
    const view = this.#view;
    if (code === simples.false) return 'false';
    if (code === simples.true) return 'true';
    if (code === simples.null) return 'null';
    if (code === simples.fp64) return floatText(finite(view.getFloat64(this.#advance(8))));
    if (code === simples.fp32) return floatText(finite(view.getFloat32(this.#advance(4))));
    if (code !== simples.fp16) fail('an unknown CBOR value');
    return floatText(finite(fromShortBits(view.getUint16(this.#advance(2)), floatFormats.fp16)));
  }

  #typedArray(tag: number): void {
    const out = this.#out;
    const head = this.#bytes[this.#advance(1)];
    const [format, float] = [...floatArrays].find(([, array]) => array.tag === tag) ?? [0];
    if (float === undefined && !integerTags.has(tag)) fail('an unknown CBOR tag');
    const size = float?.bytes ?? 2 ** (tag & 3);
    const start = this.#advance(Number(this.#argument(head & 31)));
    const end = this.#at;
    if (head >>> 5 !== majors.bytes || (end - start) % size !== 0) fail('an invalid typed array');
    out.byte(chars.openArray);
    if (format !== floatFormats.fp64 && end > start) {
      out.byte(format);
      this.#marks++;
    }
    for (let at = start; at < end; at += size) {
      if (at > start) out.byte(chars.comma);
      if (float === undefined) out.ascii(String(this.#integerAt(at, size, tag)));
      else out.ascii(narrowText(this.#floatAt(at, format), format));
    }
    out.byte(chars.closeArray);
  }

  #floatAt(at: number, format: number): number {
    const view = this.#view;
    if (format === floatFormats.fp64) return finite(view.getFloat64(at, true));
    if (format === floatFormats.fp32) return finite(view.getFloat32(at, true));
    return finite(fromShortBits(view.getUint16(at, true), format));
  }

  #integerAt(at: number, size: number, tag: number): bigint | number {
    const view = this.#view;
    const isSigned = (tag & signedBit) !== 0;
    if (size === 1) return isSigned ? view.getInt8(at) : view.getUint8(at);
    if (size === 2) return isSigned ? view.getInt16(at, true) : view.getUint16(at, true);
    if (size === 4) return isSigned ? view.getInt32(at, true) : view.getUint32(at, true);
    return isSigned ? view.getBigInt64(at, true) : view.getBigUint64(at, true);
  }

  #argument(code: number): bigint | number {
    const view = this.#view;
    if (code < firstSizeCode) return code;
    if (code === firstSizeCode) return view.getUint8(this.#advance(1));
    if (code === firstSizeCode + 1) return view.getUint16(this.#advance(2));
    if (code === firstSizeCode + 2) return view.getUint32(this.#advance(4));
    if (code === firstSizeCode + 3) return view.getBigUint64(this.#advance(8));
    return fail('a CBOR item without a length');
  }

  /** Consumes `length` bytes and returns the offset of the first one. */
  #advance(length: number): number {
    if (length > this.#bytes.length - this.#at) fail('truncated CBOR');
    this.#at += length;
    return this.#at - length;
  }
}

function finite(value: number): number {
  return Number.isFinite(value) ? value : fail('a number that is not finite');
}
