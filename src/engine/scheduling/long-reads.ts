/**
 * Continues long reads in slices (docs/internals/scheduling.md). A handler writes the first step of
 * its reply itself, and passes the rest to `continue`. If that takes longer than a slice, the
 * client is parked and the read *holds* its keys.
 *
 * (1) A held value neither changes nor moves. A client that wants to write it waits, and anything
 *     that cannot wait finishes the read first. So a step may run in the middle of another command,
 *     and must not use shared cursors, the context or the current time.
 * (2) The reply is built apart from the client's output, however slowly the client reads. It joins
 *     that output, and its keys are tracked, before they can change.
 * (3) Waiting readers and writers continue in their order of arrival, and no read begins on a key
 *     that an earlier waiting client has named.
 * (4) The number of reads is limited. A read that finds no room discards its first step and waits.
 */

import { assert } from '../../base/assert.ts';
import { systemMemory } from '../../base/system-memory.ts';
import type { Database } from '../../keyspace/database.ts';
import type { KeyListing } from '../../keyspace/key-listing.ts';
import type { KeyspaceReaders } from '../../keyspace/readers.ts';
import type { ReplyWriter } from '../../resp/reply-writer.ts';
import { ReadCursors } from '../../values/read-cursors.ts';
import { finishBlocked } from '../blocked-commands.ts';
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import { findKeys, KeyPositions } from '../registry/key-specs.ts';
import type { Session } from '../session.ts';
import { blockingUsMin } from '../stats/blocker-log.ts';
import { isParkable } from './parking.ts';
import { type WrittenKeys, writtenKeys } from './written-keys.ts';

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
  readonly refs: ReadonlySet<number>;
}

interface Read extends Subject {
  readonly session: Session;
  readonly step: ReadStep;
  readonly listing: KeyListing<ReplyWriter> | undefined;
  /** The reply so far, which begins at `mark`. */
  output: ReplyWriter;
  mark: number;
  isStepping: boolean;
  /** The keys of the clients that wait for this read; see (3). */
  wanted: Set<number> | 'all';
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
  #turn = 0;
  /** Each client has a test of whether it can continue. */
  readonly #waiting = new Map<Session, () => boolean>();
  /** The waiting clients that have not been tested since a read ended. */
  #untested: Iterator<[Session, () => boolean]> | undefined;
  #resumed: Session | undefined;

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
    const { blocking, context, keyspace, monotonicUs, scheduler } = this.#engine;
    const { args, command, db, reply, session } = context;
    if (!this.#maySuspend(refs)) {
      while (!reply.isOverflown && !step(reply, true));
      return;
    }
    const subject = { command, db, refs: new Set(refs) };
    if (!this.#hasRoom(subject) || (this.#untested !== undefined && session !== this.#resumed)) {
      // The keys will be looked up again.
      keyspace.hits -= refs.length;
      this.#wait(session, command, true, () => {
        if (this.#hasRoom(subject)) return true;
        this.#isAwaited(refs);
        return false;
      });
      return;
    }
    const endUs = monotonicUs() + scheduler.sliceUs;
    while (scheduler.sliceElements === 0 && monotonicUs() < endUs) {
      if (step(reply, true) || session.isClosing) return;
    }
    const state = { output: reply, mark: 0, isStepping: false, wanted: new Set<number>() };
    const read: Read = { ...subject, ...state, session, step, listing };
    blocking.park(session, command, args, {
      started: (mark) => this.#suspend(read, mark),
      left: () => this.#remove(read),
      bytes: () => Math.max(0, read.output.length - read.mark - read.output.largeValueBytes),
    });
  }

  #maySuspend(refs: readonly number[]): boolean {
    const engine = this.#engine;
    const { args, command, reply, session } = engine.context;
    // Under a limit on its address space, a read must be able to fail (allocation-guard.ts).
    if (!isParkable(engine, session) || reply !== session.reply || systemMemory.isLimited)
      return false;
    // A client that was blocked must get the data that woke it, so it cannot wait for room.
    if (engine.blocking.isServingKey) return false;
    const hasPushes = session.tracking !== undefined || session.subscriptions !== undefined;
    if (!hasPushes && !engine.tracking.isTarget(session)) return true;
    // A message about a key that is not held could overtake a reply that predates the change.
    findKeys(command, args, positions);
    return refs.length > 0 && refs.length === positions.count;
  }

  #hasRoom({ command, db, refs }: Subject): boolean {
    let similar = 0;
    for (const other of this.#reads) {
      if (other.wanted === 'all' || hasAny(other.wanted, refs)) return false;
      const isSameListing = refs.size === 0 && other.command === command && other.db === db;
      if (isSameListing || hasAny(other.refs, refs)) similar++;
    }
    return similar < similarReadsMax && this.#reads.length < readsMax;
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
    if (this.#waiting.size > 0) {
      // The clients name their keys again in order, so that none waits for a later one.
      for (const other of this.#reads) other.wanted = new Set();
      this.#untested = this.#waiting.entries();
      this.#engine.scheduler.add(this.#resumeWaiting);
    }
    this.#setReads(this.#reads.filter((other) => other !== read));
  }

  #setReads(reads: readonly Read[]): void {
    const { keyspace, scheduler } = this.#engine;
    this.#reads = reads;
    keyspace.readers = reads.length > 0 ? this : undefined;
    this.#engine.gates.set('reading', reads.length > 0);
    scheduler.add(this.#work);
  }

  readonly #work = (): boolean => {
    const { gates, scheduler } = this.#engine;
    if (this.#reads.length === 0) return false;
    this.#turn = (this.#turn + 1) % this.#reads.length;
    this.#advance(this.#reads[this.#turn], scheduler.isCommandOver, gates.busy === undefined);
    return this.#reads.length > 0;
  };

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

  #complete({ command, mark, output, session }: Read): void {
    const engine = this.#engine;
    const { commandTiming, context, logs } = engine;
    const replyBytes = output.length - mark;
    session.reply.rejoin(output);
    const request = engine.blocking.unpark(session).command;
    context.args.during(request, () => {
      if (session.tracking !== undefined) engine.tracking.ran(session, command, context.args, true);
      if (replyBytes >= logs.replyBytes) logs.replied(session, command, replyBytes);
      if (commandTiming.isCollecting) commandTiming.collect(command, session.blockedUs, replyBytes);
    });
    finishBlocked(engine, session, request);
  }

  #finish(read: Read): void {
    const { keyspace, logs, monotonicUs } = this.#engine;
    const request = read.session.blocked?.command;
    if (request === undefined || !this.#reads.includes(read)) return;
    const startUs = monotonicUs();
    this.forced++;
    this.#advance(read, () => false, false);
    const us = monotonicUs() - startUs;
    const atMs = keyspace.nowMs + Math.floor(us / 1000);
    if (us >= blockingUsMin) logs.blockers.add(read.session, read.command, request, { us, atMs });
  }

  // Writers.

  /** Parks the request that is in the context, and returns true, if it names a held key. */
  postponesWriter(session: Session, command: Command): boolean {
    if (!this.#isAwaited(this.#keysOf(session, command))) return false;
    this.#wait(session, command, false, () => {
      const request = session.blocked?.command;
      assert(request !== undefined, 'long reads: a waiting writer is parked');
      return !this.#isAwaited(writtenKeys(this.#engine, session, request));
    });
    return true;
  }

  /** Called just before a write command runs, whatever its origin. */
  beforeWrite(session: Session, command: Command): void {
    const keys = this.#keysOf(session, command);
    if (keys !== 'all') for (const ref of keys) this.changing(ref);
  }

  #keysOf(session: Session, command: Command): WrittenKeys {
    const { bounds, bytes, count } = this.#engine.context.args;
    return writtenKeys(this.#engine, session, { command, bytes, bounds, count });
  }

  /** Returns true if one of these keys is held, and then applies (3). */
  #isAwaited(keys: WrittenKeys): boolean {
    let waits = false;
    for (const read of this.#reads) {
      if (keys === 'all') read.wanted = keys;
      else if (!hasAny(read.refs, keys)) continue;
      else if (read.wanted !== 'all') for (const ref of keys) read.wanted.add(ref);
      waits = true;
    }
    return waits;
  }

  #wait(session: Session, command: Command, hasStarted: boolean, isReady: () => boolean): void {
    const { blocking, context } = this.#engine;
    this.#waiting.set(session, isReady);
    blocking.park(session, command, context.args, {
      started: hasStarted ? (mark) => session.reply.rewind(mark) : undefined,
      left: () => this.#waiting.delete(session),
    });
  }

  readonly #resumeWaiting = (): boolean => {
    const { scheduler, turns } = this.#engine;
    for (let next = this.#untested?.next(); next?.done === false; next = this.#untested?.next()) {
      const [session, isReady] = next.value;
      if (!isReady()) continue;
      this.#resumed = session;
      turns.resume(session);
      this.#resumed = undefined;
      // A writer's whole pipeline runs before the next read takes the key.
      scheduler.resumeClients();
      if (scheduler.isCommandOver()) return true;
    }
    this.#untested = undefined;
    return false;
  };

  // The keyspace.

  holds(ref: number): boolean {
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

function hasAny(set: ReadonlySet<number>, refs: Iterable<number>): boolean {
  for (const ref of refs) if (set.has(ref)) return true;
  return false;
}
