/**
 * Lists of named memory blocks, sorted by name, such as a stream's groups and a group's consumers.
 * Besides its name, a block holds 32-bit words. The *owner*, which is the code that uses the list,
 * defines their meaning.
 *
 *   list    word 0 count, then tiers
 *   tier    word 0 the slot of its first block, then a ring of 256 slots for block references
 *   block   word 0 name length, then the owner's words, then the name (at `nameAt`)
 *
 * (1) The reference 0 represents an empty list. A list may move when it grows or shrinks, so the
 *     caller must store the returned reference.
 * (2) All tiers but the last are full. An insertion or removal shifts references in one tier, and
 *     only rotates the later ones.
 * (3) The first tier never rotates, so a short list needs only the slots that it uses.
 */
import { compareBytes } from '../../common/base/bytes.ts';
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import type { Element } from '../structures/element.ts';

const nameWords = 11;
/** Byte offset of the name in a block. */
const nameAt = 4 * nameWords;
const lengthWord = 0;
const tierBits = 8;
const tierSlots = 1 << tierBits;
const slotMask = tierSlots - 1;

export function blockCount(view: View, list: number): number {
  return list === 0 ? 0 : view.i32(list, 0);
}

export function blockIn(view: View, list: number, index: number): number {
  return view.i32(list, wordOf(view, list, index));
}

/** Returns the word of the list that holds the reference with this index. */
export function wordOf(view: View, list: number, index: number): number {
  const head = headOf(index >>> tierBits);
  return head + 1 + ((view.i32(list, head) + index) & slotMask);
}

function headOf(tier: number): number {
  return 1 + tier * (1 + tierSlots);
}

/**
 * Returns the size of the list and its blocks, plus `ownedBytes` of each block. If `samples` is
 * positive, the result is estimated from at most that many blocks.
 */
export function listBytes(
  arena: Arena,
  list: number,
  samples: number,
  ownedBytes: (block: number) => number,
): number {
  if (list === 0) return 0;
  const count = blockCount(arena, list);
  const looked = samples > 0 ? Math.min(samples, count) : count;
  let bytes = 0;
  for (let i = 0; i < looked; i++) {
    const block = blockIn(arena, list, Math.floor((i * count) / looked));
    bytes += arena.sizeOf(block) + ownedBytes(block);
  }
  return arena.sizeOf(list) + Math.round((bytes * count) / looked);
}

/** Points `name` at the block's name. */
export function readName(view: View, block: number, name: Element): void {
  const start = view.base(block) + nameAt;
  name.setString(view.bytes(block), start, start + view.i32(block, lengthWord));
}

export function isNameless(view: View, block: number): boolean {
  return view.i32(block, lengthWord) === 0;
}

/** Returns the index of the first block whose name does not sort before bytes[start, end). */
function lowerBound(
  view: View,
  list: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  let low = 0;
  let high = blockCount(view, list);
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareName(view, blockIn(view, list, middle), bytes, start, end) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

function compareName(
  view: View,
  block: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  const from = view.base(block) + nameAt;
  const to = from + view.i32(block, lengthWord);
  return compareBytes(view.bytes(block), from, to, bytes, start, end);
}

/** Returns the block with this name, or 0. */
export function findBlock(
  view: View,
  list: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  const place = findPlace(view, list, bytes, start, end, -1);
  return place < 0 ? 0 : blockIn(view, list, place);
}

/** Returns the index of the block with this name, or -1. The index `hint` is tried first. */
export function findPlace(
  view: View,
  list: number,
  bytes: Uint8Array,
  start: number,
  end: number,
  hint: number,
): number {
  const count = blockCount(view, list);
  if (hint >= 0 && hint < count) {
    if (compareName(view, blockIn(view, list, hint), bytes, start, end) === 0) return hint;
  }
  const place = lowerBound(view, list, bytes, start, end);
  if (place === count) return -1;
  return compareName(view, blockIn(view, list, place), bytes, start, end) === 0 ? place : -1;
}

/** Returns the index of the first block whose name does not sort before this block's. */
function placeOf(view: View, list: number, block: number): number {
  const start = view.base(block) + nameAt;
  return lowerBound(view, list, view.bytes(block), start, start + view.i32(block, lengthWord));
}

/** Creates a block with this name. The owner's words are uninitialized. */
export function createBlock(arena: Arena, bytes: Uint8Array, start: number, end: number): number {
  const block = arena.alloc(nameAt + end - start);
  arena.setI32(block, lengthWord, end - start);
  arena.copyIn(block, nameAt, bytes, start, end);
  return block;
}

/** Copies a block, including its name and the owner's words. */
export function copyBlockOf(arena: Arena, block: number): number {
  const length = nameAt + arena.i32(block, lengthWord);
  const copied = arena.alloc(length);
  arena.copyBlock(block, 0, copied, 0, length);
  return copied;
}

/** Inserts a block in name order. Returns the list, which may have moved. */
export function addBlock(arena: Arena, old: number, block: number): number {
  const count = blockCount(arena, old);
  const place = placeOf(arena, old, block);
  const needed = bytesFor(count + 1);
  let list = old;
  if (old === 0) list = arena.alloc(needed);
  else if (arena.sizeOf(old) < needed) list = arena.resize(old, arena.sizeOf(old), 2 * needed);
  const lastTier = count >>> tierBits;
  if ((count & slotMask) === 0) arena.setI32(list, headOf(lastTier), 0);
  arena.setI32(list, 0, count + 1);
  // The slot that becomes vacant in each tier is that of its last reference.
  const tier = place >>> tierBits;
  const vacant = wordOf(arena, list, Math.min(count, place | slotMask));
  let carried = tier < lastTier ? arena.i32(list, vacant) : 0;
  const word = wordOf(arena, list, place);
  if (word <= vacant) shift(arena, list, word, vacant, 1);
  else {
    const head = headOf(tier);
    shift(arena, list, head + 1, vacant, 1);
    arena.setI32(list, head + 1, arena.i32(list, head + tierSlots));
    shift(arena, list, word, head + tierSlots, 1);
  }
  arena.setI32(list, word, block);
  for (let head = headOf(tier + 1); head <= headOf(lastTier); head += 1 + tierSlots) {
    const first = (arena.i32(list, head) - 1) & slotMask;
    const leaving = arena.i32(list, head + 1 + first);
    arena.setI32(list, head, first);
    arena.setI32(list, head + 1 + first, carried);
    carried = leaving;
  }
  return list;
}

/** Removes a block, which the caller then owns. Returns the list, which may have moved. */
export function removeBlock(arena: Arena, list: number, block: number): number {
  const count = blockCount(arena, list) - 1;
  if (count === 0) {
    arena.free(list);
    return 0;
  }
  let place = placeOf(arena, list, block);
  while (blockIn(arena, list, place) !== block) place++;
  const tier = place >>> tierBits;
  let carried = 0;
  for (let head = headOf(count >>> tierBits); head > headOf(tier); head -= 1 + tierSlots) {
    const first = arena.i32(list, head);
    const leaving = arena.i32(list, head + 1 + first);
    arena.setI32(list, head + 1 + first, carried);
    arena.setI32(list, head, (first + 1) & slotMask);
    carried = leaving;
  }
  const word = wordOf(arena, list, place);
  const last = wordOf(arena, list, Math.min(count, place | slotMask));
  if (word <= last) shift(arena, list, word + 1, last + 1, -1);
  else {
    const head = headOf(tier);
    shift(arena, list, word + 1, head + 1 + tierSlots, -1);
    arena.setI32(list, head + tierSlots, arena.i32(list, head + 1));
    shift(arena, list, head + 2, last + 1, -1);
  }
  arena.setI32(list, last, carried);
  arena.setI32(list, 0, count);
  const needed = bytesFor(count);
  return 4 * arena.sizeFor(needed) <= arena.sizeOf(list)
    ? arena.resize(list, needed, needed)
    : list;
}

/** Returns the size that a list needs for `count` blocks; see (3). */
function bytesFor(count: number): number {
  return 4 * (count <= tierSlots ? 2 + count : headOf(Math.ceil(count / tierSlots)));
}

/** Moves the words [from, to) of the list by one. */
function shift(arena: Arena, list: number, from: number, to: number, by: 1 | -1): void {
  arena.move(list, 4 * (from + by), 4 * from, 4 * (to - from));
}
