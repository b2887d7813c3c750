/**
 * Active defragmentation. Small blocks (single allocations) are stored in slabs, which keep their
 * pages while any of their blocks is in use. A cycle frees such pages:
 *
 *   choose slabs ──▶ walk the keyspace and move their blocks out ──▶ return free pages
 *
 * The cycle is written as a generator. Each call of `step` resumes it, and commands run between the
 * steps (`memory/relocator.ts`).
 *
 * (1) A step does a bounded amount of work, whatever the size of a value.
 * (2) Blocks are moved with the arena's copy-on-write methods, so a snapshot does not see the
 *     moves.
 */

import type { Arena } from '../memory/arena.ts';
import { beginEvacuation } from '../memory/evacuation.ts';
import type { PageUse } from '../memory/paged-chunks.ts';
import { bytesPerWork, Relocator, type Walk } from '../memory/relocator.ts';
import { relocateTable } from '../structures/relocation.ts';
import type { Tables } from '../structures/table.ts';
import { ValueRelocation } from '../values/relocation.ts';
import { expires, kindWord } from '../values/value.ts';
import type { Values } from '../values/values.ts';
import type { Database } from './database.ts';
import type { KeyspaceReaders } from './readers.ts';

/**
 * The maximum number of blocks that a step visits. A step of this size takes about 20 µs, or 100 µs
 * with page faults.
 */
const stepWorkMax = 128;
/** Selects the type and encoding bits from the `kindWord` field of a key's record. */
const kindMask = 0xff;

interface DefragmenterHost {
  readonly arena: Arena;
  readonly tables: Tables;
  readonly values: Values;
  readonly readers: KeyspaceReaders | undefined;
  readonly databases: readonly Database[];
}

/** A key whose value takes several steps to defragment. */
interface LargeKey {
  readonly hash: number;
  readonly ref: number;
}

/** Decides whether a chunk's free pages go back to the operating system. */
type ReturnsPages = (use: PageUse) => boolean;

export class Defragmenter {
  /** The number of keys that had a block moved, and the number left unchanged. */
  keyHits = 0;
  keyMisses = 0;
  readonly mover: Relocator;
  readonly #host: DefragmenterHost;
  #cycle: Walk | undefined;
  /** The estimated work of the current walk, or 0 if there is none, and the work done so far. */
  #walkWork = 0;
  #doneWork = 0;

  constructor(host: DefragmenterHost) {
    this.#host = host;
    this.mover = new Relocator(host.arena);
  }

  get isRunning(): boolean {
    return this.#cycle !== undefined;
  }

  /** The estimated share of the walk that is done, which can exceed 1. It is 0 outside the walk. */
  get progress(): number {
    return this.#walkWork === 0 ? 0 : this.#doneWork / this.#walkWork;
  }

  /** Starts a cycle, which skips the walk if that would free less than `freedBytesMin`. */
  start(freedBytesMin: number, returnsPages: ReturnsPages = () => true): void {
    this.#cycle ??= this.#run(freedBytesMin, returnsPages);
  }

  /** Continues the cycle for at most `work` blocks. Returns false once the cycle has ended. */
  step(work: number): boolean {
    const budget = Math.min(work, stepWorkMax);
    this.mover.workLeft = budget;
    if (this.#cycle?.next().done === true) this.#cycle = undefined;
    this.#doneWork += budget - this.mover.workLeft;
    return this.isRunning;
  }

  stop(): void {
    this.#cycle = undefined;
    this.#walkWork = 0;
    this.#host.arena.compaction.endEvacuations();
  }

  resetStats(): void {
    this.keyHits = 0;
    this.keyMisses = 0;
    this.mover.hits = 0;
    this.mover.misses = 0;
  }

  *#run(freedBytesMin: number, returnsPages: ReturnsPages): Walk {
    const { arena, databases, values } = this.#host;
    const { compaction } = arena;
    const { blocks, freedBytes, movedBytes } = yield* beginEvacuation(arena, freedBytesMin);
    if (freedBytes > 0) {
      this.#walkWork = blocks + movedBytes / bytesPerWork;
      this.#doneWork = 0;
      const relocation = new ValueRelocation(this.mover, values);
      for (const db of databases) yield* this.#database(db, relocation);
      this.#walkWork = 0;
      compaction.endEvacuations();
    }
    const takenBytes = arena.memory.map((_, chunk) => compaction.paged.pageUse(chunk).takenBytes);
    for (const chunk of [...takenBytes.keys()].sort((a, b) => takenBytes[a] - takenBytes[b])) {
      const use = compaction.paged.pageUse(chunk);
      if (use.idleBytes > 0 && returnsPages(use)) yield* this.#returnPages(chunk);
    }
  }

  *#database(db: Database, relocation: ValueRelocation): Walk {
    const { mover } = this;
    const large: LargeKey[] = [];
    const keys = relocateTable(
      mover,
      () => db.roots.keysRoot,
      (record, hash) => {
        if (this.#host.readers?.locks(record)) return record;
        const { hits } = mover;
        const ref = this.#moveRecord(db, hash, record);
        if (relocation.moveSmall(ref)) this.#count(hits);
        else large.push({ hash, ref });
        return ref;
      },
    );
    for (let isDone = false; !isDone;) {
      isDone = keys.next().done === true;
      yield;
      for (const key of large.splice(0)) yield* this.#largeValue(db, key, relocation);
    }
    yield* relocateTable(mover, () => db.roots.expiringRoot);
    yield* relocateTable(mover, () => db.cache?.root ?? 0);
    yield* db.indexes.fields.relocate(mover);
    yield* db.indexes.slots?.relocate(mover) ?? [];
  }

  /** Moves the record of a key and updates the indexes. The caller updates the table of keys. */
  #moveRecord(db: Database, hash: number, ref: number): number {
    const { arena, tables } = this.#host;
    const moved = this.mover.copy(ref);
    if (moved === ref) return ref;
    const { fields, slots } = db.indexes;
    if (expires(arena, ref)) tables.replace(db.roots.expiringRoot, hash, ref, moved);
    slots?.replace(hash, ref, moved);
    db.cache?.replace(hash, ref, moved);
    fields.replace(ref, moved);
    arena.free(ref);
    return moved;
  }

  /**
   * Returns `ref` if it is still in the database, or else any record with this hash. Returns 0 if
   * there is none, or if a long read is using it.
   */
  #find(db: Database, hash: number, ref: number): number {
    const { readers, tables } = this.#host;
    const found = db.traversal.holds('all', hash, ref)
      ? ref
      : tables.candidate(db.roots.keysRoot, hash);
    return readers?.locks(found) ? 0 : found;
  }

  *#largeValue(db: Database, key: LargeKey, relocation: ValueRelocation): Walk {
    const { arena, hits } = this.mover;
    let ref = this.#find(db, key.hash, key.ref);
    if (ref === 0 || relocation.moveSmall(ref)) return;
    const kind = arena.i32(ref, kindWord) & kindMask;
    for (const _ of relocation.walk(() => ref)) {
      yield;
      ref = this.#find(db, key.hash, ref);
      if (ref === 0 || (arena.i32(ref, kindWord) & kindMask) !== kind) break;
    }
    this.#count(hits);
    if (this.mover.isSpent) yield;
  }

  #count(hitsBefore: number): void {
    if (this.mover.hits > hitsBefore) this.keyHits++;
    else this.keyMisses++;
  }

  *#returnPages(chunk: number): Walk {
    const { arena } = this.#host;
    const { renewals } = arena.compaction.paged;
    // The arena may already be copying another chunk to new memory (memory/renewals.ts).
    yield* this.#finishRenewal();
    renewals.begin(chunk);
    yield;
    yield* this.#finishRenewal();
  }

  *#finishRenewal(): Walk {
    const { arena } = this.#host;
    while (arena.compaction.paged.renewals.isActive) {
      arena.decaySlice(() => true);
      yield;
    }
  }
}
