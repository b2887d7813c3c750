/**
 * Memory layout of an HNSW graph of vectors. The graph's owner is a vector set or a search index.
 * The root is the graph's header. The owner embeds the root in one of its own memory blocks, and
 * may store extra words in each node. Words have 32 bits.
 *
 *   root    see `graphWords`
 *   pages   a reference to each page; a page has references to 1024 nodes
 *   node    0 index | 1 owner | 2 highest layer | 3 scale, a float (formats.ts)
 *           the vector, padded with zeros to a multiple of 16 bytes
 *           the owner's words
 *           for each layer from 0: link count (bits 0-15) and capacity (16-31) | references
 *
 * (1) Links are bidirectional within a layer.
 * (2) Node indexes are contiguous from 0. When a node is removed, the last node takes over its
 *     index.
 * (3) Nodes are allocated in kernel chunks: memory that the WebAssembly distance routines can read
 *     in place (memory/kernel-memory.ts).
 */
import type { View } from '../../memory/view.ts';

export const graphWords = {
  pages: 0,
  /** Number of nodes. */
  count: 1,
  dimension: 2,
  /** The index of the vector format in `formats` (formats.ts). */
  format: 3,
  /**
   * HNSW's `M`: the maximum number of links that a new node gets per layer. In layer 0, a node has
   * room for twice as many.
   */
  degree: 4,
  /** The node at which searches start. `top` is that node's highest layer. */
  entry: 5,
  top: 6,
  /**
   * The index of the word at which the links start in each node. The owner's words come before the
   * links.
   */
  links: 7,
} as const;
export const graphRootBytes = 32;

export const nodeWords = { index: 0, owner: 1, top: 2, scale: 3, vector: 4 } as const;
export const nodeHeadBytes = 16;

export const pageNodes = 1024;
export const layersMax = 16;

export function paddedBytes(bytes: number): number {
  return (bytes + 15) & ~15;
}

/** Returns the node at `index`, which must be less than the number of nodes. */
export function nodeAt(view: View, root: number, index: number): number {
  const page = view.i32(view.i32(root, graphWords.pages), Math.floor(index / pageNodes));
  return view.i32(page, index % pageNodes);
}

/** Returns the index of the word that holds a node's link count and capacity in `layer`. */
export function linksAt(view: View, root: number, node: number, layer: number): number {
  let word = view.i32(root, graphWords.links);
  for (let i = 0; i < layer; i++) word += 1 + (view.i32(node, word) >>> 16);
  return word;
}
