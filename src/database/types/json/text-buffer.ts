/** A growing byte buffer in which JSON text is assembled. */
import { blockCopyBytesMax, copyBytes, writeLatin1 } from '../../../common/base/bytes.ts';
import { copyFromShared, copySlackBytes } from '../../../common/base/shared-copy.ts';
import { systemMemory } from '../../../common/base/system-memory.ts';
import { fail } from '../../engine/reply-error.ts';
import { limitErrors, replyBytesMax } from './limits.ts';
import type { JsonText } from './text.ts';

/** The initial capacity of a buffer that is reused between commands. */
export const reusedBytes = 16_384;

/**
 * Ranges up to this length are copied with a plain loop. They often come from newly created arrays,
 * for which `copyBytes` would first have to create DataViews.
 */
const loopBytesMax = 48;

export class TextBuffer {
  bytes: Uint8Array;
  length = 0;
  readonly #initial: Uint8Array;
  readonly #bytesMax: number;

  /** Growing beyond `bytesMax` throws a reply error. */
  constructor(capacity = 64, bytesMax = replyBytesMax) {
    this.#bytesMax = bytesMax;
    this.#initial = new Uint8Array(Math.min(capacity, bytesMax));
    this.bytes = this.#initial;
  }

  /** Empties the buffer and shrinks it to its initial capacity. */
  reset(): this {
    this.bytes = this.#initial;
    this.length = 0;
    return this;
  }

  /** Returns the contents, which are valid until the next write, and resets the buffer. */
  take(marks = 0): JsonText {
    const text = { bytes: this.bytes, start: 0, end: this.length, marks };
    this.reset();
    return text;
  }

  /** Returns a view of the contents. */
  contents(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }

  reserve(more: number): void {
    const needed = this.length + more;
    if (needed <= this.bytes.length) return;
    if (needed > this.#bytesMax) fail(limitErrors.reply);
    const size = Math.min(Math.max(needed, 2 * this.length), this.#bytesMax);
    systemMemory.announce(size);
    const bytes = new Uint8Array(size);
    bytes.set(this.contents());
    this.bytes = bytes;
  }

  byte(byte: number): void {
    if (this.length === this.bytes.length) this.reserve(1);
    this.bytes[this.length++] = byte;
  }

  /** Appends a string of one byte per character. */
  ascii(text: string): void {
    this.reserve(text.length);
    this.length = writeLatin1(text, this.bytes, this.length);
  }

  append(source: Uint8Array, start: number, end: number): void {
    const length = end - start;
    this.reserve(length + copySlackBytes);
    const { bytes, length: at } = this;
    if (length <= loopBytesMax) for (let i = 0; i < length; i++) bytes[at + i] = source[start + i];
    else if (length <= blockCopyBytesMax) copyBytes(source, start, end, bytes, at);
    else copyFromShared(source, start, end, bytes, at);
    this.length += length;
  }

  text({ bytes, end, start }: JsonText): void {
    this.append(bytes, start, end);
  }
}
