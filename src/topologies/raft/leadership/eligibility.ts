/**
 * Decides whether this member is eligible to lead, and makes a leader that is not give way: by a
 * transfer if possible, otherwise by resigning. A shutdown is one such reason.
 *
 * (1) A member that has won an election keeps the others from holding another one. If it does not
 *     get closer to serving, for whatever reason, it resigns and stays out of the next election.
 * (2) A member whose clock is ahead may have the only log that can win. It campaigns when no other
 *     member has won for a while, but never begins to serve, because it would expire keys early. It
 *     only replicates its log until another member can take over.
 */

import type { Drain } from '../clients/drain.ts';
import { isVoter, votersOf } from '../core/membership.ts';
import { because } from '../core/protocol.ts';
import { listedAddresses } from '../transport/address.ts';
import type { LeaderHost } from './host.ts';
import type { LeaderRole } from './leader-role.ts';

/** An fsync that takes this many election timeouts counts as a stalled disk. */
const stalledTimeouts = 5;
/** For how many election timeouts a new leader may fail to apply its log; see (1). */
const applyTimeouts = 2;
/** For how many election timeouts a member stays out of elections; see (1). */
const abstainTimeouts = 3;
/** After this many election timeouts without a leader, a wrong clock is no obstacle; see (2). */
const leaderlessTimeouts = 4;
/** Clients get at least this long for their last replies, even if `shutdown-timeout` is 0. */
const drainMsMin = 1000;
const clockAhead = "its clock is ahead of the majority's";
const notServing = 'it was elected, but did not begin to serve';

interface Leaving {
  done: (() => void) | undefined;
  readonly wasLeader: boolean;
  drain: Drain | undefined;
}

export class Eligibility {
  /** Why this member must not lead, or undefined. */
  obstacle: string | undefined;
  /** The error that keeps the log from being written, or empty. */
  diskProblem = '';
  readonly #raft: LeaderHost;
  readonly #leaderRole: LeaderRole;
  #ineligibleSinceMs = 0;
  #write = { number: 0, sinceMs: 0 };
  /** Set during a shutdown. */
  #leaving: Leaving | undefined;
  /** How far this member has got as a new leader, and since when; see (1). */
  #start = { progress: '', sinceMs: 0 };
  #abstainsUntilMs = 0;
  /** When this member last knew a leader. */
  #ledMs = 0;

  constructor(raft: LeaderHost, leaderRole: LeaderRole) {
    this.#raft = raft;
    this.#leaderRole = leaderRole;
  }

  get isLeaving(): boolean {
    return this.#leaving !== undefined;
  }

  /**
   * Calls `done` once the clients have their replies and another member leads, or when waiting for
   * that is pointless.
   */
  leave(done: () => void): void {
    const { consensus } = this.#raft;
    this.#leaving = { done, wasLeader: consensus.leadership !== undefined, drain: undefined };
    this.#ineligibleSinceMs = consensus.nowMs;
  }

  /** Called if the shutdown has failed. */
  stay(): void {
    this.#leaving = undefined;
    this.#raft.router.drain = undefined;
  }

  tick(): void {
    const { consensus, host, log } = this.#raft;
    const { transfer } = this.#leaderRole;
    const { electionTimeoutMs, leadership, nowMs } = consensus;
    if (consensus.leader !== undefined) this.#ledMs = nowMs;
    const obstacle = this.#findObstacle();
    if (this.obstacle === undefined) this.#ineligibleSinceMs = nowMs;
    this.obstacle = obstacle;
    consensus.mayLead = obstacle === undefined;
    const ineligibleMs = nowMs - this.#ineligibleSinceMs;
    const isRemoved =
      log.membershipIndex <= consensus.commitIndex && !isVoter(log.membership, consensus.id);
    const reason = obstacle ?? (isRemoved ? 'it was removed from the group' : undefined);
    let hasSuccessor = false;
    if (leadership !== undefined && reason !== undefined) {
      hasSuccessor = this.#leaderRole.leader !== undefined && transfer.begin(reason) === undefined;
      const isHopeless =
        ineligibleMs > stalledTimeouts * electionTimeoutMs && this.diskProblem !== '';
      if (isHopeless || (isRemoved && !hasSuccessor))
        this.#raft.perform(consensus.resign(because(reason)));
    }
    const timeoutMs = host.config.integer('raft-wait-timeout');
    if (
      this.#leaderRole.leader !== undefined &&
      leadership?.isStalledFor(Math.max(timeoutMs, 2 * consensus.exchangeMs))
    ) {
      this.#raft.perform(
        consensus.resign(because('a majority has stopped storing entries', 'lost_majority')),
      );
    }
    if (obstacle === clockAhead && this.#leaderRole.leader === undefined) this.#passOn();
    else this.#checkStart();
    this.#checkLeaving(hasSuccessor, ineligibleMs);
  }

  /** See (2). */
  #passOn(): void {
    const { consensus, log } = this.#raft;
    const successor = this.#leaderRole.preference.successors.find(
      (id) => consensus.leadership?.peers.get(id)?.durableIndex === log.lastIndex,
    );
    if (successor !== undefined)
      this.#raft.perform(consensus.resign(because(clockAhead, 'handover'), successor));
  }

  /** See (1). */
  #checkStart(): void {
    const { applier, consensus, host, log } = this.#raft;
    const { transfers } = this.#raft.snapshots;
    const { electionTimeoutMs, leadership, nowMs } = consensus;
    if (leadership === undefined || this.#raft.isLeading) return;
    if (this.#leaderRole.leader === undefined && host.engine.gates.busy !== undefined) {
      // The script is read-only, and keeps the log from being applied.
      host.log.write('warning', 'Ending a slow script, because this member has become the leader');
      host.scripting.runner.abort();
    }
    const position = leadership.isEstablished ? applier.appliedIndex : 'replicating';
    const progress = `${consensus.term} ${position}`;
    const awaitsOthers =
      log.membership.awaited.length > 0 || (transfers.isSending && !leadership.isEstablished);
    if (awaitsOthers || progress !== this.#start.progress)
      this.#start = { progress, sinceMs: nowMs };
    const timeouts = leadership.isEstablished ? applyTimeouts : stalledTimeouts;
    if (nowMs - this.#start.sinceMs <= timeouts * electionTimeoutMs) return;
    if (!leadership.isEstablished && !leadership.isStalledFor(timeouts * electionTimeoutMs)) return;
    this.#abstainsUntilMs = nowMs + abstainTimeouts * electionTimeoutMs;
    this.#raft.perform(consensus.resign(because(notServing)));
  }

  #checkLeaving(hasSuccessor: boolean, ineligibleMs: number): void {
    const { consensus, host, router } = this.#raft;
    const leaving = this.#leaving;
    if (leaving?.done === undefined) return;
    leaving.drain ??= router.beginDrain();
    const { remaining } = leaving.drain;
    const drainMs = Math.max(drainMsMin, 1000 * host.config.integer('shutdown-timeout'));
    if (remaining > 0 && ineligibleMs < drainMs) return;
    if (remaining > 0) {
      host.log.write('warning', `Disconnecting ${remaining} clients that still wait for replies`);
      leaving.drain.abort();
    }
    // The successor may need this member's vote, and then waits for its sessions.
    const isElecting = !router.isCurrent && this.#leaderRole.preference.successors.length > 0;
    const isWaiting = consensus.leadership === undefined ? isElecting : hasSuccessor;
    if (leaving.wasLeader && isWaiting && ineligibleMs < 8 * consensus.electionTimeoutMs) return;
    const { done } = leaving;
    leaving.done = undefined;
    done();
  }

  #findObstacle(): string | undefined {
    const { applier, comparison, consensus, transport } = this.#raft;
    const { transfers } = this.#raft.snapshots;
    const diskProblem = this.#checkDisk();
    if (this.#leaving !== undefined) return 'it is shutting down';
    if (transport.copies.obstacle !== undefined) return transport.copies.obstacle;
    if (diskProblem !== '') return `it cannot write its log: ${diskProblem}`;
    if (comparison.repair.obstacle !== undefined) return comparison.repair.obstacle;
    if (applier.state !== 'ready' || transfers.isReceiving) return 'its data set is not loaded';
    if (this.#leaderRole.elections.conflict !== undefined)
      return this.#leaderRole.elections.conflict;
    if (consensus.nowMs < this.#abstainsUntilMs) return notServing;
    if (this.#mayBeOutdated) return 'its directory may be out of date';
    const isNeeded =
      consensus.nowMs - this.#ledMs > leaderlessTimeouts * consensus.electionTimeoutMs;
    return transport.isClockAhead && !isNeeded ? clockAhead : undefined;
  }

  /**
   * Without its log, a member may think that it is alone, and elect itself. It waits for others to
   * say that it is old, and for good if its configuration names members that it does not know.
   */
  get #mayBeOutdated(): boolean {
    const { consensus, host, log, transport } = this.#raft;
    if (consensus.integrity === 'sound' || votersOf(log.membership).length > 1) return false;
    const isListedAlone = listedAddresses(host.config).length === 1;
    return !isListedAlone || consensus.nowMs < transport.timeoutMs;
  }

  #checkDisk(): string {
    const { consensus, host, log } = this.#raft;
    const { unsaved } = this.#raft.storage;
    const { isWriting, problem, writes } = log.files;
    const { electionTimeoutMs, nowMs } = consensus;
    if (!isWriting || writes !== this.#write.number)
      this.#write = { number: writes, sinceMs: nowMs };
    const isStalled = nowMs - this.#write.sinceMs > stalledTimeouts * electionTimeoutMs;
    const text = (problem ?? unsaved)?.message ?? (isStalled ? 'the disk does not respond' : '');
    if (text !== this.diskProblem) {
      if (text === '') host.log.write('notice', 'The Raft log can be written again');
      else host.log.write('warning', `Can't write the Raft log: ${text}`);
    }
    this.diskProblem = text;
    return text;
  }
}
