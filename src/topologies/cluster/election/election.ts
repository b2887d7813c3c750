/**
 * The candidate's side of a failover election. The voter's side is in voter.ts. A sibling is
 * another replica of the same primary. A round is one request for votes, in an epoch of its own.
 *
 *   primary fails ──▶ delay: 500 ms + up to 500 ms at random + 1 s per sibling that goes first
 *                 ──▶ wait for the shard's turn ──▶ round ──▶ majority: promoted
 *                          ▲────────── backoff ──────┘
 *
 * (1) Votes count for their own round, until it expires. A retry that comes too early, as on a slow
 *     disk, therefore loses nothing.
 * (2) A replica retries early only if no sibling with more data can stand. A retry must not help it
 *     to beat that sibling. A manual failover does not retry early either: on a slow disk, that
 *     could delay the win until the primary has resumed writes.
 * (3) A voter that has voted for us refuses our siblings. We withdraw from all rounds when we no
 *     longer want to win them, and announce that, so that the siblings need not wait.
 * (4) Redis, Valkey 8.0 and Starling 0.7 also refuse the replica that they have just voted for.
 *     With such voters, we never give up a vote, and retry early only after a known conflict.
 * (5) A primary that was rolled back is replaced although it is up. The vote request is marked as
 *     in a manual failover, so Redis and Valkey nodes grant it too.
 */
import { assert } from '../../../common/base/assert.ts';
import { candidacies, marks } from '../bus/packet.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterNode } from '../node.ts';
import {
  goesFirst,
  hasOlderSiblingBehind,
  hasSiblingAhead,
  ineligibilityOf,
  mayStand,
  rankOf,
} from './eligibility.ts';
import { ElectionLog } from './log.ts';
import { ElectionQueue } from './queue.ts';
import { electionMs, votePauseMs } from './voter.ts';

const delayMs = 500;
const delayJitterMs = 500;
const rankMs = 1000;
/** Time that each shard before ours gets to request votes. It covers a tick and an fsync. */
const turnMs = 250;
/** Turns grow with each lost round up to this length, in case a slow disk causes the conflicts. */
const turnMsMax = 2000;
/** Time within which any node that grants a vote is expected to reply. */
const answerMs = 500;
/** With `answerMs` and a tick, this is less than `rankMs`, so a retry precedes the next sibling. */
const retryJitterMs = 250;
/** The first backoff of a round that has no known rival, and may only be slow. */
const unansweredMs = 2000;
/** The longest backoff if there are no voters of (4). */
const backoffMsMax = 4000;
/** A rolled-back primary refuses writes until it is replaced; see (5). */
const rollbackRetryMs = 5000;

interface Round {
  readonly epoch: number;
  readonly startMs: number;
  readonly voters: Set<ClusterNode>;
  /** Keeps replicas that have collided from retrying together. */
  readonly jitterMs: number;
  /** Another replica has requested votes in this epoch or a later one. */
  hasRival: boolean;
  /** A voter refused and sent us a newer config epoch for our primary. */
  isOutdated: boolean;
}

/** The effort to replace our primary, from its failure or from CLUSTER FAILOVER. */
interface Attempt {
  /** Started by CLUSTER FAILOVER. */
  readonly isManual: boolean;
  /** No round begins before this time. */
  startMs: number;
  rank: number;
  /** The rounds that we can still win, oldest first. */
  open: Round[];
  latest: Round | undefined;
  rounds: number;
}

export class Election {
  readonly #cluster: Cluster;
  readonly #log: ElectionLog;
  readonly queue: ElectionQueue;
  #attempt: Attempt | undefined;
  #isIneligible = false;
  /** The voters of (4) that have voted for us, and the time of the latest such vote. */
  readonly #spent = new Set<ClusterNode>();
  #spentMs = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#log = new ElectionLog(cluster);
    this.queue = new ElectionQueue(cluster);
  }

  /** The value of the header field `candidacy`. */
  get candidacy(): number {
    if (this.#attempt !== undefined && this.#attempt.open.length > 0) return candidacies.standing;
    return this.#isIneligible ? candidacies.ineligible : candidacies.idle;
  }

  reset(): void {
    this.#attempt = undefined;
    this.#spent.clear();
  }

  /** Performs the next election step, if one is due. */
  check(): void {
    const cluster = this.#cluster;
    const { manual, myself } = cluster;
    const { primary } = myself;
    const isWanted = primary?.hasFailed === true || this.#canReplaceRolledBack || manual.mayStart;
    const hasPurpose = isWanted && primary !== undefined && primary.slots.size > 0;
    const ineligibility = hasPurpose && !manual.mayStart ? ineligibilityOf(cluster) : undefined;
    // The other shards should not wait for our turn.
    if (ineligibility !== undefined && !this.#isIneligible) cluster.gossip.announce();
    this.#isIneligible = ineligibility !== undefined;
    if (hasPurpose && ineligibility === undefined) {
      this.#advance();
      return;
    }
    this.#log.report(ineligibility);
    // A manual failover that has to catch up with its primary again keeps its votes.
    if (!manual.isRunning) this.#end();
  }

  /**
   * After an outage, the primaries return one by one. An early election would use up their votes.
   */
  get #canReplaceRolledBack(): boolean {
    const { dataState, health, members } = this.#cluster;
    if (!dataState.isPrimaryRolledBack) return false;
    const voters = members.all.filter((node) => node.isVoter && node.inboundLink?.isOpen === true);
    return voters.length >= health.quorum;
  }

  #advance(): void {
    const cluster = this.#cluster;
    const { health, manual, nowMs } = cluster;
    const attempt = this.#attempt;
    if (attempt === undefined || this.#isAbandoned(attempt)) {
      this.#end();
      this.#plan();
      return;
    }
    attempt.open = attempt.open.filter(({ startMs }) => nowMs - startMs <= electionMs(cluster));
    const won = attempt.open.findLast(({ voters }) => voters.size >= health.quorum);
    if (won !== undefined) {
      this.#win(won);
      return;
    }
    const { latest } = attempt;
    if (latest === undefined && !manual.mayStart) this.#delayIfRankWorsened(attempt);
    if (nowMs >= this.#dueMs(attempt)) this.#begin(attempt);
    else if (latest === undefined) this.#log.report('delay');
    else this.#log.report(attempt.open.length > 0 ? 'votes' : 'expired', latest.voters.size);
  }

  /** Returns true if a manual failover has timed out, and its votes in flight have arrived. */
  #isAbandoned({ isManual, latest, startMs }: Attempt): boolean {
    const { manual, nowMs } = this.#cluster;
    return isManual && !manual.mayStart && nowMs - (latest?.startMs ?? startMs) > answerMs;
  }

  #plan(): void {
    const cluster = this.#cluster;
    const { dataState, manual, myself, nowMs, random } = cluster;
    const isManual = manual.mayStart;
    const rank = isManual ? 0 : rankOf(cluster);
    const waitMs = isManual ? 0 : delayMs + random.below(delayJitterMs) + rank * rankMs;
    const startMs = nowMs + waitMs;
    this.#attempt = { isManual, startMs, rank, open: [], latest: undefined, rounds: 0 };
    const place = `(rank #${rank}, offset ${dataState.offset})`;
    cluster.log('notice', `Start of election delayed for ${waitMs} milliseconds ${place}.`);
    cluster.note(
      'election-planned',
      myself,
      `delay-ms=${waitMs} rank=${rank} offset=${dataState.offset}`,
    );
    // Announce our offset, so that siblings that are behind us delay their elections.
    cluster.gossip.announceTo(myself.primary?.replicas ?? []);
    // If the primary was only just promoted, the voters may not know that we are its replica.
    if (dataState.isPrimaryRolledBack) cluster.gossip.announce();
    if (isManual) cluster.wantsFailover();
  }

  /** Extends the delay if more siblings have reported that they are ahead of us. */
  #delayIfRankWorsened(attempt: Attempt): void {
    const rank = rankOf(this.#cluster);
    if (rank <= attempt.rank) return;
    const addedMs = (rank - attempt.rank) * rankMs;
    attempt.startMs += addedMs;
    attempt.rank = rank;
    const words = `Replica rank updated to #${rank}, added ${addedMs} milliseconds of delay.`;
    this.#cluster.log('notice', words);
  }

  // When to request votes.

  #dueMs(attempt: Attempt): number {
    const cluster = this.#cluster;
    const { latest, rounds, startMs } = attempt;
    if (attempt.isManual && !cluster.manual.mayStart) return Number.POSITIVE_INFINITY;
    const retryMs = latest === undefined ? 0 : latest.startMs + this.#backoffMs(latest, rounds);
    if (cluster.manual.mayStart) return Math.max(startMs, retryMs);
    const { movedMs } = this.queue;
    // A sibling that takes no turns would win with less data while we wait for ours.
    const position = hasOlderSiblingBehind(cluster) ? 0 : this.queue.position;
    const siblingsMs = rankOf(cluster, mayStand) * rankMs;
    const readyMs = Math.max(startMs, Math.max(retryMs, this.#pauseEndMs, movedMs) + siblingsMs);
    return readyMs + position * Math.min(turnMs * 2 ** rounds, turnMsMax);
  }

  /** Returns the time between this round and the next. Redis always waits for the longest time. */
  #backoffMs(round: Round, rounds: number): number {
    const cluster = this.#cluster;
    const { dataState, manual } = cluster;
    const longestMs = Math.min(
      2 * electionMs(cluster),
      dataState.isPrimaryRolledBack ? rollbackRetryMs : Number.POSITIVE_INFINITY,
    );
    const mayRetry = !manual.mayStart && !hasSiblingAhead(cluster) && this.#hearsVoters(round);
    if (!mayRetry && !round.isOutdated) return longestMs;
    const hasConflict = round.isOutdated || this.#isContested(round);
    const grownMs = (hasConflict ? answerMs : unansweredMs) * 2 ** (rounds - 1);
    if (this.#allVoteAgain) return Math.min(grownMs, backoffMsMax) + round.jitterMs;
    return hasConflict ? Math.min(grownMs + round.jitterMs, longestMs) : longestMs;
  }

  /**
   * A replica that is heard but hears nothing cannot win. If it retried, it would keep the votes
   * from its siblings.
   */
  #hearsVoters({ startMs }: Round): boolean {
    const reached = this.#reachedVoters();
    const isHeard = reached.some(({ dataReceivedMs }) => dataReceivedMs >= startMs);
    return isHeard && reached.length >= this.#cluster.health.quorum;
  }

  /** Returns true if voters may have refused this round because of another node's use of epochs. */
  #isContested({ epoch, hasRival }: Round): boolean {
    const { currentEpoch, members } = this.#cluster;
    if (hasRival || currentEpoch > epoch) return true;
    return members.all.some(({ configEpoch }) => configEpoch === epoch);
  }

  /**
   * The time until which a retry is pointless, because it would need a voter of (4) that has just
   * voted for us. It would only use up the votes of the others.
   */
  get #pauseEndMs(): number {
    if (this.#spent.size === 0) return 0;
    const free = this.#reachedVoters().filter((voter) => !this.#spent.has(voter));
    if (free.length >= this.#cluster.health.quorum) return 0;
    return this.#spentMs + votePauseMs(this.#cluster);
  }

  /** True if no voter is of the kind in (4). */
  get #allVoteAgain(): boolean {
    const { all } = this.#cluster.members;
    return all.every((node) => !node.isVoter || node.hasFailed || votesAgain(node));
  }

  /** Includes a voter that has returned. It is flagged FAIL for some time, but it votes. */
  #reachedVoters(): ClusterNode[] {
    const { members, nowMs } = this.#cluster;
    return members.all.filter(({ isPfailOrFail, isVoter, pingSentMs }) => {
      const isSilent = isPfailOrFail && pingSentMs !== 0 && nowMs - pingSentMs > answerMs;
      return isVoter && !isSilent;
    });
  }

  // Rounds.

  #begin(attempt: Attempt): void {
    const cluster = this.#cluster;
    const { dataState, manual, myself, nowMs, random } = cluster;
    const isForced = manual.mayStart || dataState.isPrimaryRolledBack;
    assert(
      isForced || myself.primary?.hasFailed === true,
      'election: a live primary is left alone',
    );
    assert(!attempt.isManual || manual.mayStart, 'election: a manual round waits for the data');
    const epoch = ++cluster.currentEpoch;
    const jitterMs = random.below(retryJitterMs);
    const voters = new Set<ClusterNode>();
    const round = { epoch, startMs: nowMs, voters, jitterMs, hasRival: false, isOutdated: false };
    attempt.open.push(round);
    attempt.latest = round;
    attempt.rounds++;
    this.queue.requested(myself, epoch);
    cluster.changedDurably();
    cluster.log('notice', `Starting a failover election for epoch ${epoch}.`);
    cluster.note('election-started', myself, `offset=${dataState.offset}`);
    cluster.broadcast({ is: 'auth-req' }, isForced ? marks.forced : 0);
  }

  /** Called when another replica requests votes. */
  requested(candidate: ClusterNode, epoch: number): void {
    const cluster = this.#cluster;
    this.queue.requested(candidate, epoch);
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    if (attempt.latest !== undefined && epoch >= attempt.latest.epoch)
      attempt.latest.hasRival = true;
    if (attempt.isManual || candidate.primary !== cluster.myself.primary) return;
    if (candidate.offset < cluster.roles.offset) return;
    // Leave the sibling time for a retry, for example with a newer config epoch.
    const isFirst = goesFirst(cluster, candidate);
    if (isFirst || attempt.latest === undefined)
      attempt.startMs = Math.max(attempt.startMs, cluster.nowMs + rankMs);
    if (isFirst && this.#allVoteAgain) this.#withdraw(attempt);
  }

  /** Called when we learn that the primary's config epoch is newer than we thought. */
  corrected(): void {
    const latest = this.#attempt?.latest;
    if (latest !== undefined) latest.isOutdated = true;
  }

  /** A vote carries the voter's current epoch, which is the epoch of the request that it grants. */
  voted(voter: ClusterNode, epoch: number): void {
    const cluster = this.#cluster;
    const round = this.#attempt?.open.findLast((each) => each.epoch <= epoch);
    if (round === undefined) return;
    // Record the vote even if the sender is not a voter in our view. It may be a new primary whose
    // promotion we have not heard of yet.
    if (!votesAgain(voter)) {
      this.#spent.add(voter);
      this.#spentMs = cluster.nowMs;
    }
    if (!voter.isVoter) return;
    round.voters.add(voter);
    cluster.note('vote-received', voter);
    cluster.wantsFailover();
  }

  #win({ epoch, voters }: Round): void {
    const cluster = this.#cluster;
    const { health, myself } = cluster;
    const { primary } = myself;
    assert(myself.isReplica && epoch <= cluster.currentEpoch, 'election: a replica wins its round');
    assert(primary !== undefined && primary.slots.size > 0, 'election: there are slots to win');
    assert(voters.size >= health.quorum, 'election: a win takes a majority');
    cluster.log('notice', "Failover election won: I'm the new master.");
    cluster.note('election-won', myself, `votes=${voters.size}`);
    if (myself.configEpoch < epoch) {
      myself.configEpoch = epoch;
      cluster.log('notice', `configEpoch set to ${epoch} after successful failover`);
    }
    // The former primary may have voted in this epoch, and a second vote could elect another
    // winner.
    cluster.lastVoteEpoch = Math.max(cluster.lastVoteEpoch, epoch);
    this.reset();
    cluster.roles.replacePrimary();
    assert(myself.isVoter && primary.slots.size === 0, 'election: the winner takes all the slots');
  }

  /** See (3). */
  #withdraw(attempt: Attempt): void {
    if (attempt.open.length > 0) this.#cluster.gossip.announce();
    attempt.open = [];
  }

  #end(): void {
    if (this.#attempt !== undefined) this.#withdraw(this.#attempt);
    this.#attempt = undefined;
  }
}

/** Returns true if the voter grants a replica several votes in a row; see (4). */
function votesAgain({ candidacy }: ClusterNode): boolean {
  return candidacy !== candidacies.unknown;
}
