/**
 * A connection on Node's documented `net.Socket`, used if the internal socket API is unavailable.
 *
 * A connection is first open, then destroyed, and finally closed. If `end` is called while output
 * is pending, the connection is in an ending state before it is destroyed. Data is received and
 * writes are accepted only in the open state.
 */
import type { Socket } from 'node:net';
import type { Failure } from '../../../common/platform/failure.ts';
import type { Address, Connection, ConnectionHandler } from '../../../common/platform/network.ts';
import { failureOf } from '../failures.ts';
import { type Inbox, noHandler } from '../inbox.ts';
import { keepAliveProbes, probeSeconds } from './keep-alive.ts';
import { descriptorOf } from './socket-internals.ts';
import { unreadInput } from './unread-input.ts';

export class SocketConnection implements Connection {
  handler: ConnectionHandler = noHandler;
  readonly remote: Address;
  readonly local: Address;
  readonly descriptor = -1;
  protected readonly socket: Socket;
  readonly #inbox: Inbox;
  /** The number of writes that returned false and have not completed. */
  #writesPending = 0;
  protected isOpen = true;
  #isEnding = false;
  #isPaused = false;
  #failure: Failure | undefined;

  constructor(socket: Socket, inbox: Inbox, unixPath: string) {
    this.socket = socket;
    this.#inbox = inbox;
    this.remote = addressOf(unixPath, socket.remoteAddress, socket.remotePort);
    this.local = addressOf(unixPath, socket.localAddress, socket.localPort);
    socket.setNoDelay(true);
    socket.on('error', (error) => {
      this.#failure ??= failureOf(error);
    });
    // Otherwise Node refuses writes as soon as the peer has sent EOF.
    socket.allowHalfOpen = true;
    socket.on('end', () => {
      if (!this.isOpen) return;
      if (this.handler.finished !== undefined) {
        this.handler.finished();
        return;
      }
      this.finish();
      // Report the close immediately. Otherwise a command that is read later in this event loop
      // turn could still serve the disconnected client.
      this.#close();
    });
    socket.on('close', () => this.#close());
    if (unixPath !== '') this.#keepInput();
  }

  /** Node discards unread input at any error; see (10) in platform/network.ts. */
  #keepInput(): void {
    const { socket } = this;
    const { _destroy } = socket;
    let unread: Uint8Array[] = [];
    socket._destroy = (error, done) => {
      if (error && this.isOpen) unread = unreadInput(descriptorOf(socket));
      _destroy.call(socket, error, done);
    };
    socket.once('error', () => {
      socket.removeAllListeners('data');
      for (let bytes = socket.read(); bytes !== null; bytes = socket.read()) this.#receive(bytes);
      for (const bytes of unread) this.#receive(bytes);
      this.#close();
    });
  }

  /** Starts receiving. The handler must already be set. */
  start(): void {
    this.socket.on('data', (bytes: Buffer) => this.#receive(bytes));
    if (this.#isPaused) this.socket.pause();
    else this.socket.resume();
  }

  /** Copies the data into the shared receive buffer, so that handlers always see one array type. */
  #receive(received: Uint8Array): void {
    const { bytes } = this.#inbox;
    for (let at = 0; at < received.length && this.isOpen; at += bytes.length) {
      const piece = received.subarray(at, at + bytes.length);
      bytes.set(piece);
      this.handler.received(bytes, piece.length);
    }
  }

  get pendingBytes(): number {
    return this.#writesPending === 0 || this.socket.destroyed ? 0 : this.socket.writableLength;
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    return !this.isOpen || start === end || this.writeCounted(bytes, start, end);
  }

  /** Implements `write` for an open connection and a non-empty range. */
  protected writeCounted(bytes: Uint8Array, start: number, end: number): boolean {
    let isDone = false;
    let isCounted = false;
    this.socket.write(bytes.subarray(start, end), () => {
      isDone = true;
      if (isCounted) this.#completed();
    });
    // The callback runs a tick later even if the kernel accepted everything at once, so also check
    // `writableLength`.
    if (isDone || this.socket.writableLength === 0) return true;
    isCounted = true;
    this.#writesPending++;
    return false;
  }

  #completed(): void {
    this.#writesPending--;
    if (this.#writesPending > 0 || this.socket.destroyed) return;
    if (this.#isEnding) this.destroy();
    else if (this.isOpen) this.handler.drained();
  }

  pause(): void {
    this.#isPaused = true;
    if (this.isOpen) this.socket.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (this.isOpen) this.socket.resume();
  }

  setKeepAlive(seconds: number): void {
    if (this.remote.kind !== 'tcp') return;
    const everyMs = probeSeconds(seconds) * 1000;
    this.socket.setKeepAlive(seconds > 0, seconds * 1000, everyMs, keepAliveProbes);
  }

  end(): void {
    if (!this.isOpen) return;
    if (this.#writesPending === 0) {
      this.destroy();
      return;
    }
    this.socket.pause();
    this.isOpen = false;
    this.#isEnding = true;
  }

  /** Closes after the peer's EOF. Output that the kernel has not accepted is lost. */
  protected finish(): void {
    this.destroy();
  }

  destroy(): void {
    this.isOpen = false;
    this.socket.destroy();
  }

  #close(): void {
    const { handler } = this;
    this.isOpen = false;
    this.handler = noHandler;
    handler.closed(this.#failure?.message ?? '');
  }
}

/** A peer that has already disconnected has no address; Redis shows it as `?:0`. */
function addressOf(unixPath: string, host: string | undefined, port: number | undefined): Address {
  if (unixPath !== '') return { kind: 'unix', path: unixPath };
  return { kind: 'tcp', host: host ?? '?', port: port ?? 0 };
}
