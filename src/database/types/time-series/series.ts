/**
 * Reads, inserts and deletes the samples of time series. Samples are stored in chunks, which are
 * listed in order of time in an array called the directory. A series is identified by its root, the
 * block of memory that holds its settings and refers to its directory.
 *
 * Appending a sample takes constant time. So does replacing the last sample's value, unless its
 * chunk is nearly full. Other changes re-encode the affected chunks. However, a deletion re-encodes
 * only the first and the last chunk of its range, and frees the chunks in between without decoding
 * them.
 *
 * (1) Samples are hidden as soon as they fall outside the retention period (`oldestVisible`). Their
 *     memory is freed later, in whole chunks, when a new chunk is started.
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import { decodeChunk } from './chunk-decoder.ts';
import { ChunkEncoder } from './chunk-encoder.ts';
import { chunkAt, chunkWords, rootDoubles, rootWords } from './layout.ts';
import { type Sample, Samples } from './samples.ts';
import { highOf, later, lowOf, minus, type Time, timeAt } from './time.ts';

/** Both bounds are inclusive. */
export interface TimeRange {
  readonly from: Time;
  readonly to: Time;
}

export interface Scan extends TimeRange {
  readonly isReverse?: boolean;
}

/**
 * Returns the value to keep when a timestamp is written again, or undefined to reject the write.
 */
export type Resolver = (old: number, value: number) => number | undefined;

const firstSlots = 4;

export class Series {
  readonly arena: Arena;
  readonly #encoder: ChunkEncoder;
  readonly #edited = new Samples();
  readonly #scanned = new Samples();

  constructor(arena: Arena) {
    this.arena = arena;
    this.#encoder = new ChunkEncoder(arena);
  }

  chunkCount(root: number): number {
    return this.arena.i32(root, rootWords.chunks);
  }

  isEmpty(root: number): boolean {
    return this.chunkCount(root) === 0;
  }

  /** Returns 0 for an empty series, as does `lastValue`. */
  lastTime(root: number): Time {
    return this.isEmpty(root) ? 0 : timeAt(this.arena, this.#lastChunk(root), chunkWords.lastTime);
  }

  lastValue(root: number): number {
    if (this.isEmpty(root)) return 0;
    return this.arena.f64(this.#lastChunk(root), chunkWords.lastValue >> 1);
  }

  last(root: number): Sample | undefined {
    if (this.isEmpty(root)) return undefined;
    return { time: this.lastTime(root), value: this.lastValue(root) };
  }

  /** The earliest timestamp within the retention period. */
  oldestVisible(root: number): Time {
    const retention = timeAt(this.arena, root, rootWords.retention);
    return retention === 0 ? 0 : later(0, minus(this.lastTime(root), retention));
  }

  /** The number of samples within the retention period, and the timestamp of the first one. */
  visible(root: number): { readonly count: number; readonly firstTime: Time } {
    const { arena } = this;
    let count = arena.f64(root, rootDoubles.samples);
    if (count === 0) return { count, firstTime: 0 };
    const oldest = this.oldestVisible(root);
    const index = this.chunkIndexOf(root, oldest);
    for (let i = 0; i < index; i++) count -= arena.i32(chunkAt(arena, root, i), chunkWords.count);
    const firstTime = timeAt(arena, chunkAt(arena, root, index), chunkWords.firstTime);
    if (firstTime >= oldest) return { count, firstTime };
    const samples = this.decode(root, index, this.#scanned);
    const hidden = samples.countBefore(oldest);
    return { count: count - hidden, firstTime: samples.time(hidden) };
  }

  /**
   * Returns the index of the first chunk that ends at or after `time`. If there is no such chunk,
   * returns the number of chunks.
   */
  chunkIndexOf(root: number, time: Time): number {
    const { arena } = this;
    let low = 0;
    for (let high = this.chunkCount(root); low < high;) {
      const middle = (low + high) >>> 1;
      if (timeAt(arena, chunkAt(arena, root, middle), chunkWords.lastTime) < time) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  decode(root: number, index: number, out: Samples): Samples {
    const { arena } = this;
    const chunk = chunkAt(arena, root, index);
    decodeChunk(arena.words(chunk), arena.base(chunk) >>> 2, out);
    return out;
  }

  /**
   * Calls `visit` with the samples in a range, in one batch per chunk, and stops if `visit` returns
   * false. `visit` may modify the batch, but must not change the series or start another scan. The
   * scan includes samples that are outside the retention period.
   */
  scan(root: number, { from, isReverse, to }: Scan, visit: (batch: Samples) => boolean): void {
    const first = this.chunkIndexOf(root, from);
    const end = this.#chunksThrough(root, to);
    for (let i = first; i < end; i++) {
      const batch = this.decode(root, isReverse ? first + end - 1 - i : i, this.#scanned);
      batch.count = batch.countThrough(to);
      batch.remove(0, batch.countBefore(from));
      if (isReverse) batch.reverse();
      if (batch.count > 0 && !visit(batch)) break;
    }
    this.#scanned.clear();
  }

  /**
   * The fast path for adding a sample. It applies if the sample is later than all others and fits
   * in the last chunk, and the series has neither a compaction rule nor an IGNORE setting. If the
   * fast path does not apply, returns false and changes nothing.
   *
   * @hot bench/time-series.ts
   */
  appendPlainly(root: number, time: number, value: number): boolean {
    const { arena } = this;
    const words = arena.words(root);
    const at = arena.base(root) >>> 2;
    const chunks = words[at + rootWords.chunks];
    const ignoredAt = at + rootWords.ignoredTime;
    const extras = words[at + rootWords.rules] | words[ignoredAt] | words[ignoredAt + 1];
    if (chunks === 0 || extras !== 0) return false;
    const slot = words[at + rootWords.firstSlot] + chunks - 1;
    const chunk = arena.i32(words[at + rootWords.directory], slot);
    if (!this.#encoder.append(chunk, lowOf(time), highOf(time), value)) return false;
    this.#count(root, 1);
    return true;
  }

  /** Appends a sample that is later than all others. */
  append(root: number, time: Time, value: number): void {
    const low = lowOf(time);
    const high = highOf(time);
    if (this.#appendToLast(root, low, high, value)) return;
    this.#dropExpired(root);
    this.#startChunk(root, this.arena.i32(root, rootWords.chunkBytes));
    this.#appendToLast(root, low, high, value);
  }

  /** Appends samples that are later than all others, in new chunks of `size` bytes. */
  appendChunk(root: number, samples: Samples, size: number): void {
    this.#splice(root, this.chunkCount(root), 0, this.#encode(root, samples, size));
    this.#count(root, samples.count);
  }

  /**
   * Inserts or updates a sample. If the timestamp already exists, `resolve` chooses the value.
   * Returns false if `resolve` rejects the write.
   */
  upsert(root: number, { time, value }: Sample, resolve: Resolver): boolean {
    const lastTime = this.lastTime(root);
    if (time > lastTime || this.isEmpty(root)) {
      this.append(root, time, value);
      return true;
    }
    if (time === lastTime) {
      const kept = resolve(this.lastValue(root), value);
      if (kept === undefined) return false;
      if (this.#encoder.replaceLast(this.#lastChunk(root), kept)) return true;
    }
    const index = this.chunkIndexOf(root, time);
    const samples = this.decode(root, index, this.#edited);
    const at = samples.countBefore(time);
    if (samples.time(at) === time) {
      const kept = resolve(samples.values[at], value);
      if (kept === undefined) return false;
      samples.values[at] = kept;
    } else {
      samples.insert(at, time, value);
    }
    this.#rewrite(root, index, samples);
    return true;
  }

  /** Deletes the samples in a range and returns how many were deleted. */
  delete(root: number, { from, to }: TimeRange): number {
    if (from > to) return 0;
    const { arena } = this;
    const before = arena.f64(root, rootDoubles.samples);
    const first = this.chunkIndexOf(root, from);
    const last = this.#chunksThrough(root, to) - 1;
    // Work from the last chunk to the first, so that the indexes of the chunks still to be
    // processed stay valid.
    if (last > first) this.#deleteIn(root, last, { from, to });
    if (last > first + 1) this.#drop(root, first + 1, last - first - 1);
    if (last >= first) this.#deleteIn(root, first, { from, to });
    return before - arena.f64(root, rootDoubles.samples);
  }

  #deleteIn(root: number, index: number, { from, to }: TimeRange): void {
    const samples = this.decode(root, index, this.#edited);
    const { count } = samples;
    samples.remove(samples.countBefore(from), samples.countThrough(to));
    if (samples.count < count) this.#rewrite(root, index, samples);
  }

  /** The number of chunks that start at or before `time`. */
  #chunksThrough(root: number, time: Time): number {
    const { arena } = this;
    const index = this.chunkIndexOf(root, time);
    if (index === this.chunkCount(root)) return index;
    const firstTime = timeAt(arena, chunkAt(arena, root, index), chunkWords.firstTime);
    return firstTime <= time ? index + 1 : index;
  }

  #lastChunk(root: number): number {
    return chunkAt(this.arena, root, this.chunkCount(root) - 1);
  }

  #appendToLast(root: number, low: number, high: number, value: number): boolean {
    const { arena } = this;
    const chunks = this.chunkCount(root);
    if (chunks === 0) return false;
    const directory = arena.i32(root, rootWords.directory);
    const slot = arena.i32(root, rootWords.firstSlot) + chunks - 1;
    const old = arena.i32(directory, slot);
    const chunk = this.#encoder.reserve(old);
    if (chunk !== old) arena.setI32(directory, slot, chunk);
    if (!this.#encoder.append(chunk, low, high, value)) return false;
    this.#count(root, 1);
    return true;
  }

  #startChunk(root: number, size: number): void {
    const chunk = this.#encoder.create(size, this.arena.i32(root, rootWords.isCompressed) !== 0);
    this.#splice(root, this.chunkCount(root), 0, [chunk]);
  }

  #dropExpired(root: number): void {
    const oldest = this.oldestVisible(root);
    if (oldest > 0) this.#drop(root, 0, this.chunkIndexOf(root, oldest));
  }

  #drop(root: number, index: number, count: number): void {
    const { arena } = this;
    for (let i = index; i < index + count; i++) this.#freeChunk(root, chunkAt(arena, root, i));
    this.#splice(root, index, count, []);
  }

  #freeChunk(root: number, chunk: number): void {
    this.#count(root, -this.arena.i32(chunk, chunkWords.count));
    this.arena.free(chunk);
  }

  #count(root: number, more: number): void {
    const { arena } = this;
    arena.setF64(root, rootDoubles.samples, arena.f64(root, rootDoubles.samples) + more);
  }

  #rewrite(root: number, index: number, samples: Samples): void {
    const old = chunkAt(this.arena, root, index);
    const chunks = this.#encode(root, samples, this.arena.i32(old, chunkWords.size));
    this.#freeChunk(root, old);
    this.#splice(root, index, 1, chunks);
    this.#count(root, samples.count);
    samples.clear();
  }

  /**
   * Encodes samples into new chunks. If the samples do not fit in one chunk, they are split into
   * two halves, which leaves room for further insertions.
   */
  #encode(root: number, { count, halves, values }: Samples, size: number): number[] {
    const encoder = this.#encoder;
    const isCompressed = this.arena.i32(root, rootWords.isCompressed) !== 0;
    const encodeRange = (from: number, to: number): number[] => {
      let chunk = encoder.create(size, isCompressed);
      for (let i = from; i < to; i++) {
        chunk = encoder.reserve(chunk);
        if (encoder.append(chunk, halves[2 * i], halves[2 * i + 1], values[i])) continue;
        this.arena.free(chunk);
        const middle = (from + to) >>> 1;
        return [...encodeRange(from, middle), ...encodeRange(middle, to)];
      }
      return [chunk];
    };
    return count === 0 ? [] : encodeRange(0, count);
  }

  /**
   * Replaces directory entries like `Array.splice`: removes `removed` entries at `index`, and
   * inserts the chunks in `added`.
   */
  #splice(root: number, index: number, removed: number, added: readonly number[]): void {
    const { arena } = this;
    const count = this.chunkCount(root);
    const total = count - removed + added.length;
    if (index === 0 && added.length === 0) {
      arena.setI32(root, rootWords.firstSlot, arena.i32(root, rootWords.firstSlot) + removed);
    } else {
      if (arena.i32(root, rootWords.firstSlot) + total > arena.i32(root, rootWords.slots)) {
        this.#moveDirectory(root, Math.max(firstSlots, 2 * total));
      }
      const directory = arena.i32(root, rootWords.directory);
      const slot = arena.i32(root, rootWords.firstSlot) + index;
      const movedBytes = 4 * (count - index - removed);
      arena.move(directory, 4 * (slot + added.length), 4 * (slot + removed), movedBytes);
      for (const [i, chunk] of added.entries()) arena.setI32(directory, slot + i, chunk);
    }
    arena.setI32(root, rootWords.chunks, total);
  }

  #moveDirectory(root: number, slots: number): void {
    const { arena } = this;
    const old = arena.i32(root, rootWords.directory);
    const directory = arena.alloc(4 * slots);
    if (old !== 0) {
      const at = 4 * arena.i32(root, rootWords.firstSlot);
      arena.copyBlock(old, at, directory, 0, 4 * this.chunkCount(root));
      arena.free(old);
    }
    arena.setI32(root, rootWords.directory, directory);
    arena.setI32(root, rootWords.firstSlot, 0);
    arena.setI32(root, rootWords.slots, slots);
  }
}
