/**
 * An IPC pipe that passes sockets between threads, in the same way as Node passes them to a child
 * process. The receiver gets its own descriptor, and unread data stays in the kernel.
 *
 *   1. The sender listens on a Unix socket in a private directory, and the receiver connects. The
 *      directory is then removed.
 *   2. Each message is a connection ID and a newline, and carries one handle, which is Node's
 *      internal object for a socket.
 *
 * This uses undocumented parts of Node (`docs/decisions/network.md`). `findPipes` checks that
 * they exist. If they do not, I/O threads are not available.
 *
 * (1) When the listener accepts a connection, Node creates a pipe without IPC support. We therefore
 *     open a second pipe, with IPC support, on the same descriptor. Both pipes are kept until the
 *     process exits, because closing either would close the descriptor that they share.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Failure } from '../../../common/platform/failure.ts';
import { attempt, failureOfNumber } from '../failures.ts';
import { type Handle, type WriteRequest, withBindings } from '../network/socket-internals.ts';
import { setImmediate } from '../timers.ts';

interface PipeHandle extends Handle {
  onconnection: (status: number, accepted: PipeHandle) => void;
  pendingHandle: Handle | null | undefined;
  ref(): void;
  bind(path: string): number;
  listen(backlog: number): number;
  open(descriptor: number): number;
  connect(request: { oncomplete?: (status: number) => void }, path: string): number;
  writeUtf8String(request: WriteRequest, text: string, handle: Handle): number;
}

export interface Pipes {
  readonly Pipe: new (kind: number) => PipeHandle;
  readonly socketKind: number;
  readonly serverKind: number;
  readonly handleKind: number;
  readonly ConnectRequest: new () => { oncomplete?: (status: number) => void };
  readonly WriteRequest: new () => WriteRequest;
  readonly numbers: Int32Array;
  readonly readAt: number;
}

const methods = ['bind', 'connect', 'listen', 'open', 'writeUtf8String'];

/** Returns undefined if sockets cannot be passed between threads. Only Linux is supported. */
export function findPipes(): Pipes | undefined {
  if (process.platform !== 'linux') return undefined;
  return withBindings((binding) => {
    const { constants, Pipe, PipeConnectWrap } = binding('pipe_wrap');
    const { kReadBytesOrError, streamBaseState, WriteWrap } = binding('stream_wrap');
    const { IPC, SERVER, SOCKET } = (constants ?? {}) as Record<string, unknown>;
    const prototype = (Pipe as { prototype?: object } | undefined)?.prototype ?? {};
    const isKnown =
      typeof IPC === 'number' &&
      typeof SOCKET === 'number' &&
      typeof SERVER === 'number' &&
      typeof kReadBytesOrError === 'number' &&
      streamBaseState instanceof Int32Array &&
      [PipeConnectWrap, WriteWrap].every((found) => typeof found === 'function') &&
      methods.every((name) => typeof Reflect.get(prototype, name, {}) === 'function');
    if (!isKnown) return undefined;
    return {
      Pipe: Pipe as Pipes['Pipe'],
      socketKind: SOCKET,
      serverKind: SERVER,
      handleKind: IPC,
      ConnectRequest: PipeConnectWrap as Pipes['ConnectRequest'],
      WriteRequest: WriteWrap as Pipes['WriteRequest'],
      numbers: streamBaseState,
      readAt: kReadBytesOrError,
    };
  });
}

/** One end of the pipe. It can both send and receive handles. */
export class HandlePipe {
  readonly #pipes: Pipes;
  readonly #pipe: PipeHandle;

  constructor(pipes: Pipes, pipe: PipeHandle) {
    this.#pipes = pipes;
    this.#pipe = pipe;
  }

  /**
   * Sends a handle, which also stays open in this thread. `sent` is called asynchronously with the
   * result.
   */
  send(handle: Handle, id: number, sent: (isSent: boolean) => void): void {
    const request = new this.#pipes.WriteRequest();
    request.oncomplete = (status) => sent(status === 0);
    const error = this.#pipe.writeUtf8String(request, `${id}\n`, handle);
    if (error !== 0) setImmediate(sent, false);
  }

  /**
   * Starts receiving. If the process has run out of descriptors, `received` gets undefined instead
   * of a handle.
   */
  receive(received: (id: number, handle: Handle | undefined) => void): void {
    const { numbers, readAt } = this.#pipes;
    const pipe = this.#pipe;
    const bytes = Buffer.alloc(messageBytesMax);
    pipe.useUserBuffer(bytes);
    pipe.onread = () => {
      const length = numbers[readAt];
      const handle = pipe.pendingHandle ?? undefined;
      pipe.pendingHandle = null;
      if (length > 0) received(Number.parseInt(bytes.toString('latin1', 0, length), 10), handle);
      return undefined;
    };
    pipe.readStart();
  }
}

const messageBytesMax = 64;

export interface Meeting {
  /** The path that the other thread connects to. */
  readonly path: string;
  /** Stops listening and removes the socket. */
  cancel(): void;
}

/** Waits for another thread to connect. */
export function meetThread(pipes: Pipes, met: (pipe: HandlePipe) => void): Meeting | Failure {
  const directory = attempt(() => mkdtempSync(join(tmpdir(), 'starling-')));
  if (directory instanceof Failure) return directory;
  const path = join(directory, 'thread');
  const listener = new pipes.Pipe(pipes.serverKind);
  let isOver = false;
  const cancel = (): void => {
    if (isOver) return;
    isOver = true;
    listener.close(() => {});
    rmSync(directory, { recursive: true, force: true });
  };
  listener.onconnection = (status, accepted) => {
    if (status !== 0 || isOver) return;
    cancel();
    met(new HandlePipe(pipes, openAgain(pipes, accepted)));
  };
  const error = listener.bind(path) || listener.listen(1);
  if (error === 0) return { path, cancel };
  cancel();
  return failureOfNumber(error);
}

/** The pipes that Node accepted without IPC support. They are never closed; see (1). */
const accepted: PipeHandle[] = [];

function openAgain(pipes: Pipes, plain: PipeHandle): PipeHandle {
  const pipe = new pipes.Pipe(pipes.handleKind);
  pipe.open(plain.fd ?? -1);
  pipe.unref();
  plain.unref();
  accepted.push(plain);
  return pipe;
}

/** Connects to the thread that listens on `path`. */
export function connectToThread(
  pipes: Pipes,
  path: string,
  connected: (pipe: HandlePipe) => void,
): void {
  const pipe = new pipes.Pipe(pipes.handleKind);
  const request = new pipes.ConnectRequest();
  request.oncomplete = (status) => {
    if (status !== 0) throw new Error(failureOfNumber(status).message);
    connected(new HandlePipe(pipes, pipe));
  };
  const error = pipe.connect(request, path);
  if (error !== 0) throw new Error(failureOfNumber(error).message);
}
