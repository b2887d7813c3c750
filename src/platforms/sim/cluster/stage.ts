/**
 * Runs a cluster scenario: creates the cluster, injects the faults and checks that it converges.
 *
 *   create ──▶ faults ──▶ heal ──▶ converge ──▶ close open slots ──▶ check ──▶ recovery checks
 */
import { slotCount } from '../../../common/base/crc16.ts';
import { environmentArgs } from '../environment.ts';
import { Stage, samplePeriodUs, usPerMs } from '../harness/stage.ts';
import type { Topology } from '../harness/topology.ts';
import { RequestClient } from '../request-client.ts';
import { AddressPool } from './addresses.ts';
import { ClusterCaller, slotOf, type Written } from './caller.ts';
import { ClusterMember } from './member.ts';
import { Mover } from './mover.ts';
import { bootCluster } from './nodes-files.ts';
import { ClusterObserver } from './observer.ts';
import { SlotOutages } from './outages.ts';
import { RecoveryChecks } from './recovery-checks.ts';
import {
  allowsMoves,
  type ClusterScenario,
  type ClusterStep,
  clusterProfiles,
  drawCluster,
  namedProfiles,
} from './scenario.ts';
import { textKey } from './written-values.ts';
import { zoneOf } from './zones.ts';

const foundUsMax = 60_000_000;
type StepOf<Kind> = Extract<ClusterStep, { readonly is: Kind }>;

/**
 * The time limit for convergence. It is long enough to detect a failure, clear a stale FAIL flag,
 * hold three elections, rejoin the cluster and complete a full sync.
 */
const convergenceUsMax = 90_000_000;
const reshardPeriodUs = 1_000_000;
const reshardSlots = 3;
const fixPeriodUs = 500_000;
const promotedLine = /configEpoch set to (\d+) after successful failover$/;
const electionLine = 'Starting a failover election';

export const cluster: Topology<ClusterScenario> = {
  profiles: [...clusterProfiles, ...namedProfiles],
  draw: drawCluster,
  stage: (scenario) => new ClusterStage(scenario),
  simplify: (it) => (it.callers > 1 ? [{ ...it, callers: it.callers - 1 }] : []),
};

export class ClusterStage extends Stage<ClusterScenario, ClusterMember> {
  /** The environment must not weaken an AOF that the scenario relies on. */
  readonly #args = [
    ...environmentArgs(this.world.environment),
    ...(this.scenario.appendsAlways ? ['--appendfsync', 'always'] : []),
  ];
  readonly members = Array.from(
    { length: this.scenario.shards * (1 + this.scenario.replicasEach) + this.scenario.idlers },
    (_, i) => new ClusterMember(this.world.addMachine(`n${i + 1}`), this.scenario, this.#args),
  );
  readonly observer = new ClusterObserver(this.members);
  readonly #operator = new RequestClient(this.world.addMachine('operator').boot());
  readonly #mover = new Mover(this.#operator, this.members, (from, to) => this.#stall(from, to));
  readonly #callers: readonly ClusterCaller[] = Array.from(
    { length: this.scenario.callers },
    (_, i) => new ClusterCaller(`c${i + 1}`, this, this.#mover),
  );
  readonly #addresses = new AddressPool();
  /** Undefined until the cluster has formed. */
  #outages: SlotOutages | undefined;
  /** Pending faults. Each is injected when a slot migration reaches the state that it names. */
  readonly #strikes: StepOf<'strike'>[] = [];
  /** A pending fault that is injected when the next election starts. */
  #ambush: StepOf<'ambush'> | undefined;

  protected begin(): void {
    const { members, observer, scenario, world } = this;
    world.wire.tap = (from, to, bytes) => observer.sent(from, to.name, bytes, world.nowUs);
    bootCluster(members, scenario, world.forkRandom());
    this.run(() => members.every(({ server }) => server !== undefined), foundUsMax);
    // Skip the delay before a newly started primary serves clients. In a new cluster, no other node
    // can have taken over its slots.
    for (const { cluster } of members) if (cluster !== undefined) cluster.health.isNew = true;
    this.expect('L', () => observer.convergenceProblem(members), foundUsMax, samplePeriodUs);
    if (scenario.environment === undefined) world.turnUs = scenario.turnUs;
    this.record(undefined, 'the cluster has formed');
    this.#outages = new SlotOutages(this);
    for (const caller of this.#callers) caller.next();
    if (world.environment.keepsResharding && allowsMoves(scenario.profile)) this.#keepResharding();
  }

  #keepResharding(): void {
    this.world.after(reshardPeriodUs, () => {
      if (this.isHealed) return;
      const owners = this.members.filter(({ cluster }) => cluster?.myself.isVoter === true);
      const to = owners[this.#operator.platform.random.below(Math.max(1, owners.length))];
      if (to !== undefined && this.#mover.isIdle) this.#move(reshardSlots, to);
      this.#keepResharding();
    });
  }

  protected override inspected(member: ClusterMember): void {
    if (this.#strikes.length > 0) this.#strike(member);
  }

  protected override logged(member: ClusterMember, line: string): void {
    const epoch = promotedLine.exec(line)?.[1];
    if (epoch !== undefined) this.observer.won(member, Number(epoch));
    if (this.#ambush !== undefined && line.includes(electionLine))
      this.#spring(this.#ambush, member);
  }

  protected override sample(): void {
    this.#outages?.check(this.world.nowUs / usPerMs);
  }

  protected override disturbed(): void {
    this.#outages?.disturbed();
  }

  // Faults and operator actions.

  protected inject(step: ClusterStep): void {
    const { members } = this;
    if (step.is === 'apart') this.#separate(step);
    else if (step.is === 'strike') this.#strikes.push(step);
    else if (step.is === 'move') this.#move(step.slots, members[step.to]);
    else if (step.is === 'assign') this.#assign(step.slots, members[step.to]);
    else if (step.is === 'readdress') this.#readdress(step);
    else if (step.is === 'zone') this.#failZone(step);
    else if (step.is === 'ambush') this.#ambush = step;
    else if (step.is === 'rush') this.#rush(step);
    else if (step.is !== 'failover') this.injectCommon(step);
    else members[step.member].order(({ operator }) => operator.failOver(step.form));
  }

  #shardOf(member: ClusterMember): [primary: ClusterMember | undefined, ...ClusterMember[]] {
    const id = member.cluster?.myself.head.id;
    const replicas = this.members.filter(({ cluster }) => cluster?.myself.primary?.id === id);
    return [this.members.find((each) => each.id === id), ...replicas];
  }

  #separate({ forMs, isOneWay, mates, member }: StepOf<'apart'>): void {
    const [primary, ...replicas] = this.#shardOf(this.members[member]);
    const rest = this.members.filter((other) => !replicas.includes(other, mates));
    if (primary !== undefined) this.partition([primary], rest, forMs, isOneWay);
  }

  #failZone({ forMs, how, zone }: StepOf<'zone'>): void {
    const inside = this.members.filter((_, i) => zoneOf(i, this.scenario.shards) === zone);
    const outside = this.members.filter((member) => !inside.includes(member));
    if (how === 'deaf') this.partition(outside, inside, forMs, true);
    else if (how === 'mute' || how === 'isolated')
      this.partition(inside, outside, forMs, how === 'mute');
    else for (const member of inside) this.stop(member, how, forMs);
  }

  #spring({ afterUs, forMs, how, member }: StepOf<'ambush'>, candidate: ClusterMember): void {
    this.#ambush = undefined;
    const victim = member === undefined ? candidate : this.members[member];
    this.later(afterUs, () => {
      this.record(victim, `⚡ ${how} during an election`);
      this.stop(victim, how, forMs);
    });
  }

  #rush({ afterUs, forMs, hangAfterUs, member }: StepOf<'rush'>): void {
    const [primary, ...replicas] = this.#shardOf(this.members[member]);
    for (const [i, replica] of replicas.entries()) {
      const request = (): void => replica.order(({ operator }) => operator.failOver('plain'));
      this.later(afterUs[i % afterUs.length], request);
    }
    if (forMs > 0 && primary) this.later(hangAfterUs, () => this.stop(primary, 'pause', forMs));
  }

  #readdress(step: StepOf<'readdress'>): void {
    const moving = step.members.map((i) => this.members[i]);
    // Stagger the restarts, so that some nodes first learn the new addresses through gossip.
    for (const [i, member] of moving.entries()) {
      this.stop(member, step.how, Math.ceil((step.forMs * (i + 1)) / moving.length));
    }
    const machines = moving.map(({ machine }) => machine);
    this.#addresses.reassign(machines, step.reusesAddresses);
    for (const member of moving) this.record(member, `moves to ${member.machine.address}`);
  }

  /** Injects a pending fault if the member's migration has reached that fault's state. */
  #strike(member: ClusterMember): void {
    const [job] = member.cluster?.slotMigrations.jobs ?? [];
    if (job === undefined || job.isTold) return;
    const at = this.#strikes.findIndex((it) => it.end === job.operation && it.at === job.state);
    if (at < 0) return;
    const [{ forMs, how }] = this.#strikes.splice(at, 1);
    const other = this.observer.memberOf(job.operation === 'export' ? job.targetId : job.sourceId);
    const ask = (...words: string[]): void =>
      this.#operator.ask(member.machine.address, words, () => {});
    // Inject the fault in a new event, after the event that changed the migration's state.
    this.later(1, () => {
      this.record(member, `⚡ ${how} at ${job.state}`);
      if (how === 'kill' || how === 'crash' || how === 'pause') this.stop(member, how, forMs);
      else if (how === 'flush') ask('FLUSHALL');
      else if (how === 'cancel') ask('CLUSTER', 'CANCELSLOTMIGRATIONS');
      else if (how === 'failover') {
        const replica = this.members.find((it) => it.cluster?.myself.primary?.id === member.id);
        replica?.order(({ operator }) => operator.failOver('plain'));
      } else if (other && how === 'cut') this.cut(member, other, forMs);
      else if (other) this.world.wire.snip(member.machine, other.machine, 1);
    });
  }

  /** Makes the target of a MIGRATE slow, so that clients meet keys that are in transit. */
  #stall(from: ClusterMember, to: ClusterMember): void {
    const { migrateStallMsMax } = this.world.environment;
    if (migrateStallMsMax === 0 || this.isHealed) return;
    this.cut(from, to, 1 + this.#operator.platform.random.below(migrateStallMsMax));
  }

  /** The slots that clients have written to. */
  get #usedSlots(): number[] {
    return [...new Set(this.#callers.flatMap(({ written }) => [...written.keys()].map(slotOf)))];
  }

  /** Reassigns slots without their keys, as `--cluster fix` does for an unreachable shard. */
  #assign(count: number, to: ClusterMember): void {
    const { cluster } = to;
    if (cluster?.myself.isPrimary !== true) return;
    // Skip slots that are being migrated.
    const isOpen = (slot: number): boolean =>
      this.#mover.isMoving(slot) ||
      this.members.some((member) => {
        const { importingFrom, migratingTo } = member.cluster?.slots ?? {};
        return importingFrom?.has(slot) === true || migratingTo?.has(slot) === true;
      });
    const slots = this.#usedSlots.filter((slot) => {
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
    });
  }

  /** Migrates up to `count` non-empty slots to `to`. */
  #move(count: number, to: ClusterMember): void {
    if (to.cluster?.myself.isPrimary !== true) return;
    let left = count;
    if (this.scenario.movesWhole) {
      this.#mover.moveWhole(this.#usedSlots, count, to);
      return;
    }
    for (const slot of this.#usedSlots) {
      const owner = to.cluster.slots.owners[slot];
      const from = this.observer.memberOf(owner?.id);
      if (from === undefined || from === to || left-- <= 0) continue;
      this.#mover.move(slot, from, to);
    }
  }

  // Healing and final checks.

  protected finish(): void {
    const { members, observer } = this;
    if (!this.#settles()) return;
    for (const caller of this.#callers) caller.isDone = true;
    // The repair is complete when two passes in a row find nothing to do.
    let idlePasses = 0;
    const repair = (): string | undefined => {
      idlePasses = this.#mover.fix() ? idlePasses + 1 : 0;
      return idlePasses >= 2 ? undefined : 'slots remain open';
    };
    if (!this.expect('L', repair, convergenceUsMax, fixPeriodUs) || !this.#settles()) return;
    observer.count('slots moved', this.#mover.moved);
    observer.verify(members);
    if (this.#losesNothing || this.#keepsMemory) this.#checkWrites();
    if (this.isSound) new RecoveryChecks(this).play();
  }

  /** Returns true if the cluster converges in time and stays converged for a while. */
  #settles(): boolean {
    const { members, observer, world } = this;
    let sinceUs: number | undefined;
    const problem = (): string | undefined => {
      const found = observer.convergenceProblem(members);
      sinceUs = found === undefined ? (sinceUs ?? world.nowUs) : undefined;
      const isStable = sinceUs !== undefined && world.nowUs - sinceUs > fixPeriodUs;
      return isStable ? undefined : (found ?? 'the cluster did not remain stable');
    };
    return this.expect('L', problem, convergenceUsMax, samplePeriodUs);
  }

  /**
   * True if the scenario must not lose any acknowledged write. That is the case if no node fails,
   * if nodes fail only briefly and keep their data, or if replicas must acknowledge each write.
   * It is also true for the `rushes` profile, in which several replicas get CLUSTER FAILOVER at
   * once. If that profile pauses a primary, however, `#isInLedger` allows some writes to be lost.
   */
  get #losesNothing(): boolean {
    const { appendsAlways, nodeTimeoutMs, profile, steps } = this.scenario;
    if (profile !== 'handovers')
      return ['moves', 'rushes', 'confirmed', 'rollbacks'].includes(profile);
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
    const { profile } = this.scenario;
    return profile === 'partitions' || profile === 'losses';
  }

  /** Checks that every acknowledged write is in the data set or, if allowed, in a ledger. */
  #checkWrites(): void {
    // Use new connections, because the old ones may lead to machines that lost power.
    const requestClient = new RequestClient(this.#operator.platform);
    let waiting = 0;
    for (const { written } of this.#callers) {
      for (const [key, entry] of written) {
        const owner = this.members[0].cluster?.slots.owners[slotOf(key)];
        const member = this.observer.memberOf(owner?.id);
        if (member === undefined || entry.kept.length === 0) continue;
        waiting++;
        const { kind, sent } = entry;
        requestClient.ask(member.machine.address, kind.read(key, sent), (reply) => {
          waiting--;
          this.#checkValues(key, entry, kind.values(reply, sent));
        });
      }
    }
    this.run(() => waiting === 0, convergenceUsMax);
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
    const { steps, syncReplicas } = this.scenario;
    const hangs = steps.some((step) => step.is === 'rush' && step.forMs > 0);
    if (syncReplicas > 0 || !(hangs || this.#keepsMemory)) return false;
    const word = `\r\n${textKey(key, value)}\r\n`;
    return this.members.some(({ ledger }) => ledger.includes(word));
  }
}
