/**
 * One execution of a test in the simulator. It consists of the test, its servers, and the
 * *programs* that the test spawns. A program is a part of the application that runs on its own
 * simulated machine.
 *
 *     simulated event ─▶ application code ─▶ its microtasks and ticks ─▶ next event
 *
 * (1) After an event, application code runs until it is idle. To ensure this, the next event waits
 *     for a real `setImmediate`. Node runs all microtasks and ticks before it calls a
 *     `setImmediate` callback.
 * (2) The seed determines the events and the events determine everything else, provided that the
 *     application uses nothing outside the simulation (`outside.ts`).
 */

import { monotonicMs } from '../../../platforms/node/timers.ts';
import type { Machine } from '../../../platforms/sim/machine.ts';
import { World } from '../../../platforms/sim/world.ts';
import type { Turns } from '../data/change.ts';
import type { Endpoint } from '../groups/group-host.ts';
import type { Journal } from './journal.ts';
import { Program, type ProgramOwner } from './program.ts';
import { realSetImmediate } from './timers.ts';

const usPerMs = 1000;
/** How long `next` waits. This is longer than the latency of most simulated packets. */
const turnMs = 1;
/** The maximum number of events that run before yielding to Node's event loop. */
const eventsMax = 2000;
/** The run fails if no event is pending for this long in real time. */
const idleMsMax = 500;

export interface Failed {
  readonly error: unknown;
}

interface Waiting {
  readonly isTrue: () => boolean;
  readonly endUs: number;
  /** Describes the wait for the error message. */
  readonly what: (() => string) | undefined;
  readonly go: (isTrue: boolean) => void;
}

export class Run implements ProgramOwner, Turns {
  readonly world: World;
  #limitMs: number;
  /** True if application code has run since the last event. */
  #isEntered = false;
  #isOver = false;
  #failure: Failed | undefined;
  #idleSinceMs: number | undefined;
  /** The number of active partitions on each directed link. A link heals when its count is 0. */
  readonly #cuts = new Map<string, number>();
  readonly #waiting = new Set<Waiting>();
  /** The number of nodes of each kind. */
  readonly #numbers = new Map<string, number>();
  readonly #programs: Program[] = [];
  readonly #atEnd: (() => void)[] = [];
  readonly #reportEnd: () => void;
  readonly #ended: Promise<void>;

  constructor(seed: number, limitMs: number) {
    this.world = new World(seed);
    this.#limitMs = limitMs;
    let reportEnd = (): void => {};
    this.#ended = new Promise((resolve) => {
      reportEnd = resolve;
    });
    this.#reportEnd = reportEnd;
  }

  get nowMs(): number {
    return this.world.nowUs / usPerMs;
  }

  /** The event log. It is set only in runs whose log is shown to the user. */
  journal: Journal | undefined;
  dateClock: ProgramOwner['dateClock'];
  readonly loadBalancers = new Map<string, () => Endpoint>();

  /** Adds machines for nodes, continuing the numbering of existing machines with this name. */
  addMachines(name: string, count: number): readonly Machine[] {
    return Array.from({ length: count }, () => {
      const number = (this.#numbers.get(name) ?? 0) + 1;
      this.#numbers.set(name, number);
      return this.world.addMachine(`${name}-${number}`);
    });
  }

  /** The machines of the spawned programs, or the test's own machine if there are none. */
  get programs(): readonly Machine[] {
    const programs = this.#programs.map(({ machine }) => machine);
    return programs.length > 1 ? programs.slice(1) : programs;
  }

  onEnd(work: () => void): void {
    this.#atEnd.push(work);
  }

  /** Adds a program on a new machine. */
  addProgram(name: string): Program {
    const program = new Program(this.world.addMachine(name), this);
    this.#programs.push(program);
    return program;
  }

  /** Runs until `work` completes or the run fails. Returns the failure, if any. */
  async play(program: Program, work: () => Promise<unknown>): Promise<Failed | undefined> {
    const giveBack = this.#takeErrors();
    try {
      program.run(() => {
        work().then(
          () => this.#end(),
          (error) => this.failed(error),
        );
      });
      this.#proceed();
      await this.#ended;
    } finally {
      giveBack();
      for (const work of this.#atEnd) work();
      // Cancel everything that the programs still have pending.
      for (const { machine } of this.#programs) machine.stop();
    }
    return this.#failure;
  }

  entered(): void {
    this.#isEntered = true;
  }

  failed(error: unknown): void {
    if (this.#isOver) return;
    this.#failure = { error };
    this.#end();
  }

  #end(): void {
    this.#isOver = true;
  }

  /**
   * Resolves to true as soon as an event makes the condition true, or to false after `limitMs`. If
   * the whole run times out first, the run's error message includes `what`.
   */
  until(
    isTrue: () => boolean,
    limitMs = Number.POSITIVE_INFINITY,
    what?: () => string,
  ): Promise<boolean> {
    if (isTrue()) return Promise.resolve(true);
    const endUs = this.world.nowUs + limitMs * usPerMs;
    // Schedule an event at the deadline, because deadlines are checked only after an event.
    if (limitMs < Number.POSITIVE_INFINITY) this.world.after(limitMs * usPerMs, () => {});
    return new Promise((resolve) => {
      this.#waiting.add({ isTrue, endUs, what, go: resolve });
    });
  }

  /** Advances time without counting it towards the test's time limit. */
  async pass(ms: number): Promise<void> {
    this.#limitMs += ms;
    await this.until(() => false, ms);
  }

  /** Lets 1 ms of simulated time pass, so that imminent events can run. */
  next(): Promise<void> {
    return this.pass(turnMs);
  }

  /** Partitions the two sides. Returns a function that heals this partition. */
  cut(near: readonly Machine[], far: readonly Machine[]): () => void {
    this.journal?.record(`⚡ network partition between ${named(near)} and ${named(far)}`);
    for (const { from, name, to } of routesBetween(near, far)) {
      this.#cuts.set(name, (this.#cuts.get(name) ?? 0) + 1);
      this.world.wire.cut(from, to);
    }
    return () => this.heal(near, far, 1);
  }

  /** Removes `cuts` partitions (by default all) from each link between the two sides. */
  heal(near: readonly Machine[], far: readonly Machine[], cuts = Number.POSITIVE_INFINITY): void {
    this.journal?.record(`⚡ ${named(near)} and ${named(far)} are reconnected`);
    for (const { from, name, to } of routesBetween(near, far)) {
      const left = Math.max(0, (this.#cuts.get(name) ?? 0) - cuts);
      this.#cuts.set(name, left);
      if (left === 0) this.world.wire.heal(from, to);
    }
  }

  isCut(from: Machine, to: Machine): boolean {
    return (this.#cuts.get(way(from, to).name) ?? 0) > 0;
  }

  /** Returns the number of machines that the given machine is partitioned from. */
  cutsOf({ name }: Machine): number {
    return [...this.#cuts].filter(([way, count]) => count > 0 && way.startsWith(`${name} `)).length;
  }

  isProgramAt(address: string): boolean {
    return this.#programs.some(({ machine }) => machine.address === address);
  }

  healAll(): void {
    this.#cuts.clear();
    this.world.wire.healAll();
  }

  /** Runs the next events from a real `setImmediate` callback; see (1). */
  #proceed(): void {
    realSetImmediate(() => {
      try {
        this.#step();
      } catch (error) {
        this.failed(error);
      }
      if (this.#isOver) this.#reportEnd();
      else this.#proceed();
    });
  }

  #step(): void {
    this.#isEntered = false;
    for (let events = 0; events < eventsMax && !this.#isEntered && !this.#isOver; events++) {
      if (!this.world.step()) {
        this.#rest();
        return;
      }
      this.#idleSinceMs = undefined;
      for (const waiting of this.#waiting) {
        const isTrue = waiting.isTrue();
        if (!isTrue && this.world.nowUs < waiting.endUs) continue;
        this.#waiting.delete(waiting);
        this.#isEntered = true;
        waiting.go(isTrue);
      }
    }
    if (this.nowMs > this.#limitMs) {
      const seconds = this.#limitMs / 1000;
      const waits = [...this.#waiting].flatMap(({ what }) => what?.() ?? []);
      const lines = [
        `the test did not finish within ${seconds} seconds of simulated time`,
        ...waits,
      ];
      this.failed(new Error(lines.join('\n')));
    }
  }

  /**
   * Called when no event is pending. Fails the run, but only after `idleMsMax`, in case the
   * application is awaiting something outside the simulation.
   */
  #rest(): void {
    this.#idleSinceMs ??= monotonicMs();
    if (monotonicMs() - this.#idleSinceMs < idleMsMax) return;
    this.failed(new Error('the test is waiting for something that will never happen'));
  }

  /** Makes uncaught errors fail the run. Returns a function that restores the listeners. */
  #takeErrors(): () => void {
    const names = ['uncaughtException', 'unhandledRejection'] as const;
    const fail = (error: unknown): void => this.failed(error);
    const before = names.map((name) => process.rawListeners(name));
    for (const name of names) {
      process.removeAllListeners(name);
      process.on(name, fail);
    }
    return () => {
      for (const [i, name] of names.entries()) {
        process.off(name, fail);
        for (const listener of before[i]) process.on(name, listener as () => void);
      }
    };
  }
}

function named(side: readonly Machine[]): string {
  return side.map(({ name }) => name).join(', ');
}

function routesBetween(near: readonly Machine[], far: readonly Machine[]) {
  return near.flatMap((one) => far.flatMap((other) => [way(one, other), way(other, one)]));
}

function way(from: Machine, to: Machine) {
  return { from, to, name: `${from.name} ${to.name}` };
}
