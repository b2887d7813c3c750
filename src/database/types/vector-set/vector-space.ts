/**
 * The vectors of a vector set. The cosine distance between two vectors is 0 if they point in the
 * same direction, and 2 if they point in opposite directions.
 *
 *   client's floats ──project──▶ floats ──take──▶ normalized and quantized Vector
 *
 * (1) Every calculation that determines the stored bytes uses 32-bit floats, in the same order of
 *     operations as Redis 8.0, and avoids the distance kernels (structures/vectors/kernels.ts).
 *     Every replica therefore stores the same vector.
 * (2) A zero vector has no direction, and its distance from any vector is 1.
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import { nodeHeadBytes } from '../../../storage/structures/vectors/layout.ts';
import { NodeImage } from '../../../storage/structures/vectors/node-image.ts';
import { floatOf } from '../../../storage/structures/vectors/scalar.ts';
import {
  normAt,
  type Quantization,
  quantizationOf,
  quantizations,
  quantizedBytes,
  vectorWords,
} from './layout.ts';

const { fround } = Math;
/** The int8 value of a vector's largest component. */
const integerMax = 127;

/** A vector in the format that graph nodes store. One instance is reused for many vectors. */
export class Vector {
  quantization: Quantization = quantizations.none;
  dimension = 0;
  /**
   * `length` is the vector's norm before normalization. `range` is the largest magnitude of a
   * component after normalization.
   */
  length = 1;
  range = 0;
  image = new NodeImage(0);
  /**
   * Typed views of the vector's bytes in `image`. The quantization determines which view is valid.
   */
  #floats = new Float32Array(0);
  #integers = new Int8Array(0);
  #words = new Int32Array(0);
  /** The components before quantization. */
  #normalized = new Float32Array(0);

  /** Allocates space for `dimension` components. The previous content is not preserved. */
  resize(quantization: Quantization, dimension: number): void {
    if (this.dimension === dimension && this.quantization === quantization) return;
    this.quantization = quantization;
    this.dimension = dimension;
    this.image = new NodeImage(quantizedBytes(dimension, quantization));
    const buffer = this.image.bytes.buffer as ArrayBuffer;
    this.#floats = new Float32Array(buffer, nodeHeadBytes);
    this.#integers = new Int8Array(buffer, nodeHeadBytes);
    this.#words = new Int32Array(buffer, nodeHeadBytes);
  }

  /** Loads the components, then normalizes and quantizes them. */
  take(quantization: Quantization, components: Float32Array): void {
    this.resize(quantization, components.length);
    if (this.#normalized.length !== components.length) {
      this.#normalized = new Float32Array(components.length);
    }
    this.#normalized.set(components);
    this.#normalize();
    this.range = 0;
    if (quantization === quantizations.int8) this.#toIntegers();
    else if (quantization === quantizations.binary) this.#toBits();
    else this.#floats.set(this.#normalized);
    this.#setScale();
  }

  /** Loads a vector that is already quantized. `resize` must have been called. */
  restore(bytes: Uint8Array, length: number, range: number): void {
    this.image.vector.set(bytes);
    this.length = length;
    this.range = range;
    this.#setScale();
  }

  /** Loads the vector of a node. */
  read(arena: Arena, root: number, node: number): void {
    this.resize(quantizationOf(arena, root), arena.i32(root, vectorWords.dimension));
    const start = arena.base(node) + nodeHeadBytes;
    const bytes = arena.bytes(node).subarray(start, start + this.image.vector.length);
    const word = normAt(arena, root);
    this.restore(bytes, floatOf(arena.i32(node, word)), floatOf(arena.i32(node, word + 1)));
  }

  #setScale(): void {
    if (this.quantization === quantizations.int8) this.image.scale = this.range / integerMax;
    else this.image.scale = this.quantization === quantizations.binary ? this.dimension : 1;
  }

  #normalize(): void {
    const { dimension } = this;
    const floats = this.#normalized;
    let sum = 0;
    let i = 0;
    for (; i + 4 <= dimension; i += 4) sum = fround(sum + product4(floats, i, floats, i));
    for (; i < dimension; i++) sum = fround(sum + fround(floats[i] * floats[i]));
    this.length = sum === 0 ? 1 : fround(Math.sqrt(sum));
    if (sum !== 0) for (i = 0; i < dimension; i++) floats[i] = fround(floats[i] / this.length);
  }

  #toIntegers(): void {
    const { dimension } = this;
    const floats = this.#normalized;
    const integers = this.#integers;
    let greatest = 0;
    // NaN components, which result from infinite input, count as 0.
    for (let i = 0; i < dimension; i++) {
      const size = Math.abs(floats[i]);
      if (size > greatest) greatest = size;
    }
    this.range = greatest;
    const scale = greatest === 0 ? 0 : fround(integerMax / greatest);
    for (let i = 0; i < dimension; i++) {
      const scaled = fround(floats[i] * scale);
      // Rounds half away from zero without a branch, because the signs are unpredictable.
      integers[i] = scaled + (0.5 - +(scaled < 0));
    }
  }

  #toBits(): void {
    const { dimension } = this;
    const floats = this.#normalized;
    const words = this.#words;
    const count = 2 * Math.ceil(dimension / 64);
    for (let word = 0; word < count; word++) {
      let bits = 0;
      for (let bit = 0; bit < 32 && 32 * word + bit < dimension; bit++) {
        if (floats[32 * word + bit] > 0) bits |= 1 << bit;
      }
      words[word] = bits;
    }
  }

  /** Returns an approximation of the original component. */
  component(index: number): number {
    if (this.quantization === quantizations.binary) {
      return (this.#words[index >>> 5] & (1 << index)) === 0 ? -1 : 1;
    }
    const normalized =
      this.quantization === quantizations.none
        ? this.#floats[index]
        : fround(fround(this.#integers[index] * this.range) / integerMax);
    return fround(normalized * this.length);
  }
}

/** Returns the dot product of the four components at `one[i]` and the four at `other[j]`. */
function product4(one: Float32Array, i: number, other: Float32Array, j: number): number {
  let sum = fround(one[i] * other[j]);
  sum = fround(sum + fround(one[i + 1] * other[j + 1]));
  sum = fround(sum + fround(one[i + 2] * other[j + 2]));
  return fround(sum + fround(one[i + 3] * other[j + 3]));
}

/** Multiplies the components by a set's projection matrix, which has a row per output component. */
export function project(arena: Arena, root: number, components: Float32Array): Float32Array {
  const matrix = arena.i32(root, vectorWords.projection);
  const projected = new Float32Array(arena.i32(root, vectorWords.dimension));
  const floats = new Float32Array(arena.bytes(matrix).buffer, arena.base(matrix));
  for (let row = 0, at = 0; row < projected.length; row++) {
    let sum = 0;
    for (let i = 0; i < components.length; i++, at++) {
      sum = fround(sum + fround(floats[at] * components[i]));
    }
    projected[row] = sum;
  }
  return projected;
}

/** Converts the result of a distance kernel to the distance that Redis reports. */
export function reportedDistance({ quantization }: Vector, distance: number): number {
  if (distance === Number.POSITIVE_INFINITY) return Number.NaN;
  // Rounding to int8 can put the distance outside the range 0 to 2.
  return quantization === quantizations.int8 ? Math.min(2, Math.max(0, distance)) : distance;
}
