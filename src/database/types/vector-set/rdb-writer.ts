/**
 * Writes a vector set in the RDB format of Redis's module. The set is read through a `View`, which
 * is either the live data or a snapshot. Each number and string is preceded by a type tag
 * (docs/formats/rdb.md).
 *
 * (1) The ID that is written for an HNSW graph node is the node's index plus 1.
 * (2) Nodes are written in the older of Redis's two node formats. That format omits each layer's
 *     farthest link, which a reader can recompute from the vectors.
 */
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import { readKey } from '../../../storage/structures/record.ts';
import { linksAt, nodeAt, nodeWords } from '../../../storage/structures/vectors/layout.ts';
import type { ModuleOutput } from '../../persistence/rdb/module-codec.ts';
import {
  attributeHeadBytes,
  bytesOfVectors,
  elementWords,
  normAt,
  quantizationOf,
  vectorWords,
} from './layout.ts';

/** Flags for the optional parts of a vector set. */
export const vectorSetFlags = { projection: 1, attributes: 2 } as const;
/**
 * The header packs the quantization and HNSW's `M` (the maximum number of links that a new node
 * gets per layer) into one number. `M` starts at this bit.
 */
export const degreeShift = 8;

export class VectorSetWriter {
  readonly #view: View;
  readonly #output: ModuleOutput;
  readonly #name = new Element();
  #root = 0;
  #next = 0;

  constructor(view: View, output: ModuleOutput) {
    this.#view = view;
    this.#output = output;
  }

  begin(root: number): void {
    const view = this.#view;
    const projection = view.i32(root, vectorWords.projection);
    const hasAttributes = view.i32(root, vectorWords.attributes) > 0;
    const degree = view.i32(root, vectorWords.degree);
    const dimension = view.i32(root, vectorWords.dimension);
    this.#root = root;
    this.#next = 0;
    this.#output.unsigned(dimension);
    this.#output.unsigned(view.i32(root, vectorWords.count));
    this.#output.unsigned(quantizationOf(view, root) | (degree << degreeShift));
    this.#output.unsigned(
      (projection === 0 ? 0 : vectorSetFlags.projection) |
        (hasAttributes ? vectorSetFlags.attributes : 0),
    );
    if (projection === 0) return;
    const inputDimension = view.i32(root, vectorWords.inputDimension);
    this.#output.unsigned(inputDimension);
    this.#block(projection, 0, 4 * inputDimension * dimension);
  }

  /** Writes up to `elements` elements. Returns true when the value is complete. */
  step(elements: number): boolean {
    const count = this.#view.i32(this.#root, vectorWords.count);
    const end = Math.min(count, this.#next + elements);
    while (this.#next < end) this.#node(nodeAt(this.#view, this.#root, this.#next++));
    return end === count;
  }

  #node(node: number): void {
    const view = this.#view;
    const output = this.#output;
    const name = this.#name;
    const element = view.i32(node, nodeWords.owner);
    const bytes = bytesOfVectors(view, this.#root);
    readKey(view, element, name);
    output.element(name);
    if (view.i32(this.#root, vectorWords.attributes) > 0) {
      const attribute = view.i32(element, elementWords.attribute);
      if (attribute === 0) this.#block(node, 0, 0);
      else this.#block(attribute, attributeHeadBytes, view.i32(attribute, 0));
    }
    this.#block(node, 4 * nodeWords.vector, bytes);
    this.#links(node);
  }

  #links(node: number): void {
    const view = this.#view;
    const top = view.i32(node, nodeWords.top);
    const first = linksAt(view, this.#root, node, 0);
    // Count the numbers to be written. Every node has 3: its ID, its highest layer, and its norm
    // packed with its range. Each layer adds a link count, a capacity and the links.
    let numbers = 3;
    for (let layer = 0, word = first; layer <= top; layer++) {
      const links = view.i32(node, word);
      numbers += 2 + (links & 0xffff);
      word += 1 + (links >>> 16);
    }
    this.#output.unsigned(numbers);
    this.#output.unsigned(view.i32(node, nodeWords.index) + 1);
    this.#output.unsigned(top);
    for (let layer = 0, word = first; layer <= top; layer++) {
      const links = view.i32(node, word);
      this.#output.unsigned(links & 0xffff);
      this.#output.unsigned(links >>> 16);
      for (let i = 1; i <= (links & 0xffff); i++) {
        this.#output.unsigned(view.i32(view.i32(node, word + i), nodeWords.index) + 1);
      }
      word += 1 + (links >>> 16);
    }
    const norm = normAt(view, this.#root);
    this.#output.unsigned64(view.i32(node, norm), view.i32(node, norm + 1));
  }

  /** Writes `length` bytes from offset `at` in the memory block `ref`, as a string. */
  #block(ref: number, at: number, length: number): void {
    const bytes = this.#view.bytes(ref);
    const start = this.#view.base(ref) + at;
    this.#output.string(bytes, start, start + length);
  }
}
