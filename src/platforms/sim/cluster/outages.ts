/**
 * Measures how long a slot is unavailable although it could be served, and checks this invariant:
 *
 *   I55  if a majority of the voters (the primaries with slots) and a node with the slot's data can
 *        all reach each other, the slot is served within the documented time limit
 *
 * If nothing else fails, the limit is the sum of three parts. Detecting the failure takes two node
 * timeouts. The election takes one second per replica, plus one second. The result then needs
 * `propagationMs` to reach the other nodes.
 *
 * (1) The time counts from the latest start or end of a fault, since either may restart the
 *     failover.
 * (2) Each further failed primary adds `turnMs`, and a split vote adds `splitVoteMs`. If an earlier
 *     fault has interrupted an election, its votes may still be bound to its candidate, and that
 *     adds up to four node timeouts (at least four seconds).
 * (3) One slot per shard is checked. If any shard has lost its data permanently, no slot is
 *     expected to be served, because of `cluster-require-full-coverage`.
 */
import { slotCount } from '../../../common/base/crc16.ts';
import type { ClusterNode } from '../../../topologies/cluster/node.ts';
import { largestClique } from '../clique.ts';
import type { ClusterMember } from './member.ts';
import type { ClusterObserver } from './observer.ts';
import type { ClusterScenario } from './scenario.ts';
import type { ClusterStage } from './stage.ts';

const secondMs = 1000;
/**
 * Time for the election result to reach the other nodes. It includes the time that a primary waits
 * after a partition before it serves clients again.
 */
const propagationMs = 2500;
const electionMsMin = 4 * secondMs;
const turnMs = 250;
export const splitVoteMs = 3 * secondMs;

interface Outage {
  readonly sinceMs: number;
  readonly hasVoted: boolean;
  /** Number of split votes before the outage began. */
  readonly splits: number;
  /** The most primaries that have been marked as failed at once. */
  failed: number;
}

export class SlotOutages {
  readonly #members: readonly ClusterMember[];
  readonly #observer: ClusterObserver;
  readonly #scenario: ClusterScenario;
  readonly #slots: readonly number[];
  readonly #open = new Map<number, Outage>();

  constructor({ members, observer, scenario }: ClusterStage) {
    this.#members = members;
    this.#observer = observer;
    this.#scenario = scenario;
    const { shards } = scenario;
    this.#slots = Array.from({ length: shards }, (_, i) => Math.floor((slotCount * i) / shards));
  }

  /** Restarts the outage timers. Called when a fault starts or ends. */
  disturbed(): void {
    this.#open.clear();
  }

  check(nowMs: number): void {
    const awake = this.#members.filter(({ cluster, machine }) => {
      return cluster !== undefined && !machine.isPaused;
    });
    const group = largestClique(awake);
    const ids = new Set(group.map(({ id }) => id));
    const isMajority = group.every(({ cluster }) => {
      const voters = cluster?.members.all.filter(({ isVoter }) => isVoter) ?? [];
      const here = voters.filter(({ id }) => ids.has(id));
      return here.length > voters.length / 2;
    });
    const isPromised = isMajority && this.#slots.every((slot) => this.#hasData(group, slot));
    for (const slot of this.#slots) {
      if (!isPromised || isServed(group, awake, slot)) this.#open.delete(slot);
      else this.#wait(group, slot, nowMs);
    }
  }

  /** Returns true if the group contains the slot's owner or a replica that can take over. */
  #hasData(group: readonly ClusterMember[], slot: number): boolean {
    const ids = new Set(ownersOf(group, slot).map((owner) => owner?.id));
    return group.some((member) => {
      const myself = member.cluster?.myself;
      if (myself === undefined) return false;
      if (myself.isPrimary) return ids.has(myself.id);
      return ids.has(myself.primary?.id) && this.#observer.hasPrimaryData(member);
    });
  }

  #wait(group: readonly ClusterMember[], slot: number, nowMs: number): void {
    const splits = this.#observer.splitEpochs.size;
    const outage = this.#open.get(slot) ?? {
      sinceMs: nowMs,
      // If the owner of any slot has failed, all slots are unavailable (3). Recent votes on
      // replacing that owner can therefore prolong this slot's outage too.
      hasVoted: this.#slots.some((each) => {
        const hasFailed = ownersOf(group, each).some((owner) => owner?.hasFailed === true);
        return (each === slot || hasFailed) && this.#hasVoted(group, each);
      }),
      splits,
      failed: 1,
    };
    this.#open.set(slot, outage);
    const known = group[0].cluster?.members.all ?? [];
    const failed = known.filter(({ hasFailed, isVoter }) => hasFailed && isVoter);
    outage.failed = Math.max(outage.failed, failed.length);
    const waitedMs = nowMs - outage.sinceMs;
    if (waitedMs <= this.#limitMs(outage)) return;
    this.#observer.report('I55', `slot ${slot} has been unavailable for ${waitedMs.toFixed(0)} ms`);
  }

  #hasVoted(group: readonly ClusterMember[], slot: number): boolean {
    const { nodeTimeoutMs } = this.#scenario;
    return group.some(({ cluster }) => {
      const votedMs = cluster?.slots.owners[slot]?.vote?.atMs ?? 0;
      return cluster !== undefined && votedMs !== 0 && cluster.nowMs - votedMs < 4 * nodeTimeoutMs;
    });
  }

  #limitMs({ failed, hasVoted, splits }: Outage): number {
    const { nodeTimeoutMs, replicasEach } = this.#scenario;
    const splitMs = this.#observer.splitEpochs.size > splits ? splitVoteMs : 0;
    const retryMs = hasVoted ? Math.max(4 * nodeTimeoutMs, electionMsMin) : splitMs;
    const electionsMs = (1 + replicasEach) * secondMs + (failed - 1) * turnMs + retryMs;
    return 2 * nodeTimeoutMs + electionsMs + propagationMs;
  }
}

/** Returns the owner of the slot according to each member. */
function ownersOf(group: readonly ClusterMember[], slot: number): (ClusterNode | undefined)[] {
  return group.map(({ cluster }) => cluster?.slots.owners[slot]);
}

/**
 * Returns true if the group agrees on the slot's owner and that owner is serving clients. The owner
 * need not be in the group, because it may serve clients even if some nodes cannot reach it.
 */
function isServed(
  group: readonly ClusterMember[],
  awake: readonly ClusterMember[],
  slot: number,
): boolean {
  const ids = new Set(ownersOf(group, slot).map((owner) => owner?.id));
  const [id] = ids;
  const server = awake.find(({ cluster }) => cluster?.myself.id === id)?.cluster;
  return ids.size === 1 && server?.myself.isPrimary === true && server.health.isOk;
}
