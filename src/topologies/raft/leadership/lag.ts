/**
 * Decides how much of the log a member needs to count as in sync: what the group had committed a
 * short while ago. A limit in time suits any load, which a limit in bytes or entries would not.
 *
 * (1) Samples are taken only in contact with a leader. After a restart or a partition there is no
 *     recent one, so the member needs all that is committed when it returns.
 */
import type { LeaderHost } from './host.ts';

export class Lag {
  readonly #raft: LeaderHost;
  /** Oldest first. None is older than the allowed lag by more than a tick. */
  readonly #samples: { readonly atMs: number; readonly index: number }[] = [];

  constructor(raft: LeaderHost) {
    this.#raft = raft;
  }

  /** False until a follower has what its leader had at their last handshake. Pings can be old. */
  get isInformed(): boolean {
    const { consensus, isLeading, router } = this.#raft;
    return isLeading || (router.isCurrent && consensus.leader !== undefined);
  }

  /** A member that lacks this entry is behind. */
  get dueIndex(): number {
    return this.#samples[0]?.index ?? this.#committedIndex;
  }

  /** A follower's own commit index stops at the end of its log, so the pings count too. */
  get #committedIndex(): number {
    const { consensus, log, transport } = this.#raft;
    const reported = log.membership.members.map(({ id }) => transport.of(id)?.ping.ownIndex ?? 0);
    return Math.max(consensus.commitIndex, ...reported);
  }

  tick(): void {
    const { consensus, transport } = this.#raft;
    const { nowMs } = consensus;
    const samples = this.#samples;
    while (samples.length > 0 && nowMs - samples[0].atMs > transport.timeoutMs) samples.shift();
    if (this.isInformed) samples.push({ atMs: nowMs, index: this.#committedIndex });
  }
}
