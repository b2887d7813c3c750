/**
 * Creates and modifies ordered trees (ordered-tree.ts): counted B+trees that are used, for example,
 * by large sorted sets. An entry is a score and a reference to a record, a block that starts with a
 * key. A tree's `root` is a header block that points to the top node.
 *
 * A search records its path from the top node (ordered-tree-path.ts). Splits and merges climb back
 * along that path.
 *
 * (1) The top node grows with its content, so that small trees stay small. All other nodes have
 *     full capacity.
 * (2) A node that is filled in ascending or descending order splits at the end where entries are
 *     added, so one of the two resulting nodes is full or nearly full. Any other full leaf passes
 *     entries to a neighbour, and splits in the middle only if no neighbour has enough room. This
 *     raises the average occupancy from 70% to 85%.
 * (3) A node that is less than a quarter full is merged with its neighbour. If the merged node
 *     would have too little free space, the entries are redistributed between the two nodes
 *     instead.
 */
import { assert } from '../../common/base/assert.ts';
import type { Arena } from '../memory/arena.ts';
import {
  childIn,
  count,
  countIn,
  endIn,
  entriesOf,
  firstIn,
  headDoubles,
  indexOfRecord,
  insertionIndex,
  nodeWords,
  recordIn,
  rootWords,
  scoreIn,
} from './ordered-tree.ts';
import {
  countColumn,
  innerColumns,
  leafColumns,
  recordColumn,
  TreeNodes,
} from './ordered-tree-nodes.ts';
import { levelsMax, TreePath } from './ordered-tree-path.ts';

const rootBytes = 16;
/** A leaf holds 4, 20 or 84 entries, and takes 64, 256 or 1024 bytes respectively. */
const firstLeafEntries = 4;
const leafEntriesMax = 84;
/** A full-size inner node takes 1016 bytes. A tree's first inner node starts at 256 bytes. */
const innerChildrenMax = 50;
const firstInnerChildren = 12;

/** Tests use smaller nodes to get deeper trees. */
export interface TreeLimits {
  readonly leafEntriesMax: number;
  readonly innerChildrenMax: number;
}

const usualLimits: TreeLimits = { leafEntriesMax, innerChildrenMax };

export class OrderedTrees {
  readonly #arena: Arena;
  readonly #limits: TreeLimits;
  readonly #nodes: TreeNodes;
  readonly #path: TreePath;

  constructor(arena: Arena, limits: TreeLimits = usualLimits) {
    this.#arena = arena;
    this.#nodes = new TreeNodes(arena);
    this.#path = new TreePath(arena, this.#nodes);
    this.#limits = limits;
  }

  create(): number {
    const arena = this.#arena;
    const root = arena.alloc(rootBytes);
    arena.setI32(root, rootWords.entries, 0);
    arena.setI32(root, rootWords.levels, 0);
    arena.setI32(root, rootWords.top, this.#nodes.create(firstLeafEntries, leafColumns));
    arena.setI32(root, rootWords.freeing, 0);
    return root;
  }

  /** Adds an entry that is not in the tree. */
  insert(root: number, score: number, record: number): void {
    const leaf = this.#path.descend(root, score, record);
    this.#insertAt(root, leaf, insertionIndex(this.#arena, leaf, score, record), score, record);
  }

  /** Adds an entry that sorts after all others. Building a tree in order leaves its nodes full. */
  append(root: number, score: number, record: number): void {
    const leaf = this.#path.descendToEnd(root, true);
    this.#insertAt(root, leaf, endIn(this.#arena, leaf), score, record);
  }

  /**
   * Appends the first `entries` scores and records. They must be in order, and must sort after all
   * entries in the tree. This method fills a whole leaf at a time, which is five times as fast as
   * appending entries singly (bench/micro/ordered-tree.ts).
   */
  appendRun(root: number, scores: Float64Array, records: Int32Array, entries: number): void {
    for (let at = 0; at < entries;) {
      this.append(root, scores[at], records[at]);
      at++;
      at += this.#fillLast(root, scores, records, at, entries);
    }
  }

  /** Removes the entry, which must be in the tree. */
  remove(root: number, score: number, record: number): void {
    const leaf = this.#path.descend(root, score, record);
    const at = this.#indexOf(leaf, record);
    this.#removeRun(root, leaf, at, 1);
  }

  /** Replaces `old` with `record`. `old` must have the same key and still be readable. */
  replace(root: number, score: number, old: number, record: number): void {
    const leaf = this.#path.descend(root, score, old);
    const at = this.#indexOf(leaf, old);
    this.#nodes.setWord(leaf, recordColumn, at, record);
    if (at === firstIn(this.#arena, leaf)) this.#path.leafBegins(root, leaf);
  }

  /** Changes the score of an entry, which must be in the tree with `oldScore`. */
  rescore(root: number, oldScore: number, record: number, score: number): void {
    const leaf = this.#path.descend(root, oldScore, record);
    const at = this.#indexOf(leaf, record);
    if (this.#staysAt(leaf, at, score)) {
      this.#arena.setF64(leaf, headDoubles + at, score);
      if (at === firstIn(this.#arena, leaf)) this.#path.leafBegins(root, leaf);
      return;
    }
    this.#removeRun(root, leaf, at, 1);
    this.insert(root, score, record);
  }

  /**
   * Removes up to `entriesMax` entries of one leaf, starting at `rank`, and pushes their records to
   * `removed`. Returns the number removed, which is at least 1 if `rank` is valid.
   */
  removeSome(root: number, rank: number, entriesMax: number, removed: number[]): number {
    const arena = this.#arena;
    if (rank >= count(arena, root) || entriesMax <= 0) return 0;
    const leaf = this.#path.descendToRank(root, rank);
    const at = this.#path.placeInLeaf;
    const taken = Math.min(entriesMax, endIn(arena, leaf) - at);
    for (let i = at; i < at + taken; i++) removed.push(recordIn(arena, leaf, i));
    this.#removeRun(root, leaf, at, taken);
    return taken;
  }

  /**
   * Copies up to `entriesMax` record references from the first leaf to `records`. With `isLast`, it
   * reads the last leaf in reverse order instead. Returns the number copied.
   */
  peekEnd(root: number, isLast: boolean, entriesMax: number, records: Int32Array): number {
    const arena = this.#arena;
    const leaf = this.#path.descendToEnd(root, isLast);
    const found = Math.min(entriesOf(arena, leaf), entriesMax);
    const first = isLast ? endIn(arena, leaf) - 1 : firstIn(arena, leaf);
    const step = isLast ? -1 : 1;
    for (let i = 0; i < found; i++) records[i] = recordIn(arena, leaf, first + i * step);
    return found;
  }

  /** Removes the first `taken` of the entries that `peekEnd` has just returned. */
  removeEnd(root: number, isLast: boolean, taken: number): void {
    const arena = this.#arena;
    const leaf = this.#path.descendToEnd(root, isLast);
    assert(
      taken > 0 && taken <= entriesOf(arena, leaf),
      'tree: the removed entries are in one leaf',
    );
    this.#removeRun(root, leaf, isLast ? endIn(arena, leaf) - taken : firstIn(arena, leaf), taken);
  }

  /** Frees the root and the nodes, but not the records. */
  free(root: number): void {
    const arena = this.#arena;
    this.#nodes.freeBelow(arena.i32(root, rootWords.top), arena.i32(root, rootWords.levels), true);
    arena.free(root);
  }

  /**
   * Frees the tree incrementally: pushes the records of the next leaf to `records` and frees that
   * leaf. Returns false when everything, including the root, has been freed. The tree cannot be
   * used after the first call.
   */
  freeLeaf(root: number, records: number[]): boolean {
    const arena = this.#arena;
    const begun = arena.i32(root, rootWords.freeing);
    const leaf = begun === 0 ? this.#path.descendToEnd(root, false) : begun;
    const next = arena.i32(leaf, nodeWords.next);
    const end = endIn(arena, leaf);
    for (let i = firstIn(arena, leaf); i < end; i++) records.push(recordIn(arena, leaf, i));
    arena.free(leaf);
    arena.setI32(root, rootWords.freeing, next);
    if (next !== 0) return true;
    const levels = arena.i32(root, rootWords.levels);
    if (levels > 0) this.#nodes.freeBelow(arena.i32(root, rootWords.top), levels, false);
    arena.free(root);
    return false;
  }

  /** Returns the total size in bytes of the root and the nodes. */
  bytesUsed(root: number): number {
    const arena = this.#arena;
    const top = arena.i32(root, rootWords.top);
    return arena.sizeOf(root) + this.#nodes.bytesBelow(top, arena.i32(root, rootWords.levels));
  }

  // Adding.

  #insertAt(root: number, leaf: number, at: number, score: number, record: number): void {
    const arena = this.#arena;
    const entries = entriesOf(arena, leaf);
    if (entries === this.#limits.leafEntriesMax && this.#evenLeaf(root, leaf, at)) {
      this.insert(root, score, record);
      return;
    }
    this.#path.addToCounts(root, 1);
    const capacity = arena.i32(leaf, nodeWords.capacity);
    if (entries < capacity) {
      this.#nodes.putEntry(leaf, at, score, record);
    } else if (capacity < this.#limits.leafEntriesMax) {
      const roomy = Math.min(4 * capacity + 4, this.#limits.leafEntriesMax);
      this.#nodes.putEntry(this.#resizeTop(root, leaf, roomy), at, score, record);
    } else {
      this.#splitLeaf(root, leaf, at, score, record);
    }
  }

  /**
   * Moves some entries from a full leaf to a neighbour with enough room. Returns false if no
   * entries were moved.
   */
  #evenLeaf(root: number, leaf: number, at: number): boolean {
    const arena = this.#arena;
    const level = arena.i32(root, rootWords.levels) - 1;
    const isLast = at === endIn(arena, leaf) && arena.i32(leaf, nodeWords.next) === 0;
    const isFirst = at === firstIn(arena, leaf) && arena.i32(leaf, nodeWords.previous) === 0;
    if (level < 0 || isLast || isFirst) return false;
    const parent = this.#path.nodes[level];
    const place = this.#path.places[level];
    if (this.#takesMany(parent, place + 1)) this.#evenLeaves(parent, place + 1);
    else if (this.#takesMany(parent, place - 1)) this.#evenLeaves(parent, place);
    else return false;
    return true;
  }

  #takesMany(parent: number, at: number): boolean {
    if (at < 0 || at === endIn(this.#arena, parent)) return false;
    const entries = entriesOf(this.#arena, childIn(this.#arena, parent, at));
    return entries <= this.#limits.leafEntriesMax - Math.max(2, this.#limits.leafEntriesMax >>> 2);
  }

  #splitLeaf(root: number, leaf: number, at: number, score: number, record: number): void {
    const arena = this.#arena;
    const next = arena.i32(leaf, nodeWords.next);
    const entries = entriesOf(arena, leaf);
    let cut = entries >>> 1;
    if (at === entries && next === 0) cut = entries;
    else if (at === 0 && arena.i32(leaf, nodeWords.previous) === 0) cut = 0;
    const right = this.#nodes.create(this.#limits.leafEntriesMax, leafColumns);
    arena.setI32(right, nodeWords.previous, leaf);
    arena.setI32(right, nodeWords.next, next);
    arena.setI32(leaf, nodeWords.next, right);
    if (next !== 0) arena.setI32(next, nodeWords.previous, right);
    this.#nodes.moveTail(leaf, cut, right, leafColumns);
    if (at > cut || cut === entries) this.#nodes.putEntry(right, at - cut, score, record);
    else this.#nodes.putEntry(leaf, at, score, record);
    const level = arena.i32(root, rootWords.levels) - 1;
    this.#addSibling(root, level, right, entriesOf(arena, leaf), entriesOf(arena, right));
  }

  /**
   * Inserts `right`, the new node from a split, into the inner node at `level` of the recorded
   * path. It goes after the child through which the path descends. Entry 0 of `right` must hold the
   * first score and record of its subtree.
   */
  #addSibling(
    root: number,
    level: number,
    right: number,
    leftEntries: number,
    rightEntries: number,
  ): void {
    const arena = this.#arena;
    if (level < 0) {
      this.#newTop(root, right, leftEntries, rightEntries);
      return;
    }
    const parent = this.#roomyTop(root, level);
    const at = this.#path.places[level] + 1;
    this.#nodes.setWord(parent, countColumn, at - 1, leftEntries);
    const score = scoreIn(arena, right, 0);
    const record = recordIn(arena, right, 0);
    const children = entriesOf(arena, parent);
    if (children < this.#limits.innerChildrenMax) {
      this.#nodes.putChild(parent, at, score, record, right, rightEntries);
      return;
    }
    let cut = children >>> 1;
    if (at === children) cut = children - 1;
    else if (at === 1) cut = 1;
    const split = this.#nodes.create(this.#limits.innerChildrenMax, innerColumns);
    this.#nodes.moveTail(parent, cut, split, innerColumns);
    const target = at > cut ? split : parent;
    this.#nodes.putChild(target, at > cut ? at - cut : at, score, record, right, rightEntries);
    this.#addSibling(root, level - 1, split, this.#nodes.sum(parent), this.#nodes.sum(split));
  }

  /**
   * Returns the node at `level` of the recorded path. If that node is full but below the maximum
   * capacity, which only the top node can be, it is enlarged first.
   */
  #roomyTop(root: number, level: number): number {
    const arena = this.#arena;
    const node = this.#path.nodes[level];
    const capacity = arena.i32(node, nodeWords.capacity);
    const { innerChildrenMax: most } = this.#limits;
    if (capacity === most || entriesOf(arena, node) < capacity) return node;
    const roomy = this.#nodes.create(most, innerColumns);
    this.#nodes.moveTail(node, 0, roomy, innerColumns);
    arena.setI32(root, rootWords.top, roomy);
    arena.free(node);
    return roomy;
  }

  #newTop(root: number, right: number, leftEntries: number, rightEntries: number): void {
    const arena = this.#arena;
    const left = arena.i32(root, rootWords.top);
    const capacity = Math.min(firstInnerChildren, this.#limits.innerChildrenMax);
    const top = this.#nodes.create(capacity, innerColumns);
    this.#nodes.putChild(top, 0, 0, 0, left, leftEntries);
    const score = scoreIn(arena, right, 0);
    this.#nodes.putChild(top, 1, score, recordIn(arena, right, 0), right, rightEntries);
    arena.setI32(root, rootWords.top, top);
    const levels = arena.i32(root, rootWords.levels) + 1;
    assert(levels <= levelsMax, 'tree: the depth is within the limit');
    arena.setI32(root, rootWords.levels, levels);
  }

  /** Adds as many of the entries [from, end) as fit to the last leaf. Returns their number. */
  #fillLast(
    root: number,
    scores: Float64Array,
    records: Int32Array,
    from: number,
    end: number,
  ): number {
    const arena = this.#arena;
    const leaf = this.#path.descendToEnd(root, true);
    const at = endIn(arena, leaf);
    const added = Math.min(arena.i32(leaf, nodeWords.capacity) - at, end - from);
    this.#nodes.setEntries(leaf, at, scores, records, from, added);
    arena.setI32(leaf, nodeWords.places, arena.i32(leaf, nodeWords.places) + added);
    this.#path.addToCounts(root, added);
    return added;
  }

  // Removal.

  #removeRun(root: number, leaf: number, at: number, taken: number): void {
    const arena = this.#arena;
    this.#path.addToCounts(root, -taken);
    const isFirst = at === firstIn(arena, leaf);
    this.#nodes.takeEntries(leaf, at, taken);
    const left = entriesOf(arena, leaf);
    if (isFirst && left > 0) this.#path.leafBegins(root, leaf);
    if (arena.i32(root, rootWords.levels) === 0) this.#shrinkTop(root, leaf);
    else if (left < this.#limits.leafEntriesMax >>> 2) this.#joinLeaf(root);
  }

  /** Merges a sparse leaf with a neighbour, or rebalances the two. */
  #joinLeaf(root: number): void {
    const arena = this.#arena;
    const level = arena.i32(root, rootWords.levels) - 1;
    const parent = this.#path.nodes[level];
    const rightAt = Math.max(this.#path.places[level], 1);
    const left = childIn(arena, parent, rightAt - 1);
    const right = childIn(arena, parent, rightAt);
    const wasEmpty = entriesOf(arena, left) === 0;
    this.#nodes.moveToStart(left);
    if (this.#isJoinable(left, right, this.#limits.leafEntriesMax)) {
      const next = arena.i32(right, nodeWords.next);
      arena.setI32(left, nodeWords.next, next);
      if (next !== 0) arena.setI32(next, nodeWords.previous, left);
      this.#join(parent, rightAt, left, right, leafColumns);
      if (wasEmpty) this.#path.leafBegins(root, left);
      this.#lostChild(root, level);
    } else {
      this.#evenLeaves(parent, rightAt);
    }
  }

  /** Distributes entries evenly between the leaf at child index `rightAt` and its left sibling. */
  #evenLeaves(parent: number, rightAt: number): void {
    const arena = this.#arena;
    const left = childIn(arena, parent, rightAt - 1);
    const right = childIn(arena, parent, rightAt);
    this.#nodes.moveToStart(left);
    this.#nodes.even(left, right, leafColumns);
    this.#updateParent(parent, rightAt, right, entriesOf(arena, left), entriesOf(arena, right));
  }

  /** Rebalances the path's node at `level` after it lost a child. */
  #lostChild(root: number, level: number): void {
    const arena = this.#arena;
    const node = this.#path.nodes[level];
    const children = entriesOf(arena, node);
    if (level === 0) {
      if (children > 1) return;
      arena.setI32(root, rootWords.top, childIn(arena, node, 0));
      arena.setI32(root, rootWords.levels, arena.i32(root, rootWords.levels) - 1);
      arena.free(node);
      return;
    }
    if (children >= Math.max(2, this.#limits.innerChildrenMax >>> 2)) return;
    this.#joinInner(root, level - 1);
  }

  #joinInner(root: number, level: number): void {
    const arena = this.#arena;
    const parent = this.#path.nodes[level];
    const rightAt = Math.max(this.#path.places[level], 1);
    const left = childIn(arena, parent, rightAt - 1);
    const right = childIn(arena, parent, rightAt);
    // Child 0 of `right` may move to another index, so it needs a valid score and record.
    arena.setF64(right, headDoubles, scoreIn(arena, parent, rightAt));
    this.#nodes.setWord(right, recordColumn, 0, recordIn(arena, parent, rightAt));
    if (this.#isJoinable(left, right, this.#limits.innerChildrenMax)) {
      this.#join(parent, rightAt, left, right, innerColumns);
      this.#lostChild(root, level);
    } else {
      this.#nodes.even(left, right, innerColumns);
      this.#updateParent(parent, rightAt, right, this.#nodes.sum(left), this.#nodes.sum(right));
    }
  }

  #isJoinable(left: number, right: number, capacity: number): boolean {
    const arena = this.#arena;
    const leftEntries = entriesOf(arena, left);
    const rightEntries = entriesOf(arena, right);
    if (leftEntries === 0 || rightEntries === 0) return true;
    return leftEntries + rightEntries <= capacity - (capacity >>> 2);
  }

  /** Moves all entries of child `rightAt` into the child before it. */
  #join(parent: number, rightAt: number, left: number, right: number, columns: number): void {
    const arena = this.#arena;
    const at = entriesOf(arena, left);
    const moved = entriesOf(arena, right);
    this.#nodes.copyEntries(right, 0, left, at, moved, columns);
    arena.setI32(left, nodeWords.places, at + moved);
    const both = countIn(arena, parent, rightAt - 1) + countIn(arena, parent, rightAt);
    this.#nodes.setWord(parent, countColumn, rightAt - 1, both);
    this.#nodes.closeGap(parent, rightAt, 1, innerColumns);
    arena.free(right);
  }

  /** Updates the parent's counts and separator after two children were rebalanced. */
  #updateParent(
    parent: number,
    rightAt: number,
    right: number,
    leftEntries: number,
    rightEntries: number,
  ): void {
    const arena = this.#arena;
    this.#nodes.setWord(parent, countColumn, rightAt - 1, leftEntries);
    this.#nodes.setWord(parent, countColumn, rightAt, rightEntries);
    arena.setF64(parent, headDoubles + rightAt, scoreIn(arena, right, 0));
    this.#nodes.setWord(parent, recordColumn, rightAt, recordIn(arena, right, 0));
  }

  /** Returns true if the entry at `at` would keep its position in the leaf with this score. */
  #staysAt(leaf: number, at: number, score: number): boolean {
    const arena = this.#arena;
    const last = endIn(arena, leaf) - 1;
    const isAfterPrevious =
      at > firstIn(arena, leaf)
        ? scoreIn(arena, leaf, at - 1) < score
        : arena.i32(leaf, nodeWords.previous) === 0 || scoreIn(arena, leaf, at) < score;
    if (!isAfterPrevious) return false;
    if (at < last) return score < scoreIn(arena, leaf, at + 1);
    return arena.i32(leaf, nodeWords.next) === 0 || score < scoreIn(arena, leaf, last);
  }

  #indexOf(leaf: number, record: number): number {
    const at = indexOfRecord(this.#arena, leaf, record);
    assert(at >= 0, 'tree: the entry is at the position of its score');
    return at;
  }

  // Resizing a tree's only leaf.

  #shrinkTop(root: number, leaf: number): void {
    const arena = this.#arena;
    const capacity = arena.i32(leaf, nodeWords.capacity);
    const smaller = Math.max(firstLeafEntries, (capacity - 4) >>> 2);
    if (smaller < capacity && entriesOf(arena, leaf) <= smaller >>> 1) {
      this.#resizeTop(root, leaf, smaller);
    }
  }

  /** Moves the entries of the top leaf to a new leaf with the given capacity. */
  #resizeTop(root: number, leaf: number, capacity: number): number {
    const arena = this.#arena;
    const resized = this.#nodes.create(capacity, leafColumns);
    this.#nodes.moveTail(leaf, firstIn(arena, leaf), resized, leafColumns);
    arena.setI32(root, rootWords.top, resized);
    arena.free(leaf);
    return resized;
  }
}
