/**
 * Builds the guard that tells a server which commands to refuse, and with which errors. The guard
 * depends on the server's replication role and, on a replica, on the link to its primary.
 */
import type { Config } from '../../database/engine/config/config.ts';
import type { RoleGuard } from '../../database/engine/engine.ts';
import { replyErrors } from '../../database/engine/reply-error.ts';
import type { GroupSource } from './group-source.ts';
import type { UpstreamLink } from './replica/upstream-link.ts';
import type { Role } from './role.ts';

const readOnly = "READONLY You can't write against a read only replica.";
const noPrimary =
  "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
const stalled = 'MASTERDOWN Replication has stopped at a command that this replica cannot execute.';
const isolated = 'NOREPLICAS This master has lost contact with all its replicas and Sentinels.';
const tooFewReplicas = 'NOREPLICAS Not enough good replicas to write.';

/** The directives that the guards depend on. */
export const accessDirectives = [
  'replica-read-only',
  'replica-serve-stale-data',
  'min-replicas-to-write',
  'min-replicas-max-lag',
] as const;

/** Returns undefined if the role neither refuses nor redirects anything. */
export function guardOf(
  config: Config,
  role: Role<UpstreamLink>,
  replicas: { readonly goodCount: number },
): RoleGuard | undefined {
  if (role.is === 'replica') return replicaGuard(config, role.link);
  if (role.is !== 'follower') return primaryGuard(config, replicas);
  return { primary: undefined, readRefusal: undefined, writeRefusal: readOnly };
}

/** Returns the guard of a Raft member whose group replicates from a source. */
export function sourceGuard(source: GroupSource | undefined): RoleGuard | undefined {
  if (source?.isFollowed !== true) return undefined;
  const readRefusal = source.isPartial ? replyErrors.loading : undefined;
  return { primary: undefined, readRefusal, writeRefusal: readOnly };
}

/** The guard of a primary that may have been replaced (`primary/isolation.ts`). */
export const isolationGuard: RoleGuard = {
  primary: undefined,
  readRefusal: undefined,
  writeRefusal: isolated,
};

function primaryGuard(
  config: Config,
  replicas: { readonly goodCount: number },
): RoleGuard | undefined {
  const wanted = config.integer('min-replicas-to-write');
  const isChecked = wanted > 0 && config.integer('min-replicas-max-lag') > 0;
  if (!isChecked || replicas.goodCount >= wanted) return undefined;
  return { primary: undefined, readRefusal: undefined, writeRefusal: tooFewReplicas };
}

function replicaGuard(config: Config, link: UpstreamLink): RoleGuard | undefined {
  const writeRefusal = config.bool('replica-read-only') ? readOnly : undefined;
  const refusesReads = link.state !== 'connected' && !config.bool('replica-serve-stale-data');
  const readRefusal = link.syncFailures.isStalled ? stalled : refusesReads ? noPrimary : undefined;
  // In cluster mode the guard does not name the primary, because MOVED already redirects clients.
  const primary = config.bool('cluster-enabled') ? undefined : `${link.host}:${link.port}`;
  const isFree = [primary, readRefusal, writeRefusal].every((each) => each === undefined);
  return isFree ? undefined : { primary, readRefusal, writeRefusal };
}
