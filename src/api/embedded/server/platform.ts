/**
 * The platform of an embedded server: the real one, without its effects on the process.
 *
 * (1) When the server's own thread exits, Node closes its sockets and files and stops its threads.
 *     Direct sockets and I/O threads bypass that, so they are not used. On the application's
 *     thread, `Resources` does the same.
 */

import { assert } from '../../../common/base/assert.ts';
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Connection, Listening, Network } from '../../../common/platform/network.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { guestPlatform } from '../../../host/guest.ts';
import type { RunQueue } from '../../../host/in-process/run-queue.ts';
import { Resources } from '../../../host/resources.ts';
import { canAdvise, discardPages, trimCHeap } from '../../../platforms/node/direct/system.ts';
import { releaseLocks } from '../../../platforms/node/locks/locks.ts';
import { skipProbeIfTested } from '../../../platforms/node/network/socket-internals-probe.ts';
import { guestDirectory } from '../../../platforms/node/working-directory.ts';
import type { Server } from '../../../server/server.ts';
import { readLastRequests } from './last-requests.ts';
import { SocketFile } from './socket-file.ts';

export interface PlatformOptions {
  /** The run queue of the application's thread; undefined if the server has its own thread. */
  readonly queue: RunQueue | undefined;
  log(line: string): void;
  crashed(report: string): void;
  exit(code: number): void;
}

/** One slice has to finish the commands that have begun. */
const lastSliceUs = 1_000_000;

export class EmbeddedPlatform {
  readonly platform: Platform;
  isOver = false;
  /** Opens the Unix socket that the server believes to be open since its start. */
  openSocket: (done: Done<undefined>) => void = () => {};
  /** Receives the connections of that socket. */
  admit: (link: Connection) => void = (link) => link.destroy();
  readonly #resources: Resources | undefined;
  /** True while the server receives a request through the in-process transport. */
  #isDirect = false;
  #isExiting = false;
  readonly #queue: RunQueue | undefined;

  constructor(options: PlatformOptions) {
    const soon = options.queue?.soon;
    this.#queue = options.queue;
    const real = guestPlatform({
      directory: guestDirectory(),
      keepsProcess: soon === undefined,
      sharing: soon === undefined ? 'process' : 'heap',
      log: options.log,
      exit: options.exit,
    });
    skipProbeIfTested();
    trimCHeap();
    const onCrash: typeof real.host.onCrash = (run) =>
      real.host.onCrash((report) => {
        options.crashed(report);
        run(report);
      });
    const host = { ...real.host, onCrash, ...(canAdvise() && { discardPages }) };
    const own = { ...real, network: this.#network(real), host };
    if (soon === undefined) {
      this.platform = own;
      return;
    }
    // Other work that continues through `soon`, such as loading, must not starve the application.
    const clock = {
      ...real.clock,
      soon: (run: () => void) =>
        this.#isDirect || this.#isExiting ? soon(run) : real.clock.soon(run),
    };
    this.#resources = new Resources();
    this.platform = this.#resources.track({ ...own, clock });
  }

  /** Closes the connection when the server stops. */
  keep(link: Connection): void {
    this.#resources?.keep(link);
  }

  /** The requests of this connection are answered without an iteration of the event loop. */
  accept(link: Connection, accept: () => void): void {
    this.keep(link);
    accept();
    const { handler } = link;
    link.handler = {
      received: (bytes, end) => {
        assert(this.#queue?.isRunning === true, "the server runs on a client's stack");
        this.#isDirect = true;
        handler.received(bytes, end);
        this.#isDirect = false;
      },
      drained: () => handler.drained(),
      finished: () => (handler.finished === undefined ? link.end() : handler.finished()),
      closed: (reason) => handler.closed(reason),
    };
  }

  /** While the process exits, runs the requests that it has sent. */
  runWaitingRequests(server: Server): void {
    const { engine } = server;
    // A module's handler may have called `process.exit`.
    if (this.isOver || engine.running !== undefined) return;
    this.#isExiting = true;
    engine.scheduler.sliceUs = lastSliceUs;
    this.#queue?.drain();
    if (!this.isOver) readLastRequests(server);
    if (!this.isOver) server.event(() => engine.scheduler.run());
    this.#queue?.drain();
  }

  atExit(close: () => void): void {
    this.#resources?.add(close);
  }

  /** Calls `stopped` when nothing of the server runs any longer. */
  stop(stopped: () => void): void {
    this.isOver = true;
    if (this.#resources !== undefined) this.#resources.stop(stopped);
    else {
      releaseLocks();
      stopped();
    }
  }

  releaseLocks(): void {
    this.#resources?.releaseLocks();
  }

  #network({ clock, network }: Platform): Network {
    return {
      listen: (at, accepted, done) => {
        if (!('path' in at)) {
          network.listen(at, accepted, done);
          return;
        }
        let listening: Listening | undefined;
        this.openSocket = (opened) => {
          const file = new SocketFile(unicodeText(at.path));
          const admit = (link: Connection): void => {
            this.keep(link);
            if (!this.isOver) this.admit(link);
          };
          network.listen({ ...at, path: byteText(file.boundPath) }, admit, (result) => {
            if (result instanceof Failure) opened(result);
            else if (this.isOver) result.close();
            else {
              listening = result;
              opened(file.publish());
            }
          });
        };
        clock.soon(() => done({ port: 0, close: () => listening?.close() }));
      },
      connect: (to, handler, done) => network.connect(to, handler, done),
      resolve: (name, done) => network.resolve(name, done),
      secure: (settings) => network.secure(settings),
      batchWrites: (work) => network.batchWrites(work),
    };
  }
}
