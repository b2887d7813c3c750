/**
 * The index of a VECTOR field. Each vector is stored in a node (structures/vectors/). The nodes of
 * an HNSW field form a graph; those of a FLAT field have no graph links. The nodes of a document
 * form a list. The list is looked up by the document's slot, which is its position in the index's
 * document table:
 *
 *   slot ──▶ the document's first node ──▶ its next node ──▶ ...
 *
 * (1) If a write leaves a vector unchanged, its node is reused, so updating other fields is cheap.
 * (2) Unlinking a node from an HNSW graph costs about as much as inserting one, and one command can
 *     delete any number of documents. A removed node is therefore only marked, and is unlinked in
 *     the background. Queries pass through marked nodes but never return them.
 * (3) Each insertion also unlinks a marked node, so marked nodes never make the graph grow.
 */
import { formatGeneral } from '../../../../common/base/digits/decimal.ts';
import { grown } from '../../../../storage/memory/word-arrays.ts';
import {
  graphRootBytes,
  graphWords,
  nodeWords,
} from '../../../../storage/structures/vectors/layout.ts';
import { NodeImage } from '../../../../storage/structures/vectors/node-image.ts';
import { topLayerFor } from '../../../../storage/structures/vectors/nodes.ts';
import { refuse } from '../errors.ts';
import { IntColumn } from '../index/columns.ts';
import { type FieldIndex, type FieldInput, IndexingFailure } from '../index/field-index.ts';
import type { VectorField } from '../schema/definition.ts';
import { VectorEncoding } from './encoding.ts';
import { ownWordCounts, ownWords } from './node-words.ts';
import {
  type NearestOptions,
  type Neighbors,
  nearest,
  type QueryTarget,
  within,
} from './queries.ts';
import { Restoration } from './restoration.ts';
import { type FrozenGraph, graphPieces, hashVector } from './stored-graph.ts';
import { type NodeOwner, type VectorHost, VectorMemory } from './vector-memory.ts';

const mRange = { min: 4, max: 4096 } as const;
const queryError = 'Error parsing vector similarity query: ';
/**
 * Multiples of this number, modulo 2^32, are spread evenly. They serve as the random numbers that
 * choose each node's top layer.
 */
const goldenRatioIncrement = 0x9e3779b1;

const hash = new Int32Array(2);

export class VectorIndex implements FieldIndex<readonly NodeImage[]>, NodeOwner {
  readonly root: number;
  readonly #field: VectorField;
  readonly #encoding: VectorEncoding;
  readonly #memory: VectorMemory;
  /** HNSW's `M`, or 0 for a FLAT field. */
  readonly #m: number;
  /** The offsets in `ownWords` are relative to this word position within a node. */
  readonly #ownAt: number;
  #query: NodeImage | undefined;
  readonly #firstNodes = new IntColumn();
  /** A stack of the marked nodes. The owner word of the node at position n is -1 - n. */
  readonly #marked = new IntColumn();
  #markedCount = 0;
  #slotsEnd = 0;
  #documentCount = 0;
  #nodeBytes = 0;
  #layerSequence = 0;
  #restoration: Restoration | undefined;
  #isClosed = false;

  constructor(field: VectorField, host: VectorHost) {
    const { algorithm, dimensions, m } = field;
    this.#field = field;
    this.#encoding = new VectorEncoding(field);
    this.#m = algorithm === 'FLAT' ? 0 : Math.min(mRange.max, Math.max(mRange.min, m));
    this.#memory = VectorMemory.open(host, this);
    const { arena, nodes } = this.#memory;
    this.root = arena.alloc(graphRootBytes);
    nodes.createGraph(this.root, {
      format: this.#encoding.format,
      dimension: dimensions,
      degree: this.#m,
      ownerWords: ownWordCounts[algorithm],
    });
    this.#ownAt = arena.i32(this.root, graphWords.links);
  }

  get bytes(): number {
    return this.#nodeBytes + 4 * this.#documentCount + (this.#restoration?.bytes ?? 0);
  }

  /** The number of vectors. */
  get count(): number {
    return this.#memory.arena.i32(this.root, graphWords.count) - this.#markedCount;
  }

  /** The number of removed vectors that are still linked into the graph. */
  get markedCount(): number {
    return this.#markedCount;
  }

  // Queries.

  /** Throws a reply error if the blob has the wrong size. */
  check(blob: Uint8Array): void {
    const { blobBytes } = this.#encoding;
    if (blob.length === blobBytes) return;
    refuse(
      'QUERY_BAD',
      `${queryError}query vector blob size (${blob.length}) ` +
        `does not match index's expected size (${blobBytes}).`,
    );
  }

  /** Returns the `k` nearest documents, or all if there are fewer. */
  nearest(blob: Uint8Array, k: number, options: NearestOptions = {}): Neighbors {
    return nearest(this.#target(blob), k, options);
  }

  /** Returns the documents whose distance is at most `radius`. */
  within(
    blob: Uint8Array,
    radius: number,
    options: { epsilon?: number | undefined } = {},
  ): Neighbors {
    const target = this.#target(blob);
    if (radius < 0) {
      const size = Number.isFinite(radius) ? formatGeneral(-radius, 6, false) : 'inf';
      refuse('QUERY_BAD', `${queryError}negative radius (-${size}) given in a range query`);
    }
    const isDouble = this.#field.elementType === 'FLOAT64';
    const epsilon = options.epsilon ?? this.#field.epsilon;
    return within(target, isDouble ? radius : Math.fround(radius), epsilon);
  }

  /**
   * Returns the distance from `blob` to the document, or undefined if the document has no vector.
   */
  distance(blob: Uint8Array, slot: number): number | undefined {
    return this.nearest(blob, 1, { slots: [slot], isExact: true }).distances[0];
  }

  #target(blob: Uint8Array): QueryTarget {
    const { arena, search } = this.#memory;
    this.check(blob);
    this.#query ??= new NodeImage(blob.length);
    search.of(this.root).distances.from(this.#encoding.load(blob, this.#query));
    return {
      arena,
      search,
      nodeCount: this.count,
      documentCount: this.#documentCount,
      hasMarked: this.#markedCount > 0,
      slotsEnd: this.#slotsEnd,
      hasGraph: this.#m > 0 && this.#restoration === undefined,
      efRuntime: this.#field.efRuntime,
      nodesOf: (slots) => this.#nodesOf(slots),
    };
  }

  #nodesOf(slots: ArrayLike<number>): Int32Array {
    const isMulti = this.count > this.#documentCount;
    let nodes = new Int32Array(slots.length);
    let count = 0;
    for (let i = 0; i < slots.length; i++) {
      for (
        let node = this.#firstNodes.get(slots[i]);
        node !== 0;
        node = isMulti ? this.#next(node) : 0
      ) {
        if (count === nodes.length) nodes = grown(nodes, 2 * count);
        nodes[count++] = node;
      }
    }
    return nodes.subarray(0, count);
  }

  // Changes.

  parse(input: FieldInput): readonly NodeImage[] | IndexingFailure | undefined {
    if (!this.#memory.arena.isLowOnMemory) return this.#encoding.parse(input);
    return new IndexingFailure('LIMIT_OVER', 'The vector indexes have reached their size limit');
  }

  add(slot: number, images: readonly NodeImage[]): void {
    if (this.#isClosed) return;
    const { arena } = this.#memory;
    const bytesBefore = arena.usedBytes;
    this.#slotsEnd = Math.max(this.#slotsEnd, slot + 1);
    let old = this.#firstNodes.get(slot);
    if (old === 0) this.#documentCount++;
    let previous = 0;
    for (const image of images) {
      let node = old;
      if (old !== 0) old = this.#next(old);
      if (node === 0 || !this.#holds(node, image)) {
        if (node !== 0) this.#removeNode(node);
        node = this.#addNode(slot, image);
      }
      this.#setNext(slot, previous, node);
      previous = node;
    }
    this.#setNext(slot, previous, 0);
    this.#removeFrom(old);
    this.#nodeBytes += arena.usedBytes - bytesBefore;
  }

  remove(slot: number): void {
    const { arena } = this.#memory;
    const bytesBefore = arena.usedBytes;
    const first = this.#firstNodes.get(slot);
    if (first === 0 || this.#isClosed) return;
    this.#firstNodes.set(slot, 0);
    this.#documentCount--;
    this.#removeFrom(first);
    this.#nodeBytes += arena.usedBytes - bytesBefore;
  }

  #holds(node: number, { words: theirs }: NodeImage): boolean {
    const { arena } = this.#memory;
    const words = arena.words(node);
    const start = arena.base(node) >>> 2;
    let i: number = nodeWords.vector;
    while (i < theirs.length && theirs[i] === words[start + i]) i++;
    return i === theirs.length;
  }

  #addNode(slot: number, image: NodeImage): number {
    const { arena, editor, nodes } = this.#memory;
    if (this.#m === 0) return nodes.create(this.root, { image, owner: slot, top: 0 });
    this.#unlinkMarked();
    hashVector(image, hash);
    const restoration = this.#restoration;
    const record = restoration?.claim(hash) ?? -1;
    this.#layerSequence = (this.#layerSequence + goldenRatioIncrement) | 0;
    const top =
      restoration === undefined || record < 0
        ? topLayerFor(this.#layerSequence, this.#m)
        : restoration.stored.top(record);
    const node = nodes.create(this.root, { image, owner: slot, top });
    arena.setI32(node, this.#ownAt + ownWords.hashLow, hash[0]);
    arena.setI32(node, this.#ownAt + ownWords.hashHigh, hash[1]);
    arena.setI32(node, this.#ownAt + ownWords.record, record);
    if (restoration?.isEditable === false) restoration.added(node, record);
    else editor.of(this.root).insert(node, this.#efConstruction());
    return node;
  }

  #efConstruction(): number {
    return Math.max(this.#field.efConstruction, this.#m);
  }

  #removeFrom(first: number): void {
    for (let node = first; node !== 0;) {
      const next = this.#next(node);
      this.#removeNode(node);
      node = next;
    }
  }

  #removeNode(node: number): void {
    const { arena, nodes } = this.#memory;
    if (this.#m > 0 && this.#restoration?.isEditable !== false) {
      arena.setI32(node, nodeWords.owner, -1 - this.#markedCount);
      this.#marked.set(this.#markedCount++, node);
      return;
    }
    this.#restoration?.removing(node);
    nodes.free(this.root, node);
  }

  /** Unlinks and frees a marked node, if there is one. */
  #unlinkMarked(): void {
    if (this.#markedCount === 0) return;
    const node = this.#marked.get(--this.#markedCount);
    this.#memory.editor.of(this.root).remove(node);
    this.#memory.nodes.free(this.root, node);
  }

  #next(node: number): number {
    return this.#memory.arena.i32(node, this.#ownAt + ownWords.next);
  }

  /** Links `node` after `previous`, or makes it the slot's first node if `previous` is 0. */
  #setNext(slot: number, previous: number, node: number): void {
    if (previous === 0) this.#firstNodes.set(slot, node);
    else this.#memory.arena.setI32(previous, this.#ownAt + ownWords.next, node);
  }

  // Maintenance.

  get canMove(): boolean {
    return this.#restoration === undefined;
  }

  moved(old: number, node: number): void {
    const slot = this.#memory.arena.i32(node, nodeWords.owner);
    if (slot < 0) {
      this.#marked.set(-1 - slot, node);
      return;
    }
    let previous = 0;
    for (let it = this.#firstNodes.get(slot); it !== old; it = this.#next(it)) previous = it;
    this.#setNext(slot, previous, node);
  }

  reclaim(): boolean {
    if (this.#markedCount === 0 || this.#isClosed) return false;
    const { arena } = this.#memory;
    const bytesBefore = arena.usedBytes;
    this.#unlinkMarked();
    this.#nodeBytes += arena.usedBytes - bytesBefore;
    return true;
  }

  maintain(): boolean {
    if (this.#isClosed) return false;
    const hasReclaimed = this.reclaim();
    const state = this.#restoration?.step() ?? 'waiting';
    if (state === 'done') this.#restoration = undefined;
    return state !== 'waiting' || this.#memory.maintain() || hasReclaimed;
  }

  close(): void {
    this.#isClosed = true;
    this.#restoration = undefined;
    this.#memory.close(this);
  }

  // Persistence.

  save(): readonly Uint8Array[] {
    if (this.#restoration !== undefined) return this.#restoration.save();
    return this.#hasLinks ? [...graphPieces(this.#memory.arena, this.root)] : [];
  }

  freeze(): FrozenGraph {
    if (this.#restoration !== undefined || !this.#hasLinks) return { pieces: this.save() };
    return { memory: this.#memory.freeze(), root: this.root };
  }

  thaw(): void {
    this.#memory.thaw();
  }

  get #hasLinks(): boolean {
    return !this.#isClosed && this.#m > 0 && this.count > 0;
  }

  restore(pieces: readonly Uint8Array[]): void {
    if (this.#m === 0 || this.count > 0) return;
    const efConstruction = this.#efConstruction();
    this.#restoration = new Restoration(pieces, {
      memory: this.#memory,
      root: this.root,
      efConstruction,
    });
  }

  prepare(): boolean {
    return this.#restoration?.read() ?? false;
  }

  built(): void {
    this.#restoration?.endMatching();
  }
}
