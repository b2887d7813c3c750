/**
 * The label index, which maps each label to the names of the series that have it. The index of a
 * database is built after the first label query on that database, in slices between which other
 * clients are served. The query waits, unless it is in a transaction or script. A server that gets
 * no such query therefore has no index, and does not observe key changes to maintain one. Flushing
 * a database or loading data discards the index.
 *
 * (1) A lookup returns every series that matches, but may also return series that do not. A query
 *     must therefore check the labels of each candidate.
 * (2) The index is on the JavaScript heap and counts towards `maxmemory`. If it outgrows
 *     `heapBytesMax` or the free heap, queries scan the database instead. If others need its
 *     memory, it is dropped, and the next query builds it again.
 */

import type { AuxiliaryKind, AuxiliaryState } from '../../../storage/keyspace/auxiliary.ts';
import type { Database } from '../../../storage/keyspace/database.ts';
import type { HeapUse } from '../../../storage/keyspace/heap-use.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { KeyObserver } from '../../../storage/keyspace/observers.ts';
import { rootOf, typeOf } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import type { Engine } from '../../engine/engine.ts';
import { isPositive, type Matcher, matches } from './label-filter.ts';
import { labelsOf } from './labels.ts';
import { rootWords, textAt } from './layout.ts';
import { timeSeriesTag } from './tag.ts';

/** The estimated size of an entry in a Map or Set, including the header of the entry's string. */
const entryBytes = 48;
const setBytes = 200;
/** The work of one slice, which takes about a millisecond. Each key counts 1, and each label 8. */
const sliceWork = 8000;
const labelWork = 8;
const keysPerScan = 32;

/**
 * The index of one database. It maps each term (a label written as `name=value`) to the names of
 * the series that have that label. Many labels belong to only one series, in which case the name is
 * stored directly instead of in a Set.
 */
class Postings {
  bytes = 0;
  /** The SCAN cursor at which the build continues, or undefined if the index is complete. */
  cursor: number | undefined = 0;
  readonly #names = new Map<string, string | Set<string>>();

  add(term: string, name: string): void {
    const known = this.#names.get(term);
    if (known === name || (typeof known === 'object' && known.has(name))) return;
    this.bytes += entryBytes + name.length;
    if (known === undefined) {
      this.#names.set(term, name);
      this.bytes += entryBytes + term.length;
    } else if (typeof known === 'string') {
      this.#names.set(term, new Set([known, name]));
      this.bytes += setBytes;
    } else {
      known.add(name);
    }
  }

  remove(term: string, name: string): void {
    const known = this.#names.get(term);
    if (typeof known === 'object' ? !known.delete(name) : known !== name) return;
    this.bytes -= entryBytes + name.length;
    if (typeof known === 'object' && known.size > 0) return;
    this.#names.delete(term);
    this.bytes -= entryBytes + term.length + (typeof known === 'object' ? setBytes : 0);
  }

  count(term: string): number {
    const known = this.#names.get(term);
    return typeof known === 'object' ? known.size : Number(known !== undefined);
  }

  names(term: string): Iterable<string> {
    const known = this.#names.get(term) ?? [];
    return typeof known === 'string' ? [known] : known;
  }
}

/**
 * The index is registered as auxiliary state, which is data that belongs to the data set but is not
 * a key. This only serves to count the index's memory and to clear the index on a flush. The index
 * is never saved.
 */
const indexKind: AuxiliaryKind<LabelIndex> = {
  name: 'ts-labels',
  version: 0,
  create: (keyspace) => new LabelIndex(keyspace),
};

export function labelIndexOf(keyspace: Keyspace): LabelIndex {
  return keyspace.auxiliary.of(indexKind);
}

export class LabelIndex implements KeyObserver, AuxiliaryState {
  heapBytes = 0;
  /** The size limit of the index. Tests lower it. */
  heapBytesMax = 512 * 1024 * 1024;
  readonly #keyspace: Keyspace;
  #heap: HeapUse | undefined;
  /** True if a command waits until an index is complete. */
  #isAwaited = false;
  /** The index of each database, or null if that index was dropped for being too large. */
  readonly #postings = new Map<number, Postings | null>();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    keyspace.values.store(timeSeriesTag).index = this;
  }

  /**
   * Returns true if the index of the command's database is complete. Otherwise delays the
   * command, which runs again when it is.
   */
  isReadyFor({ command, db, engine, session }: Context): boolean {
    this.#heap = engine.heapUse;
    this.heapBytesMax = Math.min(this.heapBytesMax, engine.heapUse.bytesMax);
    // While others are waiting, only `work` runs slices, so that the slices do not add up.
    if (this.#build(db, this.#isAwaited ? 0 : sliceWork)) return true;
    this.#isAwaited = true;
    engine.waits.begin(session, command, 'index');
    engine.hasWork?.();
    return false;
  }

  /** Runs a slice of a build. Returns true if more remains to be done. */
  work({ waits }: Pick<Engine, 'waits'>): boolean {
    const [database] =
      [...this.#postings].find(([, postings]) => postings?.cursor !== undefined) ?? [];
    if (database !== undefined && !this.#build(this.#keyspace.databases[database], sliceWork))
      return true;
    if (this.#isAwaited) waits.retry('index');
    this.#isAwaited = false;
    return database !== undefined;
  }

  /** Continues building the index of a database. Returns true if there is nothing left to do. */
  #build(db: Database, workMax: number): boolean {
    const { arena, observers } = this.#keyspace;
    if (!this.#postings.has(db.index)) {
      observers.add(this);
      this.#postings.set(db.index, new Postings());
    }
    for (let work = 0; ;) {
      const postings = this.#postings.get(db.index);
      if (postings?.cursor === undefined) return true;
      if (work >= workMax) return false;
      const refs: number[] = [];
      postings.cursor =
        db.traversal.scan(postings.cursor, keysPerScan, refs, 'stored') || undefined;
      work += keysPerScan;
      for (const ref of refs) {
        if (typeOf(arena, ref) === timeSeriesTag)
          work += labelWork * this.add(db.index, rootOf(arena, ref));
      }
    }
  }

  /** Returns the names of the series that might match the filter (1). */
  candidates(db: Database, matchers: readonly Matcher[]): Set<string> {
    const { arena } = this.#keyspace;
    this.#build(db, Number.POSITIVE_INFINITY);
    const postings = this.#postings.get(db.index);
    const found = new Set<string>();
    if (!postings) {
      this.#scan(db, (root) => {
        const name = textAt(arena, root, rootWords.name);
        if (name !== undefined && matches(labelsOf(arena, root), matchers)) found.add(name);
      });
      return found;
    }
    const choices = matchers.filter(isPositive).map(({ name, values }) => {
      const terms = [...values].map((value) => termOf(name, value));
      return { terms, count: terms.reduce((sum, term) => sum + postings.count(term), 0) };
    });
    const { terms } = choices.reduce((best, other) => (other.count < best.count ? other : best));
    for (const term of terms) for (const name of postings.names(term)) found.add(name);
    return found;
  }

  /** Returns the number of labels that were indexed. */
  add(database: number, root: number): number {
    const before = this.heapBytes;
    const labels = this.#update(database, root, 'add');
    if (this.heapBytes === before) return labels;
    // `admits` may make room by dropping this very index.
    const fits = this.#heap?.admits(this.heapBytes - before) !== false && this.heapBytes > 0;
    if (!fits || this.heapBytes > this.heapBytesMax) {
      this.flushing(database);
      this.#postings.set(database, null);
    }
    return labels;
  }

  remove(database: number, root: number): void {
    this.#update(database, root, 'remove');
  }

  /**
   * Does nothing, which saves a key lookup on every write. The code that creates a series or
   * changes its labels calls `add` instead.
   */
  changed(): void {}

  removing(database: number, ref: number): void {
    const { arena } = this.#keyspace;
    if (typeOf(arena, ref) === timeSeriesTag) this.remove(database, rootOf(arena, ref));
  }

  flushing(database: number): void {
    this.heapBytes -= this.#postings.get(database)?.bytes ?? 0;
    this.#postings.delete(database);
  }

  dropCache(): void {
    for (const [database, postings] of this.#postings) if (postings) this.flushing(database);
  }

  swapping(database: number, other: number): void {
    const all = this.#postings;
    const swapped = [
      [database, all.get(other)],
      [other, all.get(database)],
    ] as const;
    for (const [index, postings] of swapped) {
      if (postings === undefined) all.delete(index);
      else all.set(index, postings);
    }
  }

  loaded(): void {
    this.clear();
  }

  clear(): void {
    this.#postings.clear();
    this.heapBytes = 0;
    this.#keyspace.observers.remove(this);
  }

  save(): [] {
    return [];
  }

  load(): undefined {}

  commands(): [] {
    return [];
  }

  #update(database: number, root: number, change: 'add' | 'remove'): number {
    const { arena } = this.#keyspace;
    const postings = this.#postings.get(database);
    const name = postings && textAt(arena, root, rootWords.name);
    if (!postings || typeof name !== 'string') return 0;
    this.heapBytes -= postings.bytes;
    const labels = labelsOf(arena, root);
    for (const label of labels) postings[change](termOf(...label), name);
    this.heapBytes += postings.bytes;
    return labels.length;
  }

  #scan(db: Database, visit: (root: number) => void): void {
    const { arena } = this.#keyspace;
    const refs: number[] = [];
    for (let position = 0; position >= 0; refs.length = 0) {
      position = db.traversal.collect(position, refs, 'stored');
      for (const ref of refs) if (typeOf(arena, ref) === timeSeriesTag) visit(rootOf(arena, ref));
    }
  }
}

/**
 * Returns the term under which a label is indexed. Different labels can have the same term, which
 * is harmless because of (1). `join` is used because it creates a flat string, whereas
 * concatenation could keep the source strings from being garbage collected.
 */
function termOf(name: string, value: string): string {
  return [name, value].join('=');
}
