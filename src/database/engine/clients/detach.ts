/** Removes a session from everything that can act on it without a request of its own. */
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';

type DetachEngine = Pick<
  Engine,
  'blocking' | 'freeing' | 'monitors' | 'pubsub' | 'tracking' | 'waits' | 'watched'
>;

/** Afterwards the session gets no more output and has no more effects. It keeps its replies. */
export function detach(engine: DetachEngine, session: Session): void {
  engine.blocking.forget(session);
  engine.waits.forget(session);
  engine.freeing.forget(session);
  engine.watched.unwatch(session);
  endPushes(engine, session);
}

/** Afterwards the session gets only replies. */
export function endPushes(engine: DetachEngine, session: Session): void {
  engine.pubsub.forget(session);
  engine.monitors.forget(session);
  engine.tracking.end(session);
}
