/**
 * The cluster state as this node sees it. The state is ok if two conditions hold: every slot has an
 * owner that has not failed, and a majority of the voters (the primaries with slots) is reachable.
 * The first condition applies only if `cluster-require-full-coverage` is enabled.
 *
 * (1) A primary that rejoins from a minority partition waits before it serves clients. Another node
 *     may have taken over its slots and needs time to announce that.
 * (2) A primary that has just started also waits before it serves clients.
 * (3) A node whose process was suspended for longer than the node timeout may have lost its slots.
 *     It serves nothing until it has heard from a majority again.
 */
import { slotCount } from '../../common/base/crc16.ts';
import type { Cluster } from './cluster.ts';

const rejoinMsMin = 500;
const rejoinMsMax = 5000;
const startMs = 2000;

export class Health {
  isOk = false;
  /**
   * True if this node has never been a member of a cluster. In that case no other node can have
   * taken over its slots, so the delay in (2) is skipped.
   */
  isNew = false;
  /** Number of primaries with slots. */
  voters = 0;
  readonly #cluster: Cluster;
  #minorityMs = Number.NEGATIVE_INFINITY;
  #firstMs = -1;
  /** Only nodes heard from since this time count as reachable. */
  #resumedMs = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get quorum(): number {
    return Math.floor(this.voters / 2) + 1;
  }

  /** Called after a long suspension. See (3). */
  resumed(): void {
    this.#resumedMs = this.#cluster.nowMs;
    this.update();
  }

  update(): void {
    const cluster = this.#cluster;
    const { myself, nowMs, settings } = cluster;
    if (this.#firstMs < 0) this.#firstMs = nowMs;
    const reached = this.#countVoters();
    const isEarly = !this.isNew && nowMs - this.#firstMs < startMs;
    if (myself.isPrimary && !this.isOk && isEarly) return;
    const isMinority = reached < this.quorum;
    if (isMinority) this.#minorityMs = nowMs;
    const isOk = !isMinority && (!settings.requiresFullCoverage || this.#isCovered());
    if (isOk === this.isOk) return;
    const rejoinMs = Math.min(rejoinMsMax, Math.max(rejoinMsMin, settings.nodeTimeoutMs));
    if (isOk && myself.isPrimary && nowMs - this.#minorityMs < rejoinMs) return;
    this.isOk = isOk;
    cluster.log(isOk ? 'notice' : 'warning', `Cluster state changed: ${isOk ? 'ok' : 'fail'}`);
    cluster.note(isOk ? 'state-ok' : 'state-fail', myself);
  }

  /** Updates `voters` and returns how many of them are reachable. */
  #countVoters(): number {
    const { members, myself } = this.#cluster;
    let voters = 0;
    let reached = 0;
    for (const node of members.all) {
      if (!node.isVoter) continue;
      voters++;
      const isResponsive = node === myself || node.dataReceivedMs >= this.#resumedMs;
      if (isResponsive && !node.isPfailOrFail) reached++;
    }
    this.voters = voters;
    return reached;
  }

  /**
   * Returns true if every slot has an owner that has not failed. This check can run after every
   * packet, so it iterates over nodes rather than slots.
   */
  #isCovered(): boolean {
    let covered = 0;
    for (const { hasFailed, slots } of this.#cluster.members.all) {
      if (slots.size > 0 && hasFailed) return false;
      covered += slots.size;
    }
    return covered === slotCount;
  }
}
