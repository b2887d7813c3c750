/**
 * Creates, grows, splits and merges the segments of a hash table (table.ts). A segment is an array
 * of slots for one range of prefixes, where a prefix is the highest 20 bits of a hash. The
 * segment's width is the number of prefixes in its range. The table's directory has 2^depth entries
 * and maps prefixes to segments.
 *
 * When a segment is full, its records and those of two neighbours are redistributed evenly over
 * four segments. Segments are thus two thirds full on average at any table size, whereas plain
 * splitting would at times leave all of them half full. Using more neighbours, or redistributing
 * without a new segment, would save 6% of the table's memory but make an insertion up to 100 ns
 * slower.
 *
 * (1) A change touches at most `sharersMax` segments plus a new one. If the depth changes it also
 *     rewrites the directory, which has about 30 bytes per 800 records. The table is never rehashed
 *     as a whole.
 * (2) While a table has only one segment, that segment grows by a quarter instead of being split,
 *     until it reaches the standard size of 8 KiB.
 * (3) A segment with a single prefix cannot be split, so it doubles in size.
 */
import type { Arena } from '../memory/arena.ts';
import { stepFor } from './block.ts';
import {
  depthMax,
  entriesOfSegment,
  recordsMax,
  segmentBytesMax,
  segmentBytesMin,
  segmentFor,
  segmentHeadWords,
  slotsIn,
} from './table-layout.ts';

// Repeated from table-layout.ts, because V8 treats an exported constant as a variable and loads it
// on every use.
const fieldBits = 12;
const fieldMask = (1 << fieldBits) - 1;
const prefixes = 1 << 20;
const fullSlots = 1022;
const rDepth = 1;
const rDirectory = 2;
const rOdd = 3;
const sCount = 0;
const sFirst = 1;
const sSlots = 2;
const sWidth = 3;

/**
 * When a segment is full, the records of at most this many adjacent segments, including the full
 * one, are redistributed. These segments are called the sharers.
 */
const sharersMax = 3;
/**
 * For redistribution, the sharers' range of prefixes is divided into equal parts, and each new
 * segment gets whole parts. The width of a part is about the width of the narrowest sharer divided
 * by this number.
 */
const cutsPerSegment = 4;
const partsUsual = 256;
const segmentWords = segmentBytesMax / 4;
/** A neighbour is a sharer only if its width is within this factor of the full segment's. */
const widthRatioMax = 4;
/**
 * Two segments are merged only if they have at most this many records together, which leaves plenty
 * of free slots.
 */
const joinedMax = (5 * fullSlots) >>> 3;

export class TableSegments {
  readonly #arena: Arena;
  // Scratch space for `#share`. In order: the sharers, the start prefixes of the new segments, the
  // record count of each part, the new segment that gets each part, and the new segments' contents.
  readonly #sharers: number[] = [];
  readonly #starts: number[] = [];
  #parts = new Int32Array(partsUsual);
  #owners = new Int32Array(partsUsual);
  #made = new Int32Array(0);

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  create(bytes: number, first: number, width: number): number {
    const arena = this.#arena;
    const segment = arena.allocUnfilled(bytes);
    // V8 fills shared memory one element at a time, so words are faster than bytes.
    const base = arena.base(segment) >>> 2;
    arena.willWrite(segment, 0, bytes);
    arena.words(segment).fill(0, base, base + (bytes >>> 2));
    arena.setI32(segment, sFirst, first);
    arena.setI32(segment, sSlots, slotsIn(bytes));
    arena.setI32(segment, sWidth, width);
    return segment;
  }

  /**
   * Returns the next size in bytes for a table's only segment: a quarter more, rounded up to one of
   * the standard block sizes (block.ts).
   */
  larger(bytes: number): number {
    return Math.min(stepFor(this.#arena, bytes + (bytes >>> 2)), segmentBytesMax);
  }

  // Growing.

  makeRoom(root: number, segment: number): void {
    const arena = this.#arena;
    const bytes = arena.i32(segment, sSlots) * 8 + 4 * segmentHeadWords;
    if (bytes < segmentBytesMax) this.#rebuild(root, segment, this.larger(bytes));
    else if (arena.i32(segment, sWidth) === 1) this.#rebuild(root, segment, bytes * 2);
    else this.#share(root, segment);
  }

  /** Rehashes the records into a segment of another size. */
  #rebuild(root: number, segment: number, bytes: number): void {
    const arena = this.#arena;
    const first = arena.i32(segment, sFirst);
    const rebuilt = this.create(bytes, first, arena.i32(segment, sWidth));
    this.#move(segment, rebuilt);
    this.#setEntries(root, rebuilt);
    arena.free(segment);
  }

  /**
   * Copies the records of `segment` whose hashes fall in the range of `target`. The target must
   * have room for them.
   */
  #move(segment: number, target: number): void {
    const arena = this.#arena;
    const slots = arena.i32(target, sSlots);
    const first = arena.i32(target, sFirst);
    const width = arena.i32(target, sWidth);
    const from = arena.words(segment);
    const to = arena.words(target);
    const start = (arena.base(segment) >>> 2) + segmentHeadWords;
    const toStart = (arena.base(target) >>> 2) + segmentHeadWords;
    const end = start + 2 * arena.i32(segment, sSlots);
    arena.willWrite(target, 0, 4 * segmentHeadWords + 8 * slots);
    let moved = 0;
    for (let at = start; at < end; at += 2) {
      const hash = from[at];
      const record = from[at + 1];
      if (record === 0 || ((hash >>> fieldBits) - first) >>> 0 >= width) continue;
      let slot = ((hash & fieldMask) * slots) >>> fieldBits;
      while (to[toStart + 2 * slot + 1] !== 0) if (++slot === slots) slot = 0;
      to[toStart + 2 * slot] = hash;
      to[toStart + 2 * slot + 1] = record;
      moved++;
    }
    to[toStart - segmentHeadWords + sCount] += moved;
  }

  /**
   * Redistributes the records of a full segment and its neighbours, adding one segment. Each
   * segment that replaces the full one either has room or covers a smaller range of prefixes, so
   * repeated calls always make progress.
   */
  #share(root: number, segment: number): void {
    const arena = this.#arena;
    const sharers = this.#sharers;
    const first = this.#gather(root, segment);
    const last = sharers[sharers.length - 1];
    let records = 0;
    let narrowest = prefixes;
    for (const sharer of sharers) {
      records += arena.i32(sharer, sCount);
      narrowest = Math.min(narrowest, arena.i32(sharer, sWidth));
    }
    const end = arena.i32(last, sFirst) + arena.i32(last, sWidth);
    const wanted = sharers.length + 1;
    let shift = 31 - Math.clz32(Math.max(1, Math.floor(narrowest / cutsPerSegment)));
    this.#cutEvenly(first, end, shift, wanted);
    if (!this.#fillMade(first, shift)) {
      // The hashes are skewed, so divide the range by record count instead of evenly.
      while (this.#count(first, end, shift) > recordsMax(fullSlots)) shift--;
      this.#cut(first, end, shift, records, wanted);
      this.#fillMade(first, shift);
    }
    this.#replaceSharers(root);
  }

  /** Collects the sharers in prefix order, and returns the first prefix that they cover. */
  #gather(root: number, segment: number): number {
    const arena = this.#arena;
    const sharers = this.#sharers;
    sharers.length = 0;
    sharers.push(segment);
    const width = arena.i32(segment, sWidth);
    let first = arena.i32(segment, sFirst);
    let end = first + width;
    while (sharers.length < sharersMax) {
      const before = first === 0 ? 0 : this.#sharer(root, first - 1, width);
      const behind = end === prefixes ? 0 : this.#sharer(root, end, width);
      if (before === 0 && behind === 0) break;
      const isBefore =
        behind === 0 || (before !== 0 && arena.i32(before, sCount) < arena.i32(behind, sCount));
      if (isBefore) {
        sharers.unshift(before);
        first = arena.i32(before, sFirst);
      } else {
        sharers.push(behind);
        end += arena.i32(behind, sWidth);
      }
    }
    return first;
  }

  /**
   * Returns the segment that covers this prefix, or 0 if that segment's width or size rules it out
   * as a sharer.
   */
  #sharer(root: number, prefix: number, width: number): number {
    const arena = this.#arena;
    const segment = segmentFor(arena, root, prefix << fieldBits);
    const own = arena.i32(segment, sWidth);
    const isAlike = own <= width * widthRatioMax && width <= own * widthRatioMax;
    return isAlike && arena.i32(segment, sSlots) === fullSlots ? segment : 0;
  }

  #reserveParts(count: number): void {
    if (count <= this.#parts.length) return;
    this.#parts = new Int32Array(2 * count);
    this.#owners = new Int32Array(2 * count);
  }

  /** Divides the range into `wanted` equal segments, assuming that hashes are uniform. */
  #cutEvenly(first: number, end: number, shift: number, wanted: number): void {
    const starts = this.#starts;
    const firstPart = first >>> shift;
    const count = ((end - 1) >>> shift) + 1 - firstPart;
    this.#reserveParts(count);
    const owners = this.#owners;
    starts.length = 0;
    starts.push(first);
    for (let part = 0; part < count; part++) {
      const owner = Math.floor((part * wanted) / count);
      if (owner === starts.length) starts.push((firstPart + part) << shift);
      owners[part] = owner;
    }
    starts.push(end);
  }

  /** Counts the records in each part of 2^shift prefixes. Returns the largest count. */
  #count(first: number, end: number, shift: number): number {
    const arena = this.#arena;
    const firstPart = first >>> shift;
    const count = ((end - 1) >>> shift) + 1 - firstPart;
    this.#reserveParts(count);
    const parts = this.#parts;
    parts.fill(0, 0, count);
    for (const segment of this.#sharers) {
      const words = arena.words(segment);
      const start = (arena.base(segment) >>> 2) + segmentHeadWords;
      for (let at = start; at < start + 2 * fullSlots; at += 2) {
        if (words[at + 1] !== 0) parts[(words[at] >>> (fieldBits + shift)) - firstPart]++;
      }
    }
    let most = 0;
    for (let part = 0; part < count; part++) most = Math.max(most, parts[part]);
    return most;
  }

  /** Divides the range into `wanted` segments with about the same number of records each. */
  #cut(first: number, end: number, shift: number, records: number, wanted: number): void {
    const parts = this.#parts;
    const owners = this.#owners;
    const starts = this.#starts;
    const firstPart = first >>> shift;
    starts.length = 0;
    starts.push(first);
    let left = records;
    let taken = 0;
    let segments = wanted;
    for (let part = 0; (firstPart + part) << shift < end; part++) {
      const more = parts[part];
      // A new segment is allowed to be full only if it consists of a single part. A full segment
      // with several parts might cover as large a range as the segment that it replaces, so the
      // split would make no progress.
      const isFull = taken + more >= recordsMax(fullSlots);
      const isEnough = segments > 1 && taken + more / 2 > left / segments;
      if (part > 0 && (isFull || isEnough)) {
        starts.push((firstPart + part) << shift);
        left -= taken;
        taken = 0;
        segments = Math.max(1, segments - 1);
      }
      owners[part] = starts.length - 1;
      taken += more;
    }
    starts.push(end);
  }

  /**
   * Builds the new segments in `#made` from the sharers' records. Returns false if a new segment
   * would run out of slots, or would be full while covering more than one part.
   */
  #fillMade(first: number, shift: number): boolean {
    const arena = this.#arena;
    const starts = this.#starts;
    const count = starts.length - 1;
    if (count * segmentWords > this.#made.length) this.#made = new Int32Array(count * segmentWords);
    const made = this.#made;
    const owners = this.#owners;
    const firstPart = first >>> shift;
    made.fill(0, 0, count * segmentWords);
    for (const segment of this.#sharers) {
      const words = arena.words(segment);
      const start = (arena.base(segment) >>> 2) + segmentHeadWords;
      for (let at = start; at < start + 2 * fullSlots; at += 2) {
        const record = words[at + 1];
        if (record === 0) continue;
        const hash = words[at];
        const head = owners[(hash >>> (fieldBits + shift)) - firstPart] * segmentWords;
        const from = head + segmentHeadWords;
        let slot = ((hash & fieldMask) * fullSlots) >>> fieldBits;
        while (made[from + 2 * slot + 1] !== 0) if (++slot === fullSlots) slot = 0;
        made[from + 2 * slot] = hash;
        made[from + 2 * slot + 1] = record;
        if (++made[head + sCount] >= fullSlots) return false;
      }
    }
    for (let i = 0; i < count; i++) {
      made[i * segmentWords + sFirst] = starts[i];
      made[i * segmentWords + sSlots] = fullSlots;
      made[i * segmentWords + sWidth] = starts[i + 1] - starts[i];
      const isFull = made[i * segmentWords] >= recordsMax(fullSlots);
      if (isFull && starts[i + 1] - starts[i] > 1 << shift) return false;
    }
    return true;
  }

  /** Replaces the sharers with the new segments, which start at the prefixes in `#starts`. */
  #replaceSharers(root: number): void {
    const arena = this.#arena;
    const starts = this.#starts;
    const sharers = this.#sharers;
    let bits = 0;
    for (const start of starts) bits |= start;
    // The lowest bit that is set in any start prefix determines the directory depth needed.
    const depth = depthMax - (31 - Math.clz32(bits & -bits));
    if (depth > arena.i32(root, rDepth)) this.#deepen(root, depth);
    for (const sharer of sharers) this.#countOdd(root, sharer, -1);
    const bytes = new Uint8Array(this.#made.buffer);
    for (let i = 0; i + 1 < starts.length; i++) {
      const segment = arena.alloc(segmentBytesMax);
      arena.copyIn(segment, 0, bytes, i * segmentBytesMax, (i + 1) * segmentBytesMax);
      this.put(root, segment);
    }
    for (const sharer of sharers) arena.free(sharer);
  }

  /** Enters a new segment in the directory. */
  put(root: number, segment: number): void {
    this.#setEntries(root, segment);
    this.#countOdd(root, segment, 1);
  }

  #countOdd(root: number, segment: number, by: number): void {
    const arena = this.#arena;
    const entry = arena.i32(segment, sFirst) >>> (depthMax - arena.i32(root, rDepth));
    if ((entry & 1) === 1) arena.setI32(root, rOdd, arena.i32(root, rOdd) + by);
  }

  /** Makes every directory entry in the segment's range refer to the segment. */
  #setEntries(root: number, segment: number): void {
    const arena = this.#arena;
    const depth = arena.i32(root, rDepth);
    if (depth === 0) {
      arena.setI32(root, rDirectory, segment);
      return;
    }
    const directory = arena.i32(root, rDirectory);
    const first = arena.i32(segment, sFirst) >>> (depthMax - depth);
    const end = first + entriesOfSegment(arena, root, segment);
    for (let entry = first; entry < end; entry++) arena.setI32(directory, entry, segment);
  }

  /** Expands the directory to 2^depth entries. */
  #deepen(root: number, depth: number): void {
    const arena = this.#arena;
    const had = arena.i32(root, rDepth);
    const old = arena.i32(root, rDirectory);
    const directory = arena.alloc(4 << depth);
    arena.willWrite(directory, 0, 4 << depth);
    const words = arena.words(directory);
    const base = arena.base(directory) >>> 2;
    const times = depth - had;
    const from = had === 0 ? 0 : arena.base(old) >>> 2;
    const oldWords = had === 0 ? words : arena.words(old);
    for (let entry = 0; entry < 1 << depth; entry++) {
      words[base + entry] = had === 0 ? old : oldWords[from + (entry >>> times)];
    }
    if (had > 0) arena.free(old);
    arena.setI32(root, rDepth, depth);
    arena.setI32(root, rDirectory, directory);
    arena.setI32(root, rOdd, 0);
  }

  // Shrinking.

  shrink(root: number, segment: number): void {
    const arena = this.#arena;
    const bytes = arena.i32(segment, sSlots) * 8 + 4 * segmentHeadWords;
    if (arena.i32(root, rDepth) > 0) this.#join(root, segment);
    else if (bytes > segmentBytesMin) {
      this.#rebuild(root, segment, stepFor(arena, Math.max(segmentBytesMin, bytes >>> 1)));
    }
  }

  /** Merges the segment with a neighbour, if the result has enough free slots. */
  #join(root: number, segment: number): void {
    const arena = this.#arena;
    const first = arena.i32(segment, sFirst);
    const width = arena.i32(segment, sWidth);
    const room = joinedMax - arena.i32(segment, sCount);
    let buddy = first === 0 ? 0 : segmentFor(arena, root, (first - 1) << fieldBits);
    if (buddy === 0 || arena.i32(buddy, sCount) > room) {
      buddy =
        first + width === prefixes ? 0 : segmentFor(arena, root, (first + width) << fieldBits);
    }
    if (buddy === 0 || arena.i32(buddy, sCount) > room) return;
    const start = Math.min(first, arena.i32(buddy, sFirst));
    const joined = this.create(segmentBytesMax, start, width + arena.i32(buddy, sWidth));
    this.#move(segment, joined);
    this.#move(buddy, joined);
    this.#countOdd(root, segment, -1);
    this.#countOdd(root, buddy, -1);
    this.put(root, joined);
    arena.free(segment);
    arena.free(buddy);
    while (arena.i32(root, rOdd) === 0 && arena.i32(root, rDepth) > 0) this.#halveDirectory(root);
  }

  #halveDirectory(root: number): void {
    const arena = this.#arena;
    const depth = arena.i32(root, rDepth) - 1;
    const old = arena.i32(root, rDirectory);
    let odd = 0;
    if (depth === 0) {
      arena.setI32(root, rDirectory, arena.i32(old, 0));
    } else {
      const directory = arena.alloc(4 << depth);
      let before = 0;
      for (let entry = 0; entry < 1 << depth; entry++) {
        const segment = arena.i32(old, 2 * entry);
        arena.setI32(directory, entry, segment);
        if ((entry & 1) === 1 && segment !== before) odd++;
        before = segment;
      }
      arena.setI32(root, rDirectory, directory);
    }
    arena.setI32(root, rDepth, depth);
    arena.setI32(root, rOdd, odd);
    arena.free(old);
  }
}
