/**
 * A spatial index of points with any number of dimensions, in typed arrays. A bounding box is
 * stored as one point, with a dimension for each of its sides. Each entry of the tree holds a point
 * and a slot, which is the number of the document that the point belongs to.
 *
 * The tree is a k-d trie over D dimensions. Each coordinate is mapped to an order-preserving 32-bit
 * key, and level n branches on one bit of the key for dimension n mod D. The tree needs no
 * rebalancing and no bounds for the coordinates, and its depth is at most 32 × D.
 *
 * (1) A node's count is the number of entries below it. A leaf has a doubly linked list of entries.
 * (2) The entries of one slot are also linked in a separate list. Entry 0 and node 0 mean "none".
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import { DoubleColumn, IntColumn } from '../index/columns.ts';

/**
 * Called with an amount of work, where one unit is about one comparison. It can throw to stop the
 * query.
 */
export type Spend = (units: number) => void;

const leafEntriesMax = 32;
const mergeEntriesMax = 8;
const keyBits = 32;
const rootNode = 1;

// The offsets of the 32-bit fields of an entry and of a node. The last constant on each line is the
// total size in words. A node's two children are stored next to each other.
const [eNext, ePrevious, eSlot, eSibling, entryWords] = [0, 1, 2, 3, 4];
const [nCount, nChildren, nFirst, nodeWords] = [0, 1, 2, 3];

const single = new Float32Array(1);
const singleBits = new Int32Array(single.buffer);

/** Maps a coordinate to a 32-bit key that never decreases as the coordinate increases. */
function keyOf(coordinate: number): number {
  single[0] = Math.fround(coordinate) + 0;
  const bits = singleBits[0];
  return (bits < 0 ? ~bits : bits | 0x8000_0000) >>> 0;
}

export class RangeTree {
  readonly #dimensions: number;
  readonly #points = new DoubleColumn();
  readonly #entries = new IntColumn();
  readonly #nodes = new IntColumn();
  readonly #firstOfSlot = new IntColumn();
  #entriesEnd = 1;
  #nodesEnd = 2;
  #freeEntry = 0;
  #freePair = 0;
  #pairs = 0;

  constructor(dimensions: number) {
    this.#dimensions = dimensions;
  }

  get bytes(): number {
    const entryBytes = 4 * (entryWords + 1) + 8 * this.#dimensions;
    const entries = this.#nodes.get(rootNode * nodeWords + nCount);
    return entries * entryBytes + this.#pairs * 8 * nodeWords;
  }

  /** Adds a point for the slot, and keeps any points that the slot already has. */
  add(slot: number, point: readonly number[]): void {
    const entry = this.#freeEntry || this.#entriesEnd++;
    if (entry === this.#freeEntry) this.#freeEntry = this.#entries.get(entry * entryWords + eNext);
    for (const [axis, value] of point.entries())
      this.#points.set(entry * this.#dimensions + axis, value);
    this.#entries.set(entry * entryWords + eSlot, slot);
    this.#entries.set(entry * entryWords + eSibling, this.#firstOfSlot.get(slot));
    this.#firstOfSlot.set(slot, entry);
    let node = rootNode;
    for (let level = 0; ; level++) {
      const isFull = this.#count(node, 1) > leafEntriesMax;
      if (this.#children(node) === 0) {
        if (!isFull || level === keyBits * this.#dimensions) break;
        this.#split(node, level);
      }
      node = this.#children(node) + this.#side(entry, level);
    }
    this.#link(node, entry);
  }

  /** Removes all points of the slot. */
  remove(slot: number): void {
    for (let entry = this.#firstOfSlot.get(slot); entry !== 0;) {
      let node = rootNode;
      for (let level = 0; ; level++) {
        if (this.#count(node, -1) < mergeEntriesMax) this.#merge(node);
        if (this.#children(node) === 0) break;
        node = this.#children(node) + this.#side(entry, level);
      }
      this.#unlink(node, entry);
      this.#entries.set(entry * entryWords + eNext, this.#freeEntry);
      this.#freeEntry = entry;
      entry = this.#entries.get(entry * entryWords + eSibling);
    }
    this.#firstOfSlot.set(slot, 0);
  }

  /**
   * Calls `visit` for each point in the range. Both bounds are inclusive. `point` is valid only
   * during that call.
   */
  search(
    range: { readonly low: readonly number[]; readonly high: readonly number[] },
    spend: Spend,
    visit: (slot: number, point: Float64Array) => void,
  ): void {
    const { high, low } = range;
    const dimensions = this.#dimensions;
    const [lowKeys, highKeys] = [low.map(keyOf), high.map(keyOf)];
    const corner = low.map(() => 0);
    const point = new Float64Array(dimensions);
    const descend = (node: number, level: number): void => {
      const children = this.#children(node);
      if (children !== 0) {
        const axis = level % dimensions;
        const start = corner[axis];
        const middle = start + 2 ** (keyBits - 1 - Math.floor(level / dimensions));
        if (lowKeys[axis] < middle) descend(children, level + 1);
        corner[axis] = middle;
        if (highKeys[axis] >= middle) descend(children + 1, level + 1);
        corner[axis] = start;
        return;
      }
      for (let entry = this.#first(node); entry !== 0; entry = this.#next(entry)) {
        spend(1);
        let axis = 0;
        for (; axis < dimensions; axis++) {
          point[axis] = this.#points.get(entry * dimensions + axis);
          if (!(point[axis] >= low[axis] && point[axis] <= high[axis])) break;
        }
        if (axis === dimensions) visit(this.#entries.get(entry * entryWords + eSlot), point);
      }
    };
    descend(rootNode, 0);
  }

  save() {
    return {
      entriesEnd: this.#entriesEnd,
      nodesEnd: this.#nodesEnd,
      freeEntry: this.#freeEntry,
      freePair: this.#freePair,
      pairs: this.#pairs,
      points: this.#points.save(),
      entries: this.#entries.save(),
      nodes: this.#nodes.save(),
      firstOfSlot: this.#firstOfSlot.save(),
    };
  }

  restore(saved: StateOf<RangeTree>): void {
    this.#entriesEnd = saved.entriesEnd;
    this.#nodesEnd = saved.nodesEnd;
    this.#freeEntry = saved.freeEntry;
    this.#freePair = saved.freePair;
    this.#pairs = saved.pairs;
    this.#points.restore(saved.points);
    this.#entries.restore(saved.entries);
    this.#nodes.restore(saved.nodes);
    this.#firstOfSlot.restore(saved.firstOfSlot);
  }

  /** Adds `change` to the node's count, and returns the new count. */
  #count(node: number, change: number): number {
    const count = this.#nodes.get(node * nodeWords + nCount) + change;
    this.#nodes.set(node * nodeWords + nCount, count);
    return count;
  }

  #children(node: number): number {
    return this.#nodes.get(node * nodeWords + nChildren);
  }

  #first(node: number): number {
    return this.#nodes.get(node * nodeWords + nFirst);
  }

  #next(entry: number): number {
    return this.#entries.get(entry * entryWords + eNext);
  }

  #side(entry: number, level: number): number {
    const dimensions = this.#dimensions;
    const key = keyOf(this.#points.get(entry * dimensions + (level % dimensions)));
    return (key >>> (keyBits - 1 - Math.floor(level / dimensions))) & 1;
  }

  #link(node: number, entry: number): void {
    const next = this.#first(node);
    this.#entries.set(entry * entryWords + eNext, next);
    this.#entries.set(entry * entryWords + ePrevious, 0);
    if (next !== 0) this.#entries.set(next * entryWords + ePrevious, entry);
    this.#nodes.set(node * nodeWords + nFirst, entry);
  }

  #unlink(node: number, entry: number): void {
    const next = this.#next(entry);
    const previous = this.#entries.get(entry * entryWords + ePrevious);
    if (next !== 0) this.#entries.set(next * entryWords + ePrevious, previous);
    if (previous !== 0) this.#entries.set(previous * entryWords + eNext, next);
    else this.#nodes.set(node * nodeWords + nFirst, next);
  }

  #split(node: number, level: number): void {
    const pair = this.#freePair || this.#nodesEnd;
    if (pair === this.#freePair) this.#freePair = this.#first(pair);
    else this.#nodesEnd += 2;
    this.#pairs++;
    for (let i = 0; i < 2 * nodeWords; i++) this.#nodes.set(pair * nodeWords + i, 0);
    this.#nodes.set(node * nodeWords + nChildren, pair);
    for (let entry = this.#first(node); entry !== 0; entry = this.#first(node)) {
      const child = pair + this.#side(entry, level);
      this.#unlink(node, entry);
      this.#link(child, entry);
      this.#count(child, 1);
    }
  }

  /** Turns a subtree into a leaf. */
  #merge(node: number): void {
    const pair = this.#children(node);
    if (pair === 0) return;
    for (const child of [pair, pair + 1]) {
      this.#merge(child);
      for (let entry = this.#first(child); entry !== 0; entry = this.#first(child)) {
        this.#unlink(child, entry);
        this.#link(node, entry);
      }
    }
    this.#nodes.set(node * nodeWords + nChildren, 0);
    this.#nodes.set(pair * nodeWords + nFirst, this.#freePair);
    this.#freePair = pair;
    this.#pairs--;
  }
}
