/**
 * Orders items by size, largest first. Sorting millions of items would block the page, so they are
 * collected by size, and only the sizes are sorted. Those are few: n different sizes add up to at
 * least n²/2 bytes.
 */
export class Ranking<Item> {
  length = 0;
  readonly #bySize = new Map<number, Item[]>();
  #sizes: Float64Array | undefined;

  add(item: Item, bytes: number): void {
    const same = this.#bySize.get(bytes);
    if (same === undefined) this.#bySize.set(bytes, [item]);
    else same.push(item);
    this.length++;
    this.#sizes = undefined;
  }

  /** Returns the items with the ranks [start, end). */
  slice(start: number, end: number): Item[] {
    this.#sizes ??= Float64Array.from(this.#bySize.keys()).sort().reverse();
    const items: Item[] = [];
    let rank = 0;
    for (const size of this.#sizes) {
      if (rank >= end) break;
      const same = this.#bySize.get(size) as Item[];
      const last = Math.min(same.length, end - rank);
      for (let i = Math.max(start - rank, 0); i < last; i++) items.push(same[i]);
      rank += same.length;
    }
    return items;
  }
}
