/**
 * Restores the links of an HNSW graph from its stored form (stored-graph.ts). The stored form has
 * one record for each node, with a hash of the node's vector and the node's links. The phases are:
 *
 *   reading     the stored form is checked, and its records are entered into hash tables
 *   matching    the documents are indexed; each node claims the record with the hash of its vector
 *   linking     the nodes of claimed records are linked as those records specify
 *   entering    the linked node that reaches the highest layer becomes the entry point
 *   repairing   nodes that lost many links, or had no record, are inserted as usual
 *
 * (1) The graph is incomplete until the last phase has ended. Until then, queries must scan the
 *     nodes instead of following links.
 * (2) Even if the records are invalid, the restored links are bidirectional, have no duplicates and
 *     do not exceed the capacity of a node.
 */
import { graphWords, nodeAt } from '../../../../storage/structures/vectors/layout.ts';
import { ownWords } from './node-words.ts';
import { headerOf, recordWords, StoredGraph } from './stored-graph.ts';
import type { VectorMemory } from './vector-memory.ts';

/**
 * If the nodes claim less than this share of the records, the stored links are discarded, because
 * new links give a better graph.
 */
const claimedShareMin = 0.75;
const linkedPerSlice = 64;
const checkedPerSlice = 1024;

interface Target {
  readonly memory: VectorMemory;
  readonly root: number;
  /** The size of the candidate list (HNSW's `ef`) when a node is inserted. */
  readonly efConstruction: number;
}

export class Restoration {
  stored = StoredGraph.empty();
  readonly #memory: VectorMemory;
  readonly #root: number;
  readonly #efConstruction: number;
  /**
   * Both arrays are indexed by record. `#nodes` holds the node that claimed the record (0 if none),
   * and `#lostLinks` holds the number of links that the record has lost.
   */
  #nodes = new Int32Array(0);
  #lostLinks = new Uint16Array(0);
  #claimed = 0;
  /**
   * The byte arrays of the stored form, and the generator that reads them in steps. Undefined once
   * reading has finished.
   */
  #input:
    | { readonly pieces: readonly Uint8Array[]; steps: Generator<void, StoredGraph> }
    | undefined;
  #phase: 'reading' | 'matching' | 'linking' | 'entering' | 'repairing' = 'reading';
  /** Of the linked records seen so far, the one that reaches the highest layer, or -1. */
  #highest = -1;
  /** The records or nodes below this number remain to be processed. */
  #left = 0;

  constructor(pieces: readonly Uint8Array[], { efConstruction, memory, root }: Target) {
    this.#input = { pieces, steps: StoredGraph.read(pieces, headerOf(memory.arena, root)) };
    this.#memory = memory;
    this.#root = root;
    this.#efConstruction = efConstruction;
  }

  get bytes(): number {
    return this.stored.bytes + this.#nodes.byteLength + this.#lostLinks.byteLength;
  }

  /** True if nodes are inserted and removed as usual. */
  get isEditable(): boolean {
    return this.#phase === 'repairing';
  }

  /**
   * Returns the stored form that was loaded. A snapshot saves it instead of the graph, which is
   * still incomplete.
   */
  save(): readonly Uint8Array[] {
    return this.#input?.pieces ?? this.stored.pieces();
  }

  /** Reads a part of the stored form. Returns true if there is more. */
  read(): boolean {
    const step = this.#input?.steps.next();
    if (step?.done !== true) return step !== undefined;
    this.stored = step.value;
    this.#nodes = new Int32Array(this.stored.starts.length);
    this.#lostLinks = new Uint16Array(this.stored.starts.length);
    this.#input = undefined;
    this.#phase = 'matching';
    return false;
  }

  /** Claims a record with this vector hash for a new node. Returns the record, or -1. */
  claim(hash: Int32Array): number {
    return this.#phase === 'matching' ? this.stored.claim(hash) : -1;
  }

  added(node: number, record: number): void {
    if (record < 0) return;
    this.#nodes[record] = node;
    this.#claimed++;
  }

  /** Unlinks a node without repairing its neighbors. `isEditable` must be false. */
  removing(node: number): void {
    const { links } = this.#memory.editor.of(this.#root);
    const record = this.#recordOf(node);
    if (record < 0) return;
    this.#nodes[record] = 0;
    this.#claimed--;
    for (let layer = this.stored.top(record); layer >= 0; layer--) {
      for (const other of links.list(node, layer)) {
        links.unlink(node, other, layer);
        this.#lostLinks[this.#recordOf(other)]++;
      }
    }
  }

  #recordOf(node: number): number {
    const { arena } = this.#memory;
    return arena.i32(node, arena.i32(this.#root, graphWords.links) + ownWords.record);
  }

  endMatching(): void {
    while (this.read());
    if (this.#phase !== 'matching') return;
    this.#phase = 'linking';
    const records = this.#nodes.length;
    this.#left = this.#claimed >= claimedShareMin * records ? records : 0;
  }

  /** Does a limited amount of the work, and returns the state afterwards. */
  step(): 'waiting' | 'working' | 'done' {
    if (this.#phase === 'reading' || this.#phase === 'matching') return 'waiting';
    if (this.#phase === 'repairing') return this.#repairSlice() ? 'done' : 'working';
    this.#memory.editor.of(this.#root);
    if (this.#phase === 'entering') this.#enterSlice();
    else this.#linkSlice();
    return 'working';
  }

  #linkSlice(): void {
    for (let i = 0; i < linkedPerSlice && this.#left > 0; i++) this.#link(--this.#left);
    if (this.#left > 0) return;
    this.#phase = 'entering';
    this.#left = this.#nodes.length;
  }

  #link(record: number): void {
    const { stored } = this;
    const { words } = stored;
    const { links } = this.#memory.editor;
    const node = this.#nodes[record];
    let at = stored.starts[record] + recordWords.layers;
    for (let layer = 0, top = stored.top(record); layer <= top; layer++) {
      for (let count = words[at++]; count > 0; count--) {
        const otherRecord = stored.find(words[at++]);
        const other = otherRecord < 0 ? 0 : this.#nodes[otherRecord];
        const isValid =
          node !== 0 &&
          other !== 0 &&
          other !== node &&
          (layer === 0 || stored.top(otherRecord) >= layer) &&
          !links.isFull(node, layer) &&
          !links.isFull(other, layer) &&
          !links.has(node, other, layer);
        if (isValid) links.link(node, other, layer);
        else {
          this.#lostLinks[record]++;
          if (otherRecord >= 0) this.#lostLinks[otherRecord]++;
        }
      }
    }
  }

  #enterSlice(): void {
    const { stored } = this;
    const { editor } = this.#memory;
    const nodes = this.#nodes;
    const isLinked = (record: number): boolean =>
      nodes[record] !== 0 && editor.links.count(nodes[record], 0) > 0;
    if (this.#highest >= 0 && !isLinked(this.#highest)) {
      this.#highest = -1;
      this.#left = nodes.length;
    }
    for (let i = 0; i < checkedPerSlice && this.#left > 0; i++) {
      const record = --this.#left;
      const isHigher = this.#highest < 0 || stored.top(record) > stored.top(this.#highest);
      if (isHigher && isLinked(record)) this.#highest = record;
    }
    if (this.#left > 0) return;
    if (this.#highest >= 0) editor.offerEntry(nodes[this.#highest]);
    this.#phase = 'repairing';
    this.#left = Number.POSITIVE_INFINITY;
  }

  /** Visits the nodes in reverse order, so that a removal cannot cause a node to be skipped. */
  #repairSlice(): boolean {
    const { arena, editor } = this.#memory;
    const { links } = editor.of(this.#root);
    this.#left = Math.min(this.#left, arena.i32(this.#root, graphWords.count));
    for (let i = 0; i < checkedPerSlice && this.#left > 0; i++) {
      const node = nodeAt(arena, this.#root, --this.#left);
      const record = this.#recordOf(node);
      if (links.count(node, 0) > (record < 0 ? 0 : 3 * this.#lostLinks[record])) continue;
      editor.insert(node, this.#efConstruction);
      break;
    }
    return this.#left === 0;
  }
}
