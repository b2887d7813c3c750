/**
 * An index of what a stream's consumer groups still need, so that deleting an entry with ACKED or
 * DELREF does not visit every group. It is built on first use, and only if there are many groups.
 * Each group has a reference to it. The numbers below are offsets in 32-bit words.
 *
 *   index    0 counts | 1-4 floor
 *   counts   ID ──▶ 0 the number of groups in which it is pending | 1 the XOR of their references
 *
 * (1) No group's last delivered ID is below the floor. The floor may be lower than it could be.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Arena } from '../../memory/arena.ts';
import { Id } from '../../structures/id.ts';
import { IdCursor } from '../../structures/id-tree.ts';
import { IdTrees } from '../../structures/id-tree-editor.ts';
import { smallestId } from './stream-cursor.ts';
import { idAt, setIdAt } from './stream-words.ts';

export const referrerWords = { counts: 0, floor: 1 } as const;
export const countWords = { count: 0, groups: 1 } as const;
const indexBytes = 20;

export class Referrers {
  readonly #arena: Arena;
  readonly #trees: IdTrees;
  readonly #cursor: IdCursor;
  readonly #id = new Id();

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#trees = new IdTrees(arena);
    this.#cursor = new IdCursor(arena);
  }

  create(): number {
    const index = this.#arena.alloc(indexBytes);
    this.#arena.setI32(index, referrerWords.counts, this.#trees.create(2));
    this.setFloor(index, smallestId);
    return index;
  }

  /** Returns the number of groups in which the ID is pending. */
  count(index: number, id: Id): number {
    return this.#trees.find(this.#counts(index), id) ? this.#trees.word(countWords.count) : 0;
  }

  /** The group of the ID that `count` has just found in only one. */
  get onlyGroup(): number {
    return this.#trees.word(countWords.groups);
  }

  /** Adds or removes a group of the ID. Does nothing if `index` is 0. */
  change(index: number, id: Id, group: number, by: 1 | -1): void {
    if (index === 0) return;
    const trees = this.#trees;
    const counts = this.#counts(index);
    const isNew = by === 1 && trees.insert(counts, id);
    assert(by === 1 || trees.find(counts, id), 'stream: a pending entry is counted');
    const count = isNew ? 1 : trees.word(countWords.count) + by;
    trees.setWord(countWords.count, count);
    trees.setWord(countWords.groups, isNew ? group : trees.word(countWords.groups) ^ group);
    if (count === 0) trees.removeFound(counts);
  }

  /** Like `change`, for each ID in a tree of pending entries. */
  changeAll(index: number, pending: number, group: number, by: 1 | -1): void {
    const cursor = this.#cursor;
    for (let isMore = index !== 0 && cursor.first(pending); isMore; isMore = cursor.next()) {
      this.change(index, cursor.readId(this.#id), group, by);
    }
  }

  /** Returns true if the floor shows that every group has read the ID. */
  isRead(index: number, id: Id): boolean {
    return idAt(this.#arena, index, referrerWords.floor, this.#id).compare(id) >= 0;
  }

  setFloor(index: number, id: Id): void {
    setIdAt(this.#arena, index, referrerWords.floor, id);
  }

  bytesUsed(index: number): number {
    return this.#arena.sizeOf(index) + this.#trees.bytesUsed(this.#counts(index));
  }

  /** Frees part of the index. Returns false when nothing is left. */
  freeSome(index: number): boolean {
    if (this.#trees.takeLeaf(this.#counts(index), undefined)) return true;
    this.#arena.free(index);
    return false;
  }

  #counts(index: number): number {
    return this.#arena.i32(index, referrerWords.counts);
  }
}
