/**
 * A hash table of records that grows and shrinks in small steps. It is used for the keyspace, large
 * hashes, large sets and the members of large sorted sets. A record is a block of memory that
 * starts with a key (record.ts).
 *
 * It uses extendible hashing, except that a segment may cover any range of hashes. A directory of
 * 2^depth entries, indexed by the highest bits of a hash, refers to segments; a segment appears at
 * every entry in its range. Each segment uses open addressing with linear probing. A slot holds
 * (hash, record), so slots can be moved without reading records. See table-layout.ts for the
 * layout.
 *
 *   hash:  | prefix: 20 bits, of which the highest index the directory | field: 12 bits |
 *   home slot = field * slots >> 12, which is monotonic in the field for any segment size
 *
 * (1) A search starts at the home slot and ends at the record or an empty slot. Deletion closes the
 *     gap that it leaves.
 * (2) The table is resized incrementally; see table-segments.ts. Only `reserve` and `trim` rebuild
 *     it at once, for commands that already take time in proportion to its size.
 * (3) The table owns its root, directory and segments. The caller owns the records.
 * (4) Sizes passed to the arena (the memory allocator) are computed with shifts. V8 represents
 *     `2 ** n` as a double, and would recompile the arena's functions for that type.
 *
 * `scan` visits records in (field, prefix) order. The field and the prefix are bits of the hash
 * (see above), which resizing does not affect, so a record that is present throughout the scan is
 * always visited. `sweep`, a variant for callers that remove records, uses (prefix, field) order.
 */
import { assert } from '../../common/base/assert.ts';
import type { Prng } from '../../common/base/prng.ts';
import type { Arena } from '../memory/arena.ts';
import { addToWord } from '../memory/counters.ts';
import { recordHasKey } from './record.ts';
import {
  directorySize,
  entriesOfSegment,
  homeSlot,
  recordsMax,
  segmentAt,
  segmentBytesMax,
  segmentBytesMin,
  segmentFor,
  slotsIn,
} from './table-layout.ts';
import { TableSegments } from './table-segments.ts';
import { TableWalk } from './table-walk.ts';

// These constants are repeated from table-layout.ts, because V8 treats an exported constant as a
// variable and loads it on every use.
const segmentHeadWords = 4;
const fieldBits = 12;
const fields = 1 << fieldBits;
const fieldMask = fields - 1;
const depthMax = 32 - fieldBits;
const prefixes = 1 << depthMax;
const rCount = 0;
const rDepth = 1;
const rDirectory = 2;
const rOdd = 3;
const sCount = 0;
const sFirst = 1;
const sSlots = 2;
const sWidth = 3;
const fullSlots = 1022;

const rootBytes = 16;
/**
 * In a table with several segments, one `scan` call covers this many values of the field (the low
 * 12 bits of a hash). These values correspond to about two slots of a standard-size segment.
 */
const scanFields = 8;
/** The number of slots that one `sweep` call covers. */
const sweptSlots = 16;
/** Records per segment when presizing, chosen so that a segment is unlikely to fill up. */
const recordsUsual = 750;
/** Minimum directory entries per segment when presizing. */
const reservedEntries = 16;
/** Presizing reserves at most 256 MiB, because it clears that memory in one step. */
const reservedSegmentsMax = 32_768;
/** `trim` rebuilds a table that takes more than this per record. A presized one takes 11 bytes. */
const trimmedRecordBytesMax = 14;

/**
 * Returns true if all segments of a table with this depth have the standard size. A search then
 * need not load the segment's slot count. At depth 0 the only segment may be smaller, and at the
 * maximum depth a segment may be larger.
 */
function isFullSize(depth: number): boolean {
  // One operation tests for both 0 and `depthMax`, for the reason given at `segmentFor`.
  return depth % depthMax !== 0;
}

/** Returns true if `Tables.scan` finds this hash before it reaches the cursor. */
export function precedesScan(hash: number, cursor: number): boolean {
  const ahead = (hash & fieldMask) - Math.floor(cursor / prefixes);
  return ahead < 0 || (ahead < scanFields && hash >>> fieldBits < cursor % prefixes);
}

/** The same for `Tables.scanSegment`. */
export function precedesSegment(hash: number, cursor: number): boolean {
  return hash >>> fieldBits < cursor;
}

export class Tables {
  /** The hash of the record that `random` chose. */
  randomHash = 0;
  readonly #arena: Arena;
  readonly #segments: TableSegments;
  readonly #walk: TableWalk;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#segments = new TableSegments(arena);
    this.#walk = new TableWalk(arena);
  }

  create(): number {
    return this.createFor(0);
  }

  /** Creates a table presized for `records` records, up to `reservedSegmentsMax` segments. */
  createFor(records: number): number {
    const arena = this.#arena;
    const made = this.#segments;
    if (recordsMax(fullSlots) >= records) {
      let bytes = segmentBytesMin;
      while (recordsMax(slotsIn(bytes)) < records) bytes = made.larger(bytes);
      return this.#newRoot(0, made.create(bytes, 0, prefixes), 0);
    }
    const segments = Math.ceil(Math.min(records / recordsUsual, reservedSegmentsMax));
    const depth = 32 - Math.clz32(segments * reservedEntries - 1);
    const directory = arena.alloc(4 << depth);
    const root = this.#newRoot(depth, directory, 0);
    const unitShift = depthMax - depth;
    for (let i = 0; i < segments; i++) {
      const first = Math.floor((i * (1 << depth)) / segments) << unitShift;
      const end = Math.floor(((i + 1) * (1 << depth)) / segments) << unitShift;
      made.put(root, made.create(segmentBytesMax, first, end - first));
    }
    return root;
  }

  /**
   * Prepares for up to `added` insertions. Returns true if it has enlarged the table, in which case
   * the caller must call `trim` if it inserts fewer records and keeps the table.
   */
  reserve(root: number, added: number): boolean {
    const count = this.count(root);
    if (added <= count || count >= reservedSegmentsMax * recordsUsual) return false;
    if (!this.canReserve(count + added)) return false;
    this.#rebuild(root, count + added);
    return true;
  }

  /** Returns false if memory is too scarce to size a table for records that might never come. */
  canReserve(records: number): boolean {
    // `trim` needs a second table.
    return this.#arena.headroom.has(2 * trimmedRecordBytesMax * records);
  }

  /** Shrinks a table that was presized for many more records than it received. */
  trim(root: number): void {
    const count = this.count(root);
    const isSparse = this.bytesUsed(root) > 2 * segmentBytesMin + trimmedRecordBytesMax * count;
    if (isSparse) this.#rebuild(root, count);
  }

  /** Returns a new table of the records that `copyRecord` returns, which must keep their keys. */
  copy(root: number, copyRecord: (record: number) => number): number {
    const copied = this.createFor(this.count(root));
    const walk = this.#walk;
    walk.begin(root);
    for (let record = walk.next(); record !== 0; record = walk.next()) {
      this.insert(copied, walk.hash, copyRecord(record));
    }
    return copied;
  }

  #rebuild(root: number, records: number): void {
    const arena = this.#arena;
    const other = this.createFor(records);
    const size = directorySize(arena, root);
    for (let entry = 0; entry < size;) {
      const segment = segmentAt(arena, root, entry);
      const words = arena.words(segment);
      const first = (arena.base(segment) >>> 2) + segmentHeadWords;
      const end = first + 2 * arena.i32(segment, sSlots);
      for (let at = first; at < end; at += 2) {
        if (words[at + 1] !== 0) this.insert(other, words[at], words[at + 1]);
      }
      entry += entriesOfSegment(arena, root, segment);
    }
    // The roots exchange their contents, so that the owner's reference stays valid.
    for (let word = 0; word < rootBytes >>> 2; word++) {
      const old = arena.i32(root, word);
      arena.setI32(root, word, arena.i32(other, word));
      arena.setI32(other, word, old);
    }
    this.free(other);
  }

  #newRoot(depth: number, directory: number, odd: number): number {
    const arena = this.#arena;
    const root = arena.alloc(rootBytes);
    arena.setI32(root, rCount, 0);
    arena.setI32(root, rDepth, depth);
    arena.setI32(root, rDirectory, directory);
    arena.setI32(root, rOdd, odd);
    return root;
  }

  /** Returns the number of records in the table. */
  count(root: number): number {
    return this.#arena.i32(root, rCount);
  }

  /** Returns the record with this key, or 0 if there is none. */
  find(root: number, hash: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    const depth = arena.i32(root, rDepth);
    const segment = segmentFor(arena, root, hash);
    const words = arena.words(segment);
    const base = arena.base(segment) >>> 2;
    const slots = isFullSize(depth) ? fullSlots : words[base + sSlots];
    let slot = ((hash & fieldMask) * slots) >>> fieldBits;
    for (;;) {
      const at = base + segmentHeadWords + (slot << 1);
      const ref = words[at + 1];
      if (ref === 0) return 0;
      if (words[at] === hash && recordHasKey(arena, ref, bytes, start, end)) return ref;
      if (++slot === slots) slot = 0;
    }
  }

  /**
   * Returns the first record with this hash, or 0, without reading any record. That record is very
   * likely the one that `find` will return. The CPU can overlap the memory loads of consecutive
   * `candidate` calls, which it cannot do for `find`.
   */
  candidate(root: number, hash: number): number {
    const arena = this.#arena;
    const depth = arena.i32(root, rDepth);
    const segment = segmentFor(arena, root, hash);
    const words = arena.words(segment);
    const base = arena.base(segment) >>> 2;
    const slots = isFullSize(depth) ? fullSlots : words[base + sSlots];
    let slot = ((hash & fieldMask) * slots) >>> fieldBits;
    for (;;) {
      const at = base + segmentHeadWords + (slot << 1);
      const ref = words[at + 1];
      if (ref === 0 || words[at] === hash) return ref;
      if (++slot === slots) slot = 0;
    }
  }

  /**
   * Returns the address of this hash's home slot, in the form that `Arena.loadAll` needs to
   * prefetch it. The result is not a valid block reference.
   */
  home(root: number, hash: number): number {
    const arena = this.#arena;
    const segment = this.segmentFor(root, hash);
    const slots = isFullSize(arena.i32(root, rDepth)) ? fullSlots : arena.i32(segment, sSlots);
    return arena.placeIn(segment, 4 * segmentHeadWords + (homeSlot(hash, slots) << 3));
  }

  /** Adds a record whose key is not in the table. */
  insert(root: number, hash: number, record: number): void {
    let segment = this.segmentFor(root, hash);
    while (!this.#place(segment, hash, record)) {
      this.#segments.makeRoom(root, segment);
      segment = this.segmentFor(root, hash);
    }
    addToWord(this.#arena, root, rCount, 1);
  }

  /** Replaces `old` with `record`, which has the same key. */
  replace(root: number, hash: number, old: number, record: number): void {
    const segment = this.segmentFor(root, hash);
    const slot = this.#slotOf(segment, hash, old);
    assert(slot >= 0, 'table: only a record of the table is replaced');
    this.#arena.setI32(segment, segmentHeadWords + (slot << 1) + 1, record);
  }

  /** Removes the record without freeing it. Returns false if it is not in the table. */
  remove(root: number, hash: number, record: number): boolean {
    const arena = this.#arena;
    const segment = this.segmentFor(root, hash);
    const slot = this.#slotOf(segment, hash, record);
    if (slot < 0) return false;
    this.#closeGap(segment, slot);
    const left = addToWord(arena, segment, sCount, -1);
    addToWord(arena, root, rCount, -1);
    // Shrink a segment that is less than about a third full. A full-size one must wait until a
    // neighbour has room, so it does not try after every removal.
    const slots = arena.i32(segment, sSlots);
    const isDue = (left & 7) === 0 || slots < fullSlots;
    if (isDue && left < (5 * slots) >>> 4) this.#segments.shrink(root, segment);
    return true;
  }

  /** Returns a uniformly random record, or 0 if the table is empty. Sets `randomHash`. */
  random(root: number, prng: Prng): number {
    const arena = this.#arena;
    if (arena.i32(root, rCount) === 0) return 0;
    const depth = arena.i32(root, rDepth);
    const directory = arena.i32(root, rDirectory);
    for (;;) {
      const segment = depth === 0 ? directory : this.#randomSegment(directory, depth, prng);
      const words = arena.words(segment);
      const base = arena.base(segment) >>> 2;
      // Scaling a 32-bit random number favours some slots slightly. There are so few slots compared
      // with 2^32 that this bias is below one in a million.
      const slot = Math.floor((prng.next32() * words[base + sSlots]) / 2 ** 32);
      const at = base + segmentHeadWords + (slot << 1);
      if (words[at + 1] === 0) continue;
      this.randomHash = words[at];
      return words[at + 1];
    }
  }

  /**
   * Runs one step of a scan from `cursor` (0 to start), and appends the records that it finds to
   * `found`. Returns the next cursor, or 0 at the end. Returned cursors are below 2^32, but any
   * number is accepted.
   */
  scan(root: number, cursor: number, found: number[]): number {
    const arena = this.#arena;
    const field = Math.floor(cursor / prefixes) % fields;
    const prefix = cursor % prefixes;
    const depth = arena.i32(root, rDepth);
    if (depth === 0) {
      const segment = arena.i32(root, rDirectory);
      const slots = arena.i32(segment, sSlots);
      const step = Math.max(scanFields, fields >>> (31 - Math.clz32(slots)));
      this.#collect(segment, field, field + step, found);
      return field + step >= fields ? 0 : (field + step) * prefixes;
    }
    const segment = this.#entry(root, prefix >>> (depthMax - depth));
    this.#collect(segment, field, field + scanFields, found);
    const next = arena.i32(segment, sFirst) + arena.i32(segment, sWidth);
    if (next < prefixes) return field * prefixes + next;
    return field + scanFields >= fields ? 0 : (field + scanFields) * prefixes;
  }

  /**
   * Like `scan`, for callers that remove the records they find. It goes segment by segment, from
   * the last slot to the first, so that a removal rarely has to shift later records back. If the
   * table changes between steps, records may be repeated or missed.
   */
  sweep(root: number, cursor: number, found: number[]): number {
    const arena = this.#arena;
    const prefix = Math.floor(cursor / fields) % prefixes;
    const end = cursor % fields === 0 ? fields : cursor % fields;
    const segment = segmentFor(arena, root, prefix << fieldBits);
    const step = Math.ceil((sweptSlots * fields) / arena.i32(segment, sSlots));
    const from = Math.max(0, end - step);
    const had = found.length;
    this.#collect(segment, from, end, found);
    for (let i = had, j = found.length - 1; i < j; i++, j--) {
      [found[i], found[j]] = [found[j], found[i]];
    }
    if (from > 0) return prefix * fields + from;
    const next = arena.i32(segment, sFirst) + arena.i32(segment, sWidth);
    return next === prefixes ? 0 : next * fields;
  }

  /**
   * Like `scan`, but a whole segment at a time, which is several times as fast. The cursor is a
   * prefix. If the table has changed, the segment may begin before it.
   */
  scanSegment(root: number, cursor: number, found: number[]): number {
    const shift = depthMax - this.#arena.i32(root, rDepth);
    const segment = this.segmentFor(root, cursor << fieldBits);
    const first = this.#arena.i32(segment, sFirst) >>> shift;
    return (this.recordsOfSegment(root, first, found) << shift) % prefixes;
  }

  /** Returns the number of directory entries. Several entries may refer to the same segment. */
  directorySize(root: number): number {
    return 2 ** this.#arena.i32(root, rDepth);
  }

  /**
   * Appends all records of the segment at directory entry `entry` to `found`, and returns the
   * directory entry of the next segment. It is meant for full traversals that do not modify the
   * table.
   */
  recordsOfSegment(root: number, entry: number, found: number[]): number {
    const arena = this.#arena;
    const depth = arena.i32(root, rDepth);
    const segment = depth === 0 ? arena.i32(root, rDirectory) : this.#entry(root, entry);
    const words = arena.words(segment);
    const first = (arena.base(segment) >>> 2) + segmentHeadWords + 1;
    const end = first + 2 * arena.i32(segment, sSlots);
    for (let at = first; at < end; at += 2) if (words[at] !== 0) found.push(words[at]);
    return entry + entriesOfSegment(arena, root, segment);
  }

  /** Frees the root, directory and segments, but not the records. */
  free(root: number): void {
    const arena = this.#arena;
    const size = directorySize(arena, root);
    for (let entry = 0; entry < size;) {
      const segment = segmentAt(arena, root, entry);
      entry += entriesOfSegment(arena, root, segment);
      arena.free(segment);
    }
    if (size > 1) arena.free(arena.i32(root, rDirectory));
    arena.free(root);
  }

  /**
   * Frees the table incrementally, one segment per call. Appends the records of the segment at
   * directory entry `entry` (0 to start) to `found`, and frees the segment. Returns the next entry,
   * or -1 when the whole table has been freed. The table must not be used between the calls.
   */
  takeSegment(root: number, entry: number, found: number[]): number {
    const arena = this.#arena;
    const depth = arena.i32(root, rDepth);
    const next = this.recordsOfSegment(root, entry, found);
    arena.free(depth === 0 ? arena.i32(root, rDirectory) : this.#entry(root, entry));
    if (next < 2 ** depth) return next;
    if (depth > 0) arena.free(arena.i32(root, rDirectory));
    arena.free(root);
    return -1;
  }

  /** Returns the number of bytes allocated for the root, the directory and the segments. */
  bytesUsed(root: number): number {
    const arena = this.#arena;
    const depth = arena.i32(root, rDepth);
    const directory = arena.i32(root, rDirectory);
    let bytes = arena.sizeOf(root) + (depth === 0 ? 0 : arena.sizeOf(directory));
    for (let entry = 0; entry < 2 ** depth;) {
      const segment = depth === 0 ? directory : this.#entry(root, entry);
      entry += entriesOfSegment(arena, root, segment);
      bytes += arena.sizeOf(segment);
    }
    return bytes;
  }

  // Segments.

  /**
   * Returns the segment that covers this hash. Callers prefetch it, because a write updates the
   * record count in the segment's header.
   */
  segmentFor(root: number, hash: number): number {
    return segmentFor(this.#arena, root, hash);
  }

  /**
   * A segment may have several directory entries. Only its first entry is accepted, so that all
   * segments are equally likely.
   */
  #randomSegment(directory: number, depth: number, prng: Prng): number {
    const words = this.#arena.words(directory);
    const base = this.#arena.base(directory) >>> 2;
    const mask = (1 << depth) - 1;
    for (;;) {
      const bits = prng.next32() | 0;
      for (let shift = 32 - depth; shift >= 0; shift -= depth) {
        const at = base + ((bits >> shift) & mask);
        if (at === base || words[at - 1] !== words[at]) return words[at];
      }
    }
  }

  #entry(root: number, entry: number): number {
    return this.#arena.i32(this.#arena.i32(root, rDirectory), entry);
  }

  /** Returns false if the segment is full. */
  #place(segment: number, hash: number, record: number): boolean {
    const arena = this.#arena;
    const words = arena.words(segment);
    const base = arena.base(segment) >>> 2;
    const slots = words[base + sSlots];
    if (words[base + sCount] >= recordsMax(slots)) return false;
    let slot = ((hash & fieldMask) * slots) >>> fieldBits;
    while (words[base + segmentHeadWords + (slot << 1) + 1] !== 0) if (++slot === slots) slot = 0;
    const word = segmentHeadWords + (slot << 1);
    arena.willWrite(segment, word << 2, 8);
    words[base + word] = hash;
    words[base + word + 1] = record;
    arena.willWrite(segment, sCount << 2, 4);
    words[base + sCount]++;
    return true;
  }

  #slotOf(segment: number, hash: number, record: number): number {
    const words = this.#arena.words(segment);
    const base = this.#arena.base(segment) >>> 2;
    const slots = words[base + sSlots];
    let slot = ((hash & fieldMask) * slots) >>> fieldBits;
    for (;;) {
      const found = words[base + segmentHeadWords + (slot << 1) + 1];
      if (found === record) return slot;
      if (found === 0) return -1;
      if (++slot === slots) slot = 0;
    }
  }

  /** Empties the slot, and shifts back the following records that would become unreachable. */
  #closeGap(segment: number, slot: number): void {
    const arena = this.#arena;
    const words = arena.words(segment);
    const base = (arena.base(segment) >>> 2) + segmentHeadWords;
    const slots = arena.i32(segment, sSlots);
    let gap = slot;
    for (let next = slot; ;) {
      if (++next === slots) next = 0;
      const record = words[base + (next << 1) + 1];
      if (record === 0) break;
      const hash = words[base + (next << 1)];
      const home = ((hash & fieldMask) * slots) >>> fieldBits;
      const reachable = gap <= next ? gap < home && home <= next : gap < home || home <= next;
      if (reachable) continue;
      arena.willWrite(segment, (segmentHeadWords + (gap << 1)) << 2, 8);
      words[base + (gap << 1)] = hash;
      words[base + (gap << 1) + 1] = record;
      gap = next;
    }
    arena.setI32(segment, segmentHeadWords + (gap << 1) + 1, 0);
  }

  #collect(segment: number, fromField: number, toField: number, found: number[]): void {
    const arena = this.#arena;
    const slots = arena.i32(segment, sSlots);
    const slot = (fromField * slots) >>> fieldBits;
    const last = ((Math.min(toField, fields) - 1) * slots) >>> fieldBits;
    for (let passed = slot; passed < slot + slots; passed++) {
      const at = segmentHeadWords + ((passed % slots) << 1);
      const record = arena.i32(segment, at + 1);
      if (record === 0) {
        if (passed >= last) return;
        continue;
      }
      const field = arena.i32(segment, at) & fieldMask;
      if (field >= fromField && field < toField) found.push(record);
    }
  }
}

/**
 * Returns the number of records to reserve for a union of collections with these sizes. Many inputs
 * often overlap, so it is at most a small multiple of the largest size.
 */
export function unionRecords(sizes: readonly number[]): number {
  const total = sizes.reduce((sum, size) => sum + size, 0);
  return Math.min(total, 4 * sizes.reduce((largest, size) => Math.max(largest, size), 0));
}
