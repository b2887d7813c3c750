/**
 * A reusable cursor that iterates over a quicklist in one direction. It starts just before an
 * element, so `next` must be called before the first read. `Quicklists.remove` removes the current
 * element without ending the iteration.
 *
 *   cursor.start(view, listRef, true);
 *   while (cursor.next()) { cursor.read(element); … }
 *
 * (1) After `next` returns true, the current element is given by `nodeRef`, its `index` within the
 *     node, and its position `at` in the node's listpack. A plain node holds one large element
 *     instead of a listpack, and `at` is 0 in such a node.
 * (2) Any change to the list other than `remove` or an in-place `replace` invalidates the cursor,
 *     which must then be restarted.
 */

import type { View } from '../memory/view.ts';
import type { Element } from './element.ts';
import { startOf } from './floating-listpack.ts';
import * as listpack from './listpack.ts';
import type { ListpackSearch } from './listpack-search.ts';
import {
  count,
  firstOf,
  headNode,
  isPlain,
  lastOf,
  nextNode,
  nodeData,
  nodeElements,
  plainHeaderBytes,
  previousNode,
  readPacked,
  readPlain,
  tailNode,
} from './quicklist.ts';

export class QuicklistCursor {
  listRef = 0;
  /** The current node. It is 0 before the cursor is started and after the iteration has ended. */
  nodeRef = 0;
  /** The index of the element within its node. */
  index = 0;
  at = 0;
  isForward = true;
  /**
   * True if the fields above already describe the element that the next call of `next` moves to.
   */
  #arrives = false;
  #view: View;

  constructor(view: View) {
    this.#view = view;
  }

  /** Positions the cursor before the first element, or after the last one if going backwards. */
  start(view: View, listRef: number, isForward: boolean): void {
    this.#view = view;
    this.listRef = listRef;
    this.isForward = isForward;
    this.#enter(isForward ? headNode(view, listRef) : tailNode(view, listRef));
    this.#arrives = true;
  }

  /**
   * Positions the cursor so that `next` moves to the element at `index`, which counts from the end
   * if negative. Returns false if there is no such element.
   */
  startAt(view: View, listRef: number, index: number, isForward: boolean): boolean {
    this.start(view, listRef, isForward);
    const elements = count(view, listRef);
    const place = index < 0 ? elements + index : index;
    if (place < 0 || place >= elements) {
      this.nodeRef = 0;
      return false;
    }
    if (place < elements >>> 1) this.#seekForward(place);
    else this.#seekBackward(elements - 1 - place);
    return true;
  }

  #seekForward(place: number): void {
    const view = this.#view;
    let node = headNode(view, this.listRef);
    let left = place;
    for (let own = nodeElements(view, node); left >= own; own = nodeElements(view, node)) {
      left -= own;
      node = nextNode(view, node);
    }
    this.#place(node, left);
  }

  #seekBackward(place: number): void {
    const view = this.#view;
    let node = tailNode(view, this.listRef);
    let left = place;
    for (let own = nodeElements(view, node); left >= own; own = nodeElements(view, node)) {
      left -= own;
      node = previousNode(view, node);
    }
    this.#place(node, nodeElements(view, node) - 1 - left);
  }

  #place(node: number, index: number): void {
    this.nodeRef = node;
    this.index = index;
    this.at = 0;
    if (isPlain(this.#view, node)) return;
    const data = nodeData(this.#view, node);
    this.at = listpack.seek(this.#view, data, index, startOf(this.#view, data));
  }

  /** Moves to the next element in the cursor's direction. Returns false at the end. */
  next(): boolean {
    if (this.nodeRef === 0) return false;
    if (this.#arrives) {
      this.#arrives = false;
      return true;
    }
    if (this.isForward) this.#stepForward();
    else this.#stepBackward();
    return this.nodeRef !== 0;
  }

  /**
   * Moves to the next matching element, examining at most `most` elements. If there is none, it
   * returns false and the iteration ends. `search.passed` is set to the number of elements skipped.
   */
  find(search: ListpackSearch, most: number): boolean {
    let passed = 0;
    let isFound = false;
    while (!isFound && passed < most && this.next()) {
      isFound = this.#findInNode(search, most - passed);
      passed += search.passed;
    }
    search.passed = passed;
    if (!isFound) this.nodeRef = 0;
    return isFound;
  }

  /**
   * Searches the current node, starting at the current element. If nothing matches, the cursor
   * moves past the node.
   */
  #findInNode(search: ListpackSearch, most: number): boolean {
    const view = this.#view;
    const node = this.nodeRef;
    const data = nodeData(view, node);
    if (this.at === 0) {
      const start = view.base(data) + plainHeaderBytes;
      const isFound = search.is(view.bytes(data), start, start + view.i32(data, 0));
      search.passed = isFound ? 0 : 1;
      return isFound;
    }
    const { at, isForward } = this;
    const isFound = isForward
      ? search.forward(view, data, at, most)
      : search.backward(view, data, at, most, startOf(view, data));
    if (isFound) {
      this.at = search.at;
      this.index += isForward ? search.passed : -search.passed;
    } else {
      this.#enter(isForward ? nextNode(view, node) : previousNode(view, node));
      this.#arrives = true;
    }
    return isFound;
  }

  #stepForward(): void {
    if (this.at !== 0) {
      this.at = listpack.nextAt(this.#view, nodeData(this.#view, this.nodeRef), this.at);
      this.index++;
      if (this.at !== 0) return;
    }
    this.#enter(nextNode(this.#view, this.nodeRef));
  }

  #stepBackward(): void {
    if (this.at !== 0) {
      this.at = this.#before(this.at);
      this.index--;
      if (this.at !== 0) return;
    }
    this.#enter(previousNode(this.#view, this.nodeRef));
  }

  /** Moves to the node's first element in the cursor's direction. */
  #enter(node: number): void {
    this.nodeRef = node;
    this.index = 0;
    this.at = 0;
    if (node === 0) return;
    const view = this.#view;
    if (!this.isForward) this.index = nodeElements(view, node) - 1;
    if (isPlain(view, node)) return;
    this.at = this.isForward ? firstOf(view, node) : lastOf(view, node);
  }

  /**
   * Returns the position of the entry before `at` in the node's listpack, or 0 if there is none.
   */
  #before(at: number): number {
    const data = nodeData(this.#view, this.nodeRef);
    return listpack.previousAt(this.#view, data, at, startOf(this.#view, data));
  }

  /**
   * Advances past `elements` elements that the caller read directly from the node's listpack. `at`
   * is the position of the next entry. If the node has no more entries, `at` is the position of the
   * listpack's terminator when going forwards, and 0 when going backwards.
   */
  passed(elements: number, at: number): void {
    const node = this.nodeRef;
    this.#arrives = true;
    this.index += this.isForward ? elements : -elements;
    this.at = at;
    if (this.index < 0) this.#enter(previousNode(this.#view, node));
    else if (this.index === nodeElements(this.#view, node)) this.#enter(nextNode(this.#view, node));
  }

  /** Makes `element` refer to the cursor's current element. */
  read(element: Element): void {
    if (this.at === 0) readPlain(this.#view, this.nodeRef, element);
    else readPacked(this.#view, this.nodeRef, this.at, element);
  }

  /**
   * Called by `Quicklists.remove` after it removed the element but not its node. `at` is the new
   * position of the following element, or 0 if there is none.
   */
  removedFromNode(at: number): void {
    this.#arrives = true;
    const node = this.nodeRef;
    if (this.isForward) {
      this.at = at;
      if (at === 0) this.#enter(nextNode(this.#view, node));
      return;
    }
    this.at = at === 0 ? lastOf(this.#view, node) : this.#before(at);
    this.index--;
    if (this.at === 0) this.#enter(previousNode(this.#view, node));
  }

  /** Called by `Quicklists.remove` after it removed the node between `previous` and `next`. */
  removedNode(previous: number, next: number): void {
    this.#arrives = true;
    this.#enter(this.isForward ? next : previous);
  }
}
