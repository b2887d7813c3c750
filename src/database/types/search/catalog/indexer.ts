/**
 * Keeps the content (the searchable data structures) of all indexes in sync with the keys.
 *
 * Changed keys are queued. They are indexed when the command, transaction or script ends, or before
 * the next query if that comes first. The delay ensures that a key is indexed with its final value
 * and TTL.
 *
 * Three kinds of work run in the background, in short time slices: building an index, reclaiming
 * its stale postings, and purging a large index (deleting the keys of all its documents). An index
 * is called current if it is fully built, is not being purged and contains no expired documents.
 */
import { latin1, latin1Bytes } from '../../../../common/base/bytes.ts';
import { auxiliaryKind } from '../../../../storage/keyspace/auxiliary.ts';
import { eventClasses } from '../../../../storage/keyspace/events.ts';
import type { KeyObserver } from '../../../../storage/keyspace/observers.ts';
import type { Engine } from '../../../engine/engine.ts';
import { endId } from '../index/reader.ts';
import { SearchIndex } from '../index/search-index.ts';
import { searchSettings } from '../settings.ts';
import { buildRoom, exceedsLimit } from './build-room.ts';
import { type Catalog, catalogOf, discardContent, type IndexEntry } from './catalog.ts';
import { keyRefused } from './permissions.ts';
import { Purge, type PurgeOptions } from './purge.ts';
import { annotatePurge } from './purge-annotation.ts';
import { Scan } from './scan.ts';

/** For this long, a query indexes pending documents itself before it waits for the scheduler. */
const sliceUs = 1000;
/**
 * The maximum number of steps in a slice. With this limit, a slice ends even if a simulated clock
 * stands still.
 */
const sliceStepsMax = 2000;
const queuedKeysMax = 64;
/** A slice looks at this many indexes besides those that are known to have work. */
const visitedMax = 100;
/**
 * If an index has at most this many documents, they are deleted synchronously, without a purge.
 */
const immediateDeletionsMax = 500;
/** The directives that decide which terms a document has. */
const analysisDirectives = [
  'search-min-stem-len',
  'search-min-phonetic-term-len',
  'search-multi-text-slop',
] as const;
const interrupted = 'ERR The index was dropped or reloaded before all its documents were deleted';

const indexers = new WeakMap<Engine, Indexer>();

export function indexerOf(engine: Engine): Indexer {
  let indexer = indexers.get(engine);
  if (indexer === undefined) {
    indexer = new Indexer(engine);
    indexers.set(engine, indexer);
  }
  return indexer;
}

class Indexer implements KeyObserver {
  readonly catalog: Catalog;
  readonly #engine: Engine;
  /**
   * The changed keys of `#database`, in the order of their last changes. This is not a Set, because
   * V8 14 interns the keys of a Set, and resizing its table of interned strings takes up to 30 ms.
   */
  #queued: string[] = [];
  #database = 0;
  /** The indexes that blocked clients are waiting for. */
  readonly #awaited = new Set<IndexEntry>();
  /** The running purges. A purge that was aborted stays here until its clients are notified. */
  readonly #purges = new Map<Purge, IndexEntry>();
  readonly #emptied = new WeakSet<IndexEntry>();
  /**
   * The indexes that may have background work. They are served round-robin, so that one long build
   * does not delay the others.
   */
  readonly #due = new Set<IndexEntry>();
  /** Makes each index due in turn, for the work that only the passing of time causes. */
  #turns: Iterator<IndexEntry, undefined> | undefined;
  /** The last time at which the server was a replica. */
  #replicaMs = 0;

  constructor(engine: Engine) {
    this.#engine = engine;
    this.catalog = catalogOf(engine.keyspace);
    // Search state that Redis's RDB format cannot represent is saved by a separate object
    // (storage/own-state.ts). Snapshots include that state only if the object exists, so create
    // the object here.
    engine.keyspace.auxiliary.of(auxiliaryKind('search')!);
    engine.config.watch(analysisDirectives, () => {
      for (const entry of this.catalog.entries) this.skipScan(entry);
    });
  }

  /**
   * True with exact replicas. Each rebuilds its indexes whenever it loads a snapshot, so their
   * content must depend only on what a snapshot holds, not on when a key was indexed.
   */
  get isShared(): boolean {
    return this.#engine.mode.hasExactReplicas;
  }

  changed(database: number, key: Uint8Array, start: number, end: number): void {
    if (this.catalog.covering(database, key, start, end).length === 0) return;
    const name = latin1(key, start, end);
    const at = database === this.#database ? this.#queued.lastIndexOf(name) : -1;
    if (at >= 0) this.#queued.splice(at, 1);
    if (database !== this.#database || this.#queued.length >= queuedKeysMax) this.settle();
    this.#database = database;
    this.#queued.push(name);
  }

  flushing(database: number): void {
    if (database === this.#database) this.#queued = [];
  }

  swapping(database: number, other: number): void {
    if (this.#database === database) this.#database = other;
    else if (this.#database === other) this.#database = database;
  }

  loaded(): void {
    this.#queued = [];
  }

  /** Indexes the queued keys. */
  settle(): void {
    if (this.#queued.length === 0) return;
    const settings = searchSettings({ engine: this.#engine });
    for (const key of this.#queued) {
      const bytes = latin1Bytes(key);
      for (const entry of this.catalog.covering(this.#database, bytes, 0, bytes.length)) {
        if (entry.content === undefined) entry.subset?.push(key);
        else entry.content.update(key, settings);
        if (isLowOnIds(entry)) discardContent(entry);
      }
    }
    this.#queued = [];
  }

  /**
   * Creates the content of an index if it has none. Existing keys are indexed if `scans` is set.
   */
  start(entry: IndexEntry, scans = true): SearchIndex {
    if (entry.content !== undefined) return entry.content;
    const { keyspace } = this.#engine;
    const content = new SearchIndex(entry, keyspace, this.isShared);
    entry.content = content;
    for (const [number, items] of entry.saved) content.stores[number].index?.restore?.(items);
    keyspace.observers.add(this);
    if (scans) this.refresh(entry);
    else this.#finish(entry);
    return content;
  }

  /** Called when the rules of an index have changed, and the existing keys need not follow them. */
  skipScan(entry: IndexEntry): void {
    if (this.isShared) this.refresh(entry);
    else if (entry.content !== undefined) entry.content.isIrregular = true;
  }

  /** Starts to index all keys again, without discarding the index's content. */
  rescan(entry: IndexEntry): void {
    entry.subset = undefined;
    this.refresh(entry);
  }

  /** Like `rescan`, but does not add the keys that SKIPINITIALSCAN has left out. */
  refresh(entry: IndexEntry): void {
    if (entry.content !== undefined) entry.scan = new Scan(entry.content.documents.lastId);
    this.#schedule(entry);
  }

  /**
   * Brings an index up to date. If the database has more than `keysMax` keys, the work stops after
   * one slice. It also stops at the memory limit. Returns the content if the index is current
   * afterwards.
   */
  complete(entry: IndexEntry, keysMax: number): SearchIndex | undefined {
    const { keyspace } = this.#engine;
    this.settle();
    const content = this.start(entry);
    if (isCurrent(entry)) return content;
    if (entry.purge !== undefined) return undefined;
    if (keyspace.databases[entry.database].size <= keysMax) {
      // A command that repeats a primary's must not fail, or the data would differ.
      const mayStop = this.#engine.running?.repeats !== true;
      const { bytes } = content;
      const mustStop = (): boolean =>
        mayStop && exceedsLimit(this.#engine, entry, content.bytes - bytes);
      if (!mustStop()) this.#catchUp(entry, mustStop);
    } else if (!this.#awaited.has(entry) && buildRoom(this.#engine, entry) === 'fits') {
      // Only the first waiting client runs a slice. Otherwise each waiting client would add a slice
      // to this iteration of the event loop.
      this.#catchUp(entry, this.#slice());
    }
    return isCurrent(entry) ? content : undefined;
  }

  /** Makes the running command wait until the index is current, stopped or dropped. */
  waitFor(entry: IndexEntry): void {
    const { context, waits } = this.#engine;
    waits.begin(context.session, context.command, 'index');
    this.#awaited.add(entry);
    this.#schedule(entry);
  }

  /** True if keys may be deleted, and the index has too many documents to delete synchronously. */
  mayPurge({ content }: IndexEntry): boolean {
    const isLarge = content!.documents.count > immediateDeletionsMax;
    return isLarge && this.#engine.keyspace.expiryMode === 'delete';
  }

  /** Deletes the documents of a current index in the background, and then drops the index. */
  purge(entry: IndexEntry, options: PurgeOptions = {}): void {
    entry.purge = new Purge(entry.content!, options);
    this.#purges.set(entry.purge, entry);
    this.#schedule(entry);
  }

  /**
   * Starts to delete the documents of a current index in the background, and keeps the index.
   *
   * Returns false if the caller must delete the documents synchronously instead. That is the case
   * if there are few documents, or if this method has already emptied the index once. In the second
   * case, the remaining documents were written during the first purge. A second purge is not
   * started, because repeated purges might never empty the index while clients keep writing.
   */
  empty(entry: IndexEntry): boolean {
    if (!this.mayPurge(entry) || this.#emptied.has(entry)) return false;
    this.#emptied.add(entry);
    this.purge(entry, { keepsIndex: true });
    return true;
  }

  /** Does one slice of background work. Returns true if there is more. */
  work(shouldYield = this.#slice()): boolean {
    const { keyspace } = this.#engine;
    const { entries } = this.catalog;
    this.settle();
    if (entries.size === 0) keyspace.observers.remove(this);
    else this.#observe();
    // A replica does not see its primary's queries, so it treats each index as in use. The idle
    // time of a TEMPORARY index starts to count only when the replica is promoted.
    if (keyspace.settings.expiry !== 'delete') this.#replicaMs = keyspace.nowMs;
    for (let left = Math.min(entries.size, visitedMax); left > 0; left--)
      this.#due.add(this.#next());
    let hasMore = false;
    for (const entry of [...this.#due]) {
      if (hasMore) break;
      this.#due.delete(entry);
      if (!entries.has(entry)) continue;
      hasMore = this.#maintain(entry, shouldYield);
      entry.resized();
      if (hasMore || !isCurrent(entry)) this.#due.add(entry);
    }
    for (const [purge, entry] of this.#purges) {
      if (entry.purge !== purge) this.#endPurge(purge, interrupted);
    }
    this.#wake();
    return hasMore;
  }

  /** Returns the next index in turn. The catalog must not be empty. */
  #next(): IndexEntry {
    const entry = this.#turns?.next().value;
    if (entry !== undefined) return entry;
    this.#turns = this.catalog.entries.values();
    return this.#next();
  }

  #schedule(entry: IndexEntry): void {
    this.#due.add(entry);
    this.#engine.hasWork?.();
  }

  /** Deletes keys, propagates the deletions and returns their number. */
  deleteKeys(database: number, keys: readonly string[]): number {
    const engine = this.#engine;
    const { keyspace } = engine;
    const db = keyspace.databases[database];
    const isLazy = keyspace.settings.lazyUserDel;
    let deleted = 0;
    for (const name of keys) {
      const key = latin1Bytes(name);
      const ref = keyspace.peek(db, key, 0, key.length);
      if (ref === 0) continue;
      keyspace.remove(db, ref, isLazy);
      engine.keyChanged(db, key, 0, key.length, eventClasses.generic, 'del');
      engine.deleted(database, key, 0, key.length, isLazy);
      deleted++;
    }
    engine.stats.dirty += deleted;
    return deleted;
  }

  /**
   * Registers the catalog and the indexer as key observers again. If FT.CREATE ran in the script
   * debugger, the debugger has restored an earlier list of observers, which may lack both of them.
   */
  #observe(): void {
    const { observers } = this.#engine.keyspace;
    observers.add(this.catalog);
    observers.add(this);
  }

  /** Does the background work of one index. Returns true if work remains when the slice ends. */
  #maintain(entry: IndexEntry, shouldYield: () => boolean): boolean {
    const engine = this.#engine;
    const { nowMs } = engine.keyspace;
    if (this.#awaited.has(entry)) entry.usedMs = nowMs;
    else if (this.#replicaMs > (entry.usedMs ?? 0)) entry.usedMs = this.#replicaMs;
    if (entry.purge !== undefined) return this.#continuePurge(entry, entry.purge, shouldYield);
    const settings = searchSettings({ engine });
    const content = this.start(entry);
    if (buildRoom(engine, entry) !== 'fits') return false;
    this.#catchUp(entry, shouldYield);
    if (!isCurrent(entry)) return true;
    while (content.compact()) if (shouldYield()) return true;
    while (content.sweeper.step(nowMs, settings)) if (shouldYield()) return true;
    for (const { index } of content.stores) {
      while (index?.maintain?.() === true) if (shouldYield()) return true;
    }
    entry.usedMs ??= nowMs;
    const { idleSecondsMax = Number.POSITIVE_INFINITY } = entry.definition;
    if (nowMs - entry.usedMs > idleSecondsMax * 1000) this.#expire(entry, content);
    return false;
  }

  /** Drops an idle TEMPORARY index with its documents. A replica waits for its primary to do so. */
  #expire(entry: IndexEntry, content: SearchIndex): void {
    if (this.#engine.keyspace.expiryMode !== 'delete') return;
    if (this.mayPurge(entry)) this.purge(entry);
    else this.#drop(entry, keysOf(content));
  }

  #drop(entry: IndexEntry, keys: readonly string[]): void {
    const { feed, stats } = this.#engine;
    this.catalog.drop([entry]);
    this.deleteKeys(entry.database, keys);
    stats.dirty++;
    feed?.command(entry.database, ['FT._DROPINDEXIFX', entry.definition.name, '_FORCEKEEPDOCS']);
    feed?.unitEnds(false);
  }

  /** Returns true if the slice ended before the purge was finished. */
  #continuePurge(entry: IndexEntry, purge: Purge, shouldYield: () => boolean): boolean {
    const { deletesExpired, settings } = this.#engine.keyspace;
    // If the server has become a replica, abort the purge, because a replica must keep the keys
    // that its primary has.
    if (settings.expiry !== 'delete') discardContent(entry);
    // While writes are paused, as during a failover, the replication offset must not advance.
    if (entry.purge === undefined || !deletesExpired) return false;
    let isAnnotated = false;
    const remove = (key: string): void => {
      const annotation = { index: entry.definition.name, isStart: !purge.hasDeleted };
      if (!isAnnotated) annotatePurge(this.#engine, entry.database, annotation);
      isAnnotated = true;
      this.deleteKeys(entry.database, [key]);
      // Other indexes may contain the key too. Update them immediately, so that the time spent on
      // them counts towards this slice.
      this.settle();
    };
    let state = purge.step(remove);
    while (state === 'working' && !shouldYield()) state = purge.step(remove);
    if (state === 'working') return true;
    entry.purge = undefined;
    if (state === 'done' && purge.options.keepsIndex !== true) this.#drop(entry, []);
    this.#endPurge(purge, state === 'done' ? undefined : keyRefused);
    return false;
  }

  #endPurge(purge: Purge, error: string | undefined): void {
    this.#purges.delete(purge);
    purge.options.ended?.(error);
  }

  /** Continues the scan, and then removes expired documents. */
  #catchUp(entry: IndexEntry, shouldYield: () => boolean): void {
    const engine = this.#engine;
    const settings = searchSettings({ engine });
    const content = this.start(entry);
    const { scan } = entry;
    if (scan !== undefined) {
      for (const { index } of content.stores) {
        while (index?.prepare?.() === true) if (shouldYield()) return;
      }
      const startUs = engine.monotonicUs();
      do {
        const key = scan.step(engine.keyspace, entry);
        if (key === undefined) continue;
        const slot = content.documents.find(key);
        if (slot < 0 || content.documents.idOf(slot) <= scan.lastOldId)
          content.update(key, settings);
      } while (!scan.isDone && !shouldYield());
      entry.indexingUs += engine.monotonicUs() - startUs;
      if (!scan.isDone) return;
      this.#finish(entry);
    }
    while (content.updateExpired(settings) && !shouldYield());
  }

  #finish(entry: IndexEntry): void {
    entry.scan = undefined;
    entry.saved.clear();
    entry.resized();
    for (const { index } of entry.content!.stores) index?.built?.();
  }

  #wake(): void {
    for (const entry of this.#awaited) {
      const isPending = !isCurrent(entry) && buildRoom(this.#engine, entry) !== 'stopped';
      if (isPending && this.catalog.has(entry)) continue;
      this.#awaited.delete(entry);
      this.#engine.waits.retry('index');
    }
  }

  /** Starts a slice. Returns a function that reports whether the slice is over. */
  #slice(): () => boolean {
    const { monotonicUs } = this.#engine;
    const endUs = monotonicUs() + sliceUs;
    let steps = 0;
    return () => ++steps >= sliceStepsMax || monotonicUs() >= endUs;
  }
}

export function keysOf({ documents }: SearchIndex): string[] {
  const keys: string[] = [];
  for (const cursor = documents.all(); cursor.next() !== endId;) {
    keys.push(documents.key(documents.slotOf(cursor.id)));
  }
  return keys;
}

function isCurrent({ content, purge, scan }: IndexEntry): boolean {
  return content !== undefined && scan === undefined && purge === undefined && !content.hasExpired;
}

/**
 * True if the index has used 3/4 of its document IDs. The remaining quarter is a reserve, so that a
 * rescan can give every document a new ID.
 */
function isLowOnIds({ content }: IndexEntry): boolean {
  return content !== undefined && content.documents.lastId > endId - endId / 4;
}
