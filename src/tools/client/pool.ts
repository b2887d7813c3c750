/**
 * Keeps one connection to each node.
 *
 * (1) Servers and proxies close idle connections. If the peer has closed a kept connection, the
 *     work is done once more on a new one, so it must be safe to repeat.
 * (2) A connection leaves the pool while it is in use, so concurrent callers never share one.
 */
import type { Connection } from './connection.ts';

export class Pool<Client extends { readonly connection: Connection }> {
  readonly #idle = new Map<string, Client>();

  async use<Result>(
    address: string,
    open: () => Promise<Client>,
    work: (client: Client) => Promise<Result>,
  ): Promise<Result> {
    const kept = this.#idle.get(address);
    this.#idle.delete(address);
    const client = kept ?? (await open());
    const result = work(client);
    await Promise.allSettled([result]);
    const { lost } = client.connection;
    if (lost !== undefined || this.#idle.has(address)) client.connection.close();
    else this.#idle.set(address, client);
    return kept !== undefined && lost?.byPeer ? this.use(address, open, work) : result;
  }

  close(): void {
    for (const { connection } of this.#idle.values()) connection.close();
    this.#idle.clear();
  }
}
