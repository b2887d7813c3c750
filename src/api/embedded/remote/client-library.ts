/**
 * Connects to the server behind a URL with ioredis, which finds the primary of a cluster or of
 * Sentinels, and waits for a server that is starting. This directory is bundled separately, and is
 * loaded on first use.
 *
 * (1) A client retries only until it is first ready, and gets no command before that. It therefore
 *     has nothing to send again after a lost connection.
 * (2) A cluster's client repeats a command after a redirection or a refusal, which show that it has
 *     not run. `retryDelayOnFailover` would also repeat it after a lost connection.
 * (3) No message contains the URL, which may have a password.
 */
import type { ConnectionOptions } from 'node:tls';
import { Cluster, Redis, type RedisOptions } from 'ioredis';
import { parseURL } from 'ioredis/built/utils/index.js';
import { clearTimeout, setTimeout } from '../../../platforms/node/timers.ts';
import { ClientStream } from './client-stream.ts';
import { Connector, nameOf } from './connector.ts';

interface Address {
  readonly host: string;
  readonly port: number;
}

/** These have the names of ioredis's options. */
export interface ServerOptions extends Address {
  readonly db: number;
  readonly username?: string;
  readonly password?: string;
  readonly tls?: ConnectionOptions;
  readonly family?: number;
  readonly name?: string;
  readonly sentinelUsername?: string;
  readonly sentinelPassword?: string;
  readonly sentinels?: Address[];
  readonly sentinelTLS?: ConnectionOptions;
  readonly enableTLSForSentinelMode?: boolean;
}

type ClientOptions = Omit<RedisOptions, 'replyMapping'>;

const retryMs = 100;
const attemptMsMax = 10_000;
const urlOptions = /^(?:host|port|db|username|password|family|name|sentinel(?:Username|Password))$/;

export class RemoteServer {
  options: ServerOptions;
  mode: 'standalone' | 'cluster' | 'sentinel' = 'standalone';
  readonly #timeoutMs: number;
  /** As the caller gave them, without a server's name. */
  readonly #tls: ConnectionOptions | undefined;
  /** The known nodes of a cluster. The one in the URL may be down. */
  #nodes: Address[] = [];

  constructor(url: string, tls: ConnectionOptions | undefined, timeoutMs: number) {
    const options = optionsOf(url);
    const isTls = /^rediss:/i.test(url);
    if (tls !== undefined && !isTls) throw new TypeError('The option tls needs a rediss:// URL');
    this.options = { ...options, ...(isTls && { tls: { ...nameOf(options.host), ...tls } }) };
    this.#tls = isTls ? { ...tls } : undefined;
    this.#timeoutMs = timeoutMs;
  }

  /** Asks what kind of server the URL names. Rejects at once if it cannot be reached. */
  async identify(): Promise<void> {
    const { options } = this;
    const { password, sentinelPassword, sentinelUsername, username } = options;
    const login =
      sentinelPassword === undefined
        ? { username, password }
        : { username: sentinelUsername, password: sentinelPassword };
    const client = new Redis({
      ...this.#connection,
      ...login,
      host: options.host,
      port: options.port,
      enableReadyCheck: false,
      commandTimeout: this.#timeoutMs,
      retryStrategy: null,
    } as ClientOptions);
    try {
      await ready(client, this.#timeoutMs);
      // Every user may send HELLO, but a proxy or an old server may lack it.
      const hello = await client.call('HELLO', 2).catch((error: Error) => {
        if (error.name !== 'ReplyError' || error.message.startsWith('NOAUTH')) throw error;
      });
      const { mode } = fieldsOf(hello);
      if (mode === 'cluster' || mode === 'sentinel') this.mode = mode;
      if (mode !== 'sentinel' && options.name !== undefined)
        throw new Error('the URL has the name of a primary, but this is not a Sentinel');
      if (mode !== 'sentinel') return;
      const tls = this.#tls;
      this.options = {
        ...options,
        ...(await findGroup(client, options)),
        ...(login.username && { sentinelUsername: login.username }),
        ...(login.password && { sentinelPassword: login.password }),
        ...(tls && { tls, sentinelTLS: tls, enableTLSForSentinelMode: true }),
      };
    } finally {
      if (client.status !== 'end') client.disconnect();
    }
  }

  /** Waits for the server for up to the timeout. */
  async connect(closing: AbortSignal): Promise<ClientStream> {
    closing.throwIfAborted();
    let isUsed = false;
    // See (1).
    const retry = (): number | null => (isUsed ? null : retryMs);
    const client = this.mode === 'cluster' ? this.#newCluster(retry) : this.#newClient(retry);
    client.once('ready', () => {
      isUsed = true;
    });
    await ready(client, this.#timeoutMs, closing);
    if (client instanceof Cluster) {
      this.#nodes = client
        .nodes()
        .map(({ options: { host, port } }) => ({ host, port }) as Address);
    } else client.stream.unref();
    return new ClientStream(client, this.#timeoutMs);
  }

  get #connection(): ClientOptions {
    return {
      Connector,
      tls: this.#tls,
      family: this.options.family,
      protocol: 2,
      stringNumbers: true,
      lazyConnect: true,
      disableClientInfo: true,
      maintNotifications: 'disabled',
      autoResendUnfulfilledCommands: false,
      maxRetriesPerRequest: null,
      maxLoadingRetryTime: retryMs,
      // Time must be left to try another Sentinel or node.
      connectTimeout: Math.min(this.#timeoutMs / 2, attemptMsMax),
    };
  }

  /** The caller selects the database, because ioredis would continue with 0 if that failed. */
  #newClient(retry: () => number | null): Redis {
    return new Redis({
      ...this.options,
      ...this.#connection,
      ...(this.mode === 'sentinel' && { Connector: undefined }),
      db: 0,
      retryStrategy: retry,
      sentinelRetryStrategy: retry,
      sentinelCommandTimeout: Math.min(this.#timeoutMs / 2, attemptMsMax),
    } as ClientOptions);
  }

  /** See (2). */
  #newCluster(retry: () => number | null): Cluster {
    const { host, password, port, username } = this.options;
    return new Cluster([{ host, port }, ...this.#nodes], {
      lazyConnect: true,
      clusterRetryStrategy: retry,
      retryDelayOnFailover: 0,
      // A certificate has the name, not the address.
      dnsLookup: (name, done) => done(null, name),
      slotsRefreshTimeout: Math.min(this.#timeoutMs / 2, attemptMsMax),
      redisOptions: { ...this.#connection, username, password } as ClientOptions,
    });
  }
}

/** See (3). An option that was ignored could leave the data unencrypted or in another database. */
function optionsOf(url: string): ServerOptions {
  try {
    const parsed: Record<string, unknown> = { ...parseURL(url) };
    const { db = 0, host = 'localhost', port = 6379 } = parsed;
    const given = Object.entries(parsed).filter(([name, value]) => value || name.includes('Pass'));
    if (Object.keys(parsed).every((name) => urlOptions.test(name)) && /^\d+$/.test(`${db}`)) {
      return { ...Object.fromEntries(given), host: `${host}`, port: Number(port), db: Number(db) };
    }
  } catch {
    // The error of `URL` contains its input.
  }
  throw new TypeError(
    'open expects a URL of the form redis[s]://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], with ' +
      'special characters percent-encoded. Its query may have name, sentinelUsername, ' +
      'sentinelPassword and family',
  );
}

/** Connects a client, or ends it. A refused login is not tried again. */
function ready(client: Redis | Cluster, timeoutMs: number, closing?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    let last: NodeJS.ErrnoException | undefined;
    const settle = (error?: Error): void => {
      clearTimeout(timer);
      closing?.removeEventListener('abort', abort);
      client.off('ready', settle).off('end', ended).off('error', failed).off('node error', failed);
      if (error === undefined) resolve();
      else reject(error);
      if (error !== undefined && client.status !== 'end') client.disconnect();
    };
    const failed = (error: Error): void => {
      last = error;
      if (/^(?:WRONGPASS|NOAUTH|ERR invalid password)/.test(error.message)) settle(error);
    };
    // A name with several addresses fails with an error that has only a code.
    const why = (): string | undefined => last?.message || last?.code;
    const ended = (): void => settle(new Error(why() ?? 'it closed the connection'));
    const abort = (): void => settle(new Error('The database is closed'));
    const timer = setTimeout(() => {
      const reason = last === undefined ? '' : `: ${why()}`;
      settle(new Error(`The server has not been ready for ${timeoutMs} ms${reason}`));
    }, timeoutMs);
    closing?.addEventListener('abort', abort);
    client.on('ready', settle).on('end', ended).on('error', failed).on('node error', failed);
    // Later errors are reported through the commands.
    client.on('error', () => {});
    client.connect().catch(() => {});
  });
}

/** Returns the name of a Sentinel's primary, and the Sentinels that watch it. */
async function findGroup(client: Redis, { host, name: given, port }: ServerOptions) {
  const ask = async (...words: string[]) =>
    ((await client.call('SENTINEL', ...words)) as unknown[]).map(fieldsOf);
  const names = given === undefined ? (await ask('MASTERS')).map(({ name }) => name) : [given];
  if (names.length !== 1) {
    throw new Error(`add ?name=NAME to the URL. This Sentinel watches: ${names.join(', ')}`);
  }
  const others = await ask('SENTINELS', names[0]);
  const sentinels = [{ host, port }, ...others.map((one) => ({ host: one.ip, port: +one.port }))];
  return { name: names[0], sentinels };
}

function fieldsOf(reply: unknown): Record<string, string> {
  const items: string[] = Array.isArray(reply) ? reply : [];
  return Object.fromEntries(items.flatMap((name, i) => (i % 2 ? [] : [[name, items[i + 1]]])));
}
