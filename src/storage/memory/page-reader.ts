/**
 * Reads the bytes of a snapshot, in the thread that writes or in another one. It copies the live
 * memory, and then replaces the lines that have changed by their copies (pages.ts).
 */
import { assert } from '../../common/base/assert.ts';
import { copyShared } from '../../common/base/shared-copy.ts';
import { emptyChunk, type GuardedChunk, type SnapshotMemory } from './pages.ts';
import { PassedBlocks } from './passed-blocks.ts';
import { preparedMax } from './view.ts';

// pages.ts and page-reader.ts repeat these constants, for the reason that arena-memory.ts gives.
const chunkShift = 22;
const chunkUnitMask = 0x3fffff;
const pageShift = 12;
const lineShift = 7;
/** A line has 32 words, and a page has 32 lines. */
const lineWords = 32;
const areaSlotShift = 19;
const areaSlotMask = (1 << areaSlotShift) - 1;
const lineLongs = lineWords / 2;
const pageLongs = 1 << (pageShift - 3);
const pageWordShift = pageShift - 2;
const nothing = new Int32Array(0);

/**
 * Returns 1 if the offset in the reference counts 8-byte units, and 0 if it counts 16-byte units
 * (arena.ts).
 */
function fineness(ref: number): number {
  return (ref >>> 22) & (ref >>> 23) & 1;
}

/**
 * The memory of a chunk, or a buffer into which blocks (arena allocations) are copied. Blocks are
 * copied as 64-bit integers, which is three times as fast as copying 32-bit words. Copying them as
 * doubles could alter NaN bit patterns.
 */
export interface Memory {
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  readonly longs: BigInt64Array;
  readonly doubles: Float64Array;
}

interface ReadChunk extends Memory {
  readonly copyOf: Int32Array;
  readonly passed: PassedBlocks;
}

/** A private word used as a memory fence: an atomic store to it orders the surrounding loads. */
const fence = new Int32Array(new SharedArrayBuffer(4));

export class PageReader {
  readonly #chunks: (ReadChunk | undefined)[];
  readonly #words: Int32Array[];
  /** The positions of the first and last words of the blocks in a batch. */
  readonly #firsts = new Int32Array(preparedMax);
  readonly #lasts = new Int32Array(preparedMax);
  readonly #areas: Memory[];
  readonly #firstCopy: number;
  /** Receives prefetched values, so that the compiler cannot eliminate the loads. */
  #loaded = 0;

  constructor(memory: SnapshotMemory) {
    this.#chunks = Array.from(memory.chunks, (chunk) => chunk && readChunk(chunk));
    this.#words = this.#chunks.map((chunk) => chunk?.words ?? nothing);
    this.#areas = memory.areas.map(memoryOf);
    this.#firstCopy = memory.firstCopy;
  }

  release(): void {
    // With no object of this shape left, V8 would discard the code that reads chunks.
    this.#chunks.fill(readChunk(emptyChunk()));
    this.#words.fill(nothing);
    this.#areas.length = 0;
  }

  /** Returns the size of the chunk, or 0 if it did not exist. */
  chunkBytes(chunk: number): number {
    return this.#chunks[chunk]?.bytes.length ?? 0;
  }

  /** The word at byte `4 * word` of the block. */
  word(ref: number, word: number): number {
    const chunk = this.#chunk(ref);
    const at = (((ref & chunkUnitMask) << 2) >>> fineness(ref)) + word;
    const live = chunk.words[at];
    this.#order();
    const slot = this.#slotOf(chunk.copyOf, at >>> (lineShift - 2));
    if (slot === 0) return live;
    const start = (slot & areaSlotMask) * lineWords;
    return this.#areas[slot >>> areaSlotShift].words[start + (at & (lineWords - 1))];
  }

  /** Lets the `size` bytes of a block in a paged chunk change without being copied. */
  pass(ref: number, size: number): void {
    const first = ref & chunkUnitMask;
    this.#chunk(ref).passed.add(first, first + (size >>> (4 - fineness(ref))) - 1);
  }

  /** Copies the first `size` bytes of a block to `at` in `target`. Both are multiples of 8. */
  readBlock(ref: number, size: number, target: Memory, at: number): void {
    const start = ((ref & chunkUnitMask) << 1) >>> fineness(ref);
    copyLongs(this.#chunk(ref), start, start + (size >>> 3), target, at >> 3);
    this.#order();
    this.#correct(ref, size, target, at);
  }

  /**
   * Copies bytes [start, end) of a chunk to the start of `target`. Both are multiples of 8. The
   * bytes are not read again, so they can then change without being copied.
   */
  takeRange(chunk: number, start: number, end: number, target: Memory): void {
    const source = this.#chunk(chunk << chunkShift);
    copyLongs(source, start >>> 3, end >>> 3, target, 0);
    this.#order();
    this.#correctLongs(source, start >>> 3, end >>> 3, target, 0);
    // A large block with a chunk of its own can reach beyond the bitmap.
    const shift = 4 - fineness(chunk << chunkShift);
    const last = Math.min(chunkUnitMask, (end >>> shift) - 1);
    if (start >>> shift <= last) source.passed.add(start >>> shift, last);
  }

  /**
   * Copies up to `preparedMax` blocks of at most a page each, one after another. Their cache misses
   * overlap, adjacent blocks are copied together, and all share one fence.
   */
  readBlocks(refs: Int32Array, sizes: Int32Array, count: number, target: Memory, at: number): void {
    const firsts = this.#firsts;
    const lasts = this.#lasts;
    for (let i = 0; i < count; i++) {
      const first = ((refs[i] & chunkUnitMask) << 2) >>> fineness(refs[i]);
      firsts[i] = first;
      lasts[i] = first + (sizes[i] >> 2) - 1;
    }
    this.#touch(refs, firsts, count);
    this.#touch(refs, lasts, count);
    for (let i = 0, to = at >> 3; i < count;) {
      const chunk = refs[i] >>> chunkShift;
      const start = firsts[i++] >> 1;
      while (i < count && firsts[i] === lasts[i - 1] + 1 && refs[i] >>> chunkShift === chunk) i++;
      const end = (lasts[i - 1] + 1) >> 1;
      copyLongs(this.#chunk(refs[i - 1]), start, end, target, to);
      to += end - start;
    }
    this.#order();
    for (let i = 0, to = at; i < count; to += sizes[i++]) {
      const { copyOf } = this.#chunk(refs[i]);
      const copy = Math.max(copyOf[firsts[i] >> pageWordShift], copyOf[lasts[i] >> pageWordShift]);
      if (copy > this.#firstCopy) this.#correct(refs[i], sizes[i], target, to);
    }
  }

  /**
   * Prefetches one word of each block. The CPU overlaps only loads that are within a few hundred
   * instructions of each other, so the loop does nothing else.
   */
  #touch(refs: Int32Array, positions: Int32Array, count: number): void {
    const chunks = this.#words;
    let loaded = 0;
    for (let i = 0; i < count; i++) loaded ^= chunks[refs[i] >>> chunkShift][positions[i]];
    this.#loaded ^= loaded;
  }

  /** Memory fence: later reads cannot be reordered before earlier ones, on any CPU. */
  #order(): void {
    Atomics.store(fence, 0, 0);
    Atomics.load(fence, 0);
  }

  /** Patches `target` with the saved copies of lines that changed since the snapshot began. */
  #correct(ref: number, size: number, target: Memory, at: number): void {
    const start = ((ref & chunkUnitMask) << 1) >>> fineness(ref);
    this.#correctLongs(this.#chunk(ref), start, start + (size >>> 3), target, at);
  }

  #correctLongs(
    { copyOf }: ReadChunk,
    start: number,
    end: number,
    target: Memory,
    at: number,
  ): void {
    for (let from = start; from < end;) {
      if (copyOf[from >>> (pageShift - 3)] <= this.#firstCopy) {
        from = (from | (pageLongs - 1)) + 1;
        continue;
      }
      const line = from >>> (lineShift - 3);
      const pieceEnd = Math.min((line + 1) * lineLongs, end);
      const slot = this.#slotOf(copyOf, line);
      if (slot !== 0) {
        const shift = ((slot & areaSlotMask) - line) * lineLongs;
        const area = this.#areas[slot >>> areaSlotShift];
        copyLongs(area, from + shift, pieceEnd + shift, target, (at >> 3) + from - start);
      }
      from = pieceEnd;
    }
  }

  #chunk(ref: number): ReadChunk {
    const chunk = this.#chunks[ref >>> chunkShift];
    assert(chunk !== undefined, 'pages: the block existed when the snapshot began');
    return chunk;
  }

  /** Returns the slot of the line's copy, or 0 if what was read before the last fence is valid. */
  #slotOf(copyOf: Int32Array, line: number): number {
    const indexSlot = copyOf[line >>> (pageShift - lineShift)] - this.#firstCopy;
    if (indexSlot <= 0) return 0;
    const { words } = this.#areas[indexSlot >>> areaSlotShift];
    return words[(indexSlot & areaSlotMask) * lineWords + (line & (lineWords - 1))];
  }
}

/** With a spread, the objects could have different shapes, which would slow every access. */
function readChunk(chunk: GuardedChunk): ReadChunk {
  const { bytes, doubles, longs, words } = memoryOf(chunk.memory);
  const copyOf = new Int32Array(chunk.copyOf);
  return { bytes, words, longs, doubles, copyOf, passed: new PassedBlocks(chunk.passed) };
}

export function memoryOf(buffer: ArrayBuffer | SharedArrayBuffer): Memory {
  return {
    bytes: new Uint8Array(buffer),
    words: new Int32Array(buffer),
    longs: new BigInt64Array(buffer),
    doubles: new Float64Array(buffer),
  };
}

/** Up to this many 64-bit words are copied in a loop. For longer ranges, a call is faster. */
const loopLongsMax = 64;

function copyLongs(source: Memory, start: number, end: number, target: Memory, at: number): void {
  if (end - start > loopLongsMax) {
    copyShared(source.bytes, start << 3, end << 3, target.bytes, at << 3);
    return;
  }
  const from = source.longs;
  const to = target.longs;
  for (let i = start, j = at; i < end; i++, j++) to[j] = from[i];
}
