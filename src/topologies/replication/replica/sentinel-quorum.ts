/**
 * Estimates whether the Sentinels that are connected to a replica can elect a leader.
 *
 * While a replica waits for a failover, a Starling Sentinel appends the answer to its client name
 * (`sentinel/reports.ts`), which needs no further ACL permission. Without such an answer, a
 * majority of the Sentinels that usually monitor the server must be connected.
 */

import { isSentinel } from '../../../database/engine/clients/sentinel-client.ts';
import type { Engine } from '../../../database/engine/engine.ts';

type SentinelQuorumEngine = Pick<Engine, 'keyspace' | 'pubsub' | 'sessions'>;

const helloChannel = '__sentinel__:hello';
/** A Sentinel sends a PING every second. */
const silentMsMax = 5000;

export function hasSentinelQuorum(engine: SentinelQuorumEngine, usualCount: number): boolean {
  const sinceMs = engine.keyspace.nowMs - silentMsMax;
  const active = [...engine.sessions.values()].filter(
    (session) => isSentinel(session) && session.lastInteractionMs >= sinceMs,
  );
  const names = active.map(({ name }) => name);
  if (names.some((name) => name.endsWith('-quorum'))) return true;
  if (names.some((name) => name.endsWith('-noquorum'))) return false;
  const responding = new Set(names.filter((name) => name.endsWith('-cmd'))).size;
  return 2 * (responding || countSentinels(engine)) > usualCount;
}

/** Counts names, because a Sentinel that has reconnected may have left a dead connection. */
export function countSentinels({ pubsub }: SentinelQuorumEngine): number {
  const sessions = [...pubsub.subscribersOf('channels', helloChannel)];
  const named = new Set(sessions.filter(isSentinel).map(({ name }) => name)).size;
  // A Sentinel's user may lack the permission for CLIENT SETNAME.
  return named || Math.min(1, sessions.length);
}
