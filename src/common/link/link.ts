/**
 * A RESP connection to another server. It sends requests, each with a callback for its reply, and
 * receives Pub/Sub messages.
 *
 *   closed ──▶ connecting ──▶ open ──▶ closed
 *                  └────────────┴─────▶ backoff ──▶ connecting      (with `retry`)
 *
 * (1) Each request's callback is called once, in the order of the requests. It receives the reply,
 *     or undefined if the connection ends first. `close` calls the callbacks of all pending
 *     requests before it returns.
 * (2) Each connection first sends AUTH, if there is a password, and then the requests of the
 *     `greeting` option. Requests that were queued while connecting are sent after those.
 * (3) A peer cannot make the link's memory grow without bound: a reply is limited to
 *     `replyBytesMax`, and a protocol error closes the connection.
 * (4) Subscriptions must use `subscribe`, with one channel per request unless the listener takes
 *     `unrequested` replies.
 */
import { asciiLower } from '../base/ascii.ts';
import { joinBytes, latin1 } from '../base/bytes.ts';
import type { Timer } from '../platform/clock.ts';
import { Failure } from '../platform/failure.ts';
import type { Connecting, Connection, ConnectTo } from '../platform/network.ts';
import type { Platform } from '../platform/platform.ts';
import type { Reply } from '../resp/reply.ts';
import { ReplyParser } from '../resp/reply-parser.ts';
import { encodeRequestIn, type RequestWord } from '../resp/request-writer.ts';
import { type BackOff, backOffMs } from './back-off.ts';

export type Words = readonly RequestWord[];
/** `reply` is undefined if the connection ended first. The request may still have run. */
export type Replied = (reply: Reply | undefined) => void;

export interface LinkListener {
  /** The connection is established and the greeting has been sent. */
  opened?(): void;
  /** A Pub/Sub message or another RESP3 push. */
  pushed?(items: readonly Reply[]): void;
  /** A reply that no request awaits, such as a line of MONITOR. By default it closes the link. */
  unrequested?(reply: Reply): void;
  /** The connection is lost, or could not be made. Not called for `close`. */
  lost?(reason: string): void;
}

export interface LinkOptions {
  readonly platform: Pick<Platform, 'clock' | 'network' | 'random'>;
  readonly to: ConnectTo;
  readonly listener: LinkListener;
  /** The user for AUTH. If empty or absent, the default user is used. */
  readonly user?: string;
  /** The password for AUTH. If empty or absent, AUTH is not sent. */
  readonly password?: string;
  /** Called if AUTH fails. The connection stays open, in case the server needs no password. */
  readonly refused?: (error: string) => void;
  /** Requests to send after AUTH. Their replies are ignored. */
  readonly greeting?: readonly Words[];
  /** The connection timeout. By default the system's timeout applies. */
  readonly connectMsMax?: number;
  /**
   * How long the oldest pending request can go without progress, in sending it or in receiving a
   * reply. By default there is no limit.
   */
  readonly replyMsMax?: number;
  readonly replyBytesMax?: number;
  /** The backoff for reconnecting. By default the link does not reconnect. */
  readonly retry?: BackOff;
  /**
   * Wraps each network or timer callback, so that the link's owner can run its own code before and
   * after the callback. A server uses this to run the callback in `Runtime.event`.
   */
  readonly event?: (work: () => void) => void;
}

interface Pending {
  readonly replied: Replied;
  readonly sentUs: number;
  /** The size of all requests up to and including this one. */
  readonly endBytes: number;
  /** The buffer of a large request, for reuse. */
  readonly large: Uint8Array | undefined;
}

const replyBytesDefault = 64 * 1024 * 1024;
/** Batched requests are written in pieces of about this size. */
const pieceBytes = 64 * 1024;
const ignored: Replied = () => {};
const messages: ReadonlySet<string> = new Set(['message', 'pmessage', 'smessage']);
const confirmations: ReadonlySet<string> = new Set(
  ['', 'p', 's'].flatMap((kind) => [`${kind}subscribe`, `${kind}unsubscribe`]),
);

export class Link {
  readonly #options: LinkOptions;
  /** While the reply to a large request is handled, its buffer, which the next request can use. */
  #spare: Uint8Array | undefined;
  #connecting: Connecting | undefined;
  #connection: Connection | undefined;
  /** Numbers the connection attempts, so that events from an earlier attempt can be ignored. */
  #attempt = 0;
  /** Connection failures since the last reply. */
  #failures = 0;
  #parser = new ReplyParser();
  /** The number of bytes of the current reply that have been received. */
  #replyBytes = 0;
  #pending: Pending[] = [];
  #requestBytes = 0;
  /** When a request or a reply last advanced. */
  #progressUs = 0;
  /** Requests that are waiting for the connection. */
  #unsent: Uint8Array[] = [];
  /** The current batch of requests, or undefined outside `batchWrites`. */
  #gathered: Uint8Array[] | undefined;
  #gatheredBytes = 0;
  #isSubscriber = false;
  #limit: Timer | undefined;
  #rest: Timer | undefined;

  constructor(options: LinkOptions) {
    this.#options = options;
  }

  get isOpen(): boolean {
    return this.#connection !== undefined;
  }

  /** True if the link is neither open, nor connecting, nor waiting to reconnect. */
  get isClosed(): boolean {
    return !this.isOpen && this.#connecting === undefined && this.#rest === undefined;
  }

  /** The number of requests that are waiting for a reply. */
  get pendingCount(): number {
    return this.#pending.length;
  }

  /** The local address of the connection. */
  get localHost(): string {
    const local = this.#connection?.local;
    return local?.kind === 'tcp' ? local.host : '';
  }

  /** Connects. Does nothing unless the link is closed. */
  open(): void {
    if (!this.isClosed) return;
    this.#connect();
  }

  #connect(): void {
    const { connectMsMax, platform, to } = this.#options;
    const attempt = ++this.#attempt;
    this.#parser = new ReplyParser();
    this.#replyBytes = 0;
    this.#isSubscriber = false;
    const handler = {
      received: (bytes: Uint8Array, end: number) =>
        this.#during(attempt, () => this.#received(bytes, end)),
      drained() {},
      closed: (reason: string) => this.#during(attempt, () => this.#lost(reason || 'closed')),
    };
    this.#connecting = platform.network.connect(to, handler, (result) =>
      this.#during(attempt, () => {
        if (result instanceof Failure) this.#lost(result.message);
        else this.#connected(result);
      }),
    );
    if (connectMsMax !== undefined) this.#limitTo(connectMsMax, 'connection timed out');
  }

  #during(attempt: number, work: () => void): void {
    if (attempt !== this.#attempt) return;
    const { event } = this.#options;
    if (event === undefined) work();
    else event(work);
  }

  #connected(connection: Connection): void {
    const { greeting = [], listener, password = '', refused, user = '' } = this.#options;
    this.#connecting = undefined;
    this.#connection = connection;
    this.#limit?.cancel();
    this.#limit = undefined;
    const early = this.#pending;
    const unsent = this.#unsent;
    this.#pending = [];
    this.#unsent = [];
    if (password !== '') {
      this.send(user === '' ? ['AUTH', password] : ['AUTH', user, password], (reply) => {
        if (reply?.is === 'error') refused?.(reply.text);
      });
    }
    for (const words of greeting) this.send(words);
    for (const request of early) this.#pending.push(request);
    for (const bytes of unsent) connection.write(bytes, 0, bytes.length);
    this.#watch();
    listener.opened?.();
  }

  /**
   * Sends a request, or queues it if the link is still connecting. If the link is closed, `replied`
   * is called immediately with undefined.
   */
  send(words: Words, replied: Replied = ignored): void {
    if (this.isClosed) {
      replied(undefined);
      return;
    }
    let large: Uint8Array | undefined;
    const bytes = encodeRequestIn((length) => {
      if (length <= pieceBytes) return new Uint8Array(length);
      large = this.#spare && this.#spare.length >= length ? this.#spare : new Uint8Array(length);
      this.#spare = undefined;
      return large.subarray(0, length);
    }, words);
    const sentUs = this.#options.platform.clock.monotonicUs();
    this.#requestBytes += bytes.length;
    this.#pending.push({ replied, sentUs, endBytes: this.#requestBytes, large });
    if (this.#connection === undefined) this.#unsent.push(bytes);
    else if (this.#gathered === undefined) this.#connection.write(bytes, 0, bytes.length);
    else this.#gather(this.#gathered, bytes);
    this.#watch();
  }

  /** Batches the requests sent during `work`, to save system calls. */
  batchWrites(work: () => void): void {
    this.#gathered = [];
    work();
    this.#sendGathered();
    this.#gathered = undefined;
  }

  #gather(gathered: Uint8Array[], bytes: Uint8Array): void {
    gathered.push(bytes);
    this.#gatheredBytes += bytes.length;
    if (this.#gatheredBytes >= pieceBytes) this.#sendGathered();
  }

  #sendGathered(): void {
    const gathered = this.#gathered ?? [];
    this.#gathered = [];
    this.#gatheredBytes = 0;
    if (gathered.length === 0) return;
    const bytes = gathered.length === 1 ? gathered[0] : joinBytes(gathered);
    this.#connection?.write(bytes, 0, bytes.length);
  }

  /**
   * Sends SUBSCRIBE or a related command. The caller supplies the command's name, because the
   * server may have renamed it. The subscription does not survive a reconnect.
   */
  subscribe(words: Words, replied: Replied = ignored): void {
    this.#isSubscriber = true;
    this.send(words, replied);
  }

  // Receiving.

  #received(bytes: Uint8Array, end: number): void {
    const attempt = this.#attempt;
    const { replyBytesMax = replyBytesDefault } = this.#options;
    if (!this.#isSubscriber) this.#progressUs = this.#options.platform.clock.monotonicUs();
    let at = 0;
    while (at < end && attempt === this.#attempt) {
      const reply = this.#parser.next(bytes, at, end);
      this.#replyBytes += this.#parser.position - at;
      at = this.#parser.position;
      if (reply?.is === 'broken') this.#lost(`Protocol error: ${reply.reason}`);
      else if (this.#replyBytes > replyBytesMax) this.#lost('the reply is too long');
      else if (reply !== undefined) this.#take(reply);
    }
  }

  #take(reply: Reply): void {
    this.#replyBytes = 0;
    this.#failures = 0;
    if ((reply.is === 'array' || reply.is === 'push') && this.#isPushed(reply.is, reply.items)) {
      this.#options.listener.pushed?.(reply.items);
      return;
    }
    const first = this.#pending.shift();
    if (first === undefined) {
      const { listener } = this.#options;
      if (listener.unrequested !== undefined) listener.unrequested(reply);
      else this.#lost('received a reply without a pending request');
      return;
    }
    if (this.#connection?.pendingBytes === 0) this.#spare = first.large;
    this.#watch();
    first.replied(reply);
    this.#spare = undefined;
  }

  #isPushed(type: 'array' | 'push', items: readonly Reply[]): boolean {
    if (type === 'push') return !confirmations.has(kindOf(items));
    return this.#isSubscriber && messages.has(kindOf(items));
  }

  // Timeouts.

  /** Arms the reply timeout for the oldest request. */
  #watch(): void {
    const { platform, replyMsMax } = this.#options;
    if (replyMsMax === undefined || this.#limit !== undefined || !this.isOpen) return;
    const [oldest] = this.#pending;
    if (oldest === undefined) return;
    const sinceUs = Math.max(oldest.sentUs, this.#progressUs);
    const passedMs = Math.floor((platform.clock.monotonicUs() - sinceUs) / 1000);
    const sentBytes = this.#sentBytes;
    this.#limit = platform.clock.after(Math.max(0, replyMsMax - passedMs), () => {
      this.#limit = undefined;
      const [waiting] = this.#pending;
      if (waiting === undefined) return;
      const nowUs = platform.clock.monotonicUs();
      const hasAdvanced = Math.min(this.#sentBytes, waiting.endBytes) > sentBytes;
      if (waiting.large !== undefined && hasAdvanced) this.#progressUs = nowUs;
      const waitedUs = nowUs - Math.max(waiting.sentUs, this.#progressUs);
      if (waitedUs < replyMsMax * 1000) this.#watch();
      else this.#during(this.#attempt, () => this.#lost('timed out waiting for a reply'));
    });
  }

  /** How much of all requests the system has accepted. */
  get #sentBytes(): number {
    return this.#requestBytes - (this.#connection?.pendingBytes ?? 0);
  }

  #limitTo(ms: number, reason: string): void {
    const attempt = this.#attempt;
    this.#limit = this.#options.platform.clock.after(ms, () => {
      this.#limit = undefined;
      this.#during(attempt, () => this.#lost(reason));
    });
  }

  // Closing.

  #lost(reason: string): void {
    const { listener, platform, retry } = this.#options;
    const pending = this.#drop();
    this.#failures++;
    if (retry !== undefined) {
      const attempt = this.#attempt;
      this.#rest = platform.clock.after(backOffMs(retry, this.#failures, platform.random), () => {
        this.#rest = undefined;
        this.#during(attempt, () => this.#connect());
      });
    }
    for (const { replied } of pending) replied(undefined);
    listener.lost?.(reason);
  }

  /** Closes the link. It does not reconnect until `open` is called. */
  close(): void {
    for (const { replied } of this.#drop()) replied(undefined);
  }

  #drop(): readonly Pending[] {
    this.#attempt++;
    this.#connecting?.cancel();
    this.#connection?.destroy();
    this.#limit?.cancel();
    this.#rest?.cancel();
    this.#connecting = undefined;
    this.#connection = undefined;
    this.#limit = undefined;
    this.#rest = undefined;
    this.#unsent = [];
    const pending = this.#pending;
    this.#pending = [];
    return pending;
  }
}

function kindOf([first]: readonly Reply[]): string {
  if (first?.is === 'bulk') return asciiLower(latin1(first.bytes, 0, first.bytes.length));
  return first?.is === 'simple' ? asciiLower(first.text) : '';
}
