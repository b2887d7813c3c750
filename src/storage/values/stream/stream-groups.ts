/**
 * Consumer groups and their pending entries lists (PELs). The numbers below are offsets in 32-bit
 * words.
 *
 *   group      1 PEL | 2 consumers | 3 delivery index, 0 for none (stream-deliveries.ts)
 *              4-7 last ID | 8, 9 entries read, -1 if unknown
 *              10 the stream's index of referrers, 0 for none (stream-referrers.ts)
 *   consumer   1 its pending IDs | 2, 3 last seen | 4, 5 last active, -1 for never
 *   PEL        ID ──▶ 0 consumer | 1, 2 delivery time | 3, 4 delivery count      (an ID tree)
 *
 * Groups and consumers are memory blocks in lists that are sorted by name (named-blocks.ts). The
 * delivery index orders a group's pending entries by delivery time. Times are Unix milliseconds.
 *
 * (1) A pending ID appears once in the group's PEL. It also appears in the pending IDs of exactly
 *     one consumer: the one that its PEL entry names.
 * (2) Entries released by XNACK belong to the *keeper*, a hidden consumer that has an empty name
 *     and a last-seen time of 0. Instead of a delivery time, each such entry stores its position in
 *     the queue of released entries: 1, 2, and so on. Every Redis version can store this
 *     representation. When read as delivery times, these small numbers make the released entries
 *     look as if they have been idle longest.
 */
import { hiOf, joinInt64, loOf } from '../../../common/base/number.ts';
import type { Arena } from '../../memory/arena.ts';
import type { View } from '../../memory/view.ts';
import { Id } from '../../structures/id.ts';
import { IdCursor, count as idCount } from '../../structures/id-tree.ts';
import type { IdTrees } from '../../structures/id-tree-editor.ts';
import {
  addBlock,
  blockCount,
  blockIn,
  copyBlockOf,
  createBlock,
  findBlock,
  isNameless,
  listBytes,
  removeBlock,
} from '../named-blocks.ts';
import { greatestId, streamWords } from './stream-cursor.ts';
import { DeliveryOrder, pendingWords } from './stream-deliveries.ts';
import { Referrers } from './stream-referrers.ts';
import { idAt, int64At, setIdAt, setInt64At } from './stream-words.ts';

export const groupWords = {
  pending: 1,
  consumers: 2,
  order: 3,
  lastId: 4,
  entriesRead: 8,
  referrers: 10,
} as const;
export const consumerWords = { pending: 1, seen: 2, active: 4 } as const;
const pendingWordCount = 5;
/** Delivery times below this are positions in the queue of released entries. */
export const releasedMax = 2 ** 40;
/** The delivery count saturates at this value. */
export const deliveriesMax = 2 ** 63;
/** Reading this many pending entries takes about as long as one update of the delivery index. */
const scannedPerRelease = 32;
/** With at most this many groups, visiting all is cheaper than maintaining an index. */
const visitedGroupsMax = 16;
const lowestId = new Id();
const noName = new Uint8Array(0);

/** Returns the number of pending entries of a group or consumer. */
export function pendingCount(view: View, block: number): number {
  return idCount(view, view.i32(block, groupWords.pending));
}

/** Returns true if the consumer is the keeper, which is hidden from clients; see (2). */
export function isKeeper(view: View, consumer: number): boolean {
  return isNameless(view, consumer) && int64At(view, consumer, consumerWords.seen) === 0n;
}

/** Returns the keeper of a group, or 0. The keeper's empty name sorts first among the consumers. */
export function keeperOf(view: View, group: number): number {
  const list = view.i32(group, groupWords.consumers);
  const first = list === 0 ? 0 : blockIn(view, list, 0);
  return first !== 0 && isKeeper(view, first) ? first : 0;
}

/** The released entries of a group, in the order in which they were released. */
export function releasedIds(view: View, group: number): Id[] {
  const keeper = keeperOf(view, group);
  if (keeper === 0) return [];
  const own = new IdCursor(view);
  const all = new IdCursor(view);
  const queue: { readonly id: Id; readonly position: number }[] = [];
  const { time } = pendingWords;
  for (
    let isMore = own.first(view.i32(keeper, consumerWords.pending));
    isMore;
    isMore = own.next()
  ) {
    const id = own.readId(new Id());
    all.find(view.i32(group, groupWords.pending), id);
    queue.push({ id, position: joinInt64(all.word(time), all.word(time + 1)) });
  }
  return queue.sort((one, other) => one.position - other.position).map(({ id }) => id);
}

/** Returns true if a pending entry with this owner and delivery time was released. */
export function isReleased(view: View, owner: number, deliveredMs: number): boolean {
  return deliveredMs < releasedMax && isNameless(view, owner);
}

/** Returns the index of referrers that the groups in the list share, or 0. */
export function referrersOf(view: View, list: number): number {
  return list === 0 ? 0 : view.i32(blockIn(view, list, 0), groupWords.referrers);
}

export function setReferrers(arena: Arena, list: number, index: number): void {
  for (let i = 0; i < blockCount(arena, list); i++) {
    arena.setI32(blockIn(arena, list, i), groupWords.referrers, index);
  }
}

export class StreamGroups {
  /**
   * The number of consumers with an empty name in all streams. The keeper is such a consumer, so if
   * the number is 0, no stream contains any released entry.
   */
  namelessConsumers = 0;
  readonly #arena: Arena;
  readonly #trees: IdTrees;
  readonly #cursor: IdCursor;
  readonly #id = new Id();
  readonly #order: DeliveryOrder;
  readonly #referrers: Referrers;
  /**
   * The positions of the groups that last had an entry pending, and of the one that last had not
   * read an entry. Searches start there. They affect no result.
   */
  #holdersAt: readonly number[] = [];
  #laggardAt = 0;

  constructor(arena: Arena, trees: IdTrees) {
    this.#arena = arena;
    this.#trees = trees;
    this.#cursor = new IdCursor(arena);
    this.#order = new DeliveryOrder(arena);
    this.#referrers = new Referrers(arena);
  }

  // Groups. `root` is the top-level block of their stream.

  find(root: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    return findBlock(arena, arena.i32(root, streamWords.groups), bytes, start, end);
  }

  /** Creates a group. The name must not be in use. */
  create(
    root: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    lastId: Id,
    entriesRead: bigint,
  ): number {
    const arena = this.#arena;
    const group = createBlock(arena, bytes, start, end);
    arena.setI32(group, groupWords.pending, this.#trees.create(pendingWordCount));
    arena.setI32(group, groupWords.consumers, 0);
    arena.setI32(group, groupWords.order, 0);
    const list = arena.i32(root, streamWords.groups);
    arena.setI32(group, groupWords.referrers, referrersOf(arena, list));
    this.setLastId(group, lastId);
    setInt64At(arena, group, groupWords.entriesRead, entriesRead);
    arena.setI32(root, streamWords.groups, addBlock(arena, list, group));
    return group;
  }

  /** Sets the last delivered ID. Only code that raises the ID may write it directly. */
  setLastId(group: number, id: Id): void {
    setIdAt(this.#arena, group, groupWords.lastId, id);
    const index = this.#arena.i32(group, groupWords.referrers);
    if (index !== 0 && this.#referrers.isRead(index, id)) this.#referrers.setFloor(index, id);
  }

  destroy(root: number, group: number): void {
    const arena = this.#arena;
    const list = removeBlock(arena, arena.i32(root, streamWords.groups), group);
    arena.setI32(root, streamWords.groups, list);
    const index = arena.i32(group, groupWords.referrers);
    if (list !== 0)
      this.#referrers.changeAll(index, arena.i32(group, groupWords.pending), group, -1);
    else while (index !== 0 && this.#referrers.freeSome(index));
    while (this.#freePart(group));
  }

  // What the groups of a stream still need.

  /** Returns true if every group has read the ID. */
  isReadByAll(root: number, id: Id): boolean {
    const arena = this.#arena;
    const list = arena.i32(root, streamWords.groups);
    const index = this.#indexOf(list);
    if (index !== 0 && this.#referrers.isRead(index, id)) return true;
    const count = blockCount(arena, list);
    lowestId.copy(greatestId);
    for (let i = 0; i < count; i++) {
      const at = (this.#laggardAt + i) % count;
      const lastId = idAt(arena, blockIn(arena, list, at), groupWords.lastId, this.#id);
      if (lastId.compare(lowestId) >= 0) continue;
      if (lowestId.copy(lastId).compare(id) >= 0) continue;
      this.#laggardAt = at;
      return false;
    }
    if (index !== 0) this.#referrers.setFloor(index, lowestId);
    return true;
  }

  /** Returns true if the ID is pending in any group. */
  isPending(root: number, id: Id): boolean {
    const index = this.#indexOf(this.#arena.i32(root, streamWords.groups));
    return (index === 0 ? this.holders(root, id).length : this.#referrers.count(index, id)) > 0;
  }

  /** Returns the groups in which the ID is pending, sorted by name. */
  holders(root: number, id: Id): number[] {
    const arena = this.#arena;
    const list = arena.i32(root, streamWords.groups);
    const index = this.#indexOf(list);
    const count = blockCount(arena, list);
    const wanted = index === 0 ? count : this.#referrers.count(index, id);
    if (wanted === 0) return [];
    if (wanted === 1 && index !== 0) return [this.#referrers.onlyGroup];
    const holds = (at: number) =>
      at < count && this.findPending(blockIn(arena, list, at), id) !== 0;
    let found = index === 0 ? [] : this.#holdersAt.filter(holds);
    if (found.length < wanted) {
      found = [];
      for (let at = 0; at < count && found.length < wanted; at++) if (holds(at)) found.push(at);
      if (index !== 0) this.#holdersAt = found;
    }
    return found.map((at) => blockIn(arena, list, at));
  }

  /** Returns the index of referrers, and builds it if necessary. Returns 0 for a few groups. */
  #indexOf(list: number): number {
    const arena = this.#arena;
    const known = referrersOf(arena, list);
    if (known !== 0 || blockCount(arena, list) <= visitedGroupsMax) return known;
    const index = this.#referrers.create();
    for (let i = 0; i < blockCount(arena, list); i++) {
      const group = blockIn(arena, list, i);
      this.#referrers.changeAll(index, arena.i32(group, groupWords.pending), group, 1);
    }
    setReferrers(arena, list, index);
    return index;
  }

  // Consumers of a group.

  findConsumer(group: number, bytes: Uint8Array, start: number, end: number): number {
    const arena = this.#arena;
    return findBlock(arena, arena.i32(group, groupWords.consumers), bytes, start, end);
  }

  /** Creates a consumer that was seen at `nowMs` and never active. The name must not be in use. */
  createConsumer(
    group: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    nowMs: number,
  ): number {
    const arena = this.#arena;
    const consumer = createBlock(arena, bytes, start, end);
    if (start === end) this.namelessConsumers++;
    arena.setI32(consumer, consumerWords.pending, this.#trees.create(0));
    this.setTime(consumer, consumerWords.seen, nowMs);
    this.setTime(consumer, consumerWords.active, -1);
    const list = addBlock(arena, arena.i32(group, groupWords.consumers), consumer);
    arena.setI32(group, groupWords.consumers, list);
    return consumer;
  }

  /** Sets one of a consumer's times. `word` is `consumerWords.seen` or `consumerWords.active`. */
  setTime(consumer: number, word: number, atMs: number): void {
    this.#arena.setI32(consumer, word, loOf(atMs));
    this.#arena.setI32(consumer, word + 1, hiOf(atMs));
  }

  /** Deletes the consumer and its pending entries. */
  deleteConsumer(group: number, consumer: number): void {
    const arena = this.#arena;
    const cursor = this.#cursor;
    const id = this.#id;
    const own = arena.i32(consumer, consumerWords.pending);
    const pending = arena.i32(group, groupWords.pending);
    this.#referrers.changeAll(arena.i32(group, groupWords.referrers), own, group, -1);
    for (let isMore = cursor.first(own); isMore; isMore = cursor.next()) {
      this.findPending(group, cursor.readId(id));
      this.#leaveOrder(group, id);
      this.#trees.removeFound(pending);
    }
    const list = removeBlock(arena, arena.i32(group, groupWords.consumers), consumer);
    arena.setI32(group, groupWords.consumers, list);
    this.#freeConsumer(consumer);
  }

  /** Returns the group's keeper, creating it if necessary. */
  keeper(group: number): number {
    const known = this.findConsumer(group, noName, 0, 0);
    return known === 0 ? this.createConsumer(group, noName, 0, 0, 0) : known;
  }

  // Pending entries.

  /**
   * Returns the consumer that owns a pending ID, or 0. It also selects the entry that the accessors
   * below read.
   */
  findPending(group: number, id: Id): number {
    const tree = this.#arena.i32(group, groupWords.pending);
    return this.#trees.find(tree, id) ? this.#trees.word(pendingWords.consumer) : 0;
  }

  /** The delivery time of the entry that `findPending` selected. */
  get deliveredMs(): number {
    const trees = this.#trees;
    return joinInt64(trees.word(pendingWords.time), trees.word(pendingWords.time + 1));
  }

  /** Returns true if the entry that `findPending` selected was released. */
  get isFoundReleased(): boolean {
    return isReleased(this.#arena, this.#trees.word(pendingWords.consumer), this.deliveredMs);
  }

  get deliveries(): number {
    const trees = this.#trees;
    const high = trees.word(pendingWords.deliveries + 1);
    return joinInt64(trees.word(pendingWords.deliveries), high);
  }

  #setDelivery(atMs: number, deliveries: number): void {
    const trees = this.#trees;
    const isMost = deliveries >= deliveriesMax;
    trees.setWord(pendingWords.time, loOf(atMs));
    trees.setWord(pendingWords.time + 1, hiOf(atMs));
    trees.setWord(pendingWords.deliveries, isMost ? -1 : loOf(deliveries));
    trees.setWord(pendingWords.deliveries + 1, isMost ? 0x7fff_ffff : hiOf(deliveries));
  }

  /** Returns the group's delivery index. It is built on the first call and then maintained. */
  orderOf(group: number): number {
    const arena = this.#arena;
    const known = arena.i32(group, groupWords.order);
    if (known !== 0) return known;
    const order = this.#order.create(arena.i32(group, groupWords.pending));
    arena.setI32(group, groupWords.order, order);
    return order;
  }

  /** Returns the earliest delivery time of the group's pending entries, or infinity. */
  oldestDeliveryMs(group: number): number {
    const cursor = this.#cursor;
    const hasPending = cursor.first(this.orderOf(group));
    return hasPending ? cursor.readId(this.#id).first : Number.POSITIVE_INFINITY;
  }

  /** Removes the selected entry from the delivery index, before it is updated or deleted. */
  #leaveOrder(group: number, id: Id): void {
    const order = this.#arena.i32(group, groupWords.order);
    if (order === 0) return;
    const trees = this.#trees;
    const { time } = pendingWords;
    this.#order.remove(order, id, trees.word(time), trees.word(time + 1));
  }

  #enterOrder(group: number, id: Id, atMs: number): void {
    const order = this.#arena.i32(group, groupWords.order);
    if (order !== 0) this.#order.add(order, id, loOf(atMs), hiOf(atMs));
  }

  /** Records a redelivery to the entry's current owner. */
  deliverAgain(group: number, id: Id, atMs: number): void {
    if (this.findPending(group, id) === 0) return;
    this.#leaveOrder(group, id);
    this.#setDelivery(atMs, this.deliveries + 1);
    this.#enterOrder(group, id, atMs);
  }

  /**
   * Returns the next position in the queue of released entries, for a caller that is about to
   * release up to `releases` entries.
   */
  nextPosition(group: number, releases: number): number {
    const arena = this.#arena;
    const hasOrder = arena.i32(group, groupWords.order) !== 0;
    if (hasOrder || pendingCount(arena, group) > releases * scannedPerRelease) {
      return this.#order.latestBefore(this.orderOf(group), releasedMax) + 1;
    }
    const all = this.#cursor;
    const { time } = pendingWords;
    let latest = 0;
    let isMore = all.first(arena.i32(group, groupWords.pending));
    for (; isMore; isMore = all.next()) {
      const atMs = joinInt64(all.word(time), all.word(time + 1));
      if (atMs > latest && atMs < releasedMax) latest = atMs;
    }
    return latest + 1;
  }

  /** Releases the entry from its owner and appends it to the queue of released entries. */
  release(group: number, id: Id, deliveries: number): void {
    this.assign(group, this.keeper(group), id, this.nextPosition(group, 1), deliveries);
  }

  /** Makes the ID pending for `consumer` and removes it from any previous owner. */
  assign(group: number, consumer: number, id: Id, atMs: number, deliveries: number): void {
    const trees = this.#trees;
    if (trees.insert(this.#arena.i32(group, groupWords.pending), id)) {
      trees.setWord(pendingWords.consumer, 0);
    }
    this.assignFound(group, consumer, id, atMs, deliveries);
  }

  /** Like `assign`, for the entry that `findPending` selected. */
  assignFound(group: number, consumer: number, id: Id, atMs: number, deliveries: number): void {
    const arena = this.#arena;
    const trees = this.#trees;
    const former = trees.word(pendingWords.consumer);
    if (former !== 0) this.#leaveOrder(group, id);
    else this.#referrers.change(arena.i32(group, groupWords.referrers), id, group, 1);
    trees.setWord(pendingWords.consumer, consumer);
    this.#setDelivery(atMs, deliveries);
    this.#enterOrder(group, id, atMs);
    if (former === consumer) return;
    if (former !== 0) trees.remove(arena.i32(former, consumerWords.pending), id);
    trees.insert(arena.i32(consumer, consumerWords.pending), id);
  }

  /** Removes the ID from the PEL. Returns true if it was pending. */
  acknowledge(group: number, id: Id): boolean {
    const arena = this.#arena;
    const consumer = this.findPending(group, id);
    if (consumer === 0) return false;
    this.#leaveOrder(group, id);
    this.#trees.removeFound(arena.i32(group, groupWords.pending));
    this.#trees.remove(arena.i32(consumer, consumerWords.pending), id);
    this.#referrers.change(arena.i32(group, groupWords.referrers), id, group, -1);
    return true;
  }

  // Whole groups.

  /** Copies all groups of a stream and returns the new list. */
  copyAll(root: number): number {
    const arena = this.#arena;
    const list = arena.i32(root, streamWords.groups);
    let copied = 0;
    for (let i = 0; i < blockCount(arena, list); i++) {
      copied = addBlock(arena, copied, this.#copy(blockIn(arena, list, i)));
    }
    return copied;
  }

  #copy(group: number): number {
    const arena = this.#arena;
    const trees = this.#trees;
    const copied = copyBlockOf(arena, group);
    const pending = trees.copy(arena.i32(group, groupWords.pending));
    arena.setI32(copied, groupWords.pending, pending);
    arena.setI32(copied, groupWords.order, 0);
    arena.setI32(copied, groupWords.referrers, 0);
    const consumers = arena.i32(group, groupWords.consumers);
    let list = 0;
    for (let i = 0; i < blockCount(arena, consumers); i++) {
      const consumer = blockIn(arena, consumers, i);
      const own = copyBlockOf(arena, consumer);
      if (isNameless(arena, own)) this.namelessConsumers++;
      const ids = trees.copy(arena.i32(consumer, consumerWords.pending));
      arena.setI32(own, consumerWords.pending, ids);
      for (let isMore = this.#cursor.first(ids); isMore; isMore = this.#cursor.next()) {
        trees.find(pending, this.#cursor.readId(this.#id));
        trees.setWord(pendingWords.consumer, own);
      }
      list = addBlock(arena, list, own);
    }
    arena.setI32(copied, groupWords.consumers, list);
    return copied;
  }

  /** Returns the bytes used by all groups of a stream. See `listBytes` for `samples`. */
  bytesUsed(root: number, samples: number): number {
    const arena = this.#arena;
    const groups = arena.i32(root, streamWords.groups);
    const index = referrersOf(arena, groups);
    const pendingBytes = (block: number): number =>
      this.#trees.bytesUsed(arena.i32(block, groupWords.pending));
    const bytes = listBytes(arena, groups, samples, (group) => {
      const order = arena.i32(group, groupWords.order);
      const consumers = arena.i32(group, groupWords.consumers);
      const own = pendingBytes(group) + (order === 0 ? 0 : this.#order.bytesUsed(order));
      return own + listBytes(arena, consumers, samples, pendingBytes);
    });
    return bytes + (index === 0 ? 0 : this.#referrers.bytesUsed(index));
  }

  /**
   * Estimates the number of blocks in all of a stream's groups by extrapolating from the first
   * group.
   */
  effort(root: number): number {
    const arena = this.#arena;
    const groups = arena.i32(root, streamWords.groups);
    const count = blockCount(arena, groups);
    return count === 0 ? 0 : count * (1 + pendingCount(arena, blockIn(arena, groups, 0)));
  }

  /** Frees part of a deleted stream's groups. Returns false if there was nothing to free. */
  freeSome(root: number): boolean {
    const arena = this.#arena;
    const list = arena.i32(root, streamWords.groups);
    if (list === 0) return false;
    const index = referrersOf(arena, list);
    if (index !== 0) {
      if (!this.#referrers.freeSome(index)) setReferrers(arena, list, 0);
      return true;
    }
    const group = blockIn(arena, list, blockCount(arena, list) - 1);
    if (!this.#freePart(group)) dropLast(arena, root, streamWords.groups);
    return true;
  }

  /** Frees one tree leaf or one consumer. Returns false once the group itself is freed. */
  #freePart(group: number): boolean {
    const arena = this.#arena;
    const order = arena.i32(group, groupWords.order);
    if (order !== 0) {
      if (!this.#order.freeSome(order)) arena.setI32(group, groupWords.order, 0);
      return true;
    }
    const pending = arena.i32(group, groupWords.pending);
    if (pending !== 0) {
      if (!this.#trees.takeLeaf(pending, undefined)) arena.setI32(group, groupWords.pending, 0);
      return true;
    }
    const list = arena.i32(group, groupWords.consumers);
    if (list === 0) {
      arena.free(group);
      return false;
    }
    this.#freeConsumer(blockIn(arena, list, blockCount(arena, list) - 1));
    dropLast(arena, group, groupWords.consumers);
    return true;
  }

  #freeConsumer(consumer: number): void {
    if (isNameless(this.#arena, consumer)) this.namelessConsumers--;
    this.#trees.free(this.#arena.i32(consumer, consumerWords.pending));
    this.#arena.free(consumer);
  }
}

/**
 * Drops the last block from a list, and frees the list if it becomes empty. The reference to the
 * list is stored in block `ref`, in the 32-bit word with the index `word`.
 */
function dropLast(arena: Arena, ref: number, word: number): void {
  const list = arena.i32(ref, word);
  const count = blockCount(arena, list);
  if (count > 1) {
    arena.setI32(list, 0, count - 1);
    return;
  }
  arena.free(list);
  arena.setI32(ref, word, 0);
}
