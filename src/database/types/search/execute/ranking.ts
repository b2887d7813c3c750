/**
 * Selects the best matches of a query. Ties are ordered by increasing ID, or by decreasing ID in a
 * descending sort. Documents without a sort key come last in both directions.
 */

export type SortKey = string | number | undefined;

/** Returns a negative number if `a` comes first. All sort keys of a field have the same type. */
export function compareSortKeys(a: SortKey, b: SortKey, isDescending: boolean): number {
  if (a === b) return 0;
  if (a === undefined || b === undefined) return a === undefined ? 1 : -1;
  return a < b === isDescending ? 1 : -1;
}

/**
 * Keeps the IDs with the highest ranks, where a rank is a score or is derived from a numeric sort
 * key. IDs must be offered in increasing order.
 */
export class TopByNumber {
  /** A binary heap with the worst entry first. */
  #ranks = new Float64Array(16);
  /**
   * The IDs, for breaking ties. They are negated if the lower ID should win, so that the higher
   * stored value always wins.
   */
  #ties = new Int32Array(16);
  #size = 0;
  readonly #capacity: number;
  readonly #sign: number;

  constructor(capacity: number, prefersLater: boolean) {
    this.#capacity = capacity;
    this.#sign = prefersLater ? 1 : -1;
  }

  offer(id: number, rank: number): void {
    if (this.#size < this.#capacity) this.#push(rank, this.#sign * id);
    else if (rank > this.#ranks[0] || (rank === this.#ranks[0] && this.#sign > 0)) {
      this.#replaceWorst(rank, this.#sign * id);
    }
  }

  /** Empties the heap and returns its entries, the best first. */
  drain(): { id: number; rank: number }[] {
    const entries: { id: number; rank: number }[] = [];
    while (this.#size > 0) {
      entries.push({ id: Math.abs(this.#ties[0]), rank: this.#ranks[0] });
      this.#size--;
      this.#replaceWorst(this.#ranks[this.#size], this.#ties[this.#size]);
    }
    return entries.reverse();
  }

  #isWorse(at: number, rank: number, tie: number): boolean {
    return this.#ranks[at] < rank || (this.#ranks[at] === rank && this.#ties[at] < tie);
  }

  #put(at: number, rank: number, tie: number): void {
    this.#ranks[at] = rank;
    this.#ties[at] = tie;
  }

  #push(rank: number, tie: number): void {
    if (this.#size === this.#ranks.length) {
      const ranks = new Float64Array(2 * this.#size);
      const ties = new Int32Array(2 * this.#size);
      ranks.set(this.#ranks);
      ties.set(this.#ties);
      this.#ranks = ranks;
      this.#ties = ties;
    }
    let at = this.#size++;
    while (at > 0 && !this.#isWorse((at - 1) >> 1, rank, tie)) {
      const above = (at - 1) >> 1;
      this.#put(at, this.#ranks[above], this.#ties[above]);
      at = above;
    }
    this.#put(at, rank, tie);
  }

  #replaceWorst(rank: number, tie: number): void {
    const ranks = this.#ranks;
    const ties = this.#ties;
    let at = 0;
    for (let below = 1; below < this.#size; below = 2 * at + 1) {
      if (below + 1 < this.#size && this.#isWorse(below + 1, ranks[below], ties[below])) below++;
      if (!this.#isWorse(below, rank, tie)) break;
      this.#put(at, ranks[below], ties[below]);
      at = below;
    }
    this.#put(at, rank, tie);
  }
}

interface TextEntry {
  readonly id: number;
  readonly key: SortKey;
}

/**
 * Keeps the `capacity` IDs whose sort keys come first. It collects twice that many candidates, and
 * then drops the worse half in one step.
 */
export class TopByText {
  /** The total size of the sort keys in `#entries`. */
  bytes = 0;
  #entries: TextEntry[] = [];
  /** The worst entry that remained after the most recent drop of candidates. */
  #worst: TextEntry | undefined;
  readonly #capacity: number;
  readonly #isDescending: boolean;

  constructor(capacity: number, isDescending: boolean) {
    this.#capacity = capacity;
    this.#isDescending = isDescending;
  }

  offer(id: number, key: SortKey): void {
    if (this.#worst !== undefined && this.#compare(id, key, this.#worst) > 0) return;
    this.#entries.push({ id, key });
    this.bytes += bytesOf(key);
    if (this.#entries.length >= 2 * this.#capacity) this.#worst = this.drain().at(-1);
  }

  /** Drops the entries beyond the capacity and returns the rest, the best first. */
  drain(): readonly TextEntry[] {
    this.#entries.sort((a, b) => this.#compare(a.id, a.key, b));
    this.#entries = this.#entries.slice(0, this.#capacity);
    this.bytes = this.#entries.reduce((sum, { key }) => sum + bytesOf(key), 0);
    return this.#entries;
  }

  #compare(id: number, key: SortKey, other: TextEntry): number {
    const byId = this.#isDescending ? other.id - id : id - other.id;
    return compareSortKeys(key, other.key, this.#isDescending) || byId;
  }
}

function bytesOf(key: SortKey): number {
  return typeof key === 'string' ? key.length : 0;
}
