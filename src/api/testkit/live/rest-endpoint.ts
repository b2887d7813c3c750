/**
 * The REST API of a server in this process. Its address and tokens stay the same after a restart.
 */
import { randomBytes } from 'node:crypto';
import { PortInUse } from '../../../host/ports.ts';
import type { Runtime } from '../../../server/runtime.ts';
import type { RestOptions, RunningServer } from '../index.ts';

const host = '127.0.0.1';

export class RestEndpoint {
  readonly options: RestOptions;
  readonly #port: number;

  constructor(port: number, isTls: boolean) {
    this.#port = port;
    const url = `${isTls ? 'https' : 'http'}://${host}:${port}`;
    this.options = { url, token: newToken(), readOnlyToken: newToken() };
  }

  /**
   * Configures the node to serve the REST API, and opens the port. These settings do not count as
   * changes made by a test, so the server's `reset` keeps them and its `fork` does not copy them.
   */
  async open({ config, http }: Runtime): Promise<void> {
    const lists = [
      ['http-rest-tokens', this.options.token],
      ['http-rest-readonly-tokens', this.options.readOnlyToken],
    ] as const;
    for (const [name, token] of lists) {
      // The token is already in the list if the node restarted from a rewritten configuration file.
      const others = config.text(name);
      if (!others.includes(token)) config.decide(name, `${others} ${token}`.trim());
    }
    if (http === undefined) return;
    if (http.service.isListening && config.integer('http-port') === this.#port) return;
    config.decide('http-port', String(this.#port));
    await new Promise<void>((done) => http.service.listen(done));
    if (!http.service.isListening) throw new PortInUse(`rest: port ${this.#port} cannot be opened`);
  }
}

/** The environment variables that Upstash's and Vercel's clients read. */
export function restVariables(server: RunningServer | undefined): NodeJS.ProcessEnv {
  const rest = server?.rest;
  return {
    UPSTASH_REDIS_REST_URL: rest?.url,
    UPSTASH_REDIS_REST_TOKEN: rest?.token,
    KV_REST_API_URL: rest?.url,
    KV_REST_API_TOKEN: rest?.token,
    KV_REST_API_READ_ONLY_TOKEN: rest?.readOnlyToken,
    KV_URL: server?.url,
  };
}

export function throwRestDisabled(): never {
  throw new Error('rest: start the server with { rest: true }');
}

function newToken(): string {
  return randomBytes(18).toString('hex');
}
