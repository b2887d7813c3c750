/**
 * The main thread's side of a connection whose socket is served by an I/O thread. Output reaches
 * the I/O thread through a ring buffer in shared memory.
 *
 *     write ──▶ ring ──▶ I/O thread ──▶ kernel
 *       └──▶ #left: the caller's ranges, queued while the window or the ring is full
 *
 * (1) The ring copies the bytes that it accepts, so the caller may reuse that range. The output
 *     that has entered the ring but has not yet reached the kernel is limited to `windowBytes` (the
 *     window). When the window is full, the I/O thread is asked to report back after it has written
 *     everything.
 * (2) After `pause`, input can still arrive until the I/O thread learns of the pause. That input is
 *     buffered in `#kept` until `resume`.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import type {
  Address,
  Connection,
  ConnectionHandler,
  TakeShortRead,
} from '../../../common/platform/network.ts';
import { noHandler } from '../inbox.ts';
import type { Addresses } from '../network/handle-connection.ts';
import { keepAliveProbes, probeSeconds } from '../network/keep-alive.ts';
import type { Handle } from '../network/socket-internals.ts';
import type { IoThread } from './io-thread.ts';
import { order } from './port.ts';

const windowBytes = 64 * 1024;

export interface Left {
  readonly bytes: Uint8Array;
  start: number;
  readonly end: number;
}

/** The state that moves with a connection to another thread. */
export interface CarriedState {
  readonly handle: Handle;
  /** `ranges` is the unsent output, and `kept` is the input that was received while paused. */
  readonly ranges: readonly Left[];
  readonly kept: readonly Uint8Array[];
  readonly isEnding: boolean;
}

export interface IoThreadSocket extends Addresses {
  readonly isTls?: boolean;
  readonly handle: Handle;
}

export class IoThreadConnection implements Connection {
  handler: ConnectionHandler = noHandler;
  readonly remote: Address;
  readonly local: Address;
  readonly isTls: boolean;
  descriptor: number;
  readonly #ioThread: IoThread;
  readonly id: number;
  /**
   * The main thread's handle for the socket. It stays open until the I/O thread has its own copy.
   */
  #handle: Handle | undefined;
  #left: Left[] = [];
  #leftBytes = 0;
  /** Bytes written to the ring, modulo 2^32. */
  #sentBytes = 0;
  /** True from the time the window is full until the I/O thread reports all output as written. */
  #isAsking = false;
  /** Whether incoming data is delivered. */
  #isOpen = true;
  /** Whether writes are sent. */
  #mayWrite = true;
  #isEnding = false;
  #isDestroyed = false;
  /** The I/O thread has dropped this connection, and its ID may have been reused. */
  #isGone = false;
  #isPaused = false;
  /** The peer has closed its sending side, and the handler does not know it yet. */
  #isFinished = false;
  #kept: Uint8Array[] = [];
  /**
   * The callback that receives the socket's handle when the I/O thread returns it to the main
   * thread. Writes are queued while this callback is set.
   */
  #home: ((rest: CarriedState) => void) | undefined;
  /** The close reason, if the connection closed while input was paused. It is reported later. */
  #keptReason: string | undefined;
  #take: TakeShortRead | undefined;
  #token = 0;

  constructor(ioThread: IoThread, id: number, { handle, isTls, local, remote }: IoThreadSocket) {
    this.#ioThread = ioThread;
    this.id = id;
    this.#handle = handle;
    this.descriptor = handle.fd ?? -1;
    this.isTls = isTls === true;
    this.remote = remote;
    this.local = local;
  }

  get thread(): number {
    return this.#ioThread.number;
  }

  // Reports from the I/O thread.

  opened(descriptor: number): void {
    this.descriptor = descriptor;
    this.#forgetHandle();
  }

  #forgetHandle(): void {
    this.#handle?.close(() => {});
    this.#handle = undefined;
  }

  /** Delivers bytes[start, end) of the ring. */
  received(bytes: Uint8Array, start: number, end: number): void {
    if (!this.#isOpen) return;
    if (this.#isPaused || this.#kept.length > 0) this.#kept.push(bytes.slice(start, end));
    else this.handler.received(this.#ioThread.copied(bytes, start, end), end - start);
  }

  taken(): void {
    this.#isAsking = false;
    this.sendLeft();
  }

  /**
   * Called when the I/O thread has returned the socket to the main thread. `handle` is undefined if
   * the process has run out of descriptors.
   */
  left(handle: Handle | undefined): void {
    const home = this.#home;
    this.#home = undefined;
    this.#isGone = true;
    this.#mayWrite = false;
    if (handle === undefined) this.#close('Too many open files');
    else if (this.#isDestroyed) handle.close(() => this.#close(''));
    else home?.({ handle, ranges: this.#left, kept: this.#kept, isEnding: this.#isEnding });
  }

  /** Called when the I/O thread declines to return the socket, because it has output to send. */
  stays(): void {
    this.#home = undefined;
    if (this.#leftBytes > 0) this.sendLeft();
    else if (this.#isEnding) this.#order(order.end);
    this.#finish();
  }

  /** The peer has closed its sending side, but may still wait for replies. */
  finished(): void {
    this.#isFinished = true;
    this.#finish();
  }

  /** Handles the peer's EOF once all of its data has been delivered. */
  #finish(): void {
    const isWaitedFor = this.#isPaused || this.#kept.length > 0 || this.#home !== undefined;
    if (!this.#isFinished || !this.#isOpen || isWaitedFor) return;
    this.#isFinished = false;
    const { handler } = this;
    if (handler.finished !== undefined) {
      handler.finished();
      return;
    }
    this.#shut();
    this.#left = [];
    this.#leftBytes = 0;
    this.#order(order.end);
    this.handler = noHandler;
    handler.closed('');
  }

  closed(reason: Uint8Array): void {
    this.ended(latin1(reason, 0, reason.length));
  }

  /** The I/O thread will send no more reports for this connection. */
  ended(reason: string): void {
    this.#forgetHandle();
    this.#isGone = true;
    this.#mayWrite = false;
    this.#left = [];
    this.#leftBytes = 0;
    const isWaitedFor = this.#isOpen && (this.#isPaused || this.#kept.length > 0);
    if (isWaitedFor && reason === '') this.#keptReason = reason;
    else this.#close(reason);
  }

  #close(reason: string): void {
    this.#isOpen = false;
    this.#isDestroyed = true;
    this.handler.closed(reason);
    this.handler = noHandler;
  }

  // The `Connection` interface.

  giveShortReads(take: TakeShortRead, token: number): void {
    this.#take = take;
    this.#token = token;
    if (this.#isOpen && !this.#isPaused && this.#kept.length === 0) this.#takeShortReads();
  }

  #takeShortReads(): void {
    if (!this.#isGone && this.#take !== undefined) {
      this.#ioThread.giveShortReads(this.id, this.#take, this.#token);
    }
  }

  #keepShortReads(): void {
    if (!this.#isGone) this.#ioThread.keepShortReads(this.id);
  }

  #order(kind: number, value?: number): void {
    if (!this.#isGone) this.#ioThread.order(kind, this.id, value);
  }

  get pendingBytes(): number {
    if (this.#isDestroyed || this.#isGone) return 0;
    return this.#leftBytes + this.#inProgressBytes;
  }

  get #inProgressBytes(): number {
    return (this.#sentBytes - this.#ioThread.takenBytes(this.id)) | 0;
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.#mayWrite || start === end) {
      // The peer has already closed. On a plain socket, this write would fail and close the
      // connection, so close it here too.
      if (this.#keptReason !== undefined) this.#shut();
      return true;
    }
    const mustWait = this.#leftBytes > 0 || this.#home !== undefined;
    const from = mustWait ? start : this.#send(bytes, start, end);
    if (from === end) return true;
    this.#left.push({ bytes, start: from, end });
    this.#leftBytes += end - from;
    if (!this.#isAsking) this.#ioThread.waitsForRoom(this);
    return false;
  }

  /** Sends as much as possible and returns the offset of the first unsent byte. */
  #send(bytes: Uint8Array, start: number, end: number): number {
    const ioThread = this.#ioThread;
    let at = start;
    while (at < end) {
      const room = windowBytes - this.#inProgressBytes;
      if (room <= 0) {
        this.#isAsking = true;
        this.#order(order.ask);
        break;
      }
      const next = Math.min(end, at + room);
      if (!ioThread.write(this.id, bytes, at, next)) break;
      this.#sentBytes = (this.#sentBytes + next - at) | 0;
      at = next;
    }
    return at;
  }

  /** Sends queued output. Called when the ring or the window has space again. */
  sendLeft(): void {
    if (this.#isAsking || this.#isDestroyed || this.#leftBytes === 0) return;
    if (this.#home !== undefined) return;
    let done = 0;
    for (const one of this.#left) {
      const from = this.#send(one.bytes, one.start, one.end);
      this.#leftBytes -= from - one.start;
      one.start = from;
      if (from < one.end) break;
      done++;
    }
    this.#left = this.#left.slice(done);
    if (this.#leftBytes > 0) {
      if (!this.#isAsking) this.#ioThread.waitsForRoom(this);
    } else if (this.#isEnding) {
      this.#order(order.end);
    } else {
      this.handler.drained();
    }
  }

  pause(): void {
    if (!this.#isOpen || this.#isPaused) return;
    this.#isPaused = true;
    this.#keepShortReads();
    this.#order(order.pause);
  }

  resume(): void {
    if (!this.#isOpen || !this.#isPaused) return;
    this.#isPaused = false;
    this.#order(order.resume);
    if (this.#kept.length > 0 || this.#keptReason !== undefined || this.#isFinished) {
      this.#ioThread.turn.soon(() => this.#giveKept());
    } else {
      this.#takeShortReads();
    }
  }

  #giveKept(): void {
    while (this.#kept.length > 0 && this.#isOpen && !this.#isPaused) {
      const bytes = this.#kept.shift() as Uint8Array;
      this.handler.received(this.#ioThread.copied(bytes, 0, bytes.length), bytes.length);
    }
    if (!this.#isOpen || this.#isPaused) return;
    this.#takeShortReads();
    if (this.#keptReason !== undefined) this.#close(this.#keptReason);
    else this.#finish();
  }

  setKeepAlive(seconds: number): void {
    if (this.#isDestroyed) return;
    if (this.#handle === undefined) this.#order(order.keepAlive, seconds);
    else this.#handle.setKeepAlive?.(seconds > 0, seconds, probeSeconds(seconds), keepAliveProbes);
  }

  end(): void {
    if (!this.#isOpen) return;
    this.#shut();
    if (this.#leftBytes > 0 || this.#home !== undefined) this.#isEnding = true;
    else this.#order(order.end);
  }

  /**
   * Asks the I/O thread to return the socket's handle, and passes the handle to `home`. `home` is
   * not called if output is pending or the socket closes.
   */
  leave(home: (rest: CarriedState) => void): void {
    if (!this.#isOpen || this.#isGone || this.#leftBytes > 0 || this.#home !== undefined) return;
    if (this.#handle !== undefined) return;
    this.#home = home;
    this.#order(order.giveBack);
  }

  destroy(): void {
    if (this.#isDestroyed) return;
    this.#shut();
    this.#isDestroyed = true;
    this.#left = [];
    this.#leftBytes = 0;
    this.#order(order.destroy);
  }

  #shut(): void {
    this.#isOpen = false;
    this.#mayWrite = false;
    this.#keepShortReads();
    this.#kept = [];
    const reason = this.#keptReason;
    this.#keptReason = undefined;
    if (reason !== undefined) this.#ioThread.turn.soon(() => this.#close(reason));
  }
}
