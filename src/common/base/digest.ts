/**
 * A SHA-1 accumulator like the one that Redis uses for DEBUG DIGEST. Use `xor` to add data whose
 * order does not matter, and `mix` to add data whose order matters.
 */
import { latin1, latin1Bytes } from './bytes.ts';
import { Sha1, sha1Bytes } from './sha1.ts';

const hexDigits = latin1Bytes('0123456789abcdef');

export class Digest {
  readonly #sum = new Uint8Array(sha1Bytes);
  readonly #hash = new Uint8Array(sha1Bytes);
  readonly #sha1 = new Sha1();

  reset(): void {
    this.#sum.fill(0);
  }

  xor(bytes: Uint8Array, start: number, end: number): void {
    const sum = this.#sum;
    const hash = this.#hash;
    this.#sha1.reset();
    this.#sha1.update(bytes, start, end);
    this.#sha1.finish(hash, 0);
    for (let i = 0; i < sha1Bytes; i++) sum[i] ^= hash[i];
  }

  xorDigest(other: Digest): void {
    this.xor(other.#sum, 0, sha1Bytes);
  }

  mix(bytes: Uint8Array, start: number, end: number): void {
    this.xor(bytes, start, end);
    this.#sha1.reset();
    this.#sha1.update(this.#sum, 0, sha1Bytes);
    this.#sha1.finish(this.#sum, 0);
  }

  mixWord(value: number): void {
    this.mix(Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value), 0, 4);
  }

  /** The digest as 40 hexadecimal digits. */
  get hex(): string {
    const text = new Uint8Array(2 * sha1Bytes);
    this.#sum.forEach((byte, i) => {
      text[2 * i] = hexDigits[byte >> 4];
      text[2 * i + 1] = hexDigits[byte & 15];
    });
    return latin1(text, 0, text.length);
  }
}
