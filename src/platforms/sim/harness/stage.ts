/**
 * Runs a scenario on a topology. The stage injects the common faults and calls the observer after
 * every event. A subclass supplies the members, the clients, its own faults and the final checks.
 *
 *   begin ──▶ the scenario's steps ──▶ heal all faults ──▶ finish
 *
 * (1) A run stops at the first event that violates an invariant.
 * (2) No step or delayed part of a step runs after the faults are healed.
 */
import type { Machine } from '../machine.ts';
import { World } from '../world.ts';
import type { Member } from './member.ts';
import type { Observer } from './observer.ts';
import type { Fault, Scenario, Stop } from './scenario.ts';

export interface Outcome extends Pick<Observer, 'violations' | 'marks' | 'totals'> {
  readonly virtualUs: number;
  readonly hash: string;
}

/** Receives faults and log lines. `machine` is undefined if an event concerns no single member. */
export type Trace = (atUs: number, machine: Machine | undefined, text: string) => void;

export const usPerMs = 1000;
export const samplePeriodUs = 100_000;

export function worldOf({ environment, seed }: Scenario): World {
  return new World(seed, environment);
}

export abstract class Stage<S extends Scenario = Scenario, M extends Member = Member> {
  readonly scenario: S;
  readonly world: World;
  abstract readonly members: readonly M[];
  abstract readonly observer: Observer<M>;
  protected isHealed = false;
  #trace: Trace | undefined;
  readonly #linesRead: number[] = [];
  #sampledUs = 0;

  constructor(scenario: S, world = worldOf(scenario)) {
    this.scenario = scenario;
    this.world = world;
  }

  /** Starts the members and the clients. The times of the steps count from its return. */
  protected abstract begin(): void;
  /** Performs a step. Pass the common faults on to `injectCommon`. */
  protected abstract inject(step: S['steps'][number]): void;
  /** Waits for the healed topology to converge, and makes the final checks. */
  protected abstract finish(): void;
  /** Called about ten times a second, for checks that are too expensive for every event. */
  protected sample(): void {}
  /** Called when a fault starts or ends. */
  protected disturbed(): void {}
  /** Called after every event that may have changed the member. */
  protected inspected(_member: M): void {}
  /** Called for each line that a member logs. */
  protected logged(_member: M, _line: string): void {}

  play(trace?: Trace): Outcome {
    const { observer, scenario, world } = this;
    this.#trace = trace;
    // Seeds that were recorded without an environment depend on this rule.
    if (scenario.environment === undefined) world.hasTinySlices = scenario.seed % 3 === 0;
    try {
      this.begin();
      for (const step of scenario.steps) {
        this.later(step.atMs * usPerMs, () => {
          this.record(undefined, `⚡ ${JSON.stringify(step)}`);
          observer.count('faults');
          this.inject(step);
        });
      }
      this.advance(scenario.troubleMs * usPerMs);
      if (this.isSound) {
        this.heal();
        this.finish();
      }
    } catch (error) {
      observer.report('A', error instanceof Error ? (error.stack ?? error.message) : `${error}`);
    }
    const { marks, totals, violations } = observer;
    return { violations, marks, totals, virtualUs: world.nowUs, hash: world.hash };
  }

  /** True until an invariant is violated. */
  get isSound(): boolean {
    return this.observer.violations.length === 0;
  }

  /**
   * Runs until the condition holds, and evaluates it at most once in `periodUs`. Returns false on
   * timeout, and if an invariant is violated.
   */
  run(condition: () => boolean, limitUs: number, periodUs = 0): boolean {
    let nextUs = 0;
    const isOver = (): boolean => {
      this.#inspect();
      if (!this.isSound) return true;
      if (this.world.nowUs < nextUs) return false;
      nextUs = this.world.nowUs + periodUs;
      return condition();
    };
    return this.world.runUntil(isOver, limitUs) && this.isSound;
  }

  /** Like `run`, but a timeout is a violation. `problem` returns what is still wrong, if any. */
  expect(
    invariant: string,
    problem: () => string | undefined,
    limitUs: number,
    periodUs = 0,
  ): boolean {
    if (this.run(() => problem() === undefined, limitUs, periodUs)) return true;
    if (this.isSound) this.observer.report(invariant, problem() ?? 'the time limit was exceeded');
    return false;
  }

  advance(us: number): void {
    const endUs = this.world.nowUs + us;
    this.run(() => this.world.nowUs >= endUs, us);
  }

  record(member: Member | undefined, text: string): void {
    this.#trace?.(this.world.nowUs, member?.machine, text);
  }

  #inspect(): void {
    const { acting, nowUs } = this.world;
    for (let i = 0; i < this.members.length; i++) {
      const member = this.members[i];
      if (acting !== undefined && acting !== member.machine) continue;
      this.observer.check(member);
      this.inspected(member);
      const { lines } = member.machine;
      for (let at = this.#linesRead[i] ?? 0; at < lines.length; at++) {
        this.record(member, lines[at]);
        this.logged(member, lines[at]);
      }
      this.#linesRead[i] = lines.length;
    }
    if (nowUs - this.#sampledUs < samplePeriodUs) return;
    this.#sampledUs = nowUs;
    this.sample();
  }

  // Faults.

  /** Schedules the start or the end of a fault (2). */
  protected later(delayUs: number, action: () => void): void {
    this.world.after(delayUs, () => {
      if (this.isHealed) return;
      action();
      this.disturbed();
    });
  }

  protected injectCommon(fault: Fault): void {
    const { members } = this;
    if (fault.is === 'split') {
      const some = members.filter((_, i) => fault.members.includes(i));
      const rest = members.filter((member) => !some.includes(member));
      this.partition(some, rest, fault.forMs, fault.isOneWay);
    } else if (fault.is === 'blackout') {
      for (const [i, member] of members.entries()) this.stop(member, 'crash', fault.forMs[i]);
    } else if (fault.is === 'cut') this.cut(members[fault.member], members[fault.to], fault.forMs);
    else if (fault.is === 'skew') members[fault.member].machine.clockSkewMs += fault.ms;
    else if (fault.is !== 'snip') this.stop(members[fault.member], fault.is, fault.forMs);
    else
      this.world.wire.snip(members[fault.member].machine, members[fault.to].machine, fault.bytes);
  }

  /** Blocks the traffic in one direction. */
  protected cut(from: M, to: M, forMs: number): void {
    if (from === to) return;
    this.world.wire.cutFor(from.machine, to.machine, forMs * usPerMs, () => this.disturbed());
  }

  protected partition(
    some: readonly M[],
    rest: readonly M[],
    forMs: number,
    isOneWay = false,
  ): void {
    for (const one of some) {
      for (const other of rest) {
        this.cut(one, other, forMs);
        if (!isOneWay) this.cut(other, one, forMs);
      }
    }
  }

  protected stop(member: M, how: Stop, forMs: number): void {
    const { machine } = member;
    if (!machine.isRunning) return;
    if (how === 'pause') machine.pause();
    else if (how === 'crash') machine.crash();
    else machine.stop();
    this.later(forMs * usPerMs, () => this.revive(member, how));
  }

  /** Undoes a stop of this kind or, without `how`, of any kind. */
  protected revive(member: M, how?: Stop): void {
    if (how === undefined || how === 'pause') member.machine.resume();
    if (how !== 'pause') member.boot();
  }

  protected heal(): void {
    this.isHealed = true;
    this.record(undefined, 'all faults are healed');
    this.world.wire.healAll();
    for (const member of this.members) this.revive(member);
    this.disturbed();
  }
}
