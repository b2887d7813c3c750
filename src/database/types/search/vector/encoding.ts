/**
 * Converts the vectors of documents and queries to the format in which a vector index stores them.
 * The index stores each vector in a block of memory called a node, together with a scale factor.
 *
 * (1) With the COSINE metric, FLOAT32 and FLOAT64 vectors are normalized. Normalizing the other
 *     types would lose precision, so their components are left unchanged, and the node's scale
 *     factor is set to the reciprocal of the norm.
 * (2) A zero vector has no direction, and its cosine distance from any vector is 1.
 */
import { asciiLower } from '../../../../common/base/ascii.ts';
import { type VectorFormat, vectorBytes } from '../../../../storage/structures/vectors/formats.ts';
import { nodeHeadBytes } from '../../../../storage/structures/vectors/layout.ts';
import { NodeImage } from '../../../../storage/structures/vectors/node-image.ts';
import { bitsOf, elementReaders } from '../../../../storage/structures/vectors/scalar.ts';
import { type FieldInput, IndexingFailure, type JsonMatch } from '../index/field-index.ts';
import type { ElementType, VectorField } from '../schema/definition.ts';

/** Maximum number of vectors in one field of a JSON document. */
const vectorsMax = 10_000;

/** Writes a component. Returns false if the type cannot represent it. */
type ElementWriter = (view: DataView, index: number, value: number) => unknown;

const elementWriters: Readonly<Record<ElementType, ElementWriter>> = {
  FLOAT32: (view, index, value) => view.setFloat32(4 * index, value, true),
  FLOAT64: (view, index, value) => view.setFloat64(8 * index, value, true),
  FLOAT16: (view, index, value) => view.setUint16(2 * index, float16Bits(value), true),
  BFLOAT16: (view, index, value) => view.setUint16(2 * index, bfloat16Bits(value), true),
  INT8: (view, index, value) => value === (value << 24) >> 24 && view.setInt8(index, value),
  UINT8: (view, index, value) => value === (value & 255) && view.setUint8(index, value),
};

export class VectorEncoding {
  readonly format: VectorFormat;
  /** The size of a vector in a hash field or a query parameter. */
  readonly blobBytes: number;
  readonly #field: VectorField;
  /** Reused for hash fields, because allocating a buffer takes longer than filling it. */
  #parsed: NodeImage | undefined;

  constructor(field: VectorField) {
    this.#field = field;
    this.format = {
      element: asciiLower(field.elementType) as Lowercase<ElementType>,
      measure: field.metric === 'L2' ? 'l2' : 'dot',
    };
    this.blobBytes = vectorBytes(this.format.element, field.dimensions);
  }

  /**
   * Returns the vectors of a field, or undefined if it has none. The vectors are valid until the
   * next call.
   */
  parse(input: FieldInput): NodeImage[] | IndexingFailure | undefined {
    if (input.kind === 'json') return this.#parseMatches(input.matches);
    const { length } = input.bytes;
    if (length === this.blobBytes) {
      this.#parsed ??= new NodeImage(length);
      return [this.load(input.bytes, this.#parsed)];
    }
    return new IndexingFailure(
      'VECTOR_BLOB_SIZE_MISMATCH',
      `Could not add vector with blob size ${length} (expected size ${this.blobBytes})`,
    );
  }

  /** Fills `image` from a blob of the right size. */
  load(blob: Uint8Array, image: NodeImage): NodeImage {
    image.vector.set(blob);
    return this.#normalize(image);
  }

  #parseMatches(matches: readonly JsonMatch[]): NodeImage[] | IndexingFailure | undefined {
    if (matches.length > vectorsMax) {
      return new IndexingFailure(
        'LIMIT_OVER',
        `Too many vectors: ${matches.length}, at most ${vectorsMax}`,
      );
    }
    const images: NodeImage[] = [];
    for (const match of matches) {
      if (match === null) continue;
      const image = this.#parseArray(match);
      if (image instanceof IndexingFailure) return image;
      images.push(image);
    }
    return images.length === 0 ? undefined : images;
  }

  #parseArray(match: JsonMatch): NodeImage | IndexingFailure {
    const { dimensions, elementType } = this.#field;
    if (!Array.isArray(match)) {
      return new IndexingFailure(
        'JSON_TYPE_INVALID',
        'Invalid JSON type: a vector must be an array of numbers',
      );
    }
    if (match.length !== dimensions) {
      return new IndexingFailure(
        'VECTOR_LEN_BAD',
        `Invalid vector length. Expected ${dimensions}, got ${match.length}`,
      );
    }
    const image = new NodeImage(this.blobBytes);
    const view = new DataView(image.bytes.buffer, nodeHeadBytes);
    const write = elementWriters[elementType];
    for (let i = 0; i < dimensions; i++) {
      const value: unknown = match[i];
      if (typeof value !== 'number' || write(view, i, value) === false) {
        return new IndexingFailure('GENERIC', `Invalid vector element at index ${i}`);
      }
    }
    return this.#normalize(image);
  }

  #normalize(image: NodeImage): NodeImage {
    const { dimensions, elementType, metric } = this.#field;
    if (metric !== 'COSINE') return image;
    const { buffer } = image.bytes;
    if (elementType === 'FLOAT32') normalize(new Float32Array(buffer, nodeHeadBytes, dimensions));
    else if (elementType === 'FLOAT64') {
      normalize(new Float64Array(buffer, nodeHeadBytes, dimensions));
    } else {
      const view = new DataView(buffer);
      const read = elementReaders[this.format.element];
      let sum = 0;
      for (let i = 0; i < dimensions; i++) sum += read(view, nodeHeadBytes, i) ** 2;
      image.scale = sum === 0 ? 0 : 1 / Math.sqrt(sum);
    }
    return image;
  }
}

function normalize(components: Float32Array | Float64Array): void {
  let sum = 0;
  for (let i = 0; i < components.length; i++) sum += components[i] * components[i];
  const scale = sum === 0 ? 0 : 1 / Math.sqrt(sum);
  for (let i = 0; i < components.length; i++) components[i] *= scale;
}

/** Rounds to the nearest bfloat16, with ties to even. */
function bfloat16Bits(value: number): number {
  const bits = bitsOf(value);
  return (bits + 0x7fff + ((bits >>> 16) & 1)) >>> 16;
}

/** Rounds to the nearest float16, with ties to even. */
function float16Bits(value: number): number {
  const sign = (bitsOf(value) >>> 16) & 0x8000;
  const size = Math.abs(value);
  if (size >= 65_520) return sign | 0x7c00;
  const exponent = Math.max(-14, (bitsOf(size) >>> 23) - 127);
  // Adding 2^52 rounds to an integer. A carry out of the fraction increments the exponent.
  const units = size * 2 ** (10 - exponent) + 2 ** 52 - 2 ** 52;
  return sign | (((exponent + 14) << 10) + units);
}
