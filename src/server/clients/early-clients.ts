/**
 * Delays the requests of clients that connect during start-up. Most data sets load faster than a
 * client could retry, and many client libraries pass a `LOADING` error on to the application. The
 * first requests therefore wait up to 100 ms for the data. Redis similarly serves no requests until
 * it has loaded 2 MB.
 */

import type { Runtime } from '../runtime.ts';
import type { ClientConnection } from './connection.ts';

const timeoutMs = 100;

export class EarlyClients {
  readonly #server: Runtime;
  /** The clients whose requests are being delayed, or undefined if new clients are not delayed. */
  #waiting: ClientConnection[] | undefined;

  constructor(server: Runtime) {
    this.#server = server;
  }

  /** Called before the server listens. */
  begin(): void {
    this.#waiting = [];
  }

  /** Called when loading starts. On a busy host, opening the listeners can outlast the timeout. */
  startTimeout(): void {
    this.#server.platform.clock.after(timeoutMs, () => this.#release());
  }

  accepted(connection: ClientConnection): void {
    if (this.#waiting === undefined) return;
    this.#waiting.push(connection);
    connection.setSuspended(true);
  }

  /** Called when the data is loaded. */
  end(): void {
    if (this.#waiting?.length === 0) this.#waiting = undefined;
    if (this.#waiting !== undefined) this.#server.platform.clock.soon(() => this.#release());
  }

  #release(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    if (waiting.length === 0) return;
    this.#server.event(() => {
      for (const connection of waiting) connection.setSuspended(false);
    });
  }
}
