/**
 * Converts any bytes to a string and back without loss. Valid UTF-8 becomes the usual text. Every
 * other byte becomes a lone surrogate from U+DC80 to U+DCFF, which valid UTF-8 never yields. This
 * is the scheme of Python's `surrogateescape`.
 */
import { sequenceBytes } from './characters.ts';
import { readUtf8, utf8Bytes } from './native-text.ts';

const escapeBase = 0xdc00;
/** With the `u` flag, this does not match the second half of a surrogate pair. */
const escaped = /[\udc80-\udcff]/u;
/** The number of characters that are passed as the arguments of one call. */
const chunkLength = 2048;
/** Binary data nearly always shows an invalid sequence within this many bytes. */
const probeLength = 256;
const leadBits = [0, 0, 0xc0, 0xe0, 0xf0];

export function readEscaped(bytes: Uint8Array, start: number, end: number): string {
  // The native decoder is slow on binary data, so a long value's beginning is tried first. The last
  // character of that sample may be cut off.
  const isBinary =
    end - start > 4 * probeLength &&
    readUtf8(bytes, start, start + probeLength)
      .slice(0, -1)
      .includes('\ufffd');
  if (!isBinary) {
    const native = readUtf8(bytes, start, end);
    if (!native.includes('\ufffd')) return native;
  }
  const source = bytes.subarray(start, end);
  const units: number[] = [];
  let text = '';
  for (let at = 0; at < source.length;) {
    let count = 0;
    while (at < source.length && count < chunkLength) {
      let code = bytes[start + at];
      at++;
      // A byte with no continuation byte after it stands alone. Whether it is ASCII is computed
      // rather than tested, because the processor cannot predict that in binary data.
      const isAlone = at === source.length || (bytes[start + at] & 0xc0) !== 0x80;
      const length = isAlone ? 1 : sequenceBytes(source, at - 1);
      if (length <= 1) code += escapeBase * (code >> 7);
      else code &= 0x7f >> length;
      for (let i = 1; i < length; i++) code = (code << 6) | (bytes[start + at++] & 0x3f);
      if (length === 4) {
        units[count++] = 0xd7c0 + (code >> 10);
        code = 0xdc00 + (code & 0x3ff);
      }
      units[count++] = code;
    }
    units.length = count;
    text += String.fromCharCode.apply(null, units);
  }
  return text;
}

/** Other lone surrogates become U+FFFD, as in the native encoder. */
export function escapedBytes(text: string): Uint8Array {
  if (!escaped.test(text)) return utf8Bytes(text);
  const bytes = new Uint8Array(3 * text.length);
  let at = 0;
  for (let i = 0; i < text.length; i++) {
    let code = text.codePointAt(i) as number;
    // This is true for ASCII and for escapes. One test is much faster than two on binary data.
    if (code >> 7 === ((code >> 7) & 1) * ((escapeBase + 0x80) >> 7)) {
      bytes[at++] = code & 0xff;
      continue;
    }
    if (code >= 0xd800 && code <= 0xdfff) code = 0xfffd;
    const length = code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    if (length === 4) i++;
    let shift = 6 * (length - 1);
    bytes[at++] = leadBits[length] | (code >> shift);
    for (shift -= 6; shift >= 0; shift -= 6) bytes[at++] = 0x80 | ((code >> shift) & 0x3f);
  }
  return bytes.subarray(0, at);
}
