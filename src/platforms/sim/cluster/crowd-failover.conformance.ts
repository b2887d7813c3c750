/** Fails one of a crowd's three zones, and records how the cluster recovers. */
import { assert } from '../../../common/base/assert.ts';
import type { Crowd, CrowdMember } from './crowd.conformance.ts';
import { zoneOf } from './zones.ts';

const recoveryMsMax = 300_000;

export interface Recovery {
  /** From the failure until every slot is served, or Infinity. */
  readonly totalMs: number;
  /** The same, from the moment when the first primary is marked as failed. */
  readonly electionsMs: number;
  readonly rounds: number;
  /** The promoted replicas, in order, each with the epoch that it won. */
  readonly winners: readonly { readonly member: CrowdMember; readonly epoch: number }[];
}

export function membersInZone({ members }: Crowd, shards: number, zone: number): CrowdMember[] {
  return members.filter(({ index }) => zoneOf(index, shards) === zone);
}

/** Waits for the cluster to form, and runs for long enough to spread the times of the pings. */
export function formCrowd(crowd: Crowd, extraMs: number): void {
  assert(
    crowd.run(recoveryMsMax, () => crowd.isWhole),
    'crowd: the cluster forms',
  );
  crowd.run(extraMs);
}

/** Observes the crowd from now on, until `isOver`. `onRound` is called for each vote request. */
export function watchRecovery(
  crowd: Crowd,
  isOver = (): boolean => crowd.isWhole,
  onRound: (candidate: CrowdMember) => void = () => {},
): Recovery {
  const sinceMs = crowd.nowMs;
  const winners: Recovery['winners'][number][] = [];
  let failedMs: number | undefined;
  let rounds = 0;
  crowd.observe = (member, effects) => {
    const { members, myself } = member.cluster;
    for (const effect of effects) {
      if (effect.do === 'lead') winners.push({ member, epoch: myself.configEpoch });
      if (effect.do !== 'log') continue;
      if (failedMs === undefined && effect.text.startsWith('Marking node')) {
        if (members.all.some((node) => node.hasFailed && node.isVoter)) failedMs = crowd.nowMs;
      }
      if (!effect.text.startsWith('Starting a failover election')) continue;
      rounds++;
      onRound(member);
    }
  };
  const endMs = crowd.run(recoveryMsMax, isOver) ? crowd.nowMs : Number.POSITIVE_INFINITY;
  return { totalMs: endMs - sinceMs, electionsMs: endMs - (failedMs ?? sinceMs), rounds, winners };
}
