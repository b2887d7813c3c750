/**
 * The candidate's side of a failover election. The voter's side is in voter.ts. A sibling is
 * another replica of the same primary. A sibling is ahead of us if its replication offset is
 * higher.
 *
 *   primary fails ──▶ delay: 500 ms + up to 500 ms at random + 1 s per sibling that is ahead
 *                 ──▶ request votes in a new epoch ──▶ majority: promoted
 *                                                  └─▶ timeout: schedule another election
 *
 * (1) A replica does not stand for election if its data is too old or it has never synchronized
 *     with the primary.
 * (2) Voters refuse a replica that has a stale config epoch for its primary. A voter sends the
 *     newer config epoch to that replica, which then retries without the initial delay. Siblings
 *     that are not ahead of it postpone their elections to leave time for the retry. Otherwise two
 *     replicas could request votes simultaneously and split the vote.
 * (3) A replica is stalled if it cannot apply or load its primary's data. A stalled replica does
 *     not stand for election while a sibling that is ahead of it could still win. It waits long
 *     enough for that sibling to hold two elections.
 * (4) A primary that was rolled back is replaced although it is up. The vote request is marked as
 *     in a manual failover, so Redis and Valkey nodes grant it too. (1) does not apply, because
 *     the primary's data is older still.
 */
import { marks } from './bus/packet.ts';
import type { Cluster } from './cluster.ts';
import { type ClusterNode, nodeFlags } from './node.ts';
import { electionMs, votePauseMs } from './voter.ts';

const delayMs = 500;
const delayJitterMs = 500;
const rankMs = 1000;
/**
 * Extra time that a stalled replica waits for a sibling. It covers the delay before each of the
 * sibling's two elections, and the voting itself. See (3).
 */
const secondElectionMs = 5000;
/** Time within which any node that grants a vote is expected to reply. */
const answerMs = 500;
/** A rolled-back primary refuses writes, and can be replaced for only a minute; see (4). */
const rollbackRetryMs = 5000;
/** Minimum interval between identical "unable to failover" log lines. */
const warningIntervalMs = 10_000;
const quietMs = 5000;

type IneligibilityReason = 'age' | 'forbidden' | 'stalled' | 'unsynced';
type CannotFailOverReason = IneligibilityReason | 'delay' | 'expired' | 'votes';

const reasonTexts: Readonly<Record<CannotFailOverReason, string>> = {
  age:
    'Disconnected from master for longer than allowed. Please check the ' +
    "'cluster-replica-validity-factor' configuration option.",
  forbidden: "'cluster-replica-no-failover' is set.",
  stalled: 'Replication is stalled, so other replicas take priority.',
  unsynced: 'This replica has never synchronized with its master.',
  delay: 'Waiting the delay before I can start a new failover.',
  expired: 'Failover attempt expired.',
  votes: 'Waiting for votes, but majority still not reached.',
};

/** Reasons as worded in the journal. */
const unfitness: Readonly<Record<IneligibilityReason, string>> = {
  age: 'its data is too old, see cluster-replica-validity-factor',
  forbidden: 'cluster-replica-no-failover is set',
  stalled: 'its replication is stalled, so other replicas take priority',
  unsynced: 'it has never synchronized with this primary',
};

interface ElectionAttempt {
  /** When to request votes. */
  startMs: number;
  rank: number;
  /** The epoch of this election, or 0 until votes are requested. */
  epoch: number;
  readonly voters: Set<ClusterNode>;
  /**
   * The nodes that voted for us, including those whose vote did not count. `votedMs` is the time of
   * the latest vote.
   */
  readonly spent: Set<ClusterNode>;
  votedMs: number;
  /** Started by CLUSTER FAILOVER. */
  readonly isManual: boolean;
  /** A voter refused and sent us a newer config epoch for our primary. */
  isOutdated: boolean;
}

export class Election {
  readonly #cluster: Cluster;
  #attempt: ElectionAttempt | undefined;
  #reason: CannotFailOverReason | undefined;
  #warnedMs = Number.NEGATIVE_INFINITY;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  reset(): void {
    this.#attempt = undefined;
  }

  get #timeoutMs(): number {
    return electionMs(this.#cluster);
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

  /** Performs the next election step, if one is due. */
  check(): void {
    const cluster = this.#cluster;
    const { health, manual, myself, nowMs } = cluster;
    const { primary } = myself;
    const isManual = manual.mayStart;
    const isWanted = primary?.hasFailed === true || this.#canReplaceRolledBack;
    if (primary === undefined || primary.slots.size === 0 || !(isManual || isWanted)) {
      this.#reason = undefined;
      return;
    }
    const ineligible = isManual ? undefined : this.#ineligibility();
    if (ineligible !== undefined) {
      if (ineligible !== this.#reason)
        cluster.note('election-barred', myself, unfitness[ineligible]);
      this.#logCannotFailOver(ineligible);
      return;
    }
    const attempt = this.#attempt;
    if (attempt === undefined || this.#isOver(attempt)) {
      this.#plan();
      return;
    }
    if (attempt.epoch === 0 && !manual.mayStart) this.#delayIfRankWorsened(attempt);
    if (nowMs < attempt.startMs) this.#logCannotFailOver('delay');
    else if (nowMs - attempt.startMs > this.#timeoutMs) this.#logCannotFailOver('expired');
    else if (attempt.epoch === 0) this.#begin(attempt);
    else if (attempt.voters.size >= health.quorum) this.#win(attempt);
    else this.#logCannotFailOver('votes');
  }

  /**
   * Returns true if the attempt is over, so that a new election can be scheduled. After a refusal
   * or an abandoned manual failover, we do not wait for the full timeout. We do wait for the votes
   * in flight, because a node that has just voted would refuse our next request.
   */
  #isOver({ isManual, isOutdated, startMs, voters }: ElectionAttempt): boolean {
    const { dataState, health, manual, nowMs } = this.#cluster;
    if (isManual && !manual.mayStart) return nowMs - startMs > answerMs;
    const isRefused = isOutdated && voters.size < health.quorum;
    const retryMs = Math.min(
      2 * this.#timeoutMs,
      dataState.isPrimaryRolledBack ? rollbackRetryMs : Number.POSITIVE_INFINITY,
    );
    return nowMs - startMs > (isRefused ? answerMs : retryMs);
  }

  /** Called when we learn that the primary's config epoch is newer than we thought. */
  corrected(): void {
    if (this.#attempt !== undefined && this.#attempt.epoch !== 0) this.#attempt.isOutdated = true;
  }

  /** Delays our election when a sibling that is not behind us requests votes. See (2). */
  noteOffset(candidate: ClusterNode, offset: number): void {
    const { myself, nowMs, roles } = this.#cluster;
    const attempt = this.#attempt;
    if (attempt === undefined || attempt.epoch !== 0 || attempt.isManual) return;
    if (candidate.primary !== myself.primary || offset < roles.offset) return;
    attempt.startMs = Math.max(attempt.startMs, nowMs + rankMs);
  }

  /**
   * Returns the reason why this replica must not stand for election, or undefined if it is
   * eligible.
   */
  #ineligibility(): IneligibilityReason | undefined {
    const { dataState, settings } = this.#cluster;
    const { nodeTimeoutMs, replicaValidityFactor, replicationPingMs } = settings;
    if (settings.neverFailsOver) return 'forbidden';
    if (dataState.isPrimaryRolledBack) return undefined;
    if (!dataState.isSynced) return 'unsynced';
    if (dataState.isStalled && this.#yieldsToSibling()) return 'stalled';
    if (replicaValidityFactor === 0) return undefined;
    const { primaryAgeMs } = dataState;
    const ageMs = primaryAgeMs > nodeTimeoutMs ? primaryAgeMs - nodeTimeoutMs : primaryAgeMs;
    return ageMs > replicationPingMs + nodeTimeoutMs * replicaValidityFactor ? 'age' : undefined;
  }

  /** Returns true if this stalled replica must still wait for a sibling that is ahead. See (3). */
  #yieldsToSibling(): boolean {
    const { myself, nowMs, roles } = this.#cluster;
    const { primary } = myself;
    if (primary === undefined) return false;
    if (nowMs - primary.failedMs > 2 * this.#timeoutMs + secondElectionMs) return false;
    return primary.replicas.some((sibling) => {
      const mayWin = !sibling.isPfailOrFail && !sibling.is(nodeFlags.noFailover);
      return sibling !== myself && mayWin && sibling.offset > roles.offset;
    });
  }

  /**
   * Returns the number of siblings that go before us: those with a higher offset, or with an equal
   * offset and a smaller ID. The tie-break avoids simultaneous elections that split the vote.
   */
  #rank(): number {
    const { myself, roles } = this.#cluster;
    const siblings = myself.primary?.replicas ?? [];
    return siblings.filter((sibling) => {
      if (sibling === myself || sibling.is(nodeFlags.noFailover | nodeFlags.failed)) return false;
      const lead = sibling.offset - roles.offset;
      return lead > 0 || (lead === 0 && sibling.id < myself.id);
    }).length;
  }

  #plan(): void {
    const cluster = this.#cluster;
    const { dataState, manual, myself, nowMs, random } = cluster;
    const isManual = manual.mayStart;
    const rank = isManual ? 0 : this.#rank();
    const firstMs = isManual || this.#wasJustRefused() ? 0 : delayMs + random.below(delayJitterMs);
    const waitMs = isManual ? 0 : Math.max(firstMs + rank * rankMs, this.#pauseMs());
    this.#attempt = {
      startMs: nowMs + waitMs,
      rank,
      epoch: 0,
      voters: new Set(),
      spent: new Set(),
      votedMs: 0,
      isManual,
      isOutdated: false,
    };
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

  /**
   * Returns true if a voter has just refused us because of a stale config epoch; see (2). The retry
   * needs no initial delay, because the news of the primary's failure and the siblings' offsets
   * have already had time to propagate.
   */
  #wasJustRefused(): boolean {
    const attempt = this.#attempt;
    if (attempt === undefined || attempt.isManual) return false;
    return attempt.isOutdated && this.#cluster.nowMs - attempt.startMs <= rankMs;
  }

  /**
   * Returns how long to wait after a lost election. The nodes that voted for us refuse to vote
   * again for two node timeouts, and asking them too early would waste another election. So we wait
   * until they can vote again, unless the voters that did not vote for us are enough for a quorum.
   */
  #pauseMs(): number {
    const { health, members, nowMs } = this.#cluster;
    const attempt = this.#attempt;
    if (attempt === undefined || attempt.spent.size === 0) return 0;
    const isFree = (node: ClusterNode): boolean =>
      node.isVoter && !node.isPfailOrFail && !attempt.spent.has(node);
    if (members.all.filter(isFree).length >= health.quorum) return 0;
    return Math.max(0, attempt.votedMs + votePauseMs(this.#cluster) - nowMs);
  }

  /** Extends the delay if more siblings have reported that they are ahead of us. */
  #delayIfRankWorsened(attempt: ElectionAttempt): void {
    const rank = this.#rank();
    if (rank <= attempt.rank) return;
    const addedMs = (rank - attempt.rank) * rankMs;
    attempt.startMs += addedMs;
    attempt.rank = rank;
    const words = `Replica rank updated to #${rank}, added ${addedMs} milliseconds of delay.`;
    this.#cluster.log('notice', words);
  }

  #begin(attempt: ElectionAttempt): void {
    const cluster = this.#cluster;
    const { manual, myself } = cluster;
    cluster.currentEpoch++;
    attempt.epoch = cluster.currentEpoch;
    cluster.changedDurably();
    cluster.log('notice', `Starting a failover election for epoch ${attempt.epoch}.`);
    cluster.note('election-started', myself, `offset=${cluster.dataState.offset}`);
    const isForced = manual.mayStart || cluster.dataState.isPrimaryRolledBack;
    cluster.broadcast({ is: 'auth-req' }, isForced ? marks.forced : 0);
  }

  voted(voter: ClusterNode, epoch: number): void {
    const cluster = this.#cluster;
    const attempt = this.#attempt;
    const counts = attempt !== undefined && attempt.epoch !== 0 && epoch >= attempt.epoch;
    if (!counts) return;
    // Record the vote even if the sender is not a voter in our view. It may be a new primary whose
    // promotion we have not heard of yet.
    attempt.spent.add(voter);
    attempt.votedMs = cluster.nowMs;
    if (!voter.isVoter) return;
    attempt.voters.add(voter);
    cluster.note('vote-received', voter);
    cluster.wantsFailover();
  }

  #win({ epoch, voters }: ElectionAttempt): void {
    const cluster = this.#cluster;
    const { myself } = cluster;
    cluster.log('notice', "Failover election won: I'm the new master.");
    cluster.note('election-won', myself, `votes=${voters.size}`);
    if (myself.configEpoch < epoch) {
      myself.configEpoch = epoch;
      cluster.log('notice', `configEpoch set to ${epoch} after successful failover`);
    }
    this.#attempt = undefined;
    cluster.roles.replacePrimary();
  }

  /**
   * Logs why the failover is not progressing. Repeated lines are rate-limited. Nothing is logged
   * for a short time after the primary is marked as failed.
   */
  #logCannotFailOver(reason: CannotFailOverReason): void {
    const cluster = this.#cluster;
    const { health, myself, nowMs, settings } = cluster;
    const isNew = reason !== this.#reason;
    if (!isNew && nowMs - this.#warnedMs < warningIntervalMs) return;
    this.#reason = reason;
    if (isNew && reason === 'expired') cluster.note('election-expired', myself);
    const { primary } = myself;
    const isInTime =
      primary?.hasFailed === true && nowMs - primary.failedMs < settings.nodeTimeoutMs + quietMs;
    if (isInTime) return;
    this.#warnedMs = nowMs;
    cluster.log('notice', `Currently unable to failover: ${reasonTexts[reason]}`);
    if (reason !== 'votes' && reason !== 'expired') return;
    const votes = this.#attempt?.voters.size ?? 0;
    const words = `Needed quorum: ${health.quorum}. Number of votes received so far: ${votes}`;
    cluster.log('notice', words);
  }
}
