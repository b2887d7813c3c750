/**
 * Finishes the requests of a client that has left. Redis would have run them on arrival, so only a
 * wait that Redis has too can discard them (engine/waiting/reasons.ts).
 *
 * (1) After a close, the client may still read, so everything runs and is answered.
 * (2) After a reset, only the writes run. While they wait, the session is an *orphan*.
 * (3) A command that blocks until another client acts is abandoned, with the requests behind it.
 * (4) The requests keep their place in the queues, so no other client waits longer for them, except
 *     one that writes the same keys (engine/waiting/claims.ts).
 * (5) Building an index can take minutes, for which such a client must not wait. After a close, a
 *     query that keeps waiting for an index therefore fails if a write is behind it.
 */
import { finishBlocked } from '../../database/engine/blocked-commands.ts';
import { detach } from '../../database/engine/clients/detach.ts';
import type { QueryBuffer } from '../../database/engine/clients/query-buffer.ts';
import { commandFlags } from '../../database/engine/command.ts';
import { replyError } from '../../database/engine/execute.ts';
import { mayChangeData } from '../../database/engine/scheduling/written-keys.ts';
import { isOwnWait } from '../../database/engine/waiting/reasons.ts';
import { waitOf } from '../../database/engine/waiting/wait.ts';
import type { Runtime } from '../runtime.ts';
import { bufferedRequests, isRead } from './buffered-requests.ts';
import type { ClientConnection } from './connection.ts';
import type { RequestRunner } from './request-runner.ts';

/** See (5). */
const indexMsMax = 500;
const indexError = 'ERR The index is still being built, and the client has closed its connection';

/** The private parts of a connection that a departure needs. */
export interface ConnectionParts {
  readonly query: QueryBuffer;
  readonly runner: RequestRunner;
  /** Runs the request in bytes[start, end) of the query buffer. */
  run(start: number, end: number): void;
  /** Returns true if the input goes to the script debugger. */
  isDiverted(): boolean;
  dropOutput(): void;
  /** Frees the connection, whose link is closed already. */
  free(): void;
}

export class Departure {
  /** True if the socket is gone, and the session stays open only for its waiting writes. */
  isOrphan = false;
  readonly #server: Runtime;
  readonly #connection: ClientConnection;
  readonly #parts: ConnectionParts;
  /** When the client's queries stop waiting for an index; see (5). */
  #indexUntilUs: number | undefined;

  constructor(server: Runtime, connection: ClientConnection, parts: ConnectionParts) {
    this.#server = server;
    this.#connection = connection;
    this.#parts = parts;
  }

  /** The client sends no more; see (1). */
  close(): void {
    this.#leave(() => {
      this.#limitIndexWait();
      this.#closeIfDone();
    });
  }

  /** Like `close`, for a client of another Raft member. That member ends the session. */
  closeElsewhere(): void {
    if (this.#connection.session.leftBy === undefined) this.#leave(() => this.#limitIndexWait());
  }

  #leave(afterRun: () => void): void {
    const { session } = this.#connection;
    session.leftBy ??= 'close';
    this.#parts.runner.afterRun = afterRun;
    afterRun();
    this.#server.engine.waits.inputChanged(session);
  }

  #closeIfDone(): void {
    const connection = this.#connection;
    const { session } = connection;
    const willResume = !session.isClosing && !this.#isAbandoned();
    if (session.isClosed || (!connection.mayRun() && willResume)) return;
    this.#server.clients.lost(connection, '');
    detach(this.#server.engine, session);
    connection.close(connection.outflow === undefined ? 'afterReplies' : 'now');
  }

  #limitIndexWait(): void {
    const server = this.#server;
    const { engine, platform } = server;
    const { session } = this.#connection;
    const wait = waitOf(session);
    if (wait?.reason !== 'index' || wait.command.command.isWrite) return;
    this.#indexUntilUs ??= engine.monotonicUs() + 1000 * indexMsMax;
    const delayMs = Math.max(0, Math.ceil((this.#indexUntilUs - engine.monotonicUs()) / 1000));
    platform.clock.after(delayMs, () => server.event(() => this.#failQuery()));
  }

  #failQuery(): void {
    const { engine } = this.#server;
    const { session } = this.#connection;
    const wait = waitOf(session);
    if (wait?.reason !== 'index' || wait.command.command.isWrite || !this.#hasWrite()) return;
    engine.waits.end(session);
    replyError(engine, session, indexError);
    this.#connection.wake();
  }

  #hasWrite(): boolean {
    for (const { command } of bufferedRequests(this.#server, this.#parts.query)) {
      if (command !== undefined && mayChangeData(command)) return true;
    }
    return false;
  }

  /** The server gives the client up, which is treated like a reset. */
  disconnect(): void {
    const { link, session } = this.#connection;
    // A Raft leader looks after a forwarded session for as long as its link is open.
    if (!session.isForwarded) link.destroy();
    this.reset();
  }

  /** Runs only the writes, because the socket is gone. Call it again whenever they resume. */
  reset(): void {
    const connection = this.#connection;
    const { route, session, throttle } = connection;
    const hasPending = this.isOrphan || throttle.isOn || isOwnWait(session.blocked);
    const mayRun = hasPending && !session.isClosing && route?.isDirect !== false;
    this.#parts.runner.forgetInput();
    if (mayRun) {
      if (session.leftBy !== 'reset') this.#parts.dropOutput();
      session.leftBy = 'reset';
      this.#skipWaitingRead();
      this.#runWrites();
    }
    this.isOrphan =
      mayRun && !session.isClosing && session.blocked !== undefined && !this.#isAbandoned();
    if (this.isOrphan) this.#server.engine.waits.inputChanged(session);
    else if (session.isForwarded) connection.close('now');
    else this.#parts.free();
  }

  /** Reads are skipped, because their replies could be huge. */
  #runWrites(): void {
    const connection = this.#connection;
    const { session, throttle } = connection;
    const { query, run } = this.#parts;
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

  #skipWaitingRead(): void {
    const { engine } = this.#server;
    const { session } = this.#connection;
    session.replyMode = 'off';
    const wait = waitOf(session);
    if (wait === undefined || !isOwnWait(wait)) return;
    const { flags } = wait.command.command;
    if ((flags & commandFlags.readonly) === 0 && wait.reason !== 'reply') return;
    engine.waits.end(session);
    // MONITOR has shown a read that has begun, so that one counts.
    if (wait.reason === 'reply') finishBlocked(engine, session, wait.command);
  }

  #isAbandoned(): boolean {
    const { blocked } = this.#connection.session;
    if (this.#parts.isDiverted()) return true;
    if (blocked === undefined) return false;
    // The server is still doing the work of such a command, as for MIGRATE or a slow script.
    if (blocked.reason === undefined) return blocked.ignoresClientUnblock !== true;
    return !isOwnWait(blocked);
  }
}
