/**
 * Size classes of arena blocks: multiples of 8 up to 512 bytes, then 32 steps per doubling up to 8
 * KiB, and 8 steps per doubling up to 32 KiB. Rounding wastes at most one step, which is 3% for
 * blocks of up to 8 KiB. Structures that grow gradually use coarser steps (structures/block.ts).
 *
 * A block whose size is an odd multiple of 8 is allocated in a fine chunk. That is a part of the
 * arena that is addressed in 8-byte units instead of the usual 16-byte units (arena.ts).
 */

import { pageBytes } from './page-runs.ts';

const unitBytes = 8;
const usualUnitBytes = 16;
export const smallBlockBytesMax = 32_768;

const slabPagesSmall = 8;
const slabPagesLarge = 32;
const slabPagesSmallBlockMax = 2048;
const leftOverShareMax = 0.01;

const sizes: number[] = [];
for (let size = usualUnitBytes; size <= 512; size += unitBytes) sizes.push(size);
for (let base = 512; base < smallBlockBytesMax; base *= 2) {
  const steps = base < 8192 ? 32 : 8;
  for (let step = 1; step <= steps; step++) sizes.push(base + (base / steps) * step);
}

/** The block size of each class. */
export const classBytes = Int32Array.from(sizes);
export const classCount = sizes.length;

function classesBy(unit: number): Uint8Array {
  const classes = new Uint8Array(smallBlockBytesMax / unit + 1);
  // A loop over the units would be hot enough to start V8's optimizing compiler during start-up.
  let from = 0;
  for (const [sizeClass, size] of sizes.entries()) {
    if (size % unit !== 0) continue;
    classes.fill(sizeClass, from, size / unit + 1);
    from = size / unit + 1;
  }
  return classes;
}

const byUnits = classesBy(unitBytes);
const byUsualUnits = classesBy(usualUnitBytes);

/** Returns the smallest class that fits `bytes`. `bytes` must not exceed `smallBlockBytesMax`. */
export function classFor(bytes: number): number {
  return byUnits[(bytes + 7) >>> 3];
}

/** Like `classFor`, but only for multiples of 16. Used when no fine chunk has room. */
export function usualClassFor(bytes: number): number {
  return byUsualUnits[(bytes + 15) >>> 4];
}

/**
 * Returns true for the sizes that growing structures use: every size class up to 512 bytes, and
 * above that, 8 sizes per doubling.
 */
function isStep(bytes: number): boolean {
  return bytes <= 512 || bytes % (0x8000_0000 >>> (Math.clz32(bytes - 1) + 3)) === 0;
}

/** Returns true if blocks of the class are allocated in fine chunks. */
export function isFineClass(sizeClass: number): boolean {
  return (classBytes[sizeClass] & 8) !== 0;
}

/**
 * Returns the number of pages in a slab for blocks of this size. A slab is a run of adjacent pages
 * that holds blocks of one size class. For the sizes that growing structures use, slabs are created
 * and freed often. These slabs have only two possible lengths, which avoids gaps between slabs.
 * Slabs for other sizes get the length that wastes the least space. For large blocks, a short slab
 * that wastes little is preferred, because it fits the gaps that slabs of small blocks leave.
 */
export function slabPagesFor(bytes: number): number {
  const isSmall = bytes <= slabPagesSmallBlockMax;
  if (isStep(bytes)) return isSmall ? slabPagesSmall : slabPagesLarge;
  for (let pages = slabPagesSmall; !isSmall && pages < slabPagesLarge / 2; pages++) {
    if ((pages * pageBytes) % bytes <= pages * pageBytes * leftOverShareMax) return pages;
  }
  const most = isSmall ? 2 * slabPagesSmall : slabPagesLarge;
  let best = most;
  for (let pages = most; pages >= most / 2; pages--) {
    const leftOver = ((pages * pageBytes) % bytes) / pages;
    if (leftOver <= ((best * pageBytes) % bytes) / best) best = pages;
  }
  return best;
}
