/**
 * Implements the `Connection` of `platform/network.ts` directly on a handle, without a
 * `net.Socket`. A handle is Node's internal object for a socket (see `socket-internals.ts`).
 *
 * A connection is first open, then destroyed, and finally closed. If `end` is called while output
 * is pending, the connection is in an ending state before it is destroyed. Data is received and
 * writes are accepted only in the open state.
 */
import { joinBytes } from '../../../common/base/bytes.ts';
import type { Failure } from '../../../common/platform/failure.ts';
import type {
  Address,
  Connection,
  ConnectionHandler,
  TakeShortRead,
} from '../../../common/platform/network.ts';
import { failureOfNumber } from '../failures.ts';
import { noHandler } from '../inbox.ts';
import { monotonicMs, setImmediate } from '../timers.ts';
import { keepAliveProbes, probeSeconds } from './keep-alive.ts';
import {
  type Handle,
  type HandleAddress,
  type Owner,
  rangeOf,
  type SocketInternals,
  type WriteRequest,
} from './socket-internals.ts';
import { unreadInput } from './unread-input.ts';

/**
 * The maximum size of a write that may be queued in the outbox, which sends the writes of many
 * connections as one batch. Sockets usually accept this many bytes at once.
 */
const waitingBytesMax = 64 * 1024;

const noOwner: Owner = { read: () => undefined, wasCut() {} };

export class HandleConnection implements Connection, Owner {
  handler: ConnectionHandler = noHandler;
  readonly remote: Address;
  readonly local: Address;
  readonly descriptor: number;
  readonly #handle: Handle;
  readonly #internals: SocketInternals;
  /** The read window: how many bytes of the shared receive buffer (the inbox) one read may fill. */
  #windowBytes: number;
  /** The number of writes that the kernel has not fully accepted. */
  #writesPending = 0;
  /** The value of `outbox.round`, the batch number, when this connection last queued a write. */
  #round = -1;
  #isOpen = true;
  #isEnding = false;
  #isDestroyed = false;
  #isPaused = false;
  /** The peer has closed its sending side. */
  #isFinished = false;
  /**
   * Receives all short reads (below `shortReadBytesMax` bytes) except the first. The first goes
   * through `read`, so that V8 has seen `onread` call `read` before it optimizes `onread`.
   * Otherwise that call would first occur when a connection closes, and V8 would recompile `onread`
   * into slower code.
   */
  #take: TakeShortRead | undefined;
  #failure: Failure | undefined;
  /** The input that the socket held when a write failed; see (10) in platform/network.ts. */
  #unread: Uint8Array[] | undefined;

  constructor(opened: Handle, internals: SocketInternals, unixPath: string) {
    const handle = internals.direct?.adopt(opened) ?? opened;
    this.#handle = handle;
    this.#internals = internals;
    this.descriptor = handle.fd ?? -1;
    const { local, remote } = addressesOf(handle, unixPath);
    this.remote = remote;
    this.local = local;
    const { buffer } = internals.inbox.window;
    this.#windowBytes = buffer.length;
    handle.setNoDelay?.(true);
    handle.useUserBuffer(buffer);
    handle.owner = this;
    handle.take = undefined;
    handle.token = 0;
    handle.onread = internals.onread;
  }

  /** Starts receiving. The handler must already be set. */
  start(): void {
    if (!this.#isPaused) this.#proceed();
  }

  read(length: number): Uint8Array | undefined {
    if (length > 0) {
      this.#handle.take = this.#take;
      if (length === this.#windowBytes) return this.#readMuch();
      if (this.#isOpen) this.handler.received(this.#internals.inbox.bytes, length);
    } else if (length < 0) {
      // libuv reports EOF as an error number, but it is not a failure.
      const failure = failureOfNumber(length);
      if (failure.code === 'EOF') this.#finished();
      else this.#fail(failure);
    }
    return undefined;
  }

  #finished(): void {
    this.#isFinished = true;
    if (this.#isOpen && this.handler.finished !== undefined) {
      this.handler.finished();
      return;
    }
    this.destroy();
    this.#reportClosed();
  }

  #fail(failure: Failure): void {
    this.#failure ??= failure;
    this.destroy();
    this.#reportClosed();
  }

  /**
   * Handles a read that filled the read window, and then yields to the event loop. Without
   * yielding, Node would read this socket up to 32 times in a row.
   */
  #readMuch(): Uint8Array | undefined {
    if (!this.#isOpen) return undefined;
    const { bytes, window } = this.#internals.inbox;
    const startMs = monotonicMs();
    this.handler.received(bytes, this.#windowBytes);
    window.took(monotonicMs() - startMs);
    // Only direct handles, which bypass libuv, have a `release` method. They read only once per
    // event loop turn, so they need not yield.
    if (this.#isOpen && !this.#isPaused && this.#handle.release === undefined) {
      this.#handle.readStop();
      setImmediate(() => {
        if (!this.#isPaused) this.#proceed();
      });
    }
    if (window.buffer.length === this.#windowBytes) return undefined;
    this.#windowBytes = window.buffer.length;
    return window.buffer;
  }

  #proceed(): void {
    if (this.#isOpen && !this.#isFinished) this.#handle.readStart();
  }

  /**
   * Passes short reads to `take`. A read that fills the read window never counts as short, because
   * the window is at least `shortReadBytesMax` bytes. Such a read therefore still goes to `read`.
   */
  giveShortReads(take: TakeShortRead, token: number): void {
    this.#take = take;
    // The function of an earlier call must not get this token.
    this.#handle.take = undefined;
    this.#handle.token = token;
  }

  get pendingBytes(): number {
    return this.#writesPending === 0 || this.#isDestroyed ? 0 : this.#handle.writeQueueSize;
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.#isOpen || start === end) return true;
    const { outbox } = this.#internals;
    // Flush the outbox if it is full, or if it holds an earlier write that must precede this one.
    if (this.#round === outbox.round || outbox.isFull) outbox.send();
    if (outbox.isOpen && end - start <= waitingBytesMax && this.#writesPending === 0) {
      this.#round = outbox.round;
      outbox.put(this.#handle, rangeOf(bytes, start, end));
      return true;
    }
    const taken = this.#internals.write(this.#handle, bytes, start, end);
    return taken === undefined || !this.#isPending(taken);
  }

  wasCut(range: Uint8Array, result: WriteRequest | number): void {
    // After `destroy`, the outbox may still hold a write of this connection. Ignore its result.
    if (!this.#isDestroyed && this.#isPending(result)) this.handler.cut?.(range);
  }

  /** Tracks an incomplete write. Returns true if it is pending, and false if it failed. */
  #isPending(result: WriteRequest | number): boolean {
    if (typeof result === 'number') {
      this.#writeFailed(result);
      return false;
    }
    this.#writesPending++;
    result.oncomplete = (status) => this.#completed(status);
    return true;
  }

  #completed(status: number): void {
    this.#writesPending--;
    if (this.#isDestroyed) return;
    if (status !== 0) this.#writeFailed(status);
    else if (this.#writesPending === 0) {
      if (this.#isEnding) this.destroy();
      else this.handler.drained();
    }
  }

  #writeFailed(status: number): void {
    this.#failure ??= failureOfNumber(status);
    const hasInput = this.#isOpen && this.remote.kind === 'unix';
    const unread = hasInput ? unreadInput(this.descriptor) : undefined;
    this.destroy();
    this.#unread = unread;
  }

  pause(): void {
    this.#isPaused = true;
    if (this.#isOpen) this.#handle.readStop();
  }

  resume(): void {
    this.#isPaused = false;
    this.#proceed();
  }

  setKeepAlive(seconds: number): void {
    if (this.#isDestroyed) return;
    const everySeconds = probeSeconds(seconds);
    this.#handle.setKeepAlive?.(seconds > 0, seconds, everySeconds, keepAliveProbes);
  }

  /**
   * Gives up the handle, without closing it, so that another thread can use it. This object is then
   * unusable. Returns undefined and keeps the handle if output or input is pending.
   */
  leave(): Handle | undefined {
    if (!this.#isOpen || this.#isFinished || this.#writesPending > 0) return undefined;
    if (this.#round === this.#internals.outbox.round) this.#internals.outbox.send();
    if (!this.#isOpen || this.#writesPending > 0) return undefined;
    const handle = this.#handle.release === undefined ? this.#handle : this.#handle.release();
    if (handle === undefined) return undefined;
    handle.readStop();
    this.#isOpen = false;
    this.#isDestroyed = true;
    this.handler = noHandler;
    return handle;
  }

  end(): void {
    this.#unread = undefined;
    if (!this.#isOpen) return;
    const { outbox } = this.#internals;
    if (this.#round === outbox.round) outbox.send();
    if (this.#writesPending === 0) {
      this.destroy();
      return;
    }
    this.#handle.readStop();
    this.#isOpen = false;
    this.#isEnding = true;
  }

  destroy(): void {
    this.#unread = undefined;
    if (this.#isDestroyed) return;
    this.#isOpen = false;
    this.#isDestroyed = true;
    this.#handle.close(() => {
      this.#deliverUnread();
      this.#reportClosed();
    });
  }

  #deliverUnread(): void {
    const unread = this.#unread;
    if (unread === undefined) return;
    this.#unread = undefined;
    const { held } = this.#handle;
    const bytes = joinBytes(held === undefined ? unread : [held, ...unread]);
    if (bytes.length > 0) this.handler.received(bytes, bytes.length);
  }

  /**
   * Tells the handler that the connection is closed. If the peer closed the connection, this method
   * is called immediately instead of from Node's close callback, which runs only after all reads of
   * the event loop turn. A command in one of those reads could otherwise serve the disconnected
   * client. For example, LPUSH would hand its element to that client's BLPOP.
   */
  #reportClosed(): void {
    const { handler } = this;
    this.handler = noHandler;
    // The closed handle can stay in memory for a while, so drop its references to other objects.
    this.#handle.owner = noOwner;
    this.#handle.take = undefined;
    handler.closed(this.#failure?.message ?? '');
  }
}

export interface Addresses {
  readonly remote: Address;
  readonly local: Address;
}

export function addressesOf(handle: Handle, unixPath: string): Addresses {
  return {
    remote: addressOf(unixPath, (into) => handle.getpeername?.(into)),
    local: addressOf(unixPath, (into) => handle.getsockname?.(into)),
  };
}

/** A peer that has already disconnected has no address; Redis shows it as `?:0`. */
function addressOf(unixPath: string, ask: (into: HandleAddress) => void): Address {
  if (unixPath !== '') return { kind: 'unix', path: unixPath };
  const found: HandleAddress = {};
  ask(found);
  return { kind: 'tcp', host: found.address ?? '?', port: found.port ?? 0 };
}
