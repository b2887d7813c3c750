/**
 * Maintains `radix-tree-nodes` for XINFO: the number of nodes that Redis's radix tree would need to
 * index the stream's listpacks by ID. Starling uses a different tree, but the number depends only
 * on the IDs.
 *
 * In a radix tree, each ID ends in a leaf, and there is a branch wherever IDs diverge. Each
 * sequence of bytes between a branch and the next branch or leaf adds one compressed node. The
 * depth of a branch is the number of bytes that the IDs below it share.
 */
import type { Arena } from '../../memory/arena.ts';
import { Id, idBytes } from '../../structures/id.ts';
import { IdCursor } from '../../structures/id-tree.ts';
import { streamWords } from './stream-cursor.ts';

const bound = new Id();
const first = new Id();
const last = new Id();

export class RadixNodes {
  readonly #arena: Arena;
  readonly #cursor: IdCursor;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#cursor = new IdCursor(arena);
  }

  count(root: number): number {
    return 1 + this.#arena.i32(root, streamWords.radixNodes);
  }

  /** Call it while the stream has no node with this ID: before adding it, or after removing it. */
  change(root: number, id: Id, by: 1 | -1): void {
    const arena = this.#arena;
    const nodes = this.#nodesFor(arena.i32(root, streamWords.nodes), id);
    const had = arena.i32(root, streamWords.radixNodes);
    arena.setI32(root, streamWords.radixNodes, had + by * nodes);
  }

  /** Returns the number of radix nodes that the ID would add. */
  #nodesFor(tree: number, id: Id): number {
    const cursor = this.#cursor;
    const before = cursor.seekBack(tree, id) ? sharedBytes(cursor.readId(bound), id) : -1;
    const after = cursor.seek(tree, id) ? sharedBytes(cursor.readId(bound), id) : -1;
    const depth = Math.max(before, after);
    if (depth < 0) return 1;
    const leaf = edgeNodes(depth, idBytes);
    const below = this.#nextDepth(tree, id, depth);
    if (below === depth) return leaf;
    // The new branch splits an edge of two nodes.
    const isAdjacent = depth === 0 || this.#nextDepth(tree, id, depth - 1) < depth;
    return leaf + (isAdjacent ? 1 : 2) + edgeNodes(depth, below) - 2;
  }

  /**
   * Returns the depth of the first branch or leaf of the IDs that share `depth` bytes with `id`.
   */
  #nextDepth(tree: number, id: Id, depth: number): number {
    const cursor = this.#cursor;
    cursor.seek(tree, filled(id, depth, 0));
    cursor.readId(first);
    cursor.seekBack(tree, filled(id, depth, -1));
    return sharedBytes(first, cursor.readId(last));
  }
}

/** Counts a branch or leaf at depth `to` and the bytes that lead to it from a branch at `from`. */
function edgeNodes(from: number, to: number): number {
  return to > from + 1 ? 2 : 1;
}

function sharedBytes(a: Id, b: Id): number {
  if (a.high !== b.high) return Math.clz32(a.high ^ b.high) >> 3;
  if (a.highLow !== b.highLow) return 4 + (Math.clz32(a.highLow ^ b.highLow) >> 3);
  if (a.low !== b.low) return 8 + (Math.clz32(a.low ^ b.low) >> 3);
  return 12 + (Math.clz32(a.lowLow ^ b.lowLow) >> 3);
}

/** Returns the ID with the bits of `fill` after its first `depth` bytes. */
function filled({ high, highLow, low, lowLow }: Id, depth: number, fill: number): Id {
  return bound.set(
    filledWord(high, depth, fill),
    filledWord(highLow, depth - 4, fill),
    filledWord(low, depth - 8, fill),
    filledWord(lowLow, depth - 12, fill),
  );
}

function filledWord(word: number, keptBytes: number, fill: number): number {
  if (keptBytes >= 4) return word;
  const mask = -1 >>> (8 * Math.max(0, keptBytes));
  return (word & ~mask) | (fill & mask);
}
