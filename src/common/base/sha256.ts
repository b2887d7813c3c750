/** SHA-256 for passwords and signatures, as 64 lower-case hexadecimal digits. */
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { latin1Bytes } from './bytes.ts';

// Both functions copy their input. The library refuses a `Buffer` of another realm, which it would
// get in Jest's sandbox.

export function sha256Hex(bytes: Uint8Array): string {
  return bytesToHex(sha256(new Uint8Array(bytes)));
}

/** `text` has one character per byte. */
export function hmacSha256Hex(key: Uint8Array, text: string): string {
  return bytesToHex(hmac(sha256, new Uint8Array(key), latin1Bytes(text)));
}
