/**
 * Matches replies to requests on one connection, whether in-process or over the network, and
 * converts the replies to JSON.
 *
 * (1) Each request's callback runs exactly once. It receives undefined if the connection closes
 *     before the reply arrives.
 * (2) Each request has a budget: the maximum number of bytes of its reply to keep. A longer reply
 *     is truncated.
 */
import type { Clock } from '../../../common/platform/clock.ts';
import { type Allowance, ReplyParser } from '../../../common/resp/reply-parser.ts';
import { type Json, replyJson } from './json.ts';

/** Receives a reply. `keptBytes` is the number of bytes of the budget that the reply used. */
export type Replied = (reply: Json | undefined, keptBytes: number) => void;

export interface Budget {
  readonly bytesMax: number;
  /** Longer bulk strings are cut to this length, which leaves room for what follows them. */
  readonly stringBytesMax?: number | undefined;
}

/** A connection that sends requests and receives replies. */
export interface Commander {
  /** Sends a command. `replied` is called asynchronously. */
  send(words: readonly string[], budget: Budget, replied: Replied): void;
  close(): void;
}

interface Waiting extends Budget {
  readonly replied: Replied;
}

export class Exchange {
  readonly #clock: Clock;
  readonly #allowance: Allowance = { bytes: 0, isSpent: false };
  readonly #parser = new ReplyParser(this.#allowance);
  readonly #waiting: Waiting[] = [];
  /** The number of bytes of the current reply that have been received so far. */
  #replyBytes = 0;
  #closeReason: string | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** True if no reply is outstanding. */
  get isIdle(): boolean {
    return this.#waiting.length === 0;
  }

  /** The unsolicited error, if any, with which the peer explained why it closed the connection. */
  get closeReason(): string | undefined {
    return this.#closeReason;
  }

  expect(budget: Budget, replied: Replied): void {
    this.#waiting.push({ ...budget, replied });
    if (this.#waiting.length === 1) this.#allow();
  }

  /** Parses received bytes. Returns false on a protocol error or an unsolicited reply. */
  received(bytes: Uint8Array, start: number, end: number): boolean {
    const parser = this.#parser;
    for (let at = start; at < end; at = parser.position) {
      const reply = parser.next(bytes, at, end);
      this.#replyBytes += parser.position - at;
      if (reply === undefined) continue;
      const waiting = reply.is === 'push' ? undefined : this.#waiting.shift();
      if (reply.is === 'broken') return false;
      if (reply.is !== 'push' && waiting === undefined) {
        this.#closeReason = reply.is === 'error' ? reply.text : undefined;
        return false;
      }
      const json = replyJson(reply);
      const value = this.#allowance.isSpent ? { part: json, of: this.#replyBytes } : json;
      const leftBytes = Math.max(0, this.#allowance.bytes);
      this.#allow();
      if (waiting === undefined) continue;
      this.#clock.soon(() => waiting.replied(value, waiting.bytesMax - leftBytes));
    }
    return true;
  }

  /** Fails all outstanding requests after the connection has closed. */
  lost(): void {
    for (const { replied } of this.#waiting.splice(0)) replied(undefined, 0);
  }

  /** Sets the budget for the next reply. */
  #allow(): void {
    this.#replyBytes = 0;
    this.#allowance.isSpent = false;
    this.#allowance.bytes = this.#waiting[0]?.bytesMax ?? 0;
    this.#allowance.stringBytesMax = this.#waiting[0]?.stringBytesMax;
  }
}
