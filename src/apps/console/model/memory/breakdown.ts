/** Adds up the keys of an inventory that match a filter: by prefix, type, TTL and database. */
import { typeLabel } from '../key-types.ts';
import type { Inventory } from './inventory.ts';
import { Ranking } from './ranking.ts';

export const facets = ['prefix', 'type', 'ttl', 'database'] as const;
export type Facet = (typeof facets)[number];

/** Each facet's value is the `id` of a total, or undefined for all. */
export type Filter = { readonly [Name in Facet]?: string | undefined } & {
  /** Ends a prefix. */
  readonly separator: string;
  /** True to leave out the keys that have a longer prefix. */
  readonly isDirect?: boolean;
};

export interface Total {
  /** For the keys that have no longer prefix than the filter's, this is the filter's prefix. */
  readonly id: string;
  keys: number;
  bytes: number;
}

export interface Breakdown {
  readonly filter: Filter;
  readonly bytes: number;
  /** The indexes of the matching keys. */
  readonly keys: Ranking<number>;
  readonly totals: Readonly<Record<Facet, Ranking<Total>>>;
}

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];
/** Each range ends before its limit. */
const ttlRanges: readonly (readonly [label: string, limitMs: number])[] = [
  ['No TTL', 0],
  ['Under 1 minute', minuteMs],
  ['1 to 60 minutes', hourMs],
  ['1 to 24 hours', dayMs],
  ['1 to 7 days', 7 * dayMs],
  ['7 to 30 days', 30 * dayMs],
  ['30 days or more', Number.POSITIVE_INFINITY],
];
export const ttlLabels = ttlRanges.map(([label]) => label);

/** The work between two pauses takes a few milliseconds. */
const sliceItems = 10_000;

/** It yields regularly, so that the caller can let the page draw. */
export function* breakdownOf(inventory: Inventory, filter: Filter): Generator<void, Breakdown> {
  const { isDirect, prefix = '', separator } = filter;
  const { names, size, sources, ttlsMs, types } = inventory;
  const sums = facets.map(() => new Map<string, Total>());
  const keys = new Ranking<number>();
  let bytes = 0;
  for (let i = 0; i < size; i++) {
    if (i % sliceItems === 0) yield;
    const name = names[i];
    if (!name.startsWith(prefix)) continue;
    const end = name.indexOf(separator, prefix.length);
    if (isDirect && end >= 0) continue;
    const type = typeLabel(types[i]);
    const ttl = ttlLabelOf(ttlsMs[i]);
    const database = String(sources[i].database);
    if (type !== (filter.type ?? type) || ttl !== (filter.ttl ?? ttl)) continue;
    if (database !== (filter.database ?? database)) continue;
    const keyBytes = inventory.bytes[i];
    const ids = [end < 0 ? prefix : name.slice(0, end + separator.length), type, ttl, database];
    for (let at = 0; at < ids.length; at++) addTo(sums[at], ids[at], keyBytes);
    keys.add(i, keyBytes);
    bytes += keyBytes;
  }
  const totals = {} as Record<Facet, Ranking<Total>>;
  for (const [at, facet] of facets.entries()) totals[facet] = yield* ranked(sums[at].values());
  return { filter, bytes, keys, totals };
}

function ttlLabelOf(ttlMs: number): string {
  let at = 0;
  while (ttlMs >= ttlRanges[at][1]) at++;
  return ttlRanges[at][0];
}

function addTo(sums: Map<string, Total>, id: string, bytes: number): void {
  const total = sums.get(id);
  if (total === undefined) sums.set(id, { id, keys: 1, bytes });
  else {
    total.keys++;
    total.bytes += bytes;
  }
}

function* ranked(totals: Iterable<Total>): Generator<void, Ranking<Total>> {
  const ranking = new Ranking<Total>();
  for (const total of totals) {
    ranking.add(total, total.bytes);
    if (ranking.length % sliceItems === 0) yield;
  }
  return ranking;
}
