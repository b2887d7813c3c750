/**
 * Creates streams and modifies their entries. The entries are stored in nodes, and each node is a
 * listpack. The layout is in stream-cursor.ts, and consumer groups are in stream-groups.ts.
 *
 * An entry is appended to the last node, or to a new node if the last one is full. Trimming
 * proceeds node by node from the front.
 *
 * Methods take `ref`, the memory block that holds the stream's key (the key's record). The record
 * points to the stream's header block, which is called its root.
 *
 * (1) Entries are divided into nodes exactly as in Redis, because approximate trimming (`~`) and
 *     the RDB format depend on the node boundaries.
 * (2) An empty stream is a valid value. It keeps its last ID and its groups.
 */
import { assert } from '../../../common/base/assert.ts';
import { bytesEqual } from '../../../common/base/bytes.ts';
import type { Arena } from '../../memory/arena.ts';
import { Element } from '../../structures/element.ts';
import { EntryBuffer } from '../../structures/entry-buffer.ts';
import { Id } from '../../structures/id.ts';
import { IdCursor, count as idCount } from '../../structures/id-tree.ts';
import { IdTrees } from '../../structures/id-tree-editor.ts';
import { byteLength, emptyBytes, headerBytes, nextAt, readOne } from '../../structures/listpack.ts';
import { Listpacks } from '../../structures/listpack-editor.ts';
import { rootOf } from '../value.ts';
import type { ValueHost } from '../value-host.ts';
import {
  entryFlags,
  greatestId,
  integerOf,
  lengthIndex,
  StreamCursor,
  smallestId,
  streamLength,
  streamRootBytes,
  streamWords,
} from './stream-cursor.ts';
import { StreamGroups } from './stream-groups.ts';
import { StreamProducers } from './stream-producers.ts';
import { RadixNodes } from './stream-radix.ts';
import { idAt, incrementAt, setIdAt, setInt64At } from './stream-words.ts';

/** Hard limit on the size of a node, regardless of the configuration. */
const nodeBytesMost = 2 ** 30;
/** A node preallocates space for further entries up to this size. */
const nodeRoomMax = 4096;

/** The parameters of a trim operation. The object is reused from one command to the next. */
export class StreamTrim {
  by: 'none' | 'length' | 'id' = 'none';
  length = 0;
  readonly id = new Id();
  /** Remove only whole nodes (`~`). */
  isRough = false;
  /** Maximum number of entries to remove; 0 for no limit. */
  limit = 0;
}

export class Streams {
  /** `stream-node-max-bytes` and `stream-node-max-entries`; 0 for no limit. */
  maxNodeBytes = 4096;
  maxNodeEntries = 100;
  /** Cursor for callers. */
  readonly cursor: StreamCursor;
  readonly groups: StreamGroups;
  readonly producers: StreamProducers;
  readonly radixNodes: RadixNodes;
  readonly #arena: Arena;
  readonly #listpacks: Listpacks;
  readonly #trees: IdTrees;
  readonly #entries = new EntryBuffer();
  readonly #element = new Element();
  /** Cursor for internal use, because a caller may be iterating with `cursor`. */
  readonly #inner: StreamCursor;
  readonly #nodes: IdCursor;
  readonly #nodeId = new Id();
  readonly #id = new Id();
  readonly #freed: number[] = [];
  /**
   * The size to preallocate for a new node, based on the node that just filled up. It is 0 if no
   * node has just filled up.
   */
  #nodeBytes = 0;

  constructor({ arena }: ValueHost) {
    this.#arena = arena;
    this.#listpacks = new Listpacks(arena);
    this.#trees = new IdTrees(arena);
    this.groups = new StreamGroups(arena, this.#trees);
    this.producers = new StreamProducers(arena, this.#trees);
    this.radixNodes = new RadixNodes(arena);
    this.cursor = new StreamCursor(arena);
    this.#inner = new StreamCursor(arena);
    this.#nodes = new IdCursor(arena);
  }

  /** Creates an empty stream and returns its root. */
  create(): number {
    const arena = this.#arena;
    const root = arena.alloc(streamRootBytes);
    arena.fill(root, 0, streamRootBytes, 0);
    arena.setI32(root, streamWords.nodes, this.#trees.create(1));
    return root;
  }

  // Reading.

  length(ref: number): number {
    return streamLength(this.#arena, rootOf(this.#arena, ref));
  }

  nodeCount(ref: number): number {
    const arena = this.#arena;
    return idCount(arena, arena.i32(rootOf(arena, ref), streamWords.nodes));
  }

  lastId(ref: number, id: Id): Id {
    return idAt(this.#arena, rootOf(this.#arena, ref), streamWords.lastId, id);
  }

  /**
   * Sets `id` to `max-deleted-entry-id`, the greatest ID of a deleted entry, or to 0-0 if there is
   * none. Entries that were removed by trimming do not count.
   */
  greatestDeleted(ref: number, id: Id): Id {
    return idAt(this.#arena, rootOf(this.#arena, ref), streamWords.deletedId, id);
  }

  has(ref: number, id: Id): boolean {
    this.#inner.begin(rootOf(this.#arena, ref), id, id, true);
    return this.#inner.next();
  }

  /**
   * Reads the ID of the first or last entry into `id`. If the stream is empty, sets `id` to 0-0 and
   * returns false.
   */
  edge(ref: number, isFirst: boolean, id: Id, withDeleted = false): boolean {
    const inner = this.#inner;
    inner.begin(rootOf(this.#arena, ref), smallestId, greatestId, isFirst, withDeleted);
    const isThere = inner.next();
    id.copy(isThere ? inner.id : smallestId);
    return isThere;
  }

  // Adding.

  /**
   * Appends an entry whose ID is greater than the last ID. The entry has `pairs` field-value pairs.
   * `bounds` holds a start and an end offset into `bytes` for each argument, and `first` is the
   * index of the argument with the first field.
   */
  append(
    ref: number,
    id: Id,
    bytes: Uint8Array,
    bounds: Int32Array,
    first: number,
    pairs: number,
  ): void {
    const arena = this.#arena;
    const trees = this.#trees;
    const root = rootOf(arena, ref);
    const nodes = arena.i32(root, streamWords.nodes);
    const entries = this.#entries;
    let length = 0;
    for (let i = 2 * first; i < 2 * (first + 2 * pairs); i += 2)
      length += bounds[i + 1] - bounds[i];
    entries.clear();
    this.#nodeBytes = 0;
    let listpack = this.#openNode(nodes, length);
    let hasSameFields = true;
    if (listpack === 0) {
      this.radixNodes.change(root, id, 1);
      assert(trees.insert(nodes, id), 'stream: IDs are unique');
      this.#nodeId.copy(id);
      this.#addFields(bytes, bounds, first, pairs);
      // The new node will probably grow as large as the previous one.
      listpack = this.#listpacks.create(Math.max(emptyBytes + entries.length, this.#nodeBytes));
    } else {
      trees.readId(this.#nodeId);
      listpack = this.#countEntry(listpack);
      hasSameFields = this.#hasFields(listpack, bytes, bounds, first, pairs);
    }
    this.#addEntry(id, hasSameFields, bytes, bounds, first, pairs);
    trees.setWord(0, this.#listpacks.appendEncoded(listpack, entries, nodeRoomMax));
    this.#added(root, id);
  }

  /** Returns the last node's listpack if it can take `added` more bytes of data, otherwise 0. */
  #openNode(nodes: number, added: number): number {
    const arena = this.#arena;
    if (idCount(arena, nodes) === 0) return 0;
    this.#trees.last(nodes);
    const listpack = this.#trees.word(0);
    const length = byteLength(arena, listpack);
    const limit = this.maxNodeBytes === 0 ? nodeBytesMost : this.maxNodeBytes;
    let isFull = length + added >= Math.min(limit, nodeBytesMost);
    if (!isFull && this.maxNodeEntries > 0) {
      const bytes = arena.bytes(listpack);
      const base = arena.base(listpack);
      const deletedAt = nextAt(arena, listpack, headerBytes);
      const had = integerOf(bytes, base + headerBytes) + integerOf(bytes, base + deletedAt);
      isFull = had >= this.maxNodeEntries;
    }
    if (!isFull) return listpack;
    this.#nodeBytes = Math.min(length, nodeRoomMax);
    this.#trees.setWord(0, arena.resize(listpack, length, length));
    return 0;
  }

  /** Increments the node's entry count. Returns the listpack, which may have moved. */
  #countEntry(listpack: number): number {
    const arena = this.#arena;
    const had = arena.u8(listpack, headerBytes);
    if (had < 127) {
      arena.setU8(listpack, headerBytes, had + 1);
      return listpack;
    }
    const entries = integerOf(arena.bytes(listpack), arena.base(listpack) + headerBytes);
    const moved = this.#listpacks.replaceInteger(listpack, headerBytes, entries + 1);
    this.#trees.setWord(0, moved);
    return moved;
  }

  /** Encodes the master entry of a new node. */
  #addFields(bytes: Uint8Array, bounds: Int32Array, first: number, pairs: number): void {
    const entries = this.#entries;
    entries.addInt32(1);
    entries.addInt32(0);
    entries.addInt32(pairs);
    for (let i = 0; i < pairs; i++) {
      const at = 2 * (first + 2 * i);
      entries.addString(bytes, bounds[at], bounds[at + 1]);
    }
    entries.addInt32(0);
  }

  /** Returns true if the fields equal the node's master fields. */
  #hasFields(
    listpack: number,
    bytes: Uint8Array,
    bounds: Int32Array,
    first: number,
    pairs: number,
  ): boolean {
    const arena = this.#arena;
    const own = arena.bytes(listpack);
    const base = arena.base(listpack);
    let at = nextAt(arena, listpack, nextAt(arena, listpack, headerBytes));
    if (integerOf(own, base + at) !== pairs) return false;
    at = nextAt(arena, listpack, at);
    const element = this.#element;
    for (let i = 0; i < pairs; i++) {
      const bound = 2 * (first + 2 * i);
      const start = bounds[bound];
      const end = bounds[bound + 1];
      const head = own[base + at];
      // Most fields are short strings, which can be compared in place.
      if (head >= 0x80 && head < 0xc0) {
        const length = head & 0x3f;
        const from = base + at + 1;
        if (!bytesEqual(own, from, from + length, bytes, start, end)) return false;
        at += length + 2;
        continue;
      }
      at = readOne(arena, listpack, at, element);
      const { bytes: field, end: fieldEnd, start: fieldStart } = element;
      if (!bytesEqual(field, fieldStart, fieldEnd, bytes, start, end)) return false;
    }
    return true;
  }

  #addEntry(
    id: Id,
    hasSameFields: boolean,
    bytes: Uint8Array,
    bounds: Int32Array,
    first: number,
    pairs: number,
  ): void {
    const entries = this.#entries;
    const nodeId = this.#nodeId;
    entries.addInt32(hasSameFields ? entryFlags.sameFields : 0);
    addDifference(entries, id.high, id.highLow, nodeId.high, nodeId.highLow);
    addDifference(entries, id.low, id.lowLow, nodeId.low, nodeId.lowLow);
    if (!hasSameFields) entries.addInt32(pairs);
    for (let i = hasSameFields ? 1 : 0; i < 2 * pairs; i += hasSameFields ? 2 : 1) {
      const bound = 2 * (first + i);
      entries.addString(bytes, bounds[bound], bounds[bound + 1]);
    }
    entries.addInt32(hasSameFields ? pairs + 3 : 2 * pairs + 4);
  }

  #added(root: number, id: Id): void {
    const arena = this.#arena;
    const length = arena.f64(root, lengthIndex) + 1;
    arena.setF64(root, lengthIndex, length);
    incrementAt(arena, root, streamWords.entriesAdded);
    setIdAt(arena, root, streamWords.lastId, id);
    if (length === 1) setIdAt(arena, root, streamWords.firstId, id);
  }

  // Deletion.

  /** Deletes an entry. Returns true if it existed. */
  delete(ref: number, id: Id): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const inner = this.#inner;
    inner.begin(root, id, id, true);
    if (!inner.next()) return false;
    inner.readNodeId(this.#nodeId);
    const { entryAt, listpack } = inner;
    const isFirst = id.compare(idAt(arena, root, streamWords.firstId, this.#id)) === 0;
    this.#trees.find(arena.i32(root, streamWords.nodes), this.#nodeId);
    if (integerOf(arena.bytes(listpack), arena.base(listpack) + headerBytes) === 1) {
      this.#removeNode(root, listpack);
    } else {
      const flagged = this.#flagDeleted(listpack, entryAt);
      this.#trees.setWord(0, this.#countDeleted(flagged, 1));
    }
    arena.setF64(root, lengthIndex, arena.f64(root, lengthIndex) - 1);
    if (id.compare(idAt(arena, root, streamWords.deletedId, this.#id)) > 0) {
      setIdAt(arena, root, streamWords.deletedId, id);
    }
    if (isFirst || arena.f64(root, lengthIndex) === 0) this.#findFirst(ref);
    return true;
  }

  /**
   * Deletes all entries of the node that holds the entry `id`. Like trimming, this does not change
   * the greatest deleted ID.
   */
  deleteNode(ref: number, id: Id): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const inner = this.#inner;
    inner.begin(root, id, id, true);
    const isThere = inner.next();
    assert(isThere, 'stream: the node to delete holds the entry');
    inner.readNodeId(this.#nodeId);
    const { listpack } = inner;
    const entries = integerOf(arena.bytes(listpack), arena.base(listpack) + headerBytes);
    this.#removeNode(root, listpack);
    arena.setF64(root, lengthIndex, arena.f64(root, lengthIndex) - entries);
    this.#findFirst(ref);
  }

  /** Removes the node whose ID is `#nodeId`. */
  #removeNode(root: number, listpack: number): void {
    this.#arena.free(listpack);
    this.#trees.remove(this.#arena.i32(root, streamWords.nodes), this.#nodeId);
    this.radixNodes.change(root, this.#nodeId, -1);
  }

  /** Trims from the front. Returns the number of entries removed. */
  trim(ref: number, plan: StreamTrim): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const nodes = arena.i32(root, streamWords.nodes);
    let trimmed = 0;
    while (this.#nodes.first(nodes)) {
      const length = arena.f64(root, lengthIndex);
      if (plan.by === 'length' && length <= plan.length) break;
      const listpack = this.#nodes.word(0);
      this.#nodes.readId(this.#nodeId);
      const entries = integerOf(arena.bytes(listpack), arena.base(listpack) + headerBytes);
      if (plan.limit > 0 && trimmed + entries > plan.limit) break;
      const isWhole =
        plan.by === 'length'
          ? length - entries >= plan.length
          : this.#lastIdOf(root, this.#nodeId).compare(plan.id) < 0;
      if (!isWhole) {
        if (!plan.isRough) trimmed += this.#trimNode(root, listpack, plan);
        break;
      }
      this.#removeNode(root, listpack);
      arena.setF64(root, lengthIndex, length - entries);
      trimmed += entries;
    }
    if (trimmed > 0 || arena.f64(root, lengthIndex) === 0) this.#findFirst(ref);
    return trimmed;
  }

  /** The id of a node's last entry, deleted or not. */
  #lastIdOf(root: number, nodeId: Id): Id {
    const next = this.#id;
    const inner = this.#inner;
    const isLast = !this.#nodes.next();
    if (isLast) next.setMax();
    else this.#nodes.readId(next).decrement();
    inner.begin(root, nodeId, next, false, true);
    return inner.next() ? inner.id : nodeId;
  }

  /** Deletes entries from the front of the first node. Returns the number deleted. */
  #trimNode(root: number, listpack: number, plan: StreamTrim): number {
    const arena = this.#arena;
    const inner = this.#inner;
    const length = arena.f64(root, lengthIndex);
    const wanted = plan.by === 'length' ? length - plan.length : Number.POSITIVE_INFINITY;
    let deleted = 0;
    let flagged = listpack;
    inner.begin(root, this.#nodeId, greatestId, true, true);
    while (deleted < wanted && inner.next() && inner.listpack === listpack) {
      if (plan.by === 'id' && inner.id.compare(plan.id) >= 0) break;
      if (inner.isDeleted) continue;
      flagged = this.#flagDeleted(listpack, inner.entryAt);
      assert(flagged === listpack, 'stream: a flag is as long as the one before');
      deleted++;
    }
    this.#trees.find(arena.i32(root, streamWords.nodes), this.#nodeId);
    this.#trees.setWord(0, this.#countDeleted(listpack, deleted));
    arena.setF64(root, lengthIndex, length - deleted);
    return deleted;
  }

  #flagDeleted(listpack: number, entryAt: number): number {
    const arena = this.#arena;
    const flags = integerOf(arena.bytes(listpack), arena.base(listpack) + entryAt);
    return this.#listpacks.replaceInteger(listpack, entryAt, flags | entryFlags.deleted);
  }

  /** Updates the node's counts for `deleted` newly deleted entries. Returns its listpack. */
  #countDeleted(listpack: number, deleted: number): number {
    const arena = this.#arena;
    const listpacks = this.#listpacks;
    const read = (ref: number, at: number): number =>
      integerOf(arena.bytes(ref), arena.base(ref) + at);
    const entries = read(listpack, headerBytes) - deleted;
    const moved = listpacks.replaceInteger(listpack, headerBytes, entries);
    const at = nextAt(arena, moved, headerBytes);
    return listpacks.replaceInteger(moved, at, read(moved, at) + deleted);
  }

  #findFirst(ref: number): void {
    this.edge(ref, true, this.#id);
    setIdAt(this.#arena, rootOf(this.#arena, ref), streamWords.firstId, this.#id);
  }

  /**
   * Implements XSETID. If `entriesAdded` is -1, the count of added entries is left unchanged. If
   * `deletedId` is 0-0, the greatest deleted ID is left unchanged.
   */
  setLastId(ref: number, id: Id, entriesAdded: bigint, deletedId: Id): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    setIdAt(arena, root, streamWords.lastId, id);
    if (entriesAdded >= 0n) setInt64At(arena, root, streamWords.entriesAdded, entriesAdded);
    if (!deletedId.isZero) setIdAt(arena, root, streamWords.deletedId, deletedId);
  }

  // Operations on whole streams.

  /** True if any stream might have XNACK or IDMP state, which needs Redis 8.8's RDB format. */
  get needRedis88(): boolean {
    return this.producers.size > 0 || this.groups.namelessConsumers > 0;
  }

  /** Copies the stream with its groups and producers, and returns the root of the copy. */
  copy(ref: number): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const copied = arena.alloc(streamRootBytes);
    arena.copyBlock(root, 0, copied, 0, streamRootBytes);
    const nodes = this.#trees.copy(arena.i32(root, streamWords.nodes));
    arena.setI32(copied, streamWords.nodes, nodes);
    const cursor = this.#nodes;
    for (let isMore = cursor.first(nodes); isMore; isMore = cursor.next()) {
      arena.setI32(cursor.leaf, cursor.wordsAt, this.#listpacks.copy(cursor.word(0)));
    }
    arena.setI32(copied, streamWords.groups, this.groups.copyAll(root));
    arena.setI32(copied, streamWords.producers, 0);
    this.producers.copy(root, copied);
    return copied;
  }

  /**
   * Returns the bytes that the stream uses, excluding the key's record. The total size of the nodes
   * is estimated from the first `samples` nodes, and likewise that of groups, consumers and
   * producers. If `samples` is 0, everything is measured.
   */
  bytesUsed(ref: number, samples: number): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const nodes = arena.i32(root, streamWords.nodes);
    const count = idCount(arena, nodes);
    const cursor = this.#nodes;
    let bytes = 0;
    let looked = 0;
    for (let isMore = cursor.first(nodes); isMore; isMore = cursor.next()) {
      if (samples > 0 && looked === samples) break;
      bytes += arena.sizeOf(cursor.word(0));
      looked++;
    }
    const listpacks = looked === 0 ? 0 : Math.round((bytes / looked) * count);
    const own = arena.sizeOf(root) + this.#trees.bytesUsed(nodes);
    const lists = this.groups.bytesUsed(root, samples) + this.producers.bytesUsed(root, samples);
    return own + listpacks + lists;
  }

  /** Estimates the work of freeing the stream, as a number of memory blocks. */
  effort(ref: number): number {
    const arena = this.#arena;
    return this.nodeCount(ref) + this.groups.effort(rootOf(arena, ref));
  }

  free(ref: number): void {
    this.freeSlice(ref, Number.POSITIVE_INFINITY);
  }

  /** Frees about `items` blocks. Returns true when done. The stream is unusable between calls. */
  freeSlice(ref: number, items: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const freed = this.#freed;
    let left = items;
    while (left > 0) {
      const nodes = arena.i32(root, streamWords.nodes);
      if (nodes === 0) {
        if (this.groups.freeSome(root) || this.producers.freeSome(root)) left--;
        else {
          arena.free(root);
          return true;
        }
        continue;
      }
      freed.length = 0;
      if (!this.#trees.takeLeaf(nodes, freed)) arena.setI32(root, streamWords.nodes, 0);
      for (const listpack of freed) arena.free(listpack);
      left -= freed.length + 1;
    }
    return false;
  }
}

/** Encodes the difference of two unsigned 64-bit numbers. */
function addDifference(
  entries: EntryBuffer,
  hi: number,
  lo: number,
  fromHi: number,
  fromLo: number,
): void {
  const borrow = lo >>> 0 < fromLo >>> 0 ? 1 : 0;
  entries.addInt64((lo - fromLo) | 0, (hi - fromHi - borrow) | 0);
}
