/**
 * Creates and modifies quicklists (quicklist.ts). Nodes are created, split and merged by the same
 * rules as in Redis 7.2. A packed node holds a listpack, and a plain node holds one large element.
 * quicklist-nodes.ts allocates and links the nodes.
 *
 * (1) The bytes to store must not lie in the list being edited.
 * (2) A cursor argument must be on an element, that is, its `next` must have returned true.
 */
import { assert } from '../../common/base/assert.ts';
import type { Arena } from '../memory/arena.ts';
import { FloatingListpacks, startOf } from './floating-listpack.ts';
import * as listpack from './listpack.ts';
import type { Listpacks } from './listpack-editor.ts';
import type { ListpackSearch } from './listpack-search.ts';
import {
  containerPacked,
  containerPlain,
  count,
  dataWord,
  elementsWord,
  fillOf,
  fillWord,
  headNode,
  headWord,
  isPlain,
  nextNode,
  nodeCount,
  nodeData,
  nodeDataBytes,
  nodeElements,
  nodesWord,
  previousNode,
  rootBytes,
  tailNode,
  tailWord,
} from './quicklist.ts';
import { QuicklistCursor } from './quicklist-cursor.ts';
import { QuicklistEnds } from './quicklist-ends.ts';
import {
  clampedFill,
  entryOverheadBytes,
  exceedsLimit,
  nodeBytesUsual,
  packedBytesMax,
  packedThresholdDefault,
} from './quicklist-limits.ts';
import { QuicklistNodes } from './quicklist-nodes.ts';

/** Merging two listpacks saves one header and one terminator. */
const mergeSavedBytes = listpack.emptyBytes;
/**
 * `nodeFirstBytes` is the initial block size of a new head or tail node if nodes have a byte limit.
 * `roomShare` is the free space added when a node grows, as a multiple of the bytes needed.
 */
const nodeFirstBytes = 1024;
const roomShare = 3;
/** The upper limit for `setPackedThreshold`: a little below 4 GiB. */
const packedThresholdMax = 2 ** 32 - 2 ** 20;

export class Quicklists {
  readonly nodes: QuicklistNodes;
  readonly #arena: Arena;
  readonly #listpacks: Listpacks;
  readonly #floating: FloatingListpacks;
  readonly #ends: QuicklistEnds;
  readonly #cursor: QuicklistCursor;
  #packedThreshold = packedThresholdDefault;

  constructor(arena: Arena, listpacks: Listpacks) {
    this.#arena = arena;
    this.nodes = new QuicklistNodes(arena);
    this.#listpacks = listpacks;
    this.#floating = new FloatingListpacks(arena, listpacks, roomShare);
    this.#ends = new QuicklistEnds(arena);
    this.#cursor = new QuicklistCursor(arena);
  }

  /** Sets the minimum element size for plain nodes (0: default). Returns false if it is too big. */
  setPackedThreshold(bytes: number): boolean {
    if (bytes > packedThresholdMax) return false;
    this.#packedThreshold = bytes === 0 ? packedThresholdDefault : bytes;
    return true;
  }

  // Whole lists.

  /** Creates an empty list. `fill` is the node size limit, as in list-max-listpack-size. */
  create(fill: number): number {
    const arena = this.#arena;
    const ref = arena.alloc(rootBytes);
    arena.setI32(ref, headWord, 0);
    arena.setI32(ref, tailWord, 0);
    arena.setI32(ref, elementsWord, 0);
    arena.setI32(ref, nodesWord, 0);
    arena.setI32(ref, fillWord, clampedFill(fill));
    return ref;
  }

  /** Creates a list whose only node takes over the listpack. If the listpack is empty, frees it. */
  fromListpack(fill: number, listpackRef: number): number {
    const ref = this.create(fill);
    this.appendListpack(ref, listpackRef);
    return ref;
  }

  /** Frees a list with a single packed node, and returns that node's listpack to the caller. */
  takeListpack(ref: number): number {
    const arena = this.#arena;
    const node = headNode(arena, ref);
    assert(nodeCount(arena, ref) === 1 && !isPlain(arena, node), 'quicklist: one packed node');
    const data = nodeData(arena, node);
    this.nodes.free(node);
    arena.free(ref);
    return data;
  }

  copy(ref: number): number {
    const arena = this.#arena;
    const copied = this.create(fillOf(arena, ref));
    for (let node = headNode(arena, ref); node !== 0; node = nextNode(arena, node)) {
      const data = nodeData(arena, node);
      if (isPlain(arena, node)) {
        this.nodes.append(
          copied,
          this.nodes.create(containerPlain, this.nodes.copyPlainData(data), 1),
        );
      } else {
        const block = this.#floating.copy(data);
        this.nodes.append(
          copied,
          this.nodes.create(containerPacked, block, nodeElements(arena, node)),
        );
      }
    }
    return copied;
  }

  free(ref: number): void {
    this.freeSlice(ref, Number.POSITIVE_INFINITY);
  }

  /**
   * Frees up to `nodes` nodes. Returns 0 if the whole list has been freed. Otherwise returns the
   * rest of the list, which is valid only as an argument for another call of this method.
   */
  freeSlice(ref: number, nodes: number): number {
    const arena = this.#arena;
    let node = headNode(arena, ref);
    for (let left = nodes; node !== 0 && left > 0; left--) {
      const next = nextNode(arena, node);
      arena.free(nodeData(arena, node));
      this.nodes.free(node);
      node = next;
    }
    arena.setI32(ref, headWord, node);
    if (node !== 0) return ref;
    arena.free(ref);
    return 0;
  }

  /** Appends the listpack as a node and takes ownership of it. An empty listpack is freed. */
  appendListpack(ref: number, listpackRef: number): void {
    const start = startOf(this.#arena, listpackRef);
    const elements = listpack.count(this.#arena, listpackRef, start);
    if (elements === 0) this.#arena.free(listpackRef);
    else this.nodes.append(ref, this.nodes.create(containerPacked, listpackRef, elements));
  }

  /** Appends the bytes as a plain node, whatever their size. */
  appendPlain(ref: number, bytes: Uint8Array, start: number, end: number): void {
    this.nodes.append(ref, this.nodes.createPlain(bytes, start, end));
  }

  // Operations at the head and the tail.

  /** Prepends an element. @hot bench/micro/listpack.ts */
  pushHead(ref: number, bytes: Uint8Array, start: number, end: number): void {
    if (!this.#isLarge(end - start) && this.#ends.pushHead(ref, bytes, start, end)) return;
    const arena = this.#arena;
    const head = headNode(arena, ref);
    if (this.#allowsInsert(ref, head, end - start)) {
      const data = nodeData(arena, head);
      const most = nodeBytesUsual(fillOf(arena, ref));
      this.nodes.setData(head, data, this.#floating.prepend(data, bytes, start, end, most));
      this.nodes.addNodeElements(head, 1);
    } else {
      this.#fit(head);
      this.nodes.link(ref, head, this.#nodeOf(bytes, start, end, this.#firstBytes(ref)), false);
    }
    this.nodes.addElements(ref, 1);
  }

  /** Appends an element. @hot bench/micro/listpack.ts */
  pushTail(ref: number, bytes: Uint8Array, start: number, end: number): void {
    if (!this.#isLarge(end - start) && this.#ends.pushTail(ref, bytes, start, end)) return;
    const arena = this.#arena;
    const tail = tailNode(arena, ref);
    if (this.#allowsInsert(ref, tail, end - start)) {
      const data = nodeData(arena, tail);
      const most = nodeBytesUsual(fillOf(arena, ref));
      this.nodes.setData(tail, data, this.#floating.append(data, bytes, start, end, most));
      this.nodes.addNodeElements(tail, 1);
    } else {
      this.#fit(tail);
      this.nodes.link(ref, tail, this.#nodeOf(bytes, start, end, this.#firstBytes(ref)), true);
    }
    this.nodes.addElements(ref, 1);
  }

  /** Removes the first element of a list that is not empty. */
  popHead(ref: number): void {
    if (this.#ends.popHead(ref)) return;
    const node = headNode(this.#arena, ref);
    if (nodeElements(this.#arena, node) === 1) {
      this.nodes.remove(ref, node);
      return;
    }
    const data = nodeData(this.#arena, node);
    this.nodes.setData(node, data, this.#floating.removeFirst(data));
    this.nodes.removedOne(ref, node);
  }

  /** Removes the last element of a list that is not empty. */
  popTail(ref: number): void {
    if (!this.#ends.popTail(ref)) this.#removeLast(ref, tailNode(this.#arena, ref));
  }

  /** Removes the last element of the node, and the node itself if that leaves it empty. */
  #removeLast(ref: number, node: number): void {
    if (nodeElements(this.#arena, node) === 1) {
      this.nodes.remove(ref, node);
      return;
    }
    const data = nodeData(this.#arena, node);
    this.nodes.setData(node, data, this.#floating.removeLast(data));
    this.nodes.removedOne(ref, node);
  }

  // Edits in the middle. They first convert a floating listpack (one that starts at an offset
  // within its block) to an ordinary listpack, which starts at offset 0.

  insertBefore(cursor: QuicklistCursor, bytes: Uint8Array, start: number, end: number): void {
    this.#insert(cursor, bytes, start, end, false);
  }

  insertAfter(cursor: QuicklistCursor, bytes: Uint8Array, start: number, end: number): void {
    this.#insert(cursor, bytes, start, end, true);
  }

  #insert(
    cursor: QuicklistCursor,
    bytes: Uint8Array,
    start: number,
    end: number,
    isAfter: boolean,
  ): void {
    const arena = this.#arena;
    const ref = cursor.listRef;
    const node = cursor.nodeRef;
    const size = end - start;
    const isAtEdge = cursor.index === (isAfter ? nodeElements(arena, node) - 1 : 0);
    this.nodes.addElements(ref, 1);
    if (this.#allowsInsert(ref, node, size)) {
      this.#insertInto(node, cursor.at, bytes, start, end, isAfter);
      return;
    }
    if (isAtEdge) {
      this.#insertAtEdge(ref, node, bytes, start, end, isAfter);
      return;
    }
    const split = this.#split(node, cursor.index, isAfter);
    if (this.#isLarge(size)) {
      const own = this.nodes.createPlain(bytes, start, end);
      this.nodes.link(ref, node, own, isAfter);
      this.nodes.link(ref, own, split, isAfter);
      return;
    }
    this.#addToEnd(split, bytes, start, end, !isAfter);
    this.nodes.link(ref, node, split, isAfter);
    this.#mergeAround(ref, node);
  }

  #insertInto(
    node: number,
    at: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    isAfter: boolean,
  ): void {
    const place = at - startOf(this.#arena, nodeData(this.#arena, node));
    const data = this.#settled(node);
    const moved = isAfter
      ? this.#listpacks.insertAfter(data, place, bytes, start, end)
      : this.#listpacks.insertBefore(data, place, bytes, start, end);
    this.nodes.setData(node, data, moved);
    this.nodes.addNodeElements(node, 1);
  }

  /** Inserts at the edge of a full node: into the neighbour if it has room, or as a new node. */
  #insertAtEdge(
    ref: number,
    node: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    isAfter: boolean,
  ): void {
    const arena = this.#arena;
    const neighbour = isAfter ? nextNode(arena, node) : previousNode(arena, node);
    if (this.#allowsInsert(ref, neighbour, end - start)) {
      this.#addToEnd(neighbour, bytes, start, end, !isAfter);
    } else {
      this.nodes.link(ref, node, this.#nodeOf(bytes, start, end, 0), isAfter);
    }
  }

  /** Appends or prepends an element to a packed node. */
  #addToEnd(node: number, bytes: Uint8Array, start: number, end: number, isLast: boolean): void {
    const data = this.#settled(node);
    const moved = isLast
      ? this.#listpacks.append(data, bytes, start, end)
      : this.#listpacks.prepend(data, bytes, start, end);
    this.nodes.setData(node, data, moved);
    this.nodes.addNodeElements(node, 1);
  }

  replace(cursor: QuicklistCursor, bytes: Uint8Array, start: number, end: number): void {
    const arena = this.#arena;
    const node = cursor.nodeRef;
    const wasPlain = isPlain(arena, node);
    const isLarge = this.#isLarge(end - start);
    if (wasPlain && isLarge) {
      arena.free(nodeData(arena, node));
      arena.setI32(node, dataWord, this.nodes.plainData(bytes, start, end));
    } else if (wasPlain) {
      this.#insert(cursor, bytes, start, end, true);
      this.nodes.remove(cursor.listRef, node);
    } else if (isLarge) {
      this.#replaceByPlain(cursor, bytes, start, end);
    } else {
      const at = cursor.at - startOf(arena, nodeData(arena, node));
      const data = this.#settled(node);
      this.nodes.setData(node, data, this.#listpacks.replace(data, at, bytes, start, end));
    }
  }

  /** Replaces an element of a packed node with a large element, splitting the node there. */
  #replaceByPlain(cursor: QuicklistCursor, bytes: Uint8Array, start: number, end: number): void {
    const arena = this.#arena;
    const ref = cursor.listRef;
    const node = cursor.nodeRef;
    const isLast = cursor.index === nodeElements(arena, node) - 1;
    const split = isLast ? 0 : this.#split(node, cursor.index, true);
    const own = this.nodes.createPlain(bytes, start, end);
    this.nodes.link(ref, node, own, true);
    if (split !== 0) this.nodes.link(ref, own, split, true);
    this.nodes.addElements(ref, 1);
    const isOnly = nodeElements(arena, node) === 1;
    this.#removeLast(ref, node);
    if (!isOnly) this.#mergeAround(ref, own);
  }

  /** Removes the cursor's current element. `cursor.next()` then moves to the following one. */
  remove(cursor: QuicklistCursor): void {
    const arena = this.#arena;
    const node = cursor.nodeRef;
    const previous = previousNode(arena, node);
    const next = nextNode(arena, node);
    if (nodeElements(arena, node) === 1) {
      this.nodes.remove(cursor.listRef, node);
      cursor.removedNode(previous, next);
      return;
    }
    const at = cursor.at - startOf(arena, nodeData(arena, node));
    const data = this.#settled(node);
    this.nodes.setData(node, data, this.#listpacks.remove(data, at));
    this.nodes.removedOne(cursor.listRef, node);
    cursor.removedFromNode(this.#listpacks.at);
  }

  /**
   * Removes up to `most` matches from the cursor's packed node, starting with its current element,
   * and moves the cursor past the node. Returns the number removed.
   */
  removeMatches(cursor: QuicklistCursor, search: ListpackSearch, most: number): number {
    const arena = this.#arena;
    const node = cursor.nodeRef;
    const at = cursor.at - startOf(arena, nodeData(arena, node));
    const data = this.#settled(node);
    this.nodes.setData(node, data, this.#listpacks.removeMatches(data, at, search, most));
    const removed = this.#listpacks.removedMatches;
    this.nodes.addNodeElements(node, -removed);
    this.nodes.addElements(cursor.listRef, -removed);
    cursor.removedFromNode(0);
    if (nodeElements(arena, node) === 0) this.nodes.remove(cursor.listRef, node);
    return removed;
  }

  /**
   * Removes up to `elements` elements starting at `index`, which counts from the end if negative.
   * Returns the number removed.
   */
  removeRange(ref: number, index: number, elements: number): number {
    const arena = this.#arena;
    if (elements <= 0 || !this.#cursor.startAt(arena, ref, index, true)) return 0;
    const before = count(arena, ref);
    let node = this.#cursor.nodeRef;
    let offset = this.#cursor.index;
    let left = elements;
    while (left > 0 && node !== 0) {
      const next = nextNode(arena, node);
      const own = nodeElements(arena, node);
      const removed = Math.min(left, own - offset);
      if (removed === own) this.nodes.remove(ref, node);
      else this.#removeFromNode(ref, node, offset, removed);
      left -= removed;
      node = next;
      offset = 0;
    }
    return before - count(arena, ref);
  }

  #removeFromNode(ref: number, node: number, offset: number, elements: number): void {
    const data = nodeData(this.#arena, node);
    this.nodes.setData(node, data, this.#floating.removeRange(data, offset, elements));
    this.nodes.addNodeElements(node, -elements);
    this.nodes.addElements(ref, -elements);
  }

  // Limits.

  #isLarge(size: number): boolean {
    return size >= this.#packedThreshold || size > packedBytesMax;
  }

  #allowsInsert(ref: number, node: number, size: number): boolean {
    const arena = this.#arena;
    if (node === 0 || this.#isLarge(size) || isPlain(arena, node)) return false;
    const bytes = nodeDataBytes(arena, node) + size + entryOverheadBytes;
    return !exceedsLimit(fillOf(arena, ref), bytes, nodeElements(arena, node) + 1);
  }

  #allowsMerge(ref: number, a: number, b: number): boolean {
    const arena = this.#arena;
    if (a === 0 || b === 0 || isPlain(arena, a) || isPlain(arena, b)) return false;
    const bytes = nodeDataBytes(arena, a) + nodeDataBytes(arena, b) - mergeSavedBytes;
    const elements = nodeElements(arena, a) + nodeElements(arena, b);
    return !exceedsLimit(fillOf(arena, ref), bytes, elements);
  }

  // Splitting and merging.

  /**
   * Splits a packed node beside the element at `index`, which stays in the node. Returns a new,
   * unlinked node. It holds the elements after `index` if `isAfter` is set, and otherwise the
   * elements before `index`. There must be at least one such element.
   */
  #split(node: number, index: number, isAfter: boolean): number {
    const arena = this.#arena;
    const data = this.#settled(node);
    const elements = nodeElements(arena, node);
    const kept = isAfter ? index + 1 : index;
    const at = listpack.seek(arena, data, kept);
    const back = this.#listpacks.copyFrom(data, at, elements - kept);
    const front = this.#listpacks.cutOff(data, at, kept);
    this.nodes.setPacked(node, isAfter ? front : back, isAfter ? kept : elements - kept);
    return isAfter
      ? this.nodes.create(containerPacked, back, elements - kept)
      : this.nodes.create(containerPacked, front, kept);
  }

  /**
   * Tries these merges in order: the two preceding nodes, the two following nodes, the node with
   * its predecessor, and the result with its successor.
   */
  #mergeAround(ref: number, node: number): void {
    const arena = this.#arena;
    const previous = previousNode(arena, node);
    if (previous !== 0) this.#tryMerge(ref, previousNode(arena, previous), previous);
    const next = nextNode(arena, node);
    if (next !== 0) this.#tryMerge(ref, next, nextNode(arena, next));
    const before = previousNode(arena, node);
    const merged = this.#tryMerge(ref, before, node) ? before : node;
    this.#tryMerge(ref, merged, nextNode(arena, merged));
  }

  /** Appends the elements of `b` to its predecessor `a`, if the limits allow it. */
  #tryMerge(ref: number, a: number, b: number): boolean {
    if (!this.#allowsMerge(ref, a, b)) return false;
    const arena = this.#arena;
    const elements = nodeElements(arena, a) + nodeElements(arena, b);
    const data = this.#listpacks.merge(this.#settled(a), this.#settled(b), elements);
    this.nodes.setPacked(a, data, elements);
    this.nodes.unlink(ref, b);
    return true;
  }

  // Nodes.

  /** Returns the initial block size for a new node that is expected to grow. */
  #firstBytes(ref: number): number {
    return fillOf(this.#arena, ref) < 0 ? nodeFirstBytes : 0;
  }

  #nodeOf(bytes: Uint8Array, start: number, end: number, capacity: number): number {
    if (this.#isLarge(end - start)) return this.nodes.createPlain(bytes, start, end);
    const empty = this.#listpacks.create(capacity);
    return this.nodes.create(containerPacked, this.#listpacks.append(empty, bytes, start, end), 1);
  }

  /** Releases the spare room of a node that is no longer at an end of the list. */
  #fit(node: number): void {
    if (node === 0 || isPlain(this.#arena, node)) return;
    const data = nodeData(this.#arena, node);
    this.nodes.setData(node, data, this.#floating.fit(data));
  }

  /** Converts the packed node's listpack to an ordinary one if it is floating, and returns it. */
  #settled(node: number): number {
    const data = nodeData(this.#arena, node);
    const settled = this.#floating.settle(data);
    this.nodes.setData(node, data, settled);
    return settled;
  }
}
