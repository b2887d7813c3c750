/**
 * A connection that can move between the main thread and I/O threads while in use. It delegates to
 * a `HandleConnection` on the main thread, or to an `IoThreadConnection` while an I/O thread has
 * the socket's handle. A move neither loses nor reorders data:
 *
 *   moveTo     Reading stops and the handle goes to the I/O thread. Unread data stays in the
 *              kernel.
 *   moveHome   The I/O thread writes its remaining output, passes on the input that it has read,
 *              and returns the handle. Writes during the move are queued on the main thread.
 *
 * A connection does not move while output is pending.
 */
import type {
  Address,
  Connection,
  ConnectionHandler,
  TakeShortRead,
} from '../../../common/platform/network.ts';
import { noHandler } from '../inbox.ts';
import { HandleConnection } from '../network/handle-connection.ts';
import type { Handle, SocketInternals } from '../network/socket-internals.ts';
import type { Turn } from '../turn.ts';
import type { IoThread } from './io-thread.ts';
import { type CarriedState, IoThreadConnection } from './io-thread-connection.ts';

export interface RoamingHost {
  readonly internals: SocketInternals;
  readonly turn: Turn;
}

export class RoamingConnection implements Connection {
  readonly remote: Address;
  readonly local: Address;
  readonly #host: RoamingHost;
  #now: HandleConnection | IoThreadConnection;
  #handler: ConnectionHandler = noHandler;
  #take: TakeShortRead | undefined;
  #token = 0;
  #isPaused = false;
  /** Input that an I/O thread read before it learned of a pause. It is delivered after `resume`. */
  #kept: Uint8Array[] = [];

  constructor(handle: Handle, host: RoamingHost) {
    const connection = new HandleConnection(handle, host.internals, '');
    this.#now = connection;
    this.#host = host;
    this.remote = connection.remote;
    this.local = connection.local;
  }

  /** Starts receiving. The handler must already be set. */
  start(): void {
    if (this.#now instanceof HandleConnection) this.#now.start();
  }

  // Moving between threads.

  /** Moves the connection to an I/O thread. Returns false if it cannot move. */
  moveTo(ioThread: IoThread): boolean {
    const from = this.#now;
    if (!(from instanceof HandleConnection) || this.#kept.length > 0) return false;
    const handle = from.leave();
    if (handle === undefined) return false;
    const { local, remote } = this;
    const goesOn = (connection: Connection): void => this.#settle(connection as IoThreadConnection);
    if (ioThread.open({ handle, local, remote }, goesOn)) return true;
    this.#return(handle);
    return false;
  }

  moveHome(): void {
    if (this.#now instanceof IoThreadConnection) this.#now.leave((rest) => this.#arrive(rest));
  }

  #return(handle: Handle): HandleConnection {
    const connection = new HandleConnection(handle, this.#host.internals, '');
    this.#settle(connection);
    connection.start();
    return connection;
  }

  #settle(connection: HandleConnection | IoThreadConnection): void {
    this.#now = connection;
    connection.handler = this.#handler;
    if (this.#take !== undefined) connection.giveShortReads(this.#take, this.#token);
    if (this.#isPaused) connection.pause();
  }

  #arrive({ handle, isEnding, kept, ranges }: CarriedState): void {
    this.#kept = [...kept];
    const connection = this.#return(handle);
    let isTaken = true;
    for (const { bytes, end, start } of ranges) {
      if (!connection.write(bytes, start, end)) isTaken = false;
    }
    if (isEnding) connection.end();
    else if (ranges.length > 0 && isTaken) this.#handler.drained();
  }

  /** True once the connection has closed and its handler gets no more calls. */
  get isOver(): boolean {
    return this.#now.handler === noHandler;
  }

  // The `Connection` interface.

  get handler(): ConnectionHandler {
    return this.#handler;
  }

  set handler(handler: ConnectionHandler) {
    this.#handler = handler;
    this.#now.handler = handler;
  }

  get descriptor(): number {
    return this.#now.descriptor;
  }

  get thread(): number {
    return this.#now instanceof IoThreadConnection ? this.#now.thread : 0;
  }

  get pendingBytes(): number {
    return this.#now.pendingBytes;
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    return this.#now.write(bytes, start, end);
  }

  giveShortReads(take: TakeShortRead, token: number): void {
    this.#take = take;
    this.#token = token;
    this.#now.giveShortReads(take, token);
  }

  pause(): void {
    this.#isPaused = true;
    this.#now.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#kept.length === 0) this.#now.resume();
    else this.#host.turn.soon(() => this.#giveKept());
  }

  #giveKept(): void {
    while (this.#kept.length > 0 && !this.#isPaused && !this.isOver) {
      const bytes = this.#kept.shift() as Uint8Array;
      this.#handler.received(bytes, bytes.length);
    }
    if (this.#kept.length === 0 && !this.#isPaused) this.#now.resume();
  }

  setKeepAlive(seconds: number): void {
    this.#now.setKeepAlive(seconds);
  }

  end(): void {
    this.#kept = [];
    this.#now.end();
  }

  destroy(): void {
    this.#kept = [];
    this.#now.destroy();
  }
}
