/**
 * Which member should lead: one under the least backpressure, and of those the one with the best
 * `raft-priority`. As with `replica-priority`, a lower number is better, and 0 means never.
 *
 * (1) Priorities only delay campaigns and start transfers, so safety does not depend on them.
 * (2) A member of priority 0 may have the only log that can win. It then campaigns late, and hands
 *     over as soon as another member has caught up.
 */

import { type MemberId, votersOf } from '../core/membership.ts';
import { full } from '../snapshots/backpressure.ts';
import type { LeaderHost } from './host.ts';
import type { LeaderRole } from './leader-role.ts';

const never = 0;
const defaultPriority = 100;
/** A member must have been the better leader for this long, so one that flaps is not chosen. */
const steadyMs = 5000;
const urgentMs = 200;

export class Preference {
  readonly #raft: LeaderHost;
  readonly #leaderRole: LeaderRole;
  /** For how long each member has been the better leader. */
  #betterSince = new Map<MemberId, number>();

  constructor(raft: LeaderHost, leaderRole: LeaderRole) {
    this.#raft = raft;
    this.#leaderRole = leaderRole;
  }

  /** A ping carries the priority plus one. */
  get announced(): number {
    return this.#raft.host.config.integer('raft-priority') + 1;
  }

  priorityOf(id: MemberId): number {
    const { consensus, transport } = this.#raft;
    const announced = id === consensus.id ? this.announced : transport.of(id)?.ping.priority;
    return announced === undefined ? defaultPriority : announced - 1;
  }

  /** The other voters that are up, able and willing to lead. The best is first. */
  get successors(): MemberId[] {
    const { consensus, log, transport } = this.#raft;
    const storedBy = (id: MemberId): number =>
      consensus.leadership?.peers.get(id)?.durableIndex ?? 0;
    return votersOf(log.membership)
      .map(({ id }) => id)
      .filter((id) => transport.isResponsive(id) && this.priorityOf(id) !== never)
      .filter(
        (id) => transport.of(id)?.ping.mayLead && transport.of(id)?.ping.integrity === 'sound',
      )
      .sort((one, other) => this.#compare(one, other) || storedBy(other) - storedBy(one));
  }

  #compare(one: MemberId, other: MemberId): number {
    const { backpressure } = this.#raft.snapshots;
    return (
      backpressure.of(one) - backpressure.of(other) || this.priorityOf(one) - this.priorityOf(other)
    );
  }

  tick(): void {
    const { consensus } = this.#raft;
    const { leader } = this.#leaderRole;
    const { successors } = this;
    consensus.campaignDelayMs = this.#delay(successors) * consensus.electionTimeoutMs;
    if (leader !== undefined) this.#giveWay(successors);
    else this.#betterSince.clear();
  }

  /** Returns the number of election timeouts for which this member leaves a campaign to others. */
  #delay(successors: readonly MemberId[]): number {
    const { consensus, log } = this.#raft;
    const own = this.priorityOf(consensus.id);
    if (own !== never) {
      const isBetter = (id: MemberId): boolean =>
        id !== consensus.leader && this.priorityOf(id) < own;
      return successors.some(isBetter) ? 0.5 : 0;
    }
    if (votersOf(log.membership).length === 1) return 0;
    return successors.length > 0 ? 2 : Number.POSITIVE_INFINITY;
  }

  #giveWay(successors: readonly MemberId[]): void {
    const { consensus } = this.#raft;
    const { lag, transfer } = this.#leaderRole;
    const { backpressure } = this.#raft.snapshots;
    const { id: ownId, leadership, nowMs } = consensus;
    const isUnwilling = this.priorityOf(ownId) === never;
    const better = successors
      .filter((id) => isUnwilling || this.#compare(id, ownId) < 0)
      .filter((id) => (leadership?.peers.get(id)?.durableIndex ?? 0) >= lag.dueIndex);
    this.#betterSince = new Map(better.map((id) => [id, this.#betterSince.get(id) ?? nowMs]));
    const [best] = better;
    if (best === undefined || transfer.isRunning) return;
    const hasLessPressure = backpressure.of(best) < backpressure.own;
    const waitMs =
      isUnwilling || (hasLessPressure && backpressure.own === full) ? urgentMs : steadyMs;
    if (nowMs - (this.#betterSince.get(best) ?? nowMs) < waitMs) return;
    this.#betterSince.clear();
    transfer.begin(
      hasLessPressure ? 'its log has no room' : 'that member has a better priority',
      best,
    );
  }
}
