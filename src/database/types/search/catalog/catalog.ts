/**
 * The definitions, aliases and synonyms of all search indexes. These belong to the data set, so
 * they are saved and replicated. An index's content (its searchable data structures) is derived
 * from the keys by indexer.ts. A tool that only loads and saves the data never builds the content.
 * `server.fork()`, which clones an embedded server, also copies this catalog by saving and loading
 * it. The clone builds its own content.
 *
 * Indexes belong to a database. FLUSHDB drops them, and SWAPDB moves them with their keys.
 */
import { assert } from '../../../../common/base/assert.ts';
import { latin1 } from '../../../../common/base/bytes.ts';
import { Checksum } from '../../../../common/base/checksum.ts';
import {
  type AuxiliaryKind,
  type AuxiliaryState,
  auxiliaryKind,
  type DerivedIndex,
  definedBytesOf,
  type ModuleItem,
} from '../../../../storage/keyspace/auxiliary.ts';
import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import type { KeyObserver } from '../../../../storage/keyspace/observers.ts';
import { type Cursors, cursorsOf } from '../aggregate/cursors.ts';
import type { SearchIndex } from '../index/search-index.ts';
import type { IndexDefinition } from '../schema/definition.ts';
import { readIndexes } from '../storage/index-reader.ts';
import { type StoredIndex, writeIndexes } from '../storage/index-writer.ts';
import { commandsFor } from '../storage/rewrite.ts';
import { covers, Directory } from './directory.ts';
import type { Purge } from './purge.ts';
import type { Scan } from './scan.ts';
import { subsetKeys } from './subset.ts';

export interface IndexEntry extends StoredIndex {
  definition: IndexDefinition;
  database: number;
  /** Undefined until the build starts. */
  content: SearchIndex | undefined;
  /**
   * The running scan that indexes the existing keys. While it is set, the content is incomplete.
   */
  scan: Scan | undefined;
  /**
   * Set if the index leaves out the keys that existed before it (subset.ts). The array has the keys
   * that belong in the index and may be missing from its content.
   */
  subset: string[] | undefined;
  /**
   * A background deletion of the index's documents, after which the index is dropped. Queries wait
   * for the deletion to end.
   */
  purge: Purge | undefined;
  /**
   * The serialized state of field indexes, such as HNSW graphs, by field number. The state is
   * loaded from a snapshot and kept until the build has finished.
   */
  readonly saved: Map<number, Uint8Array[]>;
  uses: number;
  /**
   * The time of the last use, from which a TEMPORARY index counts its idle time. After an index is
   * loaded, this field is undefined until the indexer or a command sets it.
   */
  usedMs: number | undefined;
  indexingUs: number;
  /** What the definition and the synonyms add to the catalog's `textBytes`. */
  textBytes: number;
  /** The same for its `definedBytes`. */
  definedBytes: number;
  /**
   * What the index added to the catalog's `heapBytes` and `spareBytes` when it was last measured.
   */
  readonly measured: Sizes;
  /** Call after changing the index's content, fields or aliases. */
  readonly resized: () => void;
}

interface Sizes {
  heapBytes: number;
  spareBytes: number;
}

/** The estimated heap sizes of an empty index and of each of its fields. */
const indexBytes = 8192;
const fieldBytes = 512;
/** The same for a field with documents, whose structures keep their data outside the heap. */
const builtFieldBytes = 2048;
/** The estimated heap size of a string, without its characters. */
const stringBytes = 32;

const noEntries: readonly IndexEntry[] = [];

export function catalogOf({ auxiliary }: Keyspace): Catalog {
  return auxiliary.of(auxiliaryKind('ft_index0') as AuxiliaryKind<Catalog>);
}

export class Catalog implements AuxiliaryState, KeyObserver {
  /** The indexes of all databases. */
  readonly entries = new Set<IndexEntry>();
  /**
   * The version of the definitions. The nodes of a cluster compare their versions to find the
   * newest definitions (cluster/stamp.ts). It is 0 on a standalone server.
   */
  version = 0;
  /** The memory of the strings in all definitions, aliases and synonyms. */
  textBytes = 0;
  definedBytes = 0;
  /** The failed keys that all indexes list together. */
  readonly listedFailures = { count: 0 };
  readonly #directories = new Map<number, Directory>();
  /** The sum of `measured` over all indexes. With `maxmemory`, each write reads it. */
  readonly #measured: Sizes = { heapBytes: 0, spareBytes: 0 };
  readonly #resized = new Set<IndexEntry>();
  readonly #keyspace: Keyspace;
  readonly #cursors: Cursors;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#cursors = cursorsOf(keyspace);
  }

  get heapBytes(): number {
    return this.#cursors.bytes + this.textBytes + this.#sizes().heapBytes;
  }

  #sizes(): Sizes {
    if (this.#resized.size === 0) return this.#measured;
    for (const entry of this.#resized) {
      const { aliases, content, definition, saved } = entry;
      let bytes = indexBytes + fieldBytes * (definition.fields.length + aliases.size);
      for (const pieces of saved.values()) for (const piece of pieces) bytes += piece.length;
      this.#setSizes(entry, bytes + (content?.bytes ?? 0), content?.spareBytes ?? 0);
    }
    this.#resized.clear();
    return this.#measured;
  }

  #setSizes({ measured }: IndexEntry, heapBytes: number, spareBytes: number): void {
    this.#measured.heapBytes += heapBytes - measured.heapBytes;
    this.#measured.spareBytes += spareBytes - measured.spareBytes;
    measured.heapBytes = heapBytes;
    measured.spareBytes = spareBytes;
  }

  get cursorCount(): number {
    return this.#cursors.count();
  }

  get spareBytes(): number {
    return this.#sizes().spareBytes;
  }

  reclaim(): boolean {
    for (const { content, resized } of this.entries) {
      if (content?.reclaim() !== true) continue;
      resized();
      return true;
    }
    return false;
  }

  in(database: number): IndexEntry[] {
    return [...(this.#directories.get(database)?.names.values() ?? [])];
  }

  has(entry: IndexEntry): boolean {
    return this.named(entry.database, entry.definition.name) === entry;
  }

  named(database: number, name: string): IndexEntry | undefined {
    return this.#directories.get(database)?.names.get(name);
  }

  aliased(database: number, alias: string): IndexEntry | undefined {
    return this.#directories.get(database)?.aliases.get(alias);
  }

  covering(database: number, key: Uint8Array, start: number, end: number): readonly IndexEntry[] {
    return this.#directories.get(database)?.covering(key, start, end) ?? noEntries;
  }

  /** An index's name takes precedence over an alias. */
  find(database: number, name: string): IndexEntry | undefined {
    return this.named(database, name) ?? this.aliased(database, name);
  }

  add(database: number, stored: StoredIndex): IndexEntry {
    const entry: IndexEntry = {
      ...stored,
      database,
      content: undefined,
      scan: undefined,
      subset: undefined,
      purge: undefined,
      saved: new Map(),
      uses: 0,
      usedMs: undefined,
      indexingUs: 0,
      textBytes: 0,
      definedBytes: 0,
      measured: { heapBytes: 0, spareBytes: 0 },
      resized: () => {
        if (this.entries.has(entry)) this.#resized.add(entry);
      },
    };
    const directory = this.#directories.get(database) ?? new Directory();
    this.#directories.set(database, directory);
    // A file can give one alias to two indexes. The first keeps it.
    for (const alias of entry.aliases) {
      if (directory.aliases.has(alias)) entry.aliases.delete(alias);
      else this.#countAlias(alias, 1);
    }
    directory.add(entry);
    this.entries.add(entry);
    this.recount(entry);
    this.#keyspace.observers.add(this);
    return entry;
  }

  /** Updates the sizes after a change to an index's fields or synonyms. */
  recount(entry: IndexEntry): void {
    const { definedBytes, textBytes } = sizesOf(entry);
    this.textBytes += textBytes - entry.textBytes;
    this.definedBytes += definedBytes - entry.definedBytes;
    entry.textBytes = textBytes;
    entry.definedBytes = definedBytes;
    entry.resized();
  }

  #countAlias({ length }: string, sign: 1 | -1): void {
    this.textBytes += sign * (stringBytes + length);
    this.definedBytes += sign * definedBytesOf(stringBytes + length, 1);
  }

  /** Gives an alias to an index, and takes it from any other. */
  setAlias(entry: IndexEntry, alias: string): void {
    this.deleteAlias(entry.database, alias);
    entry.aliases.add(alias);
    entry.resized();
    this.#directories.get(entry.database)!.aliases.set(alias, entry);
    this.#countAlias(alias, 1);
  }

  /** Returns false if there is no such alias. */
  deleteAlias(database: number, alias: string): boolean {
    const entry = this.aliased(database, alias);
    if (entry?.aliases.delete(alias) !== true) return false;
    entry.resized();
    this.#directories.get(database)!.aliases.delete(alias);
    this.#countAlias(alias, -1);
    return true;
  }

  drop(dropped: readonly IndexEntry[]): void {
    if (dropped.length === 0) return;
    for (const entry of dropped) {
      assert(this.has(entry), 'only an index of the catalog is dropped');
      this.#directories.get(entry.database)!.remove(entry);
      this.textBytes -= entry.textBytes;
      this.definedBytes -= entry.definedBytes;
      for (const alias of entry.aliases) this.#countAlias(alias, -1);
      entry.subset = undefined;
      discardContent(entry);
      this.entries.delete(entry);
      this.#resized.delete(entry);
      this.#setSizes(entry, 0, 0);
    }
    if (this.entries.size === 0) this.#keyspace.observers.remove(this);
  }

  /**
   * Redis's format can hold only the indexes of database 0. storage/own-state.ts saves the others.
   */
  save(): ModuleItem[] {
    const entries = this.in(0);
    return entries.length === 0 ? [] : writeIndexes(entries);
  }

  load(items: readonly ModuleItem[], version: number, database = 0): string | undefined {
    const indexes = readIndexes(items, version);
    if (typeof indexes === 'string') return indexes;
    this.flushing(database);
    for (const stored of indexes) this.add(database, stored);
    return undefined;
  }

  commands(): string[][] {
    const commands: string[][] = [];
    let selected = 0;
    for (const entry of this.entries) {
      if (entry.database !== selected) commands.push(['SELECT', String(entry.database)]);
      selected = entry.database;
      for (const command of commandsFor(entry)) commands.push(command);
    }
    if (selected !== 0) commands.push(['SELECT', '0']);
    if (this.version > 0) commands.push(['FT._SYNC', 'VERSION', String(this.version)]);
    return commands;
  }

  clear(): void {
    this.drop([...this.entries]);
    this.version = 0;
  }

  checksum(): number {
    let total = 0;
    for (const entry of this.entries) {
      const sum = new Checksum().word(entry.database);
      for (const item of writeIndexes([entry])) {
        if (item instanceof Uint8Array) sum.bytes(item, 0, item.length);
        else sum.number(Number(item));
      }
      total ^= sum.value;
    }
    return total;
  }

  indexes(database: number): DerivedIndex[] {
    return this.in(database).map((entry) => ({
      name: entry.definition.name,
      covers: (key) => covers(entry, key, 0, key.length),
      checksum(key) {
        const { content, purge, scan } = entry;
        const isBuilt = content !== undefined && scan === undefined && purge === undefined;
        return isBuilt ? content.checksum(key) : 'building';
      },
    }));
  }

  /** Records the keys that join a subset before its build starts. The indexer does all else. */
  changed(database: number, key: Uint8Array, start: number, end: number): void {
    for (const { content, subset } of this.covering(database, key, start, end)) {
      if (content === undefined) subset?.push(latin1(key, start, end));
    }
  }

  flushing(database: number): void {
    this.drop(this.in(database));
  }

  swapping(database: number, other: number): void {
    const [first, second] = [database, other].map((one) => this.#directories.get(one));
    this.#place(first, other);
    this.#place(second, database);
  }

  #place(directory: Directory | undefined, database: number): void {
    this.#directories.set(database, directory ?? new Directory());
    for (const entry of this.in(database)) entry.database = database;
  }

  loaded(): void {
    for (const entry of this.entries) discardContent(entry);
  }
}

/** Returns what an index adds to the catalog, without its aliases. */
export function sizesOf({
  definition,
  synonyms,
}: Omit<StoredIndex, 'aliases'>): Pick<IndexEntry, 'definedBytes' | 'textBytes'> {
  let textBytes = synonyms.bytes;
  let strings = 2 * synonyms.count;
  for (const part of [definition, ...definition.fields]) {
    for (const value of Object.values(part).flat()) {
      if (typeof value !== 'string') continue;
      textBytes += stringBytes + value.length;
      strings++;
    }
  }
  const builtBytes = indexBytes + builtFieldBytes * definition.fields.length;
  return { textBytes, definedBytes: builtBytes + definedBytesOf(textBytes, strings) };
}

/**
 * Frees an index's content. If the index stays in the catalog, the content is rebuilt from the
 * keys.
 */
export function discardContent(entry: IndexEntry): void {
  if (entry.subset !== undefined) entry.subset = [...subsetKeys(entry)];
  entry.content?.close();
  entry.content = undefined;
  entry.scan = undefined;
  entry.purge = undefined;
  entry.resized();
}
