/**
 * Samples records from adjacent slots of a hash table. This is faster than picking each record at
 * random, but less uniform.
 */
import type { Prng } from '../../common/base/prng.ts';
import type { View } from '../memory/view.ts';
import {
  directorySize,
  hashInSlot,
  homeSlot,
  recordCount,
  recordInSlot,
  segmentAt,
  slotsOfSegment,
} from './table-layout.ts';

/**
 * Collects up to `count` records and their hashes, starting at a random slot. Returns the number
 * collected.
 */
export function sampleTable(
  view: View,
  root: number,
  prng: Prng,
  count: number,
  refs: Int32Array,
  hashes: Int32Array,
): number {
  if (recordCount(view, root) === 0) return 0;
  const entry = Math.floor((prng.next32() * directorySize(view, root)) / 2 ** 32);
  const segment = segmentAt(view, root, entry);
  const slots = slotsOfSegment(view, segment);
  let slot = Math.floor((prng.next32() * slots) / 2 ** 32);
  let found = 0;
  for (let passed = 0; passed < slots && found < count; passed++) {
    const ref = recordInSlot(view, segment, slot);
    if (ref !== 0) {
      hashes[found] = hashInSlot(view, segment, slot);
      refs[found++] = ref;
    }
    if (++slot === slots) slot = 0;
  }
  return found;
}

/**
 * Returns true if this segment of the table holds the record `ref`, whose key has this hash. Only
 * the slots are read, not the records.
 */
export function segmentHolds(view: View, segment: number, hash: number, ref: number): boolean {
  const slots = slotsOfSegment(view, segment);
  let slot = homeSlot(hash, slots);
  for (let passed = 0; passed < slots; passed++) {
    const found = recordInSlot(view, segment, slot);
    if (found === ref) return true;
    if (found === 0) return false;
    if (++slot === slots) slot = 0;
  }
  return false;
}
