/**
 * Runs a cluster scenario: creates the cluster, injects the faults and checks that it converges.
 *
 *   create ──▶ faults ──▶ heal ──▶ converge ──▶ close open slots ──▶ check ──▶ recovery checks
 */
import type { Machine } from '../machine.ts';
import type { Violation } from '../replication/observer.ts';
import { World } from '../world.ts';
import { AddressPool } from './addresses.ts';
import { ClusterCaller, slotOf, type Written } from './caller.ts';
import { ClusterMember } from './member.ts';
import { Mover } from './mover.ts';
import { nodesFiles } from './nodes-files.ts';
import { ClusterObserver } from './observer.ts';
import { SlotOutages } from './outages.ts';
import { RecoveryChecks } from './recovery-checks.ts';
import { RequestClient } from './request-client.ts';
import type { ClusterScenario, ClusterStep } from './scenario.ts';
import { textKey } from './written-values.ts';

const usPerMs = 1000;
const foundUsMax = 60_000_000;
type Strike = Extract<ClusterStep, { readonly is: 'strike' }>;

/**
 * The time limit for convergence. It is long enough to detect a failure, clear a stale FAIL flag,
 * hold three elections, rejoin the cluster and complete a full sync.
 */
const convergenceUsMax = 90_000_000;
const fixPeriodUs = 500_000;
const checkIntervalUs = 100_000;
const slotCount = 16_384;
const promotedLine = "I'm the new master.";

export interface ClusterOutcome {
  readonly violations: readonly Violation[];
  readonly virtualUs: number;
  readonly writes: number;
  readonly votes: number;
  readonly failovers: number;
  readonly moved: number;
  readonly hash: string;
}

export type ClusterTrace = (atUs: number, who: string, text: string) => void;

export class ClusterStage {
  readonly world: World;
  readonly members: readonly ClusterMember[];
  readonly observer: ClusterObserver;
  readonly #scenario: ClusterScenario;
  readonly #callers: readonly ClusterCaller[];
  readonly #mover: Mover;
  readonly #requestClient: RequestClient;
  readonly #trace: ClusterTrace;
  readonly #outages: SlotOutages;
  readonly #addresses = new AddressPool();
  readonly #linesRead: number[] = [];
  #isFounded = false;
  #failovers = 0;
  #isHealed = false;
  /** Pending faults. Each is injected when a slot migration reaches the state that it names. */
  readonly #strikes: Strike[] = [];

  constructor(scenario: ClusterScenario, trace: ClusterTrace = () => {}) {
    this.#scenario = scenario;
    this.#trace = trace;
    this.world = new World(scenario.seed);
    const { world } = this;
    const count = scenario.shards * (1 + scenario.replicasEach) + scenario.idlers;
    this.members = Array.from({ length: count }, (_, i) => {
      return new ClusterMember(i, world.addMachine(`n${i + 1}`), scenario);
    });
    this.observer = new ClusterObserver(this.members);
    this.#outages = new SlotOutages(this.members, this.observer, scenario);
    this.#requestClient = new RequestClient(world.addMachine('operator').boot());
    this.#mover = new Mover(this.#requestClient, this.members);
    this.#callers = Array.from({ length: scenario.callers }, (_, i) => {
      const name = `c${i + 1}`;
      const requestClient = new RequestClient(world.addMachine(name).boot());
      const { members } = this;
      const { hasAllKinds } = scenario;
      return new ClusterCaller(name, requestClient, world.forkRandom(), { members, hasAllKinds });
    });
    world.wire.tap = (from, to, bytes) => this.observer.sent(from, to.name, bytes, world.nowUs);
  }

  play(): ClusterOutcome {
    const { observer, world } = this;
    try {
      this.#act();
    } catch (error) {
      observer.report('A', error instanceof Error ? (error.stack ?? error.message) : `${error}`);
    }
    return {
      violations: observer.violations,
      virtualUs: world.nowUs,
      writes: this.#callers.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
      votes: observer.votes,
      failovers: this.#failovers,
      moved: this.#mover.moved,
      hash: world.hash,
    };
  }

  #act(): void {
    const { steps, troubleMs, turnUs } = this.#scenario;
    const { world } = this;
    if (!this.#found()) return;
    world.turnUs = turnUs;
    this.#record('', 'founded');
    this.#isFounded = true;
    for (const caller of this.#callers) caller.next();
    const beginUs = world.nowUs;
    for (const step of steps) world.after(step.atMs * usPerMs, () => this.#do(step));
    this.#run(() => world.nowUs >= beginUs + troubleMs * usPerMs, convergenceUsMax);
    if (this.observer.violations.length === 0) this.#converge();
  }

  #record(who: string, text: string): void {
    this.#trace(this.world.nowUs, who, text);
  }

  #run(condition: () => boolean, limitUs: number): boolean {
    const { violations } = this.observer;
    return this.world.runUntil(() => {
      const { acting } = this.world;
      for (const member of this.members) {
        if (acting !== undefined && acting !== member.machine) continue;
        this.observer.check(member);
        if (this.#strikes.length > 0) this.#strike(member);
        this.#readLines(member);
      }
      if (this.#isFounded) this.#outages.check(this.world.nowUs / usPerMs);
      return violations.length > 0 || condition();
    }, limitUs);
  }

  /** Like `#run`, but evaluates an expensive condition only ten times a second. */
  #runSlowly(condition: () => boolean, limitUs: number): boolean {
    let nextUs = 0;
    return this.#run(() => {
      if (this.world.nowUs < nextUs) return false;
      nextUs = this.world.nowUs + checkIntervalUs;
      return condition();
    }, limitUs);
  }

  #readLines(member: ClusterMember): void {
    const { lines } = member.machine;
    const from = this.#linesRead[member.index] ?? 0;
    if (from === lines.length) return;
    for (const line of lines.slice(from)) {
      if (line.endsWith(promotedLine)) this.#failovers++;
      this.#record(member.name, line);
    }
    this.#linesRead[member.index] = lines.length;
  }

  // Setup.

  #found(): boolean {
    const { members, observer, world } = this;
    const files = nodesFiles(members, this.#scenario, world.forkRandom());
    for (const [i, member] of members.entries()) member.boot(files[i]);
    this.#run(() => members.every(({ server }) => server !== undefined), foundUsMax);
    // Skip the delay before a newly started primary serves clients. In a new cluster, no other node
    // can have taken over its slots.
    for (const { cluster } of members) if (cluster !== undefined) cluster.health.isNew = true;
    const isReady = this.#runSlowly(
      () => observer.convergenceProblem(members) === undefined,
      foundUsMax,
    );
    if (!isReady)
      observer.report('L', `the cluster did not form: ${observer.convergenceProblem(members)}`);
    return isReady && observer.violations.length === 0;
  }

  // Scenario steps: faults and operator actions.

  #do(step: ClusterStep): void {
    if (this.#isHealed) return;
    const { members, world } = this;
    this.#record('', `⚡ ${JSON.stringify(step)}`);
    this.#outages.disturbed();
    switch (step.is) {
      case 'cut':
        this.#cut(members[step.node].machine, members[step.to].machine, step.forMs);
        return;
      case 'split':
        this.#split(step.nodes, step.isOneWay, step.forMs);
        return;
      case 'apart':
        this.#partition(step);
        return;
      case 'snip':
        world.wire.snip(members[step.node].machine, members[step.to].machine, step.bytes);
        return;
      case 'strike':
        this.#strikes.push(step);
        return;
      case 'move':
        this.#move(step.slots, members[step.to]);
        return;
      case 'assign':
        this.#assign(step.slots, members[step.to]);
        return;
      case 'readdress':
        this.#readdress(step);
        return;
      case 'skew':
        members[step.node].machine.clockSkewMs += step.ms;
        return;
      case 'failover':
        members[step.node].order(({ operator }) => operator.failOver(step.form));
        return;
      case 'rush':
        this.#rush(step);
        return;
      default:
        this.#stop(members[step.node], step.is, step.forMs);
    }
  }

  #cut(from: Machine, to: Machine, forMs: number): void {
    this.world.wire.cutFor(from, to, forMs * usPerMs, () => this.#outages.disturbed());
  }

  #split(nodes: readonly number[], isOneWay: boolean, forMs: number): void {
    for (const here of this.members) {
      for (const there of this.members) {
        if (!nodes.includes(here.index) || nodes.includes(there.index)) continue;
        this.#cut(here.machine, there.machine, forMs);
        if (!isOneWay) this.#cut(there.machine, here.machine, forMs);
      }
    }
  }

  #partition({ forMs, isOneWay, mates, node }: Extract<ClusterStep, { is: 'apart' }>): void {
    const { successors, primary } = this.#shardOf(this.members[node]);
    if (primary === undefined) return;
    for (const other of this.members) {
      if (other === primary || successors.includes(other, mates)) continue;
      this.#cut(primary.machine, other.machine, forMs);
      if (!isOneWay) this.#cut(other.machine, primary.machine, forMs);
    }
  }

  #shardOf(member: ClusterMember): {
    primary: ClusterMember | undefined;
    successors: ClusterMember[];
  } {
    const id = member.cluster?.myself.head.id;
    return {
      primary: this.members.find(({ cluster }) => cluster?.myself.id === id),
      successors: this.members.filter(({ cluster }) => cluster?.myself.primary?.id === id),
    };
  }

  #stop(member: ClusterMember, how: 'pause' | 'kill' | 'crash', forMs: number): void {
    const { machine } = member;
    if (!machine.isRunning) return;
    this.#outages.disturbed();
    if (how === 'pause') machine.pause();
    else if (how === 'kill') machine.stop();
    else machine.crash();
    this.#duringFaults(forMs, () => {
      if (how === 'pause') machine.resume();
      else member.boot();
    });
  }

  #readdress(step: Extract<ClusterStep, { is: 'readdress' }>): void {
    const moving = step.nodes.map((node) => this.members[node]);
    // Stagger the restarts, so that some nodes first learn the new addresses through gossip.
    for (const [i, member] of moving.entries()) {
      this.#stop(member, step.how, Math.ceil((step.forMs * (i + 1)) / moving.length));
    }
    const machines = moving.map(({ machine }) => machine);
    this.#addresses.reassign(machines, step.reusesAddresses);
    for (const { address, name } of machines) this.#record(name, `moves to ${address}`);
  }

  /** Injects a pending fault if the member's migration has reached that fault's state. */
  #strike(member: ClusterMember): void {
    const [job] = member.cluster?.slotMigrations.jobs ?? [];
    if (job === undefined || job.isTold || this.#isHealed) return;
    const at = this.#strikes.findIndex((each) => {
      return each.end === job.operation && each.at === job.state;
    });
    if (at < 0) return;
    const [{ forMs, how }] = this.#strikes.splice(at, 1);
    this.#record(member.name, `⚡ ${how} at ${job.state}`);
    const otherId = job.operation === 'export' ? job.targetId : job.sourceId;
    const other = this.members.find(({ cluster }) => cluster?.myself.id === otherId);
    const { world } = this;
    // Inject the fault in a new event, after the event that changed the migration's state.
    world.after(1, () => {
      switch (how) {
        case 'cut':
          if (other !== undefined) this.#cut(member.machine, other.machine, forMs);
          return;
        case 'snip':
          if (other !== undefined) world.wire.snip(member.machine, other.machine, 1);
          return;
        case 'failover':
          this.members
            .find(({ cluster }) => cluster?.myself.primary?.id === member.cluster?.myself.id)
            ?.order(({ operator }) => operator.failOver('plain'));
          return;
        case 'flush':
          this.#requestClient.ask(member.machine.address, ['FLUSHALL'], () => {});
          return;
        case 'cancel':
          this.#requestClient.ask(
            member.machine.address,
            ['CLUSTER', 'CANCELSLOTMIGRATIONS'],
            () => {},
          );
          return;
        default:
          this.#stop(member, how, forMs);
      }
    });
  }

  /** Runs `run` after a delay, unless all faults have been healed by then. */
  #duringFaults(afterMs: number, run: () => void): void {
    this.world.after(afterMs * usPerMs, () => {
      if (this.#isHealed) return;
      run();
      this.#outages.disturbed();
    });
  }

  /** Reassigns slots without their keys, as `--cluster fix` does for an unreachable shard. */
  #assign(count: number, to: ClusterMember): void {
    const { cluster } = to;
    if (cluster?.myself.isPrimary !== true) return;
    const keys = this.#callers.flatMap(({ written }) => [...written.keys()]);
    // Skip slots that are being migrated.
    const isOpen = (slot: number): boolean =>
      this.#mover.isMoving(slot) ||
      this.members.some((member) => {
        const { importingFrom, migratingTo } = member.cluster?.slots ?? {};
        return importingFrom?.has(slot) === true || migratingTo?.has(slot) === true;
      });
    const slots = [...new Set(keys.map(slotOf))].filter((slot) => {
      const owner = cluster.slots.owners[slot];
      return owner !== undefined && owner !== cluster.myself && !isOpen(slot);
    });
    const [owner] = slots.map((slot) => cluster.slots.owners[slot]);
    const all = Array.from({ length: slotCount }, (_, slot) => slot);
    const theirs = all.filter((slot) => cluster.slots.owners[slot] === owner && !isOpen(slot));
    to.order(({ myself, operator }) => {
      for (const slot of count === 0 ? theirs : slots.slice(0, count)) {
        const id = cluster.slots.owners[slot]?.id ?? '';
        operator.setSlot(slot, { to: 'importing', id });
        operator.setSlot(slot, { to: 'node', id: myself.id });
      }
      return undefined;
    });
  }

  /** Migrates up to `count` non-empty slots to `to`. */
  #move(count: number, to: ClusterMember): void {
    if (to.cluster?.myself.isPrimary !== true) return;
    const keys = this.#callers.flatMap(({ written }) => [...written.keys()]);
    const slots = new Set(keys.map(slotOf));
    let left = count;
    if (this.#scenario.movesWhole) {
      this.#mover.moveWhole([...slots], count, to);
      return;
    }
    for (const slot of slots) {
      const owner = to.cluster.slots.owners[slot];
      const from = this.members.find(({ cluster }) => cluster?.myself.id === owner?.id);
      if (from === undefined || from === to || left-- <= 0) continue;
      this.#mover.move(slot, from, to);
    }
  }

  // Healing and final checks.

  #converge(): void {
    const { members, observer, world } = this;
    this.#isHealed = true;
    this.#outages.disturbed();
    this.#record('', 'all faults are healed');
    world.wire.healAll();
    for (const { machine } of members) machine.resume();
    for (const member of members) member.boot();
    if (!this.#settles()) return;
    for (const caller of this.#callers) caller.isDone = true;
    let nextFixUs = world.nowUs;
    let isFixed = false;
    const isRepaired = this.#run(() => {
      if (world.nowUs < nextFixUs) return false;
      nextFixUs = world.nowUs + fixPeriodUs;
      const wasFixed = isFixed;
      isFixed = this.#mover.fix();
      return isFixed && wasFixed;
    }, convergenceUsMax);
    if (!isRepaired) observer.report('L', 'slots remain open');
    if (observer.violations.length > 0 || !this.#settles()) return;
    observer.verify(members);
    if (this.#losesNothing || this.#keepsMemory) this.#checkWrites();
    if (observer.violations.length > 0) return;
    const recoveryChecks = new RecoveryChecks({
      members,
      observer,
      world,
      scenario: this.#scenario,
      tell: (who, text) => this.#record(who, text),
      runs: (condition, limitUs) => this.#runSlowly(condition, limitUs),
    });
    recoveryChecks.play();
  }

  /** Returns true if the cluster converges in time and stays converged for a while. */
  #settles(): boolean {
    const { members, observer, world } = this;
    let sinceUs = 0;
    const isSettled = this.#runSlowly(() => {
      if (observer.convergenceProblem(members) !== undefined) sinceUs = 0;
      else if (sinceUs === 0) sinceUs = world.nowUs;
      return sinceUs > 0 && world.nowUs - sinceUs > fixPeriodUs;
    }, convergenceUsMax);
    if (!isSettled)
      observer.report(
        'L',
        observer.convergenceProblem(members) ?? 'the cluster did not remain stable',
      );
    return isSettled && observer.violations.length === 0;
  }

  #rush({ afterUs, forMs, hangAfterUs, node }: Extract<ClusterStep, { is: 'rush' }>): void {
    const { members, world } = this;
    const { successors, primary } = this.#shardOf(members[node]);
    for (const [i, successor] of successors.entries()) {
      world.after(afterUs[i % afterUs.length], () => {
        if (!this.#isHealed) successor.order(({ operator }) => operator.failOver('plain'));
      });
    }
    if (forMs === 0 || primary === undefined) return;
    world.after(hangAfterUs, () => {
      if (!this.#isHealed) this.#stop(primary, 'pause', forMs);
    });
  }

  /**
   * True if the scenario must not lose any acknowledged write. That is the case if no node fails,
   * if nodes fail only briefly and keep their data, or if replicas must acknowledge each write.
   * It is also true for the `rushes` profile, in which several replicas get CLUSTER FAILOVER at
   * once. If that profile pauses a primary, however, `#isInLedger` allows some writes to be lost.
   */
  get #losesNothing(): boolean {
    const { appendsAlways, nodeTimeoutMs, profile, steps } = this.#scenario;
    if (profile !== 'handovers') return ['moves', 'rushes', 'confirmed'].includes(profile);
    return steps.every((step) => {
      if (step.is !== 'strike' || step.how === 'cancel' || step.how === 'snip') return true;
      const isShort = step.forMs < nodeTimeoutMs / 2;
      return step.how !== 'flush' && step.how !== 'failover' && appendsAlways && isShort;
    });
  }

  /**
   * True if no node restarts in this scenario. Every lost write must then be in some node's ledger.
   * A ledger is the set of files in which a node records the writes that it had to discard.
   */
  get #keepsMemory(): boolean {
    const { profile } = this.#scenario;
    return profile === 'partitions' || profile === 'losses';
  }

  /** Checks that every acknowledged write is in the data set or, if allowed, in a ledger. */
  #checkWrites(): void {
    // Use new connections, because the old ones may lead to machines that lost power.
    const requestClient = new RequestClient(this.#requestClient.platform);
    let waiting = 0;
    for (const { written } of this.#callers) {
      for (const [key, entry] of written) {
        const owner = this.members[0].cluster?.slots.owners[slotOf(key)];
        const member = this.members.find(({ cluster }) => cluster?.myself.id === owner?.id);
        if (member === undefined || entry.kept.length === 0) continue;
        waiting++;
        const { kind, sent } = entry;
        requestClient.ask(member.machine.address, kind.read(key, sent), (reply) => {
          waiting--;
          this.#checkValues(key, entry, kind.values(reply, sent));
        });
      }
    }
    this.#run(() => waiting === 0, convergenceUsMax);
  }

  #checkValues(key: string, { kept, sent }: Written, values: readonly string[]): void {
    const isThere = new Set(values);
    const lost = kept.filter((value) => !isThere.has(value) && !this.#isInLedger(key, value));
    const known = new Set(sent);
    const foreign = values.filter((value) => !known.delete(value));
    if (lost.length + foreign.length === 0) return;
    this.observer.report(
      'W',
      `${key} is missing [${lost.join()}] and has unexpected [${foreign.join()}]`,
    );
  }

  /**
   * Returns true if the scenario is allowed to lose writes and some node has recorded this write in
   * its ledger of discarded writes.
   */
  #isInLedger(key: string, value: string): boolean {
    const { steps, syncReplicas } = this.#scenario;
    const hangs = steps.some((step) => step.is === 'rush' && step.forMs > 0);
    if (syncReplicas > 0 || !(hangs || this.#keepsMemory)) return false;
    const word = `\r\n${textKey(key, value)}\r\n`;
    return this.members.some(({ server }) => {
      const { ledger } = server?.replication ?? {};
      return ledger?.files().some(({ name }) => ledger.read(name)?.includes(word));
    });
  }
}
