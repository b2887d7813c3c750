/**
 * A planned change of leader, on request, before a shutdown, or because the leader has a problem.
 *
 *   successor catches up ──▶ commands are paused ──▶ all replies are released ──▶ it takes over
 *
 * (1) The leader steps down with nothing uncommitted, so no client is in doubt and nothing is
 *     rolled back. The paused commands run on the new leader.
 */
import { assert } from '../../../common/base/assert.ts';
import { isVoter, type MemberId } from '../core/membership.ts';
import { because } from '../core/protocol.ts';
import type { LeaderHost } from './host.ts';
import type { Leader } from './leader.ts';
import type { LeaderRole } from './leader-role.ts';

/**
 * Commands are paused only when the successor lacks at most this many entries, besides those that
 * are on their way.
 */
const lagEntriesMax = 256;
const catchUpMsMax = 3000;
/** How long to wait for the members other than the successor to receive their last replies. */
const stragglersMs = 40;

interface Attempt {
  readonly leader: Leader;
  readonly successor: MemberId;
  readonly reason: string;
  deadlineMs: number;
  isPaused: boolean;
  /** The last entry at a recent time. Later ones cannot have been acknowledged yet. */
  recent: { readonly index: number; readonly atMs: number };
  /** The round that follows the last replies, and when it began. */
  final: { readonly round: number; readonly sinceMs: number } | undefined;
}

export class LeadershipTransfer {
  readonly #raft: LeaderHost;
  readonly #leaderRole: LeaderRole;
  #attempt: Attempt | undefined;

  constructor(raft: LeaderHost, leaderRole: LeaderRole) {
    this.#raft = raft;
    this.#leaderRole = leaderRole;
  }

  get isRunning(): boolean {
    return this.#attempt !== undefined;
  }

  /** Starts a transfer unless one is running. Returns an error message if it is impossible. */
  begin(reason: string, wanted?: MemberId): string | undefined {
    const { consensus, log } = this.#raft;
    const { leader, preference } = this.#leaderRole;
    const isMoot = this.#attempt !== undefined || wanted === consensus.id;
    if (leader === undefined || isMoot) return undefined;
    const successor = preference.successors.find((id) => id === (wanted ?? id));
    if (wanted !== undefined && preference.priorityOf(wanted) === 0) {
      return 'that member has raft-priority 0';
    }
    if (successor === undefined) {
      const who = wanted === undefined ? 'no other member is' : 'that member is not';
      return `${who} a voter that is up and ready to lead`;
    }
    const deadlineMs = consensus.nowMs + catchUpMsMax + 2 * consensus.exchangeMs;
    const recent = { index: log.lastIndex, atMs: consensus.nowMs };
    this.#attempt = {
      leader,
      successor,
      reason,
      deadlineMs,
      isPaused: false,
      recent,
      final: undefined,
    };
    return undefined;
  }

  /** Called at the end of each turn. */
  advance(): void {
    const { consensus, host, log, transport } = this.#raft;
    const { leader } = this.#leaderRole;
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    const { successor } = attempt;
    const { nowMs } = consensus;
    if (
      leader !== attempt.leader ||
      nowMs > attempt.deadlineMs ||
      !isVoter(log.membership, successor)
    ) {
      const name = this.#raft.nameOf(successor);
      if (leader === attempt.leader) host.log.write('warning', `${name} did not take over in time`);
      this.end();
      return;
    }
    const { peers } = leader.leadership;
    const lag = log.lastIndex - (peers.get(successor)?.durableIndex ?? 0);
    if (nowMs - attempt.recent.atMs > 2 * consensus.exchangeMs)
      attempt.recent = { index: log.lastIndex, atMs: nowMs };
    const travelling = log.lastIndex - attempt.recent.index;
    if (lag - travelling > lagEntriesMax || host.engine.gates.busy !== undefined) return;
    if (!attempt.isPaused) {
      attempt.isPaused = true;
      attempt.deadlineMs = nowMs + consensus.electionTimeoutMs + consensus.exchangeMs;
      host.engine.beginPause('failover', 'all', Number.MAX_SAFE_INTEGER);
    }
    if (lag > 0 || !leader.isSettled) return;
    if (attempt.final === undefined) {
      attempt.final = { round: leader.leadership.beginReadIndex(), sinceMs: nowMs };
      // Unlike a round for reads, this one must reach every member.
      this.#raft.perform(consensus.replicate(true));
    }
    const { round, sinceMs } = attempt.final;
    const isAwaited = [...peers].some(
      ([id, one]) => one.round < round && transport.isResponsive(id),
    );
    if (isAwaited && nowMs - sinceMs < stragglersMs + consensus.latency.roundTripMs) return;
    assert(consensus.commitIndex === log.lastIndex, 'raft: a transfer leaves nothing uncommitted');
    const reason = `handing over to ${this.#raft.nameOf(successor)}: ${attempt.reason}`;
    this.#raft.perform(consensus.resign(because(reason, 'handover'), successor));
  }

  /** Call after the paused commands have been taken out of the engine, if they must not run. */
  end(): void {
    if (this.#attempt?.isPaused === true) this.#raft.host.engine.unpause('failover');
    this.#attempt = undefined;
  }
}
