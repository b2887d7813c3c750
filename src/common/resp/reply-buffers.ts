/**
 * The pool of output buffers shared by all sessions of a server. A session holds buffers only while
 * it has output pending, so idle connections hold none. The pool is LIFO, because the most recently
 * returned buffer is still in the CPU cache.
 *
 * (1) Socket writes are batched, and the network layer can read a written buffer until the whole
 *     batch has been sent. The server calls `rest` before the batch and `wake` after it. A buffer
 *     returned between those calls is not reused until `wake`. If the network layer keeps a buffer
 *     because it was only partly sent, that buffer is never reused.
 */

import { assert } from '../base/assert.ts';
import { objectArray } from '../base/shapes.ts';
import { systemMemory } from '../base/system-memory.ts';
import {
  replyBufferBytes,
  replyBuffersBusy,
  replyBuffersKept,
  replyExactSlackBytes,
  replyFittedBytesMax,
  replyFittedKept,
  replyLargeBufferBytes,
  replyPooledBytesMax,
  viewedSourceBytesMin,
} from './limits.ts';
import { type ReplyRegion, ReplyRegions } from './reply-regions.ts';

/**
 * The number of views (subarrays) that a buffer caches. The cache is indexed by the low bits of a
 * view's length, so this must be a power of two.
 */
const viewsKept = 512;
/**
 * Views longer than this are not cached. Their lengths vary too much for cache hits, and cached
 * views would live just long enough to be expensive for the garbage collector.
 */
const viewedBytesMax = 1536;

/**
 * A fitted buffer is sized for one long reply element. The buffer's size is rounded up to a
 * multiple of this constant, so that values of similar lengths can reuse the same buffer.
 */
const fittedStepBytes = 16 * 1024;
/**
 * A fitted buffer starts this many bytes into its allocation. On AMD processors a copy takes 20
 * times as long if the target's offset within its page is a few bytes greater than the source's.
 * Without `fittedOffset`, such slow copies would be likely, because long values and fresh
 * allocations both start just after a page boundary.
 */
const fittedOffset = 2048;

/** An output buffer with its cached views. Creating a view takes 80 ns. */
export class ReplyBuffer {
  readonly bytes: Uint8Array;
  /** The same memory as `bytes`, for copying several bytes at a time. */
  readonly view: DataView;
  /** The view that was sent last. Replies of one kind usually have the same length. */
  #sent: Uint8Array;
  /** Views that were sent earlier. The cache is not created until a second reply length is seen. */
  #others: (Uint8Array | undefined)[] | undefined;

  /** The region (a large shared allocation) that the buffer was cut from, if any. */
  readonly region: ReplyRegion | undefined;

  constructor(length: number, region?: ReplyRegion) {
    this.region = region;
    systemMemory.announce(length);
    const offset = length > replyLargeBufferBytes ? fittedOffset : 0;
    this.bytes =
      region === undefined
        ? new Uint8Array(new ArrayBuffer(offset + length), offset)
        : new Uint8Array(region.memory, region.take(), length);
    this.view = new DataView(this.bytes.buffer, this.bytes.byteOffset, length);
    this.#sent = this.bytes;
  }

  /** Returns a view of bytes[0, end) to pass to the socket. */
  until(end: number): Uint8Array {
    if (this.#sent.length !== end) this.#sent = this.#beginning(end);
    return this.#sent;
  }

  #beginning(end: number): Uint8Array {
    if (this.#sent === this.bytes || end > viewedBytesMax) return this.bytes.subarray(0, end);
    this.#others ??= new Array(viewsKept).fill(undefined);
    const place = end & (viewsKept - 1);
    const kept = this.#others[place];
    if (kept !== undefined && kept.length === end) return kept;
    const made = this.bytes.subarray(0, end);
    this.#others[place] = made;
    return made;
  }
}

export class ReplyBuffers {
  /**
   * The turn ends early when a connection has more output than this. It falls to 0 when the turn
   * has taken as many large buffers as the pool keeps, because any further ones would be garbage.
   */
  turnBytesMax = replyLargeBufferBytes;
  #largeTaken = 0;
  readonly #small: ReplyBuffer[] = objectArray();
  readonly #large: ReplyBuffer[] = objectArray();
  readonly #fitted: ReplyBuffer[] = [];
  #usesFitted = false;
  readonly #regions = new ReplyRegions();
  /**
   * DataViews of the arrays that replies are copied from. These are receive buffers, and chunks of
   * the arena, which is the memory that holds the data set.
   */
  readonly #views = new WeakMap<Uint8Array, DataView>();
  /** Returned buffers that the network may still be reading; see (1). */
  readonly #resting: ReplyBuffer[] = objectArray();
  #isIdle = false;
  /** The lowest number of idle small buffers since the last `decay`. That many were not needed. */
  #spare = 0;
  /** The last source array and its DataView. Skipping the lookup in `#views` saves 10 ns. */
  #source: Uint8Array | undefined;
  #sourceView: DataView | undefined;

  /** Returns a buffer for the start of a reply. */
  takeSmall(): ReplyBuffer {
    const buffer = this.#small.pop() ?? new ReplyBuffer(replyBufferBytes);
    this.#spare = Math.min(this.#spare, this.#small.length);
    return buffer;
  }

  /** Returns a buffer for the rest of a long reply. */
  takeLarge(): ReplyBuffer {
    if (++this.#largeTaken >= replyBuffersKept) this.turnBytesMax = 0;
    return this.#large.pop() ?? new ReplyBuffer(replyLargeBufferBytes);
  }

  /**
   * Returns a buffer for one long element. The buffer is at most twice the element's size. Reuse
   * matters, because a new buffer must be zeroed, is not in the CPU cache, and makes garbage
   * collections more frequent.
   */
  takeFitted(length: number): ReplyBuffer {
    const needed = length + replyExactSlackBytes;
    // Many more large buffers are kept than fitted ones, which matters in a pipeline.
    if (needed <= replyLargeBufferBytes) return this.takeLarge();
    if (needed > replyFittedBytesMax) return new ReplyBuffer(needed);
    this.#usesFitted = true;
    const kept = this.#fitted;
    for (let i = kept.length - 1; i >= 0; i--) {
      const size = kept[i].bytes.length;
      if (size >= needed && size <= 2 * needed) return kept.splice(i, 1)[0];
    }
    const steps = Math.ceil(length / fittedStepBytes);
    return new ReplyBuffer(steps * fittedStepBytes + replyExactSlackBytes);
  }

  /** Returns a large buffer for a client whose unsent output is piling up. */
  takeForBacklog(): ReplyBuffer {
    return new ReplyBuffer(replyLargeBufferBytes, this.#regions.withRoom());
  }

  /**
   * Records that the network layer keeps the buffer, which will therefore never return to the pool.
   */
  abandon(buffer: ReplyBuffer): void {
    buffer.region?.abandon();
  }

  /**
   * Returns a buffer to the pool; the caller must keep no reference to it. The buffer is left to
   * the garbage collector if the pool is full or does not keep buffers of that size.
   */
  give(buffer: ReplyBuffer): void {
    if (this.#isIdle) {
      this.#resting.push(buffer);
      return;
    }
    if (buffer.region !== undefined) {
      this.#regions.give(buffer.region, buffer.bytes.byteOffset);
      return;
    }
    const length = buffer.bytes.length;
    const kept = length === replyBufferBytes ? this.#small : this.#large;
    if (kept === this.#large && length !== replyLargeBufferBytes) {
      this.#giveFitted(buffer);
      return;
    }
    assert(kept.at(-1) !== buffer, 'reply buffer is released only once');
    const most = kept === this.#small ? replyBuffersBusy : replyBuffersKept;
    if (kept.length < most) kept.push(buffer);
  }

  #giveFitted(buffer: ReplyBuffer): void {
    const { length } = buffer.bytes;
    if (length <= replyPooledBytesMax || length > replyFittedBytesMax) return;
    assert(!this.#fitted.includes(buffer), 'reply buffer is released only once');
    if (this.#fitted.push(buffer) > replyFittedKept) this.#fitted.shift();
  }

  /** Releases buffers left over from a peak and returns their total size. Call it periodically. */
  decay(): number {
    const tooMany = Math.min(this.#spare, this.#small.length - replyBuffersKept);
    if (tooMany > 0) this.#small.splice(0, tooMany);
    this.#spare = this.#small.length;
    const unused = this.#usesFitted ? [] : this.#fitted.splice(0);
    this.#usesFitted = false;
    const fittedBytes = unused.reduce((sum, { bytes }) => sum + bytes.length, 0);
    return Math.max(0, tooMany) * replyBufferBytes + fittedBytes + this.#regions.decay();
  }

  /** Drops the reference to the last source, which may be memory that the arena has released. */
  forgetSource(): void {
    this.#source = undefined;
    this.#sourceView = undefined;
  }

  /** Defers the reuse of buffers returned from now on, because they may still be read. */
  rest(): void {
    this.#isIdle = true;
  }

  /** Makes the deferred buffers available again, except those passed to `lose`. */
  wake(): void {
    this.#isIdle = false;
    this.#largeTaken = 0;
    this.turnBytesMax = replyLargeBufferBytes;
    // Pop the buffers one by one, because clearing an array by setting its length takes 100 ns.
    for (let buffer = this.#resting.pop(); buffer !== undefined; buffer = this.#resting.pop()) {
      this.give(buffer);
    }
  }

  /**
   * Abandons the deferred buffer that contains `range`, because the network layer keeps that
   * buffer.
   */
  lose(range: Uint8Array): void {
    const at = this.#resting.findIndex(({ bytes }) => contains(bytes, range));
    if (at >= 0) this.abandon(this.#resting.splice(at, 1)[0]);
  }

  /**
   * Replaces a small buffer with a large one that has the same content. Returns undefined if
   * `buffer` is not small, or if a large buffer cannot hold `bytes` bytes. Copying the content
   * saves a socket write, which costs as much as encoding 300 elements.
   */
  grown(buffer: ReplyBuffer, bytes: number): ReplyBuffer | undefined {
    const isSmall = buffer.bytes.length === replyBufferBytes;
    if (!isSmall || bytes > replyLargeBufferBytes) return undefined;
    const large = this.takeLarge();
    large.bytes.set(buffer.bytes);
    this.give(buffer);
    return large;
  }

  /** Returns a DataView of `bytes`, or undefined if the array is too small to be worth one. */
  viewOf(bytes: Uint8Array): DataView | undefined {
    if (bytes !== this.#source) this.#adoptSource(bytes);
    return this.#sourceView;
  }

  #adoptSource(bytes: Uint8Array): void {
    let view = this.#views.get(bytes);
    if (view === undefined && bytes.length >= viewedSourceBytesMin) {
      view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
      this.#views.set(bytes, view);
    }
    this.#source = bytes;
    this.#sourceView = view;
  }
}

function contains(bytes: Uint8Array, range: Uint8Array): boolean {
  const offset = range.byteOffset - bytes.byteOffset;
  return bytes.buffer === range.buffer && offset >= 0 && offset < bytes.length;
}
