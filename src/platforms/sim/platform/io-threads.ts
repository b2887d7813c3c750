/**
 * Simulated I/O threads, which add a hop between the program and its connections. The program gives
 * orders to a thread, such as write, pause or close. The thread sends back reports, such as data
 * received or connection closed.
 *
 *   program ──orders──▶ thread ──▶ connection (`connection.ts`)
 *           ◀─reports──
 *
 * (1) Orders and reports are delayed. They arrive in sequence, in batches that cover all
 *     connections of a thread. The program may therefore learn of a close late, and write to a peer
 *     that is gone.
 * (2) Written bytes are copied and accepted immediately, up to a limit. They count as pending until
 *     the thread reports that it has sent them.
 * (3) A connection with no order or report in transit may randomly move to another thread.
 * (4) A short read (fewer than `shortReadBytesMax` bytes) is delivered at a random offset in the
 *     receive buffer.
 */
import type { Prng } from '../../../common/base/prng.ts';
import { Failure } from '../../../common/platform/failure.ts';
import {
  type Address,
  type Connection,
  type ConnectionHandler,
  type NetworkThread,
  shortReadBytesMax,
  type TakeShortRead,
} from '../../../common/platform/network.ts';
import type { SimProcess } from '../machine.ts';

const travelUsMax = 300;
const windowBytes = 64 * 1024;
const spoiled = 0xdb;
const nobody: ConnectionHandler = { received() {}, drained() {}, closed() {} };

export class SimIoThreads {
  readonly #simProcess: SimProcess;
  readonly #random: Prng;
  #threads: readonly SimThread[] = [];
  #ended: (why: Failure) => void = () => {};

  constructor(simProcess: SimProcess, random: Prng) {
    this.#simProcess = simProcess;
    this.#random = random;
  }

  get threads(): readonly SimThread[] {
    return this.#threads;
  }

  start(count: number, ended: (why: Failure) => void): void {
    this.#ended = ended;
    const numbers = Array.from({ length: count }, (_, i) => i + 1);
    this.#threads = numbers.map(
      (number) => new SimThread(number, this.#simProcess, this.#random, this),
    );
  }

  /** Assigns a connection to a thread and returns the wrapper that the program uses instead. */
  serve(inner: Connection): Connection {
    const thread = this.choose();
    return thread === undefined ? inner : new DistantConnection(inner, thread, this.#random);
  }

  choose(): SimThread | undefined {
    const { length } = this.#threads;
    return length === 0 ? undefined : this.#threads[this.#random.below(length)];
  }

  /** Called when a thread has died. */
  lost(thread: SimThread): void {
    this.#threads = this.#threads.filter((other) => other !== thread);
    this.#ended(new Failure('EIO', `I/O thread ${thread.number}: it was stopped`));
  }
}

class SimThread implements NetworkThread {
  readonly number: number;
  reads = 0;
  writes = 0;
  readonly served = new Set<DistantConnection>();
  readonly ioThreads: SimIoThreads;
  readonly #simProcess: SimProcess;
  readonly #random: Prng;
  readonly #orders: (() => void)[] = [];
  readonly #reports: (() => void)[] = [];

  constructor(number: number, simProcess: SimProcess, random: Prng, ioThreads: SimIoThreads) {
    this.number = number;
    this.#simProcess = simProcess;
    this.#random = random;
    this.ioThreads = ioThreads;
  }

  get connections(): number {
    return this.served.size;
  }

  order(run: () => void): void {
    this.#travel(this.#orders, run);
  }

  report(run: () => void): void {
    this.#travel(this.#reports, run);
  }

  #travel(ioThread: (() => void)[], run: () => void): void {
    if (ioThread.push(run) > 1) return;
    this.#simProcess.after(1 + this.#random.below(travelUsMax), () => {
      for (const one of ioThread.splice(0)) one();
    });
  }

  /** Kills the thread and drops everything in transit. */
  stop(): void {
    this.#orders.length = 0;
    this.#reports.length = 0;
    this.#simProcess.after(0, () => {
      this.ioThreads.lost(this);
      for (const connection of this.served) connection.lose();
    });
  }
}

interface Left {
  readonly bytes: Uint8Array;
  start: number;
  readonly end: number;
}

class DistantConnection implements Connection {
  handler: ConnectionHandler = nobody;
  descriptor = 8;
  readonly remote: Address;
  readonly local: Address;
  readonly isTls: boolean;
  readonly #inner: Connection;
  readonly #random: Prng;
  #thread: SimThread;
  /** Number of orders and reports in transit. */
  #travelling = 0;
  #take: TakeShortRead | undefined;
  #token = 0;
  /** State on the program's side. */
  #isOpen = true;
  #isPaused = false;
  #isOver = false;
  /** The peer closed the connection while reading was paused. */
  #isGone = false;
  /** The peer has half-closed, and the handler does not know it yet. */
  #isPeerFinished = false;
  #isEnding = false;
  #kept: Uint8Array[] = [];
  #left: Left[] = [];
  #inProgressBytes = 0;
  /** State on the thread's side. */
  #isDraining = false;
  readonly #sending: Uint8Array[] = [];
  #mustEnd = false;

  constructor(inner: Connection, thread: SimThread, random: Prng) {
    this.#inner = inner;
    this.#thread = thread;
    this.#random = random;
    this.remote = inner.remote;
    this.local = inner.local;
    this.isTls = inner.isTls === true;
    thread.served.add(this);
    inner.handler = {
      received: (bytes, end) => this.#read(bytes.slice(0, end)),
      drained: () => this.#innerDrained(),
      cut: () => {},
      finished: () =>
        this.#report(() => {
          this.#isPeerFinished = true;
          this.#tellFinished();
        }),
      closed: (reason) => this.#report(() => this.#close(reason)),
    };
  }

  get thread(): number {
    return this.#thread.number;
  }

  #order(run: () => void): void {
    this.#travelling++;
    this.#thread.order(() => {
      this.#travelling--;
      run();
    });
  }

  #report(run: () => void): void {
    this.#travelling++;
    this.#thread.report(() => {
      this.#travelling--;
      run();
    });
  }

  // The thread's side.

  #read(bytes: Uint8Array): void {
    if (this.#travelling === 0 && this.#random.chance(0.1)) this.#move();
    this.#thread.reads++;
    this.#report(() => this.#receive(bytes));
  }

  #move(): void {
    const next = this.#thread.ioThreads.choose() ?? this.#thread;
    this.#thread.served.delete(this);
    next.served.add(this);
    this.#thread = next;
    this.descriptor++;
  }

  #send(bytes: Uint8Array): void {
    this.#thread.writes++;
    this.#sending.push(bytes);
    this.#sendOn();
  }

  #innerDrained(): void {
    this.#isDraining = false;
    const [{ length }] = this.#sending.splice(0, 1);
    this.#report(() => this.#taken(length));
    this.#sendOn();
  }

  #sendOn(): void {
    while (!this.#isDraining && this.#sending.length > 0) {
      const bytes = this.#sending[0];
      this.#isDraining = !this.#inner.write(bytes, 0, bytes.length);
      if (this.#isDraining) return;
      this.#sending.shift();
      this.#report(() => this.#taken(bytes.length));
    }
    if (this.#mustEnd && !this.#isDraining) this.#inner.end();
  }

  // The program's side.

  #receive(bytes: Uint8Array): void {
    if (!this.#isOpen) return;
    if (this.#isPaused || this.#kept.length > 0) {
      this.#kept.push(bytes);
      return;
    }
    const isShort = this.#take !== undefined && bytes.length < shortReadBytesMax;
    const start = isShort ? this.#random.below(100) : 0;
    const buffer = new Uint8Array(start + bytes.length + this.#random.below(100));
    buffer.set(bytes, start);
    if (isShort) this.#take?.(this.#token, buffer, start, start + bytes.length);
    else this.handler.received(buffer, bytes.length);
    buffer.fill(spoiled);
  }

  #tellFinished(): void {
    if (!this.#isPeerFinished || !this.#isOpen || this.#isPaused || this.#kept.length > 0) return;
    this.#isPeerFinished = false;
    if (this.handler.finished === undefined) this.destroy();
    else this.handler.finished();
  }

  #taken(length: number): void {
    this.#inProgressBytes -= length;
    const hadLeft = this.#left.length > 0;
    if (this.#isOver || !hadLeft) return;
    this.#sendLeft();
    if (this.#left.length > 0) return;
    if (this.#isEnding) this.#orderEnd();
    else if (this.#isOpen) this.handler.drained();
  }

  #sendLeft(): void {
    while (this.#left.length > 0 && this.#inProgressBytes < windowBytes) {
      const first = this.#left[0];
      const end = Math.min(first.end, first.start + windowBytes - this.#inProgressBytes);
      const copy = first.bytes.slice(first.start, end);
      first.start = end;
      if (end === first.end) this.#left.shift();
      this.#inProgressBytes += copy.length;
      this.#order(() => this.#send(copy));
    }
  }

  #close(reason: string): void {
    // A program that has paused reading does not see the close until it reads or writes again.
    this.#isGone = this.#isOpen && this.#isPaused && reason === '';
    if (!this.#isGone) this.#finish(reason);
  }

  #finish(reason: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#isOpen = false;
    this.#left = [];
    this.#thread.served.delete(this);
    this.handler.closed(reason);
    this.handler = nobody;
  }

  /** Closes the connection because its thread has died. */
  lose(): void {
    this.#inner.handler = nobody;
    this.#inner.destroy();
    this.#close('the I/O thread has ended');
  }

  get pendingBytes(): number {
    if (this.#isOver) return 0;
    return this.#left.reduce((sum, { end, start }) => sum + end - start, this.#inProgressBytes);
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.#isOpen || start === end) return true;
    if (this.#isGone) {
      this.#report(() => this.#finish(''));
      return true;
    }
    this.#left.push({ bytes, start, end });
    if (this.#left.length > 1) return false;
    this.#sendLeft();
    return this.#left.length === 0;
  }

  giveShortReads(take: TakeShortRead, token: number): void {
    this.#take = take;
    this.#token = token;
  }

  pause(): void {
    this.#isPaused = true;
    this.#order(() => this.#inner.pause());
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#order(() => {
      this.#inner.resume();
      this.#report(() => this.#giveKept());
    });
  }

  #giveKept(): void {
    if (this.#isPaused) return;
    const kept = this.#kept;
    this.#kept = [];
    for (const bytes of kept) this.#receive(bytes);
    if (this.#isGone && !this.#isPaused) this.#finish('');
    else this.#tellFinished();
  }

  setKeepAlive(): void {}

  end(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#isEnding = true;
    if (this.#left.length === 0) this.#orderEnd();
  }

  #orderEnd(): void {
    this.#order(() => {
      this.#mustEnd = true;
      this.#sendOn();
    });
  }

  destroy(): void {
    this.#isOpen = false;
    this.#left = [];
    if (this.#isGone) this.#report(() => this.#finish(''));
    else if (!this.#isOver) this.#order(() => this.#inner.destroy());
  }
}
