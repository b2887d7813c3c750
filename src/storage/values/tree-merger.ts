/**
 * Sorts and merges many entries of an ordered tree (structures/ordered-tree.ts) at once. A new tree
 * then receives them in order, a leaf at a time, so that no entry is searched for or moved.
 */
import type { Arena } from '../memory/arena.ts';
import { Element } from '../structures/element.ts';
import { bytesKey, sortBytesPerItem, sortedByKeys } from '../structures/index-sort.ts';
import { TreeCursor } from '../structures/ordered-tree.ts';
import type { OrderedTrees } from '../structures/ordered-tree-editor.ts';
import { compareKeys, readKey } from '../structures/record.ts';

/** The capacity of a leaf. */
const runMax = 84;
/** An entry's record and score while it is sorted, and its room in the new tree. */
export const bulkBytesPerEntry: number = 12 + sortBytesPerItem + 13;
/** A merge is for at least this many changes, and for a quarter of the tree's entries. */
const changesMin = 64;
const changedShare = 4;

const noEntries: Entries = { records: new Int32Array(0), scores: new Float64Array(0) };

export interface Entries {
  readonly records: Int32Array;
  readonly scores: Float64Array;
}

export interface TreeChanges {
  /** Returns false for an entry of the old tree that is to be left out. */
  keeps(score: number, record: number): boolean;
  /** In any order. None of them may equal an entry that is kept. */
  readonly added?: Entries;
}

export class TreeMerger {
  readonly #arena: Arena;
  readonly #trees: OrderedTrees;
  readonly #cursor: TreeCursor;
  readonly #key = new Element();
  readonly #runRecords = new Int32Array(runMax);
  readonly #runScores = new Float64Array(runMax);
  #runLength = 0;

  constructor(arena: Arena, trees: OrderedTrees) {
    this.#arena = arena;
    this.#trees = trees;
    this.#cursor = new TreeCursor(arena);
  }

  /** Adds entries, which may be in any order, to an empty tree. */
  fill(tree: number, entries: Entries): void {
    const { records, scores } = entries;
    const order = this.#orderOf(entries);
    for (let i = 0; i < order.length; i++) this.#append(tree, scores[order[i]], records[order[i]]);
    this.#flush(tree);
  }

  /** Returns true if `merge` is faster than changing a tree of this size entry by entry. */
  pays(entries: number, changes: number): boolean {
    if (changes < changesMin || entries > changedShare * changes) return false;
    return this.#arena.headroom.has(bulkBytesPerEntry * (entries + changes));
  }

  /** Returns a new tree with the changed entries of `old`, and frees `old`. */
  merge(old: number, { added = noEntries, keeps }: TreeChanges): number {
    const { records, scores } = added;
    const order = this.#orderOf(added);
    const tree = this.#trees.create();
    const cursor = this.#cursor;
    let next = 0;
    for (let isThere = cursor.seek(old, 0); isThere; isThere = cursor.next()) {
      const score = cursor.score();
      const record = cursor.record();
      if (!keeps(score, record)) continue;
      for (; next < order.length; next++) {
        const i = order[next];
        if (this.#compare(scores[i], records[i], score, record) > 0) break;
        this.#append(tree, scores[i], records[i]);
      }
      this.#append(tree, score, record);
    }
    for (; next < order.length; next++) {
      this.#append(tree, scores[order[next]], records[order[next]]);
    }
    this.#flush(tree);
    this.#trees.free(old);
    return tree;
  }

  #compare(score: number, record: number, otherScore: number, other: number): number {
    if (score === otherScore) return compareKeys(this.#arena, record, other);
    return score < otherScore ? -1 : 1;
  }

  #orderOf({ records, scores }: Entries): Uint32Array {
    const key = this.#key;
    return sortedByKeys(records.length, {
      compare: (a, b) => this.#compare(scores[a], records[a], scores[b], records[b]),
      keyOf: (index, level) => {
        if (level === 0) return scores[index];
        readKey(this.#arena, records[index], key);
        return bytesKey(key.bytes, key.start, key.end, level - 1);
      },
    });
  }

  #append(tree: number, score: number, record: number): void {
    this.#runScores[this.#runLength] = score;
    this.#runRecords[this.#runLength] = record;
    if (++this.#runLength === runMax) this.#flush(tree);
  }

  #flush(tree: number): void {
    this.#trees.appendRun(tree, this.#runScores, this.#runRecords, this.#runLength);
    this.#runLength = 0;
  }
}
