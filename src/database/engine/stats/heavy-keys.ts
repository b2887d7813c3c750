/**
 * Keeps a per-key sum of some quantity, such as CPU time, and finds the keys with the largest sums.
 * The sums are kept in a fixed-size table (the Space-Saving algorithm of Metwally, Agrawal and El
 * Abbadi). If the table is full, a new key replaces the key with the smallest sum and inherits that
 * sum.
 *
 * (1) The value reported for a key excludes the inherited part, so it is a lower bound on the key's
 *     true sum.
 * (2) A key is always in the table if its sum exceeds `total` divided by the table size.
 */

export interface HeavyKey {
  /** Latin-1. */
  readonly name: string;
  readonly sum: number;
}

export class HeavyKeys {
  /** The sum over all keys, including those no longer in the table. */
  total = 0;
  readonly #places = new Map<string, number>();
  readonly #names: string[] = [];
  readonly #sums: Float64Array;
  readonly #inherited: Float64Array;
  #least = Number.NaN;
  #leastPlace = 0;

  constructor(places: number) {
    this.#sums = new Float64Array(places);
    this.#inherited = new Float64Array(places);
  }

  add(name: string, amount: number): void {
    this.total += amount;
    let place = this.#places.get(name);
    if (place === undefined) {
      place = this.#names.length;
      if (place === this.#sums.length) {
        place = this.#smallest();
        this.#places.delete(this.#names[place]);
        this.#inherited[place] = this.#sums[place];
      }
      this.#names[place] = name;
      this.#places.set(name, place);
    }
    this.#sums[place] += amount;
  }

  #smallest(): number {
    const sums = this.#sums;
    // Sums only grow, so a later one that equals the last minimum is a minimum too.
    const next = this.#leastPlace + 1;
    if (next < sums.length && sums[next] === this.#least) return ++this.#leastPlace;
    let smallest = 0;
    for (let i = 1, least = sums[0]; i < sums.length; i++) {
      if (sums[i] >= least) continue;
      least = sums[i];
      smallest = i;
    }
    this.#least = sums[smallest];
    this.#leastPlace = smallest;
    return smallest;
  }

  /** Returns the keys with the largest sums, in descending order. */
  top(count: number): HeavyKey[] {
    const all = this.#names.map((name, i) => ({ name, sum: this.#sums[i] - this.#inherited[i] }));
    return all.sort((one, other) => other.sum - one.sum).slice(0, count);
  }
}
