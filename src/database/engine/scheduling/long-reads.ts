/**
 * Continues long reads in slices (docs/internals/scheduling.md). A handler writes the first step of
 * its reply itself, and passes the rest to `continue`. If that takes longer than a slice, the read
 * becomes a job of the run queue and *locks* its keys.
 *
 * (1) A locked value neither changes nor moves. A client that wants to write it waits, and anything
 *     that cannot wait finishes the read first. So a step may run in the middle of another command,
 *     and must not use shared cursors, the context or the current time.
 * (2) The reply is built apart from the client's output, however slowly the client reads. It joins
 *     that output, and its keys are tracked, before they can change.
 * (3) The waiting writers of a key continue in their order of arrival, and before any later read.
 *     They also overtake waiting reads, and those run in rotation, until that makes the run queue
 *     uneven.
 * (4) The number of reads is limited. A read that finds no room discards its first step and waits.
 */

import { assert } from '../../../common/base/assert.ts';
import { systemMemory } from '../../../common/base/system-memory.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Database } from '../../../storage/keyspace/database.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import type { KeyListing } from '../../../storage/keyspace/key-listing.ts';
import type { KeyspaceReaders } from '../../../storage/keyspace/readers.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';
import { ReadCursors } from '../../../storage/values/read-cursors.ts';
import { finishBlocked } from '../blocked-commands.ts';
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import { findKeys, KeyPositions } from '../registry/key-specs.ts';
import type { Session } from '../session.ts';
import { blockingUsMin } from '../stats/blocker-log.ts';
import type { Wait, WaitOptions } from '../waiting/wait.ts';
import { dependsOnArrival, mayDefer } from './deferrable.ts';
import { KeyQueues } from './key-queues.ts';
import type { Job } from './run-queue.ts';
import { findsNoData, keysOfRequest, type WrittenKeys, writtenKeys } from './written-keys.ts';

/** A step ends after this many elements, or when it has written `stepBytes`. */
const elementsPerStep = 512;
export const stepBytes = 256 * 1024;

const readsMax = 16;
/** Of one key, or of one database by KEYS or by SCAN. This bounds the cost of finishing first. */
const similarReadsMax = 2;

/** Writes more of the reply, and returns true at its end. `mayDelete` allows lazy expiry. */
export type ReadStep = (reply: ReplyWriter, mayDelete: boolean) => boolean;

interface Subject {
  readonly command: Command;
  readonly db: Database;
  /** The hashes of the keys, for the queues of (3). */
  readonly keys: ReadonlySet<number>;
}

interface Read extends Subject {
  readonly refs: ReadonlySet<number>;
  readonly wait: Wait;
  readonly session: Session;
  readonly step: ReadStep;
  readonly listing: KeyListing<ReplyWriter> | undefined;
  /** The reply so far, which begins at `mark`. */
  output: ReplyWriter;
  mark: number;
  isStepping: boolean;
}

interface LockWait extends WaitOptions {
  readonly queues: Pick<KeyQueues<never, Job>, 'add' | 'remove'>;
  readonly keys: WrittenKeys;
  readonly blocker: (own: Job) => Job | undefined;
}

const positions = new KeyPositions();

export class LongReads implements KeyspaceReaders {
  /** The cursors for the running handler. A read that is suspended keeps them. */
  cursors: ReadCursors;
  stepElements = elementsPerStep;
  /** The number of reads that were suspended, and how many of them had to be finished first. */
  suspended = 0;
  forced = 0;
  readonly #engine: Engine;
  /** Replaced on each change, because a read can end during an iteration. */
  #reads: readonly Read[] = [];
  readonly #writers = new KeyQueues<'ticket', Job>('ticket');
  readonly #readers = new KeyQueues<'sequence', Job>('sequence');

  constructor(engine: Engine) {
    this.#engine = engine;
    this.cursors = new ReadCursors(engine.keyspace);
    engine.config.watch(['scheduler-slice-elements'], () => {
      this.stepElements = engine.config.integer('scheduler-slice-elements') || elementsPerStep;
    });
  }

  get count(): number {
    return this.#reads.length;
  }

  // Readers.

  /** Ends a handler. `refs` are the keys that the steps read. */
  continue(refs: readonly number[], step: ReadStep, listing?: KeyListing<ReplyWriter>): void {
    const engine = this.#engine;
    const { context, monotonicUs, runQueue, scheduler, waits } = engine;
    const { command, reply, session } = context;
    const subject = this.#maySuspend(refs) ? this.#subjectOf(refs) : undefined;
    const hasRoom = subject !== undefined && this.#hasRoom(session, subject);
    if (subject === undefined || (!hasRoom && dependsOnArrival(engine, command))) {
      while (!reply.isOverflown && !step(reply, true));
      return;
    }
    if (!hasRoom) {
      this.#waitForRoom(session, subject);
      return;
    }
    const endUs = monotonicUs() + scheduler.sliceUs;
    while (scheduler.sliceElements === 0 && monotonicUs() < endUs) {
      if (step(reply, true) || session.isClosing) return;
    }
    const wait = waits.begin(session, command, 'reply', {
      work: {
        run: () => this.#advance(read, runQueue.isStepOver, engine.gates.busy === undefined),
      },
      returned: (mark) => this.#suspend(read, mark),
      finish: () => this.#finish(read),
      left: () => this.#remove(read),
      replyBytes: () => Math.max(0, read.output.length - read.mark - read.output.largeValueBytes),
    });
    const state = { output: reply, mark: 0, isStepping: false };
    const read: Read = { ...subject, ...state, refs: new Set(refs), wait, session, step, listing };
  }

  #maySuspend(refs: readonly number[]): boolean {
    const engine = this.#engine;
    const { args, command, reply, session } = engine.context;
    // Under a limit on its address space, a read must be able to fail (allocation-guard.ts).
    if (reply !== session.reply || systemMemory.isLimited) return false;
    if (!mayDefer(engine, session, command)) return false;
    const hasPushes = session.tracking !== undefined || session.subscriptions !== undefined;
    if (!hasPushes && !engine.tracking.isTarget(session)) return true;
    // A message about a key that is not locked could overtake a reply that predates the change.
    findKeys(command, args, positions);
    return refs.length > 0 && refs.length === positions.count;
  }

  #subjectOf(refs: readonly number[]): Subject {
    const { command, db, keyspace } = this.#engine.context;
    const { arena } = keyspace;
    const keys = refs.map((ref) => {
      const start = arena.base(ref) + keyAt(arena, ref);
      return this.#hashOf(db, arena.bytes(ref), start, start + keyLength(arena, ref));
    });
    return { command, db, keys: new Set(keys) };
  }

  #hashOf(db: Database, bytes: Uint8Array, start: number, end: number): number {
    return this.#engine.keyspace.hasher.hash(bytes, start, end) ^ db.index;
  }

  #hasRoom(session: Session, subject: Subject): boolean {
    const { runQueue, waits } = this.#engine;
    // New reads could otherwise keep locking the keys of the oldest client's pipeline.
    if (runQueue.isUneven && !runQueue.serves(session)) return false;
    const sequence = waits.resuming?.job?.sequence ?? Number.POSITIVE_INFINITY;
    const place = { sequence, ticket: waits.arrivals.ticketOf(session) };
    return this.#blockerOfReader(place, subject) === undefined;
  }

  #blockerOfReader(
    { sequence, ticket }: Pick<Job, 'sequence' | 'ticket'>,
    { command, db, keys }: Subject,
  ): Job | undefined {
    const named = [...keys];
    const earlier = this.#engine.runQueue.isUneven
      ? this.#writers.before(ticket, named)
      : (this.#writers.before(Number.POSITIVE_INFINITY, named) ??
        this.#readers.before(sequence, named));
    if (earlier !== undefined) return earlier;
    const similar = this.#reads.filter((other) =>
      keys.size === 0 ? other.command === command && other.db === db : hasAny(other.keys, keys),
    );
    if (similar.length >= similarReadsMax) return oldestOf(similar);
    return this.#reads.length >= readsMax ? oldestOf(this.#reads) : undefined;
  }

  #waitForRoom(session: Session, subject: Subject): void {
    const engine = this.#engine;
    this.#wait(session, subject.command, {
      queues: this.#readers,
      keys: [...subject.keys],
      blocker: (job) => this.#blockerOfReader(job, subject),
      returned: (mark) => session.reply.rewind(mark),
      // The handler's first run has counted its lookups, and published the misses.
      finish(resume) {
        const { keyspace, notifyFlags } = engine;
        const { hits, misses } = keyspace;
        engine.notifyFlags &= ~eventClasses.keyMiss;
        resume();
        engine.notifyFlags = notifyFlags;
        keyspace.hits = hits;
        keyspace.misses = misses;
      },
    });
  }

  #wait(session: Session, command: Command, { blocker, keys, queues, ...options }: LockWait): void {
    const wait: Wait = this.#engine.waits.begin(session, command, 'lock', {
      ...options,
      work: { blocker: () => blocker(wait.job as Job) },
      left: () => {
        queues.remove(wait.job as Job, keys);
        this.#updateGate();
      },
    });
    queues.add(wait.job as Job, keys);
    this.#updateGate();
  }

  #suspend(read: Read, mark: number): void {
    read.output = read.session.reply.splitOff(mark);
    read.mark = mark;
    this.cursors = new ReadCursors(this.#engine.keyspace);
    this.suspended++;
    this.#setReads([...this.#reads, read]);
  }

  #remove(read: Read): void {
    if (!read.isStepping) read.output.reset();
    this.#setReads(this.#reads.filter((other) => other !== read));
    // A reader that waits for room follows one of the reads, but any of them makes room.
    for (const { wait } of this.#reads) this.#engine.runQueue.wakeFollowers(wait.job as Job);
  }

  #setReads(reads: readonly Read[]): void {
    this.#reads = reads;
    this.#engine.keyspace.readers = reads.length > 0 ? this : undefined;
    this.#updateGate();
  }

  #updateGate(): void {
    this.#engine.gates.set('lock', this.#reads.length > 0 || !this.#writers.isEmpty);
  }

  #advance(read: Read, isOver: () => boolean, mayDelete: boolean): void {
    const { monotonicUs } = this.#engine;
    const { output, session } = read;
    const startUs = monotonicUs();
    let isDone = false;
    this.#write(read, () => {
      do isDone = read.step(output, mayDelete);
      while (!isDone && !output.isOverflown && !isOver());
    });
    if (!this.#reads.includes(read)) return;
    session.blockedUs += monotonicUs() - startUs;
    if (isDone) this.#complete(read);
    // The client's memory is counted again.
    else session.carrier.wake();
  }

  /** Writing can close the client at its output buffer limit, which removes the read. */
  #write(read: Read, write: () => void): void {
    assert(!read.isStepping, 'long reads: steps are not nested');
    read.isStepping = true;
    write();
    read.isStepping = false;
    if (!this.#reads.includes(read)) read.output.reset();
  }

  #complete({ command, mark, output, session, wait }: Read): void {
    const engine = this.#engine;
    const { commandTiming, context, logs } = engine;
    const replyBytes = output.length - mark;
    session.reply.rejoin(output);
    const request = wait.command;
    engine.waits.end(session);
    context.args.during(request, () => {
      if (session.tracking !== undefined) engine.tracking.ran(session, command, context.args, true);
      if (replyBytes >= logs.replyBytes) logs.replied(session, command, replyBytes);
      if (commandTiming.isCollecting) commandTiming.collect(command, session.blockedUs, replyBytes);
    });
    finishBlocked(engine, session, request);
  }

  #finish(read: Read): void {
    const { keyspace, logs, monotonicUs } = this.#engine;
    const request = read.wait.command;
    if (!this.#reads.includes(read)) return;
    const startUs = monotonicUs();
    this.forced++;
    this.#advance(read, () => false, false);
    const us = monotonicUs() - startUs;
    const atMs = keyspace.nowMs + Math.floor(us / 1000);
    if (us >= blockingUsMin) logs.blockers.add(read.session, read.command, request, { us, atMs });
  }

  // Writers.

  /**
   * Makes the request in the context wait, and returns true, if it names a key that is locked or
   * that an earlier writer waits for.
   */
  delaysWriter(session: Session, command: Command): boolean {
    const { context, keyspace, waits } = this.#engine;
    const db = keyspace.databases[session.database];
    const keys = writtenKeys(session, command, context.args, (bytes, start, end) =>
      this.#hashOf(db, bytes, start, end),
    );
    if (keys !== 'all' && keys.length === 0) return false;
    const isLocked = this.#reads.some((read) => keys === 'all' || hasAny(read.keys, keys));
    if (!isLocked && this.#writers.before(waits.arrivals.ticketOf(session), keys) === undefined)
      return false;
    const blocker = (job: Job): Job | undefined => this.#blockerOfWriter(job.ticket, keys);
    this.#wait(session, command, { queues: this.#writers, keys, blocker });
    return true;
  }

  #blockerOfWriter(ticket: number, keys: WrittenKeys): Job | undefined {
    return (
      this.#writers.before(ticket, keys) ??
      oldestOf(this.#reads.filter((read) => keys === 'all' || hasAny(read.keys, keys)))
    );
  }

  /** Called just before a write command runs, whatever its origin. */
  beforeWrite(session: Session, command: Command): void {
    if (findsNoData(this.#engine, session, command)) return;
    const { args, db } = this.#engine.context;
    const keys = keysOfRequest(command, args, (bytes, start, end) => db.find(bytes, start, end));
    if (keys !== 'all') for (const ref of keys) this.changing(ref);
  }

  // The keyspace.

  locks(ref: number): boolean {
    return this.#reads.some(({ refs }) => refs.has(ref));
  }

  changing(ref: number): void {
    for (const read of this.#reads) if (read.refs.has(ref)) this.#finish(read);
  }

  adding(db: Database, hash: number, ref: number): void {
    this.#inform(db, (listing) => listing.adding(hash, ref));
  }

  removing(db: Database, hash: number, ref: number): void {
    this.changing(ref);
    this.#inform(db, (listing, output) => listing.removing(output, hash, ref));
  }

  retiming(db: Database, ref: number, atMs: number): void {
    this.changing(ref);
    this.#inform(db, (listing, output) => listing.retiming(output, ref, atMs));
  }

  replacing(db: Database): void {
    for (const read of this.#reads) if (read.db === db) this.#finish(read);
  }

  #inform(
    db: Database,
    call: (listing: KeyListing<ReplyWriter>, output: ReplyWriter) => void,
  ): void {
    for (const read of this.#reads) {
      const { listing, output } = read;
      if (listing === undefined || read.db !== db || read.isStepping) continue;
      this.#write(read, () => call(listing, output));
      if (listing.isFull) this.#finish(read);
    }
  }
}

function oldestOf(reads: readonly Read[]): Job | undefined {
  return [...reads].sort((one, other) => one.wait.ticket - other.wait.ticket).at(0)?.wait.job;
}

function hasAny(set: ReadonlySet<number>, refs: Iterable<number>): boolean {
  for (const ref of refs) if (set.has(ref)) return true;
  return false;
}
