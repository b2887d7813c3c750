/**
 * A simulated client. It sends randomly pipelined requests to a server and records each request and
 * reply with their times.
 *
 * (1) Replies are matched to requests in order.
 * (2) If the connection is lost, pending requests stay unanswered (they may or may not have run),
 *     and the client reconnects and continues.
 */
import { joinBytes } from '../../common/base/bytes.ts';
import type { Prng } from '../../common/base/prng.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Connection, ConnectionHandler, ConnectTo } from '../../common/platform/network.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { ReplyParser } from '../../common/resp/reply-parser.ts';
import { encodeRequest, type RequestWord } from '../../common/resp/request-writer.ts';

/** A request and its outcome. */
export interface Exchange {
  readonly words: readonly RequestWord[];
  readonly sentUs: number;
  /** Undefined if the request was never answered. */
  reply: Reply | undefined;
  answeredUs: number;
}

export interface ClientPlan {
  /** The server's address, or a function that picks it for each connection attempt. */
  readonly server: ConnectTo | (() => ConnectTo);
  readonly requests: number;
  /** Maximum number of outstanding requests. */
  readonly pipelineMax: number;
  /** Upper bound on the random delay between the last reply and the next requests. */
  readonly restMsMax?: number;
  /** If set, the next requests are delayed until the time is a multiple of this interval. */
  readonly beatMs?: number;
  nextRequest(random: Prng): readonly RequestWord[];
  /** Called for each request that gets a reply. */
  readonly answered?: (exchange: Exchange) => void;
}

const retryMs = 50;
const connectMsMax = 2000;
const restMsMax = 5;

export class SimClient implements ConnectionHandler {
  readonly history: Exchange[] = [];
  /** Set if the server sent a malformed or unsolicited reply. */
  violation: string | undefined;
  readonly #platform: Platform;
  readonly #random: Prng;
  readonly #plan: ClientPlan;
  #parser = new ReplyParser();
  #connection: Connection | undefined;
  /** Outstanding requests, oldest first. */
  #unanswered: Exchange[] = [];

  constructor(platform: Platform, random: Prng, plan: ClientPlan) {
    this.#platform = platform;
    this.#random = random;
    this.#plan = plan;
  }

  get isDone(): boolean {
    const { requests } = this.#plan;
    return this.history.length === requests && this.#unanswered.length === 0;
  }

  /** When the oldest outstanding request was sent. */
  get waitsSinceUs(): number | undefined {
    return this.#unanswered[0]?.sentUs;
  }

  start(): void {
    const { clock, network } = this.#platform;
    const { server } = this.#plan;
    const to = typeof server === 'function' ? server() : server;
    const connecting = network.connect(to, this, (result) => {
      if (result instanceof Failure) {
        this.#retry();
        return;
      }
      this.#connection = result;
      this.#parser = new ReplyParser();
      this.#sendSome();
    });
    // A machine that is powered off does not refuse connections, so a timeout is needed.
    clock.after(connectMsMax, () => connecting.cancel());
  }

  #retry(): void {
    this.#platform.clock.after(retryMs, () => this.start());
  }

  #sendSome(): void {
    const left = this.#plan.requests - this.history.length;
    const count = Math.min(left, 1 + this.#random.below(this.#plan.pipelineMax));
    const requests = Array.from({ length: count }, () => this.#next());
    // Use one write, so that the server reads several requests at once.
    const bytes = joinBytes(requests);
    this.#connection?.write(bytes, 0, bytes.length);
  }

  #next(): Uint8Array {
    const words = this.#plan.nextRequest(this.#random);
    const sentUs = this.#platform.clock.monotonicUs();
    const exchange: Exchange = { words, sentUs, reply: undefined, answeredUs: 0 };
    this.history.push(exchange);
    this.#unanswered.push(exchange);
    return encodeRequest(words);
  }

  received(bytes: Uint8Array, end: number): void {
    for (let at = 0; at < end;) {
      const reply = this.#parser.next(bytes, at, end);
      at = this.#parser.position;
      if (reply === undefined) break;
      if (!this.#answered(reply)) return;
    }
    if (this.#unanswered.length > 0 || this.isDone) return;
    const { beatMs = 1, restMsMax: most = restMsMax } = this.#plan;
    const { clock } = this.#platform;
    const restMs = this.#random.below(most);
    const lateMs = (Math.floor(clock.monotonicUs() / 1000) + restMs) % beatMs;
    clock.after(lateMs === 0 ? restMs : restMs + beatMs - lateMs, () => {
      if (this.#connection !== undefined) this.#sendSome();
    });
  }

  #answered(reply: Reply | { readonly is: 'broken'; readonly reason: string }): boolean {
    const exchange = this.#unanswered.shift();
    if (reply.is === 'broken' || exchange === undefined) {
      this.violation ??=
        reply.is === 'broken' ? reply.reason : 'received a reply without a pending request';
      this.#connection?.destroy();
      return false;
    }
    exchange.reply = reply;
    exchange.answeredUs = this.#platform.clock.monotonicUs();
    this.#plan.answered?.(exchange);
    return true;
  }

  /** Closes the connection and reconnects to the plan's current server. */
  reconnect(): void {
    this.#connection?.destroy();
  }

  drained(): void {}

  closed(): void {
    this.#connection = undefined;
    this.#unanswered = [];
    if (!this.isDone) this.#retry();
  }
}
