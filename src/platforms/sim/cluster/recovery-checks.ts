/**
 * Operations that must succeed once the cluster has healed and converged. Each operation is enabled
 * by the scenario option in the left column. The names in backticks are values of that option,
 * which select variants of the operation:
 *
 *   handover   a replica receives CLUSTER FAILOVER and takes over within the failover timeout
 *              `struck`: a primary briefly loses power just after voting for the replica
 *              `rivals`: replicas of two shards fail over at once, and may split the vote
 *              `seized`: the replica uses TAKEOVER, and then the former primary does the same
 *   givesSlot  a primary gives a slot to another primary, and bumps its own epoch before all nodes
 *              have learned of the transfer; the slot must stay with the new owner
 *   loses      a primary fails permanently, and a replica serves its slots within a time limit
 *              `unheard`: the primary has a new epoch that its replicas have not learned
 *              `joined`: the primary has just gained a replica that has none of its data yet
 *
 * (1) No other faults are injected, so every operation must complete.
 */
import { samplePeriodUs, usPerMs } from '../harness/stage.ts';
import type { ClusterMember } from './member.ts';
import { splitVoteMs } from './outages.ts';
import type { ClusterStage } from './stage.ts';

/** Timeout of a manual failover. */
const handoverUsMax = 5_000_000;
/** The longest backoff of an election is four node timeouts, and at least this. */
const electionMsMin = 4000;
const voteUs = 1_000_000;
const gossipUs = 300_000;
const outageUs = 200_000;
/**
 * A failed primary can be replaced only if the remaining voters (primaries with slots) are a
 * majority. That requires at least this many voters in total (docs/operations/cluster.md).
 */
const votersMin = 3;

export class RecoveryChecks {
  readonly #stage: ClusterStage;

  constructor(stage: ClusterStage) {
    this.#stage = stage;
  }

  play(): void {
    const { givesSlot, handover, loses } = this.#stage.scenario;
    if (givesSlot && !this.#give()) return;
    if (handover === 'seized' && !this.#seize()) return;
    const isAsked = handover !== 'none' && handover !== 'seized';
    if (isAsked && !this.#handOver(handover)) return;
    if (loses !== 'nobody') this.#lose(loses);
  }

  /** Returns the primaries that have both slots and replicas. The seed decides which is first. */
  #leaders(): ClusterMember[] {
    const { members, scenario } = this.#stage;
    const first = scenario.seed % members.length;
    return [...members.slice(first), ...members.slice(0, first)].filter(({ cluster }) => {
      return cluster?.myself.isVoter === true && cluster.myself.replicas.length > 0;
    });
  }

  #replicasOf(leader: ClusterMember): ClusterMember[] {
    const { myself } = leader.cluster ?? {};
    return this.#stage.members.filter(({ cluster }) => cluster?.myself.primary?.id === myself?.id);
  }

  #handOver(how: 'plain' | 'struck' | 'rivals'): boolean {
    const { members, observer } = this.#stage;
    const leaders = this.#leaders().slice(0, how === 'rivals' ? 2 : 1);
    const successors = leaders.map((leader) => this.#replicasOf(leader)[0]);
    const ids = leaders.map(({ id }) => id);
    if (successors.length === 0) return true;
    const votes = observer.totals.get('votes');
    for (const successor of successors) {
      this.#stage.record(successor, 'receives a failover request');
      successor.order(({ operator }) => operator.failOver(how === 'rivals' ? 'force' : 'plain'));
    }
    if (how === 'struck') {
      this.#run(() => observer.totals.get('votes') !== votes, handoverUsMax);
      this.#strike(observer.voter);
    }
    // A different replica may win if it received a failover request before the cluster healed.
    const hasLed = (): boolean =>
      successors.some(
        ({ cluster }, i) => cluster !== undefined && cluster.myself.primary?.id !== ids[i],
      );
    const isDone = this.#run(hasLed, handoverUsMax);
    if (how === 'rivals') return this.#isWhole(members, 2 * handoverUsMax);
    if (!isDone && this.#stage.isSound)
      observer.report('I17', `${successors[0].name} did not complete the requested failover`);
    return isDone && this.#isWhole(members, 2 * handoverUsMax);
  }

  #give(): boolean {
    const { members, observer, world } = this.#stage;
    const [giver, taker] = this.#leaders();
    const slot = giver?.cluster?.myself.slots.ranges()[0]?.[0];
    const [from, to] = [giver, taker].map((member) => member?.id ?? '');
    if (to === '' || slot === undefined) return true;
    if ((giver.server?.cluster?.dataState.keysInSlot(slot) ?? 0) > 0) return true;
    this.#stage.record(giver, `gives slot ${slot} to ${taker.name}`);
    const others = members.filter((member) => member !== giver && member !== taker);
    for (const { machine } of others) world.wire.cut(taker.machine, machine);
    taker.order(({ operator }) => operator.setSlot(slot, { to: 'importing', id: from }));
    taker.order(({ operator }) => operator.setSlot(slot, { to: 'node', id: to }));
    const epoch = taker.cluster?.currentEpoch ?? 0;
    this.#run(() => (giver.cluster?.currentEpoch ?? 0) >= epoch, handoverUsMax);
    giver.order(({ operator }) => operator.setSlot(slot, { to: 'node', id: to }));
    this.#renew(giver);
    for (const { machine } of others) world.wire.heal(taker.machine, machine);
    if (!this.#isWhole(members, 2 * handoverUsMax)) return false;
    // Compare with the current primary of the taker's shard. A replica with an earlier failover
    // request may have replaced the taker in the meantime.
    const isGiven = taker.cluster?.slots.owners[slot] === taker.cluster?.myself.head;
    if (!isGiven) observer.report('I30', `slot ${slot} went back to ${giver.name}`);
    return isGiven;
  }

  /** Bumps the member's epoch and waits for the new epoch to reach the connected nodes. */
  #renew(member: ClusterMember): void {
    member.order((cluster) => {
      cluster.bumpEpoch();
      cluster.gossip.announce();
    });
    const { world } = this.#stage;
    const saidUs = world.nowUs;
    this.#run(() => world.nowUs > saidUs + gossipUs, handoverUsMax);
  }

  /**
   * A replica takes over without votes, and then its former primary does the same. Each takeover
   * needs a new epoch, or the other nodes reject it.
   */
  #seize(): boolean {
    const { members, observer } = this.#stage;
    const [leader] = this.#leaders();
    const [successor] = leader === undefined ? [] : this.#replicasOf(leader);
    if (successor === undefined) return true;
    return [successor, leader].every((member) => {
      this.#stage.record(member, 'takes over without votes');
      member.order(({ operator }) => operator.failOver('takeover'));
      if (!this.#isWhole(members, 2 * handoverUsMax)) return false;
      const hasTaken = member.cluster?.myself.isPrimary === true;
      if (!hasTaken)
        observer.report('I17', `${member.name} took over, but the other nodes did not accept it`);
      return hasTaken;
    });
  }

  /** Briefly cuts the power of the node with this ID. */
  #strike(id: string): void {
    const { observer, world } = this.#stage;
    const voter = observer.memberOf(id);
    if (voter === undefined) return;
    this.#stage.record(voter, 'loses power');
    voter.machine.crash();
    world.after(outageUs, () => voter.boot());
  }

  #lose(how: 'one' | 'unheard' | 'joined'): void {
    const { members, observer, scenario } = this.#stage;
    const [victim, other] = this.#leaders();
    // Slot reassignments may have left only two voters. If one fails, the other is not a majority.
    const voters = members.filter(({ cluster }) => cluster?.myself.isVoter === true);
    if (victim === undefined || voters.length < votersMin) return;
    if (how === 'unheard' && other !== undefined) this.#renewUnheard(victim, other);
    if (how === 'joined' && other !== undefined) {
      const id = victim.id ?? '';
      this.#replicasOf(other)[0].order(({ operator }) => operator.replicate(id));
    }
    this.#stage.record(victim, 'is permanently removed');
    // Leave any partitions in place, so that the victim's delayed packets are never delivered.
    victim.machine.crash();
    const left = members.filter((member) => member !== victim);
    const { handover, nodeTimeoutMs, replicasEach } = scenario;
    const foundOutMs = 3 * nodeTimeoutMs;
    const retryUs = Math.max(4 * nodeTimeoutMs, electionMsMin) * usPerMs;
    const votedUs = (2 + replicasEach) * voteUs;
    const usualUs = foundOutMs * usPerMs + votedUs + handoverUsMax;
    const splits = observer.splitEpochs.size;
    if (this.#run(() => observer.convergenceProblem(left) === undefined, usualUs)) return;
    // Allow time for a second election if the vote was split. Also allow it after `struck`, because
    // the restarted node may have noticed the failure late.
    const splitUs = observer.splitEpochs.size > splits ? splitVoteMs * usPerMs : 0;
    this.#isWhole(left, handover === 'struck' ? retryUs : splitUs);
  }

  /** Bumps the victim's epoch while it is partitioned from its replicas. */
  #renewUnheard(victim: ClusterMember, other: ClusterMember): void {
    const { world } = this.#stage;
    other.order((cluster) => cluster.bumpEpoch());
    const epoch = other.cluster?.currentEpoch ?? 0;
    this.#run(() => (victim.cluster?.currentEpoch ?? 0) >= epoch, handoverUsMax);
    for (const { machine } of this.#replicasOf(victim)) {
      world.wire.cut(victim.machine, machine);
      world.wire.cut(machine, victim.machine);
    }
    this.#renew(victim);
  }

  #run(condition: () => boolean, limitUs: number): boolean {
    return this.#stage.run(condition, limitUs, samplePeriodUs);
  }

  #isWhole(members: readonly ClusterMember[], limitUs: number): boolean {
    const problem = (): string | undefined => this.#stage.observer.convergenceProblem(members);
    return this.#stage.expect('I42', problem, limitUs, samplePeriodUs);
  }
}
