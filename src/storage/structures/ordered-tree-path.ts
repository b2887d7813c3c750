/**
 * Remembers the root-to-leaf path of the latest search in an ordered tree, which is a B+tree sorted
 * by score and key (ordered-tree.ts). When the leaf at the end of the path changes, the methods
 * here update the inner nodes along the path.
 */
import type { Arena } from '../memory/arena.ts';
import { addToWord } from '../memory/counters.ts';
import {
  childFor,
  childIn,
  countIn,
  endIn,
  firstIn,
  headDoubles,
  recordIn,
  rootWords,
  scoreIn,
} from './ordered-tree.ts';
import { recordColumn, type TreeNodes } from './ordered-tree-nodes.ts';

/** Inner nodes have at least two children, so 2^31 entries need at most this many levels. */
export const levelsMax = 32;

export class TreePath {
  /** The inner node at each level. `places` holds the index of the child taken at that node. */
  readonly nodes = new Int32Array(levelsMax + 1);
  readonly places = new Int32Array(levelsMax + 1);
  placeInLeaf = 0;
  readonly #arena: Arena;
  readonly #editor: TreeNodes;

  constructor(arena: Arena, editor: TreeNodes) {
    this.#arena = arena;
    this.#editor = editor;
  }

  /** Descends to the leaf that holds or would hold the entry (score, record). */
  descend(root: number, score: number, record: number): number {
    const arena = this.#arena;
    const levels = arena.i32(root, rootWords.levels);
    let node = arena.i32(root, rootWords.top);
    for (let level = 0; level < levels; level++) {
      const child = childFor(arena, node, score, record);
      this.nodes[level] = node;
      this.places[level] = child;
      node = childIn(arena, node, child);
    }
    return node;
  }

  /**
   * Descends to the leaf that holds the entry with this rank. Sets `placeInLeaf` to the entry's
   * index within the leaf.
   */
  descendToRank(root: number, rank: number): number {
    const arena = this.#arena;
    const levels = arena.i32(root, rootWords.levels);
    let node = arena.i32(root, rootWords.top);
    let left = rank;
    for (let level = 0; level < levels; level++) {
      let child = 0;
      for (let below = countIn(arena, node, 0); left >= below;) {
        left -= below;
        below = countIn(arena, node, ++child);
      }
      this.nodes[level] = node;
      this.places[level] = child;
      node = childIn(arena, node, child);
    }
    this.placeInLeaf = firstIn(arena, node) + left;
    return node;
  }

  /** Descends to the first or the last leaf. */
  descendToEnd(root: number, isLast: boolean): number {
    const arena = this.#arena;
    const levels = arena.i32(root, rootWords.levels);
    let node = arena.i32(root, rootWords.top);
    for (let level = 0; level < levels; level++) {
      const child = isLast ? endIn(arena, node) - 1 : 0;
      this.nodes[level] = node;
      this.places[level] = child;
      node = childIn(arena, node, child);
    }
    return node;
  }

  /** Updates the entry counts along the path after the path's leaf has gained `added` entries. */
  addToCounts(root: number, added: number): void {
    const arena = this.#arena;
    const levels = arena.i32(root, rootWords.levels);
    addToWord(arena, root, rootWords.entries, added);
    for (let level = 0; level < levels; level++) {
      this.#editor.addToCount(this.nodes[level], this.places[level], added);
    }
  }

  /**
   * Updates the separator key in an ancestor after the first entry of the path's leaf has changed.
   */
  leafBegins(root: number, leaf: number): void {
    const arena = this.#arena;
    let level = arena.i32(root, rootWords.levels) - 1;
    while (level >= 0 && this.places[level] === 0) level--;
    if (level < 0) return;
    const node = this.nodes[level];
    const first = firstIn(arena, leaf);
    arena.setF64(node, headDoubles + this.places[level], scoreIn(arena, leaf, first));
    this.#editor.setWord(node, recordColumn, this.places[level], recordIn(arena, leaf, first));
  }
}
