/**
 * With a legacy path, JSON.ARRPOP, JSON.ARRTRIM and JSON.ARRINSERT reply for only one of the arrays
 * that they change: the one that Redis changes last. Redis changes inner values before outer ones,
 * members in the order of their names, and elements from the highest index down. A member whose
 * name is a number counts as an element.
 */
import { Location, locate } from './locations.ts';
import type { JsonNode } from './node.ts';

type Key = number | string;

/** Returns the position in `matches` of the array to reply for, if there is an array. */
export function reportedMatch(matches: readonly JsonNode[]): number | undefined {
  if (matches.length === 1) return matches[0].kind === 'array' ? 0 : undefined;
  const root = new Location();
  const locations = locate(
    matches.filter(({ kind }) => kind === 'array'),
    root,
  );
  if (locations.length === 0) return undefined;
  const arrays = new Set(locations);
  let last = root;
  while (!arrays.has(last)) {
    last = [...last.children!.values()].reduce((a, b) => (isBefore(keyOf(b), keyOf(a)) ? a : b));
  }
  const positions = [...matches.keys()].filter((i) => matches[i].kind === 'array');
  return positions[locations.lastIndexOf(last)];
}

function keyOf({ key }: Location): Key {
  if (typeof key === 'number') return key;
  const name = key.slice(1, -1);
  return /^\+?\d{1,19}$/.test(name) ? Number(name) : name;
}

function isBefore(a: Key, b: Key): boolean {
  if (typeof a !== typeof b) return typeof a === 'string';
  return typeof a === 'string' ? a < String(b) : a > Number(b);
}
