/**
 * The data that an operator's sequence writes. Changes are numbered, and each leaves a key with its
 * number, so the keys of a data set show its history since it was last emptied. A key's value
 * follows from its name, and all keys are in one slot.
 */

/** The names of the keys, sorted. */
export type DataSet = readonly string[];

/** Makes the data large enough for the size of the volume to matter. */
export const ballastKey = '{k}ballast';

export function keyOf(kind: 'change' | 'item', change: number): string {
  return `{k}${kind}:${String(change).padStart(3, '0')}`;
}

export function contentOf(key: string, unitBytes: number): string {
  return key.replace('{k}', 'value of ').padEnd(key === ballastKey ? unitBytes : 0, '.');
}

/** Finds the keys in an uncompressed RDB file. */
export function dataInSnapshot(content: string): DataSet {
  return [...new Set(content.match(/\{k\}(ballast|(change|item):\d{3})/g))].sort();
}

export function isSameData(a: DataSet, b: DataSet): boolean {
  return a.join() === b.join();
}

export function describeData(data: DataSet): string {
  return `[${data.join(' ').replace(/\{k\}|(?<=:)0+/g, '')}]`;
}

/**
 * Returns true if further changes can have turned `older` into `newer`. `flushes` are the changes
 * that deleted all keys.
 */
export function canPrecede(older: DataSet, newer: DataSet, flushes: readonly number[]): boolean {
  const [before, after] = [changesOf(older), changesOf(newer)];
  if (before.length < after.length && before.every((it, i) => it === after[i])) return true;
  const [last, first] = [before.at(-1) ?? 0, after[0] ?? Number.POSITIVE_INFINITY];
  return flushes.some((flush) => last < flush && flush < first);
}

/** Returns true if `data` may lack a change that `other` has. */
export function canLack(data: DataSet, other: DataSet, flushes: readonly number[]): boolean {
  const changes = changesOf(data);
  return other.length === 0
    ? flushes.length > 0
    : changesOf(other).some((it) => !changes.includes(it));
}

function changesOf(data: DataSet): number[] {
  return data.filter((key) => key.includes('change')).map((key) => Number(key.slice(-3)));
}
