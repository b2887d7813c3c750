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
 * (4) What a client does to its connection is only noted, and takes effect through `soon`. No code
 *     of the server or the transport therefore runs on the application's stack, which may overflow.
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
type Data = string | Uint8Array;
/** Writes `data` to a client's connection, or ends it. */
export type ClientAction = (connection: InProcessConnection, data: Data) => void;

export class InProcessNetwork implements Network {
  readonly soon: Soon;
  /** Keyed by port or by path. */
  readonly #listeners = new Map<number | string, Accept>();
  #lastPort = portMax;
  /** Each action in [head, end) has three entries: itself, its connection and its data. */
  readonly #actions: unknown[] = [];
  #head = 0;
  #end = 0;
  #isDue = false;

  constructor(soon: Soon) {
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
   * Performs a client's action soon; see (4). The requests of different clients reach the server in
   * the order of these calls. If the stack overflows, the call has had no effect.
   */
  inOrder(action: ClientAction, connection: InProcessConnection, data: Data): void {
    if (!this.#isDue) {
      this.soon(this.#deliverDue);
      this.#isDue = true;
    }
    const actions = this.#actions;
    actions[this.#end++] = action;
    actions[this.#end++] = connection;
    actions[this.#end++] = data;
  }

  /** Performs the waiting actions at once. It must not be called during an event of the server. */
  deliverWrites(): void {
    const actions = this.#actions;
    while (this.#head < this.#end) {
      const at = this.#head;
      const connection = actions[at + 1] as InProcessConnection;
      const data = actions[at + 2] as Data;
      actions[at + 1] = actions[at + 2] = undefined;
      this.#head += 3;
      if (this.#head === this.#end) this.#head = this.#end = 0;
      (actions[at] as ClientAction)(connection, data);
      if (actions[this.#head + 1] !== connection) connection.peer.deliver();
    }
  }

  readonly #deliverDue = (): void => {
    try {
      this.deliverWrites();
    } finally {
      // A handler may have thrown.
      this.#isDue = this.#head < this.#end;
      if (this.#isDue) this.soon(this.#deliverDue);
    }
  };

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
