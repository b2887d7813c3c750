/**
 * Nearest-neighbour search in an HNSW graph. Layer 0 links every node to some of its nearest
 * neighbours, layer 1 contains one in every `M` nodes, and so on. `M` is the maximum number of
 * links that a new node gets per layer. A search descends from the sparsest layer (Malkov and
 * Yashunin, "Efficient and robust approximate nearest neighbor search using Hierarchical Navigable
 * Small World graphs").
 *
 *   entry ──layer 2──▶ nearest there ──layer 1──▶ nearest there ──layer 0──▶ the nearest of all
 *
 * (1) A search uses the query vector that was last set with `distances.from` or
 *     `distances.fromNode`.
 * (2) Searches do not write to the arena, the memory in which the graph is stored.
 */
import type { Arena } from '../../memory/arena.ts';
import { DistanceHeap, Nearest } from './distance-heap.ts';
import { Distances } from './distances.ts';
import { graphWords, linksAt, pageNodes } from './layout.ts';
import { Visited } from './visited.ts';

/** A filter that returns true if a node is allowed in the results. It must not start a search. */
export type Accepts = (node: number) => boolean;

export interface Search {
  /** Size of the candidate list (`ef`). A larger value improves recall. */
  readonly breadth: number;
  readonly accepts?: Accepts | undefined;
  /** The maximum number of nodes whose links the search follows. */
  readonly effort?: number | undefined;
  /** Nodes within this distance are included in the results, besides the `breadth` nearest. */
  readonly reach?: number | undefined;
}

/**
 * The number of nodes whose distances a linear scan computes at once. The nodes are prefetched
 * together, so they must all fit in the CPU's cache.
 */
const scanBatch = 32;

export class GraphSearch {
  readonly distances: Distances;
  /** The result of the latest search. */
  readonly found = new Nearest();
  /** True if the latest search stopped because it reached its `effort` limit. */
  isCutShort = false;
  readonly #arena: Arena;
  readonly #near = new DistanceHeap('nearest');
  readonly #best = new DistanceHeap('farthest');
  readonly #visited = new Visited();
  readonly #entry = new Int32Array(1);
  #root = 0;
  #breadth = 0;
  #reach = Number.NEGATIVE_INFINITY;
  #accepts: Accepts | undefined;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.distances = new Distances(arena);
  }

  /** Selects the graph on which subsequent calls operate. */
  of(root: number): this {
    this.#root = root;
    this.distances.of(root);
    return this;
  }

  /** Returns the approximate nearest neighbours. The graph must have an entry point. */
  nearest(search: Search): Nearest {
    return this.inLayer(this.descend(0), 0, search);
  }

  /** Returns the exact nearest neighbours by a linear scan. */
  nearestOfAll(search: Search): Nearest {
    const arena = this.#arena;
    const count = arena.i32(this.#root, graphWords.count);
    const pages = arena.i32(this.#root, graphWords.pages);
    this.#begin(search);
    for (let index = 0; index < count; index += pageNodes) {
      const page = arena.i32(pages, index / pageNodes);
      const start = arena.base(page) >>> 2;
      this.#scan(arena.words(page), start, start + Math.min(pageNodes, count - index));
    }
    return this.#end();
  }

  /** Returns the exact nearest neighbours among the given nodes. */
  nearestOf(nodes: Int32Array, search: Search): Nearest {
    this.#begin(search);
    this.#scan(nodes, 0, nodes.length);
    return this.#end();
  }

  #scan(nodes: Int32Array, start: number, end: number): void {
    const { distances } = this;
    for (let first = start; first < end; first += scanBatch) {
      const count = Math.min(scanBatch, end - first);
      distances.measure(nodes, first, count);
      const { results } = distances;
      for (let i = 0; i < count; i++) {
        if (this.#isNear(results[i])) this.#keep(nodes[first + i], results[i]);
      }
    }
  }

  /** Descends greedily through the layers above `layer` and returns the nearest node found. */
  descend(layer: number): number {
    const arena = this.#arena;
    const root = this.#root;
    const { distances } = this;
    let node = arena.i32(root, graphWords.entry);
    let least = distances.to(node);
    for (let above = arena.i32(root, graphWords.top); above > layer;) {
      const from = node;
      const words = arena.words(from);
      const head = (arena.base(from) >>> 2) + linksAt(arena, root, from, above);
      const count = words[head] & 0xffff;
      distances.measure(words, head + 1, count);
      const { results } = distances;
      for (let i = 0; i < count; i++) {
        if (results[i] >= least) continue;
        least = results[i];
        node = words[head + 1 + i];
      }
      if (node === from) above--;
    }
    return node;
  }

  /** Searches one layer, starting at `entry`, which must be a node of that layer. */
  inLayer(entry: number, layer: number, search: Search): Nearest {
    const arena = this.#arena;
    const root = this.#root;
    const near = this.#near;
    const best = this.#best;
    const visited = this.#visited;
    const linksWord = arena.i32(root, graphWords.links);
    const effort = search.effort ?? Number.POSITIVE_INFINITY;
    this.#begin(search);
    near.clear();
    visited.clear(arena, 4 * linksWord);
    this.#entry[0] = entry;
    this.#visit(this.#entry, 0, 1);
    for (let expanded = 0; near.count > 0; expanded++) {
      const { distance, ref: node } = near;
      if (best.count >= this.#breadth && distance > best.distance && distance > this.#reach) break;
      this.isCutShort = expanded >= effort;
      if (this.isCutShort) break;
      near.pop();
      const words = arena.words(node);
      const word = layer === 0 ? linksWord : linksAt(arena, root, node, layer);
      const head = (arena.base(node) >>> 2) + word;
      this.#visit(words, head + 1, head + 1 + (words[head] & 0xffff));
    }
    return this.#end();
  }

  #visit(source: Int32Array, start: number, end: number): void {
    const visited = this.#visited;
    const first = visited.count;
    visited.addAll(source, start, end);
    const { nodes } = visited;
    const count = visited.count - first;
    this.distances.measure(nodes, first, count);
    const { results } = this.distances;
    for (let i = 0; i < count; i++) {
      const distance = results[i];
      if (!this.#isNear(distance)) continue;
      this.#near.push(nodes[first + i], distance);
      this.#keep(nodes[first + i], distance);
    }
  }

  #begin({ accepts, breadth, reach = Number.NEGATIVE_INFINITY }: Search): void {
    this.#best.clear();
    this.#breadth = breadth;
    this.#reach = reach;
    this.#accepts = accepts;
    this.isCutShort = false;
  }

  #end(): Nearest {
    this.#accepts = undefined;
    this.found.take(this.#best);
    return this.found;
  }

  #isNear(distance: number): boolean {
    const best = this.#best;
    return distance < best.distance || best.count < this.#breadth || distance <= this.#reach;
  }

  #keep(node: number, distance: number): void {
    const best = this.#best;
    if (this.#accepts !== undefined && !this.#accepts(node)) return;
    if (best.count < this.#breadth || best.distance <= this.#reach) best.push(node, distance);
    else best.replace(node, distance);
  }
}
