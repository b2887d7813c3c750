/** Encodes the arguments of a handler's `call` as a request, in a buffer that is reused. */
import { sourceView } from '../../../common/base/bytes.ts';
import { escapedBytes } from '../../../common/base/escaped-text.ts';
import { integerBytesMax, writeInteger } from '../../../common/base/number.ts';
import type { InnerRequest } from '../../engine/frame.ts';

const bytesMin = 4096;
/** The default value of client-query-buffer-limit. */
const bytesMax = 1024 * 1024 * 1024;
/** A buffer that has grown beyond this size is not kept for the next command. */
const bytesKept = 1024 * 1024;
/** Up to this length, copying ASCII in a loop is faster than a call of the native encoder. */
const loopLengthMax = 256;

export class ModuleRequest implements InnerRequest {
  bytes = new Uint8Array(bytesMin);
  bounds = new Int32Array(64);
  count = 0;

  set(words: readonly unknown[]): void {
    if (typeof words[0] !== 'string') {
      throw new TypeError("call expects a command, as in call('PING')");
    }
    if (words.length * 2 > this.bounds.length) this.bounds = new Int32Array(words.length * 4);
    const { bounds } = this;
    let at = 0;
    for (let i = 0; i < words.length; i++) {
      bounds[2 * i] = at;
      at = this.#word(words[i], at);
      bounds[2 * i + 1] = at;
    }
    this.count = words.length;
    // Lets the command hash and compare its keys by words; see `readyView`.
    sourceView(this.bytes);
  }

  shrink(): void {
    if (this.bytes.length > bytesKept) this.bytes = new Uint8Array(bytesMin);
  }

  #word(word: unknown, at: number): number {
    if (typeof word === 'string') return this.#text(word, at);
    if (Number.isSafeInteger(word)) {
      return writeInteger(word as number, this.#room(at + integerBytesMax), at);
    }
    if (typeof word === 'number' || typeof word === 'bigint') return this.#text(String(word), at);
    if (ArrayBuffer.isView(word)) return this.#copy(bytesOf(word), at);
    const type = word === null ? 'null' : typeof word;
    throw new TypeError(`The arguments of call must be strings, numbers or bytes, got ${type}`);
  }

  #text(text: string, at: number): number {
    const { length } = text;
    if (length > loopLengthMax) return this.#copy(escapedBytes(text), at);
    const bytes = this.#room(at + length);
    let bits = 0;
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i);
      bytes[at + i] = code;
      bits |= code;
    }
    return bits < 0x80 ? at + length : this.#copy(escapedBytes(text), at);
  }

  #copy(source: Uint8Array, at: number): number {
    this.#room(at + source.length).set(source, at);
    return at + source.length;
  }

  #room(size: number): Uint8Array {
    if (size <= this.bytes.length) return this.bytes;
    if (size > bytesMax) throw new RangeError('The arguments of call exceed 1 GiB');
    const grown = new Uint8Array(Math.max(size, Math.min(this.bytes.length * 2, bytesMax)));
    grown.set(this.bytes);
    this.bytes = grown;
    return grown;
  }
}

export function bytesOf({ buffer, byteLength, byteOffset }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
