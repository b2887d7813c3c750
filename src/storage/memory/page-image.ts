/**
 * Divides the allocated memory of a saved arena into the *pieces* that a restart image holds.
 *
 * (1) The pieces follow from the allocator's state alone, so the reader needs no list of them.
 * (2) A slab lies within one piece, so that its free blocks can be cleared in a copy of the piece.
 */
import type { ArenaState } from './arena.ts';
import type { AdviseHugePages } from './huge-pages.ts';
import { chunkPages, fineChunkPages, isFine, pageBytes, takenRanges } from './page-runs.ts';
import { newMemory } from './paged-chunks.ts';
import { classBytes, slabPagesFor } from './size-classes.ts';

const chunkShift = 22;
const chunkUnitMask = 0x3fffff;
const none = -1;
/** A free block starts with the reference of the next one. */
const linkBytes = 4;
const piecePages = 512;
/** A piece is extended to the end of its last slab. */
export const pieceBytesMax = 2 * piecePages * pageBytes;
/** Huge pages would make the gaps of a chunk resident. */
const denseShareMin = 15 / 16;

/** The bytes [start, end) of a chunk. Both are multiples of 8. */
export interface Piece {
  readonly chunk: number;
  readonly start: number;
  readonly end: number;
}

export function piecesOf({ ownChunks, paged, slabOf }: ArenaState): Piece[] {
  const pieces: Piece[] = [];
  paged.chunks.forEach((described, chunk) => {
    const slabs = slabOf.subarray(chunk * chunkPages);
    for (const [first, last] of described?.runs ? takenRanges(chunk, described.runs) : []) {
      for (let start = first, end = first; start < last; start = end) {
        end = Math.min(last, start + piecePages);
        while (end < last && slabs[end] !== none && slabs[end] === slabs[end - 1]) end++;
        pieces.push({ chunk, start: start * pageBytes, end: end * pageBytes });
      }
    }
  });
  for (const [ref, size] of ownChunks) {
    const last = offsetOf(ref) + Math.ceil(size / 8) * 8;
    for (let start = offsetOf(ref); start < last; start += pieceBytesMax) {
      pieces.push({ chunk: ref >>> chunkShift, start, end: Math.min(last, start + pieceBytesMax) });
    }
  }
  return pieces;
}

export function bytesIn(pieces: readonly Piece[]): number {
  return pieces.reduce((sum, { end, start }) => sum + end - start, 0);
}

/** Fills all that is not an allocated block or a link with zeros, in a copy of a piece. */
export function clearFreeBlocks(state: ArenaState, piece: Piece, copy: Uint8Array): void {
  const { chunk, end, start } = piece;
  if (state.paged.chunks[chunk]?.runs === null) return;
  const words = new Int32Array(copy.buffer, copy.byteOffset, (end - start) >>> 2);
  for (let at = 0; at < end - start;) {
    const slab = state.slabOf[chunk * chunkPages + (start + at) / pageBytes];
    if (slab === none) {
      at += pageBytes;
      continue;
    }
    const size = classBytes[state.slabClass[slab]];
    const slabEnd = at + slabBytes[state.slabClass[slab]];
    let ref = state.slabFree[slab];
    for (let left = state.slabFresh[slab] - state.slabUsed[slab]; left > 0; left--) {
      const block = offsetOf(ref) - start;
      ref = words[block >>> 2];
      copy.fill(0, block + linkBytes, block + size);
    }
    copy.fill(0, at + state.slabFresh[slab] * size, slabEnd);
    at = slabEnd;
  }
}

const slabBytes = classBytes.map((bytes) => slabPagesFor(bytes) * pageBytes);

/** Allocates the chunks into which the pieces are read. */
export function newChunks(
  { paged }: ArenaState,
  advise: AdviseHugePages | undefined,
): (SharedArrayBuffer | undefined)[] {
  return paged.chunks.map((described, chunk) => {
    if (described === null) return undefined;
    const { byteLength, runs } = described;
    if (runs === null) return new SharedArrayBuffer(byteLength);
    const memory = newMemory(paged.kinds[chunk]);
    const ranges = takenRanges(chunk, runs);
    const taken = ranges.reduce((sum, [start, end]) => sum + end - start, 0);
    if (taken >= piecePages && taken >= denseShareMin * ranges.at(-1)![1]) {
      advise?.(memory, (isFine(chunk) ? fineChunkPages : chunkPages) * pageBytes);
    }
    return memory;
  });
}

function offsetOf(ref: number): number {
  return (ref & chunkUnitMask) << (isFine(ref >>> chunkShift) ? 3 : 4);
}
