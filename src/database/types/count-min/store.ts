/**
 * A count-min sketch (Cormode and Muthukrishnan, 2005). It is stored as a root block, which holds
 * the dimensions and the total count, and one byte array. The array, called a part
 * (probabilistic/layout.ts), holds `depth` rows of `width` counters of 1, 2, 4 or 8 bytes. Row i
 * hashes an item with seed i.
 *
 * (1) A 4-byte counter saturates, as in Redis 8.8. Any other change that would take a counter or
 *     the total out of range changes nothing, as in Redis 8.12.
 */
import { bigintOf, hiOfBigint, loOfBigint } from '../../../common/base/number.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { View } from '../../../storage/memory/view.ts';
import type { Args } from '../../engine/args.ts';
import { firstPart, PartCursor } from '../probabilistic/layout.ts';
import { murmur32 } from '../probabilistic/murmur32.ts';
import { PartStore } from '../probabilistic/store.ts';

/**
 * The positions of the fields in the root block, counted in doubles. The total of all increments
 * has 64 bits and is stored as two int32 halves. `extraBytes` is the size of a counter minus 4.
 */
export const countMinFields = {
  width: 1,
  depth: 2,
  totalLo: 3,
  totalHi: 4,
  extraBytes: 5,
} as const;
export const usualCellBytes = 4;
export const cellSizes = [1, 2, 4, 8];
export const counterMax = 0xffff_ffff;

const int64Max = 2n ** 63n - 1n;

export function cellBytes(view: View, root: number): number {
  return usualCellBytes + view.f64(root, countMinFields.extraBytes);
}

/** Reads and writes counters of any size. */
class Cells {
  readonly max: bigint;
  readonly #size: number;
  readonly #part: PartCursor;

  constructor(arena: Arena, root: number) {
    this.#size = cellBytes(arena, root);
    this.max = this.#size === 8 ? int64Max : 2n ** BigInt(8 * this.#size) - 1n;
    this.#part = new PartCursor(arena).open(root, firstPart);
  }

  get(cell: number): bigint {
    let value = 0n;
    for (let i = this.#size - 1; i >= 0; i--) {
      value = (value << 8n) | BigInt(this.#part.u8(cell * this.#size + i));
    }
    return value;
  }

  set(cell: number, value: bigint): void {
    for (let i = 0; i < this.#size; i++) {
      this.#part.setU8(cell * this.#size + i, Number((value >> BigInt(8 * i)) & 0xffn));
    }
  }
}

export class CountMinStore extends PartStore {
  total(root: number): bigint {
    const { arena } = this;
    return bigintOf(
      arena.f64(root, countMinFields.totalLo),
      arena.f64(root, countMinFields.totalHi),
    );
  }

  /** Adds an int64, given as its low and high 32 bits, to the total. */
  addToTotal(root: number, lo: number, hi: number): void {
    const { arena } = this;
    const sum = (arena.f64(root, countMinFields.totalLo) >>> 0) + (lo >>> 0);
    const carry = sum > counterMax ? 1 : 0;
    arena.setF64(root, countMinFields.totalLo, sum | 0);
    arena.setF64(
      root,
      countMinFields.totalHi,
      (arena.f64(root, countMinFields.totalHi) + hi + carry) | 0,
    );
  }

  /**
   * Adds `increment`, which may be 0, to the count of the item in argument `index`. Returns the
   * item's estimated count. The counters must have 4 bytes.
   */
  count(root: number, args: Args, index: number, increment: number): number {
    const counters = this.cursor.open(root, firstPart);
    const width = this.arena.f64(root, countMinFields.width);
    const depth = this.arena.f64(root, countMinFields.depth);
    let least = counterMax;
    for (let row = 0; row < depth; row++) {
      const word =
        row * width + (murmur32(args.bytes, args.start(index), args.end(index), row) % width);
      const count = Math.min((counters.i32(word) >>> 0) + increment, counterMax);
      if (increment > 0) counters.setI32(word, count);
      least = Math.min(least, count);
    }
    return least;
  }

  /**
   * Like `count`, for counters of any size and an increment of either sign. Also updates the total.
   * Returns undefined if the change is out of range; see (1).
   */
  change(root: number, args: Args, index: number, increment: bigint): bigint | undefined {
    const { arena } = this;
    const cells = new Cells(arena, root);
    const width = arena.f64(root, countMinFields.width);
    const places = Array.from(
      { length: arena.f64(root, countMinFields.depth) },
      (_, row) =>
        row * width + (murmur32(args.bytes, args.start(index), args.end(index), row) % width),
    );
    const counts = places.map((cell) => cells.get(cell) + increment);
    if (increment !== 0n) {
      const total = this.total(root) + increment;
      if (total < 0n || total > int64Max) return undefined;
      if (counts.some((count) => count < 0n || count > cells.max)) return undefined;
      for (const [row, cell] of places.entries()) cells.set(cell, counts[row]);
      this.#setTotal(root, total);
    }
    return counts.sort((a, b) => Number(a - b))[0];
  }

  #setTotal(root: number, total: bigint): void {
    this.arena.setF64(root, countMinFields.totalLo, loOfBigint(total));
    this.arena.setF64(root, countMinFields.totalHi, hiOfBigint(total));
  }

  /**
   * Sets the sketch to the weighted sum of sketches with the same dimensions. `weights` maps
   * the root of each source to its weight, and may include `root` itself. Returns false, with
   * nothing changed, if a counter or the total would be out of range.
   */
  merge(root: number, weights: ReadonlyMap<number, bigint>): boolean {
    const { arena } = this;
    let total = 0n;
    let magnitude = 0;
    for (const [source, weight] of weights) {
      total += this.total(source) * weight;
      magnitude += Math.abs(Number(weight));
    }
    if (total < 0n || total > int64Max) return false;
    const count = arena.f64(root, countMinFields.width) * arena.f64(root, countMinFields.depth);
    const fitsNumbers =
      cellBytes(arena, root) === usualCellBytes && Number.isSafeInteger(magnitude * counterMax);
    const isDone = fitsNumbers
      ? this.#mergeNumbers(root, weights, count)
      : this.#mergeBigints(root, weights, count);
    if (isDone) this.#setTotal(root, total);
    return isDone;
  }

  #mergeNumbers(root: number, weights: ReadonlyMap<number, bigint>, count: number): boolean {
    const sources = [...weights].map(([source, weight]) => ({
      counters: new PartCursor(this.arena).open(source, firstPart),
      weight: Number(weight),
    }));
    const sumAt = (word: number): number =>
      sources.reduce((sum, { counters, weight }) => sum + (counters.i32(word) >>> 0) * weight, 0);
    for (let word = 0; word < count; word++) {
      const sum = sumAt(word);
      if (sum < 0 || sum > counterMax) return false;
    }
    const target = this.cursor.open(root, firstPart);
    for (let word = 0; word < count; word++) target.setI32(word, sumAt(word));
    return true;
  }

  #mergeBigints(root: number, weights: ReadonlyMap<number, bigint>, count: number): boolean {
    const sources = [...weights].map(([source, weight]) => ({
      cells: new Cells(this.arena, source),
      weight,
    }));
    const sumAt = (cell: number): bigint =>
      sources.reduce((sum, { cells, weight }) => sum + cells.get(cell) * weight, 0n);
    const target = new Cells(this.arena, root);
    for (let cell = 0; cell < count; cell++) {
      const sum = sumAt(cell);
      if (sum < 0n || sum > target.max) return false;
    }
    for (let cell = 0; cell < count; cell++) target.set(cell, sumAt(cell));
    return true;
  }
}
