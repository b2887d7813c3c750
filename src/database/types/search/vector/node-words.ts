/**
 * The extra 32-bit words that the index of a VECTOR field stores in the node of each vector
 * (structures/vectors/layout.ts). Their offsets are negative, because they are relative to the
 * start of the node's links. In addition, the node's standard `owner` word identifies the document
 * that contains the vector: it holds that document's slot in the index's document table.
 */

export const ownWords = {
  /** The node of the document's next vector, or 0. In a FLAT index, this is the only extra word. */
  next: -1,
  /** A 64-bit hash of the vector, which identifies the node in a saved graph (stored-graph.ts). */
  hashLow: -2,
  hashHigh: -3,
  /**
   * Used while a saved graph is being restored: the number of the node's record in the saved graph,
   * or -1.
   */
  record: -4,
} as const;

export const ownWordCounts = { FLAT: 1, HNSW: 4 } as const;
