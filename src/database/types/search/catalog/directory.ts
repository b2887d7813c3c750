/**
 * Finds the indexes of one database by name, by alias or by a key that they cover, in a time that
 * does not depend on their number.
 *
 * Prefixes are stored by their hash. A key is hashed once, and looked up at each length that some
 * prefix has, so a write to a key outside all indexes allocates nothing.
 */
import { textBytesMax } from '../../../../common/base/bytes.ts';
import type { IndexEntry } from './catalog.ts';

const none: readonly IndexEntry[] = [];

export class Directory {
  readonly names = new Map<string, IndexEntry>();
  readonly aliases = new Map<string, IndexEntry>();
  readonly #byHash = new Map<number, readonly IndexEntry[]>();
  /** The number of prefixes of each length. */
  readonly #counts = new Map<number, number>();
  /** The keys of `#counts` in ascending order. */
  #lengths: number[] = [];

  add(entry: IndexEntry): void {
    this.names.set(entry.definition.name, entry);
    for (const alias of entry.aliases) this.aliases.set(alias, entry);
    // An index can have a million prefixes, so they share one array.
    const alone = [entry];
    for (const hash of hashesOf(entry)) {
      this.#byHash.set(hash, this.#byHash.get(hash)?.concat(alone) ?? alone);
    }
    this.#count(entry, 1);
  }

  remove(entry: IndexEntry): void {
    this.names.delete(entry.definition.name);
    for (const alias of entry.aliases) this.aliases.delete(alias);
    for (const hash of hashesOf(entry)) {
      const others = this.#byHash.get(hash)!.filter((other) => other !== entry);
      if (others.length > 0) this.#byHash.set(hash, others);
      else this.#byHash.delete(hash);
    }
    this.#count(entry, -1);
  }

  #count({ definition }: IndexEntry, change: number): void {
    for (const { length } of definition.prefixes) {
      const count = (this.#counts.get(length) ?? 0) + change;
      if (count > 0) this.#counts.set(length, count);
      else this.#counts.delete(length);
    }
    this.#lengths = [...this.#counts.keys()].sort((one, other) => one - other);
  }

  /** Returns each index that covers the key once. */
  covering(key: Uint8Array, start: number, end: number): readonly IndexEntry[] {
    let found = none;
    let hash = 0;
    let at = start;
    for (const length of this.#lengths) {
      if (length > end - start) break;
      while (at < start + length) hash = mix(hash, key[at++]);
      const candidates = this.#byHash.get(hash);
      if (candidates === undefined) continue;
      const matches = candidates.filter((entry) => covers(entry, key, start, end));
      found = found.length === 0 ? matches : [...new Set([...found, ...matches])];
    }
    return found;
  }
}

/**
 * Returns true if the key starts with one of the index's prefixes. Very long keys are never
 * indexed.
 */
export function covers(entry: IndexEntry, key: Uint8Array, start: number, end: number): boolean {
  if (end - start > textBytesMax) return false;
  for (const prefix of entry.definition.prefixes) {
    if (prefix.length > end - start) continue;
    let i = 0;
    while (i < prefix.length && prefix.charCodeAt(i) === key[start + i]) i++;
    if (i === prefix.length) return true;
  }
  return false;
}

function hashesOf({ definition }: IndexEntry): Set<number> {
  const hashes = new Set<number>();
  for (const prefix of definition.prefixes) {
    let hash = 0;
    for (let i = 0; i < prefix.length; i++) hash = mix(hash, prefix.charCodeAt(i));
    hashes.add(hash);
  }
  return hashes;
}

/** The result has 30 bits, so that V8 stores it without an allocation. */
function mix(hash: number, byte: number): number {
  return (Math.imul(hash, 1_000_003) + byte + 1) & 0x3fff_ffff;
}
