/**
 * Divides the scheduler's slices among the *jobs* of clients: commands that wait for time, long
 * reads, and the freeing of deleted data. A *step* runs one job for at most `scheduler-slice-us`,
 * or for one command.
 *
 * (1) Half of the time goes to the job that arrived first. Later requests, however many, therefore
 *     delay a request by no more than the earlier ones do.
 * (2) The other half goes to the client that has used the least time (start-time fair queueing),
 *     so a short job does not wait for a long one.
 * (3) A job can be blocked by another. The time of (1) then goes to the blocker. If that arrived
 *     later, it counts as the time of (2).
 */
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';
import { stepUsMin } from './scheduler.ts';
import { SortedJobs } from './sorted-jobs.ts';

type RunQueueEngine = Pick<
  Engine,
  'freeing' | 'gates' | 'monotonicUs' | 'scheduler' | 'sessions' | 'waits'
>;

export interface Work {
  /** Makes some progress, until `isStepOver`. A job that is done must be removed. */
  readonly run: () => void;
  /** Returns a job that must finish first. Blockers must not form a cycle. */
  readonly blocker?: (() => Job | undefined) | undefined;
}

export interface Job extends Work {
  readonly session: Session;
  /** Its place in the order of arrival (waiting/arrivals.ts). */
  readonly ticket: number;
  /** Its place in the order in which jobs were added. */
  readonly sequence: number;
  /** Its place in the order of (2), if it is `ranked`. */
  rankUs: number;
  state: 'unranked' | 'ranked' | 'blocked' | 'removed';
  /** The jobs that are `blocked` by this one. */
  readonly followers: Job[];
}

/** In ordinary operation, the halves differ by less than this many steps. */
const unevenSteps = 2;
/** An iteration of the event loop costs time, and gains nothing while there is only one client. */
const loneSteps = 10;

export class RunQueue {
  readonly #engine: RunQueueEngine;
  readonly #byArrival = new SortedJobs<'ticket', Job>('ticket');
  readonly #byUse = new SortedJobs<'rankUs', Job>('rankUs');
  /** A job is ranked before the next step, when its client has been charged for the latest one. */
  #unranked: Job[] = [];
  #size = 0;
  #added = 0;
  /** The `usedUs` of a client that has always had its fair share. */
  #virtualUs = 0.5;
  /** How much more time (2) has had than (1). */
  #owedUs = 0;
  #running: Job | undefined;
  #stepEndUs = 0;

  constructor(engine: RunQueueEngine) {
    this.#engine = engine;
  }

  get isEmpty(): boolean {
    return this.#size === 0;
  }

  /** True if later requests have had clearly more than their half. */
  get isUneven(): boolean {
    return this.#owedUs > unevenSteps * this.#engine.scheduler.sliceUs;
  }

  add(session: Session, ticket: number, { blocker, run }: Work): Job {
    const job: Job = {
      session,
      ticket,
      sequence: ++this.#added,
      run,
      blocker,
      rankUs: 0.5,
      state: 'unranked',
      followers: [],
    };
    this.#byArrival.add(job);
    this.#unranked.push(job);
    this.#size++;
    this.#engine.gates.set('time', true);
    this.#engine.scheduler.add(this.#work);
    return job;
  }

  remove(job: Job): void {
    this.#byArrival.remove(job);
    if (job.state === 'ranked') this.#byUse.remove(job);
    job.state = 'removed';
    this.#size--;
    this.wakeFollowers(job);
  }

  /** Makes the jobs that `job` has blocked look for their blocker again. */
  wakeFollowers({ followers }: Job): void {
    for (const follower of followers.splice(0)) this.#unrank(follower);
  }

  /** Earlier use is forgotten, or a client that has been busy for a day would wait for a day. */
  charge(session: Session, us: number): void {
    session.usedUs = this.#virtualUs + us;
  }

  /** Returns true if this step runs a job of the client, or its further requests. */
  serves(session: Session): boolean {
    return this.#running?.session === session;
  }

  /** Returns true if the next request of the client that is served may run in this step. */
  mayContinue(session: Session): boolean {
    if (this.isStepOver()) return false;
    return this.isEmpty || this.#engine.waits.arrivals.ticketOf(session) === this.#running?.ticket;
  }

  readonly isStepOver = (): boolean => this.#engine.scheduler.isCommandOver(this.#stepEndUs);

  readonly #work = (): boolean => {
    const { scheduler, sessions } = this.#engine;
    if (sessions.size === 1) scheduler.extend(loneSteps * scheduler.sliceUs);
    for (let oldest = this.#byArrival.first; oldest !== undefined; oldest = this.#byArrival.first) {
      const isDue = this.#owedUs > 0;
      const job = isDue ? runnable(oldest) : this.#lightest();
      const us = this.#step(job);
      if (job.ticket > oldest.ticket) this.#owedUs += us;
      else if (isDue) this.#owedUs -= us;
      if (scheduler.isCommandOver()) break;
    }
    if (this.isEmpty) {
      this.#owedUs = 0;
      this.#unranked = [];
    }
    return !this.isEmpty;
  };

  /** Returns the job of (2). There is one, because the last of a chain of blockers can run. */
  #lightest(): Job {
    for (const job of this.#unranked.splice(0)) {
      if (job.state !== 'unranked') continue;
      job.rankUs = Math.max(job.session.usedUs, this.#virtualUs);
      job.state = 'ranked';
      this.#byUse.add(job);
    }
    for (let job = this.#byUse.first; job !== undefined; job = this.#byUse.first) {
      const blocker = job.blocker?.();
      if (blocker === undefined) {
        this.#virtualUs = Math.max(this.#virtualUs, job.rankUs);
        return job;
      }
      this.#byUse.remove(job);
      job.state = 'blocked';
      blocker.followers.push(job);
    }
    return runnable(this.#byArrival.first as Job);
  }

  /** Returns the time that the step took. */
  #step(job: Job): number {
    const { freeing, monotonicUs, scheduler } = this.#engine;
    const startUs = monotonicUs();
    this.#stepEndUs = startUs + scheduler.sliceUs;
    this.#running = job;
    freeing.renewAllowance();
    job.run();
    scheduler.resumeClients();
    this.#running = undefined;
    const { sliceElements, sliceUs } = scheduler;
    const us = sliceElements > 0 ? sliceUs : Math.max(stepUsMin, monotonicUs() - startUs);
    this.charge(job.session, us);
    // Otherwise new connections, which have used nothing, would always go first.
    this.#virtualUs += us / (this.#size + 1);
    this.#unrank(job);
    return us;
  }

  #unrank(job: Job): void {
    if (job.state === 'ranked') this.#byUse.remove(job);
    else if (job.state !== 'blocked') return;
    job.state = 'unranked';
    this.#unranked.push(job);
  }
}

/** See (3). */
function runnable(job: Job): Job {
  let last = job;
  for (let next = last.blocker?.(); next !== undefined; next = last.blocker?.()) last = next;
  return last;
}
