/**
 * A node is a cursor on one value of a document. It hides how the value is stored (layout.ts). A
 * small value is stored as canonical text, which is minified, normalized JSON. A large array or
 * object is a tree, whose entries (elements or members) are divided among blocks of text called
 * leaves.
 *
 * A node points into the arena, so it is valid only until its document changes or the command ends.
 * As an exception, a node whose value is a tree stays usable while editor.ts changes the contents
 * of that tree.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { floatText, numberAt, roundFloat } from './floats.ts';
import {
  firstIndexOf,
  isObjectTree,
  isTree,
  leafAt,
  leafOfIndex,
  linkMark,
  readLink,
  textAt,
  textBytesOf,
  textWords,
  treeWords,
} from './layout.ts';
import { type JsonHost, searchLeaves } from './member-index.ts';
import {
  chars,
  decodeString,
  isIntegerText,
  type JsonText,
  skipString,
  skipValue,
} from './text.ts';

/** The names that JSON.TYPE replies with. `number` is a floating-point number. */
export type JsonKind = 'array' | 'boolean' | 'integer' | 'null' | 'number' | 'object' | 'string';

/**
 * A sequence of adjacent entries: either one leaf of a tree, or the text between the brackets of an
 * array or object that is stored as text.
 */
export interface Run {
  readonly owner: JsonNode;
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** The position of the leaf. */
  readonly position: number;
}

const noBytes = new Uint8Array(0);

export class JsonNode {
  readonly host: JsonHost;
  /** The canonical text of the value, unless it is a tree. */
  bytes: Uint8Array = noBytes;
  start = 0;
  end = 0;
  /** The value's own block: a tree or a text block. 0 if the value is inside other text. */
  ref = 0;
  isTree = false;
  /** The run that holds the value's entry. Undefined for a root. */
  run: Run | undefined = undefined;
  /**
   * Positions in `run.bytes`. The entry starts at `entryAt`. Its value, or the link to the value's
   * own block, is in [slotAt, slotEnd).
   */
  entryAt = 0;
  slotAt = 0;
  slotEnd = 0;
  /** The index in the parent, if that is an array. */
  index = 0;
  /** True if `hold` has counted the node as an ancestor. */
  isHeld = false;

  private constructor(host: JsonHost) {
    this.host = host;
  }

  /** The root of a stored document. */
  static ofBlock(host: JsonHost, ref: number): JsonNode {
    return new JsonNode(host).#follow(ref);
  }

  /**
   * Returns a node for a value outside the arena. The text must not contain the bytes that mark
   * float arrays (floats.ts).
   */
  static ofText(host: JsonHost, text: JsonText): JsonNode {
    return new JsonNode(host).#at(text.bytes, text.start, text.end);
  }

  get parent(): JsonNode | undefined {
    return this.run?.owner;
  }

  /** The number of arrays and objects around the value. */
  get depth(): number {
    let depth = 0;
    for (let node = this.parent; node !== undefined; node = node.parent) depth++;
    return depth;
  }

  get kind(): JsonKind {
    if (this.isTree) return isObjectTree(this.host.arena, this.ref) ? 'object' : 'array';
    switch (this.bytes[this.start]) {
      case chars.quote:
        return 'string';
      case chars.openObject:
        return 'object';
      case chars.openArray:
        return 'array';
      case 0x74:
      case 0x66:
        return 'boolean';
      case 0x6e:
        return 'null';
      default:
        return isIntegerText(this.bytes, this.start, this.end) ? 'integer' : 'number';
    }
  }

  /** The size of the value as minified JSON. */
  get textBytes(): number {
    return this.isTree ? textBytesOf(this.host.arena, this.ref) : this.end - this.start;
  }

  /**
   * The floating-point format (`floatFormats`) of an array that was stored with the FPHA option of
   * JSON.SET. It is 0 for any other value.
   */
  get floatFormat(): number {
    return this.isTree ? this.host.arena.i32(this.ref, treeWords.format) : 0;
  }

  /**
   * Returns the number of nodes that stay in memory if the caller keeps a reference to this node.
   * The count includes the node itself and those ancestors that no earlier call counted.
   */
  hold(): number {
    let count = 1;
    for (let node = this.parent; node !== undefined && !node.isHeld; node = node.parent) {
      node.isHeld = true;
      count++;
    }
    return count;
  }

  /** The UTF-8 content of a string. It may be a view of the arena. */
  string(): Uint8Array {
    return decodeString(this.bytes, this.start, this.end);
  }

  /** The value of a number. Integers beyond 2^53 are rounded. */
  number(): number {
    return numberAt(this.bytes, this.start, this.end);
  }

  boolean(): boolean {
    return this.bytes[this.start] === 0x74;
  }

  /** The name of an object's member as a canonical string, with its quotes. A view of the arena. */
  quotedName(): Uint8Array {
    return this.run!.bytes.subarray(this.entryAt, this.slotAt - 1);
  }

  /** The UTF-8 name of an object's member. It may be a view of the arena. */
  name(): Uint8Array {
    return decodeString(this.run!.bytes, this.entryAt, this.slotAt - 1);
  }

  /** True if the value is a member of an object. */
  get isMember(): boolean {
    return this.slotAt > this.entryAt;
  }

  /** The number of elements of an array or members of an object. */
  count(): number {
    if (this.isTree) return this.host.arena.i32(this.ref, treeWords.count);
    const { bytes } = this;
    const end = this.end - 1;
    const isObject = bytes[this.start] === chars.openObject;
    let count = 0;
    for (let at = this.start + 1; at < end; count++) {
      at = skipValue(bytes, isObject ? skipString(bytes, at) + 1 : at, end) + 1;
    }
    return count;
  }

  /** The first element or member. Undefined if there is none, or the value is a scalar. */
  first(): JsonNode | undefined {
    if (this.isTree) return this.#firstFrom(0, 0);
    const isObject = this.bytes[this.start] === chars.openObject;
    if (!isObject && this.bytes[this.start] !== chars.openArray) return undefined;
    const run = this.#run(0);
    return run.start < run.end ? this.#child(run, run.start, isObject, 0) : undefined;
  }

  /** The next element or member of the parent. */
  next(): JsonNode | undefined {
    const run = this.run!;
    const { owner } = run;
    const at = this.slotEnd + 1;
    if (at < run.end) return owner.#child(run, at, this.isMember, this.index + 1);
    return owner.isTree ? owner.#firstFrom(run.position + 1, this.index + 1) : undefined;
  }

  /** The elements of an array or the members of an object. */
  children(): JsonNode[] {
    const children: JsonNode[] = [];
    for (let child = this.first(); child !== undefined; child = child.next()) children.push(child);
    return children;
  }

  /** The element of an array at a non-negative index. */
  element(index: number): JsonNode | undefined {
    const { arena } = this.host;
    if (this.isTree && index >= this.count()) return undefined;
    const run = this.#run(this.isTree ? leafOfIndex(arena, this.ref, index) : 0);
    const { bytes, end } = run;
    let at = run.start;
    let left = index - firstIndexOf(arena, this.ref, run.position);
    for (; left > 0 && at < end; left--) at = skipValue(bytes, at, end) + 1;
    return at < end ? this.#child(run, at, false, index) : undefined;
  }

  /** The member of an object. `name` is a canonical string, with its quotes. */
  member(name: Uint8Array): JsonNode | undefined {
    if (!this.isTree) return this.#memberIn(0, name);
    return searchLeaves(this.host, this.ref, name, (at) => this.#memberIn(at, name));
  }

  #memberIn(position: number, name: Uint8Array): JsonNode | undefined {
    const run = this.#run(position);
    const { bytes, end } = run;
    for (let at = run.start; at < end;) {
      let same = 0;
      while (same < name.length && bytes[at + same] === name[same]) same++;
      if (same === name.length) return this.#child(run, at, true, 0);
      at = skipValue(bytes, skipString(bytes, at) + 1, end) + 1;
    }
    return undefined;
  }

  #run(position: number): Run {
    if (!this.isTree) {
      return { owner: this, bytes: this.bytes, start: this.start + 1, end: this.end - 1, position };
    }
    const { arena } = this.host;
    const leaf = leafAt(arena, this.ref, position);
    const start = arena.base(leaf) + textAt;
    const end = start + arena.i32(leaf, textWords.length);
    return { owner: this, bytes: arena.bytes(leaf), start, end, position };
  }

  /** The first entry in or after the leaf at `position`. Leaves may be empty. */
  #firstFrom(position: number, index: number): JsonNode | undefined {
    const { arena } = this.host;
    for (let at = position; at < arena.i32(this.ref, treeWords.leaves); at++) {
      const run = this.#run(at);
      if (run.start < run.end) return this.#child(run, run.start, this.kind === 'object', index);
    }
    return undefined;
  }

  #child(run: Run, at: number, isMember: boolean, index: number): JsonNode {
    const { bytes } = run;
    const child = new JsonNode(this.host);
    const start = isMember ? skipString(bytes, at) + 1 : at;
    const end = skipValue(bytes, start, run.end);
    child.run = run;
    child.entryAt = at;
    child.slotAt = start;
    child.slotEnd = end;
    child.index = index;
    if (bytes[start] === linkMark) return child.#follow(readLink(bytes, start));
    const format = this.floatFormat;
    if (format === 0) return child.#at(bytes, start, end);
    const exact = latin1Bytes(floatText(roundFloat(numberAt(bytes, start, end), format)));
    return child.#at(exact, 0, exact.length);
  }

  #follow(ref: number): this {
    const { arena } = this.host;
    this.ref = ref;
    this.isTree = isTree(arena, ref);
    if (this.isTree) return this;
    const start = arena.base(ref) + textAt;
    return this.#at(arena.bytes(ref), start, start + arena.i32(ref, textWords.length));
  }

  #at(bytes: Uint8Array, start: number, end: number): this {
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    return this;
  }
}
