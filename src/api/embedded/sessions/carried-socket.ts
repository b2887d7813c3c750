/**
 * The socket that a client gets if another process owns the database: a carried session with the
 * interface of `net.Socket`.
 *
 * (1) It connects at once, also during a takeover. Client libraries give up a connection attempt
 *     after a few seconds, and loading the data may take longer.
 */
import { Duplex } from 'node:stream';
import { clearTimeout, setImmediate, setTimeout } from '../../../platforms/node/timers.ts';
import { CarriedSession, type Owners } from './carried-session.ts';

interface Chunk {
  readonly chunk: string | Uint8Array;
  readonly encoding: BufferEncoding;
}

export class CarriedSocket extends Duplex {
  connecting = true;
  /** If set, it ends the stream of a session that was lost before its unanswered commands ran. */
  farewell: Uint8Array | undefined;
  readonly #session: CarriedSession;
  /** The callback of a write that has to wait. */
  #written: (() => void) | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(owners: Owners) {
    super({ allowHalfOpen: false, decodeStrings: false });
    this.#session = new CarriedSession(owners, {
      received: (bytes) => {
        this.#idleTimer?.refresh();
        if (!this.push(bytes)) this.#session.setPaused(true);
      },
      drained: () => this.#endWrite(),
      ended: (hadFarewell) => {
        if (hadFarewell && this.farewell !== undefined) this.push(this.farewell);
        this.push(null);
        // As in `net.Socket`, the end is reported even if nothing reads.
        this.read(0);
        this.#endWrite();
      },
      failed: (error) => this.destroy(error),
    });
    setImmediate(() => {
      if (this.destroyed) return;
      this.connecting = false;
      this.emit('connect');
      this.emit('ready');
    });
  }

  /** Call while the process exits. */
  flush(): void {
    while (this.writableCorked > 0) this.uncork();
    this.#session.flush();
  }

  override _write(chunk: Chunk['chunk'], encoding: BufferEncoding, done: () => void): void {
    this.#send(copyOf({ chunk, encoding }), done);
  }

  override _writev(chunks: Chunk[], done: () => void): void {
    this.#send(Buffer.concat(chunks.map(bytesOf)), done);
  }

  #send(bytes: Buffer, done: () => void): void {
    this.#idleTimer?.refresh();
    this.#session.write(bytes);
    if (this.#session.isCongested) this.#written = done;
    else done();
  }

  #endWrite(): void {
    const done = this.#written;
    if (done === undefined || this.#session.isCongested) return;
    this.#written = undefined;
    done();
  }

  override _read(): void {
    this.#session.setPaused(false);
  }

  override _final(done: () => void): void {
    this.#session.end();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.connecting = false;
    clearTimeout(this.#idleTimer);
    this.#session.close();
    // As for a real socket, the event loop reports the end.
    setImmediate(done, error);
  }

  /** node-redis would reconnect twice if `close` did not tell that an error has preceded it. */
  override emit(name: string | symbol, ...args: unknown[]): boolean {
    return name === 'close' ? super.emit(name, this.errored !== null) : super.emit(name, ...args);
  }

  /** Emits `timeout` after `ms` without a read or a write. 0 turns the timeout off. */
  setTimeout(ms: number, listener?: () => void): this {
    clearTimeout(this.#idleTimer);
    const isOn = ms > 0 && !this.destroyed;
    this.#idleTimer = isOn ? setTimeout(() => this.emit('timeout'), ms).unref() : undefined;
    if (listener !== undefined) this[ms > 0 ? 'once' : 'off']('timeout', listener);
    return this;
  }

  destroySoon(): void {
    this.end();
  }

  ref(): this {
    if (!this.destroyed) this.#session.timer.ref();
    return this;
  }

  unref(): this {
    this.#session.timer.unref();
    return this;
  }

  // These have no effect on a Unix socket either.

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  address(): object {
    return {};
  }
}

function bytesOf({ chunk, encoding }: Chunk): Uint8Array {
  return typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;
}

/** The writer may reuse its buffer, while the session keeps the bytes. */
function copyOf({ chunk, encoding }: Chunk): Buffer {
  return typeof chunk === 'string' ? Buffer.from(chunk, encoding) : Buffer.from(chunk);
}
