/**
 * With a legacy path, JSON.ARRPOP, JSON.ARRTRIM and JSON.ARRINSERT reply for only one of the arrays
 * that they change: the one that Redis changes last. Redis changes inner values before outer ones,
 * members in the order of their names, and elements from the highest index down. A member whose
 * name is a number counts as an element.
 */
import { Locations, rootLocation } from './locations.ts';
import type { Matches } from './selection.ts';

type Key = number | string;

/** Returns the position in `matches` of the array to reply for, if there is an array. */
export function reportedMatch(matches: Matches): number | undefined {
  if (matches.only !== undefined) return matches.only.kind === 'array' ? 0 : undefined;
  const arrays = new Locations(matches, ({ kind }) => kind === 'array');
  if (arrays.ofMatches.every((location) => location < 0)) return undefined;
  const keyAt = (location: number): Key => keyOf(arrays.key(location));
  let last = rootLocation;
  while (arrays.repeats(last) === 0) {
    last = [...arrays.children(last)].reduce((a, b) => (isBefore(keyAt(b), keyAt(a)) ? a : b));
  }
  return arrays.ofMatches.lastIndexOf(last);
}

function keyOf(key: Key): Key {
  if (typeof key === 'number') return key;
  const name = key.slice(1, -1);
  return /^\+?\d{1,19}$/.test(name) ? Number(name) : name;
}

function isBefore(a: Key, b: Key): boolean {
  if (typeof a !== typeof b) return typeof a === 'string';
  return typeof a === 'string' ? a < String(b) : a > Number(b);
}
