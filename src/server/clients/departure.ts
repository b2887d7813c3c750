/**
 * Finishes the requests of a client that has left. Redis would have run them on arrival, so only a
 * wait that Redis has too can discard them (engine/waiting/reasons.ts).
 *
 * (1) After a close, the client may still read, so everything runs and is answered.
 * (2) After a reset, only the writes run. If one of them must wait, the session outlives its
 *     socket.
 * (3) A command that blocks until another client acts is abandoned, with the requests behind it.
 */
import { detach } from '../../engine/clients/detach.ts';
import { waitRules } from '../../engine/waiting/reasons.ts';
import type { Runtime } from '../runtime.ts';
import type { ClientConnection } from './connection.ts';

export class Departure {
  /** True if the socket is gone, and the session is still open; see (2). */
  isOrphan = false;
  readonly #server: Runtime;
  readonly #connection: ClientConnection;

  constructor(server: Runtime, connection: ClientConnection) {
    this.#server = server;
    this.#connection = connection;
  }

  /** See (1). Must be called again whenever requests have run. */
  closeIfDone(isDiverted: boolean): void {
    const connection = this.#connection;
    const { session } = connection;
    const willResume = !session.isClosing && !isDiverted && !this.#isAbandoned('close');
    if (session.isClosed || (!connection.mayRun() && willResume)) return;
    this.#server.clients.lost(connection, '');
    detach(this.#server.engine, session);
    connection.close(connection.outflow === undefined ? 'afterReplies' : 'now');
  }

  /** See (2). Returns true if the session is done. Otherwise call it again when it resumes. */
  runWrites(): boolean {
    const connection = this.#connection;
    const { route, session } = connection;
    connection.runReceivedWrites(this.isOrphan);
    // A route could repeat the requests on another Raft leader, long after their client has left.
    const mayStay =
      route === undefined && !session.isClosing && session.blocked?.reason !== undefined;
    this.isOrphan = mayStay && !this.#isAbandoned('reset');
    return !this.isOrphan;
  }

  #isAbandoned(event: 'close' | 'reset'): boolean {
    const { blocked } = this.#connection.session;
    if (blocked === undefined) return false;
    // The server is still doing the work of such a command, as for MIGRATE or a slow script.
    if (blocked.reason === undefined) return blocked.ignoresClientUnblock !== true;
    return waitRules[blocked.reason][event] === 'drops';
  }
}
