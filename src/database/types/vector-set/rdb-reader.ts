/**
 * Reads a vector set in the RDB format of Redis's module (docs/formats/rdb.md).
 *
 * (1) Each call to `step` does one of three things: it reads the header, reads one complete
 *     element, or resolves the links of a batch of HNSW graph nodes. Links can be resolved only
 *     after all nodes have been read.
 */
import { unreachable } from '../../../common/base/assert.ts';
import { layersMax } from '../../../storage/structures/vectors/layout.ts';
import { encodings, rootOf } from '../../../storage/values/value.ts';
import type { ModuleInput } from '../../persistence/rdb/module-codec.ts';
import { type RdbInput, RdbString } from '../../persistence/rdb/rdb-input.ts';
import { empty, more, type ValueBuilder, whole } from '../../persistence/rdb/value-builder.ts';
import { type Quantization, quantizations, quantizedBytes, vectorWords } from './layout.ts';
import { VectorLoader } from './loader.ts';
import { degreeShift, vectorSetFlags } from './rdb-writer.ts';
import { vectorSetsOf, vectorSetTag } from './tag.ts';
import { Vector } from './vector-space.ts';

type Part = 'head' | 'elements' | 'links';

const degreeDefault = 16;
const degreeMax = 4096;
/** Maximum link capacity of a node. */
const roomMax = 4 * degreeMax;
const dimensionMax = 2 ** 27;
/**
 * In the file, each node's vector is followed by a list of numbers. The shortest valid list has
 * five numbers. The first is the node's ID, and the second holds both the format version and the
 * node's highest layer. The next two are the link count and the link capacity of layer 0. The last
 * holds both the vector's norm and its range (the largest magnitude of a normalized component).
 */
const numbersMin = 5;
const nodesAtOnce = 64;
const brokenLinks = 'Vector set node index loading error';

export class VectorSetReader {
  readonly #builder: ValueBuilder;
  readonly #input: RdbInput;
  readonly #items: ModuleInput;
  readonly #loader: VectorLoader;
  readonly #name = new RdbString();
  readonly #attribute = new RdbString();
  readonly #vector = new RdbString();
  readonly #loaded = new Vector();
  readonly #float = new Float32Array(2);
  readonly #bits = new Int32Array(this.#float.buffer);
  #part: Part = 'head';
  #left = 0;
  #hasAttributes = false;
  #vectorBytes = 0;
  #usualRoom = 0;
  /** How many of the current node's numbers are still to be read. */
  #numbers = 0;

  constructor(builder: ValueBuilder, items: ModuleInput) {
    const { arena, hasher, values } = builder.host;
    this.#builder = builder;
    this.#input = items.input;
    this.#items = items;
    this.#loader = new VectorLoader(arena, hasher, vectorSetsOf(values));
  }

  begin(): void {
    this.#part = 'head';
  }

  /**
   * Performs one step; see (1). Returns `more`, `whole`, `empty`, `missing` or `broken`, as
   * described for `TypeReader.step`.
   */
  step(): number {
    switch (this.#part) {
      case 'head':
        return this.#head();
      case 'elements':
        return this.#element();
      case 'links':
        return this.#links();
      default:
        return unreachable(this.#part);
    }
  }

  #head(): number {
    const input = this.#input;
    const facts = [0, 0, 0, 0];
    for (let i = 0; i < facts.length; i++) {
      facts[i] = this.#items.unsigned();
      if (facts[i] < 0) return facts[i];
    }
    const [dimension, count, shape, flags] = facts;
    const quantization = shape & 0xff;
    const degree = Math.min(degreeMax, (shape >>> degreeShift) & 0xffff) || degreeDefault;
    if (dimension < 1 || dimension > dimensionMax || quantization > quantizations.binary) {
      return input.fail('Invalid vector format in a vector set');
    }
    const projection = (flags & vectorSetFlags.projection) === 0 ? 0 : this.#projection(dimension);
    if (projection < 0) return projection;
    if (count === 0) return empty;
    this.#vectorBytes = quantizedBytes(dimension, quantization as Quantization);
    this.#hasAttributes = (flags & vectorSetFlags.attributes) !== 0;
    this.#usualRoom = degree;
    this.#left = count;
    this.#create(dimension, quantization as Quantization, degree, projection);
    this.#part = 'elements';
    return more;
  }

  /** Reads the projection matrix into `#vector` and returns the input dimension. */
  #projection(dimension: number): number {
    const inputDimension = this.#items.unsigned();
    if (inputDimension < 0) return inputDimension;
    const outcome = this.#items.string(this.#vector);
    if (outcome < 0) return outcome;
    return inputDimension > 0 && this.#vector.length === 4 * dimension * inputDimension
      ? inputDimension
      : this.#input.fail('Invalid projection matrix size in a vector set');
  }

  #create(
    dimension: number,
    quantization: Quantization,
    degree: number,
    inputDimension: number,
  ): void {
    const vectorSets = vectorSetsOf(this.#builder.host.values);
    const root = vectorSets.create({ dimension, quantization, degree });
    if (inputDimension > 0) {
      const { bytes, end, start } = this.#vector;
      vectorSets.setProjection(root, inputDimension, bytes.subarray(start, end));
    }
    this.#builder.createCollection(vectorSetTag, encodings.registered, root);
    this.#loader.begin(root);
  }

  #element(): number {
    const input = this.#input;
    let outcome = this.#items.string(this.#name);
    if (outcome >= 0 && this.#hasAttributes) outcome = this.#items.string(this.#attribute);
    if (outcome >= 0) outcome = this.#items.string(this.#vector);
    if (outcome < 0) return outcome;
    if (this.#vector.length !== this.#vectorBytes) {
      return input.fail('Mismatching vector dimension');
    }
    const numbers = this.#items.unsigned();
    if (numbers < 0) return numbers;
    if (numbers < numbersMin) return input.fail(brokenLinks);
    this.#numbers = numbers;
    return this.#node();
  }

  /** Reads the next number of the current node. */
  #next(): number {
    return this.#numbers-- > 0 ? this.#items.unsigned() : this.#input.fail(brokenLinks);
  }

  #node(): number {
    const input = this.#input;
    const id = this.#next();
    if (id < 0) return id;
    const head = this.#next();
    if (head < 0) return head;
    const top = head & 0xff;
    const version = (head >>> 24) & 0xff;
    if (top > layersMax || version > 1) return input.fail(brokenLinks);
    const links: number[][] = [];
    const rooms: number[] = [];
    for (let layer = 0; layer <= top; layer++) {
      const ids: number[] = [];
      const room = this.#layer(ids, version > 0);
      if (room < 0) return room;
      links.push(ids);
      rooms.push(Math.max(ids.length, layer === 0 ? 2 * this.#usualRoom : this.#usualRoom));
    }
    const outcome = this.#next();
    if (outcome < 0) return outcome;
    if (this.#numbers !== 0) return input.fail(brokenLinks);
    this.#bits[0] = input.low;
    this.#bits[1] = input.high;
    return this.#add(id, top, links, rooms);
  }

  /** Reads the links of a layer. */
  #layer(ids: number[], hasFarthest: boolean): number {
    const count = this.#next();
    if (count < 0) return count;
    const room = this.#next();
    if (room < 0) return room;
    if (count > room || room > roomMax) return this.#input.fail(brokenLinks);
    for (let i = 0; i < count; i++) {
      const id = this.#next();
      if (id < 0) return id;
      ids.push(id);
    }
    // Skip Redis's cached data about the farthest link. Starling finds that link on demand.
    return hasFarthest ? Math.min(0, this.#next()) : 0;
  }

  #add(id: number, top: number, links: number[][], rooms: number[]): number {
    const { host, ref } = this.#builder;
    const vectorSets = vectorSetsOf(host.values);
    const { bytes, end, start } = this.#name;
    const { bytes: from, end: to, start: first } = this.#vector;
    if (vectorSets.find(ref, bytes, start, end) !== 0) {
      return this.#input.fail('Duplicate vector set elements detected');
    }
    const root = rootOf(host.arena, ref);
    const element = vectorSets.newElement(root, bytes, start, end);
    const [length, range] = this.#float;
    const vector = this.#loaded;
    vector.resize(vectorSets.quantization(ref), vectorSets.fact(ref, vectorWords.dimension));
    vector.restore(from.subarray(first, to), length, range);
    const isNew = this.#loader.add(element, { id, top, links, rooms, vector });
    if (this.#hasAttributes) {
      const { bytes: text, end: textEnd, start: textStart } = this.#attribute;
      vectorSets.setAttribute(ref, element, text, textStart, textEnd);
    }
    if (!isNew) return this.#input.fail(brokenLinks);
    if (--this.#left === 0) this.#part = 'links';
    return more;
  }

  #links(): number {
    const outcome = this.#loader.finish(nodesAtOnce);
    if (outcome === 'broken') return this.#input.fail(brokenLinks);
    return outcome ? whole : more;
  }
}
