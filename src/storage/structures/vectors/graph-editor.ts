/**
 * Links nodes into an HNSW graph (graph-search.ts) and unlinks them. Because links are
 * bidirectional, a node is removed at once and its neighbours are reconnected. No deleted nodes
 * remain to be skipped or collected.
 *
 * A link from A to B is called *covered* if another neighbour of A is nearer to B than A is. A
 * search can then do without that link. Uncovered links are preferred, which spreads a node's links
 * over different directions and keeps the long links that connect clusters (HNSW's selection
 * heuristic).
 *
 * (1) A node is full if it has no room for another link. A full node may drop a link to make room
 *     for a new one, but it never drops a link that is the neighbour's only link.
 */
import type { Arena } from '../../memory/arena.ts';
import type { GraphSearch } from './graph-search.ts';
import { graphWords, nodeAt, nodeWords } from './layout.ts';
import { Links } from './links.ts';

/**
 * The candidate list size (`ef`) of the search that finds new links for a node after a deletion.
 */
const repairBreadth = 100;
/**
 * After a deletion, a node with more links than this does not search for new neighbours, however
 * large `M` is.
 */
const repairedLinksMax = 24;
/** Limits how many links are considered at once, so that the work stays bounded if `M` is large. */
const comparedMax = 64;
/** The maximum number of new links that replace a link to a removed node. */
const replacementsMax = 2;
/** How many of a full node's longest links are tested for being covered. */
const coverTestsMax = 2;
/**
 * Candidates for links are examined in groups of this size, nearest first, because the more distant
 * candidates are rarely needed.
 */
const groupMax = 32;

export class GraphEditor {
  readonly links: Links;
  readonly #arena: Arena;
  readonly #search: GraphSearch;
  /**
   * The current group of candidates, and their distances. A candidate is dropped from the group
   * once a chosen neighbour covers the link to it.
   */
  readonly #group = new Int32Array(comparedMax);
  readonly #groupDistances = new Float64Array(comparedMax);
  /** The distances from a full node to each of its neighbours. */
  #lengths = new Float64Array(0);
  #root = 0;
  #degree = 0;

  constructor(arena: Arena, search: GraphSearch) {
    this.#arena = arena;
    this.#search = search;
    this.links = new Links(arena);
  }

  /** Selects the graph on which subsequent calls operate. */
  of(root: number): this {
    this.#root = root;
    this.#degree = this.#arena.i32(root, graphWords.degree);
    this.#search.of(root);
    this.links.root = root;
    return this;
  }

  /** Links a node into the graph. `breadth` is the `ef` of the neighbour search. */
  insert(node: number, breadth: number): void {
    const arena = this.#arena;
    const search = this.#search;
    if (arena.i32(this.#root, graphWords.entry) !== 0) {
      const top = Math.min(arena.i32(this.#root, graphWords.top), arena.i32(node, nodeWords.top));
      search.distances.fromNode(node);
      let near = search.descend(top);
      for (let layer = top; layer >= 0; layer--) {
        search.distances.fromNode(node);
        near = search.inLayer(near, layer, { breadth }).refs[0];
        this.#connect(node, layer);
      }
    }
    this.offerEntry(node);
  }

  /** Makes the node the entry point if its top layer is above that of the current entry point. */
  offerEntry(node: number): void {
    const arena = this.#arena;
    const isHigher = arena.i32(node, nodeWords.top) > arena.i32(this.#root, graphWords.top);
    if (isHigher || arena.i32(this.#root, graphWords.entry) === 0) this.#enterAt(node);
  }

  #enterAt(node: number): void {
    const arena = this.#arena;
    arena.setI32(this.#root, graphWords.entry, node);
    arena.setI32(this.#root, graphWords.top, node === 0 ? 0 : arena.i32(node, nodeWords.top));
  }

  /** Links the node to at most `M` results of the last search, skipping links that are covered. */
  #connect(node: number, layer: number): void {
    const wanted = this.#degree;
    const { count, distances, refs } = this.#search.found;
    const { links } = this;
    const chosen: number[] = [];
    let refusalsLeft = wanted;
    for (let next = 0; next < count && chosen.length < wanted && refusalsLeft > 0;) {
      let size = 0;
      for (; next < count && size < groupMax; next++) {
        if (refs[next] === node) continue;
        this.#group[size] = refs[next];
        this.#groupDistances[size++] = distances[next];
      }
      for (let i = 0; i < chosen.length && size > 0; i++)
        size = this.#uncovered(chosen[i], 0, size);
      for (let i = 0; i < size && chosen.length < wanted && refusalsLeft > 0; i++) {
        const other = this.#group[i];
        if (
          links.has(node, other, layer) ||
          this.#offer(other, node, layer, this.#groupDistances[i])
        ) {
          chosen.push(other);
          size = this.#uncovered(other, i + 1, size);
        } else refusalsLeft--;
      }
    }
    this.#fill(node, layer);
  }

  /** Drops the candidates in group[start, end) that `neighbour` covers. Returns the new end. */
  #uncovered(neighbour: number, start: number, end: number): number {
    const { distances } = this.#search;
    distances.fromNode(neighbour);
    distances.measure(this.#group, start, end - start);
    let kept = start;
    for (let i = start; i < end; i++) {
      const distance = this.#groupDistances[i];
      this.#group[kept] = this.#group[i];
      this.#groupDistances[kept] = distance;
      kept += +(distances.results[i - start] >= distance);
    }
    return kept;
  }

  /**
   * If the node has few links, adds more from the results of the last search. The node gets at
   * least one link, even if the new neighbour is full and has to drop another link.
   */
  #fill(node: number, layer: number): void {
    const { count, distances, refs } = this.#search.found;
    const { links } = this;
    const fewest = this.#degree >>> 1;
    for (let i = 0; i < count && links.count(node, layer) < fewest; i++) {
      const other = refs[i];
      if (other === node || links.isFull(other, layer) || links.has(node, other, layer)) continue;
      this.#offer(other, node, layer, distances[i]);
    }
    for (let i = 0; i < count && links.count(node, layer) === 0; i++) {
      if (refs[i] !== node) this.#offer(refs[i], node, layer, Number.NEGATIVE_INFINITY);
    }
  }

  /** Links two nodes if `to` has room or can drop a link. Returns true on success. */
  #offer(to: number, node: number, layer: number, distance: number): boolean {
    const { links } = this;
    if (links.isFull(node, layer)) return false;
    if (links.isFull(to, layer)) {
      const dropped = this.#spareLink(to, layer, distance);
      if (dropped === 0) return false;
      links.unlink(to, dropped, layer);
    }
    links.link(to, node, layer);
    return true;
  }

  /**
   * Returns the neighbour that a full node should drop to make room for a new link of length
   * `distance`, or 0 if it should drop none. A distant neighbour whose link is covered is
   * preferred. Otherwise the result is the farthest neighbour, provided that it is farther away
   * than `distance`.
   */
  #spareLink(node: number, layer: number, distance: number): number {
    const { links } = this;
    const { distances } = this.#search;
    const words = this.#arena.words(node);
    const first = links.first(node, layer);
    const count = links.count(node, layer);
    const fewest = distance === Number.NEGATIVE_INFINITY ? 1 : this.#degree >>> 1;
    if (this.#lengths.length < count) this.#lengths = new Float64Array(2 * count);
    const lengths = this.#lengths;
    distances.fromNode(node);
    distances.measure(words, first, count);
    for (let i = 0; i < count; i++) lengths[i] = distances.results[i];
    let farthest = 0;
    for (let tests = 0; tests < coverTestsMax;) {
      let longest = 0;
      for (let i = 1; i < count; i++) if (lengths[i] > lengths[longest]) longest = i;
      const length = lengths[longest];
      const other = words[first + longest];
      if (length === Number.NEGATIVE_INFINITY) break;
      lengths[longest] = Number.NEGATIVE_INFINITY;
      if (links.count(other, layer) <= fewest) continue;
      if (tests++ === 0 && length > distance) farthest = other;
      distances.fromNode(other);
      distances.measure(words, first, count);
      for (let i = 0; i < count; i++) {
        if (distances.results[i] < length && lengths[i] > Number.NEGATIVE_INFINITY) return other;
      }
    }
    return farthest;
  }

  /** Unlinks a node and reconnects its neighbours. */
  remove(node: number): void {
    const arena = this.#arena;
    const { links } = this;
    const neighbours: number[][] = [];
    for (let layer = 0, top = arena.i32(node, nodeWords.top); layer <= top; layer++) {
      const others = links.list(node, layer);
      for (const other of others) links.unlink(node, other, layer);
      neighbours.push(others);
    }
    if (arena.i32(this.#root, graphWords.entry) === node) this.#leaveEntry(node, neighbours.flat());
    neighbours.forEach((others, layer) => {
      for (let i = 0; i < others.length; i += comparedMax) {
        const candidates = others.slice(i, i + comparedMax);
        for (const other of candidates) this.#reconnect(other, layer, candidates);
      }
      for (const other of others) this.#repair(other, layer);
    });
  }

  /**
   * Replaces `node` as the entry point. The new entry point is the neighbour with the highest top
   * layer. If `node` has no neighbours, all other nodes are considered.
   */
  #leaveEntry(node: number, neighbours: readonly number[]): void {
    const arena = this.#arena;
    this.#enterAt(0);
    for (const other of neighbours) this.offerEntry(other);
    if (neighbours.length > 0) return;
    for (let i = arena.i32(this.#root, graphWords.count) - 1; i >= 0; i--) {
      const other = nodeAt(arena, this.#root, i);
      if (other !== node) this.offerEntry(other);
    }
  }

  /**
   * Reconnects a node whose neighbour was removed. `candidates` are the removed node's neighbours.
   * The node is linked to the nearest candidates whose links would not be covered.
   */
  #reconnect(node: number, layer: number, candidates: readonly number[]): void {
    const { links } = this;
    const { distances } = this.#search;
    const group = this.#group;
    const groupDistances = this.#groupDistances;
    let size = 0;
    for (const other of candidates) if (other !== node) group[size++] = other;
    distances.fromNode(node);
    distances.measure(group, 0, size);
    for (let i = 0; i < size; i++) groupDistances[i] = distances.results[i];
    const words = this.#arena.words(node);
    const first = links.first(node, layer);
    const count = Math.min(comparedMax, links.count(node, layer));
    for (let i = 0; i < count && size > 0; i++) size = this.#uncovered(words[first + i], 0, size);
    for (let left = replacementsMax; left > 0 && size > 0; left--) {
      let nearest = 0;
      for (let i = 1; i < size; i++) if (groupDistances[i] < groupDistances[nearest]) nearest = i;
      const other = group[nearest];
      const distance = groupDistances[nearest];
      group[nearest] = group[--size];
      groupDistances[nearest] = groupDistances[size];
      if (links.has(node, other, layer) || this.#offer(other, node, layer, distance)) {
        size = this.#uncovered(other, 0, size);
      }
    }
  }

  /** Searches for new neighbours if a node has few links. */
  #repair(node: number, layer: number): void {
    const search = this.#search;
    if (this.links.count(node, layer) > Math.min(repairedLinksMax, 0.375 * this.#degree)) return;
    if (layer > this.#arena.i32(this.#root, graphWords.top)) return;
    search.distances.fromNode(node);
    search.inLayer(search.descend(layer), layer, { breadth: repairBreadth });
    this.#connect(node, layer);
  }
}
