/**
 * The server of an embedded database: the same server as `starling-server`, on a platform without
 * effects on the process (`platform.ts`). This directory is bundled separately, and runs either on
 * its own thread or on the application's.
 *
 * (1) The socket opens only after the data is loaded. Clients that reconnect after a takeover keep
 *     retrying until then, and never receive a LOADING error.
 */

import { parentPort, workerData } from 'node:worker_threads';
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connection, Network } from '../../../common/platform/network.ts';
import type { RunQueue } from '../../../host/in-process/run-queue.ts';
import { launch } from '../../../host/launch.ts';
import { directiveArgument } from '../../../host/options/directives.ts';
import { isInPlace } from '../../../platforms/node/locks/lock-directory.ts';
import type { Server } from '../../../server/server.ts';
import { start } from '../../../server/startup.ts';
import {
  carriedPath,
  type FromServer,
  type ServerStart,
  type ThreadStart,
  writeEnding,
} from '../messages.ts';
import { closeServer, compactIfOverdue, finishBackup, syncNow } from './closing.ts';
import { DataFiles } from './data-files.ts';
import { sayFarewell } from './farewell.ts';
import { Handover } from './handover.ts';
import { EmbeddedPlatform } from './platform.ts';
import { offerConsole } from './private-console.ts';
import { releaseMemory } from './release-memory.ts';

/** Lines beyond this number are dropped while the application's thread is blocked. */
const unreadLinesMax = 10_000;
/** How far the record of a killed run can lag behind its files. */
const recordMs = 3000;

export interface ServerEvents {
  post(message: FromServer): void;
  /** Called once, when the server no longer touches its files. */
  exited(why: string | undefined): void;
}

export class EmbeddedServer {
  /** Set by `closeNow` if the backup needs another run; see `ServerStart.completes`. */
  unfinishedBackup: readonly string[] | undefined;
  readonly #start: ServerStart;
  readonly #events: ServerEvents;
  readonly #platform: EmbeddedPlatform;
  #server: Server | undefined;
  #files: DataFiles | undefined;
  #handover: Handover | undefined;
  #isReady = false;
  #failure: string | undefined;
  /** The number of changes that the backup had when `beforeExit` last finished it. */
  #backedUp = -1;

  /** With `queue`, the server shares the thread of the application. */
  constructor(given: ServerStart, events: ServerEvents, queue?: RunQueue) {
    const { address, args, directory, modules } = given;
    this.#start = given;
    this.#events = events;
    this.#platform = new EmbeddedPlatform({
      queue,
      log: (line) => events.post({ is: 'log', line: unicodeText(line) }),
      crashed: (report) => {
        this.#failure ??= byteText(report);
      },
      exit: (code) => this.#exit(code),
    });
    if (!this.#hasDirectory()) return;
    const own = [directiveArgument('dir', directory), directiveArgument('unixsocket', address)];
    const prepared = (server: Server): void => this.#prepare(server);
    launch<Server>(
      this.#platform.platform,
      (options, started) =>
        start({ ...options, args: [...own, ...args], modules, prepared, started }),
      {
        started: (server) => this.#listen(server),
        failed: (reason) => {
          this.#failure ??= byteText(reason);
        },
      },
    );
    // The server has entered the directory, and from now on notices a replacement itself.
    this.#hasDirectory();
  }

  monotonicUs(): number {
    return this.#platform.platform.clock.monotonicUs();
  }

  /** When the latest command or event ran. It saves reading the clock, which is slow. */
  get latestUs(): number {
    return this.#server?.engine.stopwatch.lastUs ?? 0;
  }

  /** Fails and returns false if the directory has been replaced. */
  #hasDirectory(): boolean {
    const isOurs = isInPlace(this.#start.directory, this.#start.inode);
    if (!isOurs) this.#fail('the directory was deleted or moved');
    return isOurs;
  }

  /** Also serves the in-process transport, until the server stops. */
  listenInProcess(network: Network): void {
    const platform = this.#platform;
    const listen = (path: string, accept: (link: Connection, server: Server) => void): void =>
      network.listen(
        { path, backlog: 0 },
        (link) => {
          if (this.#server === undefined || platform.isOver) link.destroy();
          else accept(link, this.#server);
        },
        (listening) => {
          if (!(listening instanceof Failure)) platform.atExit(() => listening.close());
        },
      );
    listen(this.#start.address, (link, { clients }) =>
      platform.accept(link, () => clients.accept(link)),
    );
    listen(carriedPath, (link) => {
      platform.keep(link);
      this.#handover?.admit(link, (open) => platform.accept(link, open));
    });
  }

  /** `copies` are in the order of the modules that the server was started with. */
  replaceHandlers(copies: ServerStart['modules']): void {
    const objects = this.#server?.engine.registry.modules.filter(({ path }) => path === '') ?? [];
    for (const [i, module] of objects.entries()) module.replaceHandlers(copies[i]);
  }

  /** Loading can be interrupted at any point, as by a crash. */
  close(isExiting: boolean): void {
    const server = this.#server;
    if (server === undefined || !this.#isReady) this.#exit(1);
    else {
      closeServer(server, { isExiting, compacted: () => this.#files?.removeObsolete() }, (why) => {
        this.#failure ??= why;
      });
    }
  }

  /** Ends the server without another turn of the event loop. Returns the failure, if any. */
  closeNow(): string | undefined {
    if (this.#server !== undefined && this.#isReady) {
      this.#platform.runWaitingRequests(this.#server);
      syncNow(this.#server);
      this.#files?.removeObsolete();
      this.#leaveBackup(this.#server);
    }
    const why = this.#exit(0);
    this.#platform.releaseLocks();
    return why;
  }

  #leaveBackup({ aof, backups, engine, saving }: Server): void {
    const { lease } = backups;
    if (lease === undefined || lease.problem !== undefined || lease.phase === 'released') return;
    if (engine.stats.changes === this.#backedUp || !aof.log.isOurs()) return;
    // In the middle of a command, a database without files has no consistent data to leave.
    const isLeft =
      aof.log.state !== 'off' || (engine.running === undefined && saving.save() === undefined);
    if (isLeft) this.unfinishedBackup = [...backups.runTokens];
    else this.#failure ??= 'backup error: the last writes could not be saved for their upload';
  }

  /**
   * Uploads what the backup lacks while the server continues. Returns false if it lacks nothing.
   */
  beforeExit(done: (why: string | undefined) => void): boolean {
    const server = this.#server;
    if (server?.backups.isOn !== true || server.aof.log.loss !== undefined) return false;
    if (server.engine.stats.changes === this.#backedUp) return false;
    this.#backedUp = server.engine.stats.changes;
    finishBackup(server, (why) => done(why && unicodeText(why)));
    return true;
  }

  #prepare(server: Server): void {
    this.#server = server;
    const handover = new Handover(server, this.#start, () => this.#events.post({ is: 'shared' }));
    this.#handover = handover;
    this.#platform.admit = (link) => handover.admit(link);
    server.aof.log.writer.isStrict = true;
    server.aof.log.writer.syncsInBackground = server.platform.host.sharing === 'heap';
    server.backups.isSole = true;
    for (const token of this.#start.completes ?? []) server.backups.runTokens.add(token);
    server.refusals.began = (refusal) => {
      const { loss } = server.aof.log;
      if (loss !== undefined) this.#fail(loss);
      else this.#events.post({ is: 'problem', why: unicodeText(refusal) });
    };
    server.automaticLimit.reached = (why) => this.#events.post({ is: 'problem', why });
    if (!server.config.bool('appendonly')) return;
    server.aof.whyRequired =
      "an embedded database would lose all later writes. To keep no data, use open(':memory:')";
    try {
      this.#files = new DataFiles(server, this.#start, (text) => {
        this.#events.post({ is: 'warning', text });
      });
      this.#files.beforeLoad();
    } catch (error) {
      this.#fail(byteText((error as Error).message));
    }
  }

  #listen(server: Server): void {
    if (this.#start.completes === undefined) compactIfOverdue(server);
    syncNow(server);
    this.#files?.removeObsolete();
    this.#files?.afterLoad();
    this.#files?.record();
    if (!server.aof.log.isOurs()) return;
    if (this.#files !== undefined) this.#keepRecord(server, this.#files);
    if (this.#start.completes !== undefined) {
      this.#isReady = true;
      this.close(true);
      return;
    }
    this.#handover?.restore();
    this.#platform.openSocket((failed) => {
      const stale = failed === undefined ? this.#handover?.commit() : undefined;
      if (failed !== undefined) this.#fail(`Failed opening Unix socket: bind: ${failed.message}`);
      else if (stale !== undefined) this.#fail(`Failed removing the handover: ${stale.message}`);
      else {
        this.#platform.atExit(offerConsole(server, this.#start.consoleAddress));
        this.#isReady = true;
        this.#events.post({ is: 'ready' });
      }
    });
  }

  #keepRecord(server: Server, files: DataFiles): void {
    server.platform.clock.after(recordMs, () => {
      server.event(() => files.record());
      this.#keepRecord(server, files);
    });
  }

  #fail(why: string): void {
    this.#failure ??= why;
    this.#exit(1);
  }

  #exit(code: number): string | undefined {
    if (this.#platform.isOver) return undefined;
    const { aof, backups } = this.#server ?? {};
    const problem = aof?.log.writer.problem?.message ?? aof?.log.writer.unsynced?.message;
    if (problem !== undefined) this.#failure ??= `AOF error: ${problem}`;
    else if (code !== 0) this.#failure ??= 'it was closed while it was loading';
    else if (this.#isReady) this.#files?.record();
    if (code === 0 && problem === undefined && this.#isReady)
      sayFarewell(this.#server as Server, this.#handover as Handover);
    if (backups?.unsent !== undefined) this.#failure ??= `backup error: ${backups.unsent}`;
    const why = this.#failure === undefined ? undefined : unicodeText(this.#failure).trim();
    this.#platform.stop(() => {
      // The command that has stopped the server may still be running.
      queueMicrotask(() => this.#release());
      this.#events.exited(why);
    });
    return why;
  }

  #release(): void {
    if (this.#server !== undefined) releaseMemory(this.#server);
    this.#server = undefined;
    this.#files = undefined;
    this.#handover = undefined;
  }
}

/** The program of the server's own thread. `exiting` is called just before the thread ends. */
export function serveThread(exiting: () => void = () => {}): void {
  const { ending, unreadLines, ...given } = workerData as ThreadStart;
  const server = new EmbeddedServer(given, {
    post(message) {
      if (message.is === 'log') {
        if (Atomics.load(unreadLines, 0) >= unreadLinesMax) return;
        Atomics.add(unreadLines, 0, 1);
      }
      parentPort?.postMessage(message);
    },
    exited(why) {
      exiting();
      writeEnding(ending, why);
      // In a worker, this ends only the thread.
      process.exit(0);
    },
  });
  parentPort?.on('message', (isExiting: boolean) => server.close(isExiting));
}
