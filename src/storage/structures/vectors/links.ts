/**
 * Reads and changes the links between the nodes of an HNSW graph. Every change keeps the links
 * bidirectional.
 */
import type { Arena } from '../../memory/arena.ts';
import { linksAt } from './layout.ts';

export class Links {
  root = 0;
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** Returns the position of the node's first link in `arena.words(node)`. */
  first(node: number, layer: number): number {
    return (this.#arena.base(node) >>> 2) + linksAt(this.#arena, this.root, node, layer) + 1;
  }

  count(node: number, layer: number): number {
    return this.#arena.i32(node, linksAt(this.#arena, this.root, node, layer)) & 0xffff;
  }

  /** Returns a copy of the node's links. */
  list(node: number, layer: number): number[] {
    const words = this.#arena.words(node);
    const first = this.first(node, layer);
    const list: number[] = [];
    for (let i = 0, count = this.count(node, layer); i < count; i++) list.push(words[first + i]);
    return list;
  }

  isFull(node: number, layer: number): boolean {
    const head = this.#arena.i32(node, linksAt(this.#arena, this.root, node, layer));
    return (head & 0xffff) >= head >>> 16;
  }

  has(node: number, other: number, layer: number): boolean {
    return this.#find(node, other, linksAt(this.#arena, this.root, node, layer)) > 0;
  }

  /**
   * Searches the list of links that starts at index `word` of the node. Returns the index of the
   * word that refers to `other`, or 0 if there is none.
   */
  #find(node: number, other: number, word: number): number {
    const words = this.#arena.words(node);
    const head = (this.#arena.base(node) >>> 2) + word;
    for (let i = words[head] & 0xffff; i > 0; i--) if (words[head + i] === other) return word + i;
    return 0;
  }

  /** Links two nodes. Both must have room for another link. */
  link(node: number, other: number, layer: number): void {
    this.#add(node, other, layer);
    this.#add(other, node, layer);
  }

  unlink(node: number, other: number, layer: number): void {
    this.#drop(node, other, layer);
    this.#drop(other, node, layer);
  }

  /** Makes the links that point to `old` in one layer point to `node`, which is a copy of `old`. */
  redirect(old: number, node: number, layer: number): void {
    const arena = this.#arena;
    for (const other of this.list(node, layer)) {
      const word = linksAt(arena, this.root, other, layer);
      // A graph loaded from an RDB file can list a link twice. Each iteration redirects one of the
      // two occurrences.
      const at = this.#find(other, old, word);
      if (at > 0) arena.setI32(other, at, node);
    }
  }

  #add(node: number, other: number, layer: number): void {
    const arena = this.#arena;
    const word = linksAt(arena, this.root, node, layer);
    const head = arena.i32(node, word) + 1;
    arena.setI32(node, word, head);
    arena.setI32(node, word + (head & 0xffff), other);
  }

  #drop(node: number, other: number, layer: number): void {
    const arena = this.#arena;
    const word = linksAt(arena, this.root, node, layer);
    const at = this.#find(node, other, word);
    if (at === 0) return;
    const head = arena.i32(node, word);
    arena.setI32(node, at, arena.i32(node, word + (head & 0xffff)));
    arena.setI32(node, word, head - 1);
  }
}
