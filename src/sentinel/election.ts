/**
 * Who leads a failover: Sentinels vote, and a candidate needs the majority of all that were ever
 * seen, and at least `quorum` of them.
 *
 * (1) A Sentinel votes once for each primary and epoch, also over restarts: a vote leaves, and
 *     counts here, only after it is on the disk. So a candidate first writes its own, and then asks
 *     for those of the others.
 * (2) Votes of one epoch are counted together. A candidate whose epoch was overtaken, by the
 *     failover of another primary, asks again in the new one.
 * (3) Sentinels that stand at the same moment may split the votes, so that nobody can win any more.
 *     Nothing was begun then that needs time, and each tries again after a short while by chance.
 *     Nobody waits for the vote of one that has answered without any: its disk may be full.
 */
import { askInfoNow } from './health.ts';
import type { State } from './state.ts';
import type { Peer, Primary } from './watched.ts';
import { isDisconnected } from './watched.ts';

/** So that Sentinels which began together do not try again together. */
export const desyncMsMax = 1000;
/** What a Sentinel has said of a primary holds for this many periods. */
const answerPeriods = 5;

/** Votes for `runId` unless this Sentinel has voted in that epoch; then its vote stays. */
export function vote(state: State, primary: Primary, epoch: number, runId: string): void {
  state.epochIs(epoch, primary);
  if (primary.leaderEpoch >= epoch || state.currentEpoch > epoch) return;
  primary.leader = runId;
  primary.leaderEpoch = epoch;
  state.isChanged = true;
  state.tell('warning', '+vote-for-leader', primary, `${runId} ${epoch}`);
  // The other one gets the time to do it.
  if (runId !== state.myId) {
    primary.failoverStartMs = state.nowMs + state.surroundings.below(desyncMsMax);
  }
}

/** Whether this Sentinel has won the election of its failover. */
export function isElected(state: State, primary: Primary): boolean {
  const { failoverEpoch: epoch, leader, leaderEpoch, peers } = primary;
  if (state.candidacies.has(primary)) return false;
  const isMine = (vote: { leader: string; leaderEpoch: number }): boolean =>
    vote.leader === state.myId && vote.leaderEpoch === epoch;
  if (!isMine({ leader, leaderEpoch })) return false;
  return [...peers.values()].filter(isMine).length + 1 >= votesNeeded(primary);
}

/** See (3). */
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

/** The majority of all that were ever seen, and at least `quorum` of them. */
function votesNeeded({ peers, quorum }: Primary): number {
  const voters = peers.size + 1;
  return Math.max(Math.floor(voters / 2) + 1, quorum);
}

/** Stands for election in the current epoch. The others are asked once its own vote is kept. */
export function stand(state: State, primary: Primary): void {
  primary.failoverEpoch = state.currentEpoch;
  vote(state, primary, state.currentEpoch, state.myId);
  state.candidacies.add(primary);
}

// Questions to the other Sentinels.

/** Asks whether a primary is down; a candidate asks for votes at the same time. */
export function askPeers(state: State, primary: Primary, isForced: boolean): void {
  const { nowMs, periods } = state;
  for (const peer of primary.peers.values()) {
    if (nowMs - peer.answeredMs > periods.askMs * answerPeriods) {
      peer.saysDown = false;
      peer.leader = '';
    }
    if (!primary.isDown || isDisconnected(peer) || state.candidacies.has(primary)) continue;
    const isDue = nowMs - peer.answeredMs >= periods.askMs && nowMs - peer.askedMs >= periods.askMs;
    if (isForced || isDue) ask(state, primary, peer);
  }
}

function ask(state: State, primary: Primary, peer: Peer): void {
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
  /** `*`: it has voted for nobody. */
  readonly leader: string;
  readonly epoch: number;
}

export function takeDownAnswer(state: State, peer: Peer, answer: DownAnswer): void {
  peer.answeredMs = state.nowMs;
  peer.saysDown = answer.isDown;
  if (answer.leader === '*') {
    // One that does not say "down" may have voted, and watch the successor by now.
    if (answer.isVoteWanted && answer.isDown) peer.abstainedEpoch = peer.primary.failoverEpoch;
    return;
  }
  if (peer.leaderEpoch !== answer.epoch) {
    state.log('notice', `${peer.name} voted for ${answer.leader} ${answer.epoch}`);
  }
  peer.leader = answer.leader;
  peer.leaderEpoch = answer.epoch;
}

/** While the votes come in the replicas tell how far they are, and a demoted primary its role. */
export function askReplicas(state: State, primary: Primary): void {
  if (primary.role === 'slave' && !isDisconnected(primary)) askInfoNow(state, primary);
  for (const replica of primary.replicas.values()) {
    if (!isDisconnected(replica)) askInfoNow(state, replica);
  }
}
