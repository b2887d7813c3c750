/**
 * Keeps replayed commands out of the statistics. A Raft leader has counted them when it ran them,
 * so the members' counters add up to the group's.
 */
import type { Engine } from '../engine.ts';

/** Runs `work`, whose commands must run in a session with `isCounted` off. */
export function uncounted<Result>(
  { keyspace }: Pick<Engine, 'keyspace'>,
  work: () => Result,
): Result {
  const { expiredKeys, fieldExpiry, hits, misses } = keyspace;
  const { expired } = fieldExpiry;
  const result = work();
  keyspace.hits = hits;
  keyspace.misses = misses;
  keyspace.expiredKeys = expiredKeys;
  fieldExpiry.expired = expired;
  return result;
}
