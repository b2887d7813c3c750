/**
 * The formats of stored vectors. A format consists of an element type and a measure of distance.
 * Each vector is stored with a scale, which is a factor that accounts for the vector's quantization
 * or normalization. For bit vectors the scale is the dimension. The measures are:
 *
 *   dot       1 - (a · b) × the scales of both vectors; float64 vectors have no scale
 *   l2        the squared Euclidean distance
 *   hamming   2 × the number of different bits / the query's scale
 *
 * Distances have single precision, except between float64 vectors. A distance of NaN is replaced by
 * infinity.
 */

export type ElementKind = 'float32' | 'float64' | 'float16' | 'bfloat16' | 'int8' | 'uint8' | 'bit';
export type Measure = 'dot' | 'l2' | 'hamming';

export interface VectorFormat {
  readonly element: ElementKind;
  readonly measure: Measure;
}

const numericKinds = ['float32', 'float64', 'float16', 'bfloat16', 'int8', 'uint8'] as const;

/** All formats. A vector graph stores its format as an index into this list. */
export const formats: readonly VectorFormat[] = [
  ...numericKinds.flatMap((element): VectorFormat[] => [
    { element, measure: 'dot' },
    { element, measure: 'l2' },
  ]),
  { element: 'bit', measure: 'hamming' },
];

const elementBits = {
  float32: 32,
  float64: 64,
  float16: 16,
  bfloat16: 16,
  int8: 8,
  uint8: 8,
  bit: 1,
} as const;

export function formatNumber({ element, measure }: VectorFormat): number {
  return formats.findIndex((format) => format.element === element && format.measure === measure);
}

/** Returns the size of a vector without padding. Bits are stored in 64-bit words. */
export function vectorBytes(element: ElementKind, dimension: number): number {
  if (element === 'bit') return 8 * Math.ceil(dimension / 64);
  return (elementBits[element] / 8) * dimension;
}
