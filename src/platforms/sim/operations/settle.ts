/**
 * Waits until a deployment is at rest: every replica that can sync has done so, no file is being
 * written, and the Sentinels or cluster nodes agree. Time alone never counts as settled.
 */
import { driftOf, nodeId } from './configuration.ts';
import { type Deployment, type Instance, isLinked } from './deployment.ts';
import type { Task } from './site.ts';

/** The offset to reach in each stream. Only PINGs follow it, which a slow host would chase. */
type Goals = Map<string | undefined, number>;

const busyFields = [
  'loading',
  'async_loading',
  'rdb_bgsave_in_progress',
  'aof_rewrite_in_progress',
  'aof_rewrite_scheduled',
  'aof_buffer_length',
];

/** Returns early with a replica that waits for an operator, if there is one. */
export function* settle(deployment: Deployment): Task<Instance | undefined> {
  const goals: Goals = new Map();
  for (const sinceMs = deployment.site.nowMs; ;) {
    yield* deployment.survey();
    const { running } = deployment;
    for (const server of running.filter(({ info }) => info.get('role') === 'master')) {
      const id = server.info.get('master_replid');
      if (!goals.has(id)) goals.set(id, offsetOf(server));
    }
    const isFailingOver = running.some(({ info }) => info.get('master_rollback') === 'failover');
    const refusing = running.find(
      ({ info, upstream }) =>
        info.get('master_rollback') === 'refused' && upstream?.info.get('role') === 'master',
    );
    if (refusing !== undefined && !isFailingOver) return refusing;
    const problem = yield* findProblem(deployment, goals);
    if (problem === undefined) return undefined;
    yield* deployment.retry(sinceMs, problem);
  }
}

function* findProblem(deployment: Deployment, goals: Goals): Task<string | undefined> {
  for (const server of deployment.running) {
    const problem =
      serverProblem(deployment, server) ??
      linkProblem(deployment, server, goals) ??
      (yield* clusterProblem(deployment, server));
    if (problem !== undefined) return `${server.name} ${problem}`;
  }
  for (const sentinel of deployment.sentinels.filter(({ isUp }) => isUp)) {
    const problem = yield* sentinelProblem(deployment, sentinel);
    if (problem !== undefined) return `${sentinel.name} ${problem}`;
  }
  return undefined;
}

function serverProblem(
  { primary, sentinels, settings }: Deployment,
  server: Instance,
): string | undefined {
  const { info, upstream } = server;
  if (info.get('role') === undefined) return 'does not answer';
  const busy = busyFields.find((field) => (info.get(field) ?? '0') !== '0');
  if (busy !== undefined) return `still reports ${busy}`;
  if (info.get('master_failover_state') !== 'no-failover') return 'is still failing over';
  if (server === primary) return info.get('role') === 'master' ? undefined : 'is not a primary';
  const isRepointed = primary.isUp && (settings.layout === 'cluster' || sentinels[0]?.isUp);
  return isRepointed && upstream !== primary ? `is not a replica of ${primary.name}` : undefined;
}

function linkProblem({ settings }: Deployment, server: Instance, goals: Goals): string | undefined {
  const { info, machine, upstream } = server;
  if (upstream === undefined) return undefined;
  if (!upstream.isUp) return isLinked(server) ? 'is linked to a stopped server' : undefined;
  const theirs = upstream.info;
  if (driftOf(settings, machine) === 'no-masterauth') return undefined;
  if (theirs.get('role') !== 'master' && !isLinked(upstream)) return undefined;
  if (!isLinked(server)) return `does not sync with ${upstream.name}`;
  const isBehind =
    info.get('master_replid') !== theirs.get('master_replid') ||
    offsetOf(server) < (goals.get(info.get('master_replid')) ?? offsetOf(upstream)) ||
    [...theirs.values()].some((value) => /state=(?!online)/.test(value));
  return isBehind ? `does not catch up with ${upstream.name}` : undefined;
}

function offsetOf({ info }: Instance): number {
  return Number(info.get('master_repl_offset'));
}

function* clusterProblem(deployment: Deployment, server: Instance): Task<string | undefined> {
  const { primary, running, settings } = deployment;
  if (settings.layout !== 'cluster' || !primary.isUp) return undefined;
  if (server.info.get('cluster_state') !== 'ok') return 'reports that the cluster is down';
  const nodes = `${yield* deployment.order(server, 'CLUSTER', 'NODES')}`;
  const unknown = running.find((other) => {
    const role = other === primary ? 'master -' : `slave ${nodeId(primary.machine)}`;
    return !new RegExp(`^${nodeId(other.machine)} \\S+ (myself,)?${role} .* connected`, 'm').test(
      nodes,
    );
  });
  return unknown && `does not know the role of ${unknown.name}`;
}

function* sentinelProblem(deployment: Deployment, sentinel: Instance): Task<string | undefined> {
  const { primary, running, sentinels } = deployment;
  const views = yield* deployment.viewOf(sentinel);
  const servers = views.map(({ ip, port }) => deployment.serverAt(ip, port));
  if (servers[0] !== primary) return `does not name ${primary.name} as the primary`;
  if (views[0].flags?.includes('failover_in_progress')) return 'is still failing over';
  if (Number(views[0]['num-other-sentinels']) < sentinels.length - 1) return 'lacks a Sentinel';
  for (const server of running) {
    const { flags, runid } = views[servers.indexOf(server)] ?? {};
    if (flags !== 'master' && flags !== 'slave') return `sees ${server.name} as ${flags}`;
    if (runid !== server.info.get('run_id')) return `has not noticed the start of ${server.name}`;
  }
  return undefined;
}
