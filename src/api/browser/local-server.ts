/**
 * A server that runs in a page or a worker, from its start to its end.
 *
 * (1) An RDB file is put on the server's disk and loaded by the usual start-up, so the server
 *     accepts the same files as on Node.js. The disk is memory, so each file is deleted after use.
 * (2) SHUTDOWN and a failed assertion end only this server, and are reported to `onEnd`.
 * (3) If the loader of an RDB file leaves commands unread, the file is loaded again as an AOF.
 * (4) The files of a multi-part AOF stay apart, so the loader checks and names each of them.
 */

import { assert } from '../../common/base/assert.ts';
import { byteText, unicodeText } from '../../common/base/byte-text.ts';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { isAllocationFailure } from '../../common/base/system-memory.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Platform } from '../../common/platform/platform.ts';
import { useFallbackLoader } from '../../database/lua/code-loader.ts';
import { LuaError } from '../../database/lua/error.ts';
import {
  emptyManifest,
  formatManifest,
  type LogFile,
} from '../../database/persistence/aof/manifest.ts';
import { type AofPart, aofHeadBytes, beginsAof } from '../../host/data-file.ts';
import { type Begin, launch } from '../../host/launch.ts';
import { directiveArgument, hostedDirectives } from '../../host/options/directives.ts';
import type { Machine } from '../../platforms/sim/machine.ts';
import { OwnRequests } from '../../server/own-requests.ts';
import type { Server } from '../../server/server.ts';
import { start } from '../../server/startup.ts';
import { EventLoop } from './event-loop.ts';
import type { BrowserOptions } from './index.ts';
import { browserMachine, browserPlatform } from './platform.ts';
import { yieldToBrowser } from './tasks.ts';

type Format = 'rdb' | 'aof';
type Source = Uint8Array | Blob;

export interface LocalOptions extends BrowserOptions {
  /** The files of a multi-part AOF, in order. They are loaded instead of `rdb`. */
  readonly aofParts?: readonly AofPart[] | undefined;
  /** The time at which the wall clock stands still. */
  readonly clockMs?: number;
  /** Returns the time at which it stands once an AOF is loaded, before anything can expire. */
  readonly clockMsAfterAof?: (server: Server) => number;
}

const aofDirectory = '/appendonlydir';
const paths = { rdb: '/dump.rdb', aof: '/appendonly.aof' };
/** Browsers refuse to allocate a buffer of about 2 GiB. */
const rdbBytesMax = 2000 * 1024 * 1024;
const pieceBytes = 4 * 1024 * 1024;
const progressEveryMs = 50;

const defaults = {
  ...hostedDirectives,
  'warm-up': false,
  // A page cannot draw during a slice of the load.
  'loading-process-events-interval-bytes': 256 * 1024,
};
/** These would need a durable disk or another server. */
const unsupported =
  /^(?:appendonly|dir|dbfilename|include|loadmodule|replicaof|slaveof|cluster-enabled|raft-members|backup-to|restore-from|(?:tls-|http-)?port)$/i;

const policyText =
  "the Content Security Policy forbids compiled code; Lua needs 'unsafe-eval' in script-src";

export class LocalServer {
  readonly address = { host: '127.0.0.1', port: 6379 };
  readonly platform: Platform;
  onEnd: (why: Error) => void = () => {};
  /** How the file was loaded, and how many bytes at its end were left out. */
  readonly file: { format: Format; unreadBytes: number };
  readonly #options: LocalOptions;
  readonly #loop: EventLoop;
  readonly #machine: Machine;
  #server: Server | undefined;
  #ended: Error | undefined;

  private constructor(options: LocalOptions, format: Format) {
    this.#options = options;
    this.file = { format, unreadBytes: 0 };
    this.#loop = new EventLoop((error) => this.#failed(error), options.clockMs);
    this.#machine = browserMachine(this.#loop);
    const listener = {
      logged: (line: string) =>
        options.log && queueMicrotask(() => options.log?.(unicodeText(line))),
      // The reply to an earlier command of the same pipeline is still on its way.
      exited: () => this.#loop.soon(() => this.end(new Error('The database was shut down'))),
    };
    this.platform = browserPlatform(this.#machine, this.#loop, listener);
  }

  static async start(options: LocalOptions): Promise<LocalServer> {
    const args = argumentsOf(options);
    useFallbackLoader(() => {
      throw new LuaError(policyText, 0);
    });
    const { aofParts, rdb } = options;
    const aofArgs = [...args, directiveArgument('appendonly', true)];
    if (aofParts !== undefined)
      return new LocalServer(options, 'aof').#loadParts(aofParts, aofArgs);
    const source = rdb instanceof ArrayBuffer ? new Uint8Array(rdb) : rdb;
    if (source === undefined) {
      const local = new LocalServer(options, 'rdb');
      await local.#launch(args);
      return local;
    }
    if (!(await hasCommandAt(source, 0))) {
      const local = await new LocalServer(options, 'rdb').#load(source, args);
      // See (3).
      if (!(await hasCommandAt(source, sizeOf(source) - local.file.unreadBytes))) return local;
      local.end(new Error('The file is an AOF'));
    }
    return new LocalServer(options, 'aof').#load(source, aofArgs);
  }

  /** Throws once the server has ended. */
  get server(): Server {
    if (this.#ended !== undefined) throw this.#ended;
    return this.#server as Server;
  }

  get isEnded(): boolean {
    return this.#ended !== undefined;
  }

  get password(): string {
    return unicodeText(this.server.config.text('requirepass'));
  }

  async dump(): Promise<Uint8Array> {
    while (this.server.engine.gates.busy !== undefined) await yieldToBrowser();
    const { server } = this;
    let failed: Failure | undefined;
    server.event(() => {
      failed = server.saving.save();
    });
    if (failed !== undefined) throw new Error(`dump failed: ${failed.message}`);
    const { disk } = this.#machine;
    const path = disk.resolve(this.platform.host.currentDirectory(), server.directory.rdbPath);
    const bytes = disk.contentOf(path);
    assert(bytes !== undefined, 'browser: a successful save leaves a file');
    this.#delete(path);
    return bytes;
  }

  end(why: Error): void {
    if (this.#ended !== undefined) return;
    this.#ended = why;
    this.#loop.stop();
    this.#machine.stop();
    this.#server = undefined;
    this.onEnd(why);
  }

  async #load(source: Source, args: readonly string[]): Promise<this> {
    const { file } = this;
    await this.#write(source, paths[file.format]);
    await this.#launch(args);
    const loadedBytes =
      file.format === 'aof' ? this.#dropAof([paths.aof.slice(1)]) : this.server.loading.loadedBytes;
    // The position in a file that is compressed as a whole counts the decompressed bytes.
    const isCompressed =
      file.format === 'rdb' && !/^(?:REDIS|VALKEY)/.test(await textAt(source, 0));
    file.unreadBytes = isCompressed ? 0 : sizeOf(source) - loadedBytes;
    this.#delete(paths.rdb);
    return this;
  }

  async #loadParts(parts: readonly AofPart[], args: readonly string[]): Promise<this> {
    const listed = parts.map(
      ({ file, isBase }, i): LogFile => ({
        name: byteText(file.name),
        sequence: i + 1,
        role: isBase ? 'b' : 'i',
      }),
    );
    // The server appends only to this file, so the sizes of the others show what it has cut off.
    const own: LogFile = { name: 'starling-browser.aof', sequence: parts.length + 1, role: 'i' };
    const manifest = formatManifest({
      ...emptyManifest,
      base: listed.find(({ role }) => role === 'b'),
      increments: [...listed.filter(({ role }) => role === 'i'), own],
    });
    this.#machine.disk.mkdir(aofDirectory);
    await this.#write(latin1Bytes(manifest), `${aofDirectory}${paths.aof}.manifest`);
    for (const [i, { name }] of [...listed, own].entries()) {
      await this.#write(parts[i]?.file ?? new Uint8Array(0), `${aofDirectory}/${name}`);
    }
    await this.#launch(args);
    const totalBytes = parts.reduce((sum, { file }) => sum + file.size, 0);
    this.file.unreadBytes = totalBytes - this.#dropAof(listed.map(({ name }) => name));
    return this;
  }

  /** Returns the size of the loaded files, from which the loader has cut an incomplete end. */
  #dropAof(loaded: readonly string[]): number {
    const { server } = this;
    const { disk } = this.#machine;
    server.event(() => new OwnRequests(server).run('CONFIG', 'SET', 'appendonly', 'no'));
    let sizeBytes = 0;
    for (const name of loaded) {
      const stat = disk.stat(`${aofDirectory}/${name}`);
      assert(!(stat instanceof Failure), 'browser: a loaded AOF is in its directory');
      sizeBytes += stat.sizeBytes;
    }
    const names = disk.readDirectory(aofDirectory);
    assert(!(names instanceof Failure), 'browser: a loaded AOF has a directory');
    for (const name of names) this.#delete(`${aofDirectory}/${name}`);
    return sizeBytes;
  }

  async #write(source: Source, path: string): Promise<void> {
    const size = sizeOf(source);
    const file = this.#machine.disk.open(path, 'write');
    assert(!(file instanceof Failure), 'browser: a new disk accepts a file');
    try {
      if (size > rdbBytesMax) throw new RangeError();
      // This allocates the file's memory once, instead of doubling it as the file grows.
      file.truncate(size);
      file.truncate(0);
    } catch {
      throw new Error(`The RDB file is too large for this browser: ${size} bytes`);
    }
    for (let at = 0; at < size; at += pieceBytes) {
      const piece = await bytesOf(source, at, at + pieceBytes);
      file.write(at, piece, 0, piece.length);
      // The disk keeps a second copy of whatever is not synced.
      file.synced(file.changesMade);
    }
  }

  #launch(args: readonly string[]): Promise<void> {
    const { aofParts, clockMs, clockMsAfterAof, modules, onProgress, rdb } = this.#options;
    const hasData = Boolean(aofParts ?? rdb);
    const report = (server: Server): void => {
      if (this.#server !== undefined || !hasData) return;
      const { loadedBytes, totalBytes } = server.loading;
      const share = totalBytes === 0 ? 0 : loadedBytes / totalBytes;
      // An exception of the application must not end the server.
      queueMicrotask(() => onProgress?.(share));
      this.#loop.after(progressEveryMs, () => report(server));
    };
    return new Promise((resolve, reject) => {
      this.onEnd = reject;
      const options = {
        args,
        modules: modules ?? [],
        beginsEmpty: () => !hasData,
        prepared: (server: Server) => {
          server.engine.time.isStopped = clockMs !== undefined;
          report(server);
        },
      };
      const events = {
        failed: (reason: string) => {
          if (this.#server !== undefined) return;
          reject(new Error(`The database could not be opened: ${reason}`));
        },
        started: (server: Server) => {
          if (clockMsAfterAof && this.file.format === 'aof') {
            this.#loop.fixedMs = clockMsAfterAof(server);
          }
          this.#server = server;
          if (hasData) queueMicrotask(() => onProgress?.(1));
          resolve();
        },
      };
      const begin: Begin<Server> = (own, started) => start({ ...options, ...own, started });
      this.#loop.soon(() => launch(this.platform, begin, events));
    });
  }

  /** The disk releases a file's memory only when the deletion is durable. */
  #delete(path: string): void {
    const { disk } = this.#machine;
    disk.unlink(path);
    disk.syncDirectory(disk.resolve(path, '..'));
  }

  #failed(cause: unknown): void {
    const why = isAllocationFailure(cause) ? 'the browser has no more memory' : String(cause);
    this.end(new Error(`The database failed: ${why}`, { cause }));
  }
}

function sizeOf(source: Source): number {
  return source instanceof Blob ? source.size : source.length;
}

async function bytesOf(source: Source, start: number, end: number): Promise<Uint8Array> {
  if (!(source instanceof Blob)) return source.subarray(start, end);
  return new Uint8Array(await source.slice(start, end).arrayBuffer());
}

async function textAt(source: Source, at: number): Promise<string> {
  return String.fromCharCode(...(await bytesOf(source, at, at + 256)));
}

async function hasCommandAt(source: Source, at: number): Promise<boolean> {
  return beginsAof(await bytesOf(source, at, at + aofHeadBytes));
}

function argumentsOf({ directives }: BrowserOptions): string[] {
  const given = Object.entries(directives ?? {});
  const refused = given.find(([name]) => unsupported.test(name))?.[0];
  if (refused !== undefined) {
    const advice = /^loadmodule$/i.test(refused) ? '. Use the modules option' : '';
    throw new TypeError(`directives: ${refused} is not supported in a browser${advice}`);
  }
  const all = [...Object.entries(defaults), ...given];
  return all.map(([name, value]) => directiveArgument(name, value));
}
