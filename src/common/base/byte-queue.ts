/**
 * A first-in, first-out queue of bytes in one growing buffer.
 *
 *     bytes  [ dropped |  queued  |   free   ]
 *                      ^ start    ^ end
 *
 * `append` may move the queued bytes, so positions in `bytes` are valid only until then.
 */
import { assert } from './assert.ts';
import { copyBytes } from './bytes.ts';

const bytesMin = 512;
const noBytes = new Uint8Array(0);

export class ByteQueue {
  bytes: Uint8Array = noBytes;
  start = 0;
  end = 0;
  /** A larger buffer is released when the queue becomes empty. */
  idleBytesMax = 64 * 1024;

  get length(): number {
    return this.end - this.start;
  }

  append(source: Uint8Array, from: number, to: number): void {
    if (this.end + to - from > this.bytes.length) this.#makeRoom(to - from);
    copyBytes(source, from, to, this.bytes, this.end);
    this.end += to - from;
  }

  /** Removes the oldest `count` bytes. */
  drop(count: number): void {
    assert(count >= 0 && count <= this.length, 'byte queue: only queued bytes are dropped');
    this.start += count;
    if (this.start < this.end) return;
    this.start = 0;
    this.end = 0;
    if (this.bytes.length > this.idleBytesMax) this.bytes = noBytes;
  }

  /** Returns a copy of the queued bytes. */
  copy(): Uint8Array {
    return this.bytes.slice(this.start, this.end);
  }

  #makeRoom(more: number): void {
    const { bytes, end, length, start } = this;
    // Moving the bytes must free at least half of the buffer, or appending would take quadratic
    // time.
    if (2 * (length + more) <= bytes.length) {
      bytes.copyWithin(0, start, end);
    } else {
      this.bytes = new Uint8Array(Math.max(bytesMin, 2 * length + more));
      this.bytes.set(bytes.subarray(start, end));
    }
    this.start = 0;
    this.end = length;
  }
}
