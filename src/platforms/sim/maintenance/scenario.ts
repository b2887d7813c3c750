/**
 * A maintenance scenario: a few rounds, in each of which an operator works on one replica, the
 * subject, and gives orders before the subject has recovered. Nothing else fails.
 */
import { Prng } from '../../../common/base/prng.ts';
import type { Scenario, Step } from '../harness/scenario.ts';
import type { DeploymentKind, Order } from './deployment.ts';

/** `replace` restarts the subject without data. `isolate` partitions it and breaks its link. */
const works = ['restart', 'restart', 'kill', 'replace', 'isolate'] as const;

export interface Round {
  readonly is: 'round';
  /** Chooses among the replicas. While a server has yet to join, its joining is the work. */
  readonly subject: number;
  readonly work: (typeof works)[number];
  readonly awayMs: number;
  /** Whether the subject misses more writes than the backlog holds. */
  readonly missesBacklog: boolean;
  /** Whether a client writes during the round. */
  readonly isBusy: boolean;
  /**
   * The orders are given once the returning subject has logged in this many events, and `afterUs`
   * later. A server logs each stage of its start and of a sync, so all stages are hit.
   */
  readonly stage: number;
  readonly afterUs: number;
  readonly orders: readonly Order[];
}

export interface MaintenanceScenario extends Scenario<Round> {
  readonly replicas: number;
  /** Whether the last server joins in the first round instead of at the start. */
  readonly joinsLate: boolean;
  readonly hasAof: boolean;
  readonly isDiskless: boolean;
  readonly syncDelaySeconds: number;
  /** Chooses among a topology's variants, such as the number of Sentinels. */
  readonly variant: number;
}

const roundsMax = 3;
const stagesMax = 9;

export function drawMaintenance(
  seed: number,
  profile: string,
  { majorOrders, minorOrders }: DeploymentKind,
): MaintenanceScenario {
  const random = new Prng(seed);
  const round = (): Step<Round> => {
    const orders = [random.pick(majorOrders)];
    if (random.chance(0.4)) orders.splice(random.below(2), 0, random.pick(minorOrders));
    return {
      atMs: 0,
      is: 'round',
      subject: random.below(4),
      work: random.pick(works),
      awayMs: random.below(random.pick([100, 3000])),
      missesBacklog: random.chance(0.7),
      isBusy: random.chance(0.5),
      stage: random.below(stagesMax),
      afterUs: random.below(random.pick([1000, 200_000, 2_000_000])),
      orders,
    };
  };
  return {
    seed,
    profile,
    replicas: random.pick([1, 1, 2]),
    joinsLate: random.chance(0.5),
    hasAof: random.chance(0.5),
    isDiskless: random.chance(0.8),
    syncDelaySeconds: random.pick([0, 2, 5, 8]),
    variant: random.below(2),
    steps: Array.from({ length: 1 + random.below(roundsMax) }, round),
    troubleMs: 1,
  };
}
