/**
 * Serves the sockets of one thread by direct system calls (docs/decisions/network.md).
 *
 *     epoll_wait ──▶ read all ready sockets ──▶ process the input ──▶ send all replies
 *
 * Reads and sends are made in separate batches. A batch is one system call that runs up to
 * `operationsMax` operations. A long read or write makes its own system call, because copying its
 * data through the batch's memory would cost more time than batching saves.
 *
 * (1) The batch's memory holds one small buffer (a slot) for each read, followed by a staging area
 *     for sends. The slots and the staging area are separate because a send can happen while the
 *     slots still hold undelivered input.
 * (2) After `stayMs`, control returns to the event loop, even if more sockets are ready. While the
 *     sockets lead, it returns only if the loop has work (lead.ts).
 */
import { shortReadBytesMax } from '../../../common/platform/network.ts';
import type { Pipes } from '../io-threads/handle-pipe.ts';
import type { Handle, Parts, SocketInternals, WriteRequest } from '../network/socket-internals.ts';
import { monotonicMs, monotonicUs } from '../timers.ts';
import type { Turn } from '../turn.ts';
import { type Batch, operationsMax } from './batch.ts';
import { DirectHandle } from './direct-handle.ts';
import type { DirectListener } from './direct-listener.ts';
import { Lead } from './lead.ts';
import { addWaitTime } from './lead-time.ts';
import { broken, Poller, readable, writable } from './poller.ts';
import type { Pinned, System } from './system.ts';

/** The extra cache line keeps the starts of the slots in different cache sets. */
const slotBytes = shortReadBytesMax + 64;
const stageAt = operationsMax * slotBytes;
export const batchBytes = stageAt + 256 * 1024;
const stagedBytesMax = 16 * 1024;
const stayMs = 0.25;
/** The result of an operation that was not part of the batch. */
const notBatched = 0x7fff_ffff;

export interface DirectGround {
  readonly internals: SocketInternals;
  readonly pipes: Pipes;
  readonly turn: Turn;
}

export class DirectSockets {
  readonly system: System;
  readonly turn: Turn;
  readonly inbox: Pinned;
  readonly poller: Poller<DirectHandle | DirectListener>;
  readonly #parts: Parts;
  readonly #batch: Batch;
  readonly #lead: Lead | undefined;
  readonly #ready: (DirectHandle | DirectListener | undefined)[] = [];
  #readyCount = 0;
  readonly #readResults = new Int32Array(operationsMax);
  readonly #sendResults = new Int32Array(operationsMax);
  #request: WriteRequest;

  /** Throws if the epoll set cannot be created. */
  constructor(system: System, { internals, pipes, turn }: DirectGround, batch: Batch) {
    this.system = system;
    this.turn = turn;
    this.inbox = system.pin(internals.inbox.bytes);
    this.#parts = internals.parts;
    this.#request = new internals.parts.WriteRequest();
    this.poller = new Poller(system, pipes, () => this.#serve());
    this.#batch = batch;
    this.#lead = Lead.of(system, this.poller, (waitMs, nowUs) => {
      const count = this.poller.poll(this.#ready, waitMs);
      if (waitMs !== 0) addWaitTime((monotonicUs() - nowUs) / 1000);
      return this.#serveReady(count);
    });
  }

  get backend(): Batch['name'] {
    return this.#batch.name;
  }

  /**
   * Takes over a socket's I/O from Node's handle. The handle must not be reading or writing.
   */
  adopt(handle: Handle): Handle {
    const { fd = -1 } = handle;
    return handle instanceof DirectHandle || fd < 0 ? handle : new DirectHandle(this, fd, handle);
  }

  /** Hands a TCP socket's descriptor over to Node. */
  nodeHandleOf(fd: number): Handle | undefined {
    const handle = new this.#parts.Tcp(this.#parts.socketKind);
    if (handle.open(fd) === 0) return handle;
    handle.close(() => {});
    return undefined;
  }

  /** Sets the flag by which Node's handles report an incomplete write. */
  setWritePending(isPending: boolean): void {
    const { isPendingAt, numbers } = this.#parts;
    numbers[isPendingAt] = isPending ? 1 : 0;
  }

  // Receiving.

  #serve(): void {
    const untilMs = monotonicMs() + stayMs;
    // If a poll found several ready sockets, more are likely to be ready by now. Polling again at
    // once saves an iteration of the event loop.
    for (;;) {
      const count = this.poller.poll(this.#ready, 0);
      if (!this.#serveReady(count) || count === 1 || monotonicMs() >= untilMs) break;
    }
    this.#lead?.followed();
  }

  /** Serves the `count` sockets of a poll. Returns false if the event loop has to run next. */
  #serveReady(count: number): boolean {
    if (count === 0) return false;
    this.#readyCount = count;
    return this.turn.runNow(this.#handleEvents) && !this.poller.isLoopReady;
  }

  readonly #handleEvents = (): void => {
    const count = this.#readyCount;
    for (let from = 0; from < count; from += operationsMax) {
      const to = Math.min(count, from + operationsMax);
      this.#readAhead(from, to);
      for (let i = from; i < to; i++) this.#handleEvent(i, i - from);
    }
    this.#readyCount = 0;
  };

  /** Reads the sockets at indexes [from, to) of `#ready` into their slots. */
  #readAhead(from: number, to: number): void {
    const batch = this.#batch;
    for (let i = from; i < to; i++) {
      const place = i - from;
      this.#readResults[place] = notBatched;
      const item = this.#ready[i];
      const isPlain = item instanceof DirectHandle && item.interest === readable && !item.readsLong;
      if (to - from === 1 || !isPlain) continue;
      const start = place * slotBytes;
      batch.add(false, item.fd, start, start + shortReadBytesMax - 1, place);
    }
    batch.run(this.#readResults);
  }

  #handleEvent(i: number, place: number): void {
    const item = this.#ready[i];
    this.#ready[i] = undefined;
    if (!(item instanceof DirectHandle)) {
      item?.accept();
      return;
    }
    const result = this.#readResults[place];
    if (result !== notBatched) {
      item.wasRead(this.#batch.memory, place * slotBytes, result);
      return;
    }
    const found = this.system.eventsAt(i);
    const events = (found & broken) === 0 ? found : readable | writable;
    if ((events & item.interest & readable) !== 0) item.read(0);
    if ((events & item.interest & writable) !== 0) item.writePending();
  }

  /** Returns true if a batched read may have fetched input that the handle has not received yet. */
  hasReadAhead(handle: DirectHandle): boolean {
    return this.#readyCount > 0 && this.#ready.includes(handle);
  }

  // Sending.

  /**
   * Sends `ranges[i]` to `handles[i]` for the first `count` entries, in order. `count` is at most
   * `operationsMax`. No handle may occur twice or have pending output. A write that is incomplete
   * or fails is reported to the handle's owner.
   */
  sendAll(handles: readonly Handle[], ranges: readonly Uint8Array[], count: number): void {
    for (let from = 0; from < count;) {
      const to = this.#sendStaged(handles, ranges, from, count);
      for (let i = from; i < to; i++) {
        const result = this.#sendResults[i];
        const range = ranges[i];
        if (result === range.length) continue;
        const handle = handles[i] as DirectHandle;
        this.#settle(handle, range, handle.wasWritten(this.#request, range, result));
      }
      if (to === from) {
        const error = handles[to].writeBuffer(this.#request, ranges[to]);
        this.#settle(handles[to], ranges[to], error);
      }
      from = Math.max(to, from + 1);
    }
  }

  /**
   * Sends as many ranges as fit in one batch, starting at index `from`. Returns the index of the
   * first range that was not included.
   */
  #sendStaged(
    handles: readonly Handle[],
    ranges: readonly Uint8Array[],
    from: number,
    count: number,
  ): number {
    if (count - from === 1) return from;
    const batch = this.#batch;
    const { memory } = batch;
    let to = from;
    for (let at = stageAt; to < count; to++) {
      const handle = handles[to];
      const range = ranges[to];
      const end = at + range.length;
      const fits = range.length <= stagedBytesMax && end <= memory.length;
      if (!fits || !(handle instanceof DirectHandle)) break;
      memory.set(range, at);
      batch.add(true, handle.fd, at, end, to);
      at = end;
    }
    batch.run(this.#sendResults);
    return to;
  }

  #settle(handle: Handle, range: Uint8Array, error: number): void {
    const { isPendingAt, numbers, WriteRequest } = this.#parts;
    if (error === 0 && numbers[isPendingAt] === 0) return;
    const request = this.#request;
    request.buffer = range;
    this.#request = new WriteRequest();
    handle.owner.wasCut(range, error === 0 ? request : error);
  }
}
