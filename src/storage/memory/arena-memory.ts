/**
 * Reads and writes the arena's memory by reference. arena.ts specifies references, and adds the
 * allocation of blocks and chunks.
 *
 * The two are a base class and its only subclass, because a separate object would cost every read
 * and write one more load.
 *
 * (1) Memory is modified only through the write methods of this class. They first call the write
 *     barrier, a hook that lets an active snapshot copy the old contents. Reads need no barrier.
 */
import {
  blockBytes,
  blockCopyBytesMax,
  copyBlocks,
  copyWords,
  forgetViews,
} from '../../common/base/bytes.ts';
import { copyShared, fillShared, moveShared } from '../../common/base/shared-copy.ts';
import type { Lead } from './view.ts';

/**
 * Every file that decodes references repeats these two constants, because V8 treats an exported
 * constant as a variable and loads and checks it on every use.
 */
const chunkShift = 22;
const chunkUnitMask = 0x3fffff;

/** Notified before each write while a snapshot is active (pages.ts). */
export interface WriteBarrier {
  /** Bytes [at, at + length) of the block are about to change. */
  before(ref: number, at: number, length: number): void;
  /** Called before a chunk is released. Returns true if the snapshot still needs the chunk. */
  removing(chunk: number): boolean;
  /** Called when the allocator frees pages of a chunk, and when it takes free ones. */
  pagesFreed?(chunk: number, first: number, count: number): void;
  pagesTaken?(chunk: number, first: number, count: number): void;
}

/** Words per CPU cache line. */
const lineWords = 16;
/**
 * Up to these lengths, `move` uses a loop for whole words. `moveShared` takes at least 75 ns, and
 * needs three copies if the distance is an odd number of words (base/shared-copy.ts).
 */
const evenMoveBytesMax = 256;
const oddMoveBytesMax = 1024;
const loopClearBytesMax = 384;

const noBytes = new Uint8Array(0);
const noWords = new Int32Array(0);
const noDoubles = new Float64Array(0);
const noView = new DataView(noBytes.buffer);
const recentSourcesMax = 6;
/** V8 collects type feedback only after a function's first few calls. */
const warmUpCalls = 32;

export abstract class ArenaMemory {
  /** The memory of each chunk, for readers in other threads. Undefined for a released chunk. */
  readonly memory: (SharedArrayBuffer | undefined)[] = [];
  /** Each chunk's WebAssembly vector routines. Cleared when the chunk's memory is replaced. */
  readonly kernels: (object | undefined)[] = [];
  readonly #bytes: Uint8Array[] = [];
  readonly #words: Int32Array[] = [];
  readonly #doubles: Float64Array[] = [];
  readonly #views: DataView[] = [];
  protected barrier: WriteBarrier | null = null;
  /** Receives prefetched values, so that the compiler cannot eliminate the loads. */
  #loaded = 0;
  // Cached views of the last copy sources. A few sources often alternate, such as the read buffer,
  // the decompression buffer and a chunk of the arena itself.
  #source: Uint8Array = noBytes;
  #sourceView: DataView = noView;
  readonly #recentSources: Uint8Array[] = new Array(recentSourcesMax).fill(noBytes);
  readonly #recentViews: DataView[] = new Array(recentSourcesMax).fill(noView);
  #newestSource = 0;

  // Reading.

  /** Prefetches blocks. The CPU overlaps these reads, whereas a search must wait for each read. */
  prepare(refs: Int32Array, count: number, leadsTo: Lead | undefined): void {
    this.loadAll(refs, count);
    if (leadsTo === undefined) return;
    let loaded = 0;
    for (let i = 0; i < count; i++) {
      const next = leadsTo(this, refs[i]);
      if (next !== 0) loaded ^= this.i32(next, 0);
    }
    this.#loaded ^= loaded;
  }

  /**
   * Prefetches the cache line at each reference, which need not be the start of a block. Also
   * prefetches the next line, because even a key with a short value usually extends into that line.
   * The CPU overlaps only loads that are within a few hundred instructions of each other, so the
   * loop does nothing else and handles two blocks per iteration.
   */
  loadAll(refs: Int32Array, count: number): void {
    const chunks = this.#words;
    let loaded = 0;
    let i = 0;
    for (const last = count - 1; i < last; i += 2) {
      const ref = refs[i];
      const otherRef = refs[i + 1];
      const words = chunks[ref >>> chunkShift];
      const otherWords = chunks[otherRef >>> chunkShift];
      const at = ((ref & chunkUnitMask) << 2) >>> ((ref >>> 22) & (ref >>> 23) & 1);
      const otherAt =
        ((otherRef & chunkUnitMask) << 2) >>> ((otherRef >>> 22) & (otherRef >>> 23) & 1);
      loaded ^=
        words[at] ^
        otherWords[otherAt] ^
        words[Math.min(at + lineWords, words.length - 1)] ^
        otherWords[Math.min(otherAt + lineWords, otherWords.length - 1)];
    }
    if (i < count) {
      const ref = refs[i];
      loaded ^=
        chunks[ref >>> chunkShift][
          ((ref & chunkUnitMask) << 2) >>> ((ref >>> 22) & (ref >>> 23) & 1)
        ];
    }
    this.#loaded ^= loaded;
  }

  bytes(ref: number): Uint8Array {
    return this.#bytes[ref >>> chunkShift];
  }

  /** Returns a pseudo-reference near byte `at` of the block, valid only for `loadAll`. */
  placeIn(ref: number, at: number): number {
    return ref + ((at >>> 4) << ((ref >>> 22) & (ref >>> 23) & 1));
  }

  base(ref: number): number {
    return ((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1);
  }

  u8(ref: number, at: number): number {
    return this.#bytes[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at
    ];
  }

  i32(ref: number, word: number): number {
    return this.#words[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 2) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + word
    ];
  }

  f64(ref: number, index: number): number {
    return this.#doubles[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 1) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + index
    ];
  }

  /** For hot functions that read unaligned words. The block starts at byte `base(ref)`. */
  dataView(ref: number): DataView {
    return this.#views[ref >>> chunkShift];
  }

  words(ref: number): Int32Array {
    return this.#words[ref >>> chunkShift];
  }

  // Writing.

  /**
   * Must be called before bytes [at, at + length) of the block are written through `bytes`, `words`
   * or `dataView`. For hot functions that write many bytes.
   */
  willWrite(ref: number, at: number, length: number): void {
    if (this.barrier !== null) this.barrier.before(ref, at, length);
  }

  setU8(ref: number, at: number, value: number): void {
    this.willWrite(ref, at, 1);
    this.#bytes[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at
    ] = value;
  }

  /** Little-endian; `at` may be unaligned. */
  setU16(ref: number, at: number, value: number): void {
    this.willWrite(ref, at, 2);
    this.#views[ref >>> chunkShift].setUint16(
      (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at,
      value,
      true,
    );
  }

  /** Little-endian; `at` may be unaligned. */
  setU32(ref: number, at: number, value: number): void {
    this.willWrite(ref, at, 4);
    this.#views[ref >>> chunkShift].setInt32(
      (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at,
      value,
      true,
    );
  }

  setI32(ref: number, word: number, value: number): void {
    this.willWrite(ref, word << 2, 4);
    this.#words[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 2) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + word
    ] = value;
  }

  setF64(ref: number, index: number, value: number): void {
    this.willWrite(ref, index << 3, 8);
    this.#doubles[ref >>> chunkShift][
      (((ref & chunkUnitMask) << 1) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + index
    ] = value;
  }

  /**
   * Copies source[start, end) into the block at byte `at`.
   *
   * Copying 64 bytes by words takes 18 ns, against 60 ns byte by byte and 80 ns through `subarray`
   * (bench/micro/bytes.ts).
   */
  copyIn(ref: number, at: number, source: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length <= 0) return;
    this.willWrite(ref, at, length);
    const chunk = ref >>> chunkShift;
    let to = (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at;
    if (length > blockCopyBytesMax) {
      copyShared(source, start, end, this.#bytes[chunk], to);
      return;
    }
    if (source !== this.#source) this.#adoptSource(source);
    const from = this.#sourceView;
    const target = this.#views[chunk];
    if (length >= blockBytes) {
      copyBlocks(from, start, end, target, to);
      return;
    }
    if (length >= 4) copyWords(from, start, end, target, to);
    else for (let i = start; i < end; i++, to++) target.setUint8(to, source[i]);
  }

  /** Moves bytes within one block; the ranges may overlap. */
  move(ref: number, to: number, from: number, length: number): void {
    if (length <= 0 || to === from) return;
    this.willWrite(ref, to, length);
    const base = this.base(ref);
    const loopBytesMax = ((to - from) & 7) === 0 ? evenMoveBytesMax : oddMoveBytesMax;
    if (length <= loopBytesMax && ((to | from | length) & 3) === 0) {
      this.#moveWords(ref, (base + to) >>> 2, (base + from) >>> 2, length >>> 2);
      return;
    }
    moveShared(this.#bytes[ref >>> chunkShift], base + to, base + from, length);
  }

  #moveWords(ref: number, to: number, from: number, length: number): void {
    const words = this.#words[ref >>> chunkShift];
    if (to < from) for (let i = 0; i < length; i++) words[to + i] = words[from + i];
    else for (let i = length - 1; i >= 0; i--) words[to + i] = words[from + i];
  }

  /** Copies bytes from one block to another. */
  copyBlock(fromRef: number, fromAt: number, toRef: number, toAt: number, length: number): void {
    const start = this.base(fromRef) + fromAt;
    this.copyIn(toRef, toAt, this.bytes(fromRef), start, start + length);
  }

  fill(ref: number, at: number, length: number, value: number): void {
    if (length <= 0) return;
    this.willWrite(ref, at, length);
    const start = (((ref & chunkUnitMask) << 4) >>> ((ref >>> 22) & (ref >>> 23) & 1)) + at;
    fillShared(this.#bytes[ref >>> chunkShift], value, start, start + length);
  }

  /** Like `fill` with zeros, but faster for short ranges. */
  clear(ref: number, at: number, length: number): void {
    if (length <= 0 || length > loopClearBytesMax) {
      this.fill(ref, at, length, 0);
      return;
    }
    this.willWrite(ref, at, length);
    const view = this.#views[ref >>> chunkShift];
    let to = this.base(ref) + at;
    const end = to + length;
    for (; to + 8 <= end; to += 8) view.setFloat64(to, 0, true);
    for (; to < end; to++) view.setUint8(to, 0);
  }

  /**
   * Gives V8 type feedback for a barrier, which must be inactive. Otherwise the first snapshot
   * would deoptimize every write command while clients wait.
   */
  warmUpBarrier(barrier: WriteBarrier): void {
    const current = this.barrier;
    this.barrier = barrier;
    for (let i = 0; i < warmUpCalls; i++) {
      this.willWrite(0, 0, 0);
      this.pagesTaken(0, 0, 0);
      this.pagesFreed(0, 0, 0);
    }
    this.barrier = current;
  }

  pagesTaken(chunk: number, first: number, count: number): void {
    this.barrier?.pagesTaken?.(chunk, first, count);
  }

  pagesFreed(chunk: number, first: number, count: number): void {
    this.barrier?.pagesFreed?.(chunk, first, count);
  }

  // Chunks.

  protected putMemory(chunk: number, memory: SharedArrayBuffer): void {
    this.memory[chunk] = memory;
    this.kernels[chunk] = undefined;
    this.#bytes[chunk] = new Uint8Array(memory);
    this.#words[chunk] = new Int32Array(memory);
    this.#doubles[chunk] = new Float64Array(memory);
    this.#views[chunk] = new DataView(memory);
  }

  bytesOf(chunk: number): Uint8Array {
    return this.#bytes[chunk];
  }

  protected forgetMemory(chunk: number): void {
    this.memory[chunk] = undefined;
    this.kernels[chunk] = undefined;
    this.#bytes[chunk] = noBytes;
    this.#words[chunk] = noWords;
    this.#doubles[chunk] = noDoubles;
    this.#views[chunk] = noView;
  }

  /** Drops the cached source views, which may refer to released memory. */
  forgetSources(): void {
    forgetViews();
    this.#source = noBytes;
    this.#sourceView = noView;
    this.#recentSources.fill(noBytes);
    this.#recentViews.fill(noView);
  }

  #adoptSource(source: Uint8Array): void {
    let i = this.#recentSources.indexOf(source);
    if (i < 0) {
      i = (this.#newestSource + 1) % recentSourcesMax;
      this.#newestSource = i;
      this.#recentSources[i] = source;
      this.#recentViews[i] = new DataView(source.buffer, source.byteOffset, source.byteLength);
    }
    this.#source = source;
    this.#sourceView = this.#recentViews[i];
  }
}
