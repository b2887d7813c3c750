/**
 * A socket that is read and written by direct system calls. It has the same interface as a handle,
 * which is Node's internal object for a socket. Connections can therefore use either kind.
 *
 * If Node opened the socket, Node's handle is kept. That handle does no I/O, but it still owns the
 * descriptor, so Node closes the socket if the thread exits.
 *
 * (1) After `close` or `release`, the descriptor is -1 and no callback is called.
 * (2) Ready sockets are read together in a batch, so input may already have been read when
 *     `readStop` is called. That input is saved in `held`. It is delivered after `readStart`,
 *     before the socket is read again. After `close`, it remains for the owner.
 */
import { shortReadBytesMax, type TakeShortRead } from '../../../common/platform/network.ts';
import { keepAliveProbes, probeSeconds } from '../network/keep-alive.ts';
import type { Handle, HandleAddress, Owner, WriteRequest } from '../network/socket-internals.ts';
import type { DirectListener } from './direct-listener.ts';
import type { DirectSockets } from './direct-sockets.ts';
import { readable, writable } from './poller.ts';
import { type System, wouldBlock } from './system.ts';

/** libuv's error number for the end of the input. */
const endOfInput = -4095;
const badDescriptor = -9;

/** Socket options, each as the level and the option name for `setsockopt`. */
const keepAlive = [1, 9] as const;
const keepAliveIdle = [6, 4] as const;
const keepAliveInterval = [6, 5] as const;
const keepAliveCount = [6, 6] as const;

/** The state of a socket that was accepted by a direct system call and has no Node handle. */
interface Arrival {
  readonly listener?: DirectListener;
  readonly peer: HandleAddress;
  /**
   * The socket's keepalive time. 0 means that keepalive is off, and -1 that the time is unknown.
   */
  keepAliveSeconds: number;
}

interface PendingWrite {
  readonly request: WriteRequest;
  rest: Uint8Array;
}

const noOwner: Owner = { read: () => undefined, wasCut() {} };
const noInput = (): undefined => undefined;

export class DirectHandle implements Handle {
  fd: number;
  interest = 0;
  /**
   * True if the last read returned about 4 KiB or more. The next read is then not batched, because
   * a batch has only a small buffer for each socket.
   */
  readsLong = false;
  take: TakeShortRead | undefined = undefined;
  token = 0;
  owner = noOwner;
  /** Not used: reads go straight to `take` or `owner`. */
  onread = noInput;
  writeQueueSize = 0;
  /** The maximum number of bytes that one read may deliver. */
  windowBytes = shortReadBytesMax;
  /** See (2). */
  held: Uint8Array | undefined = undefined;
  readonly #sockets: DirectSockets;
  readonly #nodeHandle: Handle | undefined;
  readonly #arrival: Arrival | undefined;
  #isReading = false;
  #pending: PendingWrite[] | undefined;

  constructor(sockets: DirectSockets, fd: number, origin: Handle | Arrival) {
    this.#sockets = sockets;
    this.fd = fd;
    this.#nodeHandle = 'close' in origin ? origin : undefined;
    this.#arrival = 'close' in origin ? undefined : origin;
  }

  // Reading.

  useUserBuffer(bytes: Uint8Array): void {
    this.windowBytes = bytes.length;
  }

  readStart(): number {
    this.#isReading = true;
    if (this.held !== undefined) this.#sockets.turn.soon(() => this.#deliverHeld());
    return this.#watch();
  }

  readStop(): number {
    this.#isReading = false;
    return this.#watch();
  }

  #watch(): number {
    if (this.fd < 0) return badDescriptor;
    const reads = this.#isReading && this.held === undefined ? readable : 0;
    const writes = this.#pending === undefined ? 0 : writable;
    const error = this.#sockets.poller.watch(this, reads | writes);
    if (error !== 0) this.#sockets.turn.soon(() => this.#report(error));
    return error;
  }

  /** Reads once into the shared receive buffer (the inbox), after its first `filled` bytes. */
  read(filled: number): void {
    const { inbox, system } = this.#sockets;
    const result = system.read(this.fd, inbox, filled, this.windowBytes);
    // If the inbox already holds data (`filled` > 0), deliver that data and ignore an end of input
    // or an error. The next read reports the end.
    const length = filled > 0 ? filled + Math.max(result, 0) : result;
    this.readsLong = length >= shortReadBytesMax - 1;
    if (length > 0) this.#deliver(length);
    else if (length !== wouldBlock) this.#report(length === 0 ? endOfInput : length);
  }

  /** Handles the result of a batched read, which returns at most `shortReadBytesMax` - 1 bytes. */
  wasRead(bytes: Uint8Array, start: number, result: number): void {
    const { take } = this;
    const end = start + result;
    const isFull = result === shortReadBytesMax - 1;
    if ((this.interest & readable) === 0) {
      if (result > 0) this.held = bytes.slice(start, end);
    } else if (result <= 0) {
      if (result !== wouldBlock) this.#report(result === 0 ? endOfInput : result);
    } else if (take !== undefined && !isFull) {
      take(this.token, bytes, start, end);
    } else {
      this.#sockets.inbox.bytes.set(bytes.subarray(start, end));
      if (isFull) this.read(result);
      else this.#deliver(result);
    }
  }

  #deliverHeld(): void {
    const held = this.held;
    if (held === undefined || !this.#isReading || this.fd < 0) return;
    this.held = undefined;
    this.#watch();
    this.#sockets.inbox.bytes.set(held);
    this.#deliver(held.length);
  }

  /** Delivers the first `length` bytes of the inbox. */
  #deliver(length: number): void {
    const { take } = this;
    if (length < shortReadBytesMax && take !== undefined) {
      take(this.token, this.#sockets.inbox.bytes, 0, length);
      return;
    }
    const window = this.owner.read(length);
    if (window !== undefined) this.windowBytes = window.length;
  }

  #report(error: number): void {
    if (this.fd < 0) return;
    this.#isReading = false;
    this.owner.read(error);
    // If the owner has kept the connection half-open, update the watched events. If it has closed
    // the connection, `interest` is already 0.
    if (this.interest !== 0) this.#watch();
  }

  // Writing.

  writeBuffer(request: WriteRequest, bytes: Uint8Array): number {
    if (this.fd < 0) return badDescriptor;
    const { system } = this.#sockets;
    const result = this.#pending === undefined ? system.write(this.fd, bytes) : wouldBlock;
    return this.wasWritten(request, bytes, result);
  }

  /** Completes `writeBuffer` with the result of the system call, and queues the unsent bytes. */
  wasWritten(request: WriteRequest, bytes: Uint8Array, result: number): number {
    const isDone = result === bytes.length;
    this.#sockets.setWritePending(!isDone);
    if (isDone) return 0;
    if (this.fd < 0) return badDescriptor;
    if (result < 0 && result !== wouldBlock) return result;
    const rest = bytes.subarray(Math.max(result, 0));
    this.writeQueueSize += rest.length;
    this.#pending ??= [];
    this.#pending.push({ request, rest });
    return this.#watch();
  }

  /** Writes the queued output. Called when the socket is writable again. */
  writePending(): void {
    const pending = this.#pending ?? [];
    let done = 0;
    let status = 0;
    for (; done < pending.length; done++) {
      const write = pending[done];
      const result = this.#sockets.system.write(this.fd, write.rest);
      if (result < 0 && result !== wouldBlock) status = result;
      if (result < 0) break;
      this.writeQueueSize -= result;
      write.rest = write.rest.subarray(result);
      if (write.rest.length > 0) break;
    }
    const completed = pending.splice(0, status === 0 ? done : pending.length);
    if (pending.length === 0) {
      this.#pending = undefined;
      this.writeQueueSize = 0;
      this.#watch();
    }
    for (const { request } of completed) if (this.fd >= 0) request.oncomplete?.(status);
  }

  // Options and addresses.

  /**
   * A directly accepted socket needs no call, because it inherits TCP_NODELAY from its listener.
   */
  setNoDelay(isOn: boolean): number {
    return this.#nodeHandle?.setNoDelay?.(isOn) ?? 0;
  }

  setKeepAlive(isOn: boolean, idleSeconds: number): number {
    const seconds = isOn ? idleSeconds : 0;
    const arrival = this.#arrival;
    if (arrival?.keepAliveSeconds === seconds) return 0;
    if (arrival !== undefined) arrival.keepAliveSeconds = -1;
    arrival?.listener?.expectKeepAlive(seconds);
    return setKeepAlive(this.#sockets.system, this.fd, seconds);
  }

  getpeername(into: HandleAddress): number {
    if (this.#arrival === undefined) return this.#nodeHandle?.getpeername?.(into) ?? 0;
    const { address = '?', port = 0 } = this.#arrival.peer;
    into.address = address;
    into.port = port;
    return 0;
  }

  getsockname(into: HandleAddress): number {
    if (this.#arrival === undefined) return this.#nodeHandle?.getsockname?.(into) ?? 0;
    return this.#sockets.system.localAddress(this.fd, into);
  }

  // Ending.

  /**
   * Does nothing. Direct sockets are used only when sockets are meant to keep the process alive.
   */
  unref(): void {}

  /**
   * Stops direct I/O and returns Node's handle for the socket. Returns undefined instead if input
   * that has already been read would be lost, or if Node cannot open a handle for the socket.
   */
  release(): Handle | undefined {
    if (this.held !== undefined || this.#sockets.hasReadAhead(this)) return undefined;
    const handle = this.#nodeHandle ?? this.#sockets.nodeHandleOf(this.fd);
    if (handle !== undefined) this.#forget();
    return handle;
  }

  close(done: () => void): void {
    const { fd } = this;
    if (fd < 0) return;
    if (this.#nodeHandle === undefined) this.#sockets.poller.closing(this);
    this.#forget();
    if (this.#nodeHandle !== undefined) {
      this.#nodeHandle.close(done);
      return;
    }
    this.#sockets.system.close(fd);
    this.#sockets.turn.soon(done);
  }

  #forget(): void {
    this.#sockets.poller.watch(this, 0);
    this.fd = -1;
    this.#pending = undefined;
  }
}

/** Sets the keepalive time of a socket; 0 turns it off. Returns 0 or a negative error number. */
export function setKeepAlive(system: System, fd: number, seconds: number): number {
  const error = system.setOption(fd, keepAlive, seconds > 0 ? 1 : 0);
  if (error !== 0 || seconds === 0) return error;
  return (
    system.setOption(fd, keepAliveIdle, seconds) ||
    system.setOption(fd, keepAliveInterval, probeSeconds(seconds)) ||
    system.setOption(fd, keepAliveCount, keepAliveProbes)
  );
}
