/**
 * Learns which keys change during a comparison, from the invalidation messages of CLIENT TRACKING.
 * Reading a key twice would not show that, because a value can change and change back.
 *
 * (1) A change is never recorded as earlier than it was. Keys share the buckets of a fixed table,
 *     and a new connection or a flush counts as a change of every key.
 * (2) If a server refuses tracking, any write to it counts as a change of every key.
 */
import { Info } from '../../common/replies/info.ts';
import { bytesOf, errorOf } from '../../common/replies/reply.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { textsOf } from '../client/node-client.ts';
import { Pool } from '../client/pool.ts';
import type { Client } from '../inspection/client.ts';

const bucketBits = 21;
/** Less than the shortest `timeout` of a server. */
const keepAliveMs = 500;

export class Changes {
  /** The servers of (2). */
  readonly untracked = new Set<string>();
  readonly #servers: ReadonlyMap<string, () => Promise<Client>>;
  readonly #clients = new Pool<Client>();
  readonly #changedMs = new Float64Array(2 ** bucketBits);
  readonly #writeCounts = new Map<string, string>();
  // A lasting failure is reported by the comparison's own next update.
  readonly #timer = setTimeout(() => this.update().catch(() => {}), keepAliveMs);
  #allChangedMs = 0;
  #latest: Promise<unknown> = Promise.resolve();

  /** `servers` has, for each address, a function that connects to it. */
  constructor(servers: ReadonlyMap<string, () => Promise<Client>>) {
    this.#servers = servers;
  }

  /** True if the key has not changed between `sinceMs` and the last call of `update`. */
  isQuiet(key: string, sinceMs: number): boolean {
    return Math.max(this.#allChangedMs, this.#changedMs[bucketOf(key)]) <= sinceMs;
  }

  /** Waits until the changes so far are known. */
  async update(): Promise<void> {
    const updates = [...this.#servers].map(async ([address, connect]) => {
      await this.#latest;
      const open = async () => this.#track(address, await connect());
      await this.#clients
        .use(address, open, (client) => this.#catchUp(address, client))
        .catch(({ message }) => Promise.reject(new Error(`Cannot read ${address}: ${message}`)));
    });
    this.#latest = Promise.allSettled(updates);
    await Promise.all(updates);
    this.#timer.refresh();
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#latest;
    this.#clients.close();
  }

  async #track(address: string, client: Client): Promise<Client> {
    client.connection.onPush = (items) => this.#record(items);
    const replies = await client.ask([
      ['HELLO', '3'],
      ['CLIENT', 'TRACKING', 'ON', 'BCAST'],
    ]);
    if (replies.some(errorOf)) this.untracked.add(address);
    else {
      // A subscriber's output buffer is limited, which protects the server if this process stalls.
      // Success is reported by a push message, so only a refusal adds a reply.
      client.connection.send(['SUBSCRIBE', '__redis__:invalidate']);
      const [first] = await client.ask([['INFO', 'server']]);
      if (errorOf(first) !== undefined) await client.next();
    }
    this.#allChangedMs = performance.now();
    return client;
  }

  async #catchUp(address: string, client: Client): Promise<void> {
    if (!this.untracked.has(address)) {
      // A server sends invalidations at the end of a turn of its event loop, after the first reply.
      await client.ask([['PING']]);
      await client.ask([['PING']]);
      return;
    }
    const info = new Info(bytesOf((await client.ask([['INFO', 'persistence']]))[0]));
    const count = info.text('rdb_changes_since_last_save') + info.text('rdb_last_save_time');
    if (count === '' || count !== this.#writeCounts.get(address))
      this.#allChangedMs = performance.now();
    this.#writeCounts.set(address, count);
  }

  #record(items: readonly Reply[]): void {
    // The other messages are those of the subscription, and have three items.
    if (items.length !== 2) return;
    const nowMs = performance.now();
    if (items[1].is !== 'array') this.#allChangedMs = nowMs;
    for (const key of textsOf(items[1])) this.#changedMs[bucketOf(key)] = nowMs;
  }
}

function bucketOf(key: string): number {
  let hash = key.length;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x9e3779b1);
  return hash >>> (32 - bucketBits);
}
