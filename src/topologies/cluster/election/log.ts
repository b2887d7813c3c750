/** Reports why a replica's failover is not progressing, in the log and in the journal. */
import type { Cluster } from '../cluster.ts';
import type { Ineligibility } from './eligibility.ts';

/** Minimum interval between identical log lines. */
const warningIntervalMs = 10_000;
/** Nothing is logged for this time plus the node timeout after the primary is marked as failed. */
const quietMs = 5000;

type Obstacle = Ineligibility | 'delay' | 'expired' | 'votes';

const logTexts: Readonly<Record<Obstacle, string>> = {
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

const journalTexts: Readonly<Partial<Record<Obstacle, string>>> = {
  age: 'its data is too old, see cluster-replica-validity-factor',
  forbidden: 'cluster-replica-no-failover is set',
  stalled: 'its replication is stalled, so other replicas take priority',
  unsynced: 'it has never synchronized with this primary',
};

export class ElectionLog {
  readonly #cluster: Cluster;
  #obstacle: Obstacle | undefined;
  #warnedMs = Number.NEGATIVE_INFINITY;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** `obstacle` is undefined if no failover is needed. `votes` are those of the latest round. */
  report(obstacle: Obstacle | undefined, votes = 0): void {
    const cluster = this.#cluster;
    const { health, myself, nowMs, settings } = cluster;
    const isNew = obstacle !== this.#obstacle;
    this.#obstacle = obstacle;
    if (obstacle === undefined || (!isNew && nowMs - this.#warnedMs < warningIntervalMs)) return;
    const barred = journalTexts[obstacle];
    if (isNew && barred !== undefined) cluster.note('election-barred', myself, barred);
    if (isNew && obstacle === 'expired') cluster.note('election-expired', myself);
    const { primary } = myself;
    const isInTime =
      primary?.hasFailed === true && nowMs - primary.failedMs < settings.nodeTimeoutMs + quietMs;
    if (isInTime) return;
    this.#warnedMs = nowMs;
    cluster.log('notice', `Currently unable to failover: ${logTexts[obstacle]}`);
    if (obstacle !== 'votes' && obstacle !== 'expired') return;
    const words = `Needed quorum: ${health.quorum}. Number of votes received so far: ${votes}`;
    cluster.log('notice', words);
  }
}
