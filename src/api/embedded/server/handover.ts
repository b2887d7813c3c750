/**
 * Passes the sessions of other processes from one owner to the next. Their state is recorded and
 * restored as in Raft mode (raft/clients/session-state.ts).
 *
 *   attached ──the owner stops──▶ in a file ──the next one starts──▶ detached ──▶ attached
 *
 * (1) All sessions are restored before anything else happens to the data, so a subscriber misses no
 *     message however late it returns.
 * (2) A detached session runs no command. Its client may never return, and what a blocked command
 *     pops would then be lost.
 * (3) A detached session ends with its process, or else after its client's timeout.
 */
import { join } from 'node:path';
import { byteText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connection } from '../../../common/platform/network.ts';
import { replyErrors } from '../../../database/engine/reply-error.ts';
import { privateName } from '../../../host/local-socket.ts';
import { ClientConnection } from '../../../server/clients/connection.ts';
import type { Server } from '../../../server/server.ts';
import { recordWhole, withDeadline } from '../../../topologies/raft/clients/session-recorder.ts';
import {
  SessionState,
  settingsOf,
  wordsOf,
} from '../../../topologies/raft/clients/session-state.ts';
import type { ServerStart } from '../messages.ts';
import { encode } from '../request.ts';
import {
  readHandover,
  removeHandover,
  type SavedHandover,
  type SavedSession,
  writeHandover,
} from '../sessions/handover-file.ts';
import { decodeGreeting, type Greeting, goneAnswer } from '../sessions/wire.ts';
import { CarriedLink, type LinkHost } from './carried-link.ts';
import { restoreSetUp, saveSetUp } from './set-up.ts';

const processCheckMs = 100;
const noInput = { bytes: new Uint8Array(0), isBlocked: false, deadlineMs: 0 };

export class Handover {
  readonly #server: Server;
  readonly #start: ServerStart;
  readonly #host: LinkHost;
  /** The sessions that were restored, by their tokens. */
  readonly #links = new Map<string, CarriedLink>();
  readonly #shared: () => void;
  #saved: SavedHandover | undefined;

  /** Call before any client connects. `shared` is called when another process has a session. */
  constructor(server: Server, start: ServerStart, shared: () => void) {
    this.#server = server;
    this.#start = start;
    this.#shared = shared;
    this.#host = {
      clock: server.platform.clock,
      address: { kind: 'unix', path: byteText(start.address) },
      run: server.runId,
      ended: (link) => {
        if (this.#links.get(link.given.token) === link) this.#links.delete(link.given.token);
      },
    };
    const saved = readHandover(start.directory);
    const sessions = saved?.sessions.filter(({ process }) => start.processes.includes(process));
    if (saved === undefined || !sessions?.length) return;
    this.#saved = { ...saved, sessions };
    server.clients.numberFrom(saved.nextId);
    // See (1). A client of the TCP port could otherwise publish while the data is loading.
    server.engine.pubsub.refusal = () => replyErrors.loading;
  }

  /** Call when the data has been loaded; see (1). */
  restore(): void {
    const saved = this.#saved;
    const server = this.#server;
    this.#saved = undefined;
    if (saved === undefined) return;
    server.engine.pubsub.refusal = undefined;
    server.event(() => {
      restoreSetUp(server, saved.setUp);
      const restored = saved.sessions.flatMap((one) => this.#restoreSession(one)?.session ?? []);
      server.engine.tracking.invalidateAll(restored);
    });
    for (const process of new Set(saved.sessions.map((one) => one.process))) this.#watch(process);
  }

  /** Call before the first client is served. */
  commit(): Failure | undefined {
    return removeHandover(this.#start.directory);
  }

  #restoreSession(saved: SavedSession): ClientConnection | undefined {
    const { clients, engine, platform } = this.#server;
    const link = new CarriedLink(this.#host, saved);
    const connection = clients.reopen(link, saved.id);
    const { session } = connection;
    link.connection = connection;
    const state = new SessionState(settingsOf(session));
    state.apply(saved.state);
    if (!state.restore(engine, session)) {
      connection.close('now');
      return undefined;
    }
    for (const [name, fields] of saved.fieldSets ?? [])
      session.setFieldSet(engine.heapUse, name, fields);
    this.#links.set(saved.token, link);
    platform.clock.after(saved.timeoutMs, () => this.#dropDetached([link]));
    return connection;
  }

  /** See (3). */
  #watch(process: string): void {
    const { clock, locks } = this.#server.platform;
    const path = byteText(join(this.#start.directory, privateName, process));
    clock.after(processCheckMs, () => {
      const links = [...this.#links.values()].filter(
        ({ given, isAttached }) => !isAttached && given.process === process,
      );
      if (links.length === 0) return;
      locks.take(path, '', (lock) => {
        if (lock instanceof Failure) this.#watch(process);
        else {
          lock.release();
          this.#dropDetached(links);
        }
      });
    });
  }

  #dropDetached(links: readonly CarriedLink[]): void {
    this.#server.event(() => {
      for (const link of links) if (!link.isAttached) link.connection?.close('now');
    });
  }

  /**
   * Waits for the first bytes of a new connection, which show whether its session is carried.
   * `around` must call the function that sets the socket's handler.
   */
  admit(socket: Connection, around = (open: () => void) => open()): void {
    const received = (bytes: Uint8Array, end: number): void => {
      const greeting = decodeGreeting(bytes.subarray(0, end));
      around(() => {
        if (greeting === undefined) this.#server.clients.accept(socket);
        else if (greeting.from === 'new') this.#open(socket, greeting);
        else this.#server.event(() => this.#resume(socket, greeting));
      });
      const rest = bytes.subarray(greeting?.length ?? 0, end);
      if (rest.length > 0) socket.handler.received(rest, rest.length);
    };
    socket.handler = { received, drained() {}, closed() {} };
  }

  #open(socket: Connection, { process, timeoutMs, token }: Greeting): void {
    const empty = { readBytes: 0, input: noInput, output: [], outputAt: 0 };
    const link = new CarriedLink(this.#host, { token, process, timeoutMs, run: '', ...empty });
    link.attach(socket, 0);
    this.#server.clients.accept(link);
    if (!(link.handler instanceof ClientConnection)) return;
    link.connection = link.handler;
    if (process !== this.#start.process) this.#shared();
  }

  #resume(socket: Connection, { from, hasEnded, token }: Greeting): void {
    const link = this.#links.get(token);
    const connection = link?.isAttached === false ? link.connection : undefined;
    if (connection === undefined || typeof from !== 'number' || !link?.attach(socket, from)) {
      connection?.close('now');
      socket.handler = { received() {}, drained() {}, closed() {} };
      socket.write(goneAnswer, 0, goneAnswer.length);
      socket.end();
      return;
    }
    const { bytes, deadlineMs, isBlocked } = link.given.input;
    // Without the pause, the command would have been abandoned before it could pop anything.
    if (isBlocked && hasEnded) {
      connection.close('afterReplies');
      return;
    }
    withDeadline(this.#server.engine, connection.session, deadlineMs, () => {
      if (bytes.length > 0) connection.runInput(bytes, 0, bytes.length);
    });
  }

  /**
   * Saves the sessions of a server that stops. Each connection has been flushed, and has no command
   * that has begun to take effect. Returns why the sessions are lost, if they are.
   */
  leave(connections: readonly ClientConnection[]): Failure | undefined {
    const server = this.#server;
    const sessions = connections.flatMap((connection) => this.#saveSession(connection) ?? []);
    if (sessions.length === 0) return undefined;
    const saved = { nextId: server.clients.nextId(), sessions, setUp: saveSetUp(server) };
    return writeHandover(this.#start.directory, saved);
  }

  #saveSession(connection: ClientConnection): SavedSession | undefined {
    const { link, session } = connection;
    const { blocked, fieldSets, heldOutput, id } = session;
    if (!(link instanceof CarriedLink) || (heldOutput?.holds.length ?? 0) > 0) return undefined;
    // The connection sends nothing while its socket is full.
    for (const writer of [heldOutput?.released, session.reply]) {
      const bytes = writer?.take();
      if (bytes !== undefined) link.write(bytes, 0, bytes.length);
    }
    const unread = connection.queryStart(Number.POSITIVE_INFINITY);
    if (session.isClosing || unread.length !== connection.queryBytes) return undefined;
    const first = blocked === undefined ? [] : [encode(wordsOf(blocked.command))];
    const bytes = Buffer.concat([...first, unread]);
    const isBlocked = blocked !== undefined && blocked.reason === undefined;
    const streams = link.leave({ bytes, isBlocked, deadlineMs: blocked?.deadlineMs ?? 0 });
    // The sessions of the owner's own process end with its server.
    if (link.given.process === this.#start.process) return undefined;
    return { ...streams, id, state: recordWhole(this.#server.engine, session), fieldSets };
  }
}
