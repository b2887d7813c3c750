/**
 * A count-min sketch (Cormode and Muthukrishnan, 2005). It is stored as a root block, which holds
 * the dimensions and the total count, and one byte array. The array, called a part
 * (probabilistic/layout.ts), holds `depth` rows of `width` saturating 32-bit counters. Row i hashes
 * an item with seed i.
 */
import { bigintOf, hiOfBigint, loOfBigint } from '../../base/number.ts';
import type { Args } from '../../engine/args.ts';
import { firstPart, PartCursor } from '../probabilistic/layout.ts';
import { murmur32 } from '../probabilistic/murmur32.ts';
import { PartStore } from '../probabilistic/store.ts';

/**
 * The positions of the fields in the root block, counted in doubles. The total of all increments
 * has 64 bits and is stored as two int32 halves.
 */
export const countMinFields = { width: 1, depth: 2, totalLo: 3, totalHi: 4 } as const;
export const counterBytes = 4;
export const counterMax = 0xffff_ffff;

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
   * item's estimated count.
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
   * Sets the sketch to the weighted sum of sketches with the same width and depth. `weights` maps
   * the root of each source to its weight, and may include `root` itself. Returns false, with
   * nothing changed, if a counter or the total would be out of range.
   */
  merge(root: number, weights: ReadonlyMap<number, bigint>): boolean {
    const { arena } = this;
    const sources = [...weights].map(([source, exact]) => {
      return {
        counters: new PartCursor(arena).open(source, firstPart),
        exact,
        weight: Number(exact),
      };
    });
    let total = 0n;
    for (const [source, weight] of weights) total += this.total(source) * weight;
    if (total < 0n || total !== BigInt.asIntN(64, total)) return false;
    const magnitude = sources.reduce((sum, { weight }) => sum + Math.abs(weight), 0);
    const sumAt = Number.isSafeInteger(magnitude * counterMax)
      ? (word: number) =>
          sources.reduce(
            (sum, { counters, weight }) => sum + (counters.i32(word) >>> 0) * weight,
            0,
          )
      : (word: number) =>
          Number(
            sources.reduce(
              (sum, { counters, exact }) => sum + BigInt(counters.i32(word) >>> 0) * exact,
              0n,
            ),
          );
    const words = arena.f64(root, countMinFields.width) * arena.f64(root, countMinFields.depth);
    for (let word = 0; word < words; word++) {
      const sum = sumAt(word);
      if (sum < 0 || sum > counterMax) return false;
    }
    const target = this.cursor.open(root, firstPart);
    for (let word = 0; word < words; word++) target.setI32(word, sumAt(word));
    arena.setF64(root, countMinFields.totalLo, loOfBigint(total));
    arena.setF64(root, countMinFields.totalHi, hiOfBigint(total));
    return true;
  }
}
