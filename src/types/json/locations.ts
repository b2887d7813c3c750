/**
 * Records where the matches of a path are, so that a command can find each match again after
 * changing the document. Locations form a tree, in which a value that matched twice appears once.
 */
import { latin1, latin1Bytes } from '../../base/bytes.ts';
import { fail } from '../../engine/reply-error.ts';
import type { JsonEditor } from './editor.ts';
import { limitErrors, repeatsMax } from './limits.ts';
import type { JsonNode } from './node.ts';

export class Location {
  readonly parent: Location | undefined;
  /** An array index, or a member's name as a quoted JSON string with one byte per character. */
  readonly key: number | string;
  readonly depth: number;
  /** How often `editEach` found this location among the matches. */
  repeats = 0;
  children: Map<number | string, Location> | undefined = undefined;

  constructor(parent?: Location, key: number | string = 0) {
    this.parent = parent;
    this.key = key;
    this.depth = parent === undefined ? 0 : parent.depth + 1;
  }

  /** The value that is at this location now. */
  find(editor: JsonEditor): JsonNode | undefined {
    const { key, parent } = this;
    if (parent === undefined) return editor.root();
    const container = parent.find(editor);
    if (typeof key === 'number')
      return container?.kind === 'array' ? container.element(key) : undefined;
    return container?.kind === 'object' ? container.member(latin1Bytes(key)) : undefined;
  }
}

export function keyOf(node: JsonNode): number | string {
  return node.isMember ? latin1(node.run!.bytes, node.entryAt, node.slotAt - 1) : node.index;
}

/**
 * Returns the location of each node, adding the locations to the tree under `root`. All nodes must
 * belong to the same document.
 */
export function locate(nodes: readonly JsonNode[], root = new Location()): Location[] {
  const known = new Map<JsonNode, Location>();
  const locationOf = (node: JsonNode): Location => {
    if (node.parent === undefined) return root;
    const parent = known.get(node.parent) ?? locationOf(node.parent);
    known.set(node.parent, parent);
    const key = keyOf(node);
    parent.children ??= new Map();
    const location = parent.children.get(key) ?? new Location(parent, key);
    parent.children.set(key, location);
    return location;
  };
  return nodes.map(locationOf);
}

/**
 * Calls `edit` with an up-to-date node for each match that `isWanted` accepts, and returns the
 * results in the order of the matches. Deeper matches are edited first, so no edit changes the
 * location of a match that is yet to be edited.
 */
export function editEach<T>(
  editor: JsonEditor,
  matches: readonly JsonNode[],
  isWanted: (match: JsonNode) => boolean,
  edit: (node: JsonNode, match: number) => T,
): (T | undefined)[] {
  if (matches.length === 1) return [isWanted(matches[0]) ? edit(matches[0], 0) : undefined];
  const results = matches.map((): T | undefined => undefined);
  const locations = locate(matches);
  for (const location of locations) if (++location.repeats > repeatsMax) fail(limitErrors.repeats);
  const order = [...matches.keys()].filter((match) => isWanted(matches[match]));
  for (const match of order.sort((a, b) => locations[b].depth - locations[a].depth)) {
    results[match] = edit(locations[match].find(editor)!, match);
  }
  return results;
}
