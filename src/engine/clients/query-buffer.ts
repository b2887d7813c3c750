/**
 * A connection's query buffer holds incomplete requests, and requests that wait while the session
 * is held. Complete requests run directly from the shared receive buffer and never come here.
 *
 *    bytes  [ done |  pending  |   free   ]
 *                  ^ start     ^ end
 *
 * A client that sends large values needs a large buffer repeatedly, so an empty buffer is kept and
 * the tick shrinks it to its recent peak. The session is charged for this buffer (`size`). While
 * its client is sending requests, the charge is at least its share of the receive buffer.
 *
 * A string over 32 MiB is not copied twice: its request is stored in shared memory, which the arena
 * can adopt as the string's block (`blockAt`).
 *
 * (1) 0 <= start <= end <= bytes.length; an empty buffer has start = end = 0.
 * (2) A declared length is preallocated up to `trustedBytes`, and beyond that as data arrives.
 */
import { assert } from '../../base/assert.ts';
import { copyShared } from '../../base/shared-copy.ts';
import { ownChunkBytes } from '../../memory/arena.ts';

/** The minimum size that is charged to an active session: that of Redis's initial query buffer. */
export const readShareBytes = 16 * 1024;

/** A buffer above this size shrinks if its recent peak is under half of its size. */
const shrinkBytesMin = 32 * 1024;
/** A buffer that is idle for longer than this shrinks to its contents. */
const idleSecondsMax = 2;
/**
 * Maximum preallocation for declared data that has not arrived. It fits a 1 MiB value with its
 * preceding arguments, so most values are copied once, but is too small for a client to exhaust
 * memory just by declaring lengths.
 */
const trustedBytes = 1024 * 1024 + 4 * 1024;
/**
 * The buffer for a declared value grows to at most this multiple of the bytes received. A 512 MiB
 * value is therefore moved once, after its first MiB, and not at every doubling. Pages that have
 * not been written use no physical memory.
 */
const growthFactorMax = 1024;
/** Free space up to this size is not worth reclaiming. */
const spareBytesMax = 4 * 1024;

const bytesMin = 1024;
const pageBytes = 4096;
const unitBytes = 16;
/**
 * The largest `blockAt` for which shared memory is used. The bytes before the string are wasted
 * when the arena adopts the buffer, and the arena accepts at most twice this much waste.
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
  /** Offset in the pending request at which an arena block may start, or 0. */
  blockAt = 0;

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

  /** Bytes charged to the session. */
  get size(): number {
    return Math.max(this.#bytes.length, this.#shareBytes);
  }

  /** Records a read of `bytes` bytes. */
  wasRead(bytes: number): void {
    this.#shareBytes = readShareBytes;
    const used = this.length + bytes;
    if (used > this.#peak) this.#peak = used;
  }

  /** Appends pending bytes. `wanted` is the expected total length, or 0 if unknown. */
  keep(source: Uint8Array, from: number, to: number, wanted: number): void {
    const length = to - from;
    if (this.#end + length > this.#bytes.length) this.#makeRoom(length, wanted);
    if (this.#isShared) copyShared(source, from, to, this.#bytes, this.#end);
    else this.#bytes.set(source.subarray(from, to), this.#end);
    this.#end += length;
    assert(this.#end <= this.#bytes.length, 'query buffer: the capacity is sufficient');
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
    if (idleSeconds > idleSecondsMax) {
      this.#shareBytes = 0;
      this.blockAt = 0;
      if (this.#bytes.length - length > spareBytesMax) this.#resize(length);
    } else if (this.#isShared) {
      // A shared buffer has the size that it needs and is released when its request is done.
    } else if (this.#bytes.length > shrinkBytesMin && this.#bytes.length > 2 * this.#peak) {
      const needed = Math.max(length, this.#peak, pending);
      if (needed < this.#bytes.length) this.#resize(needed);
    }
    this.#peak = Math.max(length, pending);
  }

  /** Releases the buffer when the connection closes. */
  drop(): void {
    this.#bytes = noBytes;
    this.#start = 0;
    this.#end = 0;
    this.#shareBytes = 0;
    this.#isShared = false;
    this.blockAt = 0;
  }

  #makeRoom(more: number, wanted: number): void {
    const needed = this.length + more;
    const plausible = Math.min(wanted, Math.max(trustedBytes, growthFactorMax * this.length));
    if (needed <= this.#bytes.length && plausible <= this.#bytes.length && !this.#isShared) {
      this.#bytes.copyWithin(0, this.#start, this.#end);
      this.#end -= this.#start;
      this.#start = 0;
      return;
    }
    let size = plausible;
    if (plausible < needed) size = this.#bytes.length > 0 ? 2 * needed : needed;
    this.#resize(Math.max(bytesMin, size));
  }

  #resize(size: number): void {
    const { blockAt, length } = this;
    const isShared = blockAt > 0 && blockAt <= blockAtMax && size > ownChunkBytes;
    const start = isShared ? (unitBytes - (blockAt % unitBytes)) % unitBytes : 0;
    const bytes = isShared ? sharedBytes(start + size + nextReadBytes) : privateBytes(size);
    bytes.set(this.#bytes.subarray(this.#start, this.#end), start);
    this.#bytes = bytes;
    this.#isShared = isShared;
    this.#start = start;
    this.#end = start + length;
  }
}

function privateBytes(size: number): Uint8Array {
  return size === 0 ? noBytes : new Uint8Array(size);
}

function sharedBytes(size: number): Uint8Array {
  return new Uint8Array(new SharedArrayBuffer(Math.ceil(size / pageBytes) * pageBytes));
}
