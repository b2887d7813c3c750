/**
 * The hash index of a large JSON object. The object's members are divided among blocks of text,
 * called leaves, and the index maps a member's name to the position of its leaf.
 *
 *   block:  slot count | slots in use, including tombstones | slots
 *   slot:   10 bits of the name's hash | leaf position + 2; or 0 if empty, or 1 for a tombstone
 *
 * Collisions are resolved by linear probing. A slot holds only part of the hash, so the caller must
 * still search the leaf for the name. A member never moves to another leaf, except when the whole
 * object is repacked.
 */
import type { ValueHost } from '../../../storage/values/value-host.ts';
import { leafAt, textAt, textWords, treeWords } from './layout.ts';
import { skipString, skipValue } from './text.ts';

export type JsonHost = Pick<ValueHost, 'arena' | 'hasher'>;

const words = { slots: 0, used: 1, first: 2 } as const;
const tombstone = 1;
const positionBias = 2;
const positionMask = 0x3fffff;
/** Objects with up to this many leaves have no index. */
const unindexedLeavesMax = 2;
const loadMax = 0.8;
/**
 * Index slots per member. A new object gets `tightSlots`, and an object that has outgrown its index
 * gets `roomySlots`.
 */
const tightSlots = 1.5;
const roomySlots = 2.5;

/** Calls `search` for each leaf that may hold the name, until `search` returns a result. */
export function searchLeaves<T>(
  { arena, hasher }: JsonHost,
  tree: number,
  name: Uint8Array,
  search: (position: number) => T | undefined,
): T | undefined {
  const index = arena.i32(tree, treeWords.index);
  if (index === 0) {
    const leaves = arena.i32(tree, treeWords.leaves);
    let found: T | undefined;
    for (let at = 0; at < leaves && found === undefined; at++) found = search(at);
    return found;
  }
  const hash = hasher.hash(name, 0, name.length);
  const slots = arena.i32(index, words.slots);
  for (let slot = (hash >>> 0) % slots; ; slot = (slot + 1) % slots) {
    const entry = arena.i32(index, words.first + slot);
    if (entry === 0) return undefined;
    if (entry === tombstone || (entry & ~positionMask) !== tagOf(hash)) continue;
    const found = search((entry & positionMask) - positionBias);
    if (found !== undefined) return found;
  }
}

/** Replaces the index with one that is built from the leaves. */
export function rebuildIndex(host: JsonHost, tree: number, slotsPerMember = tightSlots): void {
  const { arena, hasher } = host;
  const old = arena.i32(tree, treeWords.index);
  if (old !== 0) arena.free(old);
  arena.setI32(tree, treeWords.index, 0);
  const leaves = arena.i32(tree, treeWords.leaves);
  if (leaves <= unindexedLeavesMax) return;
  const slots = Math.ceil(arena.i32(tree, treeWords.count) * slotsPerMember) + 2;
  const index = arena.alloc(4 * (words.first + slots));
  arena.fill(index, 0, 4 * (words.first + slots), 0);
  arena.setI32(index, words.slots, slots);
  arena.setI32(tree, treeWords.index, index);
  for (let position = 0; position < leaves; position++) {
    const leaf = leafAt(arena, tree, position);
    const bytes = arena.bytes(leaf);
    const start = arena.base(leaf) + textAt;
    const end = start + arena.i32(leaf, textWords.length);
    for (let at = start; at < end;) {
      const nameEnd = skipString(bytes, at);
      insert(host, index, hasher.hash(bytes, at, nameEnd), position);
      at = skipValue(bytes, nameEnd + 1, end) + 1;
    }
  }
}

/**
 * Adds a member to the index. The member must already be in the last leaf and be included in the
 * object's member count.
 */
export function indexLastMember(host: JsonHost, tree: number, name: Uint8Array): void {
  const { arena, hasher } = host;
  const index = arena.i32(tree, treeWords.index);
  if (index === 0 || arena.i32(index, words.used) + 1 > loadMax * arena.i32(index, words.slots)) {
    rebuildIndex(host, tree, roomySlots);
    return;
  }
  insert(host, index, hasher.hash(name, 0, name.length), arena.i32(tree, treeWords.leaves) - 1);
}

/**
 * Removes the first slot that matches a member's hash and leaf position. That slot may have been
 * created for another name with an identical slot value. This is harmless, because the removed
 * member's own slot then remains, and a lookup of the other name reaches it by probing further.
 */
export function unindexMember(
  { arena }: JsonHost,
  tree: number,
  hash: number,
  position: number,
): void {
  const index = arena.i32(tree, treeWords.index);
  if (index === 0) return;
  const slots = arena.i32(index, words.slots);
  const entry = tagOf(hash) | (position + positionBias);
  let slot = (hash >>> 0) % slots;
  while (arena.i32(index, words.first + slot) !== entry) slot = (slot + 1) % slots;
  arena.setI32(index, words.first + slot, tombstone);
}

function insert({ arena }: JsonHost, index: number, hash: number, position: number): void {
  const slots = arena.i32(index, words.slots);
  let slot = (hash >>> 0) % slots;
  while (arena.i32(index, words.first + slot) >>> 0 > tombstone) slot = (slot + 1) % slots;
  if (arena.i32(index, words.first + slot) === 0) {
    arena.setI32(index, words.used, arena.i32(index, words.used) + 1);
  }
  arena.setI32(index, words.first + slot, tagOf(hash) | (position + positionBias));
}

function tagOf(hash: number): number {
  return Math.imul(hash, 0x9e3779b1) & ~positionMask;
}
