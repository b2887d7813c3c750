/**
 * What `open` returns for the URL of a server. It has the methods of an embedded database, so that
 * an application moves to a server by changing one string. `remote/` makes the connections.
 *
 * (1) `open` rejects at once if the server cannot be used. Later calls wait for it to come back.
 * (2) No message contains the URL, which may have a password.
 */
import { delayMsMax } from '../../common/platform/clock.ts';
import { clearInterval, setInterval } from '../../platforms/node/timers.ts';
import { Caller } from './caller.ts';
import type { Stream } from './calls.ts';
import { Connections } from './connections.ts';
import type { Database } from './index.ts';
import { onProcessEnd } from './process-end.ts';
import type { RemoteServer } from './remote/client-library.ts';
import type { Settings } from './settings.ts';

/** How many connections in a row may be lost between becoming ready and their first reply. */
const failuresMax = 10;

export function isServerUrl(text: unknown): boolean {
  return /^(?:redis|valkey)s?:\/\//i.test(String(text));
}

export class RemoteDatabase extends Caller implements Database {
  readonly isOwner = false;
  readonly port = undefined;
  readonly settings: Settings;
  protected readonly connections = new Connections((failures) => this.#connect(failures), '');
  readonly #url: string;
  readonly #hold = setInterval(() => {}, delayMsMax);
  readonly #closing = new AbortController();
  readonly #offProcessEnd: () => void;
  /** Set by `start`. */
  #server!: RemoteServer;

  constructor(url: string, settings: Settings) {
    super();
    this.settings = settings;
    this.#url = url.replace(/^valkey/i, 'redis');
    this.#offProcessEnd = onProcessEnd({
      needsSignals: false,
      beforeExit() {},
      exit: () => this.connections.flush(),
    });
  }

  get directory(): never {
    throw needsDirectory('db.directory');
  }

  get url(): string {
    return this.#url;
  }

  get ioredis(): Database['ioredis'] {
    const { mode, options } = this.#server;
    if (mode === 'cluster') throw needsOtherClient('db.ioredis', 'a cluster', 'new Cluster()');
    const { sentinels, tls } = options;
    // Clients modify their options.
    const copies = {
      ...(tls && { tls: { ...tls } }),
      ...(sentinels && { sentinels: [...sentinels] }),
    };
    return { path: '', ...options, ...copies } as Database['ioredis'];
  }

  get nodeRedis(): Database['nodeRedis'] {
    const { mode, options } = this.#server;
    if (mode === 'cluster') throw needsOtherClient('db.nodeRedis', 'a cluster', 'createCluster()');
    if (mode === 'sentinel')
      throw needsOtherClient('db.nodeRedis', 'a Sentinel', 'createSentinel()');
    const socket = { ...(options.tls as object), tls: true as const };
    return { url: this.#url, ...(options.tls && { socket }) };
  }

  async copy(): Promise<void> {
    throw needsDirectory('db.copy()');
  }

  /** See (1). */
  async start(): Promise<void> {
    const { keepsProcess, timeoutMs, tls } = this.settings;
    try {
      const library = await import('./remote/client-library.ts');
      this.#server = new library.RemoteServer(this.#url, tls as never, timeoutMs);
      await this.#check();
    } catch (error) {
      this.#stop(error as Error);
      throw error;
    }
    if (!keepsProcess) this.#hold.unref();
  }

  async #check(): Promise<void> {
    const { db, host, port } = this.#server.options;
    if (db !== 0) this.connections.shared.beginWith([['SELECT', db]]);
    try {
      await this.#server.identify();
      if (db !== 0 && this.#server.mode === 'cluster')
        throw new Error('a cluster can be opened only with database 0');
      await this.connections.shared.check();
    } catch (error) {
      // The library's error has the command that failed, which may be AUTH.
      throw new Error(`The server at ${host}:${port} cannot be used: ${(error as Error).message}`);
    }
  }

  async close(): Promise<void> {
    this.isClosing = true;
    await this.connections.drain();
    this.#stop(new Error('The database is closed'));
  }

  #stop(why: Error): void {
    this.isClosing = true;
    this.connections.close(why);
    this.#closing.abort();
    this.#offProcessEnd();
    clearInterval(this.#hold);
  }

  async #connect(failures: number): Promise<Stream> {
    if (failures > failuresMax) throw new Error('The server closes each connection');
    return this.#server.connect(this.#closing.signal);
  }
}

export function needsDirectory(what: string): TypeError {
  return new TypeError(
    `${what} needs a database in a directory, but open() was given a server's URL`,
  );
}

function needsOtherClient(what: string, server: string, advice: string): TypeError {
  return new TypeError(`${what} cannot describe ${server}. Use the library's ${advice}`);
}
