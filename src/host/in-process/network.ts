/**
 * The in-process transport: a `Network` whose connections are buffers in one thread. It opens no
 * socket, and reaches only the listeners of the same object.
 *
 *   client library ──▶ InProcessSocket ──▶ InProcessNetwork ──▶ server
 *
 * (1) The network is one machine. Every host name resolves to it, so a port identifies a listener.
 * (2) All callbacks run through `soon`. With a `RunQueue`, no iteration of the event loop is
 *     needed. The server's `Clock.soon` should then be the same function.
 * (3) There is nothing to encrypt, so TLS settings are ignored.
 */
import { type Done, Failure, failure } from '../../common/platform/failure.ts';
import type {
  Address,
  Connecting,
  Connection,
  ConnectionHandler,
  ConnectTo,
  ListenAt,
  Listening,
  Network,
} from '../../common/platform/network.ts';
import { InProcessConnection, type Soon } from './connection.ts';

const loopback = '127.0.0.1';
const ephemeralPortMin = 32_768;
const portMax = 65_535;

type Accept = (connection: Connection) => void;

export class InProcessNetwork implements Network {
  readonly soon: Soon;
  /** Keyed by port or by path. */
  readonly #listeners = new Map<number | string, Accept>();
  readonly #enter: Soon;
  #lastPort = portMax;
  #lastWriter: InProcessConnection | undefined;

  /** `enter` calls a function at once, in the server's context. */
  constructor(soon: Soon, enter: Soon = (run) => run()) {
    this.#enter = enter;
    this.soon = soon;
  }

  listen(at: ListenAt, accepted: Accept, done: Done<Listening>): void {
    const listeners = this.#listeners;
    const port = 'path' in at ? 0 : at.port || this.freePort();
    const key = 'path' in at ? at.path : port;
    if (listeners.has(port)) {
      this.soon(() => done(failure('EADDRINUSE')));
      return;
    }
    // A new function, so that `close` cannot remove a later listener with the same callback.
    const accept: Accept = (connection) => accepted(connection);
    listeners.set(key, accept);
    const close = (): void => {
      if (listeners.get(key) === accept) listeners.delete(key);
    };
    this.soon(() => done({ port, close }));
  }

  connect(to: ConnectTo, handler: ConnectionHandler, done: Done<InProcessConnection>): Connecting {
    let isCancelled = false;
    this.soon(() => {
      const result = isCancelled ? failure('ECANCELED') : this.#connectNow(to);
      if (!(result instanceof Failure)) result.handler = handler;
      done(result);
    });
    return {
      cancel: () => {
        isCancelled = true;
      },
    };
  }

  #connectNow(to: ConnectTo): InProcessConnection | Failure {
    const accept = this.#listeners.get('path' in to ? to.path : to.port);
    if (accept === undefined) return failure('path' in to ? 'ENOENT' : 'ECONNREFUSED');
    const remote: Address = 'path' in to ? { kind: 'unix', path: to.path } : addressOf(to.port);
    const local = 'path' in to ? remote : addressOf(this.freePort());
    const connection = new InProcessConnection(this.soon, local, remote);
    accept(connection.peer);
    return connection;
  }

  /**
   * A client calls this before it writes, so that the requests of different clients reach the
   * server in the order in which they were written. Without an argument, it delivers them all.
   */
  deliverWrites(nextWriter?: InProcessConnection): void {
    const last = this.#lastWriter;
    if (last === nextWriter) return;
    this.#lastWriter = nextWriter;
    if (last?.peer.hasInput === true) this.#enter(() => last.peer.deliver());
  }

  /** Returns a port that has no listener and was not returned recently. */
  freePort(): number {
    for (let tries = ephemeralPortMin; tries <= portMax; tries++) {
      this.#lastPort = this.#lastPort === portMax ? ephemeralPortMin : this.#lastPort + 1;
      if (!this.#listeners.has(this.#lastPort)) break;
    }
    return this.#lastPort;
  }

  resolve(_name: string, done: Done<string>): void {
    this.soon(() => done(loopback));
  }

  secure(): undefined {}

  batchWrites(work: () => void): void {
    work();
  }
}

function addressOf(port: number): Address {
  return { kind: 'tcp', host: loopback, port };
}
