/**
 * Ends this member's client connections before a planned stop, so that every request either gets
 * its reply or has no effect.
 *
 *   no more requests ──▶ the replies in flight arrive ──▶ each connection lingers, then closes
 *
 * (1) A command that is blocked on the leader could be served at any moment. The member therefore
 *     attaches again, which closes its sessions there, and the log then shows what was served.
 * (2) Closing a socket with unread input resets the connection, which can discard replies that the
 *     client has not read. A connection stays open for a moment after its last reply.
 */
import type { ClientRoute } from './route.ts';

/** See (2). */
const lingerMs = 50;
/** How long to wait for a client that does not read its last replies. */
const unreadMs = 1000;

export class Drain {
  /** Each open route, and since when it has had no request in flight. */
  readonly #routes = new Map<ClientRoute, number | undefined>();
  readonly #reattach: () => void;

  constructor(routes: Iterable<ClientRoute>, reattach: () => void) {
    this.#reattach = reattach;
    for (const route of routes) {
      // That client gets an error if the shutdown fails.
      if (route.session.blocked?.command.command.name === 'shutdown') continue;
      route.drain();
      this.#routes.set(route, undefined);
    }
  }

  /** The number of clients that are still being served. */
  get remaining(): number {
    return this.#routes.size;
  }

  tick(nowMs: number): void {
    const activities = new Set<ClientRoute['activity']>();
    for (const [route, since] of this.#routes) {
      const { activity, session } = route;
      const idleMs = nowMs - (since ?? nowMs);
      if (session.isClosed) this.#routes.delete(route);
      else if (activity !== 'none') {
        activities.add(activity);
        this.#routes.set(route, undefined);
      } else if (since === undefined) this.#routes.set(route, nowMs);
      else if (idleMs > unreadMs) this.#routes.delete(route);
      else if (idleMs >= lingerMs) route.close();
    }
    if (activities.has('blocked') && !activities.has('running')) this.#reattach();
  }

  /** Disconnects the clients that are left. */
  abort(): void {
    for (const { session } of this.#routes.keys()) session.carrier.close('now');
    this.#routes.clear();
  }
}
