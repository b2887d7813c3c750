/**
 * Changes one stored document. Small values are stored as JSON text. A large array or object is a
 * tree, whose entries are divided among blocks of text called leaves (layout.ts). A change rewrites
 * at most the small value or the leaf that contains the changed text, and updates the sizes
 * recorded in the enclosing trees.
 *
 * (1) Every change invalidates all `JsonNode` cursors on the document. A command whose path has
 *     several matches therefore records their locations first (locations.ts).
 * (2) No method fails. The caller checks the limits on depth and size.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { rootOf, setRoot } from '../../../storage/values/value.ts';
import type { JsonBuilder } from './builder.ts';
import { floatText, narrowText, numberAt, roundFloat } from './floats.ts';
import {
  firstIndexOf,
  leafAt,
  leafBytes,
  leafBytesMax,
  leafOfIndex,
  linkBytes,
  linkMark,
  readLink,
  textAt,
  textBytesOf,
  textWords,
  treeWords,
} from './layout.ts';
import {
  addToWord,
  freeValue,
  insertLeaves,
  type LeafRange,
  shiftCounts,
  spliceLeaf,
  takeLeaves,
  trimLeaf,
} from './leaves.ts';
import { indexLastMember, type JsonHost, rebuildIndex, unindexMember } from './member-index.ts';
import { JsonNode } from './node.ts';
import { chars, type JsonText, skipValue } from './text.ts';
import { reusedBytes, TextBuffer } from './text-buffer.ts';

/** A tree is repacked when its leaves are on average smaller than this. */
const leafBytesMin = leafBytes / 4;
/** A value smaller than this stays in its leaf even if the leaf is full. */
const linkedBytesMin = 4 * linkBytes;

const nothing = textOf('');
const composed = new TextBuffer(reusedBytes);
const pieces = new TextBuffer(reusedBytes);

/**
 * Converts a string with one byte per character, which must already be canonical (minified,
 * normalized) JSON, to a `JsonText`.
 */
export function textOf(text: string): JsonText {
  return { bytes: latin1Bytes(text), start: 0, end: text.length, marks: 0 };
}

/** Returns the size of the text as JSON, without the bytes that mark float arrays (floats.ts). */
export function sizeOf(text: JsonText): number {
  return text.end - text.start - text.marks;
}

export class JsonEditor {
  readonly #host: JsonHost;
  readonly #builder: JsonBuilder;
  /** The record of the document's key. */
  readonly #record: number;

  constructor(host: JsonHost, builder: JsonBuilder, record: number) {
    this.#host = host;
    this.#builder = builder;
    this.#record = record;
  }

  root(): JsonNode {
    return JsonNode.ofBlock(this.#host, rootOf(this.#host.arena, this.#record));
  }

  replace(node: JsonNode, text: JsonText): void {
    const { parent } = node;
    if (parent === undefined) {
      freeValue(this.#host.arena, node.ref);
      setRoot(this.#host.arena, this.#record, this.#builder.block(text));
    } else if (!parent.isTree) {
      this.#spliceText(parent, node.start, node.end, text);
    } else if (parent.floatFormat !== 0) {
      this.#widen(parent);
      this.#replaceEntry(parent.element(node.index)!, text);
    } else {
      this.#replaceEntry(node, text);
    }
  }

  /**
   * Replaces an element of a float array, which is an array in a 16-bit or 32-bit floating-point
   * format. `value` must be exactly representable in that format.
   */
  replaceFloat(node: JsonNode, value: number): void {
    this.#replaceEntry(node, textOf(narrowText(value, node.parent!.floatFormat)));
  }

  /**
   * Adds a member. `name` is a canonical JSON string with its quotes, and must not exist in the
   * object yet.
   */
  addMember(object: JsonNode, name: Uint8Array, value: JsonText): void {
    const { arena } = this.#host;
    const entry = pieces.reset();
    if (!object.isTree && object.textBytes > 2) entry.byte(chars.comma);
    entry.append(name, 0, name.length);
    entry.byte(chars.colon);
    if (!object.isTree) {
      entry.text(value);
      this.#spliceText(object, object.end - 1, object.end - 1, entry.take(value.marks));
      return;
    }
    entry.text(this.#builder.slot(value));
    entry.byte(chars.comma);
    this.#append(object.ref, entry.take(), 0);
    addToWord(arena, object.ref, treeWords.count, 1);
    indexLastMember(this.#host, object.ref, name);
    this.#resized(object, name.length + sizeOf(value) + 2);
  }

  removeMember(member: JsonNode): void {
    const { arena, hasher } = this.#host;
    const { entryAt, slotAt, slotEnd } = member;
    const { bytes, end, owner, position, start } = member.run!;
    if (!owner.isTree) {
      const from = slotEnd === end && entryAt > start ? entryAt - 1 : entryAt;
      this.#spliceText(owner, from, Math.min(slotEnd + 1, end), nothing);
      return;
    }
    const removedBytes = slotAt - entryAt + member.textBytes + 1;
    unindexMember(this.#host, owner.ref, hasher.hash(bytes, entryAt, slotAt - 1), position);
    if (member.ref !== 0) freeValue(arena, member.ref);
    const range = { position, from: entryAt - start, to: slotEnd + 1 - start };
    spliceLeaf(arena, owner.ref, range, nothing);
    addToWord(arena, owner.ref, treeWords.count, -1);
    this.#resized(owner, -removedBytes);
    if (this.#repackIfSparse(owner.ref)) rebuildIndex(this.#host, owner.ref);
  }

  /** Inserts `list.count` values, each followed by a comma, before the element at `index`. */
  insert(array: JsonNode, index: number, list: JsonText & { readonly count: number }): void {
    const { arena } = this.#host;
    if (array.floatFormat !== 0) this.#widen(array);
    const next = array.element(index);
    if (!array.isTree) {
      const text = pieces.reset();
      if (next === undefined && index > 0) text.byte(chars.comma);
      text.append(list.bytes, list.start, next === undefined ? list.end - 1 : list.end);
      const at = next?.start ?? array.end - 1;
      this.#spliceText(array, at, at, text.take(list.marks));
      return;
    }
    const tree = array.ref;
    if (next === undefined) {
      this.#append(tree, this.#builder.elements(list), list.count);
    } else {
      const { from, position } = slotRange(next);
      const later = { from: position, to: arena.i32(tree, treeWords.leaves) };
      shiftCounts(arena, tree, later, list.count);
      this.#spliceElements(tree, { position, from, to: from }, this.#builder.elements(list));
    }
    addToWord(arena, tree, treeWords.count, list.count);
    this.#resized(array, sizeOf(list));
  }

  /**
   * Removes elements. `ranges` is a flat list of [start, end) index pairs, which must be ascending,
   * disjoint and non-empty.
   */
  removeElements(array: JsonNode, ranges: readonly number[]): void {
    if (ranges.length === 0) return;
    const { arena } = this.#host;
    const removal = { ranges, next: 0, count: 0, bytes: 0 };
    if (!array.isTree) {
      const elements = { bytes: array.bytes, start: array.start + 1, end: array.end - 1, marks: 0 };
      const kept = this.#keptElements(elements, 0, removal);
      const text = { ...kept, end: Math.max(0, kept.end - 1) };
      this.#spliceText(array, elements.start, elements.end, text);
      return;
    }
    const tree = array.ref;
    // The tree's directory stores a cumulative element count for each leaf. From leaf `settled`
    // onwards, the removed elements have not been subtracted from those counts yet.
    let settled = 0;
    let position = leafOfIndex(arena, tree, ranges[0]);
    for (; removal.next < ranges.length; position++) {
      shiftCounts(arena, tree, { from: settled, to: position }, -removal.count);
      settled = position;
      const firstIndex = firstIndexOf(arena, tree, position) + removal.count;
      if (firstIndexOf(arena, tree, position + 1) <= ranges[removal.next]) continue;
      const leaf = leafAt(arena, tree, position);
      const start = arena.base(leaf) + textAt;
      const length = arena.i32(leaf, textWords.length);
      const elements = { bytes: arena.bytes(leaf), start, end: start + length, marks: 0 };
      const kept = this.#keptElements(elements, firstIndex, removal);
      spliceLeaf(arena, tree, { position, from: 0, to: length }, kept);
    }
    const rest = { from: settled, to: arena.i32(tree, treeWords.leaves) };
    shiftCounts(arena, tree, rest, -removal.count);
    addToWord(arena, tree, treeWords.count, -removal.count);
    this.#resized(array, -removal.bytes);
    this.#repackIfSparse(tree);
  }

  /**
   * Goes through the elements in the text, the first of which has index `firstIndex`. Frees those
   * that are in `removal.ranges`, and returns the others as a list.
   */
  #keptElements(
    { bytes, end, start }: JsonText,
    firstIndex: number,
    removal: { readonly ranges: readonly number[]; next: number; count: number; bytes: number },
  ): JsonText {
    const { arena } = this.#host;
    const { ranges } = removal;
    const kept = pieces.reset();
    let keptFrom = start;
    for (let at = start, index = firstIndex; at < end && removal.next < ranges.length; index++) {
      const next = skipValue(bytes, at, end) + 1;
      if (index >= ranges[removal.next]) {
        const ref = bytes[at] === linkMark ? readLink(bytes, at) : 0;
        removal.bytes += ref === 0 ? next - at : textBytesOf(arena, ref) + 1;
        removal.count++;
        if (ref !== 0) freeValue(arena, ref);
        if (index + 1 === ranges[removal.next + 1]) removal.next += 2;
        kept.append(bytes, keptFrom, at);
        keptFrom = next;
      }
      at = next;
    }
    if (keptFrom < end) {
      kept.append(bytes, keptFrom, end);
      if (bytes[end - 1] !== chars.comma) kept.byte(chars.comma);
    }
    return kept.take();
  }

  /** Replaces [from, to) inside a container that is stored as text. */
  #spliceText(container: JsonNode, from: number, to: number, text: JsonText): void {
    let top = container;
    while (top.parent?.isTree === false) top = top.parent;
    const out = composed.reset();
    out.append(top.bytes, top.start, from);
    out.text(text);
    out.append(top.bytes, to, top.end);
    this.replace(top, out.take(text.marks));
  }

  /** Replaces a value whose parent is a tree. */
  #replaceEntry(node: JsonNode, text: JsonText): void {
    const { arena } = this.#host;
    const { end, owner, start } = node.run!;
    const range = slotRange(node);
    const slotBytes = range.to - range.from;
    const growth = sizeOf(text) - (node.ref === 0 ? slotBytes : node.textBytes);
    if (node.ref !== 0) freeValue(arena, node.ref);
    if (node.isMember) {
      // The object's hash index records the leaf of each member, so a full leaf cannot be split.
      // The value gets its own block instead.
      const isFull = end - start - slotBytes + sizeOf(text) > leafBytesMax;
      const isLinked = isFull && sizeOf(text) >= linkedBytesMin;
      const slot = isLinked ? this.#builder.link(text) : this.#builder.slot(text);
      spliceLeaf(arena, owner.ref, range, slot);
    } else {
      this.#spliceElements(owner.ref, range, this.#builder.slot(text));
    }
    this.#resized(owner, growth);
  }

  /** Replaces a range in an array's leaf, and splits the leaf if it becomes too large. */
  #spliceElements(tree: number, range: LeafRange, stored: JsonText): void {
    const { arena } = this.#host;
    if (spliceLeaf(arena, tree, range, stored) <= leafBytesMax) return;
    insertLeaves(arena, tree, range.position, takeLeaves(arena, tree, range.position, 1));
  }

  /** Appends `stored`, which is either one object member or `elements` array elements. */
  #append(tree: number, stored: JsonText, elements: number): void {
    const { arena } = this.#host;
    const leaves = arena.i32(tree, treeWords.leaves);
    const position = leaves - 1;
    const length = leaves === 0 ? 0 : arena.i32(leafAt(arena, tree, position), textWords.length);
    if (leaves === 0 || length >= leafBytes || stored.end - stored.start > leafBytesMax - length) {
      if (leaves > 0) trimLeaf(arena, tree, position);
      insertLeaves(arena, tree, leaves, stored);
      return;
    }
    spliceLeaf(arena, tree, { position, from: length, to: length }, stored);
    shiftCounts(arena, tree, { from: position, to: leaves }, elements);
  }

  #repackIfSparse(tree: number): boolean {
    const { arena } = this.#host;
    const leaves = arena.i32(tree, treeWords.leaves);
    if ((leaves - 2) * leafBytesMin <= arena.i32(tree, treeWords.storedBytes)) return false;
    insertLeaves(arena, tree, 0, takeLeaves(arena, tree, 0, leaves));
    return true;
  }

  /** Turns a float array into an ordinary array of the same numbers. */
  #widen(array: JsonNode): void {
    const { arena } = this.#host;
    const { floatFormat, ref } = array;
    const { bytes, end } = takeLeaves(arena, ref, 0, arena.i32(ref, treeWords.leaves));
    const exact = new TextBuffer(end);
    for (let at = 0; at < end;) {
      const to = skipValue(bytes, at, end);
      exact.ascii(`${floatText(roundFloat(numberAt(bytes, at, to), floatFormat))},`);
      at = to + 1;
    }
    this.#resized(array, exact.length - end);
    insertLeaves(arena, ref, 0, exact.take());
    arena.setI32(ref, treeWords.format, 0);
  }

  /** Records that the entries of a tree have grown by `growth` bytes. */
  #resized(tree: JsonNode, growth: number): void {
    const { arena } = this.#host;
    let change = growth;
    for (let node: JsonNode | undefined = tree; node !== undefined; node = node.parent) {
      const before = node.textBytes;
      addToWord(arena, node.ref, treeWords.contentBytes, change);
      change = node.textBytes - before;
    }
  }
}

function slotRange({ run, slotAt, slotEnd }: JsonNode): LeafRange {
  const { position, start } = run!;
  return { position, from: slotAt - start, to: slotEnd - start };
}
