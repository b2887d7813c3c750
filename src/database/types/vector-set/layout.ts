/**
 * The memory layout of vector sets. A set's elements are indexed by name, in both a hash table and
 * an ordered tree. Each element has a node in an HNSW graph, and the node holds the element's
 * vector. A set consists of these blocks of memory, in which a word has 32 bits:
 *
 *   root      the set's main block; see `vectorWords`
 *   element   a record (structures/record.ts) whose key is the element's name; its header
 *             refers to the element's node and attribute
 *   attribute the length in word 0, then the bytes
 *   node      see structures/vectors/layout.ts; the node's owner field refers to the element,
 *             and its extra words hold the vector's norm and range as 32-bit floats
 *
 * Vectors are normalized, so that a dot product measures similarity. A vector's range is the
 * largest magnitude among its components. A vector has the same bytes in memory as in Redis's RDB
 * files. The type of a component depends on the quantization:
 *
 * - NOQUANT: a float.
 * - Q8: an integer from -127 to 127, where 127 stands for the range.
 * - BIN: a bit that is set if the component is positive.
 */
import type { View } from '../../../storage/memory/view.ts';
import {
  formats,
  type VectorFormat,
  vectorBytes,
} from '../../../storage/structures/vectors/formats.ts';
import { graphWords } from '../../../storage/structures/vectors/layout.ts';

/** The positions of the fields in the root block, counted in words. */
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
  /**
   * The ordered tree of the elements. The tree sorts by score and then by name, and every element
   * is given the score 0.
   */
  order: 14,
  /** The hash table of the elements. */
  elements: 15,
} as const;
/**
 * The position, counted in doubles, of the root field that holds the number of nodes ever added.
 */
export const addedIndex = 6;
export const vectorRootBytes = 64;

/** The quantization types, numbered as in RDB files. */
export const quantizations = { none: 0, int8: 1, binary: 2 } as const;
export type Quantization = (typeof quantizations)[keyof typeof quantizations];

/** The vector formats, indexed by `Quantization`. */
export const quantizedFormats: readonly VectorFormat[] = [
  { element: 'float32', measure: 'dot' },
  { element: 'int8', measure: 'dot' },
  { element: 'bit', measure: 'hamming' },
];

/**
 * The number of extra words that a vector set stores in each graph node: one for the norm and one
 * for the range. `normAt` returns their position.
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

/**
 * Returns the index of the word that holds the vector's norm in each node. The following word holds
 * the vector's range.
 */
export function normAt(view: View, root: number): number {
  return view.i32(root, vectorWords.links) - ownerWords;
}
