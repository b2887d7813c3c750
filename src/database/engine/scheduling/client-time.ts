/**
 * Decides which commands wait for time, so that cheap commands run in between expensive ones.
 *
 * Commands run on arrival until they have used a slice within one iteration of the event loop.
 * After that, and while the run queue has jobs, a command waits if its client has used a slice, or
 * if it is *costly*: its latest call took a quarter of one. Constant-time commands never wait here.
 */

import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';
import { blockingUsMin } from '../stats/blocker-log.ts';
import { mayTakeLong } from './deferrable.ts';

type ClientTimeEngine = Pick<
  Engine,
  'config' | 'context' | 'gates' | 'logs' | 'runQueue' | 'scheduler' | 'stats' | 'waits'
>;

/** Counting shorter commands on arrival would cost more than it gains. */
const countedUsMin = 20;
const uncompiled = { callsMax: 2000, usMax: 8000, meanUsMax: 250 };
const costlyShare = 1 / 4;

export class ClientTime {
  /** Commands that take this long must be passed to `used`. */
  countedUs = countedUsMin;
  readonly #engine: ClientTimeEngine;
  readonly #costly = new Set<Command>();
  /** The time that costly commands have used in this iteration of the event loop. */
  #costlyUs = 0;
  #iteration = 0;

  constructor(engine: ClientTimeEngine) {
    this.#engine = engine;
    engine.config.watch(['scheduler-slice-elements'], () => {
      this.countedUs = engine.config.integer('scheduler-slice-elements') > 0 ? 0 : countedUsMin;
    });
  }

  /** Charges the client for a command that was not nested. */
  used(session: Session, command: Command, durationUs: number): void {
    const { context, gates, logs, runQueue, scheduler } = this.#engine;
    if (durationUs >= blockingUsMin) {
      logs.blockers.add(session, command, context.args, { us: durationUs, atMs: context.nowMs });
    }
    const { sliceElements, sliceUs } = scheduler;
    if (sliceUs === 0 || !mayTakeLong(command)) return;
    if (sliceElements === 0 && this.#isUncompiled(command, durationUs)) return;
    const us = sliceElements > 0 ? sliceUs : durationUs;
    session.recentUs = this.#recentUs(session) + us;
    session.recentIteration = this.#iteration;
    runQueue.charge(session, session.recentUs);
    if (us >= costlyShare * sliceUs) {
      this.#costly.add(command);
      this.#costlyUs += us;
    }
    if (this.#costlyUs >= sliceUs || session.recentUs >= sliceUs) gates.set('time', true);
  }

  /**
   * Returns true if a cheap command has probably taken this long because V8 has not compiled it
   * yet. All clients of a new server would otherwise wait, which only adds to its work.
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
    if (!this.#engine.runQueue.isEmpty) return;
    this.#engine.gates.set('time', false);
    if (this.#costly.size > 0) this.#costly.clear();
  }

  /** Returns true if the command has to wait for time. */
  mustWait(session: Session, command: Command): boolean {
    const { runQueue, scheduler, waits } = this.#engine;
    if (waits.resuming?.session === session && waits.resuming.job !== undefined) {
      this.#costly.delete(command);
      return false;
    }
    if (runQueue.serves(session)) return !runQueue.mayContinue(session);
    return this.#costly.has(command) || this.#recentUs(session) >= scheduler.sliceUs;
  }
}
