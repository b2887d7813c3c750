/**
 * Builds a stream from external data in RDB order: nodes, metadata, then each group with its
 * pending entries list (PEL) and its consumers. Data that contradicts earlier parts is rejected.
 * Each method returns Redis's error message, or undefined on success.
 */
import type { Arena } from '../../memory/arena.ts';
import { Id } from '../../structures/id.ts';
import { IdCursor } from '../../structures/id-tree.ts';
import { IdTrees } from '../../structures/id-tree-editor.ts';
import { acceptListpack, type ListpackBytes } from '../../structures/listpack-check.ts';
import { Listpacks } from '../../structures/listpack-editor.ts';
import { rootOf } from '../value.ts';
import type { Streams } from './stream.ts';
import { checkStreamNode } from './stream-check.ts';
import { greatestId, lengthIndex, StreamCursor, smallestId, streamWords } from './stream-cursor.ts';
import { pendingWords } from './stream-deliveries.ts';
import { consumerWords, groupWords } from './stream-groups.ts';
import { readsUpTo } from './stream-reads.ts';
import { setIdAt, setInt64At } from './stream-words.ts';

/** Stream metadata. Older RDB files contain only `length` and `lastId`. */
export interface StreamFacts {
  length: number;
  readonly lastId: Id;
  readonly firstId: Id;
  readonly deletedId: Id;
  entriesAdded: bigint;
}

export class StreamLoader {
  readonly #arena: Arena;
  readonly #streams: Streams;
  readonly #trees: IdTrees;
  readonly #listpacks: Listpacks;
  readonly #cursor: IdCursor;
  readonly #entryCursor: StreamCursor;
  readonly #id = new Id();
  #ref = 0;
  #group = 0;
  #consumer = 0;
  #entries = 0;
  /** Number of the group's pending IDs that have not been assigned to a consumer yet. */
  #ownerless = 0;
  #released = 0;

  constructor(arena: Arena, streams: Streams) {
    this.#arena = arena;
    this.#streams = streams;
    this.#trees = new IdTrees(arena);
    this.#listpacks = new Listpacks(arena);
    this.#cursor = new IdCursor(arena);
    this.#entryCursor = new StreamCursor(arena);
  }

  get #root(): number {
    return rootOf(this.#arena, this.#ref);
  }

  /** Starts loading. `ref` is the key record (memory block) of an empty stream. */
  begin(ref: number): void {
    this.#ref = ref;
    this.#entries = 0;
  }

  addNode(id: Id, node: ListpackBytes): string | undefined {
    const elements = acceptListpack(node);
    const { bytes, end, start } = node;
    if (elements === 0) return 'Empty listpack inside stream';
    const entries = elements < 0 ? -1 : checkStreamNode(bytes, start);
    if (entries < 0) return 'Stream listpack integrity check failed.';
    const nodes = this.#arena.i32(this.#root, streamWords.nodes);
    if (this.#trees.find(nodes, id)) return 'Listpack re-added with existing key';
    this.#streams.radixNodes.change(this.#root, id, 1);
    this.#trees.insert(nodes, id);
    this.#trees.setWord(0, this.#listpacks.adopt(bytes, start, end));
    this.#entries += entries;
    return undefined;
  }

  /** `isWhole` is false if the file contains only the length and the last ID. */
  setFacts(facts: StreamFacts, isWhole: boolean): string | undefined {
    const arena = this.#arena;
    const root = this.#root;
    const nodes = arena.i32(root, streamWords.nodes);
    const isLastNodeLater =
      this.#cursor.last(nodes) && this.#cursor.readId(this.#id).compare(facts.lastId) > 0;
    if (facts.length !== this.#entries || isLastNodeLater) {
      return 'Stream length inconsistent with rax entries';
    }
    if (!this.#isInOrder(facts.lastId)) return 'Stream entries are not sorted by ID';
    arena.setF64(root, lengthIndex, facts.length);
    setIdAt(arena, root, streamWords.lastId, facts.lastId);
    if (!isWhole) {
      this.#streams.edge(this.#ref, true, facts.firstId);
      facts.deletedId.set(0, 0, 0, 0);
      facts.entriesAdded = BigInt(facts.length);
    }
    setIdAt(arena, root, streamWords.firstId, facts.firstId);
    setIdAt(arena, root, streamWords.deletedId, facts.deletedId);
    setInt64At(arena, root, streamWords.entriesAdded, facts.entriesAdded);
    return undefined;
  }

  /**
   * Checks that IDs strictly increase and do not exceed `lastId`. Lookups by ID rely on this order.
   */
  #isInOrder(lastId: Id): boolean {
    const entries = this.#entryCursor;
    const before = this.#id.set(0, 0, 0, 0);
    let isFirst = true;
    entries.begin(this.#root, smallestId, greatestId, true, true);
    while (entries.next()) {
      if (!isFirst && entries.id.compare(before) <= 0) return false;
      before.copy(entries.id);
      isFirst = false;
    }
    return before.compare(lastId) <= 0;
  }

  /** `entriesRead` is undefined if the file does not contain it. */
  addGroup(
    bytes: Uint8Array,
    start: number,
    end: number,
    lastId: Id,
    entriesRead: bigint | undefined,
  ): string | undefined {
    const { groups } = this.#streams;
    const root = this.#root;
    if (groups.find(root, bytes, start, end) !== 0) return 'Duplicated consumer group name';
    const read = entriesRead ?? readsUpTo(this.#arena, root, lastId);
    this.#group = groups.create(root, bytes, start, end, lastId, read);
    this.#ownerless = 0;
    this.#released = 0;
    return undefined;
  }

  /**
   * `words` holds the delivery time and then the delivery count, each as a low and a high 32-bit
   * half.
   */
  addPending(id: Id, words: Int32Array): string | undefined {
    const trees = this.#trees;
    if (!trees.insert(this.#arena.i32(this.#group, groupWords.pending), id)) {
      return 'Duplicated global PEL entry loading stream consumer group';
    }
    trees.setWord(pendingWords.consumer, 0);
    for (let i = 0; i < words.length; i++) trees.setWord(pendingWords.time + i, words[i]);
    this.#ownerless++;
    return undefined;
  }

  /**
   * `words` holds the consumer's last-seen time and then its last-active time, each as two 32-bit
   * halves.
   */
  addConsumer(
    bytes: Uint8Array,
    start: number,
    end: number,
    words: Int32Array,
  ): string | undefined {
    const { groups } = this.#streams;
    if (groups.findConsumer(this.#group, bytes, start, end) !== 0) {
      return 'Duplicate stream consumer detected.';
    }
    this.#consumer = groups.createConsumer(this.#group, bytes, start, end, 0);
    for (let i = 0; i < words.length; i++) {
      this.#arena.setI32(this.#consumer, consumerWords.seen + i, words[i]);
    }
    return undefined;
  }

  /** Assigns a pending ID to the most recently added consumer. */
  own(id: Id): string | undefined {
    const trees = this.#trees;
    if (!trees.find(this.#arena.i32(this.#group, groupWords.pending), id)) {
      return 'Consumer entry not found in group global PEL';
    }
    if (trees.word(pendingWords.consumer) !== 0) {
      return 'Duplicated consumer PEL entry  loading a stream consumer group';
    }
    trees.setWord(pendingWords.consumer, this.#consumer);
    trees.insert(this.#arena.i32(this.#consumer, consumerWords.pending), id);
    this.#ownerless--;
    return undefined;
  }

  /** Appends a pending ID to the queue of released entries (XNACK). */
  release(id: Id): string | undefined {
    this.#consumer = this.#streams.groups.keeper(this.#group);
    const problem = this.own(id);
    if (problem !== undefined) return problem;
    this.#trees.find(this.#arena.i32(this.#group, groupWords.pending), id);
    this.#trees.setWord(pendingWords.time, ++this.#released);
    this.#trees.setWord(pendingWords.time + 1, 0);
    return undefined;
  }

  /** Call after the last consumer of a group. */
  endGroup(): string | undefined {
    return this.#ownerless === 0 ? undefined : 'Stream CG PEL entry without consumer';
  }
}
