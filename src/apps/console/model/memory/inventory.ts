/**
 * The measured keys of a server or a cluster. They are kept in the page, so that a breakdown by
 * another prefix, type or TTL needs no new scan. There may be millions, so they are stored in
 * columns, and a key is identified by its index.
 */
import type { MeasuredKey } from './measure.ts';

/** A database on a node. An undefined node is the one that serves the page. */
export interface Source {
  readonly database: number;
  readonly node: string | undefined;
}

export type InventoryKey = MeasuredKey & Source;

/** These keep the inventory below about 1.5 GB, which a browser tab can hold. */
const limits = { keysMax: 12_000_000, nameBytesMax: 512 * 1024 * 1024 };
/** One set of millions of names would block the page whenever it grows. */
const setCount = 256;

export class Inventory {
  readonly names: string[] = [];
  readonly bytes: number[] = [];
  readonly ttlsMs: number[] = [];
  readonly types: string[] = [];
  readonly sources: Source[] = [];
  totalBytes = 0;
  /** True if a key was left out because of the limits. */
  isFull = false;
  readonly #limits: typeof limits;
  /** Makes all keys of a type share one string. */
  readonly #typeNames = new Map<string, string>();
  /** The names in the database that is being scanned. */
  #seen: Set<string>[] = [];
  #nameBytes = 0;

  constructor(given = limits) {
    this.#limits = given;
  }

  get size(): number {
    return this.names.length;
  }

  /** Ignores keys that were added before. All keys of a database must be added before the next. */
  add(keys: readonly MeasuredKey[], source: Source): void {
    if (source.database !== this.sources.at(-1)?.database) this.#seen = [];
    for (const key of keys) {
      const { name } = key;
      const seen = this.#setOf(name);
      if (seen.has(name)) continue;
      this.isFull ||=
        this.size >= this.#limits.keysMax || this.#nameBytes >= this.#limits.nameBytesMax;
      if (this.isFull) return;
      seen.add(name);
      this.#append(key, source);
    }
  }

  /** Returns a copy that has the present state of these keys. The type `none` removes a key. */
  with(keys: readonly MeasuredKey[], database: number): Inventory {
    const copy = new Inventory(this.#limits);
    const names = keys.map(({ name }) => name);
    let added = keys.filter(({ type }) => type !== 'none');
    for (let i = 0; i <= this.size; i++) {
      const source = this.sources.at(i);
      // The keys stay in the order of their databases.
      if (added.length > 0 && (source === undefined || source.database > database)) {
        for (const key of added) copy.#append(key, { database, node: undefined });
        added = [];
      }
      if (source === undefined || (source.database === database && names.includes(this.names[i])))
        continue;
      copy.#append(this.keyAt(i), source);
    }
    copy.isFull = this.isFull;
    return copy;
  }

  #append({ bytes, name, ttlMs, type }: MeasuredKey, source: Source): void {
    if (!this.#typeNames.has(type)) this.#typeNames.set(type, type);
    this.names.push(name);
    this.bytes.push(bytes);
    this.ttlsMs.push(ttlMs);
    this.types.push(this.#typeNames.get(type) as string);
    this.sources.push(source);
    this.totalBytes += bytes;
    this.#nameBytes += name.length;
  }

  /** Frees the memory that only `add` needs. */
  finish(): void {
    this.#seen = [];
  }

  keyAt(i: number): InventoryKey {
    const { bytes, names, sources, ttlsMs, types } = this;
    return { name: names[i], type: types[i], ttlMs: ttlsMs[i], bytes: bytes[i], ...sources[i] };
  }

  #setOf(name: string): Set<string> {
    let hash = 0;
    for (let i = 0; i < name.length; i++) hash = (hash * 31 + name.charCodeAt(i)) % setCount;
    this.#seen[hash] ??= new Set();
    return this.#seen[hash];
  }
}
