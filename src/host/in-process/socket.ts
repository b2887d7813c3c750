/**
 * A client's end of an in-process connection, with the part of `net.Socket` that Redis client
 * libraries use. It is not a Node.js stream, because streams depend on `process.nextTick`, which
 * costs time and which Jest's fake timers replace.
 *
 * (1) The socket emits `connect`, `data`, `end`, `error`, `timeout` and `close`, never inside one
 *     of its methods. It never emits `drain`, because it accepts every write.
 * (2) It does not keep the process alive.
 * (3) The timeout has a timer only while the socket is connected and has a listener for it.
 *     Connecting takes no time, and node-redis never clears its connection timeout.
 * (4) A write that throws, because the caller's stack has overflowed, has sent nothing.
 */
import { Buffer } from 'node:buffer';
import { EventEmitter } from 'node:events';
import type { Timer } from '../../common/platform/clock.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Connecting, ConnectTo } from '../../common/platform/network.ts';
import type { InProcessConnection } from './connection.ts';
import type { JobRequests } from './job-requests.ts';
import type { InProcessNetwork } from './network.ts';

const scratchBytes = 16 * 1024;
/** A UTF-16 code unit takes at most three bytes in UTF-8. */
const scratchTextMax = scratchBytes / 3;
/** Short strings are encoded here. All sockets share it, because a write copies the bytes. */
let scratch = Buffer.allocUnsafeSlow(scratchBytes);

export type SocketNetwork = Pick<InProcessNetwork, 'connect' | 'inOrder' | 'soon'>;

export interface SocketOptions {
  /** The socket begins to connect when this promise resolves. */
  readonly start?: Promise<unknown> | undefined;
  /** Starts the timer of `setTimeout`. `hasWritten` is true if the last transfer was a write. */
  readonly after: (delayMs: number, run: () => void, hasWritten: boolean) => Timer;
  /** Sees what the client writes while it is connected. */
  readonly jobRequests?: JobRequests;
}

export class InProcessSocket extends EventEmitter {
  /** See (4). */
  readonly hasAtomicWrites = true;
  connecting = true;
  destroyed = false;
  readable = true;
  writable = true;
  localPort: number | undefined;
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly #network: SocketNetwork;
  #attempt: Connecting | undefined;
  #connection: InProcessConnection | undefined;
  /** Data that was written before the connection was established. */
  readonly #early: (string | Uint8Array)[] = [];
  readonly #after: SocketOptions['after'];
  readonly #jobRequests: JobRequests | undefined;
  #timeoutMs = 0;
  #timer: Timer | undefined;

  constructor(network: SocketNetwork, to: ConnectTo, options: SocketOptions) {
    super();
    const { after, jobRequests, start } = options;
    this.#jobRequests = jobRequests;
    this.#after = after;
    this.#network = network;
    this.remoteAddress = 'host' in to ? to.host : undefined;
    this.remotePort = 'port' in to ? to.port : undefined;
    const handler = {
      received: (bytes: Uint8Array, end: number): void => {
        if (this.destroyed) return;
        if (this.#timeoutMs > 0) this.#restartTimer(false);
        this.emit('data', end === bytes.length ? bytes : bytes.subarray(0, end));
      },
      drained: (): void => {},
      closed: (reason: string): void => this.#closed(reason),
    };
    const connect = (): void => {
      if (this.destroyed) return;
      this.#attempt = network.connect(to, handler, (result) => this.#connected(to, result));
    };
    if (start === undefined) connect();
    else void start.then(connect);
  }

  #connected(to: ConnectTo, result: InProcessConnection | Failure): void {
    if (result instanceof Failure) {
      const address = 'path' in to ? to.path : `${to.host}:${to.port}`;
      this.destroy(systemError('connect', result.code, ` ${address}`));
      return;
    }
    this.#connection = result;
    result.allocate = Buffer.allocUnsafe;
    if (this.destroyed) {
      result.destroy();
      return;
    }
    this.connecting = false;
    this.localPort = result.local.kind === 'tcp' ? result.local.port : undefined;
    for (const data of this.#early.splice(0)) send(result, data);
    if (!this.writable) result.halfClose();
    this.emit('connect');
    if (this.#timer === undefined) this.#restartTimer(false);
  }

  #closed(reason: string): void {
    if (this.destroyed) return;
    const wasWritable = this.writable;
    this.destroy(reason !== '' && wasWritable ? systemError('read', 'ECONNRESET', '') : undefined);
    if (reason === '') this.emit('end');
  }

  /** Bytes must not be changed after they were written. */
  write(data: string | Uint8Array): boolean {
    if (!this.writable) return false;
    if (this.#connection === undefined) {
      this.#early.push(data);
      return true;
    }
    this.#jobRequests?.note(data);
    if (this.#timeoutMs > 0) this.#restartTimer(true);
    this.#network.inOrder(send, this.#connection, data);
    return true;
  }

  /** Sends nothing more. The replies to earlier requests still arrive. */
  end(): this {
    this.writable = false;
    if (this.#connection !== undefined) this.#network.inOrder(halfClose, this.#connection, '');
    return this;
  }

  destroy(error?: Error): this {
    if (this.destroyed) return this;
    this.destroyed = true;
    this.connecting = this.readable = this.writable = false;
    this.#timer?.cancel();
    this.#attempt?.cancel();
    if (this.#connection !== undefined) this.#network.inOrder(destroy, this.#connection, '');
    if (error !== undefined) this.#network.soon(() => this.emit('error', error));
    this.#network.soon(() => this.emit('close', error !== undefined));
    return this;
  }

  pause(): this {
    this.#connection?.pause();
    return this;
  }

  resume(): this {
    this.#connection?.resume();
    return this;
  }

  /** Emits `timeout` after `ms` without a read or a write. 0 turns the timeout off. */
  setTimeout(ms: number, listener?: () => void): this {
    this.#timeoutMs = ms;
    if (listener !== undefined) this[ms > 0 ? 'once' : 'off']('timeout', listener);
    this.#restartTimer(false);
    return this;
  }

  /** See (3). */
  #restartTimer(hasWritten: boolean): void {
    this.#timer?.cancel();
    const isConnected = !this.connecting && !this.destroyed;
    const isNeeded = isConnected && this.#timeoutMs > 0 && this.listenerCount('timeout') > 0;
    this.#timer = isNeeded
      ? this.#after(this.#timeoutMs, () => this.emit('timeout'), hasWritten)
      : undefined;
  }

  // These have no meaning in memory.

  cork(): void {}

  uncork(): void {}

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

function send(connection: InProcessConnection, data: string | Uint8Array): void {
  if (typeof data !== 'string') connection.write(data, 0, data.length);
  else if (data.length > scratchTextMax || connection.pendingBytes > 0) {
    send(connection, Buffer.from(data));
  } else if (!connection.write(scratch, 0, scratch.write(data))) {
    scratch = Buffer.allocUnsafeSlow(scratchBytes);
  }
}

function halfClose(connection: InProcessConnection): void {
  connection.halfClose();
}

function destroy(connection: InProcessConnection): void {
  connection.destroy();
}

function systemError(syscall: string, code: string, detail: string): Error {
  return Object.assign(new Error(`${syscall} ${code}${detail}`), { code, syscall });
}
