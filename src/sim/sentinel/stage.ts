/**
 * Runs a Sentinel scenario: injects the faults, heals them, and checks that the group converges
 * within a time limit (invariant I48).
 */
import { latin1 } from '../../base/bytes.ts';
import type { Machine } from '../machine.ts';
import { serverPort } from '../simulation.ts';
import type { World } from '../world.ts';
import { configFile, type DataMember, Group, type SentinelMember, sentinelPort } from './group.ts';
import { Observer, type Violation } from './observer.ts';
import { Outages } from './outages.ts';
import { type GroupProfile, type Rush, type Scenario, type Step, scenarioOf } from './scenario.ts';
import { Writers } from './writers.ts';

export interface Outcome {
  readonly violations: readonly Violation[];
  readonly elections: number;
  readonly promotions: number;
  readonly writes: number;
  readonly virtualUs: number;
  readonly hash: string;
}

/** Duration of TILT mode, which a clock jump or a pause triggers. */
const tiltMs = 30_000;
const retries = 3;
const checkIntervalUs = 50_000;
/** How long the group must stay in agreement. This is longer than the INFO period. */
const lastingMs = 11_000;

export function play(
  seed: number,
  trace: (line: string) => void = () => {},
  profile?: GroupProfile,
): Outcome {
  const scenario = scenarioOf(seed, profile);
  return new Stage(scenario, trace).play();
}

export class Stage {
  readonly #scenario: Scenario;
  readonly #group: Group;
  readonly #observer: Observer;
  readonly #trace: (line: string) => void;
  /** Sentinels that will restart without their saved state. */
  readonly #lost = new Set<SentinelMember>();
  readonly #writers: Writers | undefined;
  readonly #outages: Outages;
  #isHealed = false;
  /** When the servers and Sentinels were last seen to disagree about the topology. */
  #disagreedUs = 0;
  /** When agreement was last checked. */
  #checkedUs = 0;

  constructor(scenario: Scenario, trace: (line: string) => void) {
    this.#scenario = scenario;
    this.#trace = trace;
    const { plans, priorities, seed, sentinels, shards, syncReplicas, usesNames, writes } =
      scenario;
    this.#group = new Group(seed, {
      shards,
      sentinels,
      usesNames,
      own: (sentinel, shard) => plans[sentinel][shard],
      serverLines: (server) => [
        `replica-priority ${priorities[server]}`,
        `repl-sync-replicas ${syncReplicas}`,
      ],
    });
    this.#observer = new Observer(this.#group.shards);
    this.#outages = new Outages(this.#group, this.#observer);
    if (writes !== undefined) this.#writers = new Writers(this.#group, this.#observer, scenario);
  }

  get world(): World {
    return this.#group.world;
  }

  get #members(): readonly (DataMember | SentinelMember)[] {
    return [...this.#group.servers, ...this.#group.sentinels];
  }

  get #machines(): readonly Machine[] {
    return this.#members.map(({ machine }) => machine);
  }

  play(): Outcome {
    const { world } = this.#group;
    const { steps, troubleMs } = this.#scenario;
    this.#trace(JSON.stringify({ ...this.#scenario, steps: steps.length }));
    for (const step of steps) world.after(step.atMs * 1000, () => this.#do(step));
    this.#writers?.begin();
    try {
      this.#run(() => world.nowUs >= troubleMs * 1000, troubleMs + 1000);
      this.#heal();
      this.#disagreedUs = world.nowUs;
      const limitMs = this.#limitMs();
      const isAgreed = this.#run(() => this.#isSettled(), limitMs);
      if (!isAgreed) this.#observer.report('I48', `no agreement after ${limitMs} ms`);
      else this.#writers?.account((condition) => this.#run(condition, limitMs));
    } catch (error) {
      this.#observer.report('A', error instanceof Error ? `${error.stack}` : `${error}`);
    }
    const { elections, promotions, violations } = this.#observer;
    if (violations.length > 0) this.#traceLogs();
    const writes = this.#writers?.acknowledged ?? 0;
    return { violations, elections, promotions, writes, virtualUs: world.nowUs, hash: world.hash };
  }

  /** Returns true once the group has agreed for long enough that every server was polled again. */
  #isSettled(): boolean {
    const group = this.#group;
    const { nowUs } = group.world;
    if (nowUs - this.#checkedUs < checkIntervalUs) return false;
    this.#checkedUs = nowUs;
    const isAgreed =
      group.isAgreed() && group.sentinels.every((sentinel) => group.knowsAll(sentinel));
    if (!isAgreed) this.#disagreedUs = nowUs;
    return nowUs - this.#disagreedUs > lastingMs * 1000;
  }

  #limitMs(): number {
    const plans = this.#scenario.plans.flat();
    const downAfterMs = Math.max(...plans.map((plan) => plan.downAfterMs));
    const failoverTimeoutMs = Math.max(...plans.map((plan) => plan.failoverTimeoutMs));
    const electionsMs = retries * 2 * failoverTimeoutMs;
    return tiltMs + 2 * downAfterMs + 28_000 + electionsMs + failoverTimeoutMs + lastingMs;
  }

  #run(isOver: () => boolean, limitMs: number): boolean {
    const { sentinels, world } = this.#group;
    return world.runUntil(() => {
      this.#observer.check(sentinels, world.nowUs / 1000, world.acting);
      this.#outages.check(world.nowUs / 1000);
      return this.#observer.violations.length > 0 || isOver();
    }, limitMs * 1000);
  }

  #record(text: string): void {
    this.#trace(`${(this.#group.world.nowUs / 1000).toFixed(0).padStart(7)}  ${text}`);
  }

  #traceLogs(): void {
    const lines = this.#group.sentinels.flatMap(({ machine }) =>
      machine.lines.map((line) => `${line.slice(16)}`.replace(' ', ` ${machine.name} `)),
    );
    for (const line of lines.sort()) if (!line.includes('saved on disk')) this.#trace(line);
  }

  // Injecting faults.

  #do(step: Step): void {
    if (this.#isHealed) return;
    this.#record(JSON.stringify(step));
    this.#outages.disturbed();
    const members = this.#members;
    switch (step.is) {
      case 'cut':
        this.#cut(this.#machines[step.from], this.#machines[step.to], step.forMs);
        return;
      case 'isolate':
        this.#split(1 << step.member, step.forMs);
        return;
      case 'split':
        this.#split(step.sides, step.forMs);
        return;
      case 'kill':
      case 'crash':
      case 'pause':
        this.#stop(members[step.member], step.is, step.forMs);
        return;
      case 'skew':
        this.#machines[step.member].clockSkewMs += step.ms;
        return;
      case 'lose': {
        const { shards } = this.#group;
        for (const { primary } of step.shard < 0 ? shards : [shards[step.shard]]) {
          if (primary !== undefined) this.#stop(primary, step.how, step.forMs);
        }
        return;
      }
      case 'hide':
        this.#hide(this.#group.shards[step.shard].primary, step.isAlone, step.forMs);
        return;
      case 'blackout':
        for (const [i, member] of members.entries()) this.#stop(member, 'crash', step.forMs[i]);
        return;
      case 'renew':
        this.#renew(this.#group.sentinels[step.sentinel], step.forMs);
        return;
      case 'fill': {
        const sentinel = this.#group.sentinels[step.sentinel];
        sentinel.isDiskFull = true;
        this.#group.world.after(step.forMs * 1000, () => {
          sentinel.isDiskFull = false;
          this.#outages.disturbed();
        });
        return;
      }
      case 'failover': {
        const { name } = this.#group.shards[step.shard];
        const { machine } = this.#group.sentinels[step.sentinel];
        this.#order(machine, sentinelPort, ['SENTINEL', 'FAILOVER', name]);
        return;
      }
      case 'follow': {
        const whom = this.#group.servers[step.whom]?.machine.address;
        const words = whom === undefined ? ['NO', 'ONE'] : [whom, String(serverPort)];
        const { machine } = this.#group.servers[step.server];
        if (!this.#isBehind(whom, machine.address)) {
          this.#order(machine, serverPort, ['REPLICAOF', ...words]);
        }
        return;
      }
      case 'rush':
        this.#rush(step);
        return;
    }
  }

  #rush({ asks, hangs, shard }: Rush): void {
    const { sentinels, shards, world } = this.#group;
    const { name } = shards[shard];
    for (const { afterUs, sentinel } of asks) {
      const { machine } = sentinels[sentinel];
      world.after(afterUs, () => {
        this.#outages.disturbed();
        this.#order(machine, sentinelPort, ['SENTINEL', 'FAILOVER', name]);
      });
    }
    for (const { afterUs, forMs, member } of hangs) {
      world.after(afterUs, () => {
        const who = member === undefined ? shards[shard].primary : this.#members[member];
        if (who === undefined || this.#isHealed) return;
        this.#record(`${who.machine.name} hangs for ${forMs} ms`);
        this.#writers?.hangs(who, forMs);
        this.#stop(who, 'pause', forMs);
      });
    }
  }

  /**
   * Returns true if `address` equals `other`, or if the server at `address` replicates from
   * `other`, even indirectly. Used to avoid replication cycles: a cycle has no primary, and no
   * Sentinel can find the latest data in it.
   */
  #isBehind(address: string | undefined, other: string): boolean {
    let at = address;
    for (let steps = 0; at !== undefined && steps <= this.#group.servers.length; steps++) {
      if (at === other) return true;
      at = this.#group.servers.find(({ machine }) => machine.address === at)?.follows;
    }
    return false;
  }

  /** Sends a command from the operator's machine. */
  #order(machine: Machine, port: number, words: readonly string[]): void {
    this.#group.order(machine, port, words);
  }

  #cut(from: Machine, to: Machine, forMs: number): void {
    this.#group.world.wire.cutFor(from, to, forMs * 1000, () => this.#outages.disturbed());
  }

  #hide(server: DataMember | undefined, isAlone: boolean, forMs: number): void {
    if (server === undefined) return;
    for (const { machine } of isAlone ? this.#members : this.#group.sentinels) {
      if (machine === server.machine) continue;
      this.#cut(machine, server.machine, forMs);
      this.#cut(server.machine, machine, forMs);
    }
  }

  #split(sides: number, forMs: number): void {
    const machines = this.#machines;
    const isThere = (index: number): boolean => ((sides >> index) & 1) === 1;
    for (const [i, one] of machines.entries()) {
      for (const [k, other] of machines.entries()) {
        if (isThere(i) !== isThere(k)) this.#cut(one, other, forMs);
      }
    }
  }

  #stop(member: DataMember | SentinelMember, how: 'kill' | 'crash' | 'pause', forMs: number): void {
    const { machine } = member;
    if (!machine.isRunning) return;
    this.#outages.disturbed();
    if (how === 'pause') machine.pause();
    else if (how === 'crash') machine.crash();
    else machine.stop();
    const { silentSinceMs } = this.#observer;
    const sinceMs = silentSinceMs.get(machine.address) ?? this.#group.world.nowUs / 1000;
    silentSinceMs.set(machine.address, sinceMs);
    this.#group.world.after(forMs * 1000, () => this.#start(member));
  }

  #renew(sentinel: SentinelMember, forMs: number): void {
    if (!sentinel.machine.isRunning) return;
    this.#lost.add(sentinel);
    this.#stop(sentinel, 'kill', forMs);
  }

  #start(member: DataMember | SentinelMember): void {
    const { machine } = member;
    this.#outages.disturbed();
    this.#observer.silentSinceMs.delete(machine.address);
    machine.resume();
    if (machine.isRunning) return;
    if ('node' in member) {
      this.#read(member);
      member.boot(this.#lost.delete(member));
    } else member.boot();
  }

  /** Checks the configuration file that a stopped Sentinel left. */
  #read({ machine }: SentinelMember): void {
    const bytes = machine.disk.contentOf(configFile);
    if (bytes === undefined) this.#observer.report('I51', `${machine.name}: its file is gone`);
    else this.#observer.read(machine.name, latin1(bytes, 0, bytes.length));
  }

  /** Ends all partitions and disk faults, and starts or resumes all members. */
  #heal(): void {
    this.#isHealed = true;
    this.#writers?.calmDown();
    this.#outages.disturbed();
    this.#record('healed');
    const { wire } = this.#group.world;
    for (const one of this.#machines) {
      for (const other of this.#machines) if (one !== other) wire.heal(one, other);
    }
    for (const sentinel of this.#group.sentinels) sentinel.isDiskFull = false;
    for (const member of this.#members) this.#start(member);
  }
}
