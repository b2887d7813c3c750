/**
 * A B+tree of 128-bit ids (id.ts), each with a few 32-bit payload words. For example, streams use
 * it to index their nodes, and consumer groups use it to index their pending entries. This file
 * reads trees; `id-tree-editor.ts` modifies them.
 *
 * The root is a header block that points to the top node. The numbers below are word offsets.
 *
 *   root   0 entries | 1 levels of inner nodes | 2 top node | 3 words per leaf entry | 4 first leaf
 *          5 last leaf
 *   node   0 entries | 1 capacity | 2 previous leaf | 3 next leaf | entry | entry | ...
 *
 * A leaf entry is an id (four words) and its payload. An inner entry is an id and a child.
 *
 * (1) All ids under child i of an inner node are less than the id of entry i + 1. If i > 0, they
 *     are also greater than or equal to the id of entry i.
 * (2) A leaf can be empty only if it is the only leaf.
 */
import type { View } from '../memory/view.ts';
import type { Id } from './id.ts';

export const rootWords = { entries: 0, levels: 1, top: 2, stride: 3, first: 4, last: 5 } as const;
export const rootBytes = 24;
export const nodeWords = { entries: 0, capacity: 1, previous: 2, next: 3 } as const;
export const nodeHeadWords = 4;
export const idWords = 4;
/** Words per entry of an inner node. */
export const innerStride = idWords + 1;

/** Returns the number of ids in the tree. */
export function count(view: View, root: number): number {
  return view.i32(root, rootWords.entries);
}

/** Compares the id that starts at `words[at]` with `id`. Returns -1, 0 or 1. */
function compareAt(words: Int32Array, at: number, id: Id): number {
  let own = words[at];
  if (own !== id.high) return own >>> 0 < id.high >>> 0 ? -1 : 1;
  own = words[at + 1];
  if (own !== id.highLow) return own >>> 0 < id.highLow >>> 0 ? -1 : 1;
  own = words[at + 2];
  if (own !== id.low) return own >>> 0 < id.low >>> 0 ? -1 : 1;
  own = words[at + 3];
  if (own !== id.lowLow) return own >>> 0 < id.lowLow >>> 0 ? -1 : 1;
  return 0;
}

/** Returns the first index, starting at `from`, for which `compareAt` gives at least `least`. */
function search(view: View, node: number, stride: number, from: number, id: Id, least: number) {
  const words = view.words(node);
  const base = view.base(node) >>> 2;
  const first = base + nodeHeadWords;
  let low = from;
  let high = words[base + nodeWords.entries];
  // A queue adds at its end and removes at its front, so try these before the binary search.
  if (low >= high || compareAt(words, first + low * stride, id) >= least) return low;
  if (compareAt(words, first + (high - 1) * stride, id) < least) return high;
  for (low++, high--; low < high;) {
    const middle = (low + high) >>> 1;
    if (compareAt(words, first + middle * stride, id) < least) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the first index of a leaf whose id is at least `id`. */
export function lowerBound(view: View, leaf: number, stride: number, id: Id): number {
  return search(view, leaf, stride, 0, id, 0);
}

/** Returns the index of the child whose subtree holds or would hold the id. */
export function childIndex(view: View, node: number, id: Id): number {
  return search(view, node, innerStride, 1, id, 1) - 1;
}

export function childAt(view: View, node: number, place: number): number {
  return view.i32(node, nodeHeadWords + place * innerStride + idWords);
}

export function isAt(view: View, node: number, stride: number, place: number, id: Id): boolean {
  const words = view.words(node);
  const base = view.base(node) >>> 2;
  if (place >= words[base + nodeWords.entries]) return false;
  return compareAt(words, base + nodeHeadWords + place * stride, id) === 0;
}

/** Reads the id that starts at word offset `word` of a node. */
export function idIn(view: View, node: number, word: number, id: Id): Id {
  const words = view.words(node);
  const at = (view.base(node) >>> 2) + word;
  return id.set(words[at], words[at + 1], words[at + 2], words[at + 3]);
}

/** A reusable position in a tree. Inserting or removing an id invalidates the cursor. */
export class IdCursor {
  readonly #view: View;
  #leaf = 0;
  #place = 0;
  #stride = 0;

  constructor(view: View) {
    this.#view = view;
  }

  /** Moves to the first id at or after `id`. Returns false if there is none. */
  seek(root: number, id: Id): boolean {
    const view = this.#view;
    let node = view.i32(root, rootWords.top);
    for (let level = view.i32(root, rootWords.levels); level > 0; level--) {
      node = childAt(view, node, childIndex(view, node, id));
    }
    this.#leaf = node;
    this.#stride = view.i32(root, rootWords.stride);
    this.#place = lowerBound(view, node, this.#stride, id);
    return this.#isIn() || this.#enterNext();
  }

  /** Moves to the last id at or before `id`. Returns false if there is none. */
  seekBack(root: number, id: Id): boolean {
    if (!this.seek(root, id)) return this.last(root);
    return isAt(this.#view, this.#leaf, this.#stride, this.#place, id) || this.previous();
  }

  /** Moves to `id`. If `id` does not exist, moves to the next greater id and returns false. */
  find(root: number, id: Id): boolean {
    return this.seek(root, id) && isAt(this.#view, this.#leaf, this.#stride, this.#place, id);
  }

  first(root: number): boolean {
    const view = this.#view;
    this.#leaf = view.i32(root, rootWords.first);
    this.#stride = view.i32(root, rootWords.stride);
    this.#place = 0;
    return this.#isIn();
  }

  last(root: number): boolean {
    const view = this.#view;
    this.#leaf = view.i32(root, rootWords.last);
    this.#stride = view.i32(root, rootWords.stride);
    this.#place = view.i32(this.#leaf, nodeWords.entries) - 1;
    return this.#place >= 0;
  }

  /** Moves to the next id. If there is none, returns false and the cursor becomes invalid. */
  next(): boolean {
    this.#place++;
    return this.#isIn() || this.#enterNext();
  }

  /** Moves to the previous id. If there is none, returns false and the cursor becomes invalid. */
  previous(): boolean {
    if (--this.#place >= 0) return true;
    const view = this.#view;
    this.#leaf = view.i32(this.#leaf, nodeWords.previous);
    if (this.#leaf === 0) return false;
    this.#place = view.i32(this.#leaf, nodeWords.entries) - 1;
    return true;
  }

  readId(id: Id): Id {
    return idIn(this.#view, this.#leaf, nodeHeadWords + this.#place * this.#stride, id);
  }

  /** Returns a payload word of the current entry. */
  word(index: number): number {
    return this.#view.i32(this.#leaf, nodeHeadWords + this.#place * this.#stride + idWords + index);
  }

  /** `leaf` and `wordsAt` locate the payload words, for callers that write them. */
  get leaf(): number {
    return this.#leaf;
  }

  get wordsAt(): number {
    return nodeHeadWords + this.#place * this.#stride + idWords;
  }

  #isIn(): boolean {
    return this.#place < this.#view.i32(this.#leaf, nodeWords.entries);
  }

  #enterNext(): boolean {
    this.#leaf = this.#view.i32(this.#leaf, nodeWords.next);
    this.#place = 0;
    return this.#leaf !== 0;
  }
}
