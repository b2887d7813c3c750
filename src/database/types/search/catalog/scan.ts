/**
 * A resumable scan of the keys of a database, for building an index. Like SCAN, it finds every key
 * that exists from the start of the scan to its end. Keys that change during the scan are indexed
 * when they change. For an index with a subset (subset.ts), it finds only the keys of that subset.
 */
import { latin1 } from '../../../../common/base/bytes.ts';
import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import { keyAt, keyLength } from '../../../../storage/structures/record.ts';
import type { IndexEntry } from './catalog.ts';
import { covers } from './directory.ts';

const keysPerStep = 16;

export class Scan {
  visited = 0;
  /**
   * Documents whose ID is higher than this one were indexed after the scan began, and are skipped.
   */
  readonly lastOldId: number;
  /** The SCAN cursor or, for a subset, the next slot. It is -1 after the last keys were fetched. */
  #cursor = 0;
  /**
   * The keys that `step` has yet to return. They are stored as names, because the scan can pause
   * after any key, and a reference to a key's memory may be invalid when the scan resumes.
   */
  readonly #fetched: string[] = [];

  constructor(lastOldId: number) {
    this.lastOldId = lastOldId;
  }

  get isDone(): boolean {
    return this.#cursor < 0 && this.#fetched.length === 0;
  }

  /**
   * The next key that starts with one of the index's prefixes. Undefined if this step found none.
   */
  step({ arena, databases }: Keyspace, entry: IndexEntry): string | undefined {
    if (entry.subset !== undefined) return entry.subset.pop() ?? this.#nextDocument(entry);
    if (this.#fetched.length === 0 && this.#cursor >= 0) {
      const found: number[] = [];
      // Imported keys must be in the index by the time that their slots are served.
      const db = databases[entry.database];
      this.#cursor = db.traversal.scan(this.#cursor, keysPerStep, found, 'stored') || -1;
      this.visited += found.length;
      for (const ref of found) {
        const bytes = arena.bytes(ref);
        const start = arena.base(ref) + keyAt(arena, ref);
        const end = start + keyLength(arena, ref);
        if (covers(entry, bytes, start, end)) this.#fetched.push(latin1(bytes, start, end));
      }
    }
    return this.#fetched.pop();
  }

  #nextDocument({ content }: IndexEntry): string | undefined {
    const { documents } = content!;
    const slot = this.#cursor++;
    if (slot < documents.slotsEnd)
      return documents.idOf(slot) === 0 ? undefined : documents.key(slot);
    this.#cursor = -1;
    return undefined;
  }
}
