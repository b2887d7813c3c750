/**
 * A counted B+tree of records ordered by (score, key). Inner nodes store the number of entries
 * under each child, so ranks can be mapped to entries and back in logarithmic time. A large sorted
 * set has an ordered tree in addition to its hash table.
 *
 * An entry is (score, record). A record is a block of memory that starts with a key (record.ts),
 * and keys are compared as by memcmp. Scores are copied into the nodes, so a search reads records
 * only if scores are equal. The layout, in 32-bit words:
 *
 *   root     0 entries | 1 levels of inner nodes | 2 top node | 3 next leaf to be freed
 *   leaf     0 range in use | 1 capacity | 2 previous leaf | 3 next leaf
 *            scores (f64 * capacity), records (i32 * capacity)
 *   inner    0 children | 1 capacity | 2 - | 3 -
 *            scores (f64 * capacity), records, children, entries below (i32 * capacity each)
 *
 * The entries of the first leaf need not start at index 0, so the lowest entry can be removed
 * without moving the others. The low half of a node's word 0 is its end index and the high half is
 * its start index. Every node except the first leaf starts at index 0, so a reader can access its
 * entries without waiting for the start index to be loaded from memory.
 *
 * (1) The score and record of child i > 0 of an inner node are exactly those of the first entry
 *     under that child. The score and record of child 0 are undefined.
 * (2) The count of entries under each child is exact.
 * (3) An inner node has at least two children. A leaf can be empty only if it is the top node.
 * (4) The tree owns its root and nodes; the caller owns the records. A record that moves is
 *     replaced in the tree before its old block is freed.
 *
 * This file reads trees, mostly through a `View` (live memory or a snapshot).
 * `ordered-tree-editor.ts` modifies them, using `ordered-tree-nodes.ts`.
 */
import { compareBytes } from '../../common/base/bytes.ts';
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import { compareKeys, keyAt, keyLength } from './record.ts';

export const rootWords = { entries: 0, levels: 1, top: 2, freeing: 3 } as const;
export const nodeWords = { places: 0, capacity: 1, previous: 2, next: 3 } as const;

/** The size of a node's header in bytes, words and doubles. */
export const nodeHeadBytes = 16;
export const nodeHeadWords = 4;
export const headDoubles = 2;

/** Returns the index of a node's first entry. */
export function firstIn(view: View, node: number): number {
  return view.i32(node, nodeWords.places) >>> 16;
}

/** Returns the index after a node's last entry. For an inner node this is its child count. */
export function endIn(view: View, node: number): number {
  return view.i32(node, nodeWords.places) & 0xffff;
}

export function entriesOf(view: View, node: number): number {
  const places = view.i32(node, nodeWords.places);
  return (places & 0xffff) - (places >>> 16);
}

export function scoreIn(view: View, node: number, at: number): number {
  return view.f64(node, headDoubles + at);
}

export function recordIn(view: View, node: number, at: number): number {
  return view.i32(node, nodeHeadWords + 2 * view.i32(node, nodeWords.capacity) + at);
}

export function childIn(view: View, node: number, at: number): number {
  return view.i32(node, nodeHeadWords + 3 * view.i32(node, nodeWords.capacity) + at);
}

/** Returns the number of entries in the subtree of child `at`. */
export function countIn(view: View, node: number, at: number): number {
  return view.i32(node, nodeHeadWords + 4 * view.i32(node, nodeWords.capacity) + at);
}

/** Returns the number of entries in the tree. */
export function count(view: View, root: number): number {
  return view.i32(root, rootWords.entries);
}

/**
 * Returns the index of the first entry, from index `from` on, that is after (score, record). An
 * equal entry counts as well unless `skipsEqual` is set.
 */
function search(
  arena: Arena,
  node: number,
  from: number,
  score: number,
  record: number,
  skipsEqual: boolean,
): number {
  const words = arena.words(node);
  const data = arena.dataView(node);
  const base = arena.base(node) >>> 2;
  const scoresAt = (base << 2) + nodeHeadBytes;
  const recordsWord = base + nodeHeadWords + 2 * words[base + nodeWords.capacity];
  let low = from;
  let high = words[base + nodeWords.places] & 0xffff;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const own = data.getFloat64(scoresAt + (middle << 3), true);
    if (own > score) high = middle;
    else if (own < score) low = middle + 1;
    else {
      const ownRecord = words[recordsWord + middle];
      const order = ownRecord === record ? 0 : compareKeys(arena, ownRecord, record);
      if (order > 0 || (order === 0 && !skipsEqual)) high = middle;
      else low = middle + 1;
    }
  }
  return low;
}

/** Returns the index of the child that holds or would hold (score, record). @hot */
export function childFor(arena: Arena, node: number, score: number, record: number): number {
  return search(arena, node, 1, score, record, true) - 1;
}

/** Returns the index in a leaf at which (score, record) is or would be inserted. @hot */
export function insertionIndex(arena: Arena, leaf: number, score: number, record: number): number {
  return search(arena, leaf, firstIn(arena, leaf), score, record, false);
}

/** Returns the index of a record in a leaf, or -1. Unlike a search, it reads no keys. */
export function indexOfRecord(arena: Arena, leaf: number, record: number): number {
  const words = arena.words(leaf);
  const base = arena.base(leaf) >>> 2;
  const recordsWord = base + nodeHeadWords + 2 * words[base + nodeWords.capacity];
  const places = words[base + nodeWords.places];
  for (let at = places >>> 16, end = places & 0xffff; at < end; at++) {
    if (words[recordsWord + at] === record) return at;
  }
  return -1;
}

/** Returns the number of entries in the subtrees of all children before `at`. */
function countBefore(view: View, node: number, at: number): number {
  const first = nodeHeadWords + 4 * view.i32(node, nodeWords.capacity);
  let sum = 0;
  for (let word = first; word < first + at; word++) sum += view.i32(node, word);
  return sum;
}

/**
 * Returns the number of entries before (score, record). If that entry is in the tree, the result is
 * its rank. @hot
 */
export function rankOf(arena: Arena, root: number, score: number, record: number): number {
  let node = arena.i32(root, rootWords.top);
  let rank = 0;
  for (let levels = arena.i32(root, rootWords.levels); levels > 0; levels--) {
    const child = childFor(arena, node, score, record);
    rank += countBefore(arena, node, child);
    node = childIn(arena, node, child);
  }
  return rank + insertionIndex(arena, node, score, record) - firstIn(arena, node);
}

/** Returns the score of the first entry, or infinity if the tree is empty. */
export function lowestScore(view: View, root: number): number {
  if (count(view, root) === 0) return Number.POSITIVE_INFINITY;
  let node = view.i32(root, rootWords.top);
  for (let levels = view.i32(root, rootWords.levels); levels > 0; levels--) {
    node = childIn(view, node, 0);
  }
  return scoreIn(view, node, firstIn(view, node));
}

/** Returns the number of entries with a score below `bound`, or equal to it if `withEqual`. */
export function rankOfScore(view: View, root: number, bound: number, withEqual: boolean): number {
  if (bound === Number.POSITIVE_INFINITY && withEqual) return count(view, root);
  if (bound === Number.NEGATIVE_INFINITY && !withEqual) return 0;
  let node = view.i32(root, rootWords.top);
  let rank = 0;
  for (let levels = view.i32(root, rootWords.levels); levels > 0; levels--) {
    const child = scorePlace(view, node, 1, bound, withEqual) - 1;
    rank += countBefore(view, node, child);
    node = childIn(view, node, child);
  }
  const first = firstIn(view, node);
  return rank + scorePlace(view, node, first, bound, withEqual) - first;
}

function scorePlace(
  view: View,
  node: number,
  from: number,
  bound: number,
  withEqual: boolean,
): number {
  let low = from;
  let high = endIn(view, node);
  while (low < high) {
    const middle = (low + high) >>> 1;
    const score = scoreIn(view, node, middle);
    if (score < bound || (withEqual && score === bound)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the number of entries with a key below bytes[start, end), or equal to it if `withEqual`.
 * The result is unspecified unless all scores are equal.
 */
export function rankOfKey(
  view: View,
  root: number,
  bytes: Uint8Array,
  start: number,
  end: number,
  withEqual: boolean,
): number {
  let node = view.i32(root, rootWords.top);
  let rank = 0;
  for (let levels = view.i32(root, rootWords.levels); levels > 0; levels--) {
    const child = keyPlace(view, node, 1, bytes, start, end, withEqual) - 1;
    rank += countBefore(view, node, child);
    node = childIn(view, node, child);
  }
  const first = firstIn(view, node);
  return rank + keyPlace(view, node, first, bytes, start, end, withEqual) - first;
}

function keyPlace(
  view: View,
  node: number,
  from: number,
  bytes: Uint8Array,
  start: number,
  end: number,
  withEqual: boolean,
): number {
  let low = from;
  let high = endIn(view, node);
  while (low < high) {
    const middle = (low + high) >>> 1;
    const record = recordIn(view, node, middle);
    const own = view.bytes(record);
    const at = view.base(record) + keyAt(view, record);
    const order = compareBytes(own, at, at + keyLength(view, record), bytes, start, end);
    if (order < 0 || (withEqual && order === 0)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** A reusable position in a tree. Any change to the tree invalidates it. */
export class TreeCursor {
  readonly #view: View;
  #leaf = 0;
  #at = 0;

  constructor(view: View) {
    this.#view = view;
  }

  /** Moves to the entry with this rank. Returns false if there is none. @hot */
  seek(root: number, rank: number): boolean {
    const view = this.#view;
    if (rank < 0 || rank >= count(view, root)) return false;
    let node = view.i32(root, rootWords.top);
    let left = rank;
    for (let levels = view.i32(root, rootWords.levels); levels > 0; levels--) {
      const counts = nodeHeadWords + 4 * view.i32(node, nodeWords.capacity);
      let word = counts;
      for (let below = view.i32(node, word); left >= below; below = view.i32(node, word)) {
        left -= below;
        word++;
      }
      node = childIn(view, node, word - counts);
    }
    this.#leaf = node;
    // `left` equals `rank` only in the first leaf, whose entries need not start at index 0.
    this.#at = left === rank ? firstIn(view, node) + left : left;
    return true;
  }

  /** Moves to the next entry. If there is none, returns false and invalidates the cursor. */
  next(): boolean {
    const view = this.#view;
    if (++this.#at < endIn(view, this.#leaf)) return true;
    this.#leaf = view.i32(this.#leaf, nodeWords.next);
    this.#at = 0;
    return this.#leaf !== 0;
  }

  /** Moves to the previous entry. If there is none, returns false and invalidates the cursor. */
  previous(): boolean {
    const view = this.#view;
    if (--this.#at >= firstIn(view, this.#leaf)) return true;
    this.#leaf = view.i32(this.#leaf, nodeWords.previous);
    if (this.#leaf === 0) return false;
    this.#at = endIn(view, this.#leaf) - 1;
    return true;
  }

  /**
   * Copies up to `wanted` entries, starting with the current one, into `records` and `scores`, and
   * moves past them. It stops at the end of the leaf or of the arrays, and returns the number
   * copied. The records are prefetched so that their cache misses overlap: a reply of 100 members
   * takes 19 µs instead of 46 µs (bench/micro/reply-elements.ts).
   */
  take(wanted: number, isForward: boolean, records: Int32Array, scores: Float64Array): number {
    const view = this.#view;
    const leaf = this.#leaf;
    const first = this.#at;
    const there = isForward ? endIn(view, leaf) - first : first + 1 - firstIn(view, leaf);
    const taken = Math.min(wanted, there, records.length);
    const step = isForward ? 1 : -1;
    for (let i = 0, at = first; i < taken; i++, at += step) {
      records[i] = recordIn(view, leaf, at);
      scores[i] = scoreIn(view, leaf, at);
    }
    view.prepare(records, taken, undefined);
    this.#at += step * (taken - 1);
    if (isForward) this.next();
    else this.previous();
    return taken;
  }

  score(): number {
    return scoreIn(this.#view, this.#leaf, this.#at);
  }

  record(): number {
    return recordIn(this.#view, this.#leaf, this.#at);
  }
}
