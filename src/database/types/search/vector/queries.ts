/**
 * KNN and range queries on a vector field. They choose between an HNSW graph search and a
 * brute-force scan. Both find nodes, each of which holds one vector, and the nodes are then mapped
 * to their documents. A document is identified by its slot in the index's document table.
 *
 * (1) A scan is used whenever it is expected to cost less, so small indexes and selective filters
 *     give exact results.
 * (2) If a graph search finds fewer than k documents or takes too long, a scan follows.
 */
import type { Arena } from '../../../../storage/memory/arena.ts';
import type { Nearest } from '../../../../storage/structures/vectors/distance-heap.ts';
import type { Accepts, GraphSearch } from '../../../../storage/structures/vectors/graph-search.ts';
import { nodeWords } from '../../../../storage/structures/vectors/layout.ts';

/**
 * The documents found, nearest first. For a document with several vectors, the distance is that of
 * its nearest vector.
 */
export interface Neighbors {
  readonly slots: number[];
  readonly distances: number[];
}

export interface NearestOptions {
  /** The documents that may be returned, without duplicates. The default is all. */
  readonly slots?: ArrayLike<number> | undefined;
  /**
   * An additional filter on documents. It is allowed to throw, but must not call a vector index.
   */
  readonly accepts?: ((slot: number) => boolean) | undefined;
  readonly efRuntime?: number | undefined;
  /** Forces a scan, so that the result is exact. */
  readonly isExact?: boolean | undefined;
}

/** The nodes of a field. The query vector has already been set on `search`. */
export interface QueryTarget {
  readonly arena: Arena;
  readonly search: GraphSearch;
  readonly nodeCount: number;
  readonly documentCount: number;
  /**
   * True if some nodes are marked as removed. Their owner is negative, and they are not counted.
   */
  readonly hasMarked: boolean;
  readonly slotsEnd: number;
  readonly hasGraph: boolean;
  readonly efRuntime: number;
  nodesOf(slots: ArrayLike<number>): Int32Array;
}

/** Up to this many nodes, a scan is about as fast as any graph search. */
const scannedMax = 512;
/** Following the links of one node in the graph costs as much as scanning this many nodes. */
const expansionCost = 20;
/**
 * The minimum `ef` (the size of HNSW's candidate list) that a range query uses to find its first
 * result.
 */
const rangeEfMin = 32;

export function nearest(target: QueryTarget, k: number, options: NearestOptions): Neighbors {
  const { documentCount, nodeCount, search } = target;
  const { slots } = options;
  const candidates = Math.min(documentCount, slots?.length ?? documentCount);
  const wanted = Math.min(k, candidates);
  if (wanted === 0) return { slots: [], distances: [] };
  const nodesPerDocument = nodeCount / documentCount;
  const least = Math.ceil(wanted * nodesPerDocument);
  if (target.hasGraph && options.isExact !== true) {
    const scanCost = candidates * nodesPerDocument;
    const effort = scanCost / expansionCost;
    const first = Math.max(least, options.efRuntime ?? target.efRuntime);
    // With a filter, the graph search visits `documentCount / candidates` nodes for each node that
    // passes. `efMax` is the largest `ef` at which the search is still cheaper than a scan.
    const efMax = scanCost > scannedMax ? (effort * candidates) / documentCount : 0;
    const accepts = first <= efMax ? nodeFilter(target, options) : undefined;
    for (let ef = first; ef <= efMax; ef *= 4) {
      const found = search.nearest({ breadth: ef, accepts, effort: 2 * effort });
      if (search.isCutShort) break;
      const neighbors = documentsOf(target, found, wanted);
      if (neighbors.slots.length === wanted) return neighbors;
      if (found.count < ef) break;
    }
  }
  const nodes = slots === undefined ? undefined : target.nodesOf(slots);
  const accepts = nodeFilter(target, { accepts: options.accepts });
  for (let ef = least; ; ef *= 4) {
    const found =
      nodes === undefined
        ? search.nearestOfAll({ breadth: ef, accepts })
        : search.nearestOf(nodes, { breadth: ef, accepts });
    const neighbors = documentsOf(target, found, wanted);
    if (neighbors.slots.length === wanted || found.count < ef) return neighbors;
  }
}

/**
 * Finds the documents within `radius`. The graph is explored up to a distance of
 * `radius * (1 + epsilon)`.
 */
export function within(target: QueryTarget, radius: number, epsilon: number): Neighbors {
  const { nodeCount, search } = target;
  const usesGraph = target.hasGraph && nodeCount > scannedMax;
  const accepts = nodeFilter(target, {});
  if (usesGraph) {
    search.nearest({
      accepts,
      breadth: Math.max(rangeEfMin, target.efRuntime),
      reach: radius * (1 + epsilon),
      effort: nodeCount / expansionCost,
    });
  }
  if (!usesGraph || search.isCutShort) search.nearestOfAll({ accepts, breadth: 1, reach: radius });
  const { found } = search;
  while (found.count > 0 && found.distances[found.count - 1] > radius) found.count--;
  return documentsOf(target, found, Number.POSITIVE_INFINITY);
}

function nodeFilter(target: QueryTarget, { accepts, slots }: NearestOptions): Accepts | undefined {
  const { arena, hasMarked, slotsEnd } = target;
  if (slots === undefined && accepts === undefined && !hasMarked) return undefined;
  const members = slots && bitsOf(slots, slotsEnd);
  return (node) => {
    const slot = arena.i32(node, nodeWords.owner);
    if (slot < 0 || (members && (members[slot >>> 5] & (1 << slot)) === 0)) return false;
    return accepts?.(slot) !== false;
  };
}

function bitsOf(slots: ArrayLike<number>, slotsEnd: number): Int32Array {
  const bits = new Int32Array((slotsEnd >>> 5) + 1);
  for (let i = 0; i < slots.length; i++) bits[slots[i] >>> 5] |= 1 << slots[i];
  return bits;
}

function documentsOf(target: QueryTarget, found: Nearest, most: number): Neighbors {
  const slots: number[] = [];
  const distances: number[] = [];
  const isMulti = target.nodeCount > target.documentCount;
  const seen = isMulti ? new Int32Array((target.slotsEnd >>> 5) + 1) : undefined;
  for (let i = 0; i < found.count && slots.length < most; i++) {
    const slot = target.arena.i32(found.refs[i], nodeWords.owner);
    if (seen !== undefined) {
      if ((seen[slot >>> 5] & (1 << slot)) !== 0) continue;
      seen[slot >>> 5] |= 1 << slot;
    }
    slots.push(slot);
    distances.push(found.distances[i]);
  }
  return { slots, distances };
}
