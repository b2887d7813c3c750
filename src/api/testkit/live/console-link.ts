/**
 * The web console of an in-process node. The console listens on its own port, and its URL contains
 * a login token.
 */
import { randomBytes } from 'node:crypto';
import type { Runtime } from '../../../server/runtime.ts';

const host = '127.0.0.1';

export class ConsoleLink {
  readonly #port: number;
  /** The login token. It stays the same when the node restarts. */
  readonly #token = randomBytes(18).toString('base64url');

  constructor(port: number) {
    this.#port = port;
  }

  get url(): string {
    return `http://${host}:${this.#port}/#token=${this.#token}`;
  }

  /**
   * Configures the node to serve the console, and opens the port. These settings do not count as
   * changes made by a test, so the server's `reset` keeps them and its `fork` does not copy them.
   */
  async open({ config, http }: Runtime): Promise<void> {
    if (http === undefined) return;
    config.decide('http-bind', host);
    config.decide('http-port', String(this.#port));
    config.decide('http-console', 'yes');
    const password = config.text('requirepass');
    http.console.consoleLogins.invite(this.#token, { user: 'default', password });
    http.console.applyConfig();
    await new Promise<void>((done) => http.service.listen(done));
    if (!http.service.isListening) throw new Error(`console: port ${this.#port} cannot be opened`);
  }
}
