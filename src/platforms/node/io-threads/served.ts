/**
 * The I/O thread's side of a connection. Input from the socket goes into the report ring, the ring
 * buffer that carries messages to the main thread. Output from the main thread goes to the socket.
 *
 *     output ──▶ kernel
 *       └──▶ #waiting: copies, while the socket is full or the handle has not arrived
 *
 * (1) After a partial write, later output is copied into `#waiting` until the socket drains. Each
 *     copy is exactly as large as its data, so a slow client retains no more memory than its
 *     pending output needs.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { ConnectionHandler } from '../../../common/platform/network.ts';
import { HandleConnection } from '../network/handle-connection.ts';
import { lingerMsMax } from '../network/keep-alive.ts';
import type { Handle } from '../network/socket-internals.ts';
import type { TlsConnection } from '../network/tls-connection.ts';
import { clearTimeout, setTimeout } from '../timers.ts';
import type { IoThread } from './io-thread-job.ts';
import { report } from './port.ts';
import { recordBytesMax } from './ring.ts';

export class Served implements ConnectionHandler {
  readonly #thread: IoThread;
  readonly #id: number;
  #connection: HandleConnection | TlsConnection | undefined;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #isDraining = true;
  /** Total output bytes from the main thread, modulo 2^32. */
  #sentBytes = 0;
  #isAsked = false;
  #isEnding = false;
  #isDestroyed = false;
  /** Paused by the main thread. */
  #isPaused = false;
  /** Closes an ended connection whose peer does not read the remaining output. */
  #linger: NodeJS.Timeout | undefined;
  /** Paused because the report ring is full. */
  #isStalled = false;

  constructor(thread: IoThread, id: number) {
    this.#thread = thread;
    this.#id = id;
  }

  /** Called when the socket's handle has arrived from the main thread. */
  start(connection: HandleConnection | TlsConnection): void {
    this.#connection = connection;
    if (connection instanceof HandleConnection) {
      connection.giveShortReads(this.#thread.take, this.#id);
    }
    if (this.#isPaused) connection.pause();
    if (this.#isDestroyed) connection.destroy();
    else this.drained();
  }

  // Socket events.

  received(bytes: Uint8Array, end: number): void {
    for (let at = 0; at < end; at += recordBytesMax) {
      this.#thread.report(report.received, this.#id, bytes, at, Math.min(end, at + recordBytesMax));
    }
  }

  cut(range: Uint8Array): void {
    this.#isDraining = true;
    this.#thread.lose(range);
  }

  drained(): void {
    this.#isDraining = false;
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingBytes = 0;
    for (const bytes of waiting) this.#write(bytes, 0, bytes.length);
    this.countTaken();
  }

  /**
   * Handles the peer's EOF. The socket stays open until the main thread has replied to the pending
   * requests and asks to close the connection.
   */
  finished(): void {
    this.#thread.report(report.finished, this.#id);
  }

  closed(reason: string): void {
    this.#isDestroyed = true;
    clearTimeout(this.#linger);
    this.#thread.closed(this.#id, latin1Bytes(reason));
  }

  // Orders from the main thread.

  /**
   * Writes or queues bytes[start, end). Normally the caller may reuse that memory after this event
   * loop turn. If a pending write still needs the memory, `IoThread.lose` is called, and the caller
   * must not reuse it.
   */
  send(bytes: Uint8Array, start: number, end: number): void {
    this.#sentBytes = (this.#sentBytes + end - start) | 0;
    this.#write(bytes, start, end);
  }

  #write(bytes: Uint8Array, start: number, end: number): void {
    if (this.#isDraining) {
      this.#waiting.push(bytes.slice(start, end));
      this.#waitingBytes += end - start;
    } else if (this.#connection?.write(bytes, start, end) === false) {
      this.cut(bytes);
    }
  }

  /**
   * Tells the main thread how many output bytes the kernel has accepted. Called at the end of each
   * event loop turn that sent output.
   */
  countTaken(): void {
    const pending = this.#waitingBytes + (this.#connection?.pendingBytes ?? 0);
    this.#thread.reportTaken(this.#id, (this.#sentBytes - pending) | 0);
    if (this.#isDraining) {
      if (this.#isEnding) this.#linger ??= setTimeout(() => this.destroy(), lingerMsMax);
      return;
    }
    if (this.#isAsked) this.#thread.report(report.taken, this.#id);
    this.#isAsked = false;
    if (this.#isEnding) this.#connection?.end();
  }

  ask(): void {
    this.#isAsked = true;
  }

  end(): void {
    this.#isEnding = true;
  }

  destroy(): void {
    this.#isDestroyed = true;
    this.#connection?.destroy();
  }

  pause(): void {
    this.#isPaused = true;
    this.#connection?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#isStalled) this.#connection?.resume();
  }

  /** Pauses reading while the report ring is full. */
  stall(isStalled: boolean): void {
    this.#isStalled = isStalled;
    if (isStalled) this.#connection?.pause();
    else if (!this.#isPaused) this.#connection?.resume();
  }

  /**
   * Gives up the handle so that it can return to the main thread. Returns undefined if the
   * connection cannot move, for example because output is pending.
   */
  leave(): Handle | undefined {
    if (this.#isDraining || this.#isAsked || this.#isEnding || this.#isDestroyed) return undefined;
    return this.#connection instanceof HandleConnection ? this.#connection.leave() : undefined;
  }

  setKeepAlive(seconds: number): void {
    this.#connection?.setKeepAlive(seconds);
  }
}
