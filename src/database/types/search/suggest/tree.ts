/**
 * The tree of a key's suggestions: a weight-balanced binary tree of records (entry.ts) in the order
 * of their keys. Each node summarizes its subtree, so that a search can skip the subtrees that have
 * no better completion.
 *
 *   root   0 top node
 *   node   0 left | 1 right | 2 entries | 3 record | 4 highest score (f32)
 *          5 fewest characters (low half) and most characters (high half)
 *          6 highest score / sqrt(1 + characters) (f32)
 *
 * (1) The weight of a subtree is its number of entries plus 1. It is at most 3 times its sibling's.
 * (2) The tree owns its root and nodes; the caller owns the records.
 */
import { compareBytes } from '../../../../common/base/bytes.ts';
import type { Arena } from '../../../../storage/memory/arena.ts';
import type { Relocator } from '../../../../storage/memory/relocator.ts';
import type { View } from '../../../../storage/memory/view.ts';
import { compareKeys, keyAt, keyLength } from '../../../../storage/structures/record.ts';
import { bitsOfScore, entryWords, scoreOf, scoreOfBits } from './entry.ts';

export const nodeWords = {
  left: 0,
  right: 1,
  entries: 2,
  record: 3,
  best: 4,
  lengths: 5,
  scaled: 6,
} as const;
export const nodeBytes = 32;
export const topWord = 0;
const { left, right } = nodeWords;
/** The limits of (1), and of a single rotation. Only this pair of integers keeps the balance. */
const weightRatioMax = 3;
const singleRatioMax = 2;

export function createTree(arena: Arena): number {
  const root = arena.alloc(8);
  arena.setI32(root, topWord, 0);
  return root;
}

export function entriesUnder(view: View, node: number): number {
  return node === 0 ? 0 : view.i32(node, nodeWords.entries);
}

export function count(view: View, root: number): number {
  return entriesUnder(view, view.i32(root, topWord));
}

/** Returns the number of entries whose key is less than `key`. */
export function rankOfKey(view: View, root: number, key: Uint8Array): number {
  let rank = 0;
  for (let node = view.i32(root, topWord); node !== 0;) {
    const record = view.i32(node, nodeWords.record);
    const start = view.base(record) + keyAt(view, record);
    const end = start + keyLength(view, record);
    const isLess = compareBytes(view.bytes(record), start, end, key, 0, key.length) < 0;
    if (isLess) rank += entriesUnder(view, view.i32(node, left)) + 1;
    node = view.i32(node, isLess ? right : left);
  }
  return rank;
}

/** Returns 0 if there is no such entry. */
export function recordAt(view: View, root: number, rank: number): number {
  const node = view.i32(...linkTo(view, root, rank));
  return node === 0 ? 0 : view.i32(node, nodeWords.record);
}

/** Defragments one entry. */
export function relocateEntry(mover: Relocator, root: number, rank: number): void {
  mover.moveAt(mover.moveAt(...linkTo(mover.arena, root, rank)), nodeWords.record);
}

/** Returns the word that refers to the node of this rank. */
function linkTo(view: View, root: number, rank: number): [holder: number, word: number] {
  let holder = root;
  let word: number = topWord;
  for (let rest = rank; ;) {
    const node = view.i32(holder, word);
    const before = node === 0 ? rest : entriesUnder(view, view.i32(node, left));
    if (rest === before) return [holder, word];
    holder = node;
    word = rest < before ? left : right;
    if (rest > before) rest -= before + 1;
  }
}

/** Adds the record, or puts it in the place of the one with the same key. */
export function put(arena: Arena, root: number, record: number): void {
  arena.setI32(root, topWord, withRecord(arena, arena.i32(root, topWord), record));
}

export function remove(arena: Arena, root: number, record: number): void {
  arena.setI32(root, topWord, withoutRecord(arena, arena.i32(root, topWord), record));
}

/**
 * One step of freeing the tree, which must not be used otherwise from then on. Returns a record
 * that has left the tree, or 0. Returns undefined when it has freed the root.
 */
export function dismantle(arena: Arena, root: number): number | undefined {
  const top = arena.i32(root, topWord);
  if (top === 0) return void arena.free(root);
  const child = arena.i32(top, left);
  arena.setI32(root, topWord, child || arena.i32(top, right));
  if (child === 0) {
    const record = arena.i32(top, nodeWords.record);
    arena.free(top);
    return record;
  }
  arena.setI32(top, left, arena.i32(child, right));
  arena.setI32(child, right, top);
  return 0;
}

function withRecord(arena: Arena, node: number, record: number): number {
  if (node === 0) {
    const leaf = arena.alloc(nodeBytes);
    arena.fill(leaf, 0, nodeBytes, 0);
    arena.setI32(leaf, nodeWords.record, record);
    return summarized(arena, leaf);
  }
  const order = compareKeys(arena, record, arena.i32(node, nodeWords.record));
  const side = order < 0 ? left : right;
  if (order === 0) arena.setI32(node, nodeWords.record, record);
  else arena.setI32(node, side, withRecord(arena, arena.i32(node, side), record));
  return balanced(arena, node);
}

function withoutRecord(arena: Arena, node: number, record: number): number {
  const own = arena.i32(node, nodeWords.record);
  if (own !== record) {
    const side = compareKeys(arena, record, own) < 0 ? left : right;
    arena.setI32(node, side, withoutRecord(arena, arena.i32(node, side), record));
    return balanced(arena, node);
  }
  const [lower, higher] = [arena.i32(node, left), arena.i32(node, right)];
  if (lower === 0 || higher === 0) {
    arena.free(node);
    return lower || higher;
  }
  let next = higher;
  while (arena.i32(next, left) !== 0) next = arena.i32(next, left);
  const successor = arena.i32(next, nodeWords.record);
  arena.setI32(node, nodeWords.record, successor);
  arena.setI32(node, right, withoutRecord(arena, higher, successor));
  return balanced(arena, node);
}

/** Restores (1) after a change of one entry, and returns the new top of the subtree. */
function balanced(arena: Arena, node: number): number {
  const heavy = weightOf(arena, node, left) > weightOf(arena, node, right) ? left : right;
  const light = heavy ^ 1;
  if (weightOf(arena, node, heavy) <= weightRatioMax * weightOf(arena, node, light)) {
    return summarized(arena, node);
  }
  const child = arena.i32(node, heavy);
  if (weightOf(arena, child, light) >= singleRatioMax * weightOf(arena, child, heavy)) {
    arena.setI32(node, heavy, raised(arena, child, light));
  }
  return raised(arena, node, heavy);
}

function weightOf(view: View, node: number, side: number): number {
  return entriesUnder(view, view.i32(node, side)) + 1;
}

/** Rotates the child on this side to the top, and returns it. */
function raised(arena: Arena, node: number, side: number): number {
  const child = arena.i32(node, side);
  arena.setI32(node, side, arena.i32(child, side ^ 1));
  arena.setI32(child, side ^ 1, summarized(arena, node));
  return summarized(arena, child);
}

function summarized(arena: Arena, node: number): number {
  const record = arena.i32(node, nodeWords.record);
  let entries = 1;
  let best = scoreOf(arena, record);
  let fewest = arena.i32(record, entryWords.characters);
  let most = fewest;
  let scaled = best / Math.sqrt(1 + fewest);
  for (let side: number = left; side <= right; side++) {
    const child = arena.i32(node, side);
    if (child === 0) continue;
    const lengths = arena.i32(child, nodeWords.lengths);
    entries += arena.i32(child, nodeWords.entries);
    best = Math.max(best, scoreOfBits(arena.i32(child, nodeWords.best)));
    scaled = Math.max(scaled, scoreOfBits(arena.i32(child, nodeWords.scaled)));
    fewest = Math.min(fewest, lengths & 0xffff);
    most = Math.max(most, lengths >>> 16);
  }
  arena.setI32(node, nodeWords.entries, entries);
  arena.setI32(node, nodeWords.best, bitsOfScore(best));
  arena.setI32(node, nodeWords.scaled, bitsOfScore(scaled));
  arena.setI32(node, nodeWords.lengths, fewest | (most << 16));
  return node;
}
