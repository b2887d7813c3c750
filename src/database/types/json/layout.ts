/**
 * The arena layout of JSON documents.
 *
 *   text block   length | has links | canonical text
 *   tree         kind | count | content bytes | leaves | directory | stored bytes | index or format
 *   directory    for each leaf: its text block | the number of elements up to its end
 *
 * A small value is stored as canonical text, which is minified, normalized JSON. A large array or
 * object is a tree. The tree's entries (elements or members), each followed by a comma, are divided
 * among text blocks called leaves. An entry's value is either text or a link to another tree or
 * text block. The root of a document is a tree or a text block.
 *
 * (1) A link is always the whole value of an entry in a leaf, and is never nested in a value that
 *     is stored as text. Every ancestor of a tree is therefore a tree.
 * (2) A tree owns its directory, leaves and index, and the blocks that its leaves link to.
 * (3) A tree's header does not move, except by defragmentation.
 */
import type { View } from '../../../storage/memory/view.ts';

export const textWords = { length: 0, hasLinks: 1 } as const;
export const textAt = 8;

export const treeWords = {
  /** Negative, which distinguishes a tree from a text block. */
  kind: 0,
  count: 1,
  /** The size of the entries as JSON text, with a comma after each. */
  contentBytes: 2,
  leaves: 3,
  directory: 4,
  /** The total length of the leaves. */
  storedBytes: 5,
  /** Objects: the member index (member-index.ts), or 0. */
  index: 6,
  /**
   * Arrays: the floating-point format of the elements (`floatFormats`), or 0 for an ordinary array.
   * An array of doubles counts as ordinary.
   */
  format: 7,
} as const;
export const treeBytes = 32;
export const treeKinds = { array: -1, object: -2 } as const;

/**
 * Arrays and objects larger than this become trees. Strings longer than this get their own block.
 */
export const inlineBytesMax = 2048;
/** A leaf is filled until it has this many bytes. */
export const leafBytes = 1024;
/** Changes may grow a leaf to this size. */
export const leafBytesMax: number = leafBytes + inlineBytesMax;

/**
 * A link is this byte followed by five bytes that each hold 7 bits of a block reference and have
 * their high bit set.
 */
export const linkMark = 1;
export const linkBytes = 6;

export function readLink(bytes: Uint8Array, at: number): number {
  let ref = 0;
  for (let i = 1; i < linkBytes; i++) ref = (ref << 7) | (bytes[at + i] & 0x7f);
  return ref;
}

export function linkTo(ref: number): Uint8Array {
  const link = new Uint8Array(linkBytes);
  link[0] = linkMark;
  for (let i = 1; i < linkBytes; i++) link[i] = 0x80 | (ref >>> (7 * (linkBytes - 1 - i)));
  return link;
}

/** The offset of the first link at or after offset `from` of the leaf's text, or -1. */
export function nextLink(view: View, leaf: number, from: number): number {
  if (view.i32(leaf, textWords.hasLinks) === 0) return -1;
  const length = view.i32(leaf, textWords.length);
  const bytes = view.bytes(leaf);
  const start = view.base(leaf) + textAt;
  for (let at = from; at < length; at++) if (bytes[start + at] === linkMark) return at;
  return -1;
}

/** Returns the target block of the link at offset `at` of the leaf's text. */
export function linkedBlock(view: View, leaf: number, at: number): number {
  return readLink(view.bytes(leaf), view.base(leaf) + textAt + at);
}

export function isTree(view: View, ref: number): boolean {
  return view.i32(ref, treeWords.kind) < 0;
}

export function isObjectTree(view: View, ref: number): boolean {
  return view.i32(ref, treeWords.kind) === treeKinds.object;
}

/** The size of a tree's or text block's value as minified JSON. */
export function textBytesOf(view: View, ref: number): number {
  if (!isTree(view, ref)) return view.i32(ref, textWords.length);
  return Math.max(2, view.i32(ref, treeWords.contentBytes) + 1);
}

export function leafAt(view: View, tree: number, position: number): number {
  return view.i32(view.i32(tree, treeWords.directory), 2 * position);
}

/** The index of the first element in an array's leaf. */
export function firstIndexOf(view: View, tree: number, position: number): number {
  return position === 0 ? 0 : view.i32(view.i32(tree, treeWords.directory), 2 * position - 1);
}

/** The position of the leaf that holds an existing element of an array. */
export function leafOfIndex(view: View, tree: number, index: number): number {
  const directory = view.i32(tree, treeWords.directory);
  let low = 0;
  for (let high = view.i32(tree, treeWords.leaves) - 1; low < high;) {
    const middle = (low + high) >>> 1;
    if (view.i32(directory, 2 * middle + 1) > index) high = middle;
    else low = middle + 1;
  }
  return low;
}
