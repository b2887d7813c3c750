/**
 * Decodes the length and integer value of a single listpack entry. docs/formats/listpack.md lists
 * the encodings. Positions in this file are indexes into `bytes`, not offsets in the listpack's
 * block of memory.
 *
 *   entry = encoded part (encoding and data) | back-length
 *
 * The back-length is the length of the encoded part, in a form that can be read backwards.
 */

export const terminator = 0xff;

/** Encodings from 0xf0 on occupy the whole first byte. */
export const string32 = 0xf0;
export const integer16 = 0xf1;
export const integer24 = 0xf2;
export const integer32 = 0xf3;
export const integer64 = 0xf4;

/**
 * A string shorter than `string6Bytes` has a 1-byte header, and one shorter than `string12Bytes`
 * has a 2-byte header. Longer strings have a 5-byte header.
 */
export const string6Bytes = 64;
export const string12Bytes = 4096;

/**
 * Returns the size of the back-length field for an encoded part. The field holds 7 bits per byte.
 * As in Redis, a field of 2, 3 or 4 bytes is not used for the largest length that it could hold.
 * That length gets one more byte.
 */
export function backLengthBytes(encodedLength: number): number {
  if (encodedLength <= 127) return 1;
  if (encodedLength < 16_383) return 2;
  if (encodedLength < 2_097_151) return 3;
  return encodedLength < 268_435_455 ? 4 : 5;
}

/**
 * The size of an entry by its first byte, or 0 if that byte does not determine it. For entries of
 * mixed encodings, this is faster than the branches of `entryBytes`.
 */
export const shortEntryBytes: Uint8Array = new Uint8Array(256).map((_, head) => {
  const isShort = head < 0xe0 || (head > string32 && head <= integer64);
  return isShort ? entryBytes(Uint8Array.of(head), 0) : 0;
});

/** Returns the size of the whole entry at `at`. A valid entry must start there. */
export function entryBytes(bytes: Uint8Array, at: number): number {
  const head = bytes[at];
  if (head < 0x80) return 2;
  if (head < 0xc0) return (head & 0x3f) + 2;
  if (head < 0xe0) return 3;
  const encoded = longEncodedBytes(bytes, at, head);
  return encoded + backLengthBytes(encoded);
}

/** Returns the size of the encoded part of the entry at `at`. A valid entry must start there. */
export function encodedBytes(bytes: Uint8Array, at: number): number {
  const head = bytes[at];
  if (head < 0x80) return 1;
  if (head < 0xc0) return (head & 0x3f) + 1;
  if (head < 0xe0) return 2;
  return longEncodedBytes(bytes, at, head);
}

/** Like `encodedBytes`, for a first byte of at least 0xe0. Returns 0 for an invalid encoding. */
function longEncodedBytes(bytes: Uint8Array, at: number, head: number): number {
  if (head < 0xf0) return 2 + (((head & 0x0f) << 8) | bytes[at + 1]);
  switch (head) {
    case string32:
      return 5 + (readInt32(bytes, at + 1) >>> 0);
    case integer16:
      return 3;
    case integer24:
      return 4;
    case integer32:
      return 5;
    case integer64:
      return 9;
    default:
      return 0;
  }
}

/** Returns true if the entry with this first byte is a string. */
export function isString(head: number): boolean {
  if (head < 0xe0) return head >= 0x80 && head < 0xc0;
  return head <= string32;
}

/** Returns the size of the header of a string entry whose first byte is `head`. */
export function stringHeaderBytes(head: number): number {
  if (head < 0xc0) return 1;
  return head < 0xf0 ? 2 : 5;
}

/** Returns the value of an integer entry in any encoding except `integer64`. */
export function smallInteger(bytes: Uint8Array, at: number): number {
  const head = bytes[at];
  if (head < 0x80) return head;
  if (head < 0xe0) return ((((head & 0x1f) << 8) | bytes[at + 1]) << 19) >> 19;
  if (head === integer16) return ((bytes[at + 1] | (bytes[at + 2] << 8)) << 16) >> 16;
  if (head === integer24) {
    return ((bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >> 8;
  }
  return readInt32(bytes, at + 1);
}

/** Reads a little-endian int32, which need not be aligned. */
export function readInt32(bytes: Uint8Array, at: number): number {
  return bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
}

/** The length of the encoded part of the entry that ends at `end`. */
export function backLength(bytes: Uint8Array, end: number): number {
  let byte = bytes[end - 1];
  if (byte < 0x80) return byte;
  let length = byte & 0x7f;
  let unit = 1;
  for (let at = end - 2; byte >= 0x80 && unit < 0x1000_0000; at--) {
    byte = bytes[at];
    unit *= 128;
    length += (byte & 0x7f) * unit;
  }
  return length;
}
