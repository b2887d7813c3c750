/**
 * An open database. It keeps this process in one of two roles (`roles.ts`) until it is closed, and
 * reports what happens as events.
 *
 *   open ──▶ owner or follower ──▶ the server stops ──▶ owner or follower ──▶ … ──▶ close
 *
 * (1) A failure during `start` rejects it. A later failure is reported and retried with backoff.
 * (2) A database whose data has been deleted closes for good. It neither starts again empty, nor
 *     joins another database that has the same path.
 * (3) Once other processes have had sessions on its server, the owner also hands over before a
 *     signal ends it. A single process leaves signals alone, because a listener has to wait for the
 *     event loop. The listener stays, because removing it would discard a pending signal.
 */

import { once } from 'node:events';
import { existsSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { routePath } from '../../host/in-process/client-options.ts';
import { lacksAlias, socketAddress } from '../../host/local-socket.ts';
import { attemptVoid } from '../../platforms/node/failures.ts';
import { held } from '../../platforms/node/held.ts';
import {
  clearInterval,
  monotonicMs,
  setImmediate,
  setInterval,
} from '../../platforms/node/timers.ts';
import { Caller } from './caller.ts';
import type { Stream } from './calls.ts';
import { Connections } from './connections.ts';
import { copyData, layoutOf, makeCopy } from './copy.ts';
import { DataDirectory, ignoreInGit, makePrivate, pathOf } from './data-directory.ts';
import type { Database } from './index.ts';
import { type FromServer, farewell } from './messages.ts';
import { LatestModules } from './modules.ts';
import { changedFilesWarning, Demand } from './owner-options.ts';
import { pause } from './pause.ts';
import { onProcessEnd } from './process-end.ts';
import { type Role, takeRole } from './roles.ts';
import { hasHandover } from './sessions/handover-file.ts';
import type { Settings } from './settings.ts';
import { snapshotOf } from './snapshot.ts';
import { Streams } from './streams.ts';
import { TcpPort } from './tcp-port.ts';
import { urlOf } from './url.ts';

const backoffMsMin = 50;
const backoffMsMax = 5000;
/** A server that ran for this long is restarted without the backoff of earlier failures. */
const stableMs = 10_000;
/** How often the socket's alias is renewed, and checked; see `linkAlias`. */
const renewalMs = 3_600_000;
const aliasCheckMs = 1000;
const reconnectMs = 5;

export class OpenDatabase extends Caller implements Database {
  readonly directory: string;
  readonly #directory: DataDirectory;
  readonly #settings: Settings;
  readonly #modules: LatestModules;
  readonly #warnings = new Set<string>();
  readonly #forget: () => void;
  readonly #address: string;
  readonly #closing = new AbortController();
  readonly #renewal: NodeJS.Timeout;
  readonly #demand: Demand;
  readonly #port: TcpPort;
  protected readonly connections: Connections;
  readonly #streams: Streams;
  readonly #endRoute: () => void;
  readonly #offProcessEnd: () => void;
  #offSignals: (() => void) | undefined;
  #role: Role | undefined;
  #endRoleNow: (() => string | undefined) | undefined;
  /** Log lines from before the caller could add a listener. */
  #earlyLines: string[] | undefined = [];
  /** Resolves when the last role has ended, with the error that ended it, if any. */
  #finished: Promise<Error | undefined> = Promise.resolve(undefined);
  /** The AOF directory, once it is known to exist. */
  #aofDirectory: string | undefined;
  #renewedMs = monotonicMs();

  /** `forget` is called when the database has closed or failed to open. */
  constructor(directory: string, settings: Settings, forget: () => void) {
    super();
    makePrivate(directory);
    ignoreInGit(directory);
    this.directory = directory;
    this.#settings = settings;
    this.#modules = new LatestModules(settings.modules);
    this.#forget = forget;
    this.#address = socketAddress(directory);
    this.#directory = new DataDirectory(directory, settings);
    this.#demand = new Demand(settings.policy);
    this.#port = new TcpPort(directory, settings);
    this.connections = new Connections((failures) => this.#connect(failures), settings.password);
    this.#streams = new Streams({
      directory,
      address: this.#address,
      process: this.#demand.name,
      timeoutMs: settings.timeoutMs,
      owner: () => {
        if (this.#closing.signal.aborted || this.#directory.isReplaced) return 'closed';
        return this.#role === undefined ? 'none' : (this.#role.server ?? 'other');
      },
    });
    this.#endRoute = routePath(this.#address, {
      open: (start) => this.openStream(start),
      watch: this.#streams.unsent.watch,
    });
    this.#renewal = setInterval(() => this.#keepAlias(), aliasCheckMs);
    if (!settings.keepsProcess) this.#renewal.unref();
    this.#offProcessEnd = onProcessEnd({
      needsSignals: settings.backupTo !== '',
      beforeExit: () => this.#role?.server?.beforeExit?.(),
      exit: () => this.#exit(),
    });
  }

  get url(): string {
    return urlOf(this.#address, this.#settings.password);
  }

  get port(): number | undefined {
    return this.#port.number;
  }

  // Clients modify their options, so each call returns a new object.

  get ioredis(): Database['ioredis'] {
    return { path: this.#address, ...this.#login };
  }

  get nodeRedis(): Database['nodeRedis'] {
    return { socket: { path: this.#address, tls: false }, ...this.#login };
  }

  get #login(): { password?: string } {
    const { password } = this.#settings;
    return password === '' ? {} : { password };
  }

  get isOwner(): boolean {
    return this.#role?.server !== undefined;
  }

  /** See (2). */
  get isDeleted(): boolean {
    const aof = this.#aofDirectory;
    return this.#directory.isReplaced || (aof !== undefined && !existsSync(aof));
  }

  /** Connects a client. Returns undefined if an ordinary socket leads to this process's server. */
  openStream(start?: Promise<unknown>): Stream | undefined {
    const server = this.#role?.server;
    return server === undefined ? this.#streams.carried() : server.connect?.(start);
  }

  async copy(destination: string | URL): Promise<void> {
    const { directory } = this;
    const { isMemory, password } = this.#settings;
    await makeCopy(pathOf(destination, 'copy'), async (copy) => {
      await this.connections.settled();
      const layout = await this.connections.borrow(layoutOf);
      const snapshot = () => snapshotOf(this.#address, password);
      await copyData({ ...layout, directory, isMemory, snapshot }, copy);
      if (this.isDeleted) throw this.#deletion;
    });
  }

  async start(): Promise<void> {
    const role = this.#takeRole();
    this.#finished = role.then(
      () => this.#keepRole(),
      () => undefined,
    );
    this.#finished = this.#finished.finally(() => this.#release());
    try {
      const { shortfall } = await role;
      if (shortfall !== undefined) throw shortfall;
    } catch (error) {
      this.#stop(error as Error);
      await this.#finished;
      throw error;
    }
    const aof = join(this.directory, this.#settings.aofDirectory);
    if (existsSync(aof)) this.#aofDirectory = aof;
    await this.#connectEarly();
    setImmediate(() => {
      const lines = this.#earlyLines ?? [];
      this.#earlyLines = undefined;
      for (const line of lines) this.emit('log', line);
    });
  }

  /**
   * Called by each further `open` with its modules, which a development server may have reloaded.
   */
  updateModules(copies: Settings['modules']): void {
    const stale = changedFilesWarning(this.directory, this.#settings);
    if (stale !== undefined) this.#warnOnce(stale);
    if (!this.#modules.take(copies)) return;
    this.#role?.server?.replaceHandlers?.(this.#modules.current);
    if (this.#role !== undefined && !this.isOwner) {
      this.#warnOnce(
        `Another process owns ${this.directory}, and runs its own copy of the modules. If you ` +
          'have edited one, restart that process',
      );
    }
  }

  #warnOnce(text: string): void {
    if (!this.#warnings.has(text)) process.emitWarning(text, 'StarlingWarning');
    this.#warnings.add(text);
  }

  async close(): Promise<void> {
    this.isClosing = true;
    await this.connections.drain();
    this.#stop(new Error('The database is closed'));
    const error = await held(this.#finished);
    if (error !== undefined) throw error;
  }

  /** Closes a database whose data has been deleted. */
  async abandon(): Promise<void> {
    this.#stop(this.#deletion);
    await held(this.#finished);
  }

  get #deletion(): Error {
    return new Error(`The database in ${this.directory} was deleted or moved, and is closed`);
  }

  /** Waits for a close that has begun. Its timers may have ended with a test file's environment. */
  async closed(timeoutMs: number): Promise<void> {
    const done = new AbortController();
    await held(Promise.race([this.#finished, pause(timeoutMs, done.signal)]));
    done.abort();
    this.#forget();
  }

  /** Later calls reject with `why`. */
  #stop(why: Error): void {
    this.isClosing = true;
    this.connections.close(why);
    this.#closing.abort();
    clearInterval(this.#renewal);
  }

  #release(): void {
    this.#forget();
    this.#offProcessEnd();
    this.#offSignals?.();
    this.#endRoute();
    this.#demand.release();
    this.#directory.close();
  }

  /** Events and warnings are no longer delivered, so a failure goes to standard error. */
  #exit(): void {
    this.connections.flush(() => this.#role && this.#newStream());
    this.#streams.flush();
    // A server on this thread could not read in the meantime.
    const isSent = this.#role?.server?.connect !== undefined || this.#streams.unsent.sendNow();
    const why = this.#endRoleNow?.() ?? (isSent ? undefined : 'it did not read the last commands');
    if (why !== undefined && !this.isDeleted) {
      attemptVoid(() => writeSync(2, `The database in ${this.directory} failed: ${why}\n`));
    }
    this.#release();
  }

  /** See (3). A signal calls the `exit` of every listener, so this one needs none. */
  #handleSignals(): void {
    if (this.#closing.signal.aborted) return;
    this.#offSignals ??= onProcessEnd({ needsSignals: true, beforeExit() {}, exit() {} });
  }

  #keepAlias(): void {
    if (monotonicMs() - this.#renewedMs < renewalMs && !lacksAlias(this.#address)) return;
    this.#renewedMs = monotonicMs();
    attemptVoid(() => socketAddress(this.directory));
  }

  /** A call just before `process.exit` has no time to connect. */
  async #connectEarly(): Promise<void> {
    if (!this.#settings.isTool) await this.connections.shared.connect();
  }

  /** Waits for a takeover, during which no server listens. */
  async #connect(failures: number): Promise<Stream> {
    const { signal } = this.#closing;
    const deadlineMs = monotonicMs() + this.#settings.timeoutMs - failures * reconnectMs;
    if (failures > 0) await pause(reconnectMs);
    for (; !signal.aborted && monotonicMs() < deadlineMs; await pause(reconnectMs)) {
      if (this.#directory.isReplaced) throw this.#deletion;
      if (this.#role === undefined) continue;
      const stream = this.#newStream();
      if (!this.isOwner) return stream;
      if (await once(stream, 'connect').then(Boolean, () => false)) return stream;
    }
    throw new Error(`No server for ${this.directory} accepts connections`);
  }

  #newStream(): Stream {
    const server = this.#role?.server;
    if (server === undefined) return Object.assign(this.#streams.carried(), { farewell });
    return server.connect?.() ?? this.#streams.socket();
  }

  async #takeRole(): Promise<Role> {
    makePrivate(this.directory);
    this.#keepAlias();
    await this.#demand.take(this.directory);
    this.#role = await takeRole({
      directory: this.#directory,
      address: this.#address,
      settings: this.#settings,
      demand: this.#demand,
      port: this.#port,
      closing: this.#closing.signal,
      receive: (message) => this.#receive(message),
      onExit: (end) => {
        this.#endRoleNow = end;
        if (end !== undefined && hasHandover(this.directory)) this.#handleSignals();
      },
    });
    this.#role.server?.replaceHandlers?.(this.#modules.current);
    return this.#role;
  }

  #receive(message: FromServer): void {
    if (message.is === 'warning') process.emitWarning(message.text, 'StarlingWarning');
    else if (message.is === 'shared') this.#handleSignals();
    else if (message.is === 'problem') {
      this.#report(new Error(`The database in ${this.directory} failed: ${message.why}`));
    } else if (message.is === 'log') {
      if (this.#earlyLines === undefined) this.emit('log', message.line);
      else this.#earlyLines.push(message.line);
    }
  }

  async #keepRole(): Promise<Error | undefined> {
    const { signal } = this.#closing;
    let backoffMs = backoffMsMin;
    while (true) {
      const beganMs = monotonicMs();
      const error = await this.#serve();
      if (this.isDeleted) {
        if (!signal.aborted) this.#report(this.#deletion);
        this.#stop(this.#deletion);
        return undefined;
      }
      // A tool's server stops when an application wants to be the owner.
      if (this.#settings.isTool) this.#stop(new Error('The database is closed'));
      if (signal.aborted) return error;
      if (monotonicMs() - beganMs >= stableMs) backoffMs = backoffMsMin;
      if (error !== undefined) {
        this.#report(error);
        await pause(backoffMs, signal);
        backoffMs = Math.min(2 * backoffMs, backoffMsMax);
      } else if (monotonicMs() - beganMs < backoffMsMin) {
        // The server closes connections at once, for example because of `maxclients`.
        await pause(backoffMsMin, signal);
      }
    }
  }

  /** Takes a role unless the process has one, and waits for its end. */
  async #serve(): Promise<Error | undefined> {
    const { signal } = this.#closing;
    let role = this.#role;
    try {
      if (role === undefined) {
        if (signal.aborted || this.isDeleted) return undefined;
        role = await this.#takeRole();
        void this.#connectEarly();
        // A listener that throws must not interrupt `#keepRole`.
        if (this.isOwner) setImmediate(() => this.emit('owner'));
        if (role.shortfall !== undefined) this.#report(role.shortfall);
      }
    } catch (error) {
      return signal.aborted ? undefined : (error as Error);
    }
    const error = await role.ended;
    this.#role = undefined;
    return error;
  }

  #report(error: Error): void {
    setImmediate(() => {
      if (this.listenerCount('error') > 0) this.emit('error', error);
      else process.emitWarning(error.message, 'StarlingWarning');
    });
  }
}
