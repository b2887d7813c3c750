/**
 * Builds a vector set from the HNSW graph nodes in an RDB file. In the file, a link between nodes
 * is stored as the ID of its target, which may not have been read yet.
 *
 *   begin ──▶ add, node by node ──▶ finish(nodes) until it returns true
 *
 * (1) Until `finish` completes, links hold placeholder numbers instead of references to nodes.
 *     During that time the set can be freed, but must not be used.
 * (2) The set is rejected unless every link is bidirectional. To check this, the loader computes a
 *     keyed hash of each link's pair of nodes, and keeps a running sum. A link in one direction
 *     adds its hash, and the reverse link subtracts the same hash, so the sum must be 0 at the end.
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import type { Hasher } from '../../../storage/structures/hasher.ts';
import { linksAt, nodeAt, nodeWords } from '../../../storage/structures/vectors/layout.ts';
import { vectorWords } from './layout.ts';
import type { VectorSets } from './vector-sets.ts';
import type { Vector } from './vector-space.ts';

export interface LoadedNode {
  readonly id: number;
  readonly top: number;
  readonly vector: Vector;
  /** For each layer, `links` has the IDs of the linked nodes and `rooms` has the link capacity. */
  readonly links: readonly (readonly number[])[];
  readonly rooms: readonly number[];
}

const secretText = new Uint8Array([1, 2, 3, 4, 5, 6, 7, 8]);

export class VectorLoader {
  readonly #arena: Arena;
  readonly #sets: VectorSets;
  readonly #secrets: readonly [number, number];
  #root = 0;
  /** Maps a node ID to its placeholder number. */
  #numbers = new Map<number, number>();
  /** Maps a placeholder number to its node, or to 0 if the node has not been read yet. */
  #nodes: number[] = [];
  #finished = 0;
  readonly #sums = new Int32Array(2);

  constructor(arena: Arena, hasher: Hasher, sets: VectorSets) {
    this.#arena = arena;
    this.#sets = sets;
    this.#secrets = [hasher.hash(secretText, 0, 8), hasher.hash(secretText, 1, 8)];
  }

  begin(root: number): void {
    this.#root = root;
    this.#numbers = new Map();
    this.#nodes = [];
    this.#finished = 0;
    this.#sums.fill(0);
  }

  #numberOf(id: number): number {
    const known = this.#numbers.get(id);
    if (known !== undefined) return known;
    const number = this.#nodes.push(0) - 1;
    this.#numbers.set(id, number);
    return number;
  }

  /** Creates the node of a new element. Returns false if the ID is a duplicate. */
  add(element: number, { id, links, rooms, top, vector }: LoadedNode): boolean {
    const arena = this.#arena;
    const root = this.#root;
    const number = this.#numberOf(id);
    const isNew = this.#nodes[number] === 0;
    const node = this.#sets.newNode(root, element, top, vector, rooms);
    this.#nodes[number] = node;
    links.forEach((ids, layer) => {
      const word = linksAt(arena, this.#root, node, layer);
      arena.setI32(node, word, arena.i32(node, word) | ids.length);
      ids.forEach((other, i) => {
        arena.setI32(node, word + 1 + i, this.#numberOf(other));
      });
    });
    const entry = arena.i32(root, vectorWords.entry);
    if (entry === 0 || top > arena.i32(root, vectorWords.top)) {
      arena.setI32(root, vectorWords.entry, node);
      arena.setI32(root, vectorWords.top, top);
    }
    return isNew;
  }

  /**
   * Resolves the links of up to `nodes` nodes. Returns true when all nodes are done, false if some
   * remain, or 'broken' if the links are invalid.
   */
  finish(nodes: number): boolean | 'broken' {
    const count = this.#arena.i32(this.#root, vectorWords.count);
    const end = Math.min(count, this.#finished + nodes);
    while (this.#finished < end) {
      if (!this.#resolve(nodeAt(this.#arena, this.#root, this.#finished++))) return 'broken';
    }
    if (end < count) return false;
    this.#numbers = new Map();
    this.#nodes = [];
    return this.#sums[0] === 0 && this.#sums[1] === 0 ? true : 'broken';
  }

  #resolve(node: number): boolean {
    const arena = this.#arena;
    for (let layer = arena.i32(node, nodeWords.top); layer >= 0; layer--) {
      const word = linksAt(arena, this.#root, node, layer);
      const links = arena.i32(node, word) & 0xffff;
      for (let at = word + 1; at <= word + links; at++) {
        const other = this.#nodes[arena.i32(node, at)];
        if (other === 0 || other === node || arena.i32(other, nodeWords.top) < layer) return false;
        this.#sum(node, other, layer);
        arena.setI32(node, at, other);
      }
    }
    return true;
  }

  #sum(node: number, other: number, layer: number): void {
    const sign = node < other ? 1 : -1;
    const [low, high] = node < other ? [node, other] : [other, node];
    this.#secrets.forEach((secret, i) => {
      this.#sums[i] += sign * mix(mix(mix(secret, low), high), layer + secret);
    });
  }
}

/** Combines two numbers with the MurmurHash3 finalizer. */
function mix(one: number, other: number): number {
  let mixed = one ^ other;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) + (one << 5);
}
