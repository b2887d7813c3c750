/**
 * Creates and modifies id trees: B+trees that map 128-bit ids to a few 32-bit payload words
 * (id-tree.ts). A tree's `root` is a header block that never moves and that points to the top node.
 *
 * `insert`, `find` and `last` select the current entry, which `word` and `setWord` access. The
 * payload words of a new entry are uninitialised.
 *
 * (1) A leaf grows up to `nodeBytesMax` and is then split. If the new id belongs at the very end of
 *     the tree, the split leaves the old leaf full, because ids usually arrive in order.
 * (2) A node that is less than a quarter full is merged with a neighbour that has room for it.
 */
import type { Arena } from '../memory/arena.ts';
import { addToWord } from '../memory/counters.ts';
import { Id } from './id.ts';
import {
  childAt,
  childIndex,
  IdCursor,
  idIn,
  idWords,
  innerStride,
  isAt,
  lowerBound,
  nodeHeadWords,
  nodeWords,
  rootBytes,
  rootWords,
} from './id-tree.ts';

const nodeBytesMax = 1024;
const capacityFirst = 2;
/**
 * If a tree has only one leaf, that leaf never shrinks below this capacity, because some trees
 * drain and refill constantly.
 */
const capacityKept = 16;
/** Far deeper than any tree that fits in 2^32 blocks. */
const levelsMax = 32;

function capacityMax(stride: number): number {
  return Math.floor((nodeBytesMax / 4 - nodeHeadWords) / stride);
}

export class IdTrees {
  readonly #arena: Arena;
  /** The path from the top to a leaf: the inner nodes, and the child index taken in each. */
  readonly #nodes = new Int32Array(levelsMax);
  readonly #places = new Int32Array(levelsMax);
  #depth = 0;
  readonly #cursor: IdCursor;
  readonly #id = new Id();
  /** The current entry. */
  #leaf = 0;
  #place = 0;
  #stride = 0;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#cursor = new IdCursor(arena);
  }

  /** Creates an empty tree with `words` payload words per id. */
  create(words: number): number {
    const arena = this.#arena;
    const stride = idWords + words;
    const root = arena.alloc(rootBytes);
    const leaf = this.#newNode(capacityFirst, stride);
    arena.setI32(root, rootWords.entries, 0);
    arena.setI32(root, rootWords.levels, 0);
    arena.setI32(root, rootWords.top, leaf);
    arena.setI32(root, rootWords.stride, stride);
    arena.setI32(root, rootWords.first, leaf);
    arena.setI32(root, rootWords.last, leaf);
    return root;
  }

  /** Inserts the id and selects it. Returns false if the id already existed. */
  insert(root: number, id: Id): boolean {
    const arena = this.#arena;
    const isNew = !this.find(root, id);
    if (!isNew) return false;
    const leaf = this.#leaf;
    const stride = this.#stride;
    const entries = arena.i32(leaf, nodeWords.entries);
    const capacity = arena.i32(leaf, nodeWords.capacity);
    const most = capacityMax(stride);
    addToWord(arena, root, rootWords.entries, 1);
    if (entries === capacity && capacity < most) {
      this.#leaf = this.#resize(root, leaf, stride, Math.min(2 * capacity, most));
    } else if (entries === capacity) {
      this.#insertDivided(root, id);
      return true;
    }
    this.#open(this.#leaf, stride, this.#place, id);
    return true;
  }

  /** Selects the id. Returns false if it does not exist. */
  find(root: number, id: Id): boolean {
    const arena = this.#arena;
    this.#stride = arena.i32(root, rootWords.stride);
    this.#leaf = this.#descend(root, id);
    this.#place = lowerBound(arena, this.#leaf, this.#stride, id);
    return isAt(arena, this.#leaf, this.#stride, this.#place, id);
  }

  /** Selects the last id. The tree must not be empty. */
  last(root: number): void {
    const arena = this.#arena;
    this.#stride = arena.i32(root, rootWords.stride);
    this.#leaf = arena.i32(root, rootWords.last);
    this.#place = arena.i32(this.#leaf, nodeWords.entries) - 1;
  }

  /** Returns a payload word of the current entry. */
  word(index: number): number {
    return this.#arena.i32(this.#leaf, this.#wordsAt + index);
  }

  setWord(index: number, value: number): void {
    this.#arena.setI32(this.#leaf, this.#wordsAt + index, value);
  }

  readId(id: Id): Id {
    return idIn(this.#arena, this.#leaf, this.#wordsAt - idWords, id);
  }

  /** Removes the id. Returns false if it did not exist. */
  remove(root: number, id: Id): boolean {
    if (!this.find(root, id)) return false;
    this.removeFound(root);
    return true;
  }

  /** Removes the id that `find` has just selected. */
  removeFound(root: number): void {
    const arena = this.#arena;
    const leaf = this.#leaf;
    this.#close(leaf, this.#stride, this.#place, 1);
    addToWord(arena, root, rootWords.entries, -1);
    this.#rebalance(root, leaf, this.#stride, this.#depth - 1);
  }

  /** Copies the tree, including its payload words. */
  copy(root: number): number {
    const arena = this.#arena;
    const words = arena.i32(root, rootWords.stride) - idWords;
    const copied = this.create(words);
    const cursor = this.#cursor;
    for (let isMore = cursor.first(root); isMore; isMore = cursor.next()) {
      this.insert(copied, cursor.readId(this.#id));
      for (let i = 0; i < words; i++) this.setWord(i, cursor.word(i));
    }
    return copied;
  }

  free(root: number): void {
    while (this.takeLeaf(root, undefined));
  }

  /**
   * Frees the tree incrementally, one leaf per call, and pushes the first payload word of each
   * entry to `found`. Returns false when the whole tree has been freed.
   */
  takeLeaf(root: number, found: number[] | undefined): boolean {
    const arena = this.#arena;
    const leaf = arena.i32(root, rootWords.first);
    const stride = arena.i32(root, rootWords.stride);
    const entries = arena.i32(leaf, nodeWords.entries);
    if (found !== undefined) {
      for (let i = 0; i < entries; i++) {
        found.push(arena.i32(leaf, nodeHeadWords + i * stride + idWords));
      }
    }
    if (arena.i32(root, rootWords.levels) === 0) {
      arena.free(leaf);
      arena.free(root);
      return false;
    }
    addToWord(arena, root, rootWords.entries, -entries);
    // The path to the smallest id leads to the first leaf.
    this.#descend(root, this.#id.set(0, 0, 0, 0));
    this.#unlink(root, leaf);
    this.#drop(root, leaf, this.#depth - 1, 0);
    return true;
  }

  /** Returns the total size in bytes of the tree's blocks. */
  bytesUsed(root: number): number {
    const arena = this.#arena;
    const below = this.#bytesBelow(
      arena.i32(root, rootWords.top),
      arena.i32(root, rootWords.levels),
    );
    return arena.sizeOf(root) + below;
  }

  #bytesBelow(node: number, levels: number): number {
    const arena = this.#arena;
    let bytes = arena.sizeOf(node);
    if (levels === 0) return bytes;
    const entries = arena.i32(node, nodeWords.entries);
    for (let i = 0; i < entries; i++) {
      bytes += this.#bytesBelow(childAt(arena, node, i), levels - 1);
    }
    return bytes;
  }

  // Paths.

  get #wordsAt(): number {
    return nodeHeadWords + this.#place * this.#stride + idWords;
  }

  /** Returns the leaf that holds or would hold the id, and records the path to it. */
  #descend(root: number, id: Id): number {
    const arena = this.#arena;
    const levels = arena.i32(root, rootWords.levels);
    let node = arena.i32(root, rootWords.top);
    this.#depth = levels;
    for (let depth = 0; depth < levels; depth++) {
      const place = childIndex(arena, node, id);
      this.#nodes[depth] = node;
      this.#places[depth] = place;
      node = childAt(arena, node, place);
    }
    return node;
  }

  // Entries.

  #newNode(capacity: number, stride: number): number {
    const arena = this.#arena;
    const node = arena.alloc(4 * (nodeHeadWords + capacity * stride));
    arena.setI32(node, nodeWords.entries, 0);
    arena.setI32(node, nodeWords.capacity, capacity);
    arena.setI32(node, nodeWords.previous, 0);
    arena.setI32(node, nodeWords.next, 0);
    return node;
  }

  /** Inserts the id at index `place` of a node that is not full. */
  #open(node: number, stride: number, place: number, id: Id): void {
    const arena = this.#arena;
    const entries = arena.i32(node, nodeWords.entries);
    const at = nodeHeadWords + place * stride;
    arena.move(node, 4 * (at + stride), 4 * at, 4 * stride * (entries - place));
    arena.setI32(node, nodeWords.entries, entries + 1);
    arena.setI32(node, at, id.high);
    arena.setI32(node, at + 1, id.highLow);
    arena.setI32(node, at + 2, id.low);
    arena.setI32(node, at + 3, id.lowLow);
  }

  #close(node: number, stride: number, place: number, taken: number): void {
    const arena = this.#arena;
    const entries = arena.i32(node, nodeWords.entries);
    const at = nodeHeadWords + place * stride;
    const left = entries - place - taken;
    arena.move(node, 4 * at, 4 * (at + taken * stride), 4 * stride * left);
    arena.setI32(node, nodeWords.entries, entries - taken);
  }

  // Growing.

  /** Inserts the id at the current position by splitting a leaf that is full and cannot grow. */
  #insertDivided(root: number, id: Id): void {
    const arena = this.#arena;
    const leaf = this.#leaf;
    const entries = arena.i32(leaf, nodeWords.entries);
    const isAtEnd = this.#place === entries && arena.i32(root, rootWords.last) === leaf;
    const kept = isAtEnd ? entries : entries >>> 1;
    const other = this.#divide(leaf, this.#stride, kept);
    this.#linkBehind(root, leaf, other);
    if (isAtEnd || this.#place > kept) {
      this.#leaf = other;
      this.#place -= kept;
    }
    this.#open(this.#leaf, this.#stride, this.#place, id);
    this.#addChild(root, other, this.#depth - 1);
  }

  /** Moves all but the first `kept` entries to a new node, and returns that node. */
  #divide(node: number, stride: number, kept: number): number {
    const arena = this.#arena;
    const moved = arena.i32(node, nodeWords.entries) - kept;
    const other = this.#newNode(arena.i32(node, nodeWords.capacity), stride);
    const from = nodeHeadWords + kept * stride;
    arena.copyBlock(node, 4 * from, other, 4 * nodeHeadWords, 4 * stride * moved);
    arena.setI32(other, nodeWords.entries, moved);
    arena.setI32(node, nodeWords.entries, kept);
    return other;
  }

  /**
   * Adds `child`, the new node from a split, after the node that was split. Their parent is at
   * `depth` of the recorded path.
   */
  #addChild(root: number, child: number, depth: number): void {
    const arena = this.#arena;
    const id = idIn(arena, child, nodeHeadWords, this.#id);
    if (depth < 0) {
      this.#addTop(root, child, id);
      return;
    }
    const node = this.#nodes[depth];
    const place = this.#places[depth] + 1;
    const entries = arena.i32(node, nodeWords.entries);
    if (entries < arena.i32(node, nodeWords.capacity)) {
      this.#openChild(node, place, id, child);
      return;
    }
    const isAtEnd = place === entries;
    const kept = isAtEnd ? entries : entries >>> 1;
    const other = this.#divide(node, innerStride, kept);
    if (isAtEnd || place > kept) this.#openChild(other, place - kept, id, child);
    else this.#openChild(node, place, id, child);
    this.#addChild(root, other, depth - 1);
  }

  /** Creates a new top node whose children are the old top node and `child`. */
  #addTop(root: number, child: number, id: Id): void {
    const arena = this.#arena;
    const top = this.#newNode(capacityMax(innerStride), innerStride);
    this.#openChild(top, 0, id, arena.i32(root, rootWords.top));
    this.#openChild(top, 1, id, child);
    arena.setI32(root, rootWords.top, top);
    arena.setI32(root, rootWords.levels, arena.i32(root, rootWords.levels) + 1);
  }

  #openChild(node: number, place: number, id: Id, child: number): void {
    this.#open(node, innerStride, place, id);
    this.#setChild(node, place, child);
  }

  #setChild(node: number, place: number, child: number): void {
    this.#arena.setI32(node, nodeHeadWords + place * innerStride + idWords, child);
  }

  /** Changes the capacity of a tree's only leaf. */
  #resize(root: number, leaf: number, stride: number, capacity: number): number {
    const arena = this.#arena;
    const used = 4 * (nodeHeadWords + arena.i32(leaf, nodeWords.entries) * stride);
    const moved = arena.resize(leaf, used, 4 * (nodeHeadWords + capacity * stride));
    arena.setI32(moved, nodeWords.capacity, capacity);
    arena.setI32(root, rootWords.top, moved);
    arena.setI32(root, rootWords.first, moved);
    arena.setI32(root, rootWords.last, moved);
    return moved;
  }

  // Shrinking.

  /** Rebalances a node after a removal. The node's parent is at `depth` of the recorded path. */
  #rebalance(root: number, node: number, stride: number, depth: number): void {
    const arena = this.#arena;
    const entries = arena.i32(node, nodeWords.entries);
    if (depth < 0) {
      this.#repairRoot(root);
      return;
    }
    if (entries >= capacityMax(stride) >>> 2) return;
    const isLeaf = depth === this.#depth - 1;
    const place = this.#places[depth];
    if (entries === 0) {
      if (isLeaf) this.#unlink(root, node);
      this.#drop(root, node, depth, place);
      return;
    }
    const parent = this.#nodes[depth];
    const siblings = arena.i32(parent, nodeWords.entries);
    if (siblings === 1) return;
    const left = place > 0 ? place - 1 : place;
    const first = childAt(arena, parent, left);
    const second = childAt(arena, parent, left + 1);
    const had = arena.i32(first, nodeWords.entries);
    const added = arena.i32(second, nodeWords.entries);
    // Leave some room, so that the next insertion does not split the node again.
    if (had + added > (3 * capacityMax(stride)) >>> 2) return;
    const to = nodeHeadWords + had * stride;
    if (!isLeaf) this.#boundFirst(second, parent, left + 1);
    arena.copyBlock(second, 4 * nodeHeadWords, first, 4 * to, 4 * stride * added);
    arena.setI32(first, nodeWords.entries, had + added);
    if (isLeaf) this.#unlink(root, second);
    this.#drop(root, second, depth, left + 1);
  }

  /**
   * Copies the node's lower bound from `parent` into the id of the node's first entry. That id is
   * normally unused, but a merge moves the entry to an index where its id must be valid.
   */
  #boundFirst(node: number, parent: number, place: number): void {
    const at = nodeHeadWords + place * innerStride;
    this.#arena.copyBlock(parent, 4 * at, node, 4 * nodeHeadWords, 4 * idWords);
  }

  #repairRoot(root: number): void {
    const arena = this.#arena;
    let top = arena.i32(root, rootWords.top);
    let levels = arena.i32(root, rootWords.levels);
    for (; levels > 0 && arena.i32(top, nodeWords.entries) === 1; levels--) {
      const child = childAt(arena, top, 0);
      arena.free(top);
      top = child;
    }
    arena.setI32(root, rootWords.top, top);
    arena.setI32(root, rootWords.levels, levels);
    if (levels > 0) return;
    const capacity = arena.i32(top, nodeWords.capacity);
    if (capacity <= capacityKept || arena.i32(top, nodeWords.entries) > capacity >>> 2) return;
    this.#resize(root, top, arena.i32(root, rootWords.stride), capacity >>> 1);
  }

  /** Frees a node and removes it from its parent, which is at `depth` of the recorded path. */
  #drop(root: number, node: number, depth: number, place: number): void {
    const parent = this.#nodes[depth];
    this.#arena.free(node);
    this.#close(parent, innerStride, place, 1);
    this.#rebalance(root, parent, innerStride, depth - 1);
  }

  #linkBehind(root: number, leaf: number, other: number): void {
    const arena = this.#arena;
    const next = arena.i32(leaf, nodeWords.next);
    arena.setI32(other, nodeWords.previous, leaf);
    arena.setI32(other, nodeWords.next, next);
    arena.setI32(leaf, nodeWords.next, other);
    if (next !== 0) arena.setI32(next, nodeWords.previous, other);
    else arena.setI32(root, rootWords.last, other);
  }

  #unlink(root: number, leaf: number): void {
    const arena = this.#arena;
    const previous = arena.i32(leaf, nodeWords.previous);
    const next = arena.i32(leaf, nodeWords.next);
    if (previous !== 0) arena.setI32(previous, nodeWords.next, next);
    else arena.setI32(root, rootWords.first, next);
    if (next !== 0) arena.setI32(next, nodeWords.previous, previous);
    else arena.setI32(root, rootWords.last, previous);
  }
}
