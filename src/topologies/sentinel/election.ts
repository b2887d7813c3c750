/**
 * Leader election for a failover. A candidate needs the votes of a majority of all known Sentinels,
 * and at least `quorum` votes.
 *
 * (1) A Sentinel votes once per primary and epoch, even across restarts: a vote is sent or counted
 *     only after it is saved. A candidate therefore saves its own vote before it asks other
 *     Sentinels for theirs.
 * (2) Only votes from the same epoch are counted together. If the failover of another primary
 *     raises the epoch, the candidate runs for election again in the new epoch.
 * (3) Simultaneous candidates can split the vote so that none can win. In that case no Sentinel is
 *     performing a failover, so each candidate retries after a short random delay. To detect a
 *     split, we assume that a Sentinel that replied without a vote will not vote later. For
 *     example, its disk may be full, so that it cannot save a vote.
 */
import { assert } from '../../common/base/assert.ts';
import { askInfoNow } from './health.ts';
import type { State } from './state.ts';
import type { Peer, Primary } from './watched.ts';
import { isDisconnected } from './watched.ts';

/** Maximum random delay, which keeps simultaneous candidates from retrying together. */
export const desyncMsMax = 1000;
/**
 * While a primary is down, we ask the other Sentinels about it once per `ask-period`. An answer
 * expires after this many periods.
 */
const answerPeriods = 5;

/**
 * Votes for `runId` in `epoch`, unless this Sentinel has already voted in that epoch or knows of a
 * later epoch.
 */
export function vote(state: State, primary: Primary, epoch: number, runId: string): void {
  state.epochIs(epoch, primary);
  if (primary.leaderEpoch >= epoch || state.currentEpoch > epoch) return;
  assert(epoch === state.currentEpoch, 'sentinel: a vote is cast in the current epoch');
  primary.leader = runId;
  primary.leaderEpoch = epoch;
  state.isChanged = true;
  state.emitEvent('warning', '+vote-for-leader', primary, `${runId} ${epoch}`);
  // Delay our own attempt, to give the candidate time to finish.
  if (runId !== state.myId) {
    primary.failoverStartMs = state.nowMs + state.environment.below(desyncMsMax);
    primary.unfitReplicas = undefined;
  }
}

/** Returns true if this Sentinel has won the election for its failover. */
export function isElected(state: State, primary: Primary): boolean {
  const { failoverEpoch: epoch, leader, leaderEpoch, peers } = primary;
  if (state.candidacies.has(primary)) return false;
  const isMine = (vote: { leader: string; leaderEpoch: number }): boolean =>
    vote.leader === state.myId && vote.leaderEpoch === epoch;
  if (!isMine({ leader, leaderEpoch })) return false;
  return [...peers.values()].filter(isMine).length + 1 >= votesNeeded(primary);
}

/** Returns true if no candidate can win any more. See (3). */
export function isSplit(state: State, primary: Primary): boolean {
  const { failoverEpoch: epoch, peers } = primary;
  const others = [...peers.values()];
  const needed = votesNeeded(primary);
  const mayVote = (peer: Peer): boolean => !isDisconnected(peer) && peer.abstainedEpoch !== epoch;
  const present = others.filter(mayVote).length + 1;
  if (state.candidacies.has(primary) || present < needed) return false;
  const votes = new Map<string, number>();
  let open = 0;
  for (const voter of [primary, ...others]) {
    const { leader, leaderEpoch } = voter;
    if (leaderEpoch === epoch && leader !== '') votes.set(leader, (votes.get(leader) ?? 0) + 1);
    else if (voter.kind !== 'sentinel' || mayVote(voter)) open++;
  }
  return Math.max(...votes.values()) + open < needed;
}

/** Returns true if enough Sentinels respond for an election. It does not wait for `down-after`. */
export function canElect({ nowMs, periods }: State, primary: Primary): boolean {
  const responds = (peer: Peer): boolean =>
    !isDisconnected(peer) &&
    !peer.contact.isConnecting.commands &&
    nowMs - peer.contact.availableMs <= periods.pingMs * answerPeriods;
  return [...primary.peers.values()].filter(responds).length + 1 >= votesNeeded(primary);
}

/** Returns the majority of all known Sentinels, or `quorum` if that is larger. */
function votesNeeded({ peers, quorum }: Primary): number {
  const voters = peers.size + 1;
  return Math.max(Math.floor(voters / 2) + 1, quorum);
}

/**
 * Makes this Sentinel a candidate in the current epoch. The other Sentinels are asked for their
 * votes once our own vote is saved.
 */
export function startElection(state: State, primary: Primary): void {
  primary.failoverEpoch = state.currentEpoch;
  vote(state, primary, state.currentEpoch, state.myId);
  state.candidacies.add(primary);
}

// Requests to other Sentinels.

/**
 * Asks the other Sentinels whether the primary is down. If this Sentinel is a candidate, the same
 * request asks for their votes.
 */
export function askPeers(state: State, primary: Primary, isForced: boolean): void {
  const { nowMs, periods } = state;
  for (const peer of primary.peers.values()) {
    if (nowMs - peer.answeredMs > periods.askMs * answerPeriods) {
      peer.reportsDown = false;
      peer.leader = '';
    }
    if (!primary.isDown || isDisconnected(peer) || state.candidacies.has(primary)) continue;
    const isDue = nowMs - peer.answeredMs >= periods.askMs && nowMs - peer.askedMs >= periods.askMs;
    if (isForced || isDue) ask(state, primary, peer);
  }
}

function ask(state: State, primary: Primary, peer: Peer): void {
  assert(!state.candidacies.has(primary), 'sentinel: a candidate saves its vote before it asks');
  const { address, failover, failoverEpoch } = primary;
  peer.askedMs = state.nowMs;
  const isCandidate = failover !== 'none';
  state.ask(
    peer,
    isCandidate ? 'vote' : 'down',
    'SENTINEL',
    'is-master-down-by-addr',
    state.shown(address),
    address.port,
    isCandidate ? failoverEpoch : state.currentEpoch,
    isCandidate ? state.myId : '*',
  );
}

export interface DownAnswer {
  readonly isDown: boolean;
  readonly isVoteWanted: boolean;
  /** The run ID of the Sentinel that the peer voted for, or `*` if the peer has not voted. */
  readonly leader: string;
  readonly epoch: number;
}

export function takeDownAnswer(state: State, peer: Peer, answer: DownAnswer): void {
  peer.answeredMs = state.nowMs;
  peer.reportsDown = answer.isDown;
  if (answer.leader === '*') {
    // Count the missing vote as an abstention only if the peer reports the primary as down.
    // Otherwise it may have voted and already switched to the new primary.
    if (answer.isVoteWanted && answer.isDown) peer.abstainedEpoch = peer.primary.failoverEpoch;
    return;
  }
  if (peer.leaderEpoch !== answer.epoch) {
    state.log('notice', `${peer.name} voted for ${answer.leader} ${answer.epoch}`);
  }
  peer.leader = answer.leader;
  peer.leaderEpoch = answer.epoch;
}

/**
 * Requests INFO during the election to refresh the replicas' offsets. If the primary last reported
 * the replica role, it is queried too, to refresh its role.
 */
export function askReplicas(state: State, primary: Primary): void {
  if (primary.role === 'slave' && !isDisconnected(primary)) askInfoNow(state, primary);
  for (const replica of primary.replicas.values()) {
    if (!isDisconnected(replica)) askInfoNow(state, replica);
  }
}
