/** The console of an in-process node. It has its own port, and its URL contains a login token. */
import { randomBytes } from 'node:crypto';
import type { Runtime } from '../server/runtime.ts';

const host = '127.0.0.1';

export class ConsoleLink {
  readonly #port: number;
  /** Stays the same across restarts. */
  readonly #token = randomBytes(18).toString('base64url');

  constructor(port: number) {
    this.#port = port;
  }

  get url(): string {
    return `http://${host}:${this.#port}/#token=${this.#token}`;
  }

  /**
   * The settings made here do not count as a test's changes: `reset` keeps them, and a fork does
   * not inherit them.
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
