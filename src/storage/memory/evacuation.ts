/**
 * Chooses the slabs that defragmentation empties (docs/decisions/arena.md).
 *
 * (1) A slab is chosen only if the free blocks in the other slabs of its size class can take its
 *     contents. Moving them therefore needs no new memory, and copies no more than it frees.
 * (2) Slabs are chosen in address order, starting with the emptiest chunk. The freed pages then
 *     form long runs, which suit any size class, and nearly empty chunks, which are cheap to
 *     release.
 */
import { slabLists } from './allocator.ts';
import type { Arena } from './arena.ts';

export interface Evacuation {
  /** The number of blocks in all slabs, which a walk has to visit. */
  readonly blocks: number;
  readonly movedBytes: number;
  readonly freedBytes: number;
}

/** Marks slabs for evacuation, unless that would free less than `freedBytesMin`. */
export function* beginEvacuation(arena: Arena, freedBytesMin: number): Generator<void, Evacuation> {
  const { compaction } = arena;
  const freeBytes = new Float64Array(slabLists);
  const slabBytes = new Float64Array(slabLists).fill(1);
  const chunks: { chunk: number; density: number }[] = [];
  const plan = { blocks: 0, movedBytes: 0, freedBytes: 0 };
  for (let chunk = 0; chunk < arena.memory.length; chunk++) {
    const { takenBytes, idleBytes } = compaction.paged.pageUse(chunk);
    if (takenBytes === 0) continue;
    let holeBytes = 0;
    for (const { blocks, bytes, list, usedBytes } of compaction.slabsIn(chunk)) {
      plan.blocks += blocks;
      holeBytes += bytes - usedBytes;
      freeBytes[list] += bytes - usedBytes;
      slabBytes[list] = bytes;
    }
    chunks.push({ chunk, density: (takenBytes - holeBytes) / (takenBytes + idleBytes) });
    yield;
  }
  const gain = freeBytes.reduce((sum, bytes, list) => sum + bytes - (bytes % slabBytes[list]), 0);
  if (gain < freedBytesMin) return plan;
  for (const { chunk } of chunks.sort((a, b) => a.density - b.density)) {
    for (const { bytes, list, slab, usedBytes } of compaction.slabsIn(chunk)) {
      if (freeBytes[list] < bytes) continue;
      // The class loses the free blocks of this slab, and needs others for the used ones.
      freeBytes[list] -= bytes;
      plan.movedBytes += usedBytes;
      plan.freedBytes += bytes;
      compaction.evacuate(slab);
    }
    yield;
  }
  return plan;
}
