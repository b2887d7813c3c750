/**
 * The pool of I/O threads that serve accepted connections. Each thread communicates with the main
 * thread through two ring buffers, one in each direction. See `docs/internals/network.md`.
 */

import type { Worker } from 'node:worker_threads';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Connection } from '../../../common/platform/network.ts';
import { attempt } from '../failures.ts';
import { startIoThread } from '../job-code.ts';
import { addressesOf } from '../network/handle-connection.ts';
import type { Handle } from '../network/socket-internals.ts';
import type { TlsServerParts } from '../network/tls.ts';
import { threadOptions } from '../thread-options.ts';
import { monotonicMs } from '../timers.ts';
import type { Exchange } from '../turn.ts';
import { Balance, leastOf } from './balance.ts';
import { type HandlePipe, meetThread, type Pipes } from './handle-pipe.ts';
import { IoThread, type IoThreadMemory, type TlsMessage } from './io-thread.ts';
import type { IoThreadStart } from './io-thread-job.ts';
import { idsMax, makeRing } from './ring.ts';
import { RoamingConnection, type RoamingHost } from './roaming-connection.ts';

/** How long an exiting process waits for the I/O threads to send pending replies. */
const lastRepliesMs = 200;

export interface IoThreadPoolHost extends RoamingHost {
  readonly pipes: Pipes;
  /** Called when a running thread exits. */
  readonly ended: (why: Failure) => void;
}

export class IoThreadPool implements Exchange {
  readonly #host: IoThreadPoolHost;
  readonly #balance = new Balance();
  #ioThreads: readonly IoThread[] = [];
  #isByLoad = false;
  #tls: TlsMessage | undefined;

  constructor(host: IoThreadPoolHost) {
    this.#host = host;
    process.on('exit', () => this.#waitForLastReplies());
  }

  get all(): readonly IoThread[] {
    return this.#ioThreads;
  }

  /** Starts `count` threads and calls `done` when all have started or failed. */
  start(count: number, done: Done<undefined>): void {
    let missing = count;
    let failed: Failure | undefined;
    for (let number = 1; number <= count; number++) {
      this.#startOne(number, (result) => {
        failed ??= result;
        if (--missing === 0) done(failed);
      });
    }
  }

  /**
   * Like `start`, but the threads start only once the main thread becomes busy. Connections then
   * move between the main thread and the I/O threads as the load changes.
   */
  startWhenBusy(count: number, done: Done<undefined>): void {
    this.#isByLoad = true;
    this.#balance.whenBusy(() => this.start(count, done));
  }

  #startOne(number: number, done: Done<undefined>): void {
    const { internals, pipes, turn } = this.#host;
    const inbox = internals.inbox.bytes;
    const backend = internals.direct?.backend ?? 'libuv';
    const memory: IoThreadMemory = {
      orders: makeRing(),
      reports: makeRing(),
      taken: new SharedArrayBuffer(4 * idsMax),
    };
    let met: (pipe: HandlePipe) => void = () => {};
    const meeting = meetThread(pipes, (pipe) => met(pipe));
    const worker =
      meeting instanceof Failure
        ? meeting
        : attempt(() => startThread({ ...memory, backend, path: meeting.path }));
    if (worker instanceof Failure || meeting instanceof Failure) {
      if (!(meeting instanceof Failure)) meeting.cancel();
      turn.soon(() => done(worker instanceof Failure ? worker : undefined));
      return;
    }
    let ioThread: IoThread | undefined;
    met = (pipe) => {
      ioThread = new IoThread({ number, memory, worker, pipe, turn, inbox });
      this.#ioThreads = [...this.#ioThreads, ioThread].sort((a, b) => a.number - b.number);
      if (this.#tls !== undefined) ioThread.secure(this.#tls);
      turn.exchange = this;
      turn.endsSoon();
      done(undefined);
    };
    let why = 'it exited unexpectedly';
    worker.on('message', () => turn.endsSoon());
    // Must follow `on('message')`, because adding that listener undoes `unref`.
    worker.unref();
    worker.on('error', (error: Error) => {
      why = error.message;
    });
    worker.on('exit', () => {
      const failure = new Failure('EIO', `I/O thread ${number}: ${why}`);
      if (ioThread === undefined) {
        meeting.cancel();
        done(failure);
      } else this.#ended(ioThread, failure);
    });
  }

  #ended(ioThread: IoThread, why: Failure): void {
    this.#ioThreads = this.#ioThreads.filter((other) => other !== ioThread);
    this.#host.ended(why);
    ioThread.died();
  }

  /** Whether connections move to I/O threads only under load. */
  get isByLoad(): boolean {
    return this.#isByLoad;
  }

  set isByLoad(isByLoad: boolean) {
    this.#isByLoad = isByLoad;
    if (!isByLoad) this.#balance.spread(this.#ioThreads, Number.POSITIVE_INFINITY);
  }

  /** Serves an accepted socket. */
  open(handle: Handle, announce: (connection: Connection) => void): void {
    const connection = new RoamingConnection(handle, this.#host);
    announce(connection);
    this.#balance.add(connection);
    const ioThread = this.#isByLoad ? undefined : leastOf(this.#ioThreads);
    if (ioThread === undefined || !connection.moveTo(ioThread)) connection.start();
  }

  /** The TLS version of `open`. A TLS connection stays on its I/O thread permanently. */
  openTls(
    handle: Handle,
    announce: (connection: Connection) => void,
    refused: (why: Failure) => void,
  ): boolean {
    const ioThread = leastOf(this.#ioThreads);
    if (ioThread === undefined || this.#tls === undefined) return false;
    const socket = { handle, isTls: true, ...addressesOf(handle, '') };
    return ioThread.openTls(socket, { announce, refused, settings: this.#tls.number });
  }

  /** Sends new TLS settings to all threads. */
  secure(parts: TlsServerParts): void {
    this.#tls = { number: (this.#tls?.number ?? 0) + 1, parts };
    for (const ioThread of this.#ioThreads) ioThread.secure(this.#tls);
  }

  awake(): void {
    for (const ioThread of this.#ioThreads) ioThread.awake();
  }

  receive(): void {
    for (const ioThread of this.#ioThreads) ioThread.receive();
  }

  send(): boolean {
    if (this.#isByLoad) this.#balance.check(monotonicMs(), this.#ioThreads);
    let isMore = false;
    for (const ioThread of this.#ioThreads) if (ioThread.send()) isMore = true;
    return isMore;
  }

  #waitForLastReplies(): void {
    this.send();
    const untilMs = monotonicMs() + lastRepliesMs;
    const noOwner = new Int32Array(new SharedArrayBuffer(4));
    while (monotonicMs() < untilMs && !this.#ioThreads.every(({ isDone }) => isDone)) {
      Atomics.wait(noOwner, 0, 0, 1);
    }
  }
}

function startThread(data: IoThreadStart): Worker {
  return startIoThread({ ...threadOptions(), workerData: data });
}
