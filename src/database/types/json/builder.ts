/**
 * Stores canonical text (minified, normalized JSON) in the arena. A small value is stored as text.
 * A large array or object becomes a tree, which divides its entries (elements or members) among
 * several blocks. Inside a tree, a large value is replaced by a link to its own block (layout.ts).
 */
import { isFloatMark } from './floats.ts';
import { inlineBytesMax, linkTo, treeBytes, treeKinds, treeWords } from './layout.ts';
import { createText, insertLeaves } from './leaves.ts';
import { type JsonHost, rebuildIndex } from './member-index.ts';
import { chars, isContainerStart, type JsonText, skipString, skipValue } from './text.ts';
import { reusedBytes, TextBuffer } from './text-buffer.ts';

export class JsonBuilder {
  readonly #host: JsonHost;
  /** A stack with the entries of the trees that are being built. */
  readonly #entries = new TextBuffer(reusedBytes);
  /**
   * The number of float array marks read so far. A mark is a byte after `[` that gives the array's
   * floating-point format (floats.ts). Marks do not count towards the size of a value.
   */
  #marks = 0;
  /** The tree that `#tree` built last. */
  #built = 0;

  constructor(host: JsonHost) {
    this.#host = host;
  }

  /** Stores one value and returns its block. */
  block(text: JsonText): number {
    const { bytes, end, start } = text;
    if (isInline(text) || !isContainerStart(bytes[start])) {
      return createText(this.#host.arena, bytes, start, end);
    }
    this.#tree(bytes, start, end);
    this.#entries.reset();
    return this.#built;
  }

  /** Returns what a tree stores for one value: the text itself, or a link to a new block. */
  slot(text: JsonText): JsonText {
    return isInline(text) ? text : this.link(text);
  }

  link(text: JsonText): JsonText {
    const bytes = linkTo(this.block(text));
    return { bytes, start: 0, end: bytes.length, marks: 0 };
  }

  /**
   * Returns a list of elements in which large values are replaced by links. The result is valid
   * until the next call.
   */
  elements(list: JsonText): JsonText {
    if (isInline(list)) return list;
    for (let at = list.start; at < list.end;) at = this.#entryValue(list.bytes, at, list.end) + 1;
    return this.#entries.take();
  }

  /** Builds a tree from the array or object at `start`, and returns the position after it. */
  #tree(bytes: Uint8Array, start: number, limit: number): number {
    const { arena } = this.#host;
    const entries = this.#entries;
    const entriesAt = entries.length;
    const marksBefore = this.#marks;
    const isObject = bytes[start] === chars.openObject;
    const format = isFloatMark(bytes[start + 1]) ? bytes[start + 1] : 0;
    if (format !== 0) this.#marks++;
    let at = format === 0 ? start : start + 1;
    do {
      const valueAt = isObject ? skipString(bytes, at + 1) + 1 : at + 1;
      entries.append(bytes, at + 1, valueAt);
      at = this.#entryValue(bytes, valueAt, limit);
    } while (bytes[at] === chars.comma);
    const tree = arena.alloc(treeBytes);
    arena.fill(tree, 0, treeBytes, 0);
    arena.setI32(tree, treeWords.kind, isObject ? treeKinds.object : treeKinds.array);
    arena.setI32(tree, treeWords.format, format);
    arena.setI32(tree, treeWords.contentBytes, at - start - (this.#marks - marksBefore));
    const stored = { bytes: entries.bytes, start: entriesAt, end: entries.length, marks: 0 };
    arena.setI32(tree, treeWords.count, insertLeaves(arena, tree, 0, stored));
    if (isObject) rebuildIndex(this.#host, tree);
    entries.length = entriesAt;
    this.#built = tree;
    return at + 1;
  }

  /**
   * Pushes a value, or a link if the value is large, followed by a comma. Returns the position
   * after the value.
   */
  #entryValue(bytes: Uint8Array, start: number, limit: number): number {
    const entries = this.#entries;
    let end = isContainerStart(bytes[start])
      ? skipSmallContainer(bytes, start)
      : skipValue(bytes, start, limit);
    if (end >= 0 && end - start <= inlineBytesMax) {
      entries.append(bytes, start, end);
    } else {
      if (end < 0) end = this.#tree(bytes, start, limit);
      else this.#built = createText(this.#host.arena, bytes, start, end);
      const link = linkTo(this.#built);
      for (const byte of link) entries.byte(byte);
    }
    entries.byte(chars.comma);
    return end;
  }
}

function isInline({ end, marks, start }: JsonText): boolean {
  return end - start <= inlineBytesMax && marks === 0;
}

/** Returns the position after an array or object, or -1 if it has to be a tree. */
function skipSmallContainer(bytes: Uint8Array, start: number): number {
  let depth = 0;
  let isInString = false;
  for (let at = start; at < start + inlineBytesMax; at++) {
    const byte = bytes[at];
    if (byte === chars.quote) isInString = !isInString;
    else if (isInString) at += byte === chars.backslash ? 1 : 0;
    else if (isContainerStart(byte)) depth++;
    else if (isFloatMark(byte)) return -1;
    else if ((byte === chars.closeArray || byte === chars.closeObject) && --depth === 0) {
      return at + 1;
    }
  }
  return -1;
}
