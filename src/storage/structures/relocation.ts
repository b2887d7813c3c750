/**
 * Defragmentation of hash tables, trees and quicklists. Each structure has a walk: a generator that
 * moves the structure's blocks, updates every reference to them, and yields when its work budget is
 * used up. `memory/relocator.ts` has the rules for walks.
 *
 * A walk finds its structure through a `Locator`, a function that returns the current root block.
 * The root block is moved by the locator, not by the walk.
 */
import type { Arena } from '../memory/arena.ts';
import type { Locator, Relocator, Walk } from '../memory/relocator.ts';
import { Id } from './id.ts';
import * as idTree from './id-tree.ts';
import * as orderedTree from './ordered-tree.ts';
import * as quicklist from './quicklist.ts';
import type { Quicklists } from './quicklist-editor.ts';
import {
  depthMax,
  directorySize,
  entriesOfSegment,
  fieldBits,
  hashInSlot,
  recordInSlot,
  segmentFor,
  segmentHeadWords,
  slotsOfSegment,
} from './table-layout.ts';

// Word indexes in a hash table's root (r) and in one of its segments (s); see table-layout.ts.
const rDepth = 1;
const rDirectory = 2;
const sFirst = 1;
const sWidth = 3;

/** Moves a record of a table and all blocks that the record owns. Returns its new reference. */
export type RecordMover = (record: number, hash: number) => number;

/** Omit `moveRecord` for a table that only indexes records owned by another structure. */
export function* relocateTable(mover: Relocator, table: Locator, moveRecord?: RecordMover): Walk {
  const { arena } = mover;
  for (let prefix = 0, slot = 0; prefix < 1 << depthMax;) {
    const root = table();
    if (root === 0) return;
    const segment = moveSegment(mover, root, prefix);
    const slots = moveRecord === undefined ? 0 : slotsOfSegment(arena, segment);
    prefetchRecords(arena, segment, slot, Math.min(slots, slot + 2 * mover.workLeft));
    while (moveRecord !== undefined && slot < slots) {
      const record = recordInSlot(arena, segment, slot++);
      if (record === 0) continue;
      const moved = moveRecord(record, hashInSlot(arena, segment, slot - 1));
      if (moved !== record) arena.setI32(segment, segmentHeadWords + 2 * slot - 1, moved);
      if (mover.isSpent) break;
    }
    if (slot >= slots) {
      prefix = arena.i32(segment, sFirst) + arena.i32(segment, sWidth);
      slot = 0;
    }
    if (mover.isSpent) yield;
  }
}

const prefetched = new Int32Array(128);

/** Records lie at random addresses, so a walk would otherwise wait for each of them in turn. */
function prefetchRecords(arena: Arena, segment: number, from: number, end: number): void {
  let count = 0;
  for (let slot = from; slot < end && count < prefetched.length; slot++) {
    const record = recordInSlot(arena, segment, slot);
    if (record !== 0) prefetched[count++] = record;
  }
  arena.loadAll(prefetched, count);
}

/**
 * Moves the table's directory, and the segment that covers this hash prefix. Returns the segment.
 */
function moveSegment(mover: Relocator, root: number, prefix: number): number {
  const { arena } = mover;
  const directory = mover.moveAt(root, rDirectory);
  if (directorySize(arena, root) === 1) return directory;
  const segment = segmentFor(arena, root, prefix << fieldBits);
  const moved = mover.move(segment);
  if (moved === segment) return segment;
  const first = arena.i32(moved, sFirst) >>> (depthMax - arena.i32(root, rDepth));
  const end = first + entriesOfSegment(arena, root, moved);
  for (let entry = first; entry < end; entry++) arena.setI32(directory, entry, moved);
  return moved;
}

/**
 * Moves the tree's nodes, but not its records. The owner of the records moves them, usually while
 * it walks its hash table, and updates the tree with `OrderedTrees.replace`.
 */
export function* relocateOrderedTree(mover: Relocator, tree: Locator): Walk {
  const { arena } = mover;
  const { count, countIn, entriesOf, nodeHeadWords, nodeWords, rootWords } = orderedTree;
  // Bound the walk, because the tree may grow faster than the walk advances.
  let rankEnd = Number.POSITIVE_INFINITY;
  for (let rank = 0; rank < rankEnd;) {
    const root = tree();
    if (root === 0) return;
    rankEnd = Math.min(rankEnd, count(arena, root));
    if (rank > 0 && rank >= rankEnd) return;
    let node = mover.moveAt(root, rootWords.top);
    let left = rank;
    for (let level = arena.i32(root, rootWords.levels); level > 0; level--) {
      let child = 0;
      while (left >= countIn(arena, node, child)) left -= countIn(arena, node, child++);
      node = mover.moveAt(node, nodeHeadWords + 3 * arena.i32(node, nodeWords.capacity) + child);
    }
    linkNeighbours(arena, node, nodeWords);
    rank += entriesOf(arena, node) - left;
    if (mover.isSpent) yield;
  }
}

/**
 * Moves the blocks owned by an entry of an id tree (a B+tree of 128-bit ids). The entry's payload
 * starts at `word` of `leaf`. If the function returns false, it is called again for the same entry
 * after a yield.
 */
export type EntryMover = (leaf: number, word: number) => boolean;

export function* relocateIdTree(mover: Relocator, tree: Locator, moveEntry?: EntryMover): Walk {
  const { arena } = mover;
  const cursor = new idTree.IdCursor(arena);
  const id = new Id();
  // Bound the walk, because the tree may grow faster than the walk advances.
  let entriesLeft: number | undefined;
  for (let root = tree(); root !== 0; root = tree()) {
    entriesLeft ??= idTree.count(arena, root);
    if (cursor.seek(root, id)) cursor.readId(id);
    const leaf = moveIdLeaf(mover, root, id);
    if (!cursor.seek(root, id)) return;
    do {
      if (moveEntry?.(leaf, cursor.wordsAt) === false) break;
      if (--entriesLeft <= 0 || !cursor.next()) return;
    } while (cursor.leaf === leaf && (moveEntry === undefined || !mover.isSpent));
    cursor.readId(id);
    if (mover.isSpent) yield;
  }
}

/** Moves the nodes on the path to `id`. Returns the leaf at the end of that path. */
function moveIdLeaf(mover: Relocator, root: number, id: Id): number {
  const { arena } = mover;
  const { childIndex, idWords, innerStride, nodeHeadWords, nodeWords, rootWords } = idTree;
  let node = mover.moveAt(root, rootWords.top);
  for (let level = arena.i32(root, rootWords.levels); level > 0; level--) {
    node = mover.moveAt(node, nodeHeadWords + childIndex(arena, node, id) * innerStride + idWords);
  }
  linkNeighbours(arena, node, nodeWords);
  if (arena.i32(node, nodeWords.previous) === 0) arena.setI32(root, rootWords.first, node);
  if (arena.i32(node, nodeWords.next) === 0) arena.setI32(root, rootWords.last, node);
  return node;
}

/**
 * A list has no index by which the walk could find its position again after a yield. The next node
 * is therefore stored in `editor.nodes.bookmark`, which the editor updates if it frees that node.
 */
export function* relocateQuicklist(mover: Relocator, list: Locator, editor: Quicklists): Walk {
  const { arena } = mover;
  const words = { previous: quicklist.previousWord, next: quicklist.nextWord };
  const root = list();
  editor.nodes.bookmark = quicklist.headNode(arena, root);
  for (
    let left = quicklist.nodeCount(arena, root);
    left > 0 && editor.nodes.bookmark !== 0;
    left--
  ) {
    const node = mover.move(editor.nodes.bookmark);
    linkNeighbours(arena, node, words);
    if (quicklist.previousNode(arena, node) === 0) arena.setI32(root, quicklist.headWord, node);
    editor.nodes.bookmark = quicklist.nextNode(arena, node);
    if (editor.nodes.bookmark === 0) arena.setI32(root, quicklist.tailWord, node);
    mover.moveAt(node, quicklist.dataWord);
    if (!mover.isSpent) continue;
    yield;
    if (list() !== root) return;
  }
}

/** Makes the neighbours in a doubly linked list refer to a node that may have moved. */
function linkNeighbours(
  arena: Arena,
  node: number,
  words: { readonly previous: number; readonly next: number },
): void {
  const previous = arena.i32(node, words.previous);
  const next = arena.i32(node, words.next);
  if (previous !== 0) arena.setI32(previous, words.next, node);
  if (next !== 0) arena.setI32(next, words.previous, node);
}
