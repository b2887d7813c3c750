/**
 * Active defragmentation. The data is stored in blocks (single allocations) within chunks (large
 * regions obtained from the operating system). Memory can be released only in whole chunks, so a
 * defragmentation cycle empties chunks. One pass of a cycle works as follows:
 *
 *   choose sparse chunks ──▶ walk the keyspace and move their blocks out ──▶ return free pages
 *
 * The cycle makes passes until every sparse chunk has been processed. The cycle is written as a
 * generator. Each call of `step` resumes it, and commands run between the steps
 * (`memory/relocator.ts`).
 *
 * (1) A step does a bounded amount of work, whatever the size of a value.
 * (2) Blocks are moved with the arena's copy-on-write methods, so a snapshot does not see the
 *     moves.
 * (3) A pass moves only a bounded share of the data, because the moved data occupies memory twice
 *     until the pass ends.
 */
import type { Arena } from '../memory/arena.ts';
import { Relocator, type Walk } from '../memory/relocator.ts';
import { relocateTable } from '../structures/relocation.ts';
import type { Tables } from '../structures/table.ts';
import { ValueRelocation } from '../values/relocation.ts';
import { expires, kindWord } from '../values/value.ts';
import type { Values } from '../values/values.ts';
import type { Database } from './database.ts';

/**
 * A chunk is worth a walk through the keyspace only if it has at least this many bytes of holes,
 * which are freed blocks that still occupy memory.
 */
const holeBytesMin = 64 * 1024;
/** A pass moves at most this share of the data, or `passBytesMin` if that is more. */
const passShareMax = 1 / 8;
const passBytesMin = 64 * 1024 * 1024;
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
  readonly databases: readonly Database[];
}

/** A key whose value takes several steps to defragment. */
interface LargeKey {
  readonly hash: number;
  readonly ref: number;
}

export class Defragmenter {
  /** The number of keys that had a block moved, and the number left unchanged. */
  keyHits = 0;
  keyMisses = 0;
  readonly mover: Relocator;
  readonly #host: DefragmenterHost;
  #cycle: Walk | undefined;

  constructor(host: DefragmenterHost) {
    this.#host = host;
    this.mover = new Relocator(host.arena);
  }

  get isRunning(): boolean {
    return this.#cycle !== undefined;
  }

  /** Starts a cycle for the chunks whose ratio of holes to data is at least `holeShareMin`. */
  start(holeShareMin: number): void {
    this.#cycle ??= this.#run(holeShareMin);
  }

  /** Continues the cycle for at most `work` blocks. Returns false once the cycle has ended. */
  step(work: number): boolean {
    this.mover.workLeft = Math.min(work, stepWorkMax);
    if (this.#cycle?.next().done === true) this.#cycle = undefined;
    return this.isRunning;
  }

  stop(): void {
    this.#cycle = undefined;
    this.#host.arena.compaction.endEvacuations();
  }

  resetStats(): void {
    this.keyHits = 0;
    this.keyMisses = 0;
    this.mover.hits = 0;
    this.mover.misses = 0;
  }

  *#run(holeShareMin: number): Walk {
    const { arena, databases, values } = this.#host;
    const relocation = new ValueRelocation(this.mover, values);
    const done = new Set<number>();
    for (;;) {
      const chunks = yield* this.#choose(holeShareMin, done);
      if (chunks.length === 0) break;
      for (const chunk of chunks) {
        done.add(chunk);
        arena.compaction.setEvacuating(chunk, true);
        yield;
      }
      for (const db of databases) yield* this.#database(db, relocation);
      for (const chunk of chunks) {
        yield* this.#returnPages(chunk);
        arena.compaction.setEvacuating(chunk, false);
        yield;
      }
    }
    for (let chunk = 0; chunk < arena.memory.length; chunk++) yield* this.#returnPages(chunk);
  }

  /** Returns the sparsest chunks that have not been processed yet. */
  *#choose(holeShareMin: number, done: ReadonlySet<number>): Generator<void, number[]> {
    const { arena } = this.#host;
    const sparse: { chunk: number; usedBytes: number; density: number }[] = [];
    for (let chunk = 0; chunk < arena.memory.length; chunk++) {
      if (done.has(chunk)) continue;
      const { holeBytes, usedBytes } = arena.compaction.slabUse(chunk);
      if (holeBytes >= Math.max(holeBytesMin, usedBytes * holeShareMin)) {
        sparse.push({ chunk, usedBytes, density: usedBytes / holeBytes });
      }
      yield;
    }
    const chosen: number[] = [];
    let bytesLeft = Math.max(passBytesMin, arena.usedBytes * passShareMax);
    for (const { chunk, usedBytes } of sparse.sort((a, b) => a.density - b.density)) {
      if (usedBytes > bytesLeft) break;
      bytesLeft -= usedBytes;
      chosen.push(chunk);
    }
    return chosen;
  }

  *#database(db: Database, relocation: ValueRelocation): Walk {
    const { mover } = this;
    const large: LargeKey[] = [];
    const keys = relocateTable(
      mover,
      () => db.roots.keysRoot,
      (record, hash) => {
        const { hits } = mover;
        const ref = this.#moveRecord(db, hash, record);
        if (relocation.moveSmall(ref)) this.#count(hits);
        else large.push({ hash, ref });
        return ref;
      },
    );
    for (let isDone = false; !isDone; ) {
      isDone = keys.next().done === true;
      yield;
      for (const key of large.splice(0)) yield* this.#largeValue(db, key, relocation);
    }
    yield* relocateTable(mover, () => db.roots.expiringRoot);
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
    fields.replace(ref, moved);
    arena.free(ref);
    return moved;
  }

  /** Returns `ref` if it is still in the database, or else any record with this hash, or 0. */
  #find(db: Database, hash: number, ref: number): number {
    return db.holds(false, hash, ref) ? ref : this.#host.tables.candidate(db.roots.keysRoot, hash);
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
    const { renewals } = arena.compaction;
    // The arena may already be copying another chunk to new memory (memory/renewals.ts).
    yield* this.#finishRenewal();
    renewals.begin(chunk);
    yield;
    yield* this.#finishRenewal();
  }

  *#finishRenewal(): Walk {
    const { arena } = this.#host;
    while (arena.compaction.renewals.isActive) {
      arena.decaySlice(() => true);
      yield;
    }
  }
}
