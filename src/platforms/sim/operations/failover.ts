/**
 * How an operator replaces the primary in each layout. The failover is planned if the primary is
 * running. With real processes the successor is the chosen one, so that Redis and Starling agree.
 */
import { downAfterMs, nodeId, primaryName } from './configuration.ts';
import { type Deployment, type Instance, isLinked } from './deployment.ts';
import type { Task } from './site.ts';

/** Longer than a cluster's manual failover, which a repeated request would start again. */
const attemptMs = 6000;

export function* failOver(deployment: Deployment, successor: Instance): Task {
  const { isManaged, primary, sentinels, site } = deployment;
  if (!successor.isUp) return;
  if (!isManaged) return yield* failOverByHand(deployment, successor);
  if (site.kind === 'simulator') {
    if (primary.isUp || sentinels.length === 0) return yield* request(deployment, successor);
    return yield* deployment.sleep(downAfterMs.simulated + 1000);
  }
  if (successor.upstream !== primary || (primary.isUp && !isLinked(successor))) return;
  if (sentinels.length === 0) return yield* requestUntilDone(deployment, successor);
  const others = deployment.running.filter((it) => it !== primary && it !== successor);
  yield* setPriority(deployment, others, '0');
  yield* requestUntilDone(deployment, successor);
  yield* setDownAfter(deployment, downAfterMs.real);
  yield* setPriority(deployment, others, '100');
}

export function* repoint(deployment: Deployment, server: Instance, upstream: Instance): Task {
  const { settings, site } = deployment;
  if (settings.layout === 'cluster') {
    yield* deployment.order(server, 'CLUSTER', 'REPLICATE', nodeId(upstream.machine));
  } else yield* deployment.order(server, 'REPLICAOF', ...site.addressOf(upstream.machine));
}

function* failOverByHand(deployment: Deployment, successor: Instance): Task {
  const { primary, site } = deployment;
  if (primary.isUp) {
    const address = site.addressOf(successor.machine);
    yield* deployment.order(primary, 'FAILOVER', 'TO', ...address, 'TIMEOUT', '20000');
    const sinceMs = site.nowMs;
    do {
      yield* deployment.retry(sinceMs, `the FAILOVER of ${primary.name} does not end`);
      yield* deployment.survey();
    } while (primary.info.get('master_failover_state') !== 'no-failover');
    if (primary.info.get('role') === 'master') return;
  } else yield* deployment.order(successor, 'REPLICAOF', 'NO', 'ONE');
  deployment.setPrimary(successor);
  for (const server of deployment.running) {
    if (server !== successor && server.upstream === primary)
      yield* repoint(deployment, server, successor);
  }
}

function* requestUntilDone(deployment: Deployment, successor: Instance): Task {
  const { primary, site } = deployment;
  const sinceMs = site.nowMs;
  // Sentinel adopts a promotion by hand only after it has marked the primary as down.
  const isByHand = isWithheld(successor);
  for (let nextMs = sinceMs; deployment.primary === primary; yield* deployment.survey()) {
    if (site.nowMs >= nextMs && successor.info.get('role') === 'slave') {
      yield* request(deployment, successor);
      nextMs = site.nowMs + attemptMs;
    }
    // The new primary must not be replaced in turn because the host is slow.
    if (!isByHand && successor.info.get('role') === 'master') {
      yield* setDownAfter(deployment, downAfterMs.real);
    }
    yield* deployment.retry(sinceMs, `${successor.name} is not promoted`);
  }
}

function* request(deployment: Deployment, successor: Instance): Task {
  const { primary, sentinels } = deployment;
  if (sentinels.length === 0) {
    yield* deployment.order(
      successor,
      'CLUSTER',
      'FAILOVER',
      ...(primary.isUp ? [] : ['TAKEOVER']),
    );
  } else if (primary.isUp)
    yield* deployment.order(sentinels[0], 'SENTINEL', 'FAILOVER', primaryName);
  else {
    // A replica is eligible only if its link has been down for less than ten times this long.
    const downSeconds = Number(successor.info.get('master_link_down_since_seconds') ?? 0);
    yield* setDownAfter(deployment, Math.max(2000, 500 * downSeconds));
    if (isWithheld(successor)) yield* deployment.order(successor, 'REPLICAOF', 'NO', 'ONE');
  }
}

/** Returns true if a Starling replica tells Sentinels not to promote it. */
export function isWithheld({ info }: Instance): boolean {
  return info.get('slave_priority_configured') !== undefined;
}

function* setDownAfter(deployment: Deployment, ms: number): Task {
  for (const sentinel of deployment.sentinels) {
    yield* deployment.order(
      sentinel,
      'SENTINEL',
      'SET',
      primaryName,
      'down-after-milliseconds',
      `${ms}`,
    );
  }
}

/** Sets `replica-priority`, and waits until the Sentinels know it. */
function* setPriority(
  deployment: Deployment,
  servers: readonly Instance[],
  priority: string,
): Task {
  const sinceMs = deployment.site.nowMs;
  for (const server of servers) {
    yield* deployment.order(server, 'CONFIG', 'SET', 'replica-priority', priority);
    for (const sentinel of deployment.sentinels) {
      for (;;) {
        yield* deployment.survey();
        const views = yield* deployment.viewOf(sentinel);
        const view = views.find(({ ip, port }) => deployment.serverAt(ip, port) === server);
        if (
          server.info.get('role') === 'master' ||
          view?.['slave-priority'] === server.info.get('slave_priority')
        )
          break;
        yield* deployment.retry(sinceMs, `${sentinel.name} lacks the priority of ${server.name}`);
      }
    }
  }
}
