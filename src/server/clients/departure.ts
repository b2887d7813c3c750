/**
 * Finishes the requests of a client that has left. Redis would have run them on arrival, so only a
 * wait that Redis has too can discard them (engine/waiting/reasons.ts).
 *
 * (1) After a close, the client may still read, so everything runs and is answered.
 * (2) After a reset, only the writes run. If one of them must wait, the session outlives its
 *     socket.
 * (3) A command that blocks until another client acts is abandoned, with the requests behind it.
 */
import { finishBlocked } from '../../engine/blocked-commands.ts';
import { detach } from '../../engine/clients/detach.ts';
import type { QueryBuffer } from '../../engine/clients/query-buffer.ts';
import { commandFlags } from '../../engine/command.ts';
import { waitRules } from '../../engine/waiting/reasons.ts';
import { waitOf } from '../../engine/waiting/wait.ts';
import type { Runtime } from '../runtime.ts';
import { bufferedRequests, isRead } from './buffered-requests.ts';
import type { ClientConnection } from './connection.ts';
import type { RequestRunner } from './request-runner.ts';

/** The private parts of a connection that a departure needs. */
export interface ConnectionInput {
  readonly query: QueryBuffer;
  readonly runner: RequestRunner;
  /** Runs the request in bytes[start, end) of the query buffer. */
  run(start: number, end: number): void;
  /** Returns true if the input goes to the script debugger. */
  isDiverted(): boolean;
}

export class Departure {
  /** True if the socket is gone, and the session is still open; see (2). */
  isOrphan = false;
  readonly #server: Runtime;
  readonly #connection: ClientConnection;
  readonly #input: ConnectionInput;

  constructor(server: Runtime, connection: ClientConnection, input: ConnectionInput) {
    this.#server = server;
    this.#connection = connection;
    this.#input = input;
  }

  /** The client sends no more; see (1). */
  close(): void {
    const { session } = this.#connection;
    session.leftBy ??= 'close';
    this.#input.runner.afterRun = () => this.#closeIfDone();
    this.#server.engine.waits.clientClosed(session);
    this.#closeIfDone();
  }

  #closeIfDone(): void {
    const connection = this.#connection;
    const { session } = connection;
    const willResume = !session.isClosing && !this.#input.isDiverted() && !this.#isAbandoned();
    if (session.isClosed || (!connection.mayRun() && willResume)) return;
    this.#server.clients.lost(connection, '');
    detach(this.#server.engine, session);
    connection.close(connection.outflow === undefined ? 'afterReplies' : 'now');
  }

  /** The socket is gone; see (2). Must be called again whenever an orphan resumes. */
  reset(): void {
    const connection = this.#connection;
    const { route, session } = connection;
    this.runWrites();
    // A route could repeat the requests on another Raft leader, long after their client has left.
    const mayStay = route === undefined && !session.isClosing && waitOf(session) !== undefined;
    this.isOrphan = mayStay && !this.#isAbandoned();
    if (!this.isOrphan) connection.close('now');
  }

  /** Runs the writes that have had to wait. Reads are skipped, because replies could be huge. */
  runWrites(): void {
    const connection = this.#connection;
    const { route, session, throttle } = connection;
    const { query, run, runner } = this.#input;
    runner.forgetInput();
    if (route?.isDirect === false) return;
    if (!this.isOrphan && !throttle.isOn && waitOf(session) === undefined) return;
    session.leftBy = 'reset';
    session.replyMode = 'off';
    this.#endWait();
    const { start } = query;
    let doneBytes = 0;
    for (const request of bufferedRequests(this.#server, query)) {
      throttle.isOn = false;
      if (!connection.mayRun()) break;
      session.replyMode = 'off';
      // A read that is refused aborts its transaction.
      if (!isRead(request) || session.transaction !== undefined)
        run(start + request.startAt, start + request.endAt);
      doneBytes = request.endAt;
    }
    throttle.isOn = false;
    if (!session.isClosed) query.doneUntil(start + doneBytes);
  }

  #endWait(): void {
    const { engine } = this.#server;
    const { session } = this.#connection;
    const wait = waitOf(session);
    if (wait === undefined || session.isClosing || this.#isAbandoned()) return;
    if ((wait.command.command.flags & commandFlags.readonly) !== 0 || wait.reason === 'reply') {
      // No one will see the reply. MONITOR has shown a read that has begun, so that one counts.
      engine.waits.end(session);
      if (wait.reason === 'reply') finishBlocked(engine, session, wait.command);
    } else if (waitRules[wait.reason].reset === 'runs') engine.waits.resume(wait);
  }

  #isAbandoned(): boolean {
    const { blocked } = this.#connection.session;
    if (blocked === undefined) return false;
    // The server is still doing the work of such a command, as for MIGRATE or a slow script.
    if (blocked.reason === undefined) return blocked.ignoresClientUnblock !== true;
    return waitRules[blocked.reason].close === 'drops';
  }
}
