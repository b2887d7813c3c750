/**
 * The client's end of a carried session (wire.ts). It keeps what it has sent until a server has
 * confirmed it, and connects to each owner in turn.
 *
 *   waiting ──▶ greeting ──▶ attached ──the owner hands over──▶ waiting
 *                   └──────▶ plain (the owner has the previous release)
 *
 * (1) Nothing is sent before the greeting is answered, so an attempt that fails has had no effect.
 *     The exception is `flush`, after which no attempt follows.
 * (2) The session ends with its connection, unless the server is known to have handed it over.
 * (3) The timeout counts ticks of a timer. A time in which this process was suspended or blocked
 *     therefore does not count against the owner.
 */
import type { EventEmitter } from 'node:events';
import { clearInterval, setInterval, setTimeout } from '../../../platforms/node/timers.ts';
import { uniqueId } from '../../../platforms/node/unique-id.ts';
import { Backlog } from './backlog.ts';
import { hasHandedOver } from './handover-file.ts';
import { decodeAnswer, encodeGreeting, FrameReader, frameKinds } from './wire.ts';

/** A connection to one owner: a `net.Socket` or an `InlineSocket`. */
export interface OwnerSocket extends EventEmitter {
  write(data: Uint8Array): boolean;
  end(): unknown;
  destroy(): unknown;
  pause(): unknown;
  resume(): unknown;
  unref(): unknown;
}

export interface Owners {
  readonly directory: string;
  /** The name of the lock that this process holds. */
  readonly process: string;
  readonly timeoutMs: number;
  /** Connects to the owner. Returns `none` during a takeover, and `closed` if no owner follows. */
  dial(): OwnerSocket | 'none' | 'closed';
}

export interface SessionHandler {
  received(bytes: Buffer): void;
  /** `isCongested` may have become false. */
  drained(): void;
  /** `hadFarewell` is true if none of the unanswered commands has run. */
  ended(hadFarewell: boolean): void;
  failed(error: Error): void;
}

const dialMs = 5;
const ticksPerTimeout = 8;
/** How much may be written during a takeover before the writer is asked to wait. */
const waitingBytesMax = 256 * 1024;
const noHandler: SessionHandler = { received() {}, drained() {}, ended() {}, failed() {} };
const noBytes = Buffer.alloc(0);
const lineFeed = 10;

export class CarriedSession {
  /** Keeps the process alive while it is referenced. */
  readonly timer: NodeJS.Timeout;
  readonly #owners: Owners;
  readonly #token = uniqueId();
  readonly #sent = new Backlog();
  #handler: SessionHandler;
  #state: 'waiting' | 'greeting' | 'attached' | 'plain' | 'over' = 'waiting';
  #socket: OwnerSocket | undefined;
  #frames = new FrameReader(0);
  #answer: Buffer = noBytes;
  /** The last server that had the session. */
  #run: string | undefined;
  #receivedBytes = 0;
  #isOwed = false;
  #hadFarewell = false;
  #silentTicks = 0;
  #isFull = false;
  #isPaused = false;
  #isEnding = false;
  #isFlushed = false;
  #isAbandoned = false;

  /** The handler is never called from here. */
  constructor(owners: Owners, handler: SessionHandler) {
    this.#owners = owners;
    this.#handler = handler;
    this.timer = setInterval(() => this.#tick(), owners.timeoutMs / ticksPerTimeout);
    if (!this.#dial()) this.#dialLater();
  }

  get isCongested(): boolean {
    if (this.#isFlushed || this.#state === 'over') return false;
    return this.#maySend ? this.#isFull : this.#sent.length > waitingBytesMax;
  }

  get #maySend(): boolean {
    return this.#state === 'attached' || this.#state === 'plain';
  }

  /** The bytes must not change afterwards. */
  write(bytes: Uint8Array): void {
    if (this.#state === 'over') return;
    if (this.#state !== 'plain') this.#sent.append(bytes);
    if (this.#maySend) this.#isFull = this.#socket?.write(bytes) === false;
  }

  /** Sends nothing more. The replies to earlier requests still arrive. */
  end(): void {
    this.#isEnding = true;
    if (this.#maySend) this.#socket?.end();
  }

  setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (!this.#maySend) return;
    if (isPaused) this.#socket?.pause();
    else this.#socket?.resume();
  }

  /** Passes on all that can be sent, because the process exits or the client leaves. */
  flush(): void {
    if (this.#state === 'greeting' && this.#run === undefined) this.#begin('plain');
    this.#isFlushed = true;
    this.#handler.drained();
  }

  /** Ends the session without calling the handler. */
  close(): void {
    this.#handler = noHandler;
    this.timer.unref();
    // The next owner would otherwise keep the session's subscriptions until the timeout.
    this.#isAbandoned = this.#run !== undefined && !this.#maySend;
    if (this.#isAbandoned) return;
    this.flush();
    this.#stop();
  }

  /** Returns false if there is no owner to try. */
  #dial(): boolean {
    const socket = this.#owners.dial();
    if (socket === 'none' || socket === 'closed') {
      if (socket === 'closed') queueMicrotask(() => this.#finish());
      return socket === 'closed';
    }
    this.#socket = socket;
    this.#state = 'greeting';
    this.#answer = noBytes;
    socket.unref();
    socket.on('error', () => {});
    socket.on('data', (bytes: Buffer) => this.#socket === socket && this.#receive(bytes));
    socket.on('close', () => this.#socket === socket && this.#lost());
    socket.on('drain', () => {
      if (this.#socket !== socket) return;
      this.#isFull = false;
      this.#handler.drained();
    });
    const { process, timeoutMs } = this.#owners;
    const resumed = this.#isAbandoned ? 'closed' : this.#receivedBytes;
    const from = this.#run === undefined ? 'new' : resumed;
    const hasEnded = this.#isEnding;
    socket.write(encodeGreeting({ token: this.#token, process, timeoutMs, from, hasEnded }));
    return true;
  }

  #dialLater(): void {
    this.#disconnect('waiting');
    setTimeout(() => {
      if (this.#state === 'waiting' && !this.#dial()) this.#dialLater();
    }, dialMs).unref();
  }

  #receive(bytes: Buffer): void {
    this.#silentTicks = 0;
    if (this.#state === 'attached') this.#readFrames(bytes);
    else if (this.#state === 'plain') this.#handler.received(bytes);
    else this.#readAnswer(Buffer.concat([this.#answer, bytes]));
  }

  #readAnswer(bytes: Buffer): void {
    this.#answer = bytes;
    const end = bytes.indexOf(lineFeed) + 1;
    if (end === 0) return;
    this.#answer = noBytes;
    const answer = decodeAnswer(bytes.toString('latin1', 0, end));
    if (answer.is === 'accepted') {
      this.#hadFarewell = false;
      if (this.#isAbandoned || !this.#sent.has(answer.readBytes)) {
        this.#finish();
        return;
      }
      this.#run = answer.run;
      this.#sent.dropUntil(answer.readBytes);
      this.#frames = new FrameReader(answer.readBytes);
      this.#begin('attached');
    } else if (answer.is === 'gone' || this.#run !== undefined) {
      this.#finish();
      return;
    } else this.#begin('plain');
    const rest = answer.is === 'other' ? bytes : bytes.subarray(end);
    if (rest.length > 0) this.#receive(rest);
    this.#handler.drained();
  }

  #begin(state: 'attached' | 'plain'): void {
    const socket = this.#socket as OwnerSocket;
    this.#state = state;
    this.#isFull = this.#sent.length > 0 && !socket.write(Buffer.concat(this.#sent.pieces));
    if (state === 'plain') this.#sent.dropUntil(this.#sent.end);
    if (this.#isEnding) socket.end();
    if (this.#isPaused) socket.pause();
  }

  /** The handler is called last, because it may throw. */
  #readFrames(bytes: Buffer): void {
    const { kind, payloads, readBytes } = this.#frames.read(bytes);
    const output = payloads.length === 1 ? payloads[0] : Buffer.concat(payloads);
    this.#receivedBytes += output.length;
    this.#sent.dropUntil(readBytes);
    this.#isOwed = kind === frameKinds.working;
    if (kind === frameKinds.farewell) {
      this.#hadFarewell = true;
      this.#dialLater();
    }
    if (output.length > 0) this.#handler.received(output);
  }

  /** See (1) and (2). The farewell is missing if the socket was full. */
  #lost(): void {
    const continues =
      this.#state === 'greeting' ||
      (this.#state === 'attached' && hasHandedOver(this.#owners.directory, this.#run as string));
    if (continues) this.#dialLater();
    else this.#finish();
  }

  /** See (3). */
  #tick(): void {
    const isAwaited = this.#maySend
      ? !this.#isPaused && (this.#isOwed || this.#sent.length > 0)
      : true;
    this.#silentTicks = isAwaited ? this.#silentTicks + 1 : 0;
    if (this.#silentTicks < ticksPerTimeout) return;
    this.#stop();
    const { directory, timeoutMs } = this.#owners;
    const message =
      `The owner of ${directory} has not replied for ${timeoutMs} ms. It may be suspended, ` +
      'blocked or still loading the data';
    this.#handler.failed(Object.assign(new Error(message), { code: 'ETIMEDOUT' }));
  }

  #finish(): void {
    if (this.#state === 'over') return;
    this.#stop();
    this.#handler.ended(this.#hadFarewell);
  }

  #stop(): void {
    this.#disconnect('over');
    this.#sent.dropUntil(this.#sent.end);
    clearInterval(this.timer);
  }

  #disconnect(state: 'waiting' | 'over'): void {
    this.#state = state;
    this.#socket?.destroy();
    this.#socket = undefined;
  }
}
