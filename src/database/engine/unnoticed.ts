/**
 * Runs `work`, whose changes will be rolled back, and hides those changes from replicas, the AOF,
 * WATCH, client-side caches and subscribers. Expired keys are not deleted meanwhile, because their
 * deletion would have to be propagated.
 */
import type { Engine } from './engine.ts';

type UnnoticedEngine = Pick<
  Engine,
  'feed' | 'keyspace' | 'notifyFlags' | 'pubsub' | 'stats' | 'tracking' | 'watched'
>;

export function unnoticed(engine: UnnoticedEngine, work: () => void): void {
  const { feed, keyspace, notifyFlags, pubsub, stats, tracking, watched } = engine;
  const { deletesExpired, listener } = keyspace;
  const { dirty } = stats;
  engine.feed = undefined;
  engine.notifyFlags = 0;
  keyspace.listener = undefined;
  keyspace.deletesExpired = false;
  try {
    watched.ignoring(() =>
      pubsub.ignoring(() => tracking.ignoring(() => keyspace.observers.ignoring(work))),
    );
  } finally {
    engine.feed = feed;
    engine.notifyFlags = notifyFlags;
    keyspace.listener = listener;
    keyspace.deletesExpired = deletesExpired;
    stats.dirty = dirty;
  }
}
