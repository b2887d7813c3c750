/**
 * The growth policy for structures that live in one block of memory. Blocks grow through a fixed
 * series of sizes, called steps. A block grows to the next step when it is full, and shrinks when
 * it is more than one step too large. Because of this slack, alternating insertions and removals do
 * not copy the block each time. Up to 512 bytes the steps are the allocator's size classes; above
 * that there are 8 steps per doubling.
 */
import type { Arena } from '../memory/arena.ts';

/** Up to this size, the steps are the size classes. */
const classesMax = 512;
const stepBits = 3;

/**
 * Returns `ref` if `needed` bytes fit in the block. Otherwise moves the first `used` bytes to a
 * larger block and returns that block.
 */
export function grown(arena: Arena, ref: number, used: number, needed: number): number {
  return needed > arena.sizeOf(ref) ? arena.resize(ref, used, stepFor(arena, needed)) : ref;
}

/**
 * Returns `ref` if the block is not too large for `used` bytes. Otherwise moves those bytes to a
 * smaller block and returns that block. The bytes after them are cleared.
 */
export function shrunk(arena: Arena, ref: number, used: number): number {
  const size = arena.sizeOf(ref);
  if (!isFitting(arena, size, used)) return arena.resize(ref, used, used);
  arena.clear(ref, used, size - used);
  return ref;
}

/** Returns true if `size` is at most one step larger than `used` bytes require. */
export function isFitting(arena: Arena, size: number, used: number): boolean {
  const fitting = stepFor(arena, used);
  return size <= fitting || size <= stepFor(arena, fitting + 1);
}

/** The smallest step that holds `bytes`. */
export function stepFor(arena: Arena, bytes: number): number {
  if (bytes <= classesMax) return arena.sizeFor(bytes);
  const step = 0x8000_0000 >>> (Math.clz32(bytes - 1) + stepBits);
  return arena.sizeFor(Math.ceil(bytes / step) * step);
}
