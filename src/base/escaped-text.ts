/**
 * Converts any bytes to a string and back without loss. Valid UTF-8 becomes the usual text. Every
 * other byte becomes a lone surrogate from U+DC80 to U+DCFF, which valid UTF-8 never yields. This
 * is the scheme of Python's `surrogateescape`.
 */
import { sequenceLength } from './byte-text.ts';
import { latin1 } from './bytes.ts';
import { readUtf8, utf8Bytes } from './native-text.ts';

const escapeBase = 0xdc00;
/** With the `u` flag, this does not match the second half of a surrogate pair. */
const escaped = /[\udc80-\udcff]/u;
/** The number of characters that are passed as the arguments of one call. */
const chunkLength = 2048;
const leadBits = [0, 0, 0xc0, 0xe0, 0xf0];

export function readEscaped(bytes: Uint8Array, start: number, end: number): string {
  const native = readUtf8(bytes, start, end);
  if (!native.includes('\ufffd')) return native;
  const source = latin1(bytes, start, end);
  let text = '';
  for (let at = 0; at < source.length; ) {
    const codes: number[] = [];
    while (at < source.length && codes.length < chunkLength) {
      const length = sequenceLength(source, at);
      let code = source.charCodeAt(at++);
      if (length < 0) code += escapeBase;
      else if (length > 1) code &= 0x7f >> length;
      for (let i = 1; i < length; i++) code = (code << 6) | (source.charCodeAt(at++) & 0x3f);
      codes.push(code);
    }
    text += String.fromCodePoint(...codes);
  }
  return text;
}

/** Other lone surrogates become U+FFFD, as in the native encoder. */
export function escapedBytes(text: string): Uint8Array {
  const bytes = utf8Bytes(text);
  if (bytes.length === text.length || !escaped.test(text)) return bytes;
  // The native encoder has used three bytes for each escape, so its buffer is large enough.
  let at = 0;
  for (let i = 0; i < text.length; i++) {
    let code = text.codePointAt(i) as number;
    if (code < 0x80 || (code >= escapeBase + 0x80 && code <= escapeBase + 0xff)) {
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
