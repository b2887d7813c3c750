/**
 * A quicklist stores a long list as a doubly linked list of nodes. Most nodes are packed, which
 * means that they hold a listpack (listpack.ts). A large element gets a plain node, which holds
 * only that element. Node boundaries are exactly those of Redis 7.2, because RDB files contain the
 * nodes as they are.
 *
 *   root     head | tail | elements | nodes | fill                                 words of 4 bytes
 *   node     previous | next | data | elements, container, encoding
 *   data     of a packed node: a listpack, possibly at an offset (floating-listpack.ts);
 *            of a plain node: length (4 bytes) | bytes
 *
 * This file reads quicklists; `quicklist-editor.ts` modifies them and `quicklist-cursor.ts`
 * iterates over them.
 *
 * (1) No node is empty. An empty list has no nodes.
 * (2) The root owns the nodes, and a node owns its data. The root's owner frees everything with
 *     `Quicklists.free`. Edits may move listpacks, but never the root or a node.
 * (3) The root stores the total number of elements.
 *
 * Redis can compress nodes far from both ends (list-compress-depth). Starling does not: every node
 * has `encodingRaw`, and the two encoding bits are reserved for compression.
 */
import type { View } from '../memory/view.ts';
import type { Element } from './element.ts';
import { startOf } from './floating-listpack.ts';
import { byteLength, firstAt, lastAt, read } from './listpack.ts';

// Words of the root.
export const headWord = 0;
export const tailWord = 1;
export const elementsWord = 2;
export const nodesWord = 3;
export const fillWord = 4;
export const rootBytes = 20;

// Words of a node.
export const previousWord = 0;
export const nextWord = 1;
export const dataWord = 2;
/** The element count (low 28 bits), the container (2 bits) and the encoding (2 bits). */
export const kindWord = 3;
export const nodeBytes = 16;

export const elementsMask = 0x0fff_ffff;
const containerShift = 28;
const encodingShift = 30;
/** The container numbers are those used in RDB files. */
export const containerPlain = 1;
export const containerPacked = 2;
const encodingRaw = 1;

/** The size of the length prefix in the data of a plain node. */
export const plainHeaderBytes = 4;

export function kindOf(container: number, elements: number): number {
  return elements | (container << containerShift) | (encodingRaw << encodingShift);
}

/** Returns true if a node's `kindWord` marks its data as a listpack. */
export function isPackedKind(kind: number): boolean {
  return ((kind >>> containerShift) & 3) === containerPacked;
}

export function headNode(view: View, ref: number): number {
  return view.i32(ref, headWord);
}

export function tailNode(view: View, ref: number): number {
  return view.i32(ref, tailWord);
}

/** Returns the number of elements. */
export function count(view: View, ref: number): number {
  return view.i32(ref, elementsWord) >>> 0;
}

export function nodeCount(view: View, ref: number): number {
  return view.i32(ref, nodesWord);
}

/** Returns the value of list-max-listpack-size that the list was created with, after clamping. */
export function fillOf(view: View, ref: number): number {
  return view.i32(ref, fillWord);
}

export function nextNode(view: View, nodeRef: number): number {
  return view.i32(nodeRef, nextWord);
}

export function previousNode(view: View, nodeRef: number): number {
  return view.i32(nodeRef, previousWord);
}

/** Returns the number of elements in the node. */
export function nodeElements(view: View, nodeRef: number): number {
  return view.i32(nodeRef, kindWord) & elementsMask;
}

export function isPlain(view: View, nodeRef: number): boolean {
  return ((view.i32(nodeRef, kindWord) >>> containerShift) & 3) === containerPlain;
}

/**
 * Returns the block with the node's listpack (at offset `startOf`) or with its single element (at
 * offset `plainHeaderBytes`).
 */
export function nodeData(view: View, nodeRef: number): number {
  return view.i32(nodeRef, dataWord);
}

/** Returns the size in bytes of the node's listpack, or of a plain node's single element. */
export function nodeDataBytes(view: View, nodeRef: number): number {
  const data = view.i32(nodeRef, dataWord);
  const told = view.i32(data, 0);
  // In a plain node's data and in an ordinary listpack, the first word of the block is the length.
  // That word is 0 for a floating listpack, which starts at an offset within the block.
  if (told !== 0 || isPlain(view, nodeRef)) return told;
  return byteLength(view, data, startOf(view, data));
}

/** Makes `element` refer to the first element of the list. The list must not be empty. */
export function readFirst(view: View, ref: number, element: Element): void {
  const node = view.i32(ref, headWord);
  if (isPlain(view, node)) readPlain(view, node, element);
  else readPacked(view, node, firstOf(view, node), element);
}

/** Makes `element` refer to the last element of the list. The list must not be empty. */
export function readLast(view: View, ref: number, element: Element): void {
  const node = view.i32(ref, tailWord);
  if (isPlain(view, node)) readPlain(view, node, element);
  else readPacked(view, node, lastOf(view, node), element);
}

/** The position of the packed node's first element. */
export function firstOf(view: View, nodeRef: number): number {
  const data = nodeData(view, nodeRef);
  return firstAt(view, data, startOf(view, data));
}

/** The position of the packed node's last element. */
export function lastOf(view: View, nodeRef: number): number {
  const data = nodeData(view, nodeRef);
  return lastAt(view, data, startOf(view, data));
}

export function readPlain(view: View, nodeRef: number, element: Element): void {
  const data = nodeData(view, nodeRef);
  const start = view.base(data) + plainHeaderBytes;
  element.setString(view.bytes(data), start, start + byteLength(view, data));
}

export function readPacked(view: View, nodeRef: number, at: number, element: Element): void {
  read(view, nodeData(view, nodeRef), at, element);
}
