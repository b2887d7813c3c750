/**
 * Runs a Sentinel scenario: injects the faults, heals them, and checks that the group converges
 * within a time limit (invariant I48).
 */
import { latin1 } from '../../../common/base/bytes.ts';
import type { Prng } from '../../../common/base/prng.ts';
import { hasNameOutage } from '../conditions/resolver.ts';
import { environmentDirectives } from '../environment.ts';
import { HistoryClients } from '../harness/history-clients.ts';
import type { Stop } from '../harness/scenario.ts';
import { Stage, usPerMs, worldOf } from '../harness/stage.ts';
import type { Topology } from '../harness/topology.ts';
import { serverPort } from '../simulation.ts';
import { configFile, type DataMember, Group, type SentinelMember, sentinelPort } from './group.ts';
import { SentinelObserver } from './observer.ts';
import { Outages } from './outages.ts';
import {
  groupProfiles,
  type Rush,
  type SentinelScenario,
  type SentinelStep,
  scenarioOf,
} from './scenario.ts';
import { Writers } from './writers.ts';

type Member = DataMember | SentinelMember;

/** Duration of TILT mode, which a clock jump or a pause triggers. */
const tiltMs = 30_000;
const retries = 3;
const checkIntervalUs = 50_000;
/** How long the group must stay in agreement. This is longer than the INFO period. */
const lastingMs = 11_000;

/** Once the faults are healed, only a late failover remains, so writes can be less frequent. */
const calmDelayMsMax = 1000;

export const sentinels: Topology<SentinelScenario> = {
  profiles: groupProfiles,
  draw: scenarioOf,
  stage: (scenario) => new SentinelStage(scenario),
};

export class SentinelStage extends Stage<SentinelScenario, Member> {
  readonly group: Group;
  readonly members: readonly Member[];
  readonly observer: SentinelObserver;
  readonly #outages: Outages;
  /** Sentinels that will restart without their saved state. */
  readonly #lost = new Set<SentinelMember>();
  #writers: Writers | undefined;
  #history: HistoryClients | undefined;

  constructor(scenario: SentinelScenario) {
    const world = worldOf(scenario);
    const group = new Group(world, {
      ...scenario,
      own: (sentinel, shard) => scenario.plans[sentinel][shard],
      serverLines: (server) => [
        `replica-priority ${scenario.priorities[server]}`,
        `repl-sync-replicas ${scenario.syncReplicas}`,
        ...environmentDirectives(world.environment).map((directive) => directive.join(' ')),
      ],
    });
    super(scenario, world);
    this.group = group;
    this.members = [...group.servers, ...group.sentinels];
    this.observer = new SentinelObserver(group.shards);
    this.#outages = new Outages(group, this.observer);
  }

  protected begin(): void {
    if (this.scenario.writes === 'history') {
      this.#history = new HistoryClients(
        this,
        (random) => this.askSentinel(random),
        /^UNCONFIRMED/,
      );
    } else if (this.scenario.writes !== undefined) this.#writers = new Writers(this);
  }

  /** Asks a random running Sentinel for the primary's address. The answer may be stale or empty. */
  askSentinel(random: Prng): string {
    const awake = this.group.sentinels.filter(
      ({ machine }) => machine.isRunning && !machine.isPaused,
    );
    return awake[random.below(Math.max(1, awake.length))]?.reportedPrimary() ?? '';
  }

  protected override sample(): void {
    for (const sentinel of this.group.sentinels) this.observer.sample(sentinel);
    // The time limit of a failover assumes that the servers can find each other.
    if (hasNameOutage(this.world)) this.#outages.disturbed();
    this.#outages.check(this.world.nowUs / usPerMs);
  }

  protected override disturbed(): void {
    this.#outages.disturbed();
  }

  protected finish(): void {
    const { group, world } = this;
    const plans = this.scenario.plans.flat();
    const downAfterMs = Math.max(...plans.map((plan) => plan.downAfterMs));
    const failoverMs = (2 * retries + 1) * Math.max(...plans.map((it) => it.failoverTimeoutMs));
    const limitMs = tiltMs + 2 * downAfterMs + 28_000 + failoverMs + lastingMs;
    let disagreedUs = world.nowUs;
    const problem = (): string | undefined => {
      const isAgreed = group.isAgreed() && group.sentinels.every((it) => group.knowsAll(it));
      if (!isAgreed) disagreedUs = world.nowUs;
      const isSettled = world.nowUs - disagreedUs > lastingMs * usPerMs;
      return isSettled ? undefined : `no agreement after ${limitMs} ms`;
    };
    if (!this.expect('I48', problem, limitMs * usPerMs, checkIntervalUs)) return;
    this.#writers?.finish(limitMs * usPerMs);
    this.#history?.finish();
  }

  // Faults.

  protected inject(step: SentinelStep): void {
    const { group, members } = this;
    if (step.is === 'divide') {
      const side = (i: number): number => (step.sides >> i) & 1;
      for (const [i, one] of members.entries()) {
        this.partition(
          [one],
          members.filter((_, k) => side(k) !== side(i)),
          step.forMs,
          true,
        );
      }
    } else if (step.is === 'lose') {
      for (const { primary } of step.shard < 0 ? group.shards : [group.shards[step.shard]]) {
        if (primary !== undefined) this.stop(primary, step.how, step.forMs);
      }
    } else if (step.is === 'save') {
      const { primary } = group.shards[0];
      if (primary !== undefined) group.order(primary.machine, serverPort, ['SAVE']);
    } else if (step.is === 'hide') {
      const { primary } = group.shards[step.shard];
      this.partition(
        step.isAlone ? members : group.sentinels,
        primary ? [primary] : [],
        step.forMs,
      );
    } else if (step.is === 'renew') {
      const sentinel = group.sentinels[step.sentinel];
      if (sentinel.machine.isRunning) this.#lost.add(sentinel);
      this.stop(sentinel, 'kill', step.forMs);
    } else if (step.is === 'fill') {
      const sentinel = group.sentinels[step.sentinel];
      sentinel.isDiskFull = true;
      this.later(step.forMs * usPerMs, () => (sentinel.isDiskFull = false));
    } else if (step.is === 'follow') {
      const whom = group.servers[step.whom]?.machine.address;
      const words = whom === undefined ? ['NO', 'ONE'] : [whom, String(serverPort)];
      const { machine } = group.servers[step.server];
      if (!this.#isBehind(whom, machine.address))
        group.order(machine, serverPort, ['REPLICAOF', ...words]);
    } else if (step.is === 'failover') this.#requestFailover(step.sentinel, step.shard);
    else if (step.is === 'rush') this.#rush(step);
    else this.injectCommon(step);
  }

  #requestFailover(sentinel: number, shard: number): void {
    const words = ['SENTINEL', 'FAILOVER', this.group.shards[shard].name];
    this.group.order(this.group.sentinels[sentinel].machine, sentinelPort, words);
  }

  #rush({ asks, hangs, shard }: Rush): void {
    for (const it of asks) this.later(it.afterUs, () => this.#requestFailover(it.sentinel, shard));
    for (const { afterUs, forMs, member } of hangs) {
      this.later(afterUs, () => {
        const who = member === undefined ? this.group.shards[shard].primary : this.members[member];
        if (who === undefined) return;
        this.record(who, `hangs for ${forMs} ms`);
        this.#writers?.hangs(who, forMs);
        this.stop(who, 'pause', forMs);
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
    for (let steps = 0; at !== undefined && steps <= this.group.servers.length; steps++) {
      if (at === other) return true;
      at = this.group.servers.find(({ machine }) => machine.address === at)?.follows;
    }
    return false;
  }

  protected override stop(member: Member, how: Stop, forMs: number): void {
    const { silentSinceMs } = this.observer;
    const { address } = member.machine;
    silentSinceMs.set(address, silentSinceMs.get(address) ?? this.world.nowUs / usPerMs);
    super.stop(member, how, forMs);
  }

  protected override revive(member: Member): void {
    const { machine } = member;
    this.observer.silentSinceMs.delete(machine.address);
    if ('node' in member && !machine.isRunning) {
      const bytes = machine.disk.contentOf(configFile);
      if (bytes === undefined) this.observer.report('I51', `${machine.name}: its file is gone`);
      else this.observer.read(machine.name, latin1(bytes, 0, bytes.length));
      member.boot(this.#lost.delete(member));
    } else super.revive(member);
  }

  protected override heal(): void {
    if (this.#writers !== undefined) this.#writers.delayMsMax = calmDelayMsMax;
    for (const sentinel of this.group.sentinels) sentinel.isDiskFull = false;
    super.heal();
  }
}
