/**
 * Node's undocumented internal socket API, which is faster than `net.Socket`. Each `net.Socket`
 * wraps a native object called a handle, which provides everything that a connection needs.
 *
 *   accept    Accepting or connecting without creating a `net.Socket` takes a third of the time.
 *   receive   All handles read into one static buffer instead of allocating 64 KiB per read.
 *   send      One write request is reused as long as the kernel accepts every write in full. This
 *             avoids the stream machinery and a tick per write. Related writes are batched
 *             (outbox.ts).
 *
 * Every part of the API is checked before use. If a part is missing, the server falls back to
 * `net.Socket`, which behaves the same but is slower.
 *
 * (1) A write request that is in progress is never reused for another write, because that would
 *     abort the process.
 */
import { type Server, Socket } from 'node:net';
import { shortReadBytesMax, type TakeShortRead } from '../../../common/platform/network.ts';
import type { DirectSockets } from '../direct/direct-sockets.ts';
import { Inbox } from '../inbox.ts';
import { setImmediate } from '../timers.ts';
import { Outbox } from './outbox.ts';

export interface Handle {
  readonly writeQueueSize: number;
  /** Absent on Windows. */
  readonly fd?: number;
  /** Called for each read. It may return a new buffer for the next read. */
  onread: (this: Handle) => Uint8Array | undefined;
  /** Added by Starling: the connection that owns the handle. */
  owner: Owner;
  /**
   * Added by Starling: the function, if any, that receives reads below `shortReadBytesMax` bytes,
   * and the token that identifies the connection to that function.
   */
  take: TakeShortRead | undefined;
  token: number;
  useUserBuffer(bytes: Uint8Array): void;
  readStart(): number;
  readStop(): number;
  /** Returns 0 or a negative error number. */
  writeBuffer(request: WriteRequest, bytes: Uint8Array): number;
  close(done: () => void): void;
  /** Stops the handle from keeping the process alive. */
  unref(): void;
  /**
   * Exists only on direct handles, which bypass libuv and make their own system calls. A direct
   * handle cannot be passed to another thread, so this method gives it up and returns an ordinary
   * Node handle for the same socket. Returns undefined if that is not possible.
   */
  release?(): Handle | undefined;
  /** Exists only on direct handles: input that has been read, but not delivered. */
  readonly held?: Uint8Array | undefined;
  /** The remaining methods exist only on TCP handles. */
  setNoDelay?(isOn: boolean): number;
  setKeepAlive?(isOn: boolean, idleSeconds: number, everySeconds: number, probes: number): number;
  getpeername?(into: HandleAddress): number;
  getsockname?(into: HandleAddress): number;
}

export interface Owner {
  /** Receives the length of a read, or a negative error number. May return a new read buffer. */
  read(length: number): Uint8Array | undefined;
  /**
   * Called if a batched write was only partly sent or has failed. For a partial write, `result` is
   * the pending request. For a failed write, it is the error number.
   */
  wasCut(range: Uint8Array, result: WriteRequest | number): void;
}

export interface HandleAddress {
  address?: string;
  port?: number;
}

export interface WriteRequest {
  oncomplete?: (status: number) => void;
  /** Keeps the memory alive while the write is in progress. */
  buffer?: Uint8Array;
}

interface TcpHandle extends Handle {
  open(fd: number): number;
  onconnection?: (error: number, accepted: Handle | undefined) => void;
  listen(backlog: number): number;
  bind(address: string, port: number, flags?: number): number;
  bind6(address: string, port: number, flags: number): number;
  connect(request: ConnectRequest, address: string, port: number): number;
  connect6(request: ConnectRequest, address: string, port: number): number;
}

interface ConnectRequest {
  oncomplete?: (status: number) => void;
}

export interface Parts {
  readonly Tcp: new (kind: number) => TcpHandle;
  readonly socketKind: number;
  readonly ConnectRequest: new () => ConnectRequest;
  readonly WriteRequest: new () => WriteRequest;
  /** Node's `streamBaseState`: the results of this thread's last read and write. */
  readonly numbers: Int32Array;
  /** The index in `numbers` of the last read's length or negative error number. */
  readonly readAt: number;
  /** The index in `numbers` of the flag that says whether the last write is still in progress. */
  readonly isPendingAt: number;
}

const handleMethods = ['useUserBuffer', 'readStart', 'readStop', 'writeBuffer', 'close'];
const tcpMethods = ['getpeername', 'getsockname', 'setNoDelay', 'setKeepAlive', 'bind', 'connect'];

/** Returns this thread's internal socket API, or undefined if any part is missing. */
export function findSocketInternals(): SocketInternals | undefined {
  const parts = findParts();
  return parts === undefined ? undefined : new SocketInternals(parts);
}

export function findParts(): Parts | undefined {
  return withBindings((binding) => partsOf(binding('stream_wrap'), binding('tcp_wrap')));
}

type Binding = (name: string) => Record<string, unknown>;

/** Calls `look` with Node's internal bindings. Returns undefined if access is denied. */
export function withBindings<Found>(look: (binding: Binding) => Found): Found | undefined {
  const holder = process as unknown as { binding?: (name: string) => Record<string, unknown> };
  // Suppress the deprecation warning of `process.binding`, which is useless to an embedding
  // application. With `--no-deprecation`, warnings are already off and `noDeprecation` is
  // read-only.
  const warnsNot = process.noDeprecation === true;
  if (!warnsNot) process.noDeprecation = true;
  try {
    return look((name) => holder.binding?.(name) ?? {});
  } catch {
    return undefined;
  } finally {
    if (!warnsNot) process.noDeprecation = false;
  }
}

function partsOf(stream: Record<string, unknown>, tcp: Record<string, unknown>): Parts | undefined {
  const { kLastWriteWasAsync, kReadBytesOrError, streamBaseState, WriteWrap } = stream;
  const { constants, TCP, TCPConnectWrap } = tcp;
  const socketKind = (constants as { SOCKET?: unknown } | undefined)?.SOCKET;
  const isKnown =
    streamBaseState instanceof Int32Array &&
    typeof kReadBytesOrError === 'number' &&
    typeof kLastWriteWasAsync === 'number' &&
    typeof socketKind === 'number' &&
    [WriteWrap, TCP, TCPConnectWrap].every((found) => typeof found === 'function');
  if (!isKnown) return undefined;
  const methods = (TCP as { prototype: object }).prototype;
  const has = (name: string): boolean => typeof Reflect.get(methods, name, {}) === 'function';
  if (!('onread' in methods) || ![...handleMethods, ...tcpMethods].every(has)) return undefined;
  return {
    Tcp: TCP as Parts['Tcp'],
    socketKind,
    ConnectRequest: TCPConnectWrap as Parts['ConnectRequest'],
    WriteRequest: WriteWrap as Parts['WriteRequest'],
    numbers: streamBaseState,
    readAt: kReadBytesOrError,
    isPendingAt: kLastWriteWasAsync,
  };
}

/**
 * Returns bytes[start, end) as the typed array that a write needs. Creating a subarray costs 100
 * ns, so writers cache their subarrays and pass them whole.
 */
export function rangeOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return start === 0 && end === bytes.length ? bytes : bytes.subarray(start, end);
}

export class SocketInternals {
  readonly parts: Parts;
  readonly inbox = new Inbox();
  readonly outbox: Outbox;
  /**
   * Dispatches a read to the handle's owner. All handles share this one function, so the data that
   * it uses stays in the CPU cache.
   */
  readonly onread: (this: Handle) => Uint8Array | undefined;
  #idle: WriteRequest;

  constructor(parts: Parts) {
    const { numbers, readAt } = parts;
    this.parts = parts;
    this.outbox = new Outbox(parts);
    this.#idle = new parts.WriteRequest();
    const { bytes } = this.inbox;
    this.onread = function () {
      const length = numbers[readAt];
      const { take } = this;
      if (length > 0 && length < shortReadBytesMax && take !== undefined) {
        take(this.token, bytes, 0, length);
        return undefined;
      }
      return this.owner.read(length);
    };
  }

  /** If set, connections that are opened later bypass libuv and use direct system calls. */
  get direct(): DirectSockets | undefined {
    return this.outbox.direct;
  }

  set direct(direct: DirectSockets | undefined) {
    this.outbox.direct = direct;
  }

  /**
   * Writes bytes[start, end). Returns undefined if the kernel accepted everything, the request if
   * the write is pending (the caller sets `oncomplete`), or a negative error number.
   */
  write(
    handle: Handle,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): WriteRequest | number | undefined {
    const { isPendingAt, numbers, WriteRequest } = this.parts;
    const request = this.#idle;
    const range = rangeOf(bytes, start, end);
    const error = handle.writeBuffer(request, range);
    if (error === 0 && numbers[isPendingAt] === 0) return undefined;
    this.#idle = new WriteRequest();
    if (error !== 0) return error;
    request.buffer = range;
    return request;
  }

  /**
   * Makes a TLS socket decrypt into `inbox`, the shared receive buffer, instead of allocating a
   * buffer for each read. `take` receives the length of each read. While the socket is paused or
   * has buffered data, reads still go through its Node stream. Errors and the end of the input
   * always do.
   */
  divertReads(socket: Socket, take: (length: number) => void): void {
    const handle = (socket as unknown as { _handle: (Handle & { reading: boolean }) | null })
      ._handle;
    if (typeof handle?.useUserBuffer !== 'function' || typeof handle.onread !== 'function') return;
    const { numbers, readAt } = this.parts;
    const { bytes } = this.inbox;
    const { onread } = handle;
    handle.useUserBuffer(bytes);
    handle.onread = () => {
      const length = numbers[readAt];
      if (length <= 0) return onread.call(handle);
      if (socket.readableFlowing === true && socket.readableLength === 0) take(length);
      else if (!socket.destroyed && !socket.push(Buffer.from(bytes.subarray(0, length)))) {
        handle.reading = false;
        handle.readStop();
      }
      return undefined;
    };
  }

  /**
   * Connects to a numeric address, optionally from the local address `from`. `done` is called
   * asynchronously with the handle or a negative error number; `begun` is called synchronously with
   * the handle. Returns a function that cancels the attempt, after which `done` gets an error.
   */
  connect(
    to: { readonly host: string; readonly port: number; readonly from?: string },
    done: (result: Handle | number) => void,
    begun: (handle: Handle) => void = () => {},
  ): () => void {
    const { ConnectRequest, socketKind, Tcp } = this.parts;
    const handle = new Tcp(socketKind);
    const request = new ConnectRequest();
    const finish = (status: number): void => {
      if (status !== 0) handle.close(() => {});
      done(status === 0 ? handle : status);
    };
    request.oncomplete = finish;
    const { from, host, port } = to;
    const isSix = host.includes(':');
    let error = 0;
    if (from !== undefined) error = isSix ? handle.bind6(from, 0, 0) : handle.bind(from, 0);
    if (error === 0) {
      error = isSix ? handle.connect6(request, host, port) : handle.connect(request, host, port);
    }
    if (error !== 0) setImmediate(finish, error);
    else begun(handle);
    return () => handle.close(() => {});
  }
}

/**
 * Intercepts accepted handles before Node wraps them in sockets. `accepted` receives a handle or an
 * error number. If this Node version lacks the hook, the server continues to emit sockets.
 */
export function acceptHandles(server: Server, accepted: (result: Handle | number) => void): void {
  const listener = (server as unknown as { _handle: Record<string, unknown> | null })._handle;
  if (typeof listener?.onconnection !== 'function') return;
  listener.onconnection = (error: number, handle: Handle): void => {
    accepted(error === 0 || error === undefined ? handle : error);
  };
}

/** Returns the descriptor of a listening server or a socket, or -1. */
export function descriptorOf(owner: Server | Socket): number {
  return (owner as unknown as { _handle: Handle | null })._handle?.fd ?? -1;
}

/**
 * Closes a listening server and drops its callbacks. A minor garbage collection frees neither the
 * listener's handle nor anything that the handle references. In a test that starts many servers,
 * the callbacks would therefore keep all of those servers in memory.
 */
export function closeListener(server: Server): void {
  const listener = (server as unknown as { _handle: Record<string, unknown> | null })._handle;
  if (typeof listener?.onconnection === 'function') listener.onconnection = refuse;
  server.close(() => server.removeAllListeners());
}

function refuse(_error: number, handle: Handle | undefined): void {
  handle?.close(() => {});
}

/** Detaches the handle from a newly connected socket, and destroys the socket. */
export function detachHandle(socket: Socket): Handle | undefined {
  const holder = socket as unknown as { _handle: Handle | null };
  const handle = holder._handle;
  if (handle === null) return undefined;
  holder._handle = null;
  socket.removeAllListeners();
  // Without a handle this closes nothing.
  socket.destroy();
  return handle;
}

/** Wraps a handle in a socket; the inverse of `detachHandle`. */
export function socketOf(handle: Handle): Socket {
  return new Socket({ handle, pauseOnCreate: true, readable: true, writable: true } as object);
}
