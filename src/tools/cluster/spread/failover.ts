/**
 * Runs one manual failover, and decides whether a replica is ready for one.
 *
 * (1) Only a plain CLUSTER FAILOVER is sent, which loses no write. The nodes complete or abort it
 *     themselves, so the tool can be killed at any time.
 * (2) The primary pauses writes until the replica has caught up and won, or until the failover
 *     times out. Whatever would make it time out is therefore checked first, while writes continue.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { isPrimary, readNodes } from '../../client/cluster-node.ts';
import { errorOf, fieldsOf, infoOf, textsOf } from '../../client/node-client.ts';
import { askNodes, type Member } from '../members.ts';
import type { Failover } from './plan.ts';

const pollMs = 20;
/** A replica that needs longer than this to reach its primary's offset is lagging. */
const catchUpMsMax = 1000;
/** The default of `cluster-manual-failover-timeout`, and the fixed timeout of Redis. */
const usualTimeoutMs = 5000;

/** The reason why something is not possible, or undefined if it is. */
type Obstacle = string | undefined;

/** Checks that the replica has its primary's data, and keeps up with its writes. */
export async function syncObstacle({ primary, replica }: Failover<Member>): Promise<Obstacle> {
  const reply = await primary.link.askSoon('INFO', 'replication');
  if (reply.is === 'error') return `its primary does not answer (${reply.text})`;
  const source = infoOf(reply);
  return waitOut(catchUpMsMax, async () => {
    const own = await replica.link.askSoon('INFO', 'replication');
    if (own.is === 'error') return `it does not answer (${own.text})`;
    const info = infoOf(own);
    const isLinked =
      info.text('master_link_status') === 'up' &&
      info.text('master_replid') === source.text('master_replid');
    if (!isLinked) return 'it is not in sync with its primary';
    const isCurrent = info.number('slave_repl_offset') >= source.number('master_repl_offset');
    return isCurrent ? undefined : 'it lags behind its primary';
  });
}

export class FailoverRunner {
  /** The current primaries. */
  readonly #voters: Set<Member>;
  readonly #waitMs: number;

  /** `waitMs` limits each wait for a replica to become ready. */
  constructor(primaries: readonly Member[], waitMs: number) {
    this.#voters = new Set(primaries);
    this.#waitMs = waitMs;
  }

  /** Resolves to undefined once the replica is the primary. */
  async run(failover: Failover<Member>): Promise<Obstacle> {
    const { primary, replica } = failover;
    const obstacle = (await this.#awaitReadiness(failover)) ?? (await promote(replica));
    if (obstacle !== undefined) return obstacle;
    this.#voters.delete(primary);
    this.#voters.add(replica);
    return undefined;
  }

  /** Waits until the old primary replicates from the new one, so that the shard is safe again. */
  awaitDemotion({ primary, replica }: Failover<Member>): Promise<Obstacle> {
    return waitOut(this.#waitMs, () => syncObstacle({ primary: replica, replica: primary }));
  }

  /** See (2). A change of the shard since the plan was made is not waited out. */
  async #awaitReadiness(failover: Failover<Member>): Promise<Obstacle> {
    let change: Obstacle;
    const obstacle = await waitOut(this.#waitMs, async () => {
      change = await shardChange(failover);
      if (change !== undefined) return undefined;
      return (await this.#electionObstacle(failover)) ?? syncObstacle(failover);
    });
    return change ?? obstacle;
  }

  /**
   * A node ignores a candidate that it does not know as a replica yet, and denies its vote to one
   * that has not heard of the previous election.
   */
  async #electionObstacle({ primary, replica }: Failover<Member>): Promise<Obstacle> {
    const own = infoOf(await replica.link.askSoon('CLUSTER', 'INFO'));
    if (own.text('cluster_state') !== 'ok') return 'the cluster is down';
    const wouldVote = async ({ link }: Member): Promise<boolean> => {
      const [info, replicas] = await Promise.all([
        link.askSoon('CLUSTER', 'INFO'),
        link.askSoon('CLUSTER', 'REPLICAS', primary.id),
      ]);
      return (
        infoOf(info).number('cluster_current_epoch') <= own.number('cluster_current_epoch') &&
        readNodes(textsOf(replicas).join('\n'))?.some(({ id }) => id === replica.id) === true
      );
    };
    const voters = [...this.#voters];
    const votes = await Promise.all(voters.map(wouldVote));
    if (!votes[voters.indexOf(primary)]) return 'its primary would ignore the request';
    const hasMajority = 2 * votes.filter(Boolean).length > voters.length;
    return hasMajority ? undefined : 'too few primaries would vote for it';
  }
}

async function shardChange({ primary, replica }: Failover<Member>): Promise<Obstacle> {
  const [primaryNow, replicaNow] = await Promise.all([primary, replica].map(ownEntry));
  if (replicaNow === undefined) return 'it does not answer';
  if (primaryNow === undefined) return 'its primary does not answer';
  if (!isPrimary(primaryNow) || replicaNow.primaryId !== primary.id) {
    return 'the roles in its shard have changed';
  }
  const openSlots = primaryNow.migrating.size + primaryNow.importing.size;
  return openSlots > 0 ? 'its primary is migrating slots' : undefined;
}

async function ownEntry({ id, link }: Member) {
  const table = await askNodes(link);
  return typeof table === 'string' ? undefined : table.find((node) => node.id === id);
}

async function promote({ link }: Member): Promise<Obstacle> {
  const name = 'cluster-manual-failover-timeout';
  const setting = fieldsOf(await link.askSoon('CONFIG', 'GET', name)).get(name);
  const refusal = errorOf(await link.askSoon('CLUSTER', 'FAILOVER'));
  if (refusal !== undefined) return `CLUSTER FAILOVER failed (${refusal})`;
  // A primary pauses writes for at most twice the timeout, so the outcome is certain by then.
  return waitOut(2 * (Number(setting) || usualTimeoutMs), async () => {
    const reply = await link.askSoon('INFO', 'replication');
    if (reply.is === 'error') return `it does not answer (${reply.text})`;
    return infoOf(reply).text('role') === 'master' ? undefined : 'the failover timed out';
  });
}

/** Polls until `check` finds no obstacle. Returns the last one if the time runs out. */
export async function waitOut(limitMs: number, check: () => Promise<Obstacle>): Promise<Obstacle> {
  const startMs = performance.now();
  for (;;) {
    // The last check begins after the limit, in case this process was stalled.
    const waitedMs = performance.now() - startMs;
    const obstacle = await check();
    if (obstacle === undefined || waitedMs >= limitMs) return obstacle;
    await pause(Math.min(pollMs + waitedMs / 10, limitMs - waitedMs));
  }
}
