/** INFO keysizes: a power-of-two histogram of key sizes for each database and type. */
import type { Database } from '../../../storage/keyspace/database.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { types } from '../../../storage/values/value.ts';
import type { InfoField, InfoSection } from './info.ts';

const histograms = [
  ['strings_sizes', types.string],
  ['lists_items', types.list],
  ['sets_items', types.set],
  ['zsets_items', types.zset],
  ['hashes_items', types.hash],
] as const;

const units = ['', 'K', 'M', 'G'];

export function keysizesSection(keyspace: Keyspace): InfoSection {
  return {
    names: ['keysizes'],
    title: 'Keysizes',
    shown: 'default',
    fields: () => keyspace.databases.filter(({ size }) => size > 0).flatMap(databaseFields),
  };
}

function databaseFields({ index, sizes }: Database): InfoField[] {
  return histograms.flatMap(([name, type]): InfoField[] => {
    const histogram = sizes.histogram(type);
    const counts: string[] = [];
    for (let bucket = 0; bucket < histogram.length; bucket++) {
      if (histogram[bucket] !== 0) counts.push(`${lowerBound(bucket)}=${histogram[bucket]}`);
    }
    return counts.length === 0 ? [] : [[`db${index}_distrib_${name}`, counts.join(',')]];
  });
}

/** Formats the smallest size in a bucket: `0`, `1`, `2`, `4`, ... `512`, `1K`, ... */
function lowerBound(bucket: number): string {
  if (bucket === 0) return '0';
  const power = bucket - 1;
  return `${2 ** (power % 10)}${units[Math.floor(power / 10)]}`;
}
