/**
 * Memory layout of vector sets: elements, indexed by name in a table and a tree, and a graph of the
 * nodes that hold their vectors.
 *
 *   root      see `vectorWords`
 *   element   a record (structures/record.ts) whose key is the name; header words: node, attribute
 *   attribute word 0 its length, then its bytes
 *   node      see structures/vectors/layout.ts; its owner is the element, and the owner's words
 *             are the norm and the range of the vector, as 32-bit floats
 *
 * Vectors are normalized, so that a dot product measures similarity. A vector's range is the
 * largest magnitude among its components. The stored bytes are the same as in Redis's RDB files.
 * Depending on the quantization, a component is a float, an integer from -127 to 127 (where 127
 * stands for the range), or a bit that is set if the component is positive.
 */
import type { View } from '../../memory/view.ts';
import { formats, type VectorFormat, vectorBytes } from '../../structures/vectors/formats.ts';
import { graphWords } from '../../structures/vectors/layout.ts';

/** Words of the root. */
export const vectorWords = {
  ...graphWords,
  /** Number of elements that have an attribute. */
  attributes: 8,
  /** The block with the projection matrix for input vectors, or 0. */
  projection: 9,
  /** Dimension of input vectors, if there is a projection. */
  inputDimension: 10,
  /** Identifies the set within this process. */
  id: 11,
  /** Tree of the elements. All have the score 0, so they are ordered by name. */
  order: 14,
  /** Table of the elements. */
  elements: 15,
} as const;
/** The index, in doubles, of the root field that counts the nodes ever added. */
export const addedIndex = 6;
export const vectorRootBytes = 64;

/** The numbers are those used in RDB files. */
export const quantizations = { none: 0, int8: 1, binary: 2 } as const;
export type Quantization = (typeof quantizations)[keyof typeof quantizations];

/** The vector formats, indexed by `Quantization`. */
export const quantizedFormats: readonly VectorFormat[] = [
  { element: 'float32', measure: 'dot' },
  { element: 'int8', measure: 'dot' },
  { element: 'bit', measure: 'hamming' },
];

/**
 * The number of words that a vector set keeps in each graph node: the norm and the range. They
 * start at `normAt`.
 */
export const ownerWords = 2;
export const elementWords = { node: 1, attribute: 2 } as const;
export const attributeHeadBytes = 4;

export function quantizationOf(view: View, root: number): Quantization {
  const format = formats[view.i32(root, vectorWords.format)];
  return quantizedFormats.findIndex(({ element }) => element === format.element) as Quantization;
}

/** Returns the stored size of a vector. */
export function quantizedBytes(dimension: number, quantization: Quantization): number {
  return vectorBytes(quantizedFormats[quantization].element, dimension);
}

export function bytesOfVectors(view: View, root: number): number {
  const { element } = formats[view.i32(root, vectorWords.format)];
  return vectorBytes(element, view.i32(root, vectorWords.dimension));
}

/** Returns the word of a node that holds its norm. The next one holds its range. */
export function normAt(view: View, root: number): number {
  return view.i32(root, vectorWords.links) - ownerWords;
}
