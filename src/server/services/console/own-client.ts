/**
 * The in-process client through which the console sends commands to the server that it runs in. The
 * server sees an ordinary connection, so the usual ACL rules, limits and pre-command checks apply.
 * The client also appears in MONITOR and CLIENT LIST.
 *
 *   send ──▶ handler.received ──▶ the command runs in its turn ──▶ write ──▶ replied
 */
import type { Clock } from '../../../common/platform/clock.ts';
import type { Address, Connection, ConnectionHandler } from '../../../common/platform/network.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { type Budget, type Commander, Exchange, type Replied } from './exchange.ts';

const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

export interface OwnClientOptions {
  readonly clock: Clock;
  /** The addresses of the user's HTTP connection. */
  readonly remote: Address;
  readonly local: Address;
  readonly isTls: boolean;
  /** Called when the connection has been closed, either by the server or by a call to `close`. */
  readonly ended: () => void;
}

export class OwnClient implements Connection, Commander {
  handler = noHandler;
  readonly descriptor = -1;
  readonly pendingBytes = 0;
  readonly #options: OwnClientOptions;
  readonly #exchange: Exchange;
  #isOpen = true;

  constructor(options: OwnClientOptions) {
    this.#options = options;
    this.#exchange = new Exchange(options.clock);
  }

  get remote(): Address {
    return this.#options.remote;
  }

  get local(): Address {
    return this.#options.local;
  }

  get isTls(): boolean {
    return this.#options.isTls;
  }

  /** The error with which the server rejected the connection, if any. */
  get refusal(): string | undefined {
    return this.#exchange.closeReason;
  }

  send(words: readonly string[], budget: Budget, replied: Replied): void {
    if (!this.#isOpen) {
      this.#options.clock.soon(() => replied(undefined, 0));
      return;
    }
    this.#exchange.expect(budget, replied);
    const bytes = encodeRequest(words);
    this.handler.received(bytes, bytes.length);
  }

  close(): void {
    this.destroy();
  }

  // The methods below are called by the server.

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#isOpen && !this.#exchange.received(bytes, start, end)) this.destroy();
    return true;
  }

  pause(): void {}
  resume(): void {}
  setKeepAlive(): void {}

  end(): void {
    this.destroy();
  }

  destroy(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    const { clock, ended } = this.#options;
    clock.soon(() => {
      this.handler.closed('');
      this.#exchange.lost();
      ended();
    });
  }
}
