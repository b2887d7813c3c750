/**
 * Allocates, links and frees the nodes of quicklists (quicklist.ts), and keeps their counts. It
 * does not look inside a listpack; quicklist-editor.ts decides which elements a node holds.
 *
 * (1) A linked node belongs to its list, and a node owns its data.
 */
import type { Arena } from '../memory/arena.ts';
import {
  containerPacked,
  containerPlain,
  dataWord,
  elementsWord,
  headWord,
  kindOf,
  kindWord,
  nextNode,
  nextWord,
  nodeBytes,
  nodeCount,
  nodeData,
  nodeElements,
  nodesWord,
  plainHeaderBytes,
  previousNode,
  previousWord,
  tailNode,
  tailWord,
} from './quicklist.ts';

export class QuicklistNodes {
  /** The node at which defragmentation continues, or 0. It never refers to a freed node. */
  bookmark = 0;
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  createPlain(bytes: Uint8Array, start: number, end: number): number {
    return this.create(containerPlain, this.plainData(bytes, start, end), 1);
  }

  plainData(bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    const data = arena.allocUnfilled(plainHeaderBytes + end - start);
    arena.setI32(data, 0, end - start);
    arena.copyIn(data, plainHeaderBytes, bytes, start, end);
    return data;
  }

  create(container: number, data: number, elements: number): number {
    const arena = this.#arena;
    const node = arena.alloc(nodeBytes);
    arena.setI32(node, previousWord, 0);
    arena.setI32(node, nextWord, 0);
    arena.setI32(node, dataWord, data);
    arena.setI32(node, kindWord, kindOf(container, elements));
    return node;
  }

  /** Links a node after or before `beside`, which is 0 in an empty list. */
  link(ref: number, beside: number, node: number, isAfter: boolean): void {
    const arena = this.#arena;
    const previous = isAfter || beside === 0 ? beside : previousNode(arena, beside);
    const next = isAfter && beside !== 0 ? nextNode(arena, beside) : beside;
    this.#join(ref, previous, node);
    this.#join(ref, node, next);
    arena.setI32(ref, nodesWord, nodeCount(arena, ref) + 1);
  }

  /** Makes two nodes neighbours; 0 stands for the end of the list. */
  #join(ref: number, previous: number, next: number): void {
    const arena = this.#arena;
    if (previous === 0) arena.setI32(ref, headWord, next);
    else arena.setI32(previous, nextWord, next);
    if (next === 0) arena.setI32(ref, tailWord, previous);
    else arena.setI32(next, previousWord, previous);
  }

  /** Unlinks and frees the node. The caller disposes of its data and updates the element count. */
  unlink(ref: number, node: number): void {
    const arena = this.#arena;
    if (node === this.bookmark) this.bookmark = nextNode(arena, node);
    this.#join(ref, previousNode(arena, node), nextNode(arena, node));
    arena.setI32(ref, nodesWord, nodeCount(arena, ref) - 1);
    this.free(node);
  }

  free(node: number): void {
    if (node === this.bookmark) this.bookmark = 0;
    this.#arena.free(node);
  }

  remove(ref: number, node: number): void {
    this.addElements(ref, -nodeElements(this.#arena, node));
    this.#arena.free(nodeData(this.#arena, node));
    this.unlink(ref, node);
  }

  setPacked(node: number, data: number, elements: number): void {
    this.#arena.setI32(node, dataWord, data);
    this.#arena.setI32(node, kindWord, kindOf(containerPacked, elements));
  }

  copyPlainData(data: number): number {
    const length = plainHeaderBytes + this.#arena.i32(data, 0);
    const copied = this.#arena.allocUnfilled(length);
    this.#arena.copyBlock(data, 0, copied, 0, length);
    return copied;
  }

  append(ref: number, node: number): void {
    this.addElements(ref, nodeElements(this.#arena, node));
    this.link(ref, tailNode(this.#arena, ref), node, true);
  }

  setData(node: number, data: number, moved: number): void {
    if (moved !== data) this.#arena.setI32(node, dataWord, moved);
  }

  addNodeElements(node: number, added: number): void {
    this.#arena.setI32(node, kindWord, this.#arena.i32(node, kindWord) + added);
  }

  addElements(ref: number, added: number): void {
    this.#arena.setI32(ref, elementsWord, this.#arena.i32(ref, elementsWord) + added);
  }

  removedOne(ref: number, node: number): void {
    this.addNodeElements(node, -1);
    this.addElements(ref, -1);
  }
}
