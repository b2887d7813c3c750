/**
 * The memory layout of a hash table, and read-only access to it through a `View` (live memory or a
 * snapshot).
 *
 * The table is divided into segments. Each segment is an array of slots for one range of hash
 * prefixes. A directory of 2^depth entries maps the highest bits of a hash to a segment, and the
 * lowest bits (the field) select the slot at which probing starts. A slot refers to a record, a
 * block that starts with a key. The layout, with each 32-bit word preceded by its index:
 *
 *   root     0 record count | 1 depth | 2 directory, or the only segment when depth is 0
 *            3 number of segments that start at an odd directory entry
 *   segment  0 record count | 1 first prefix | 2 slot count | 3 number of prefixes
 *            then for each slot: hash, record (0: empty)
 *
 *   hash     | prefix: 20 bits (the top `depth` bits are the directory index) | field: 12 bits |
 */
import type { View } from '../memory/view.ts';

export const segmentHeadWords = 4;
export const segmentBytesMin = 64;
export const segmentBytesMax = 8192;
export const fieldBits = 12;
const fieldMask = (1 << fieldBits) - 1;
export const depthMax: number = 32 - fieldBits;

const rCount = 0;
const rDepth = 1;
const rDirectory = 2;
const sSlots = 2;
const sWidth = 3;

export function slotsIn(bytes: number): number {
  return (bytes - 4 * segmentHeadWords) >>> 3;
}

/** Returns the capacity of a segment. A tenth of the slots stays empty to keep probes short. */
export function recordsMax(slots: number): number {
  return slots - (((slots + 9) / 10) | 0);
}

export function recordCount(view: View, root: number): number {
  return view.i32(root, rCount);
}

/** Returns the number of directory entries. Several entries may refer to the same segment. */
export function directorySize(view: View, root: number): number {
  return 2 ** view.i32(root, rDepth);
}

/** The segment at directory entry `entry`. */
export function segmentAt(view: View, root: number, entry: number): number {
  const directory = view.i32(root, rDirectory);
  return view.i32(root, rDepth) === 0 ? directory : view.i32(directory, entry);
}

/** Returns the number of consecutive directory entries that refer to this segment. */
export function entriesOfSegment(view: View, root: number, segment: number): number {
  return view.i32(segment, sWidth) >>> (depthMax - view.i32(root, rDepth));
}

export function slotsOfSegment(view: View, segment: number): number {
  return view.i32(segment, sSlots);
}

/** The record in a slot, 0 for none. */
export function recordInSlot(view: View, segment: number, slot: number): number {
  return view.i32(segment, recordWord(slot));
}

/** The word of a segment that holds a slot's record. */
export function recordWord(slot: number): number {
  return segmentHeadWords + (slot << 1) + 1;
}

/** The hash of the record in a slot that is not empty. */
export function hashInSlot(view: View, segment: number, slot: number): number {
  return view.i32(segment, segmentHeadWords + (slot << 1));
}

/** Returns the slot at which probing for this hash starts. */
export function homeSlot(hash: number, slots: number): number {
  return ((hash & fieldMask) * slots) >>> fieldBits;
}

/**
 * Returns the segment that covers this hash. At depth 0, the root refers to the only segment
 * instead of a directory. Both cases run the same operations, because V8 would otherwise deoptimize
 * every lookup when the first table splits.
 */
export function segmentFor(view: View, root: number, hash: number): number {
  const depth = view.i32(root, rDepth);
  const directory = view.i32(root, rDirectory);
  const entry = (hash >>> 1) >>> (31 - depth);
  return view.i32(depth === 0 ? root : directory, depth === 0 ? rDirectory : entry);
}
