/**
 * The options that make ioredis and node-redis use a socket in memory.
 *
 * (1) As on a network, a connection is never established during a chain of promise jobs. A
 *     framework may create a client, and listen for `ready` many `await`s later.
 */

import type { Socket } from 'node:net';
import { afterPromiseJobs, setImmediate } from '../../platforms/node/timers.ts';
import type { InProcessSocket } from './socket.ts';

export type OpenSocket<Options> = (options: Options, start?: Promise<unknown>) => InProcessSocket;

/** Returns a class for the `Connector` option of ioredis. */
export function connectorFor<Options>(open: OpenSocket<Options>): new (options: Options) => object {
  return class {
    readonly #options: Options;
    #socket: InProcessSocket | undefined;
    /**
     * ioredis adds its listeners one promise job after `connect`. If the socket had closed by then,
     * ioredis would wait for `process.nextTick`, which fake timers may hold back.
     */
    #listening: Promise<unknown> = Promise.resolve();

    constructor(options: Options) {
      this.#options = options;
    }

    check(): boolean {
      return true;
    }

    async connect(): Promise<InProcessSocket> {
      this.#listening = Promise.resolve().then().then();
      this.#socket = open(this.#options, afterPromiseJobs());
      return this.#socket;
    }

    disconnect(): void {
      const socket = this.#socket;
      if (socket === undefined) return;
      if (socket.connecting) {
        void this.#listening.then(() => socket.destroy());
        return;
      }
      socket.end();
      // A paused server would never close its side.
      setImmediate(() => socket.destroy());
    }
  };
}

/**
 * node-redis has no such option, but passes its `socket` options to Node's `connect` functions.
 * These are wrapped, and call the function under this key if the options have one.
 */
export const socketOpener = Symbol.for('starling.socketOpener');

/** Marks the options with which `open` connects to a server, for `starling/intercept`. */
export const ownClient = Symbol.for('starling.ownClient');

/** Undefined leaves the socket to the network. */
type Open = (options: never, start?: Promise<unknown>) => InProcessSocket | undefined;

/** Leaves a socket to the network, and learns if it connects. */
export interface RealRoute {
  connected(): void;
}

interface PathRoute {
  /** Can replace a socket that is asked for as client libraries do, with only an options object. */
  open(start: Promise<unknown>): object | undefined;
  /** Receives the real sockets. */
  watch(socket: Socket): Socket;
}

const wrapped = new Set<object>();
/** By the path of a Unix socket or a named pipe. */
const pathRoutes = new Map<unknown, PathRoute>();
let route: ((options: object) => Open | RealRoute | undefined) | undefined;
let openNext: Open | undefined;

/** Returns the part of node-redis's `socket` option that selects `open`. */
export function socketOptionsFor<Options>(open: (options: Options) => unknown): object {
  wrapAll();
  return { [socketOpener]: open };
}

/** Lets `choose` decide about the sockets whose options select nothing. */
export function routeSockets(choose: typeof route): void {
  wrapAll();
  route = choose;
}

/** Passes the sockets to `path` through `pathRoute`. Returns a function that ends this. */
export function routePath(path: string, pathRoute: PathRoute): () => void {
  wrap(process.getBuiltinModule('node:net'), ['connect', 'createConnection']);
  pathRoutes.set(path, pathRoute);
  return () => {
    if (pathRoutes.get(path) === pathRoute) pathRoutes.delete(path);
  };
}

/** Selects `open` for the socket that the running code is about to create. */
export function routeNextSocket(open: Open): void {
  openNext = open;
  void Promise.resolve().then(() => {
    openNext = undefined;
  });
}

function wrapAll(): void {
  wrap(process.getBuiltinModule('node:net'), ['connect', 'createConnection']);
  wrap(process.getBuiltinModule('node:tls'), ['connect']);
}

function wrap(module: object, names: readonly string[]): void {
  if (wrapped.has(module)) return;
  wrapped.add(module);
  const apply = (real: () => unknown, self: unknown, args: unknown[]): unknown => {
    const [options] = args;
    if (typeof options !== 'object' || options === null) return Reflect.apply(real, self, args);
    const isPlain = args.length === 1 && !(socketOpener in options);
    // ioredis keeps the slashes of `unix://`.
    const path = String(Reflect.get(options, 'path')).replace(/^\/+/, '/');
    const pathRoute = pathRoutes.get(path);
    const own = isPlain && pathRoute?.open(afterPromiseJobs());
    if (own) {
      openNext = undefined;
      return own;
    }
    const open: Open | RealRoute | undefined =
      Reflect.get(options, socketOpener) ?? openNext ?? route?.(options);
    openNext = undefined;
    if (typeof open === 'object') {
      const socket = Reflect.apply(real, self, args) as Partial<NodeJS.EventEmitter> | undefined;
      // A test may have replaced `connect` with a mock.
      socket?.once?.('connect', open.connected);
      return socket;
    }
    const opened = open?.(options as never, afterPromiseJobs());
    if (opened !== undefined) return opened;
    const socket = Reflect.apply(real, self, args) as Socket;
    return pathRoute?.watch(socket) ?? socket;
  };
  for (const name of names) {
    Reflect.set(module, name, new Proxy(Reflect.get(module, name), { apply }));
  }
}
