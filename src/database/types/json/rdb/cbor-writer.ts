/**
 * Converts a document's stored JSON text to CBOR, for version 4 of RedisJSON's RDB encoding. That
 * version is used for documents that contain a float array (JSON.SET ... FPHA).
 */
import { latin1 } from '../../../../common/base/bytes.ts';
import { floatFormats, isFloatMark, numberAt, roundFloat } from '../floats.ts';
import {
  chars,
  decodeString,
  isContainerStart,
  isIntegerText,
  isNumberStart,
  type JsonText,
  skipString,
  skipValue,
} from '../text.ts';
import { TextBuffer } from '../text-buffer.ts';
import { firstSizeCode, floatArrays, majors, simples, toShortBits } from './cbor.ts';

const scratch = new Uint8Array(8);
const scratchView = new DataView(scratch.buffer);

export function encodeCbor({ bytes, end, start }: JsonText): JsonText {
  // The output has no size limit, because a float can take more than twice as many bytes in CBOR as
  // in text.
  const out = new TextBuffer(end - start, Number.POSITIVE_INFINITY);
  writeValue(bytes, start, end, out);
  return out.take();
}

function writeValue(bytes: Uint8Array, start: number, end: number, out: TextBuffer): void {
  const first = bytes[start];
  if (isContainerStart(first)) {
    writeContainer(bytes, start, end, out);
  } else if (first === chars.quote) {
    const content = decodeString(bytes, start, end);
    writeHead(majors.text, content.length, out);
    out.append(content, 0, content.length);
  } else if (!isNumberStart(first)) {
    writeHead(majors.simple, simples[latin1(bytes, start, end) as 'false' | 'null' | 'true'], out);
  } else if (isIntegerText(bytes, start, end)) {
    const value = BigInt(latin1(bytes, start, end));
    writeHead(
      value < 0n ? majors.negative : majors.unsigned,
      value < 0n ? -1n - value : value,
      out,
    );
  } else {
    out.byte((majors.simple << 5) | simples.fp64);
    scratchView.setFloat64(0, numberAt(bytes, start, end));
    out.append(scratch, 0, 8);
  }
}

function writeContainer(bytes: Uint8Array, start: number, end: number, out: TextBuffer): void {
  const isObject = bytes[start] === chars.openObject;
  const format = isFloatMark(bytes[start + 1]) ? bytes[start + 1] : 0;
  const first = start + (format === 0 ? 1 : 2);
  const valueAt = (at: number) => (isObject ? skipString(bytes, at) + 1 : at);
  let count = 0;
  for (let at = first; at < end - 1; count++) at = skipValue(bytes, valueAt(at), end) + 1;
  if (format === 0) {
    writeHead(isObject ? majors.map : majors.array, count, out);
  } else {
    writeHead(majors.tag, floatArrays.get(format)!.tag, out);
    writeHead(majors.bytes, count * floatArrays.get(format)!.bytes, out);
  }
  for (let at = first; at < end - 1;) {
    const from = valueAt(at);
    const to = skipValue(bytes, from, end);
    if (isObject) writeValue(bytes, at, from - 1, out);
    if (format === 0) writeValue(bytes, from, to, out);
    else writeFloat(roundFloat(numberAt(bytes, from, to), format), format, out);
    at = to + 1;
  }
}

function writeFloat(value: number, format: number, out: TextBuffer): void {
  if (format === floatFormats.fp32) scratchView.setFloat32(0, value, true);
  else scratchView.setUint16(0, toShortBits(value, format), true);
  out.append(scratch, 0, floatArrays.get(format)!.bytes);
}

function writeHead(major: number, argument: bigint | number, out: TextBuffer): void {
  if (argument < firstSizeCode) {
    out.byte((major << 5) | Number(argument));
    return;
  }
  const code = argument < 2 ** 8 ? 0 : argument < 2 ** 16 ? 1 : argument < 2 ** 32 ? 2 : 3;
  out.byte((major << 5) | (firstSizeCode + code));
  scratchView.setBigUint64(0, BigInt(argument));
  out.append(scratch, 8 - 2 ** code, 8);
}
