/**
 * Vector sets: named vectors with nearest-neighbour search. An element holds a name and points to a
 * node of an HNSW graph. That node holds the element's vector. The layout is in layout.ts and the
 * graph is in structures/vectors/.
 *
 * `ref` is always the key's record, the memory block that stores the key. The record points to
 * `root`, the top-level block of the set.
 *
 * (1) The caller that removes the last element must delete the key.
 * (2) A node's highest layer is derived from its element's name, using the server's randomly keyed
 *     hash function.
 * (3) Input bytes must not be in the arena (the memory that holds all data).
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import { Element } from '../../../storage/structures/element.ts';
import type { Hasher } from '../../../storage/structures/hasher.ts';
import { rankOfKey, TreeCursor } from '../../../storage/structures/ordered-tree.ts';
import { OrderedTrees } from '../../../storage/structures/ordered-tree-editor.ts';
import { longKeyWords, readKey, writeRecordKey } from '../../../storage/structures/record.ts';
import type { Tables } from '../../../storage/structures/table.ts';
import { GraphEditor } from '../../../storage/structures/vectors/graph-editor.ts';
import { GraphSearch } from '../../../storage/structures/vectors/graph-search.ts';
import {
  linksAt,
  nodeAt,
  nodeWords,
  pageNodes,
} from '../../../storage/structures/vectors/layout.ts';
import { Nodes, topLayerFor } from '../../../storage/structures/vectors/nodes.ts';
import { bitsOf } from '../../../storage/structures/vectors/scalar.ts';
import { rootOf } from '../../../storage/values/value.ts';
import type { ValueHost } from '../../../storage/values/value-host.ts';
import type { LexBound, LexRange } from '../../../storage/values/zset/zset-range.ts';
import {
  addedIndex,
  attributeHeadBytes,
  elementWords,
  normAt,
  ownerWords,
  type Quantization,
  quantizationOf,
  quantizedFormats,
  vectorRootBytes,
  vectorWords,
} from './layout.ts';
import type { Vector } from './vector-space.ts';

export interface VectorSetShape {
  readonly dimension: number;
  readonly quantization: Quantization;
  readonly degree: number;
}

/** The constant of Knuth's multiplicative hashing. */
const mixer = 0x9e3779b1;

export class VectorSets {
  /** The number of sets that were created, which is the next `vset-uid`. */
  created = 0;
  readonly search: GraphSearch;
  readonly #editor: GraphEditor;
  readonly #nodes: Nodes;
  readonly #arena: Arena;
  readonly #hasher: Hasher;
  readonly #tables: Tables;
  readonly #trees: OrderedTrees;
  readonly #inOrder: TreeCursor;
  readonly #name = new Element();

  constructor({ arena, hasher, tables }: ValueHost) {
    this.#arena = arena;
    this.#hasher = hasher;
    this.#tables = tables;
    this.#trees = new OrderedTrees(arena);
    this.#inOrder = new TreeCursor(arena);
    this.search = new GraphSearch(arena);
    this.#editor = new GraphEditor(arena, this.search);
    this.#nodes = new Nodes(arena);
  }

  // Sets.

  /** Creates an empty set and returns its root. */
  create({ degree, dimension, quantization }: VectorSetShape): number {
    const arena = this.#arena;
    const root = arena.alloc(vectorRootBytes);
    arena.fill(root, 0, vectorRootBytes, 0);
    arena.setI32(root, vectorWords.elements, this.#tables.create());
    arena.setI32(root, vectorWords.order, this.#trees.create());
    const format = quantizedFormats[quantization];
    this.#nodes.createGraph(root, { format, dimension, degree, ownerWords });
    arena.setI32(root, vectorWords.id, this.created++);
    return root;
  }

  /**
   * Sets the matrix that projects input vectors of `inputDimension` components. `matrix` holds
   * floats as bytes. The default is a Hadamard matrix.
   */
  setProjection(root: number, inputDimension: number, matrix?: Uint8Array): void {
    const arena = this.#arena;
    const dimension = arena.i32(root, vectorWords.dimension);
    const block = arena.alloc(4 * dimension * inputDimension);
    const bytes = matrix ?? hadamard(dimension, inputDimension);
    arena.copyIn(block, 0, bytes, 0, bytes.length);
    arena.setI32(root, vectorWords.projection, block);
    arena.setI32(root, vectorWords.inputDimension, inputDimension);
  }

  /** Returns a 32-bit word of the set's root block. `word` is one of the `vectorWords`. */
  fact(ref: number, word: number): number {
    return this.#arena.i32(rootOf(this.#arena, ref), word);
  }

  quantization(ref: number): Quantization {
    return quantizationOf(this.#arena, rootOf(this.#arena, ref));
  }

  /** Returns the number of nodes ever added. */
  added(ref: number): number {
    return this.#arena.f64(rootOf(this.#arena, ref), addedIndex);
  }

  // Elements.

  /** Returns the element with this name, or 0. */
  find(ref: number, bytes: Uint8Array, start: number, end: number): number {
    const hash = this.#hasher.hash(bytes, start, end);
    const elements = this.fact(ref, vectorWords.elements);
    return this.#tables.find(elements, hash, bytes, start, end);
  }

  nodeOf(element: number): number {
    return this.#arena.i32(element, elementWords.node);
  }

  elementOf(node: number): number {
    return this.#arena.i32(node, nodeWords.owner);
  }

  /** Points `name` at the name of the node's element. */
  readName(node: number, name: Element): void {
    readKey(this.#arena, this.elementOf(node), name);
  }

  /** Reads the vector of a node. */
  readVector(ref: number, node: number, vector: Vector): void {
    vector.read(this.#arena, rootOf(this.#arena, ref), node);
  }

  /**
   * Adds an element or replaces its vector. `breadth` is HNSW's `ef`, the number of candidates in
   * the neighbour search. Returns true if the element is new.
   */
  put(
    ref: number,
    vector: Vector,
    breadth: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): boolean {
    const root = rootOf(this.#arena, ref);
    const hash = this.#hasher.hash(bytes, start, end);
    const old = this.find(ref, bytes, start, end);
    const element = old === 0 ? this.newElement(root, bytes, start, end) : old;
    if (old !== 0) this.#removeNode(root, this.nodeOf(old));
    const top = topLayerFor(Math.imul(hash, mixer), this.#arena.i32(root, vectorWords.degree));
    const node = this.newNode(root, element, top, vector);
    this.#editor.of(root).insert(node, breadth);
    return old === 0;
  }

  /** Creates an element without a node. The name must not be in use. */
  newElement(root: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    const words = 2 + longKeyWords(end - start);
    const element = arena.alloc(4 + 4 * words + end - start);
    writeRecordKey(arena, element, words, 0, bytes, start, end);
    arena.setI32(element, elementWords.attribute, 0);
    this.#insert(root, element, this.#hasher.hash(bytes, start, end));
    return element;
  }

  #insert(root: number, element: number, hash: number): void {
    this.#tables.insert(this.#arena.i32(root, vectorWords.elements), hash, element);
    this.#trees.insert(this.#arena.i32(root, vectorWords.order), 0, element);
  }

  /** Creates an unlinked node for an element. `rooms` overrides the link capacity of each layer. */
  newNode(
    root: number,
    element: number,
    top: number,
    vector: Vector,
    rooms?: readonly number[],
  ): number {
    const arena = this.#arena;
    const node = this.#nodes.create(root, { image: vector.image, owner: element, top, rooms });
    arena.setI32(node, normAt(arena, root), bitsOf(vector.length));
    arena.setI32(node, normAt(arena, root) + 1, bitsOf(vector.range));
    arena.setI32(element, elementWords.node, node);
    arena.setF64(root, addedIndex, arena.f64(root, addedIndex) + 1);
    return node;
  }

  /** Removes an element. Returns true if it existed. */
  remove(ref: number, bytes: Uint8Array, start: number, end: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const element = this.find(ref, bytes, start, end);
    if (element === 0) return false;
    this.setAttribute(ref, element, bytes, 0, 0);
    this.#removeNode(root, this.nodeOf(element));
    const hash = this.#hasher.hash(bytes, start, end);
    this.#tables.remove(arena.i32(root, vectorWords.elements), hash, element);
    this.#trees.remove(arena.i32(root, vectorWords.order), 0, element);
    arena.free(element);
    return true;
  }

  #removeNode(root: number, node: number): void {
    this.#editor.of(root).remove(node);
    this.#nodes.free(root, node);
  }

  /** Returns the records of up to `most` elements in the range, ordered by name. */
  range(ref: number, { max, min }: LexRange, most: number): number[] {
    const arena = this.#arena;
    const order = this.fact(ref, vectorWords.order);
    const rankOf = (bound: LexBound, isMax: boolean): number => {
      if (bound.infinite !== 0) return bound.infinite < 0 ? 0 : this.fact(ref, vectorWords.count);
      const { bytes, end, isExcluded, start } = bound;
      return rankOfKey(arena, order, bytes, start, end, isExcluded !== isMax);
    };
    const found: number[] = [];
    const first = rankOf(min, false);
    const wanted = Math.min(most, rankOf(max, true) - first);
    if (wanted <= 0 || !this.#inOrder.seek(order, first)) return found;
    do found.push(this.#inOrder.record());
    while (found.length < wanted && this.#inOrder.next());
    return found;
  }

  // Attributes.

  /** Returns the block that holds an element's attribute, or 0 if it has no attribute. */
  attributeOf(element: number): number {
    return this.#arena.i32(element, elementWords.attribute);
  }

  /** Points `text` at the attribute that is stored in `block`. */
  readAttribute(block: number, text: Element): void {
    const start = this.#arena.base(block) + attributeHeadBytes;
    text.setString(this.#arena.bytes(block), start, start + this.#arena.i32(block, 0));
  }

  /** Sets the element's attribute to bytes[start, end). An empty range removes the attribute. */
  setAttribute(ref: number, element: number, bytes: Uint8Array, start: number, end: number): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const old = this.attributeOf(element);
    if (old !== 0) arena.free(old);
    let block = 0;
    if (end > start) {
      block = arena.alloc(attributeHeadBytes + end - start);
      arena.setI32(block, 0, end - start);
      arena.copyIn(block, attributeHeadBytes, bytes, start, end);
    }
    const more = (block === 0 ? 0 : 1) - (old === 0 ? 0 : 1);
    arena.setI32(element, elementWords.attribute, block);
    const count = arena.i32(root, vectorWords.attributes);
    arena.setI32(root, vectorWords.attributes, count + more);
  }

  // Whole sets.

  /** Copies the set and returns the root of the copy. */
  copy(ref: number): number {
    const arena = this.#arena;
    const from = rootOf(arena, ref);
    const count = arena.i32(from, vectorWords.count);
    const root = this.create({
      dimension: arena.i32(from, vectorWords.dimension),
      quantization: quantizationOf(arena, from),
      degree: arena.i32(from, vectorWords.degree),
    });
    for (let i = 0; i < count; i++) this.#copyNode(nodeAt(arena, from, i), root);
    for (let i = 0; i < count; i++) this.#copyLinks(nodeAt(arena, from, i), root, i);
    arena.setF64(root, addedIndex, count);
    const entry = arena.i32(arena.i32(from, vectorWords.entry), nodeWords.index);
    const projection = arena.i32(from, vectorWords.projection);
    for (const word of ['attributes', 'inputDimension', 'top'] as const) {
      arena.setI32(root, vectorWords[word], arena.i32(from, vectorWords[word]));
    }
    arena.setI32(root, vectorWords.entry, nodeAt(arena, root, entry));
    if (projection !== 0) arena.setI32(root, vectorWords.projection, arena.duplicate(projection));
    return root;
  }

  /** Copies a node and its element. The copy's links still point into the source set. */
  #copyNode(node: number, root: number): void {
    const arena = this.#arena;
    const name = this.#name;
    const attribute = this.attributeOf(this.elementOf(node));
    const copied = arena.duplicate(node);
    const element = arena.duplicate(this.elementOf(node));
    if (attribute !== 0) {
      arena.setI32(element, elementWords.attribute, arena.duplicate(attribute));
    }
    arena.setI32(element, elementWords.node, copied);
    arena.setI32(copied, nodeWords.owner, element);
    readKey(arena, element, name);
    this.#insert(root, element, this.#hasher.hash(name.bytes, name.start, name.end));
    this.#nodes.append(root, copied);
  }

  #copyLinks(from: number, root: number, index: number): void {
    const arena = this.#arena;
    const node = nodeAt(arena, root, index);
    for (let layer = arena.i32(node, nodeWords.top); layer >= 0; layer--) {
      const word = linksAt(arena, root, from, layer);
      const links = arena.i32(from, word) & 0xffff;
      for (let at = word + 1; at <= word + links; at++) {
        const other = arena.i32(arena.i32(from, at), nodeWords.index);
        arena.setI32(node, at, nodeAt(arena, root, other));
      }
    }
  }

  /**
   * Returns the bytes used, estimated from `samples` elements. If `samples` is 0, all elements are
   * measured.
   */
  bytesUsed(ref: number, samples: number): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const count = arena.i32(root, vectorWords.count);
    const looked = samples === 0 ? count : Math.min(count, samples);
    let bytes = 0;
    for (let i = 0; i < looked; i++) {
      const node = nodeAt(arena, root, i);
      const element = this.elementOf(node);
      const attribute = this.attributeOf(element);
      bytes += arena.sizeOf(node) + arena.sizeOf(element);
      if (attribute !== 0) bytes += arena.sizeOf(attribute);
    }
    const pages = arena.i32(root, vectorWords.pages);
    const projection = arena.i32(root, vectorWords.projection);
    const shared =
      arena.sizeOf(root) +
      arena.sizeOf(pages) +
      this.#tables.bytesUsed(arena.i32(root, vectorWords.elements)) +
      this.#trees.bytesUsed(arena.i32(root, vectorWords.order)) +
      (projection === 0 ? 0 : arena.sizeOf(projection));
    const pageBytes =
      count === 0 ? 0 : Math.ceil(count / pageNodes) * arena.sizeOf(arena.i32(pages, 0));
    return shared + pageBytes + (looked === 0 ? 0 : Math.round((bytes / looked) * count));
  }

  free(ref: number): void {
    this.freeSlice(ref, Number.POSITIVE_INFINITY);
  }

  /**
   * Frees about `items` elements. After the last element, it also frees the rest of the set.
   * Returns true when everything is freed. The set must not be used between calls.
   */
  freeSlice(ref: number, items: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    let count = arena.i32(root, vectorWords.count);
    for (let left = items; left > 0 && count > 0; left--) {
      count--;
      const node = nodeAt(arena, root, count);
      const element = this.elementOf(node);
      const attribute = this.attributeOf(element);
      if (attribute !== 0) arena.free(attribute);
      arena.free(element);
      this.#nodes.free(root, node);
    }
    if (count > 0) return false;
    const projection = arena.i32(root, vectorWords.projection);
    if (projection !== 0) arena.free(projection);
    this.#tables.free(arena.i32(root, vectorWords.elements));
    this.#trees.free(arena.i32(root, vectorWords.order));
    arena.free(arena.i32(root, vectorWords.pages));
    arena.free(root);
    return true;
  }
}

/** Returns a truncated Hadamard matrix, with entries of ±1 scaled by 1/√columns. */
function hadamard(rows: number, columns: number): Uint8Array {
  const matrix = new Float32Array(rows * columns);
  const scale = 1 / Math.sqrt(columns);
  for (let row = 0, at = 0; row < rows; row++) {
    for (let column = 0; column < columns; column++, at++) {
      let common = row & column;
      for (let shift = 16; shift > 0; shift >>= 1) common ^= common >>> shift;
      matrix[at] = (common & 1) === 0 ? scale : -scale;
    }
  }
  return new Uint8Array(matrix.buffer);
}
