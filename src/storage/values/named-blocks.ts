/**
 * Lists of named memory blocks, sorted by name, such as a stream's groups and a group's consumers.
 * Besides its name, a block holds 32-bit words. The *owner*, which is the code that uses the list,
 * defines their meaning.
 *
 *   list    word 0 count, then the block references
 *   block   word 0 name length, then the owner's words, then the name (at `nameAt`)
 *
 * (1) The reference 0 represents an empty list. A list may move when it grows or shrinks, so the
 *     caller must store the returned reference.
 */
import { compareBytes } from '../../common/base/bytes.ts';
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import type { Element } from '../structures/element.ts';

const nameWords = 11;
/** Byte offset of the name in a block. */
const nameAt = 4 * nameWords;
const lengthWord = 0;

export function blockCount(view: View, list: number): number {
  return list === 0 ? 0 : view.i32(list, 0);
}

export function blockIn(view: View, list: number, index: number): number {
  return view.i32(list, 1 + index);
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
export function addBlock(arena: Arena, list: number, block: number): number {
  const count = blockCount(arena, list);
  const place = placeOf(arena, list, block);
  const needed = 4 * (count + 2);
  let grown = list;
  if (list === 0) grown = arena.alloc(needed);
  else if (arena.sizeOf(list) < needed) grown = arena.resize(list, needed - 4, 2 * needed);
  arena.move(grown, 4 * (place + 2), 4 * (place + 1), 4 * (count - place));
  arena.setI32(grown, 1 + place, block);
  arena.setI32(grown, 0, count + 1);
  return grown;
}

/** Removes a block, which the caller then owns. Returns the list, which may have moved. */
export function removeBlock(arena: Arena, list: number, block: number): number {
  const count = blockCount(arena, list);
  if (count === 1) {
    arena.free(list);
    return 0;
  }
  let place = placeOf(arena, list, block);
  while (blockIn(arena, list, place) !== block) place++;
  arena.move(list, 4 * (place + 1), 4 * (place + 2), 4 * (count - place - 1));
  arena.setI32(list, 0, count - 1);
  return 4 * arena.sizeFor(4 * count) <= arena.sizeOf(list)
    ? arena.resize(list, 4 * count, 4 * count)
    : list;
}
