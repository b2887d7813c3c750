/**
 * The server's keyed hash function. Its secret key is chosen at random at start-up, so that clients
 * cannot force collisions.
 */

import { halfSipHash } from '../../common/base/half-siphash.ts';
import type { StateOf } from '../memory/saved-state.ts';

export class Hasher {
  #key0: number;
  #key1: number;
  #knownBytes: Uint8Array | undefined;
  #knownStart = 0;
  #knownEnd = 0;
  #knownHash = 0;
  #memberStart = -1;
  #memberEnd = 0;
  #memberHash = 0;

  constructor(key0: number, key1: number) {
    this.#key0 = key0 | 0;
    this.#key1 = key1 | 0;
  }

  /** Returns the hash as an int32. */
  hash(bytes: Uint8Array, start: number, end: number): number {
    if (bytes === this.#knownBytes) {
      if (start === this.#knownStart && end === this.#knownEnd) return this.#knownHash;
      if (start === this.#memberStart && end === this.#memberEnd) return this.#memberHash;
    }
    return halfSipHash(bytes, start, end, this.#key0, this.#key1);
  }

  /**
   * Caches the hash of bytes[start, end) until `forget` is called. The bytes must not change in the
   * meantime.
   */
  know(bytes: Uint8Array, start: number, end: number, hash: number): void {
    this.#knownBytes = bytes;
    this.#knownStart = start;
    this.#knownEnd = end;
    this.#knownHash = hash;
    this.#memberStart = -1;
  }

  /**
   * Caches the hash of a second range in the array that was passed to `know`. The range holds a
   * collection member that the current command will look up.
   */
  knowMember(start: number, end: number, hash: number): void {
    this.#memberStart = start;
    this.#memberEnd = end;
    this.#memberHash = hash;
  }

  forget(): void {
    this.#knownBytes = undefined;
  }

  save() {
    return [this.#key0, this.#key1];
  }

  /** Adopts the secret key of another hasher, so that both produce the same hashes. */
  restore([key0, key1]: StateOf<Hasher>): void {
    this.#key0 = key0;
    this.#key1 = key1;
    this.forget();
  }
}
