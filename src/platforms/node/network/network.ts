/**
 * Implements `Network`: listening and connecting. Connections use Node's internal handles if they
 * are available (`socket-internals.ts`, `handle-connection.ts`), and otherwise `net.Socket`
 * (`socket-connection.ts`).
 */
import { existsSync, unlinkSync } from 'node:fs';
import {
  createServer,
  isIP,
  type ListenOptions,
  type Server,
  Socket,
  type SocketConnectOpts,
} from 'node:net';
import { dirname } from 'node:path';
import type { Server as TlsServer } from 'node:tls';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { type Done, Failure, failure } from '../../../common/platform/failure.ts';
import type {
  Connecting,
  Connection,
  ConnectionHandler,
  ConnectTo,
  ListenAt,
  Listening,
  Network,
  NetworkBackend,
  NetworkThread,
  TlsSettings,
} from '../../../common/platform/network.ts';
import { listenDirectly } from '../direct/direct-listener.ts';
import { openDirect, tryDirect } from '../direct/start.ts';
import { attemptVoid, failureOf, failureOfNumber } from '../failures.ts';
import { Inbox } from '../inbox.ts';
import { findPipes } from '../io-threads/handle-pipe.ts';
import { IoThreadPool } from '../io-threads/io-threads.ts';
import { Turn } from '../turn.ts';
import {
  onWindows,
  processDirectory,
  socketPath,
  type WorkingDirectory,
} from '../working-directory.ts';
import { connectDefaults, names } from './addresses.ts';
import { HandleConnection } from './handle-connection.ts';
import { SocketConnection } from './socket-connection.ts';
import {
  acceptHandles,
  closeListener,
  descriptorOf,
  detachHandle,
  type Handle,
  type SocketInternals,
  socketOf,
} from './socket-internals.ts';
import { whenProbed } from './socket-internals-probe.ts';
import type { Tls } from './tls.ts';
import * as deferredTls from './tls.ts';
import { TlsConnection } from './tls-connection.ts';

export interface NetworkOptions {
  /** The base directory for relative Unix socket paths. */
  readonly directory?: WorkingDirectory;
  /** Whether sockets keep the process alive. Default: true. */
  readonly keepsProcess?: boolean;
  /** Tracks the current event loop turn. The platform's clock uses the same object. */
  readonly turn?: Turn;
  /** Called with each new set of TLS settings. */
  readonly secured?: (tls: Tls) => void;
}

/** Without `internals`, only Node's documented socket API is used. */
export function nodeNetwork(
  internals: SocketInternals | undefined,
  options: NetworkOptions = {},
): Network {
  return new NodeNetwork(internals, options);
}

/** The events of one attempt to connect. */
interface Attempt {
  announce(connection: Connection): void;
  failed(why: Failure): void;
  reached(): void;
  /** The host name no longer has the address that was used. Absent if no old one may be. */
  readonly outdated: (() => void) | undefined;
}

const queueMin = 4096;

class NodeNetwork implements Network {
  readonly #inbox: Inbox;
  #internals: SocketInternals | undefined;
  readonly #directory: WorkingDirectory;
  readonly #keepsProcess: boolean;
  readonly #turn: Turn;
  readonly #secured: NetworkOptions['secured'];
  #tls: Tls | undefined;
  #ioThreads: IoThreadPool | undefined;

  constructor(internals: SocketInternals | undefined, options: NetworkOptions) {
    this.#internals = internals;
    this.#directory = options.directory ?? processDirectory;
    this.#keepsProcess = options.keepsProcess ?? true;
    this.#turn = options.turn ?? new Turn();
    this.#secured = options.secured;
    this.#inbox = internals?.inbox ?? new Inbox();
  }

  useBackend(wanted: NetworkBackend, done: () => void): void {
    const internals = this.#keepsProcess ? this.#internals : undefined;
    const sockets = internals === undefined ? undefined : openDirect(internals, this.#turn, wanted);
    if (internals === undefined || sockets === undefined) {
      done();
      return;
    }
    tryDirect(sockets, (works) => {
      if (works) internals.direct = sockets;
      if (works || sockets.backend === 'aio') done();
      else this.useBackend('aio', done);
    });
  }

  get backend(): NetworkBackend {
    return this.#internals?.direct?.backend ?? 'libuv';
  }

  listen(at: ListenAt, accepted: (connection: Connection) => void, done: Done<Listening>): void {
    const internals = this.#internals;
    if (internals === undefined) {
      this.#listen(at, accepted, done);
      return;
    }
    whenProbed(internals, (areGood) => {
      if (!areGood) this.#internals = undefined;
      this.#listen(at, accepted, done);
    });
  }

  #listen(at: ListenAt, accepted: (connection: Connection) => void, done: Done<Listening>): void {
    const path = 'path' in at ? at.path : '';
    const isTls = 'isTls' in at && at.isTls === true;
    const handshake = this.#handshakes(at, accepted);
    const server = isTls
      ? createServer(handshake)
      : createServer({ pauseOnConnect: true }, (socket) => {
          this.#startSocket(socket, path, accepted);
        });
    if (!this.#keepsProcess) server.unref();
    const refusedBeforeListening = (error: Error): void => {
      if (isTakenByIpv4(at, error)) {
        done(new Failure('EAFNOSUPPORT', 'Address family not supported by protocol'));
        return;
      }
      // libuv reports EACCES if the directory of a Unix socket does not exist.
      const hasDirectory =
        path === '' || onWindows || existsSync(this.#directory.at(dirname(path)));
      done(hasDirectory ? failureOf(error) : failure('ENOENT'));
    };
    server.once('error', refusedBeforeListening);
    server.once('listening', () => {
      server.off('error', refusedBeforeListening);
      server.on('error', (error) => at.refused?.(failureOf(error)));
      const address = server.address();
      const port = typeof address === 'object' && address !== null ? address.port : 0;
      let close = (): void => closeListener(server);
      if (this.#internals !== undefined && !isTls) {
        close = this.#acceptHandles(server, at, accepted);
      } else if (isTls && this.#ioThreads !== undefined && at.forClients === true) {
        const refused = (why: Failure) => at.refused?.(why);
        acceptHandles(server, (result) => {
          if (typeof result === 'number') refused(failureOfNumber(result));
          // I/O threads do not report the names in client certificates. If those names are needed,
          // the main thread does the handshake.
          else if (
            this.#tls?.namesClients === true ||
            this.#ioThreads?.openTls(result, accepted, refused) !== true
          ) {
            handshake(socketOf(result));
          }
        });
      }
      done({ port, close });
    });
    if (!('path' in at)) {
      server.listen(listenOptions(at));
      return;
    }
    const file = socketPath(this.#directory, at.path);
    if (file instanceof Failure) {
      this.#turn.soon(() => done(file));
      return;
    }
    if (onWindows) {
      server.listen({ path: file, exclusive });
      return;
    }
    attemptVoid(() => unlinkSync(file));
    withMode(at.mode, () => server.listen({ path: file, backlog: queueOf(at), exclusive }));
    // Node emits the event through `process.nextTick`, which a test's fake timers may hold back.
    if (server.listening) this.#turn.soon(() => server.emit('listening'));
  }

  /**
   * Accepts connections as bare handles, without `net.Socket` objects. Returns a function that
   * stops listening.
   */
  #acceptHandles(server: Server, at: ListenAt, accepted: (connection: Connection) => void) {
    const internals = this.#internals as SocketInternals;
    const take = (result: Handle | number): void => {
      if (typeof result === 'number') at.refused?.(failureOfNumber(result));
      else if (this.#ioThreads === undefined || !('host' in at) || at.forClients !== true) {
        this.#start(result, internals, 'path' in at ? at.path : '', accepted);
      } else this.#ioThreads.open(result, accepted);
    };
    // Accepting connections by direct system calls requires closing Node's listener. For a Unix
    // socket, closing it would remove the socket file, so only TCP uses direct calls here.
    const direct = 'host' in at ? internals.direct : undefined;
    const listener = direct && listenDirectly(direct, descriptorOf(server), take);
    if (listener === undefined) {
      acceptHandles(server, take);
      return () => closeListener(server);
    }
    closeListener(server);
    return () => listener.close();
  }

  resolve(name: string, done: Done<string>): void {
    names.lookUp(unicodeText(name), (found) => done(found instanceof Failure ? found : found[0]));
  }

  secure(settings: TlsSettings): string | undefined {
    const read = deferredTls.readTls(settings, this.#directory, this.#tls);
    if (typeof read === 'string') return read;
    this.#tls = read;
    this.#secured?.(read);
    this.#ioThreads?.secure(read.serverParts);
    return undefined;
  }

  /** Returns a function that runs the TLS handshake on a socket and then calls `accepted`. */
  #handshakes(at: ListenAt, accepted: (connection: Connection) => void): (socket: Socket) => void {
    let tls: Tls | undefined;
    let server: TlsServer | undefined;
    const refuse = (why: string) => at.refused?.(new Failure('EPROTO', why));
    return (socket) => {
      if (tls !== this.#tls) {
        tls = this.#tls;
        server =
          tls === undefined
            ? undefined
            : deferredTls.tlsServer(
                tls.serverParts,
                (socket) => this.#startTls(socket, accepted),
                refuse,
              );
      }
      if (server === undefined) socket.destroy();
      else server.emit('connection', socket);
    };
  }

  #startTls(socket: Socket, announce: (connection: Connection) => void): void {
    if (!this.#keepsProcess) socket.unref();
    const connection = new TlsConnection(socket, this.#inbox, '');
    if (this.#internals !== undefined) connection.useInternals(this.#internals);
    announce(connection);
    connection.start();
  }

  startThreads(count: number, ended: (why: Failure) => void, done: Done<undefined>): void {
    this.#prepareThreads(ended, done)?.start(count, done);
  }

  startThreadsWhenBusy(count: number, ended: (why: Failure) => void, done: Done<undefined>): void {
    this.#prepareThreads(ended, done)?.startWhenBusy(count, done);
  }

  #prepareThreads(ended: (why: Failure) => void, done: Done<undefined>): IoThreadPool | undefined {
    const internals = this.#internals;
    const pipes = findPipes();
    if (pipes === undefined || internals === undefined) {
      const why = new Failure('ENOSYS', 'sockets cannot move between threads here');
      this.#turn.soon(() => done(why));
      return undefined;
    }
    this.#ioThreads = new IoThreadPool({ internals, pipes, turn: this.#turn, ended });
    if (this.#tls !== undefined) this.#ioThreads.secure(this.#tls.serverParts);
    return this.#ioThreads;
  }

  get threads(): readonly NetworkThread[] {
    return this.#ioThreads?.all ?? [];
  }

  useThreadsByLoad(isByLoad: boolean): void {
    if (this.#ioThreads !== undefined) this.#ioThreads.isByLoad = isByLoad;
  }

  batchWrites(work: () => void): void {
    const outbox = this.#internals?.outbox;
    if (outbox === undefined) {
      work();
      return;
    }
    outbox.isOpen = true;
    try {
      work();
    } finally {
      outbox.isOpen = false;
      outbox.send();
    }
  }

  #start(
    handle: Handle,
    internals: SocketInternals,
    unixPath: string,
    announce: (connection: Connection) => void,
  ): void {
    if (!this.#keepsProcess) handle.unref();
    const connection = new HandleConnection(handle, internals, unixPath);
    announce(connection);
    connection.start();
  }

  #startSocket(socket: Socket, unixPath: string, announce: (connection: Connection) => void): void {
    if (!this.#keepsProcess) socket.unref();
    const connection = new SocketConnection(socket, this.#inbox, unixPath);
    announce(connection);
    connection.start();
  }

  connect(to: ConnectTo, handler: ConnectionHandler, done: Done<Connection>): Connecting {
    const internals = this.#internals;
    let isWaiting = true;
    let isReached = false;
    let opened: Connection | undefined;
    const reached = (): void => {
      isReached = true;
    };
    const answer = (result: Connection | Failure): void => {
      if (isWaiting) done(result);
      isWaiting = false;
    };
    const announce = (connection: Connection): void => {
      opened = connection;
      connection.handler = handler;
      answer(connection);
    };
    const cancel = (): void => {
      if (!isWaiting) return;
      giveUp();
      this.#turn.soon(() => answer(failure('ECANCELED')));
    };
    const close = (): void => (opened === undefined ? cancel() : opened.destroy());
    const outdated = 'host' in to && to.provesIdentity === true ? close : undefined;
    const attempt = { announce, failed: answer, outdated, reached };
    const giveUp =
      'isTls' in to && to.isTls === true
        ? this.#connectTls(to, attempt)
        : internals !== undefined && 'host' in to && isIP(to.host) !== 0
          ? internals.connect(to, (result) => {
              if (typeof result === 'number') answer(failureOfNumber(result));
              else this.#start(result, internals, '', announce);
            })
          : this.#connectSocket(to, attempt);
    return {
      get isReached() {
        return isReached;
      },
      cancel,
    };
  }

  #connectTls(
    to: Exclude<ConnectTo, { path: string }>,
    { announce, failed, outdated, reached }: Attempt,
  ): () => void {
    const tls = this.#tls;
    if (tls === undefined) {
      this.#turn.soon(() => failed(new Failure('EPROTO', 'TLS is not configured')));
      return () => {};
    }
    const fail = (error: Error): void => failed(tlsFailure(error));
    const secured = (): void => {
      socket.off('error', fail);
      this.#startTls(socket, announce);
    };
    const socket = tls.connect(to, secured, outdated);
    socket.once('error', fail).once('connect', reached);
    return () => void socket.destroy();
  }

  /** Connects with a `net.Socket`, which resolves host names. Returns a cancel function. */
  #connectSocket(to: ConnectTo, { announce, failed, outdated }: Attempt): () => void {
    const path = 'path' in to ? to.path : '';
    const socket = new Socket();
    socket.once('error', (error) => failed(failureOf(error)));
    socket.once('connect', () => {
      const internals = this.#internals;
      const handle = internals === undefined ? undefined : detachHandle(socket);
      if (internals !== undefined && handle !== undefined) {
        this.#start(handle, internals, path, announce);
        return;
      }
      this.#startSocket(socket, path, announce);
    });
    const options = connectOptions(to, this.#directory);
    if (options instanceof Failure) this.#turn.soon(() => failed(failureOf(options)));
    else socket.connect({ ...options, ...connectDefaults(outdated) });
    return () => void socket.destroy();
  }
}

/** Converts a system or handshake error to a `Failure`. */
function tlsFailure(error: Error): Failure {
  const { code, message } = failureOf(error);
  return new Failure(code, message === error.message ? deferredTls.reasonOf(error) : message);
}

function connectOptions(to: ConnectTo, directory: WorkingDirectory): SocketConnectOpts | Failure {
  if ('path' in to) {
    const path = socketPath(directory, to.path);
    return path instanceof Failure ? path : { path };
  }
  const from = to.from === undefined ? {} : { localAddress: to.from };
  return { host: to.host, port: to.port, ...from };
}

/**
 * Returns the listen backlog, which is at least `queueMin`. Node accepts one connection per event
 * loop turn, whereas Redis accepts up to 1000. A backlog that suits Redis would therefore overflow
 * in a burst of connections, and most clients would have to wait 1 or 3 s to retry. The kernel
 * applies its own limit to the backlog.
 */
function queueOf({ backlog }: ListenAt): number {
  return Math.max(backlog, queueMin);
}

/**
 * Returns true if listening on `::` failed because Deno binds that address for IPv4 as well, and
 * 0.0.0.0 is already bound. In that case the server runs as it would on a machine without IPv6.
 */
function isTakenByIpv4(at: ListenAt, error: NodeJS.ErrnoException): boolean {
  return (
    'deno' in process.versions && 'host' in at && at.host === '::' && error.code === 'EADDRINUSE'
  );
}

/** Otherwise the primary of `node:cluster` owns a worker's listener, and `disconnect` closes it. */
const exclusive = true;

function listenOptions(at: Exclude<ListenAt, { path: string }>): ListenOptions {
  // Only IPv6 addresses contain a colon. Avoid Node's `isIPv6`, whose first call takes
  // milliseconds.
  const ipv6Only = at.host.includes(':');
  return { host: at.host, port: at.port, backlog: queueOf(at), ipv6Only, exclusive };
}

/** Uses the umask so that the socket file never has wider permissions than `mode`. */
function withMode(mode: number | undefined, run: () => void): void {
  if (mode === undefined) {
    run();
    return;
  }
  const before = process.umask(0o777 & ~mode);
  run();
  process.umask(before);
}
