/**
 * Records where the matches of a path are, so that a command can find each match again after
 * changing the document. Locations form a tree, in which a value that matched twice appears once.
 * There can be millions, so a location is the number of a row in a typed array.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { ByteList } from '../../../storage/structures/byte-list.ts';
import { sortedIndexes } from '../../../storage/structures/index-sort.ts';
import { fail } from '../../engine/reply-error.ts';
import type { JsonEditor } from './editor.ts';
import { limitErrors, repeatsMax } from './limits.ts';
import type { JsonNode } from './node.ts';
import type { Matches } from './selection.ts';

export const rootLocation = 0;

const columns = {
  parent: 0,
  /** With `entryAt`, this identifies the value within its parent until the document changes. */
  leaf: 1,
  entryAt: 2,
  /** An array index, or the complement of an index into the names. */
  key: 3,
  depth: 4,
  repeats: 5,
  /** These three are 0 if there is no such location. */
  firstChild: 6,
  lastChild: 7,
  nextSibling: 8,
} as const;
const rowWords = 9;

export class Locations {
  /** The location of each match, or -1 if it was not wanted. */
  readonly ofMatches: Int32Array;
  count = 1;
  #rows = new Int32Array(8 * rowWords);
  /** A hash table of the locations other than the root, with linear probing. At most half full. */
  #slots = new Int32Array(16);
  readonly #names = new ByteList();

  constructor(matches: Matches, isWanted: (match: JsonNode) => boolean = () => true) {
    this.ofMatches = new Int32Array(matches.length).fill(-1);
    matches.visit((match, i) => {
      if (!isWanted(match)) return;
      const location = this.#locate(match);
      this.ofMatches[i] = location;
      this.#set(location, columns.repeats, this.repeats(location) + 1);
    });
  }

  /** The number of matches at a location. */
  repeats(location: number): number {
    return this.#get(location, columns.repeats);
  }

  /** An array index, or a member's name as a quoted JSON string with one byte per character. */
  key(location: number): number | string {
    const key = this.#get(location, columns.key);
    const names = this.#names;
    return key >= 0 ? key : latin1(names.bytes(~key), names.start(~key), names.end(~key));
  }

  *children(location: number): Generator<number> {
    let child = this.#get(location, columns.firstChild);
    for (; child !== 0; child = this.#get(child, columns.nextSibling)) yield child;
  }

  /** The value that is at a location now. It must still exist. */
  find(editor: JsonEditor, location: number): JsonNode {
    if (location === rootLocation) return editor.root();
    const container = this.find(editor, this.#get(location, columns.parent));
    const key = this.#get(location, columns.key);
    return (key >= 0 ? container.element(key) : container.member(this.#names.view(~key)))!;
  }

  /**
   * Visits the wanted matches, deeper ones first, so that no edit changes the location of a match
   * that is yet to be edited.
   */
  deepestFirst(visit: (location: number, match: number) => void): void {
    const depths = this.ofMatches.map((at) => (at < 0 ? -1 : this.#get(at, columns.depth)));
    for (const match of sortedIndexes(depths.length, (a, b) => depths[b] - depths[a])) {
      if (depths[match] >= 0) visit(this.ofMatches[match], match);
    }
  }

  #locate(node: JsonNode): number {
    const { entryAt, run } = node;
    if (run === undefined) return rootLocation;
    const parent = this.#locate(run.owner);
    if (2 * this.count === this.#slots.length) this.#grow();
    const slot = this.#slotOf(parent, run.position, entryAt);
    if (this.#slots[slot] !== 0) return this.#slots[slot];
    const location = this.count++;
    this.#slots[slot] = location;
    this.#set(location, columns.parent, parent);
    this.#set(location, columns.leaf, run.position);
    this.#set(location, columns.entryAt, entryAt);
    this.#set(location, columns.depth, this.#get(parent, columns.depth) + 1);
    this.#set(location, columns.key, node.isMember ? ~this.#names.length : node.index);
    if (node.isMember) this.#names.push(run.bytes, entryAt, node.slotAt - 1);
    const previous = this.#get(parent, columns.lastChild);
    if (previous === 0) this.#set(parent, columns.firstChild, location);
    else this.#set(previous, columns.nextSibling, location);
    this.#set(parent, columns.lastChild, location);
    return location;
  }

  /** Returns the slot that holds this location, or the empty one where it belongs. */
  #slotOf(parent: number, leaf: number, entryAt: number): number {
    const mask = this.#slots.length - 1;
    for (let slot = mix(mix(mix(parent) ^ leaf) ^ entryAt) & mask; ; slot = (slot + 1) & mask) {
      const at = this.#slots[slot];
      if (at === 0) return slot;
      if (this.#get(at, columns.entryAt) !== (entryAt | 0)) continue;
      if (this.#get(at, columns.parent) === parent && this.#get(at, columns.leaf) === leaf)
        return slot;
    }
  }

  #grow(): void {
    const rows = new Int32Array(2 * this.#rows.length);
    rows.set(this.#rows);
    this.#rows = rows;
    this.#slots = new Int32Array(2 * this.#slots.length);
    const { entryAt, leaf, parent } = columns;
    for (let at = 1; at < this.count; at++) {
      const slot = this.#slotOf(this.#get(at, parent), this.#get(at, leaf), this.#get(at, entryAt));
      this.#slots[slot] = at;
    }
  }

  #get(location: number, column: number): number {
    return this.#rows[location * rowWords + column];
  }

  #set(location: number, column: number, value: number): void {
    this.#rows[location * rowWords + column] = value;
  }
}

function mix(word: number): number {
  const product = Math.imul(word, 0x9e3779b1);
  return product ^ (product >>> 15);
}

/**
 * Calls `edit` with an up-to-date node for each match that `isWanted` accepts, and returns the
 * results in the order of the matches. `addMembers` runs before the first edit, once nothing can
 * fail.
 */
export function editEach<T>(
  editor: JsonEditor,
  matches: Matches,
  isWanted: (match: JsonNode) => boolean,
  edit: (node: JsonNode, match: number) => T,
  addMembers?: () => void,
): (T | undefined)[] {
  const { only } = matches;
  if (only !== undefined && addMembers === undefined)
    return [isWanted(only) ? edit(only, 0) : undefined];
  const results = new Array<T | undefined>(matches.length).fill(undefined);
  const wanted = matches.map(isWanted);
  const locations = new Locations(matches);
  if (locations.ofMatches.some((at) => locations.repeats(at) > repeatsMax))
    fail(limitErrors.repeats);
  addMembers?.();
  locations.deepestFirst((location, match) => {
    if (wanted[match]) results[match] = edit(locations.find(editor, location), match);
  });
  return results;
}
