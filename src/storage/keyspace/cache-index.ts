/**
 * Indexes the keys of one database that `cache-prefixes` marks as a cache, so that eviction can
 * sample them however few they are. The index exists only while that directive is set.
 *
 * (1) The database notifies the index of every record that is added, removed or moved.
 * (2) Keys that were there before the index are added in steps. Until then the table has only some
 *     of the cache keys, but never any other record.
 * (3) The index owns its table, but not the records.
 */
import { latin1Bytes } from '../../common/base/bytes.ts';
import type { Arena } from '../memory/arena.ts';
import type { Hasher } from '../structures/hasher.ts';
import { keyAt, keyLength } from '../structures/record.ts';
import type { Tables } from '../structures/table.ts';
import { segmentHolds } from '../structures/table-sample.ts';

interface CacheIndexHost {
  readonly arena: Arena;
  readonly tables: Tables;
  readonly hasher: Hasher;
}

/** Everything that is not in the arena. */
export interface CacheIndexState {
  /** Byte strings, separated by spaces. */
  readonly prefixes: string;
  readonly root: number;
  /** Where (2) continues in the table of keys, or `complete`. */
  readonly cursor: number;
}

const complete = -1;

export class CacheIndex {
  readonly #host: CacheIndexHost;
  readonly #text: string;
  readonly #prefixes: readonly Uint8Array[];
  #root: number;
  #cursor: number;

  constructor(host: CacheIndexHost, { cursor, prefixes, root }: CacheIndexState) {
    this.#host = host;
    this.#text = prefixes;
    this.#prefixes = prefixes.split(' ').map((prefix) => latin1Bytes(prefix));
    this.#root = root;
    this.#cursor = cursor;
  }

  static create(host: CacheIndexHost, prefixes: string, hasKeys: boolean): CacheIndex {
    const cursor = hasKeys ? 0 : complete;
    return new CacheIndex(host, { prefixes, root: host.tables.create(), cursor });
  }

  get state(): CacheIndexState {
    return { prefixes: this.#text, root: this.#root, cursor: this.#cursor };
  }

  get root(): number {
    return this.#root;
  }

  get size(): number {
    return this.#host.tables.count(this.#root);
  }

  get isComplete(): boolean {
    return this.#cursor === complete;
  }

  add(hash: number, ref: number): void {
    if (this.#matches(ref)) this.#host.tables.insert(this.#root, hash, ref);
  }

  remove(hash: number, ref: number): void {
    if (this.#matches(ref)) this.#host.tables.remove(this.#root, hash, ref);
  }

  /** Replaces a key's record `ref` with the record `by`. `ref` may already have been freed. */
  replace(hash: number, ref: number, by: number): void {
    if (this.#matches(by) && (this.isComplete || this.#holds(hash, ref))) {
      this.#host.tables.replace(this.#root, hash, ref, by);
    }
  }

  /** Adds the cache keys of the next segment of the database's table; see (2). */
  extend(keysRoot: number): void {
    const { arena, hasher, tables } = this.#host;
    const found: number[] = [];
    this.#cursor = tables.scanSegment(keysRoot, this.#cursor, found) || complete;
    for (const ref of found) {
      if (!this.#matches(ref)) continue;
      const start = arena.base(ref) + keyAt(arena, ref);
      const hash = hasher.hash(arena.bytes(ref), start, start + keyLength(arena, ref));
      if (!this.#holds(hash, ref)) tables.insert(this.#root, hash, ref);
    }
  }

  /** Empties the index and returns its table, which the caller must free. */
  take(): number {
    const root = this.#root;
    this.#root = this.#host.tables.create();
    this.#cursor = complete;
    return root;
  }

  #holds(hash: number, ref: number): boolean {
    const { arena, tables } = this.#host;
    return segmentHolds(arena, tables.segmentFor(this.#root, hash), hash, ref);
  }

  #matches(ref: number): boolean {
    const { arena } = this.#host;
    const bytes = arena.bytes(ref);
    const start = arena.base(ref) + keyAt(arena, ref);
    const length = keyLength(arena, ref);
    for (let i = 0; i < this.#prefixes.length; i++) {
      const prefix = this.#prefixes[i];
      if (prefix.length > length) continue;
      let at = 0;
      while (at < prefix.length && prefix[at] === bytes[start + at]) at++;
      if (at === prefix.length) return true;
    }
    return false;
  }
}
