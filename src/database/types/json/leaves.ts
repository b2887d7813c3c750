/**
 * Creates, changes and frees the blocks of a document (layout.ts). A large array or object is
 * stored as a tree: its entries are divided among blocks of text, called leaves, and a directory
 * lists the leaves. In the text passed to these functions, large values must already have been
 * replaced by links to their own blocks.
 */
import { indexOfByte } from '../../../common/base/bytes.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import { grown, shrunk } from '../../../storage/structures/block.ts';
import {
  firstIndexOf,
  isObjectTree,
  isTree,
  leafAt,
  leafBytes,
  linkedBlock,
  linkMark,
  nextLink,
  textAt,
  textWords,
  treeWords,
} from './layout.ts';
import { type JsonText, skipString, skipValue } from './text.ts';
import { TextBuffer } from './text-buffer.ts';

const directoryEntryBytes = 8;

/** A range of a leaf's text. */
export interface LeafRange {
  readonly position: number;
  readonly from: number;
  readonly to: number;
}

export function createText(arena: Arena, bytes: Uint8Array, start: number, end: number): number {
  const ref = arena.allocUnfilled(textAt + end - start);
  arena.setI32(ref, textWords.length, end - start);
  arena.setI32(ref, textWords.hasLinks, 0);
  arena.copyIn(ref, textAt, bytes, start, end);
  return ref;
}

export function addToWord(arena: Arena, ref: number, word: number, amount: number): void {
  if (amount !== 0) arena.setI32(ref, word, arena.i32(ref, word) + amount);
}

/**
 * Divides the entries in `text` among new leaves, which are inserted at `position`. Returns the
 * number of entries. In an array, the directory holds a cumulative element count for each leaf. The
 * counts of the leaves after the insertion point are not updated here, so they must already include
 * the inserted elements.
 */
export function insertLeaves(arena: Arena, tree: number, position: number, text: JsonText): number {
  const { bytes, end } = text;
  const isObject = isObjectTree(arena, tree);
  const firstIndex = firstIndexOf(arena, tree, position);
  const entries: number[] = [];
  let count = 0;
  for (let at = text.start; at < end;) {
    const start = at;
    let hasLinks = false;
    for (; at < end && at - start < leafBytes; count++) {
      if (isObject) at = skipString(bytes, at) + 1;
      hasLinks ||= bytes[at] === linkMark;
      at = skipValue(bytes, at, end) + 1;
    }
    const leaf = createText(arena, bytes, start, at);
    if (hasLinks) arena.setI32(leaf, textWords.hasLinks, 1);
    entries.push(leaf, isObject ? 0 : firstIndex + count);
  }
  const directory = spliceDirectory(arena, tree, position, entries.length / 2);
  for (const [i, word] of entries.entries()) arena.setI32(directory, 2 * position + i, word);
  addToWord(arena, tree, treeWords.storedBytes, end - text.start);
  return count;
}

/** Frees `count` leaves, but not what they link to, and returns their text. */
export function takeLeaves(arena: Arena, tree: number, position: number, count: number): JsonText {
  const out = new TextBuffer();
  for (let at = position; at < position + count; at++) {
    const leaf = leafAt(arena, tree, at);
    const start = arena.base(leaf) + textAt;
    out.append(arena.bytes(leaf), start, start + arena.i32(leaf, textWords.length));
    arena.free(leaf);
  }
  spliceDirectory(arena, tree, position + count, -count);
  addToWord(arena, tree, treeWords.storedBytes, -out.length);
  return out.take();
}

/**
 * Makes room for `change` directory entries at `position`. A negative `change` removes that many
 * entries before `position` instead. Returns the directory.
 */
function spliceDirectory(arena: Arena, tree: number, position: number, change: number): number {
  let directory = arena.i32(tree, treeWords.directory);
  const used = directoryEntryBytes * arena.i32(tree, treeWords.leaves);
  const shift = directoryEntryBytes * change;
  const needed = Math.max(used + shift, directoryEntryBytes);
  const at = directoryEntryBytes * position;
  directory = directory === 0 ? arena.alloc(needed) : grown(arena, directory, used, needed);
  arena.move(directory, at + shift, at, used - at);
  if (change < 0) directory = shrunk(arena, directory, needed);
  arena.setI32(tree, treeWords.directory, directory);
  addToWord(arena, tree, treeWords.leaves, change);
  return directory;
}

/**
 * Replaces a range of a leaf's text, without freeing the blocks that the old text links to. Returns
 * the leaf's new length.
 */
export function spliceLeaf(arena: Arena, tree: number, range: LeafRange, text: JsonText): number {
  const { from, position, to } = range;
  const old = leafAt(arena, tree, position);
  const length = arena.i32(old, textWords.length);
  const growth = text.end - text.start - (to - from);
  let leaf = growth > 0 ? grown(arena, old, textAt + length, textAt + length + growth) : old;
  arena.move(leaf, textAt + to + growth, textAt + to, length - to);
  arena.copyIn(leaf, textAt + from, text.bytes, text.start, text.end);
  addToWord(arena, leaf, textWords.length, growth);
  if (indexOfByte(text.bytes, linkMark, text.start, text.end) >= 0) {
    arena.setI32(leaf, textWords.hasLinks, 1);
  }
  if (growth < 0) leaf = shrunk(arena, leaf, textAt + length + growth);
  if (leaf !== old) arena.setI32(arena.i32(tree, treeWords.directory), 2 * position, leaf);
  addToWord(arena, tree, treeWords.storedBytes, growth);
  return length + growth;
}

/** Releases the spare capacity of a leaf that is no longer appended to. */
export function trimLeaf(arena: Arena, tree: number, position: number): void {
  const leaf = leafAt(arena, tree, position);
  const used = textAt + arena.i32(leaf, textWords.length);
  const trimmed = arena.resize(leaf, used, used);
  arena.setI32(arena.i32(tree, treeWords.directory), 2 * position, trimmed);
}

/** Adds `change` to the cumulative element counts of an array's leaves in [from, to). */
export function shiftCounts(
  arena: Arena,
  tree: number,
  { from, to }: Pick<LeafRange, 'from' | 'to'>,
  change: number,
): void {
  if (change === 0 || from >= to) return;
  const directory = arena.i32(tree, treeWords.directory);
  arena.willWrite(directory, directoryEntryBytes * from, directoryEntryBytes * (to - from));
  const words = arena.words(directory);
  const first = (arena.base(directory) >>> 2) + 1;
  for (let position = from; position < to; position++) words[first + 2 * position] += change;
}

/**
 * Frees a value, which is a tree or a text block, but stops after about `budget` blocks. If the
 * whole value is freed, returns the unused budget. Otherwise returns -1, and the next call
 * continues where this one stopped.
 */
export function freeValue(arena: Arena, ref: number, budget = Number.POSITIVE_INFINITY): number {
  let left = budget;
  if (isTree(arena, ref)) {
    for (let position = arena.i32(ref, treeWords.leaves) - 1; position >= 0; position--) {
      if (left <= 0) return -1;
      const leaf = leafAt(arena, ref, position);
      for (let at = nextLink(arena, leaf, 0); at >= 0; at = nextLink(arena, leaf, at + 1)) {
        left = freeValue(arena, linkedBlock(arena, leaf, at), left);
        if (left < 0) return -1;
        arena.setU8(leaf, textAt + at, 0);
      }
      arena.free(leaf);
      arena.setI32(ref, treeWords.leaves, position);
      left--;
    }
    const index = arena.i32(ref, treeWords.index);
    if (index !== 0) arena.free(index);
    arena.free(arena.i32(ref, treeWords.directory));
  }
  arena.free(ref);
  return Math.max(left - 1, 0);
}

/** The arena bytes of a tree or text block, with everything that it owns. */
export function bytesOfValue(arena: Arena, ref: number): number {
  let bytes = arena.sizeOf(ref);
  if (!isTree(arena, ref)) return bytes;
  const index = arena.i32(ref, treeWords.index);
  if (index !== 0) bytes += arena.sizeOf(index);
  for (let position = arena.i32(ref, treeWords.leaves) - 1; position >= 0; position--) {
    const leaf = leafAt(arena, ref, position);
    bytes += arena.sizeOf(leaf);
    for (let at = nextLink(arena, leaf, 0); at >= 0; at = nextLink(arena, leaf, at + 1)) {
      bytes += bytesOfValue(arena, linkedBlock(arena, leaf, at));
    }
  }
  return bytes + arena.sizeOf(arena.i32(ref, treeWords.directory));
}
