/**
 * What `open` returns for the URL of a server. It has the methods of an embedded database, so that
 * an application moves to a server by changing one string.
 *
 * (1) `open` rejects at once if the server cannot be used. Later calls wait for it to come back.
 * (2) No message contains the URL, which may have a password.
 */
import { once } from 'node:events';
import { isIP, type Socket } from 'node:net';
import { delayMsMax } from '../../common/platform/clock.ts';
import { ownClient } from '../../host/in-process/client-options.ts';
import {
  clearInterval,
  clearTimeout,
  monotonicMs,
  setInterval,
  setTimeout,
} from '../../platforms/node/timers.ts';
import { Caller } from './caller.ts';
import { Connections } from './connections.ts';
import type { Database } from './index.ts';
import { onProcessEnd } from './process-end.ts';
import { pause } from './roles.ts';
import type { Settings } from './settings.ts';

interface Endpoint {
  readonly host: string;
  readonly port: number;
  readonly isTls: boolean;
  readonly username: string;
  readonly password: string;
  readonly db: number;
}

const retryMs = 100;
const attemptMsMax = 10_000;
const keepAliveMs = 30_000;

export function isServerUrl(text: unknown): boolean {
  return /^(?:redis|valkey)s?:\/\//i.test(String(text));
}

export class RemoteDatabase extends Caller implements Database {
  readonly isOwner = false;
  protected readonly connections: Connections;
  readonly #url: string;
  readonly #endpoint: Endpoint;
  readonly #timeoutMs: number;
  readonly #hold: NodeJS.Timeout;
  readonly #closing = new AbortController();
  readonly #offProcessEnd: () => void;
  #isOpen = false;

  constructor(url: string, { keepsProcess, timeoutMs }: Settings) {
    super();
    this.#endpoint = endpointOf(url);
    this.#url = url.replace(/^valkey/i, 'redis');
    this.#timeoutMs = timeoutMs;
    const { db, password, username } = this.#endpoint;
    this.connections = new Connections((failures) => this.#connect(failures), '');
    this.connections.shared.beginWith([
      ...(username + password === '' ? [] : [['AUTH', ...(username ? [username] : []), password]]),
      ...(db === 0 ? [] : [['SELECT', db]]),
    ]);
    this.#hold = setInterval(() => {}, delayMsMax);
    if (!keepsProcess) this.#hold.unref();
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
    const { db, host, isTls, password, port, username } = this.#endpoint;
    return {
      ...{ path: '', host, port, db },
      ...(username !== '' && { username }),
      ...(password !== '' && { password }),
      ...(isTls && { tls: serverNameOf(host) }),
    };
  }

  get nodeRedis(): Database['nodeRedis'] {
    const { host, isTls } = this.#endpoint;
    const socket = { tls: true as const, ...serverNameOf(host) };
    return { url: this.#url, ...(isTls && { socket }) };
  }

  async copy(): Promise<void> {
    throw needsDirectory('db.copy()');
  }

  /** See (1). */
  async start(): Promise<void> {
    const timeout = new Error(`it has not replied for ${this.#timeoutMs} ms`);
    const timer = setTimeout(() => this.#stop(timeout), this.#timeoutMs);
    try {
      await this.connections.shared.check();
      this.#isOpen = true;
    } catch (cause) {
      this.#stop(cause as Error);
      const { host, port } = this.#endpoint;
      // A name with several addresses fails with an error that has only a code.
      const why = (cause as Error).message || (cause as NodeJS.ErrnoException).code;
      throw new Error(`The server at ${host}:${port} cannot be used: ${why}`, { cause });
    } finally {
      clearTimeout(timer);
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

  async #connect(failures: number): Promise<Socket> {
    const { signal } = this.#closing;
    const deadlineMs = monotonicMs() + (this.#isOpen ? this.#timeoutMs : 0) - failures * retryMs;
    if (failures > 0 && monotonicMs() >= deadlineMs)
      throw new Error('The server closes each connection');
    for (let isFirst = failures === 0; ; isFirst = false) {
      if (!isFirst) await pause(retryMs, signal);
      signal.throwIfAborted();
      try {
        return await this.#attempt();
      } catch (error) {
        if (monotonicMs() >= deadlineMs) throw error;
      }
    }
  }

  async #attempt(): Promise<Socket> {
    const { host, isTls, port } = this.#endpoint;
    const options = { host, port, [ownClient]: true };
    const socket = isTls
      ? process.getBuiltinModule('node:tls').connect({ ...options, ...serverNameOf(host) })
      : process.getBuiltinModule('node:net').connect(options);
    socket.setNoDelay().setKeepAlive(true, keepAliveMs).unref();
    const giveUp = (): void => void socket.destroy(new Error('The connection timed out'));
    const timer = setTimeout(giveUp, Math.min(this.#timeoutMs, attemptMsMax)).unref();
    await once(socket, isTls ? 'secureConnect' : 'connect').finally(() => clearTimeout(timer));
    return socket;
  }
}

export function needsDirectory(what: string): TypeError {
  return new TypeError(
    `${what} needs a database in a directory, but open() was given a server's URL`,
  );
}

function serverNameOf(host: string): { servername?: string } {
  return isIP(host) === 0 ? { servername: host } : {};
}

/** See (2). */
function endpointOf(text: string): Endpoint {
  try {
    const { hostname, password, pathname, port, protocol, searchParams, username } = new URL(text);
    // Hosting services add `family` for ioredis. Node tries both families anyway.
    const isPlain = [...searchParams.keys()].every((name) => name === 'family');
    if (isPlain && /^(?:\/\d*)?$/.test(pathname)) {
      return {
        host: hostname.replace(/^\[|\]$/g, '') || 'localhost',
        port: Number(port || 6379),
        isTls: /^(?:rediss|valkeys):$/.test(protocol),
        username: decodeURIComponent(username),
        password: decodeURIComponent(password),
        db: Number(pathname.slice(1)),
      };
    }
  } catch {
    // The error of `URL` contains its input.
  }
  throw new TypeError(
    'open expects a URL of the form redis[s]://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], with ' +
      'special characters percent-encoded',
  );
}
