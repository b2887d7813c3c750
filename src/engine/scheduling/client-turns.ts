/**
 * Makes clients with expensive commands take turns, so that cheap commands run in between.
 *
 * Commands run in their order of arrival until they have used a slice within one iteration of the
 * event loop. After that, a command is parked (parking.ts) if its client has used a slice, or if it
 * is *costly*: its latest call took a quarter of one. Constant-time commands are never parked here.
 *
 * (1) The parked client that has used the least time runs first (start-time fair queueing). A cheap
 *     call of a costly command therefore waits only briefly, and no client starves.
 * (2) Parked requests take memory that Redis would have freed. Beyond a limit, they run at once.
 */

import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import { executeAgain } from '../execute.ts';
import type { Session } from '../session.ts';
import { blockingUsMin } from '../stats/blocker-log.ts';
import { takesTurns } from './parking.ts';

/** Counting shorter commands would cost more than it gains. */
const countedUsMin = 20;
/** See (2). */
const parkedBytesMax = 8 * 1024 * 1024;
const uncompiled = { callsMax: 2000, usMax: 8000, meanUsMax: 250 };
const costlyShare = 1 / 4;

export class ClientTurns {
  /** Commands that take this long must be passed to `used`. */
  countedUs = countedUsMin;
  /** The number of commands that have been parked. */
  postponed = 0;
  readonly #engine: Engine;
  /** Sorted by `Session.usedUs`. The last client is next. */
  readonly #queue: Session[] = [];
  readonly #costly = new Set<Command>();
  /** The time used in this iteration of the event loop, by costly commands and by each client. */
  #costlyUs = 0;
  #iteration = 0;
  #parkedBytes = 0;
  /** The `usedUs` of a client that has always had its fair share. */
  #virtualUs = 0.5;
  /** The client whose parked command is running, and the client whose later commands are. */
  #admitted: Session | undefined;
  #continuing: Session | undefined;

  constructor(engine: Engine) {
    this.#engine = engine;
    engine.config.watch(['scheduler-slice-elements'], () => {
      this.countedUs = engine.config.integer('scheduler-slice-elements') > 0 ? 0 : countedUsMin;
    });
  }

  /** Charges the client for a command that was not nested. */
  used(session: Session, command: Command, durationUs: number): void {
    const { context, gates, logs, scheduler } = this.#engine;
    if (durationUs >= blockingUsMin) {
      logs.blockers.add(session, command, context.args, { us: durationUs, atMs: context.nowMs });
    }
    const { sliceElements, sliceUs } = scheduler;
    if (sliceUs === 0 || !takesTurns(command)) return;
    if (sliceElements === 0 && this.#isUncompiled(command, durationUs)) return;
    const us = sliceElements > 0 ? sliceUs : durationUs;
    session.recentUs = this.#recentUs(session) + us;
    // Earlier use is forgotten, or a client that has been busy for a day would wait for a day.
    session.usedUs = this.#virtualUs + session.recentUs;
    session.recentIteration = this.#iteration;
    // Otherwise new connections, which have used nothing, could go first forever.
    if (this.#queue.length > 0) this.#virtualUs += us / (this.#queue.length + 1);
    if (us >= costlyShare * sliceUs) {
      this.#costly.add(command);
      this.#costlyUs += us;
    }
    if (this.#costlyUs >= sliceUs || session.recentUs >= sliceUs) gates.set('turn', true);
  }

  /**
   * Returns true if a cheap command has probably taken this long because V8 has not compiled it
   * yet. All clients of a new server would otherwise be parked, which only adds to its work.
   */
  #isUncompiled({ id }: Command, durationUs: number): boolean {
    const { calls, usec } = this.#engine.stats.commands;
    if (calls[id] > uncompiled.callsMax || durationUs > uncompiled.usMax) return false;
    return usec[id] + durationUs < uncompiled.usMax + uncompiled.meanUsMax * calls[id];
  }

  #recentUs({ recentIteration, recentUs }: Session): number {
    return recentIteration === this.#iteration ? recentUs : 0;
  }

  /** Called at the end of each iteration of the event loop. */
  iterationEnded(): void {
    this.#iteration = (this.#iteration + 1) & 0x3fff_ffff;
    this.#costlyUs = 0;
    if (this.#queue.length > 0) return;
    this.#engine.gates.set('turn', false);
    if (this.#costly.size > 0) this.#costly.clear();
  }

  /** Returns true if the command has to wait for its client's turn. */
  mustWait(session: Session, command: Command): boolean {
    const { scheduler } = this.#engine;
    if (session === this.#admitted) return false;
    if (this.#parkedBytes + session.carrier.queryBytes > parkedBytesMax) return false;
    if (session === this.#continuing) return scheduler.isCommandOver();
    return this.#costly.has(command) || this.#recentUs(session) >= scheduler.sliceUs;
  }

  /** Parks the request that is in the context until its client's turn. */
  postpone(session: Session, command: Command): void {
    const { blocking, context, scheduler } = this.#engine;
    const queue = this.#queue;
    session.usedUs = Math.max(session.usedUs, this.#virtualUs);
    let at = 0;
    for (let end = queue.length; at < end; ) {
      const middle = (at + end) >>> 1;
      if (queue[middle].usedUs > session.usedUs) at = middle + 1;
      else end = middle;
    }
    queue.splice(at, 0, session);
    const bytes = session.carrier.queryBytes;
    this.#parkedBytes += bytes;
    blocking.park(session, command, context.args, {
      left: () => {
        queue.splice(queue.lastIndexOf(session), 1);
        this.#parkedBytes -= bytes;
      },
    });
    this.postponed++;
    scheduler.add(this.#serve);
  }

  /** Runs the command of a parked client from its start, whatever the client was waiting for. */
  resume(session: Session): void {
    const engine = this.#engine;
    const { command, parking } = engine.blocking.unpark(session);
    // The command passes the gates again, and the first pass has used up its ASKING.
    session.isAsking ||= session.hasAsked;
    this.#costly.delete(command.command);
    engine.time.pass(engine.stopwatch.beginSingle());
    this.#admitted = session;
    executeAgain(engine, session, command, parking?.started !== undefined);
    this.#admitted = undefined;
    if (engine.blocking.hasReady && engine.gates.busy === undefined) engine.blocking.serve();
  }

  /** Runs the commands of all parked clients to their end, except for reads that have begun. */
  runAll(): void {
    for (const session of [...this.#engine.sessions.values()]) {
      const parking = session.blocked?.parking;
      if (parking === undefined || parking.bytes !== undefined) continue;
      session.isPaced = false;
      this.resume(session);
      session.isPaced = true;
    }
  }

  readonly #serve = (): boolean => {
    const { scheduler } = this.#engine;
    for (let next = this.#queue.at(-1); next !== undefined; next = this.#queue.at(-1)) {
      this.#virtualUs = Math.max(this.#virtualUs, next.usedUs);
      this.resume(next);
      this.#continuing = next;
      scheduler.resumeClients();
      this.#continuing = undefined;
      if (scheduler.isCommandOver()) break;
    }
    return this.#queue.length > 0;
  };
}
