/**
 * Computes vector distances in plain JavaScript. This is the reference implementation for the
 * WebAssembly kernels (kernels.ts). It is also used instead of them if the runtime has no
 * WebAssembly or a vector is too large for the kernels.
 */
import { type ElementKind, type VectorFormat, vectorBytes } from './formats.ts';
import { nodeHeadBytes, nodeWords } from './layout.ts';

const { fround } = Math;
const float = new Float32Array(1);
const floatBits = new Int32Array(float.buffer);

/** The location of a graph node, or of a `NodeImage` (a vector that is laid out like a node). */
export interface NodeBytes {
  readonly view: DataView;
  readonly at: number;
}

export function scalarDistance(
  { element, measure }: VectorFormat,
  dimension: number,
  nodes: readonly [query: NodeBytes, node: NodeBytes],
): number {
  const [query, node] = nodes;
  if (measure === 'hamming') {
    return fround(fround(2 * differentBits(query, node, dimension)) / scaleOf(query));
  }
  const read = elementReaders[element];
  let sum = 0;
  for (let i = 0; i < dimension; i++) {
    const one = read(query.view, query.at + nodeHeadBytes, i);
    const other = read(node.view, node.at + nodeHeadBytes, i);
    sum += measure === 'dot' ? one * other : (one - other) * (one - other);
  }
  let distance: number;
  if (element === 'float64') distance = measure === 'dot' ? 1 - sum : sum;
  else if (measure === 'l2') distance = fround(sum);
  else distance = fround(1 - fround(fround(sum) * fround(scaleOf(query) * scaleOf(node))));
  return Number.isNaN(distance) ? Number.POSITIVE_INFINITY : distance;
}

function differentBits(one: NodeBytes, other: NodeBytes, dimension: number): number {
  const end = nodeHeadBytes + vectorBytes('bit', dimension);
  let count = 0;
  for (let at = nodeHeadBytes; at < end; at += 4) {
    let bits = one.view.getInt32(one.at + at, true) ^ other.view.getInt32(other.at + at, true);
    bits -= (bits >>> 1) & 0x55555555;
    bits = (bits & 0x33333333) + ((bits >>> 2) & 0x33333333);
    count += Math.imul((bits + (bits >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
  }
  return count;
}

function scaleOf({ at, view }: NodeBytes): number {
  return view.getFloat32(at + 4 * nodeWords.scale, true);
}

/** Returns component `index` of the vector that starts at byte `at`. */
type ElementReader = (view: DataView, at: number, index: number) => number;

export const elementReaders: Readonly<Record<ElementKind, ElementReader>> = {
  float32: (view, at, index) => view.getFloat32(at + 4 * index, true),
  float64: (view, at, index) => view.getFloat64(at + 8 * index, true),
  // As in the kernels, the encodings of infinity and NaN are read as numbers above 65,504.
  float16: (view, at, index) =>
    floatOf((view.getInt16(at + 2 * index, true) << 13) & 0x8fffffff) * 2 ** 112,
  bfloat16: (view, at, index) => floatOf(view.getUint16(at + 2 * index, true) << 16),
  int8: (view, at, index) => view.getInt8(at + index),
  uint8: (view, at, index) => view.getUint8(at + index),
  bit: (view, at, index) => (view.getUint8(at + (index >>> 3)) >>> (index & 7)) & 1,
};

export function floatOf(bits: number): number {
  floatBits[0] = bits;
  return float[0];
}

export function bitsOf(value: number): number {
  float[0] = value;
  return floatBits[0];
}
