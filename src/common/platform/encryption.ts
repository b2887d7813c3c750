/**
 * Public-key file encryption in the age format (X25519, ChaCha20-Poly1305). A plaintext of any
 * length is encrypted in pieces.
 *
 * (1) Each encrypted piece holds `encryptedPieceBytes` of plaintext, but the last piece can be
 *     shorter. Every input to `next` except the last must be a multiple of that length. The last
 *     input can be empty only if the whole plaintext is empty.
 * (2) The ciphertext is authenticated: modified, truncated or reordered data is rejected.
 */
import type { Failure } from './failure.ts';

export const encryptedPieceBytes = 64 * 1024;

export interface Encryption {
  /**
   * `recipients` are public keys (`age1…`). If a key is invalid, returns a Failure that says why.
   */
  encrypt(recipients: readonly string[]): Encryptor | Failure;
  /**
   * `identities` are secret keys (`AGE-SECRET-KEY-1…`). `head` is the start of the file and must
   * include the whole header.
   */
  decrypt(identities: readonly string[], head: Uint8Array): Decryptor | Failure;
}

export interface Encryptor {
  /** The header, which precedes the ciphertext. */
  readonly head: Uint8Array;
  next(piece: Uint8Array, isLast: boolean): Uint8Array;
}

export interface Decryptor {
  /** The length of the header. */
  readonly headBytes: number;
  /**
   * Decrypts a sequence of whole pieces. `number` is the index of the first of these pieces in the
   * file. Returns undefined if authentication fails.
   */
  open(ciphertext: Uint8Array, number: number, isLast: boolean): Uint8Array | undefined;
}

/** Encryption adds this many bytes to each piece. */
export const authTagBytes = 16;
