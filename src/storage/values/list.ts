/**
 * Lists. A short list is one listpack and a longer list is a quicklist. Conversions follow Redis
 * 7.2 (`listTypeTryConversion`), because OBJECT ENCODING and RDB files expose the encoding.
 *
 * `ref` is always the key's record, the memory block that stores the key. The record holds the
 * encoding and points to the root, the list's top-level block:
 *
 *   encodings.listpack     root = the listpack, which may be floating
 *   encodings.quicklist    root = the root of the quicklist
 *
 * A floating listpack does not start at the beginning of its block. The free space before the
 * listpack lets elements be added and removed at the front without moving the others.
 *
 * Methods update the record when the root moves or the encoding changes. Index 0 is the first
 * element and -1 is the last.
 *
 * All lists share one iterator: call `walk`, then `next` before each element.
 *
 * (1) Call `grow` before adding elements and `shrink` after removing them. A list may be empty in
 *     between. The caller must delete a list that ends up empty.
 * (2) During iteration the list may be modified only through the iterator, and its encoding does
 *     not change.
 * (3) Input bytes must not be in the list that is being modified.
 * (4) The record owns the root, and the root owns all other blocks of the list.
 */
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import type { Element } from '../structures/element.ts';
import { FloatingListpacks, startOf } from '../structures/floating-listpack.ts';
import * as listpack from '../structures/listpack.ts';
import type { Listpacks } from '../structures/listpack-editor.ts';
import { terminator } from '../structures/listpack-entry.ts';
import type { ListpackSearch } from '../structures/listpack-search.ts';
import * as quicklist from '../structures/quicklist.ts';
import { QuicklistCursor } from '../structures/quicklist-cursor.ts';
import type { Quicklists } from '../structures/quicklist-editor.ts';
import {
  exceedsLimit,
  flooredFill,
  nodeBytesMax,
  nodeBytesUsual,
  nodeElementsMax,
} from '../structures/quicklist-limits.ts';
import { encodingOf, encodings, rootOf, setEncoding, setRoot } from './value.ts';

/**
 * Maximum spare capacity of a list that is a single listpack, as a fraction of its size. The
 * fraction is small because the list may never grow.
 */
const roomShare = 0.25;

export function listLength(view: View, ref: number): number {
  const root = rootOf(view, ref);
  if (encodingOf(view, ref) === encodings.quicklist) return quicklist.count(view, root);
  return listpack.count(view, root, startOf(view, root));
}

export class Lists {
  readonly #arena: Arena;
  readonly #listpacks: Listpacks;
  readonly #floating: FloatingListpacks;
  readonly #quicklists: Quicklists;
  /** `list-max-listpack-size`, clamped to a minimum of -5. */
  #fill = -2;
  // Iterator state. `#at` is the position in a listpack; `#cursor` is used for a quicklist.
  readonly #cursor: QuicklistCursor;
  #walkRef = 0;
  #isQuicklist = false;
  #isForward = true;
  #at = 0;
  /** True if the iterator is just before the element at `#at`, so `next` must not advance. */
  #arrives = false;

  constructor(arena: Arena, listpacks: Listpacks, quicklists: Quicklists) {
    this.#arena = arena;
    this.#listpacks = listpacks;
    this.#floating = new FloatingListpacks(arena, listpacks, roomShare);
    this.#quicklists = quicklists;
    this.#cursor = new QuicklistCursor(arena);
  }

  /** Applies `list-max-listpack-size`; see quicklist-limits.ts. */
  setMaxListpackSize(fill: number): void {
    this.#fill = flooredFill(fill);
  }

  // Whole lists.

  /** Creates an empty list with the `listpack` encoding and returns its root. */
  create(): number {
    return this.#listpacks.create(0);
  }

  /** Creates an empty list with the `quicklist` encoding and returns its root. */
  createQuicklist(): number {
    return this.#quicklists.create(this.#fill);
  }

  /**
   * Reserves exactly the space needed to append the strings numbered [first, last) to an empty
   * list. String i is bytes[bounds[2 * i], bounds[2 * i + 1]).
   */
  reserve(ref: number, bytes: Uint8Array, bounds: Int32Array, first: number, last: number): void {
    if (encodingOf(this.#arena, ref) !== encodings.listpack) return;
    this.#arena.free(rootOf(this.#arena, ref));
    setRoot(this.#arena, ref, this.#listpacks.createFor(bytes, bounds, first, last));
  }

  /** Frees the list but not the record. */
  free(ref: number): void {
    const root = rootOf(this.#arena, ref);
    if (encodingOf(this.#arena, ref) === encodings.quicklist) this.#quicklists.free(root);
    else this.#arena.free(root);
  }

  /** Frees up to `nodes` nodes. Returns true when the whole list is freed. */
  freeSlice(ref: number, nodes: number): boolean {
    const root = rootOf(this.#arena, ref);
    if (encodingOf(this.#arena, ref) === encodings.quicklist) {
      return this.#quicklists.freeSlice(root, nodes) === 0;
    }
    this.#arena.free(root);
    return true;
  }

  /** Returns the root of a copy with the same encoding. */
  copy(ref: number): number {
    const root = rootOf(this.#arena, ref);
    if (encodingOf(this.#arena, ref) === encodings.quicklist) return this.#quicklists.copy(root);
    return this.#floating.copy(root);
  }

  /**
   * Returns the bytes used, excluding the record. For a quicklist this is estimated from `samples`
   * nodes, or from all nodes if `samples` is 0.
   */
  bytesUsed(ref: number, samples: number): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) !== encodings.quicklist) return arena.sizeOf(root);
    const nodes = quicklist.nodeCount(arena, root);
    let left = samples === 0 ? nodes : Math.min(samples, nodes);
    const seen = left;
    let bytes = 0;
    for (let node = quicklist.headNode(arena, root); left > 0; left--) {
      bytes += arena.sizeOf(node) + arena.sizeOf(quicklist.nodeData(arena, node));
      node = quicklist.nextNode(arena, node);
    }
    const all = seen === nodes ? bytes : Math.round((bytes / seen) * nodes);
    return arena.sizeOf(root) + all;
  }

  // Encodings.

  /** Call before adding or replacing `elements` elements with a total size of `bytes`. */
  grow(ref: number, bytes: number, elements: number): void {
    const arena = this.#arena;
    if (encodingOf(arena, ref) === encodings.quicklist) return;
    const root = rootOf(arena, ref);
    const start = startOf(arena, root);
    const total = listpack.byteLength(arena, root, start) + bytes;
    // Counting the elements of a very long listpack needs a scan, so count them only if the
    // configured limit is a number of elements rather than a size.
    const count = this.#fill < 0 ? 0 : listpack.count(arena, root, start) + elements;
    if (!exceedsLimit(this.#fill, total, count)) return;
    setRoot(arena, ref, this.#quicklists.fromListpack(this.#fill, root));
    setEncoding(arena, ref, encodings.quicklist);
  }

  /**
   * Call after removing elements. Converts a single-node quicklist to a listpack if the node is at
   * most half full.
   */
  shrink(ref: number): void {
    if (encodingOf(this.#arena, ref) === encodings.quicklist) this.#convert(ref, 2);
  }

  /** Call after building a list. Chooses the encoding that suits its size. */
  fit(ref: number): void {
    if (encodingOf(this.#arena, ref) === encodings.quicklist) this.#convert(ref, 1);
    else this.grow(ref, 0, 0);
  }

  /**
   * Converts a quicklist to a listpack if the quicklist consists of one packed node that is small
   * enough. The node's size and element count must be at most the node limits divided by `part`.
   */
  #convert(ref: number, part: number): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (quicklist.nodeCount(arena, root) !== 1) return;
    const node = quicklist.headNode(arena, root);
    if (quicklist.isPlain(arena, node)) return;
    if (quicklist.nodeDataBytes(arena, node) > nodeBytesMax(this.#fill) / part) return;
    if (quicklist.count(arena, root) > Math.floor(nodeElementsMax(this.#fill) / part)) return;
    setRoot(arena, ref, this.#quicklists.takeListpack(root));
    setEncoding(arena, ref, encodings.listpack);
  }

  // Operations at the head and tail.

  pushHead(ref: number, bytes: Uint8Array, start: number, end: number): void {
    const root = rootOf(this.#arena, ref);
    if (encodingOf(this.#arena, ref) === encodings.quicklist) {
      this.#quicklists.pushHead(root, bytes, start, end);
    } else {
      const most = nodeBytesUsual(this.#fill);
      this.#setRoot(ref, root, this.#floating.prepend(root, bytes, start, end, most));
    }
  }

  pushTail(ref: number, bytes: Uint8Array, start: number, end: number): void {
    const root = rootOf(this.#arena, ref);
    if (encodingOf(this.#arena, ref) === encodings.quicklist) {
      this.#quicklists.pushTail(root, bytes, start, end);
    } else {
      const most = nodeBytesUsual(this.#fill);
      this.#setRoot(ref, root, this.#floating.append(root, bytes, start, end, most));
    }
  }

  /** Points `element` at the first element. The list must not be empty. */
  readHead(ref: number, element: Element): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.quicklist) quicklist.readFirst(arena, root, element);
    else listpack.read(arena, root, startOf(arena, root) + listpack.headerBytes, element);
  }

  /** Points `element` at the last element. The list must not be empty. */
  readTail(ref: number, element: Element): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.quicklist) quicklist.readLast(arena, root, element);
    else listpack.read(arena, root, listpack.lastAt(arena, root, startOf(arena, root)), element);
  }

  /** Removes the first element of a list that is not empty. */
  popHead(ref: number): void {
    const root = rootOf(this.#arena, ref);
    if (encodingOf(this.#arena, ref) === encodings.quicklist) this.#quicklists.popHead(root);
    else this.#setRoot(ref, root, this.#floating.removeFirst(root));
  }

  /** Removes the last element of a list that is not empty. */
  popTail(ref: number): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.quicklist) this.#quicklists.popTail(root);
    else this.#setRoot(ref, root, this.#floating.removeLast(root));
  }

  // By index.

  /** Points `element` at the element at `index`. Returns false if the index is out of range. */
  readAt(ref: number, index: number, element: Element): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.quicklist) {
      if (!this.#cursor.startAt(arena, root, index, true)) return false;
      this.#cursor.read(element);
      return true;
    }
    const at = listpack.seek(arena, root, index, startOf(arena, root));
    if (at === 0) return false;
    listpack.read(arena, root, at, element);
    return true;
  }

  /** Replaces the element at `index`. Returns false if it is out of range. */
  replaceAt(ref: number, index: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    if (encodingOf(arena, ref) === encodings.quicklist) {
      if (!this.#cursor.startAt(arena, root, index, true)) return false;
      this.#quicklists.replace(this.#cursor, bytes, start, end);
      return true;
    }
    const settled = this.#settled(ref);
    const at = listpack.seek(arena, settled, index);
    if (at === 0) return false;
    this.#setRoot(ref, settled, this.#listpacks.replace(settled, at, bytes, start, end));
    return true;
  }

  /** Removes up to `elements` elements, starting at `index`. */
  removeRange(ref: number, index: number, elements: number): void {
    if (elements === 0) return;
    const root = rootOf(this.#arena, ref);
    if (encodingOf(this.#arena, ref) === encodings.quicklist) {
      this.#quicklists.removeRange(root, index, elements);
    } else {
      this.#setRoot(ref, root, this.#floating.removeRange(root, index, elements));
    }
  }

  /** Removes the first or last `most` elements that match. Returns the number removed. */
  removeMatches(ref: number, search: ListpackSearch, most: number, isForward: boolean): number {
    let removed = 0;
    this.walk(ref, isForward ? 0 : -1, isForward);
    while (removed < most && this.find(search, Number.POSITIVE_INFINITY)) {
      if (isForward && this.#isQuicklist && this.walkListpack !== 0) {
        removed += this.#quicklists.removeMatches(this.#cursor, search, most - removed);
      } else {
        this.remove();
        removed++;
      }
    }
    return removed;
  }

  // Iteration.

  /**
   * Starts iterating just before the element at `index`. Returns false if the index is out of
   * range.
   */
  walk(ref: number, index: number, isForward: boolean): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    this.#walkRef = ref;
    this.#isQuicklist = encodingOf(arena, ref) === encodings.quicklist;
    if (this.#isQuicklist) return this.#cursor.startAt(arena, root, index, isForward);
    this.#isForward = isForward;
    this.#at = listpack.seek(arena, root, index, startOf(arena, root));
    this.#arrives = true;
    return this.#at !== 0;
  }

  /** Advances to the next element. Returns false at the end. */
  next(): boolean {
    if (this.#isQuicklist) return this.#cursor.next();
    if (this.#at === 0) return false;
    if (this.#arrives) {
      this.#arrives = false;
      return true;
    }
    const root = rootOf(this.#arena, this.#walkRef);
    this.#at = this.#isForward
      ? listpack.nextAt(this.#arena, root, this.#at)
      : listpack.previousAt(this.#arena, root, this.#at, startOf(this.#arena, root));
    return this.#at !== 0;
  }

  /**
   * Advances to the next match, examining at most `most` elements. Returns false and ends the
   * iteration if there is no match. `search.passed` is the number of elements skipped.
   */
  find(search: ListpackSearch, most: number): boolean {
    if (this.#isQuicklist) return this.#cursor.find(search, most);
    const arena = this.#arena;
    search.passed = 0;
    if (most === 0 || !this.next()) return false;
    const root = rootOf(arena, this.#walkRef);
    const isFound = this.#isForward
      ? search.forward(arena, root, this.#at, most)
      : search.backward(arena, root, this.#at, most, startOf(arena, root));
    this.#at = isFound ? search.at : 0;
    return isFound;
  }

  /** The iterator's current listpack, or 0 for a large element that has its own node. */
  get walkListpack(): number {
    if (!this.#isQuicklist) return rootOf(this.#arena, this.#walkRef);
    return this.#cursor.at === 0 ? 0 : quicklist.nodeData(this.#arena, this.#cursor.nodeRef);
  }

  /** The position of the current element in `walkListpack`. */
  get walkAt(): number {
    return this.#isQuicklist ? this.#cursor.at : this.#at;
  }

  /**
   * Records that the caller consumed `elements` elements of the current listpack. `at` is the
   * position of the next element or of the terminator. When iterating in reverse, `at` is 0 once
   * the listpack's first element has been consumed.
   */
  passed(elements: number, at: number): void {
    if (this.#isQuicklist) {
      this.#cursor.passed(elements, at);
      return;
    }
    const root = rootOf(this.#arena, this.#walkRef);
    this.#arrives = true;
    this.#at = at === 0 || this.#arena.u8(root, at) === terminator ? 0 : at;
  }

  /** Points `element` at the current element. */
  read(element: Element): void {
    if (this.#isQuicklist) this.#cursor.read(element);
    else listpack.read(this.#arena, rootOf(this.#arena, this.#walkRef), this.#at, element);
  }

  /** Inserts before or after the current element, and ends the iteration. */
  insert(bytes: Uint8Array, start: number, end: number, isAfter: boolean): void {
    if (this.#isQuicklist) {
      if (isAfter) this.#quicklists.insertAfter(this.#cursor, bytes, start, end);
      else this.#quicklists.insertBefore(this.#cursor, bytes, start, end);
      return;
    }
    const at = this.#at - startOf(this.#arena, rootOf(this.#arena, this.#walkRef));
    const root = this.#settled(this.#walkRef);
    const moved = isAfter
      ? this.#listpacks.insertAfter(root, at, bytes, start, end)
      : this.#listpacks.insertBefore(root, at, bytes, start, end);
    this.#setRoot(this.#walkRef, root, moved);
  }

  /** Removes the current element. `next` continues with the following one. */
  remove(): void {
    if (this.#isQuicklist) {
      this.#quicklists.remove(this.#cursor);
      return;
    }
    const arena = this.#arena;
    const at = this.#at - startOf(arena, rootOf(arena, this.#walkRef));
    const root = this.#settled(this.#walkRef);
    const moved = this.#listpacks.remove(root, at);
    this.#setRoot(this.#walkRef, root, moved);
    this.#at = this.#listpacks.at;
    this.#arrives = true;
    if (this.#isForward) return;
    this.#at =
      this.#at === 0 ? listpack.lastAt(arena, moved) : listpack.previousAt(arena, moved, this.#at);
  }

  /** Converts the list's floating listpack to a regular one and returns it. */
  #settled(ref: number): number {
    const root = rootOf(this.#arena, ref);
    const settled = this.#floating.settle(root);
    this.#setRoot(ref, root, settled);
    return settled;
  }

  #setRoot(ref: number, root: number, moved: number): void {
    if (moved !== root) setRoot(this.#arena, ref, moved);
  }
}
