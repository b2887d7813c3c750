/** SHA-1, for script IDs and Redis's other uses of it. Nothing relies on it for security. */
import { sha1 } from '@noble/hashes/legacy.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { latin1Bytes } from './bytes.ts';

export function sha1Of(bytes: Uint8Array, start: number, end: number): Uint8Array {
  // The library refuses a `Buffer` of another realm, which it would get in Jest's sandbox.
  return sha1(new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start));
}

/** The digest of one range as 40 lower-case hex digits. */
export function sha1Hex(bytes: Uint8Array, start: number, end: number): string {
  return bytesToHex(sha1Of(bytes, start, end));
}

/** Like `sha1Hex`, for a string with one character per byte. */
export function sha1OfText(text: string): string {
  return bytesToHex(sha1(latin1Bytes(text)));
}
