/**
 * The set of lost writes that have been replayed. Lost writes are those that a server discarded
 * because its history had diverged from its new primary's. A write is identified by the ID of its
 * original replication stream and by its end offset in that stream. Both are the same on every
 * server that has saved the write. For example, the ranges of the stream with ID aaaa could be:
 *
 *   aaaa   (700, 812]  (850, 900]        a write that ends at 731 was replayed, one at 840 was not
 *
 * (1) A stream's ranges are sorted and neither overlap nor touch.
 * (2) At most `rangesMax` ranges are kept. Beyond that, the least recently replayed streams are
 *     dropped.
 */
import { idLength } from '../history.ts';

export interface Range {
  /** `from` is the offset before the first write, and `to` the offset after the last. */
  readonly from: number;
  readonly to: number;
}

export const rangesMax = 16_384;
const radix = 36;
const linePattern = /^[0-9a-f]{40} $/;

export class ReplayedWrites {
  readonly #streams = new Map<string, Range[]>();

  /** Returns true if the write that ends at this offset was replayed. */
  has(id: string, offset: number): boolean {
    const ranges = this.#streams.get(id);
    if (ranges === undefined) return false;
    const range = ranges[firstEndingAtOrAfter(ranges, offset)];
    return range !== undefined && range.from < offset;
  }

  add(id: string, added: readonly Range[]): void {
    const known = this.#streams.get(id) ?? [];
    this.#streams.delete(id);
    this.#streams.set(id, merge([...known, ...added]));
    this.#trim();
  }

  clear(): void {
    this.#streams.clear();
  }

  /** One line for each stream. */
  get lines(): string[] {
    return [...this.#streams].map(([id, ranges]) => lineOf(id, ranges));
  }

  /** Adds an entry in the format of `lines`. Invalid lines are ignored. */
  read(line: string): void {
    const ranges = rangesOf(line);
    if (ranges.length > 0) this.add(line.slice(0, idLength), ranges);
  }

  /** Returns true if any write in the line's ranges was replayed. */
  hasAnyOf(line: string): boolean {
    const known = this.#streams.get(line.slice(0, idLength)) ?? [];
    return rangesOf(line).some(({ from, to }) => {
      const range = known[firstEndingAtOrAfter(known, from + 1)];
      return range !== undefined && range.from < to;
    });
  }

  /** True if there are more than `rangesMax` ranges. */
  get isFull(): boolean {
    return this.#count > rangesMax;
  }

  get #count(): number {
    let count = 0;
    for (const ranges of this.#streams.values()) count += ranges.length;
    return count;
  }

  /** Implements invariant (2). */
  #trim(): void {
    let count = this.#count;
    for (const [id, ranges] of this.#streams) {
      if (count <= rangesMax || this.#streams.size === 1) return;
      this.#streams.delete(id);
      count -= ranges.length;
    }
  }
}

function rangesOf(line: string): Range[] {
  if (!linePattern.test(line.slice(0, idLength + 1))) return [];
  const ranges: Range[] = [];
  let at = 0;
  for (const word of line.slice(idLength + 1).split(',', rangesMax)) {
    const [gap, length] = word.split('+').map((part) => Number.parseInt(part, radix));
    const from = at + gap;
    at = from + length;
    if (!(gap >= 0 && length > 0 && Number.isSafeInteger(at))) return [];
    ranges.push({ from, to: at });
  }
  return ranges;
}

function lineOf(id: string, ranges: readonly Range[]): string {
  let at = 0;
  const words = ranges.map(({ from, to }) => {
    const word = `${(from - at).toString(radix)}+${(to - from).toString(radix)}`;
    at = to;
    return word;
  });
  return `${id} ${words.join(',')}`;
}

/** Returns the index of the first range that ends at or after `offset`. */
function firstEndingAtOrAfter(ranges: readonly Range[], offset: number): number {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ranges[middle].to < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

function merge(ranges: readonly Range[]): Range[] {
  const merged: Range[] = [];
  for (const range of ranges.toSorted((one, other) => one.from - other.from)) {
    const last = merged.at(-1);
    if (last === undefined || range.from > last.to) merged.push(range);
    else merged[merged.length - 1] = { from: last.from, to: Math.max(last.to, range.to) };
  }
  return merged;
}
