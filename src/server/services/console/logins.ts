/**
 * The console's sessions, keyed by the secret in the cookie.
 *
 * (1) Each session has a client connection to this server, and ends when that connection is closed.
 *     This happens on logout, on a change to the user's ACL, on CLIENT KILL, or after `idleMsMax`
 *     without a request.
 */

import type { Address } from '../../../common/platform/network.ts';
import type { Session } from '../../../database/engine/session.ts';
import { GuessLimit } from './guess-limit.ts';
import type { ConsoleHost } from './host.ts';
import { ConsoleLogin, type Credentials } from './login.ts';
import type { Subject } from './subject.ts';

const idleMsMax = 15 * 60_000;
const loginsMax = 64;
const checkIntervalMs = 30_000;
const secretBytes = 24;

export interface ConnectionInfo {
  readonly remote: Address;
  readonly local: Address;
  readonly isTls: boolean;
}

export type LoginResult =
  | { readonly is: 'in'; readonly secret: string }
  | { readonly is: 'refused'; readonly error: string }
  | { readonly is: 'early'; readonly seconds: number };

export class ConsoleLogins {
  readonly #host: ConsoleHost;
  readonly #subject: Subject;
  readonly #guesses = new GuessLimit();
  readonly #all = new Map<string, ConsoleLogin>();
  /** The credentials that each login link stands for, keyed by the token in the link. */
  readonly #invited = new Map<string, Credentials>();
  #isWatching = false;

  constructor(host: ConsoleHost, subject: Subject) {
    this.#host = host;
    this.#subject = subject;
  }

  /** Registers a token that logs in with these credentials. Returns a function that revokes it. */
  invite(token: string, credentials: Credentials): () => void {
    this.#invited.set(token, credentials);
    return () => void this.#invited.delete(token);
  }

  /** Returns true if the session belongs to a console user. */
  has(session: Session): boolean {
    return [...this.#all.values()].some((consoleLogin) => consoleLogin.session === session);
  }

  invited(token: string): Credentials | undefined {
    return this.#invited.get(token);
  }

  /** Returns the login with this secret and marks it as active. */
  of(secret: string): ConsoleLogin | undefined {
    const consoleLogin = this.#all.get(secret);
    consoleLogin?.seen(this.#nowMs);
    return consoleLogin;
  }

  login(
    credentials: Credentials,
    connectionInfo: ConnectionInfo,
    done: (result: LoginResult) => void,
  ): void {
    const address = connectionInfo.remote.kind === 'tcp' ? connectionInfo.remote.host : '';
    const seconds = this.#guesses.waitSeconds(address, this.#nowMs);
    if (seconds > 0) {
      done({ is: 'early', seconds });
      return;
    }
    const secret = this.#secret();
    const ended = (): void => {
      this.#all.delete(secret);
      consoleLogin.leave();
    };
    const { clock } = this.#host.platform;
    const subject = this.#subject;
    const consoleLogin = new ConsoleLogin(this.#host, {
      ...connectionInfo,
      clock,
      credentials,
      subject,
      ended,
    });
    this.#all.set(secret, consoleLogin);
    consoleLogin.login((error) => {
      if (error === undefined) {
        this.#guesses.right(address);
        consoleLogin.seen(this.#nowMs);
        this.#makeRoom();
        this.#watch();
        done({ is: 'in', secret });
        return;
      }
      this.#guesses.wrong(address, this.#nowMs);
      consoleLogin.leave();
      done({ is: 'refused', error });
    });
  }

  /** Ends the least recently used session if there are too many. */
  #makeRoom(): void {
    if (this.#all.size <= loginsMax) return;
    const all = [...this.#all.values()].filter(({ lastSeenMs }) => lastSeenMs > 0);
    const [oldest] = all.sort((one, other) => one.lastSeenMs - other.lastSeenMs);
    oldest?.leave();
  }

  closeAll(): void {
    for (const consoleLogin of this.#all.values()) consoleLogin.leave();
  }

  get #nowMs(): number {
    return this.#host.platform.clock.nowMs();
  }

  #secret(): string {
    const bytes = this.#host.platform.random.bytes(secretBytes);
    return [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  }

  /** Periodically ends idle sessions, as long as there are any sessions. */
  #watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#host.platform.clock.after(checkIntervalMs, () => {
      this.#isWatching = false;
      for (const consoleLogin of this.#all.values()) {
        if (this.#nowMs - consoleLogin.lastSeenMs > idleMsMax) consoleLogin.leave();
      }
      if (this.#all.size > 0) this.#watch();
    });
  }
}
