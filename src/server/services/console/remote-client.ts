/**
 * A connection to another node, authenticated as the console user.
 *
 *   connecting ──▶ HELLO with user and password ──▶ open ──▶ closed
 *
 * (1) Commands that are submitted during the login are queued until it finishes. If the login
 *     fails, each of them gets the login's error as its reply.
 * (2) The connection is closed if a reply takes longer than `replyMsMax`.
 */
import type { Timer } from '../../../common/platform/clock.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connecting, Connection, ConnectTo } from '../../../common/platform/network.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { type Budget, type Commander, Exchange, type Replied } from './exchange.ts';
import type { Credentials } from './login.ts';

const connectMsMax = 2000;
const replyMsMax = 30_000;
const loginBudget = { bytesMax: 64 * 1024 };

interface Early {
  readonly words: readonly string[];
  readonly budget: Budget;
  readonly replied: Replied;
}

export interface RemoteClientOptions {
  readonly platform: Pick<Platform, 'clock' | 'network'>;
  readonly to: ConnectTo;
  readonly credentials: Credentials;
  readonly ended: () => void;
}

export class RemoteClient implements Commander {
  readonly #options: RemoteClientOptions;
  readonly #exchange: Exchange;
  #connecting: Connecting | undefined;
  #connection: Connection | undefined;
  /** Commands that are waiting for the login. Undefined once the login has finished. */
  #early: Early[] | undefined = [];
  #refusal: string | undefined;
  #limit: Timer;
  #isOver = false;

  constructor(options: RemoteClientOptions) {
    const { platform, to } = options;
    this.#options = options;
    this.#exchange = new Exchange(platform.clock);
    this.#limit = this.#limited(connectMsMax);
    const handler = {
      received: (bytes: Uint8Array, end: number) => {
        if (!this.#exchange.received(bytes, 0, end)) this.close();
      },
      drained() {},
      closed: () => this.close(),
    };
    this.#connecting = platform.network.connect(to, handler, (result) => {
      this.#connecting = undefined;
      if (this.#isOver && !(result instanceof Failure)) result.destroy();
      else if (result instanceof Failure) this.close();
      else this.#logIn(result);
    });
  }

  send(words: readonly string[], budget: Budget, replied: Replied): void {
    if (this.#isOver || this.#refusal !== undefined) {
      const reply = this.#refusal === undefined ? undefined : { error: this.#refusal };
      this.#options.platform.clock.soon(() => replied(reply, 0));
    } else if (this.#early !== undefined) this.#early.push({ words, budget, replied });
    else this.#send(words, budget, replied);
  }

  /** Resets the connection to its state right after the login. */
  reset(): void {
    if (this.#connection === undefined || this.#isOver) return;
    this.#send(['RESET'], loginBudget, () => {});
    this.#send(this.#greeting, loginBudget, () => {});
  }

  close(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#limit.cancel();
    this.#connecting?.cancel();
    this.#connection?.destroy();
    this.#options.platform.clock.soon(() => {
      this.#exchange.lost();
      for (const { replied } of this.#early ?? []) replied(undefined, 0);
      this.#options.ended();
    });
  }

  #limited(ms: number): Timer {
    return this.#options.platform.clock.after(ms, () => this.close());
  }

  get #greeting(): readonly string[] {
    const { password, user } = this.#options.credentials;
    return ['HELLO', '3', 'AUTH', user, password, 'SETNAME', 'console'];
  }

  #logIn(connection: Connection): void {
    this.#connection = connection;
    this.#send(this.#greeting, loginBudget, (reply) => {
      const early = this.#early ?? [];
      this.#early = undefined;
      if (typeof reply === 'object' && reply !== null && 'error' in reply) {
        this.#refusal = String(reply.error);
      }
      for (const each of early) this.send(each.words, each.budget, each.replied);
    });
  }

  #send(words: readonly string[], budget: Budget, replied: Replied): void {
    const bytes = encodeRequest(words);
    this.#limit.cancel();
    this.#limit = this.#limited(replyMsMax);
    this.#exchange.expect(budget, (reply, keptBytes) => {
      this.#limit.cancel();
      if (!this.#exchange.isIdle) this.#limit = this.#limited(replyMsMax);
      replied(reply, keptBytes);
    });
    this.#connection?.write(bytes, 0, bytes.length);
  }
}
