/**
 * The voter's side of a failover election. The candidate's side is in election.ts. Siblings are
 * replicas of the same primary.
 *
 * (1) A voter grants one vote per epoch, and fsyncs its state before it sends the vote.
 * (2) After voting for a replica, the voter pauses: it refuses that replica's siblings for two node
 *     timeouts. The replica may have won without our knowledge, and a sibling that won next would
 *     discard the writes that it has accepted.
 * (3) The pause does not apply to the same replica, which may retry after a split vote. It ends
 *     early if the replica withdraws, and if the primary has been elected again since.
 *
 * A request that arrives during the pause is saved and reconsidered when the pause ends. If it
 * were discarded, two siblings could keep requesting votes in turn without either winning a
 * majority. Each would be refused by the nodes that had just voted for the other.
 */
import { assert } from '../../../common/base/assert.ts';
import { slotCount } from '../../../common/base/crc16.ts';
import { candidacies, type Header, marks } from '../bus/packet.ts';
import type { Cluster } from '../cluster.ts';
import { type ClusterNode, nodeFlags } from '../node.ts';
import { hasSlot } from '../slot-set.ts';

const electionMsMin = 2000;

/** Returns how long a candidate waits for votes. */
export function electionMs({ settings }: Cluster): number {
  return Math.max(2 * settings.nodeTimeoutMs, electionMsMin);
}

/** Returns the length of the pause in (2). */
export function votePauseMs({ settings }: Cluster): number {
  return 2 * settings.nodeTimeoutMs;
}

/** A vote request that arrived during the pause. See (2). */
interface EarlyRequest {
  readonly candidate: ClusterNode;
  readonly primary: ClusterNode;
  readonly request: Header;
  readonly atMs: number;
}

export class Voter {
  readonly #cluster: Cluster;
  /** Only the latest deferred request is saved, because the epochs of earlier ones are outdated. */
  #early: EarlyRequest | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Handles a replica's vote request. */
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

  /** Called for every packet. Ends the pause if the replica that we voted for has withdrawn. */
  heard(sender: ClusterNode, { currentEpoch, primary: primaryId }: Header): void {
    const { primary } = sender;
    if (primary?.vote?.candidate !== sender || !hasWithdrawn(sender)) return;
    // A packet with an earlier epoch was sent before the request, and a primary's after the win.
    if (currentEpoch >= primary.vote.epoch && primaryId !== '') primary.vote = undefined;
  }

  /**
   * Defers a request that arrives during the pause. A request for a manual failover is not
   * deferred, because it would time out before the pause ends.
   */
  #keepIfEarly(candidate: ClusterNode, request: Header): void {
    const { currentEpoch, nowMs } = this.#cluster;
    const { primary } = candidate;
    if (request.currentEpoch < currentEpoch || (request.marks & marks.forced) !== 0) return;
    if (primary === undefined || this.#pauseLeftMs(candidate, request) === 0) return;
    // `slots` is a view of the receive buffer, which the next packet overwrites.
    const kept = { ...request, slots: Uint8Array.from(request.slots) };
    this.#early = { candidate, primary, request: kept, atMs: nowMs };
  }

  /** Re-evaluates the deferred request when the pause ends, unless its election has expired. */
  tick(): void {
    if (this.#early === undefined) return;
    const { atMs, candidate, primary, request } = this.#early;
    if (this.#pauseLeftMs(candidate, request) > 0) return;
    const { myself, nowMs } = this.#cluster;
    this.#early = undefined;
    const isOpen = candidate.primary === primary && nowMs - atMs < electionMs(this.#cluster);
    if (!isOpen || hasWithdrawn(candidate) || candidate.isPfailOrFail || !myself.isVoter) return;
    // Do not vote if a sibling has a higher replication offset than the candidate. That sibling
    // will also request votes, and its additional writes would be lost if the candidate won.
    const isAhead = (sibling: ClusterNode): boolean =>
      sibling.offset > candidate.offset &&
      !sibling.isPfailOrFail &&
      !sibling.is(nodeFlags.noFailover);
    if (primary.replicas.some(isAhead)) return;
    if (this.#refusalOf(candidate, request) === undefined) this.#grant(candidate, request);
  }

  #pauseLeftMs(candidate: ClusterNode, { configEpoch }: Header): number {
    const cluster = this.#cluster;
    const vote = candidate.primary?.vote;
    if (vote === undefined || vote.candidate === candidate || configEpoch > vote.epoch) return 0;
    return Math.max(0, vote.atMs + votePauseMs(cluster) - cluster.nowMs);
  }

  #grant(candidate: ClusterNode, request: Header): void {
    const cluster = this.#cluster;
    const { currentEpoch, lastVoteEpoch, myself, nowMs } = cluster;
    const { primary } = candidate;
    assert(myself.isVoter, 'voter: only a primary with slots votes');
    assert(primary !== undefined, 'voter: only a replica gets a vote');
    assert(lastVoteEpoch !== currentEpoch, 'voter: an epoch has one vote');
    assert(request.currentEpoch >= currentEpoch, 'voter: a request of a past epoch gets no vote');
    assert(
      this.#pauseLeftMs(candidate, request) === 0,
      'voter: no sibling gets a vote in the pause',
    );
    cluster.lastVoteEpoch = currentEpoch;
    primary.vote = { candidate, epoch: currentEpoch, atMs: nowMs };
    cluster.changedDurably();
    cluster.log('notice', `Failover auth granted to ${candidate.shown} for epoch ${currentEpoch}`);
    cluster.note('vote-granted', candidate, `offset=${request.offset}`);
    // Reply on the inbound link, which has just delivered the request. Our outbound link may be
    // dead if the candidate has crashed since we opened it, and a lost vote can fail the election.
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
    const leftMs = this.#pauseLeftMs(candidate, request);
    if (leftMs > 0) return `can't vote about this master before ${leftMs} milliseconds`;
    return this.#staleClaim(candidate, request);
  }

  /**
   * If the candidate claims a slot with a stale epoch, sends the candidate an UPDATE and returns
   * the reason for refusing the vote.
   */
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

function hasWithdrawn({ candidacy }: ClusterNode): boolean {
  return candidacy === candidacies.idle || candidacy === candidacies.ineligible;
}
