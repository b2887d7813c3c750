/**
 * The content of one index. `update` brings the index in sync with the current state of a key.
 * Queries read the index through `IndexReader`.
 *
 * Changing or deleting a document immediately removes its numbers and shapes from the index, and
 * hides its vectors. Its entries in the posting lists stay until the sweeper (sweeper.ts) reclaims
 * them. Queries recognize those entries as stale because the document ID in them is no longer live.
 */

import { assert } from '../../../../common/base/assert.ts';
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import type { IndexChecksum } from '../../../../storage/keyspace/auxiliary.ts';
import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import { firstExpiryMs } from '../../../../storage/values/timed-root.ts';
import { ReplyError } from '../../../engine/reply-error.ts';
import { catalogOf, type IndexEntry } from '../catalog/catalog.ts';
import type { Field, IndexDefinition, NumericField, TagField } from '../schema/definition.ts';
import type { SearchSettings } from '../settings.ts';
import { IndexAnalyzer } from '../text/analyzer.ts';
import { BytePool } from './byte-pool.ts';
import { IntColumn } from './columns.ts';
import { Deadlines } from './deadlines.ts';
import { Dictionary, noPayload } from './dictionary.ts';
import { DocumentTable } from './document-table.ts';
import { DocumentTerms } from './document-terms.ts';
import { Failures } from './failures.ts';
import { type FieldIndex, IndexingFailure } from './field-index.ts';
import { FieldStore, type ParsedField } from './field-store.ts';
import { inputBytes } from './field-values.ts';
import { IndexFilter } from './index-filter.ts';
import { KeyDocument } from './key-document.ts';
import type { IdCursor, IndexReader, Meter, NumericRange, StoredDocument } from './reader.ts';
import { SortedIds } from './sorted-ids.ts';
import { Sweeper } from './sweeper.ts';

const movedSlotsPerStep = 16;

export class SearchIndex implements IndexReader {
  isClosed = false;
  /** Set if indexing the keys again might give another result, as after SKIPINITIALSCAN. */
  isIrregular = false;
  readonly analyzer: IndexAnalyzer;
  readonly pool = new BytePool();
  readonly documents: DocumentTable;
  readonly terms: Dictionary;
  readonly stores: FieldStore[] = [];
  readonly failures: Failures;
  readonly sweeper: Sweeper;
  /** Bit n is set if dialect n was used. */
  dialects = 0;
  readonly #entry: IndexEntry;
  readonly #keyspace: Keyspace;
  readonly #document: KeyDocument;
  readonly #filter: IndexFilter | undefined;
  readonly #deadlines = new Deadlines();
  /**
   * For each INDEXMISSING field, lists the documents that lack the field. The terms of this
   * dictionary are the field numbers.
   */
  readonly #missing: Dictionary;
  readonly #fields = new Map<string, Field>();
  /** The hash fields whose expiry changes a document. */
  #paths: string[] = [];

  /** For each slot, a checksum of what was indexed. Undefined if no other server compares it. */
  readonly #checksums: IntColumn | undefined;
  /** The latest time at which a key was indexed without its expired data, or 0. */
  #expiredMs = 0;
  #compaction: Iterator<void, number> | undefined;

  constructor(entry: IndexEntry, keyspace: Keyspace, isCompared = false) {
    this.#checksums = isCompared ? new IntColumn() : undefined;
    const { definition } = entry;
    const { hasher } = keyspace;
    this.#entry = entry;
    this.failures = new Failures(catalogOf(keyspace).listedFailures);
    this.#keyspace = keyspace;
    this.#document = new KeyDocument(keyspace, definition);
    this.#filter = definition.filter === undefined ? undefined : new IndexFilter(definition.filter);
    this.analyzer = new IndexAnalyzer(definition.stopWords, entry.synonyms);
    this.documents = new DocumentTable(this.pool, hasher);
    this.terms = new Dictionary(this.pool, hasher, definition.hasFieldMasks);
    this.#missing = new Dictionary(this.pool, hasher);
    this.sweeper = new Sweeper(this.documents, [this.terms, this.#missing]);
    this.addFields();
  }

  get definition(): IndexDefinition {
    return this.#entry.definition;
  }

  get bytes(): number {
    if (this.isClosed) return 0;
    let bytes = this.pool.usedBytes + this.documents.bytes + this.terms.bytes;
    for (const store of this.stores) bytes += store.bytes;
    if (this.#checksums !== undefined) bytes += 4 * this.documents.count;
    return bytes + this.#missing.bytes + this.#deadlines.bytes + this.failures.bytes;
  }

  /** Creates a `FieldStore` for each field of the definition that does not have one yet. */
  addFields(): void {
    this.#entry.resized();
    const { fields, languageField, scoreField } = this.definition;
    const { documents, pool } = this;
    for (const field of fields.slice(this.stores.length)) {
      const store = new FieldStore(field, { documents, keyspace: this.#keyspace, pool });
      this.stores.push(store);
      this.#fields.set(field.name, field);
      if (store.tags !== undefined) this.sweeper.add(store.tags);
    }
    const paths = [...fields.map(({ path }) => path), languageField, scoreField];
    for (const path of this.#filter?.paths(this.field) ?? []) paths.push(path);
    this.#paths = paths.filter((path) => path !== undefined);
  }

  /** True if the index has a document whose key or hash field has expired. */
  get hasExpired(): boolean {
    return this.#deadlines.due(this.#keyspace.hidesBefore) >= 0;
  }

  /** Adds, replaces or removes the document of a key. */
  update(key: string, settings: SearchSettings): void {
    this.#entry.resized();
    const ref = this.#find(key);
    const document = this.#document;
    this.failures.forget(key);
    const { arena, hidesBefore } = this.#keyspace;
    if (ref !== 0 && firstExpiryMs(arena, ref) < hidesBefore) {
      this.#expiredMs = Math.max(this.#expiredMs, hidesBefore);
    }
    const isWanted =
      ref !== 0 && document.open(ref) && this.#filter?.accepts(key, document, this.field) !== false;
    if (isWanted && this.#add(key, settings)) return;
    const slot = this.documents.find(key);
    if (slot < 0) return;
    for (const store of this.stores) store.set(slot, 0, undefined);
    this.#deadlines.set(slot, Number.POSITIVE_INFINITY);
    this.documents.remove(slot);
    this.sweeper.changed(slot);
  }

  /** Describes what the index holds for a key, or how many keys it holds. */
  checksum(key?: string): IndexChecksum {
    const { arena, databases } = this.#keyspace;
    // A loaded subset lacks the keys that had expired by the clock of the server that saved it.
    const isSubset = this.#entry.subset !== undefined;
    if (key === undefined) {
      const { expiringSize, timedHashes } = databases[this.#entry.database];
      const mayLackKeys = (isSubset || this.#expiredMs > 0) && expiringSize + timedHashes > 0;
      return mayLackKeys ? 'expiring' : this.documents.count;
    }
    const ref = this.#find(key);
    const slot = this.documents.find(key);
    const droppedMs = isSubset && slot < 0 ? Number.POSITIVE_INFINITY : this.#expiredMs;
    if (ref !== 0 && firstExpiryMs(arena, ref) < droppedMs) return 'expiring';
    return slot < 0 ? 0 : (this.#checksums?.get(slot) ?? 1);
  }

  /** Frees some memory of deleted documents ahead of schedule. Returns false if there is none. */
  reclaim(): boolean {
    if (this.isClosed) return false;
    return this.stores.some(({ index }) => index?.reclaim?.() === true) || this.sweeper.hurry();
  }

  /** Memory that the index holds for reuse, besides `bytes`. */
  get spareBytes(): number {
    let bytes = this.pool.residentBytes - this.pool.usedBytes + this.documents.spareBytes;
    for (const { tags } of this.stores) bytes += tags?.spareBytes ?? 0;
    return bytes + this.terms.spareBytes;
  }

  /** Does a small part of returning the pool's free memory. Returns false if none is due. */
  compact(): boolean {
    this.#compaction ??= this.pool.compact(() => this.#relocate());
    const step = this.#compaction?.next();
    if (step?.done !== true) return step !== undefined;
    this.#compaction = undefined;
    this.#keyspace.arena.droppedBytes += step.value;
    return step.value > 0;
  }

  *#relocate(): Generator<void, void> {
    for (let slot = 0; slot < this.documents.slotsEnd; slot++) {
      this.documents.relocate(slot);
      for (const { numbers, sortTexts } of this.stores) {
        numbers?.relocate(slot);
        sortTexts?.relocate(slot);
      }
      if (slot % movedSlotsPerStep === 0) yield;
    }
    for (const dictionary of [this.terms, this.#missing, ...this.stores.map(({ tags }) => tags)]) {
      yield* dictionary?.relocate() ?? [];
    }
  }

  /** Updates one document whose key or hash field has expired. Returns false if there is none. */
  updateExpired(settings: SearchSettings): boolean {
    const slot = this.#deadlines.due(this.#keyspace.hidesBefore);
    if (slot < 0) return false;
    this.update(this.documents.key(slot), settings);
    return true;
  }

  /** True if a restart image may hold the index; see catalog/saved-content.ts. */
  get canSave(): boolean {
    const isSupported = this.stores.every(({ index }) => !index || index.saveState !== undefined);
    return isSupported && !this.isIrregular && this.#compaction === undefined;
  }

  save() {
    return {
      expiredMs: this.#expiredMs,
      pool: this.pool.save(),
      documents: this.documents.save(),
      terms: this.terms.save(),
      failures: this.failures.save(),
      sweeper: this.sweeper.save(),
      deadlines: this.#deadlines.save(),
      missing: this.#missing.save(),
      stores: this.stores.map((store) => store.save()),
      checksums: this.#checksums?.save() ?? [],
    };
  }

  restore(saved: StateOf<SearchIndex>): void {
    this.#expiredMs = saved.expiredMs;
    this.pool.restore(saved.pool);
    this.documents.restore(saved.documents);
    this.terms.restore(saved.terms);
    this.failures.restore(saved.failures);
    this.sweeper.restore(saved.sweeper);
    this.#deadlines.restore(saved.deadlines);
    this.#missing.restore(saved.missing);
    for (const [i, store] of this.stores.entries()) store.restore(saved.stores[i]);
    this.#checksums?.restore(saved.checksums);
  }

  /** Closes the index. Afterwards, only `documents` is still usable. */
  close(): void {
    // The server starts an incremental garbage collection if this counter is large.
    this.#keyspace.arena.droppedBytes += this.pool.residentBytes + this.documents.bytes;
    this.isClosed = true;
    this.failures.close();
    for (const { index } of this.stores) index?.close?.();
  }

  readonly field = (name: string): Field | undefined => this.#fields.get(name);

  tags(field: TagField): Dictionary {
    return this.stores[field.number].tags!;
  }

  numericRange(field: NumericField, range: NumericRange, meter: Meter): IdCursor {
    return this.stores[field.number].numbers!.range(range, meter);
  }

  missing(field: Field): IdCursor {
    return this.#missing.postings(String(field.number)) ?? new SortedIds(new Int32Array(0));
  }

  fieldIndex(field: Field): FieldIndex | undefined {
    return field.isIndexed ? this.stores[field.number].index : undefined;
  }

  sortValue(field: Field, slot: number): string | number | undefined {
    const { numbers, sortTexts } = this.stores[field.number];
    return numbers === undefined ? sortTexts?.get(slot) : numbers.first(slot);
  }

  load(slot: number): StoredDocument {
    const ref = this.#find(this.documents.key(slot));
    // The key can be missing, because the script debugger changes keys without notifying the index.
    if (ref === 0 || !this.#document.open(ref)) throw new ReplyError('ERR a document has vanished');
    return this.#document;
  }

  countDialect(dialect: number): void {
    this.dialects |= 1 << dialect;
  }

  #find(key: string): number {
    return this.#keyspace.databases[this.#entry.database].find(latin1Bytes(key), 0, key.length);
  }

  /**
   * Indexes the document that `#document` has open. If one of its fields is invalid, records the
   * failure and returns false without changing the indexed data.
   */
  #add(key: string, settings: SearchSettings): boolean {
    const { documents, stores } = this;
    const document = this.#document;
    document.limitElements(settings.elementsMax);
    const terms = new DocumentTerms(this.analyzer, settings, document.language);
    const parsed: (ParsedField | undefined)[] = [];
    for (const store of stores) {
      const value = this.#parse(store, terms, settings);
      if (value instanceof IndexingFailure) {
        this.failures.add(key, store.field, value);
        return false;
      }
      parsed.push(value);
    }
    const { frequencyMax, length } = terms;
    const slot = documents.put(key, { frequencyMax, length, score: document.score });
    const id = documents.idOf(slot);
    terms.writeTo(this.terms, id, this.definition);
    for (const [i, store] of stores.entries()) {
      store.set(slot, id, parsed[i]);
      const isMissing = parsed[i] === undefined && store.field.indexesMissing;
      if (isMissing) this.#missing.add(String(i), id, noPayload);
    }
    this.sweeper.changed(slot);
    this.#checksums?.set(slot, checksumOf(terms, parsed));
    const deadlineMs = document.deadlineMs(this.#paths);
    assert(deadlineMs >= this.#keyspace.hidesBefore, 'search: an indexed document has not expired');
    this.#deadlines.set(slot, deadlineMs);
    return true;
  }

  #parse(
    store: FieldStore,
    terms: DocumentTerms,
    { documentBytesMax }: SearchSettings,
  ): ParsedField | IndexingFailure | undefined {
    const { field } = store;
    let parsed: ParsedField | IndexingFailure | undefined;
    try {
      const input = this.#document.input(field.path);
      const isKept = field.type !== 'VECTOR' && (field.isIndexed || field.isSortable);
      const bytes = input !== undefined && isKept ? inputBytes(input) : 0;
      // The first field has its own limit and error.
      if (terms.bytes > 0 && terms.bytes + bytes > documentBytesMax) {
        return new IndexingFailure('LIMIT_OVER', `The document exceeds ${documentBytesMax} bytes`);
      }
      terms.bytes += bytes;
      parsed = input === undefined ? undefined : store.parse(input, terms.termsLeft);
    } catch (error) {
      // Evaluating a JSON path throws if the evaluation exceeds a limit.
      if (error instanceof ReplyError) return new IndexingFailure('GENERIC', error.text);
      throw error;
    }
    if (parsed instanceof IndexingFailure) return parsed;
    if (field.type === 'TAG') terms.tags += parsed?.texts?.length ?? 0;
    if (field.type !== 'TEXT') return parsed;
    terms.addField(field, parsed?.texts ?? []);
    if (terms.excess === undefined) return parsed;
    return new IndexingFailure('LIMIT_OVER', `The document has more than ${terms.excess}`);
  }
}

function checksumOf(terms: DocumentTerms, fields: readonly (ParsedField | undefined)[]): number {
  const sum = terms.checksum;
  for (const [i, field] of fields.entries()) {
    if (field === undefined) continue;
    sum.word(i);
    for (const text of field.texts ?? []) sum.text(text);
    for (const number of field.numbers ?? []) sum.number(number);
  }
  return sum.value;
}
