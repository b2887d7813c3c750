/**
 * A connection's query buffer holds incomplete requests, and requests that must wait, for example
 * because the client is blocked. All other requests run directly from the receive buffer that the
 * connections share, and are never copied here.
 *
 *    bytes  [ done |  pending  |   free   ]
 *                  ^ start     ^ end
 *
 * A client that sends large values needs a large buffer repeatedly, so the buffer is not released
 * when it becomes empty. Instead, the periodic tick (Redis's `serverCron`) shrinks it to its recent
 * peak usage, and another client can take it (idle-query-buffers.ts). The buffer counts toward the
 * session's memory. While the client is sending requests, CLIENT LIST shows a `size` of at least
 * `readShareBytes`, which represents the client's share of the receive buffer.
 *
 * A request with a string value over 32 MiB is buffered in shared memory. The arena, which is the
 * allocator for all stored data, can then adopt the buffer as the string's block (`blockAt`). This
 * avoids a second copy of the string.
 *
 * (1) 0 <= start <= end <= bytes.length; an empty buffer has start = end = 0.
 * (2) Space for the length that a request declares is preallocated up to `trustedBytes`. Space
 *     beyond that is allocated as the data arrives.
 */

import { assert } from '../../../common/base/assert.ts';
import { copyShared } from '../../../common/base/shared-copy.ts';
import { systemMemory } from '../../../common/base/system-memory.ts';
import { ownChunkBytes } from '../../../storage/memory/arena.ts';
import type { IdleQueryBuffers } from './idle-query-buffers.ts';

/**
 * The minimum `size` of an active session's buffer. It equals Redis's initial query buffer size.
 */
export const readShareBytes = 16 * 1024;

/** A buffer above this size shrinks if its recent peak is under half of its size. */
const shrinkBytesMin = 32 * 1024;
/** A buffer that is idle for longer than this shrinks to its contents. */
const idleSecondsMax = 2;
/**
 * The most space that is preallocated for data that a request has declared but not yet sent. It is
 * enough for a 1 MiB value and the arguments before it, so most values are copied only once. It is
 * also small enough that a client cannot exhaust memory just by declaring lengths.
 */
const trustedBytes = 1024 * 1024 + 4 * 1024;
/**
 * When a request declares a long value, the buffer grows toward the declared length, but to at most
 * this multiple of the bytes received so far. A 512 MiB value is therefore moved only once, after
 * its first MiB, instead of each time that the buffer would double. Pages that have not been
 * written use no physical memory.
 */
const growthFactorMax = 1024;
/** Free space up to this size is not worth reclaiming. */
const spareBytesMax = 4 * 1024;

const bytesMin = 1024;
const pageBytes = 4096;
const unitBytes = 16;
/**
 * Shared memory is used only if the large string's block would start at most this many bytes into
 * the request (`blockAt`). The bytes before the string are wasted when the arena adopts the buffer.
 * The arena itself accepts up to twice this many wasted bytes.
 */
const blockAtMax = 32 * 1024;
/** Extra space for the following requests, which may arrive in the same read. */
const nextReadBytes = 64 * 1024;
const noBytes = new Uint8Array(0);

export class QueryBuffer {
  #bytes: Uint8Array = noBytes;
  #start = 0;
  #end = 0;
  #peak = 0;
  #shareBytes = 0;
  #isShared = false;
  /** Offset in the pending request at which a large string's arena block would start, or 0. */
  blockAt = 0;
  readonly #idle: IdleQueryBuffers;
  readonly #onSurrender: () => void;
  #isIdle = false;

  constructor(idle: IdleQueryBuffers, onSurrender: () => void) {
    this.#idle = idle;
    this.#onSurrender = onSurrender;
  }

  /** Offers the memory of an empty buffer to others. No request may be running from it. */
  offer(): void {
    this.#setIdle(this.#end === 0 && !this.#isShared && this.#bytes.length > spareBytesMax);
  }

  get isLargeAndIdle(): boolean {
    return this.#isIdle && this.#bytes.length > shrinkBytesMin;
  }

  surrender(): Uint8Array {
    assert(this.#isIdle && this.#end === 0, 'query buffer: only an empty buffer is taken');
    const bytes = this.#bytes;
    this.#setIdle(false);
    this.#replace(noBytes);
    this.#onSurrender();
    return bytes;
  }

  #setIdle(isIdle: boolean): void {
    if (isIdle === this.#isIdle) return;
    this.#isIdle = isIdle;
    if (isIdle) this.#idle.add(this);
    else this.#idle.delete(this);
  }

  /** True if the buffer is shared memory that the arena can adopt. */
  get isShared(): boolean {
    return this.#isShared;
  }

  get bytes(): Uint8Array {
    return this.#bytes;
  }

  get start(): number {
    return this.#start;
  }

  get end(): number {
    return this.#end;
  }

  /** Number of pending bytes. */
  get length(): number {
    return this.#end - this.#start;
  }

  get size(): number {
    return Math.max(this.#bytes.length, this.#shareBytes);
  }

  /** Records a read of `bytes` bytes. */
  wasRead(bytes: number): void {
    this.#shareBytes = readShareBytes;
    const used = this.length + bytes;
    if (used > this.#peak) this.#peak = used;
  }

  /**
   * Appends pending bytes. `wanted` is the expected total length, or 0 if unknown. Returns false if
   * there is no memory for them.
   */
  keep(source: Uint8Array, from: number, to: number, wanted: number): boolean {
    const length = to - from;
    this.#setIdle(false);
    if (this.#end + length > this.#bytes.length && !this.#makeRoom(length, wanted)) return false;
    if (this.#isShared) copyShared(source, from, to, this.#bytes, this.#end);
    else this.#bytes.set(source.subarray(from, to), this.#end);
    this.#end += length;
    assert(this.#end <= this.#bytes.length, 'query buffer: the capacity is sufficient');
    return true;
  }

  /** Consumes the bytes before `at`. */
  doneUntil(at: number): void {
    assert(at >= this.#start && at <= this.#end, 'query buffer: only pending bytes are consumed');
    this.#start = at;
    if (at !== this.#end) return;
    this.#start = 0;
    this.#end = 0;
  }

  /**
   * Consumes the bytes before `at`, and copies the rest to a new buffer because the arena may have
   * adopted the old one.
   */
  leaveAt(at: number): void {
    this.#bytes = this.#bytes.slice(at, this.#end);
    this.#start = 0;
    this.#end = this.#bytes.length;
    this.#isShared = false;
    this.blockAt = 0;
  }

  /** Called by the tick to release unused space. `pending` is the expected request length. */
  shrink(idleSeconds: number, pending: number): void {
    const { length } = this;
    // Shrinking copies the contents.
    if (length > shrinkBytesMin && !systemMemory.allows(Math.max(length, pending))) return;
    if (idleSeconds > idleSecondsMax) {
      this.#shareBytes = 0;
      this.blockAt = 0;
      if (this.#bytes.length - length > spareBytesMax) this.#resize(length);
    } else if (this.#isShared) {
      // A buffer in shared memory is not shrunk. It is sized for its request, and is released when
      // that request is done.
    } else if (this.#bytes.length > shrinkBytesMin && this.#bytes.length > 2 * this.#peak) {
      const needed = Math.max(length, this.#peak, pending);
      if (needed < this.#bytes.length) this.#resize(needed);
    }
    this.#peak = Math.max(length, pending);
  }

  /** Releases the buffer when the connection closes. */
  drop(): void {
    this.#setIdle(false);
    this.#replace(noBytes);
    this.#start = 0;
    this.#end = 0;
    this.#shareBytes = 0;
    this.#isShared = false;
    this.blockAt = 0;
  }

  #makeRoom(more: number, wanted: number): boolean {
    const needed = this.length + more;
    const plausible = Math.min(wanted, Math.max(trustedBytes, growthFactorMax * this.length));
    if (needed <= this.#bytes.length && plausible <= this.#bytes.length && !this.#isShared) {
      this.#bytes.copyWithin(0, this.#start, this.#end);
      this.#end -= this.#start;
      this.#start = 0;
      return true;
    }
    let size = plausible;
    if (plausible < needed) size = this.#bytes.length > 0 ? 2 * needed : needed;
    // A request that must wait is copied once more.
    if (size > shrinkBytesMin && !systemMemory.obtains(2 * size)) return false;
    const isCommon = size > spareBytesMax && size <= ownChunkBytes;
    this.#resize(Math.max(bytesMin, size), isCommon ? this.#idle.take(size) : undefined);
    return true;
  }

  #replace(bytes: Uint8Array): void {
    const isUncounted = !this.#isShared && this.#bytes.buffer instanceof SharedArrayBuffer;
    if (isUncounted) this.#idle.droppedBytes += this.#bytes.length;
    this.#bytes = bytes;
  }

  #resize(size: number, reused?: Uint8Array): void {
    this.#setIdle(false);
    const { blockAt, length } = this;
    const isShared = blockAt > 0 && blockAt <= blockAtMax && size > ownChunkBytes;
    const start = isShared ? (unitBytes - (blockAt % unitBytes)) % unitBytes : 0;
    const bytes = isShared
      ? sharedBytes(start + size + nextReadBytes)
      : (reused ?? privateBytes(size));
    bytes.set(this.#bytes.subarray(this.#start, this.#end), start);
    this.#replace(bytes);
    this.#isShared = isShared;
    this.#start = start;
    this.#end = start + length;
  }
}

function privateBytes(size: number): Uint8Array {
  if (size > trustedBytes) return new Uint8Array(systemMemory.newRegion(size));
  return size === 0 ? noBytes : new Uint8Array(size);
}

function sharedBytes(size: number): Uint8Array {
  return new Uint8Array(new SharedArrayBuffer(Math.ceil(size / pageBytes) * pageBytes));
}
