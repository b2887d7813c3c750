/**
 * Single characters in UTF-8, for parsers that work on bytes in place. A call of the runtime's
 * decoder or encoder for each character would cost more than the rest of such a parser. Whole
 * strings are converted by `byte-text.ts`.
 */

/** Returns the length of the multi-byte UTF-8 sequence at `at`, or 0 if it is invalid. */
export function sequenceBytes(bytes: Uint8Array, at: number): number {
  const first = bytes[at];
  const second = bytes[at + 1];
  if (first < 0xc2 || first > 0xf4 || (second & 0xc0) !== 0x80) return 0;
  if (first < 0xe0) return 2;
  if ((bytes[at + 2] & 0xc0) !== 0x80) return 0;
  if (first === 0xe0 ? second < 0xa0 : first === 0xed && second > 0x9f) return 0;
  if (first < 0xf0) return 3;
  if (first === 0xf0 ? second < 0x90 : first === 0xf4 && second > 0x8f) return 0;
  return (bytes[at + 3] & 0xc0) === 0x80 ? 4 : 0;
}

/** The bytes of a character in UTF-8. */
export function utf8Of(code: number): string {
  if (code < 0x80) return String.fromCharCode(code);
  const last = 0x80 | (code & 0x3f);
  if (code < 0x800) return String.fromCharCode(0xc0 | (code >> 6), last);
  const third = 0x80 | ((code >> 6) & 0x3f);
  if (code < 0x10000) return String.fromCharCode(0xe0 | (code >> 12), third, last);
  return String.fromCharCode(0xf0 | (code >> 18), 0x80 | ((code >> 12) & 0x3f), third, last);
}
