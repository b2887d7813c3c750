/**
 * The matchers for intersections, phrases and unions. A matcher iterates over the IDs of the
 * documents that match a part of a query.
 */
import { endId } from '../index/reader.ts';
import type { Deadline } from './deadline.ts';
import { Matcher, type TermMatcher } from './matcher.ts';
import { closestDistance, type Proximity } from './proximity.ts';
import { type Explanation, formulas, type Scoring } from './scoring.ts';

/** A union with more children than this keeps them in a heap instead of scanning them all. */
const scannedChildrenMax = 12;

abstract class Group extends Matcher {
  protected readonly deadline: Deadline;
  /** After `gather`, the first entries are the children that match the current document. */
  protected readonly hits: Matcher[];
  #merged: Int32Array = new Int32Array(0);

  constructor(children: readonly Matcher[], deadline: Deadline) {
    super();
    this.hits = [...children];
    this.deadline = deadline;
  }

  /** Stores the children that match the current document in `hits`, and returns their count. */
  protected abstract gather(): number;

  override explain(scoring: Scoring): Explanation {
    this.score(scoring);
    const sum = this.weight === 0 ? 0 : scoring.lastScore / this.weight;
    const parts = this.hits.slice(0, this.gather()).map((child) => child.explain(scoring));
    return [scoring.explainGroup(this.weight, sum), parts];
  }

  override readPositions(): number {
    const { hits } = this;
    const hitCount = this.gather();
    if (hitCount === 1) {
      const count = hits[0].readPositions();
      this.positions = hits[0].positions;
      return count;
    }
    let total = 0;
    for (let i = 0; i < hitCount; i++) total = this.#merge(hits[i], total);
    this.positions = this.#merged;
    return total;
  }

  /** Merges a child's positions into the first `total` entries of `#merged`, working backwards. */
  #merge(child: Matcher, total: number): number {
    const count = child.readPositions();
    if (total + count > this.#merged.length) {
      const larger = this.deadline.positions(Math.max(total + count, 2 * this.#merged.length));
      larger.set(this.#merged);
      this.#merged = larger;
    }
    this.deadline.spend(total + count);
    const merged = this.#merged;
    const { positions } = child;
    for (let from = count - 1, old = total - 1, to = total + count - 1; from >= 0; to--) {
      merged[to] = old >= 0 && merged[old] > positions[from] ? merged[old--] : positions[from--];
    }
    return total + count;
  }

  /**
   * For each pair of neighboring children, takes the distance in words between their closest
   * matches. Returns the Euclidean norm of those distances.
   */
  override spread(): number {
    const { hits } = this;
    const hitCount = this.gather();
    let squares = 0;
    let previous = -1;
    let previousCount = 0;
    for (let i = 0; i < hitCount && hitCount > 1; i++) {
      const count = hits[i].readPositions();
      if (count === 0) continue;
      this.deadline.spend(count);
      if (previous >= 0) {
        const { positions } = hits[previous];
        squares += closestDistance(positions, previousCount, hits[i].positions, count) ** 2;
      }
      previous = i;
      previousCount = count;
    }
    return Math.max(1, squares === 0 ? hitCount - 1 : Math.floor(Math.sqrt(squares)));
  }

  override addTerms(terms: TermMatcher[]): void {
    for (const child of this.hits.slice(0, this.gather())) child.addTerms(terms);
  }
}

export class Intersection extends Group {
  readonly #proximity: Proximity | undefined;
  /**
   * The children, ordered by their estimated number of matches. The child with the fewest matches
   * proposes candidate IDs, and the other children skip to each candidate.
   */
  readonly #byFrequency: readonly Matcher[];

  constructor(children: readonly Matcher[], deadline: Deadline, proximity?: Proximity) {
    const byFrequency = children.toSorted((a, b) => a.estimate - b.estimate);
    super(proximity?.isOrdered ? children : byFrequency, deadline);
    this.#byFrequency = byFrequency;
    this.#proximity = proximity;
    this.estimate = byFrequency[0].estimate;
  }

  override next(): number {
    return this.id === endId ? endId : this.#align(this.#byFrequency[0].next());
  }

  skipTo(target: number): number {
    return target <= this.id ? this.id : this.#align(this.#byFrequency[0].skipTo(target));
  }

  #align(first: number): number {
    const children = this.#byFrequency;
    const lead = children[0];
    let id = first;
    while (id !== endId) {
      let found = id;
      let i = 1;
      for (; i < children.length && found === id; i++) {
        const child = children[i];
        found = child.id < id ? child.skipTo(id) : child.id;
      }
      this.deadline.spend(i);
      if (found !== id) id = found === endId ? endId : lead.skipTo(found);
      else if (this.#proximity === undefined || this.#proximity.holds()) break;
      else id = lead.next();
    }
    this.id = id;
    return id;
  }

  protected gather(): number {
    return this.hits.length;
  }

  override score(scoring: Scoring): void {
    const children = this.#byFrequency;
    let sum = 0;
    for (let i = 0; i < children.length; i++) {
      children[i].score(scoring);
      sum += scoring.lastScore;
    }
    scoring.lastScore = this.weight * sum;
  }
}

/**
 * If `scoresFirst` is true, only the first matching child contributes to the score. This is used
 * when a pattern expands to several terms, so that those terms are scored as one term.
 */
export function unionOf(
  children: readonly Matcher[],
  deadline: Deadline,
  scoresFirst = false,
): Matcher {
  const Kind = children.length > scannedChildrenMax ? HeapUnion : Union;
  return new Kind(children, deadline, scoresFirst);
}

class Union extends Group {
  protected readonly children: readonly Matcher[];
  readonly #scoresFirst: boolean;

  constructor(children: readonly Matcher[], deadline: Deadline, scoresFirst: boolean) {
    super(children, deadline);
    this.children = children;
    this.#scoresFirst = scoresFirst;
    const sum = children.reduce((total, child) => total + child.estimate, 0);
    this.estimate = Math.min(sum, endId);
  }

  skipTo(target: number): number {
    if (target <= this.id) return this.id;
    const { children } = this;
    let lowest = endId;
    for (let i = 0; i < children.length; i++) {
      const child = children[i];
      let { id } = child;
      if (id < target) id = id + 1 === target ? child.next() : child.skipTo(target);
      if (id < lowest) lowest = id;
    }
    this.deadline.spend(children.length);
    this.id = lowest;
    return lowest;
  }

  protected gather(): number {
    const { children, hits, id } = this;
    let count = 0;
    for (let i = 0; i < children.length; i++)
      if (children[i].id === id) hits[count++] = children[i];
    return count;
  }

  override score(scoring: Scoring): void {
    const { hits } = this;
    const count = this.gather();
    hits[0].score(scoring);
    let total = scoring.lastScore;
    for (let i = 1; i < count && !this.#scoresFirst; i++) {
      hits[i].score(scoring);
      const score = scoring.lastScore;
      total = scoring.formula === formulas.dismax ? Math.max(total, score) : total + score;
    }
    scoring.lastScore = this.weight * total;
  }

  override spread(): number {
    return this.#scoresFirst ? 1 : super.spread();
  }
}

class HeapUnion extends Union {
  /**
   * A binary min-heap of indexes into `children`, ordered by each child's current document ID. Ties
   * are ordered by index.
   */
  readonly #heap = Int32Array.from(this.children.keys());
  readonly #ids = new Int32Array(this.children.length);

  override skipTo(target: number): number {
    const heap = this.#heap;
    const ids = this.#ids;
    while (ids[heap[0]] < target) {
      const number = heap[0];
      const id = this.children[number].skipTo(target);
      ids[number] = id;
      let at = 0;
      for (let below = 1; below < heap.length; below = 2 * at + 1) {
        if (below + 1 < heap.length && this.#precedes(heap[below + 1], heap[below])) below++;
        if (!this.#precedes(heap[below], number)) break;
        heap[at] = heap[below];
        at = below;
      }
      heap[at] = number;
      this.deadline.spend(4);
    }
    this.id = ids[heap[0]];
    return this.id;
  }

  #precedes(a: number, b: number): boolean {
    const ids = this.#ids;
    return ids[a] < ids[b] || (ids[a] === ids[b] && a < b);
  }

  protected override gather(): number {
    return this.#gatherFrom(0, 0);
  }

  #gatherFrom(at: number, count: number): number {
    if (at >= this.#heap.length || this.#ids[this.#heap[at]] !== this.id) return count;
    this.hits[count] = this.children[this.#heap[at]];
    return this.#gatherFrom(2 * at + 2, this.#gatherFrom(2 * at + 1, count + 1));
  }
}
