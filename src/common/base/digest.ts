/**
 * A SHA-1 accumulator like the one that Redis uses for DEBUG DIGEST. Use `xor` to add data whose
 * order does not matter, and `mix` to add data whose order matters.
 */
import { bytesToHex } from '@noble/hashes/utils.js';
import { sha1Of } from './sha1.ts';

const sha1Bytes = 20;

export class Digest {
  readonly #sum = new Uint8Array(new ArrayBuffer(sha1Bytes));

  reset(): void {
    this.#sum.fill(0);
  }

  xor(bytes: Uint8Array, start: number, end: number): void {
    const sum = this.#sum;
    const hash = sha1Of(bytes, start, end);
    for (let i = 0; i < sha1Bytes; i++) sum[i] ^= hash[i];
  }

  xorDigest(other: Digest): void {
    this.xor(other.#sum, 0, sha1Bytes);
  }

  mix(bytes: Uint8Array, start: number, end: number): void {
    this.xor(bytes, start, end);
    this.#sum.set(sha1Of(this.#sum, 0, sha1Bytes));
  }

  mixWord(value: number): void {
    this.mix(Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value), 0, 4);
  }

  /** The digest as 40 hexadecimal digits. */
  get hex(): string {
    return bytesToHex(this.#sum);
  }
}
