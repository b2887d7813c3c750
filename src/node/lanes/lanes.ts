/**
 * The lanes of a network: I/O threads that serve accepted connections, each with a ring to and from
 * the thread of the commands. `docs/internals/network.md` tells how they work together.
 */
import type { Worker } from 'node:worker_threads';
import { type Done, Failure } from '../../platform/failure.ts';
import type { Connection } from '../../platform/network.ts';
import type { Handle } from '../doors.ts';
import { attempt } from '../failures.ts';
import { addressesOf } from '../handle-connection.ts';
import { startWorker } from '../job-code.ts';
import type { FromWorker } from '../threads.ts';
import { monotonicMs } from '../timers.ts';
import type { TlsServerParts } from '../tls.ts';
import type { Exchange } from '../turn.ts';
import { Balance, leastOf } from './balance.ts';
import { type HandlePipe, meetThread, type Pipes } from './handle-pipe.ts';
import { Lane, type LaneMemory, type TlsTold } from './lane.ts';
import { idsMax, makeRing } from './ring.ts';
import { RoamingConnection, type RoamingGround } from './roaming-connection.ts';

/** When the process ends, replies that were given still leave, unless that takes longer. */
const lastRepliesMs = 200;

export interface LanesGround extends RoamingGround {
  readonly pipes: Pipes;
  /** A thread has ended that was there. */
  readonly ended: (why: Failure) => void;
}

export class Lanes implements Exchange {
  readonly #ground: LanesGround;
  readonly #balance = new Balance();
  #lanes: readonly Lane[] = [];
  #isByLoad = false;
  #tls: TlsTold | undefined;

  constructor(ground: LanesGround) {
    this.#ground = ground;
    process.on('exit', () => this.#waitForLastReplies());
  }

  get all(): readonly Lane[] {
    return this.#lanes;
  }

  /** Starts so many threads; `done` is called when all of them are there. */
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

  /** The same once this thread has been busy for a while; connections then move by load. */
  startWhenBusy(count: number, done: Done<undefined>): void {
    this.#isByLoad = true;
    this.#balance.whenBusy(() => this.start(count, done));
  }

  #startOne(number: number, done: Done<undefined>): void {
    const { doors, pipes, turn } = this.#ground;
    const inbox = doors.inbox.bytes;
    const memory: LaneMemory = {
      orders: makeRing(),
      reports: makeRing(),
      taken: new SharedArrayBuffer(4 * idsMax),
    };
    let met: (pipe: HandlePipe) => void = () => {};
    const meeting = meetThread(pipes, (pipe) => met(pipe));
    const worker =
      meeting instanceof Failure ? meeting : attempt(() => startThread(memory, meeting.path));
    if (worker instanceof Failure || meeting instanceof Failure) {
      if (!(meeting instanceof Failure)) meeting.cancel();
      turn.soon(() => done(worker instanceof Failure ? worker : undefined));
      return;
    }
    let lane: Lane | undefined;
    met = (pipe) => {
      lane = new Lane({ number, memory, worker, pipe, turn, inbox });
      this.#lanes = [...this.#lanes, lane].sort((a, b) => a.number - b.number);
      if (this.#tls !== undefined) lane.secure(this.#tls);
      turn.exchange = this;
      turn.endsSoon();
      done(undefined);
    };
    let why = 'it ended by itself';
    worker.on('message', (said: 0 | FromWorker) => {
      if (said === 0) turn.endsSoon();
      else if (said.says === 'failed') {
        why = said.why;
        worker.terminate();
      }
    });
    // Listening to messages keeps the process alive, too.
    worker.unref();
    worker.on('error', (error) => {
      why = error.message;
    });
    worker.on('exit', () => {
      const failure = new Failure('EIO', `I/O thread ${number}: ${why}`);
      if (lane === undefined) {
        meeting.cancel();
        done(failure);
      } else this.#ended(lane, failure);
    });
  }

  #ended(lane: Lane, why: Failure): void {
    this.#lanes = this.#lanes.filter((other) => other !== lane);
    this.#ground.ended(why);
    lane.died();
  }

  /** Whether connections go to threads only while there is much to do. */
  get isByLoad(): boolean {
    return this.#isByLoad;
  }

  set isByLoad(isByLoad: boolean) {
    this.#isByLoad = isByLoad;
    if (!isByLoad) this.#balance.spread(this.#lanes, Number.POSITIVE_INFINITY);
  }

  /** Serves a socket that was accepted. */
  open(handle: Handle, announce: (connection: Connection) => void): void {
    const connection = new RoamingConnection(handle, this.#ground);
    announce(connection);
    this.#balance.add(connection);
    const lane = this.#isByLoad ? undefined : leastOf(this.#lanes);
    if (lane === undefined || !connection.moveTo(lane)) connection.start();
  }

  /** The same for a client of TLS, whose thread is chosen for good. */
  openTls(
    handle: Handle,
    announce: (connection: Connection) => void,
    refused: (why: Failure) => void,
  ): boolean {
    const lane = leastOf(this.#lanes);
    if (lane === undefined || this.#tls === undefined) return false;
    const socket = { handle, isTls: true, ...addressesOf(handle, '') };
    return lane.openTls(socket, { announce, refused, settings: this.#tls.number });
  }

  /** Settings for TLS from now on. */
  secure(parts: TlsServerParts): void {
    this.#tls = { number: (this.#tls?.number ?? 0) + 1, parts };
    for (const lane of this.#lanes) lane.secure(this.#tls);
  }

  awake(): void {
    for (const lane of this.#lanes) lane.awake();
  }

  receive(): void {
    for (const lane of this.#lanes) lane.receive();
  }

  send(): boolean {
    if (this.#isByLoad) this.#balance.look(monotonicMs(), this.#lanes);
    let isMore = false;
    for (const lane of this.#lanes) if (lane.send()) isMore = true;
    return isMore;
  }

  #waitForLastReplies(): void {
    this.send();
    const untilMs = monotonicMs() + lastRepliesMs;
    const nobody = new Int32Array(new SharedArrayBuffer(4));
    while (monotonicMs() < untilMs && !this.#lanes.every(({ isDone }) => isDone)) {
      Atomics.wait(nobody, 0, 0, 1);
    }
  }
}

function startThread(memory: LaneMemory, path: string): Worker {
  const data = { ...memory, path };
  const start = { module: 'node/lanes/io-thread-job', name: 'serveSockets', data };
  return startWorker({ workerData: start });
}
