/**
 * A primary's part in an election: whom it gives its vote. The replica's part is in election.ts.
 *
 * (1) A primary gives one vote an epoch. That is on its disk before the vote leaves.
 * (2) After a vote a primary gives none about the same primary for two node timeouts. A request
 *     that comes in this pause is answered at its end. Else siblings that ask in turn would each
 *     find some voters in the pause that the other has caused, and none would get a majority.
 */
import { slotCount } from '../base/crc16.ts';
import { type Header, marks } from './bus/packet.ts';
import type { Cluster } from './cluster.ts';
import { type ClusterNode, nodeFlags } from './node.ts';
import { hasSlot } from './slot-set.ts';

const electionMsMin = 2000;

/** How long a candidate waits for its votes. */
export function electionMs({ settings }: Cluster): number {
  return Math.max(2 * settings.nodeTimeoutMs, electionMsMin);
}

/** (2) */
export function votePauseMs({ settings }: Cluster): number {
  return 2 * settings.nodeTimeoutMs;
}

/** A request for our vote that has come too early, see (2). */
interface EarlyRequest {
  readonly candidate: ClusterNode;
  readonly primary: ClusterNode;
  readonly request: Header;
  readonly atMs: number;
}

export class Voter {
  readonly #cluster: Cluster;
  /** The latest: it has the epoch that we can vote in. */
  #early: EarlyRequest | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** A replica wants our vote. */
  asked(candidate: ClusterNode, request: Header): void {
    const cluster = this.#cluster;
    if (!cluster.myself.isVoter) return;
    const refusal = this.#refusalOf(candidate, request);
    if (refusal !== undefined) {
      cluster.log('warning', `Failover auth denied to ${candidate.shown}: ${refusal}`);
      cluster.note('vote-refused', candidate, refusal);
      this.#keepIfEarly(candidate, request);
      return;
    }
    this.#grant(candidate, request);
  }

  /** A failover that an operator has asked for is given up long before the pause is over. */
  #keepIfEarly(candidate: ClusterNode, request: Header): void {
    const { currentEpoch, nowMs } = this.#cluster;
    const { primary } = candidate;
    if (request.currentEpoch < currentEpoch || (request.marks & marks.forced) !== 0) return;
    if (primary === undefined || this.#pauseLeftMs(primary) === 0) return;
    // The slots are bytes of the packet, which the next one overwrites.
    const kept = { ...request, slots: Uint8Array.from(request.slots) };
    this.#early = { candidate, primary, request: kept, atMs: nowMs };
  }

  /** Judges a request that came too early as if it came now, unless its election is over. */
  tick(): void {
    if (this.#early === undefined || this.#pauseLeftMs(this.#early.primary) > 0) return;
    const { atMs, candidate, primary, request } = this.#early;
    const { myself, nowMs } = this.#cluster;
    this.#early = undefined;
    const isOpen = candidate.primary === primary && nowMs - atMs < electionMs(this.#cluster);
    if (!isOpen || candidate.isInDoubt || !myself.isVoter) return;
    // One that is further asks, too, and has writes that this one would lose.
    const isAhead = (sibling: ClusterNode): boolean =>
      sibling.offset > candidate.offset && !sibling.isInDoubt && !sibling.is(nodeFlags.noFailover);
    if (primary.replicas.some(isAhead)) return;
    if (this.#refusalOf(candidate, request) === undefined) this.#grant(candidate, request);
  }

  #pauseLeftMs({ votedMs }: ClusterNode): number {
    const cluster = this.#cluster;
    return votedMs === 0 ? 0 : Math.max(0, votedMs + votePauseMs(cluster) - cluster.nowMs);
  }

  #grant(candidate: ClusterNode, request: Header): void {
    const cluster = this.#cluster;
    const { currentEpoch, nowMs } = cluster;
    cluster.lastVoteEpoch = currentEpoch;
    if (candidate.primary !== undefined) candidate.primary.votedMs = nowMs;
    cluster.vowed();
    cluster.log('notice', `Failover auth granted to ${candidate.shown} for epoch ${currentEpoch}`);
    cluster.note('vote-granted', candidate, `offset=${request.offset}`);
    // The request came over the inbound connection, so that one works. Our own may be from before a
    // crash of the candidate, and a vote that is lost costs a whole election.
    const { inboundLink, link } = candidate;
    cluster.send(inboundLink?.isOpen === true ? inboundLink : link, { is: 'auth-ack' });
  }

  #refusalOf(candidate: ClusterNode, request: Header): string | undefined {
    const { currentEpoch, lastVoteEpoch } = this.#cluster;
    const { primary } = candidate;
    if (request.currentEpoch < currentEpoch) {
      return `reqEpoch (${request.currentEpoch}) < curEpoch(${currentEpoch})`;
    }
    if (lastVoteEpoch === currentEpoch) return `already voted for epoch ${currentEpoch}`;
    if (candidate.isPrimary) return 'it is a master node';
    if (primary === undefined) return "I don't know its master";
    if (!primary.hasFailed && (request.marks & marks.forced) === 0) return 'its master is up';
    const leftMs = this.#pauseLeftMs(primary);
    if (leftMs > 0) return `can't vote about this master before ${leftMs} milliseconds`;
    return this.#staleClaim(candidate, request);
  }

  /** A slot that somebody has taken since: the candidate is told, so that it can catch up. */
  #staleClaim(candidate: ClusterNode, request: Header): string | undefined {
    const { reception, slots } = this.#cluster;
    for (let slot = 0; slot < slotCount; slot++) {
      if (!hasSlot(request.slots, slot) || slots.yields(slot, request.configEpoch + 1)) continue;
      const owner = slots.owners[slot];
      if (owner === undefined) continue;
      reception.update(candidate, owner);
      return `slot ${slot} epoch (${owner.configEpoch}) > reqEpoch (${request.configEpoch})`;
    }
    return undefined;
  }
}
