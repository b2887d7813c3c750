/**
 * Keeps a test that runs under a preset from reaching another Redis server, such as the developer's
 * own at a hard-coded port 6379. A FLUSHDB of the test would empty that server.
 *
 * (1) A connection counts if it goes to port 6379 or begins with a RESP request, whichever library
 *     makes it. It is closed before any request is sent, unless Starling has started its server,
 *     that server descends from the runner, or STARLING_REAL_SERVERS names it.
 * (2) The decision is made when the connection is established, because a client may be created
 *     before the test starts its server.
 * (3) The state is kept on Node's `net` module, which all sandboxes and copies of this package
 *     share.
 * (4) Upstash's client uses `fetch`, whose connections are shared and may use HTTP/2. Its requests
 *     are recognized by their headers instead.
 * (5) A runner in watch mode outlives its servers, and any program may take their ports afterwards.
 */
import type { Server, Socket } from 'node:net';
import { isDatabaseSocket } from '../../host/local-socket.ts';
import { descendsFromRunner } from './own-servers.ts';

interface Watch {
  /** The local ports and socket paths of this process's servers, while they run; see (5). */
  readonly own: Set<number | string>;
  readonly intended: Set<string>;
  /** Undefined between test files. */
  file: TestFile | undefined;
}

interface TestFile {
  /** Jest gives each file a copy of the environment. */
  readonly scope: { readonly process: Pick<NodeJS.Process, 'env'>; fetch?: typeof fetch };
  /** The addresses that the file was warned of. */
  readonly warned: Set<string>;
  /** The ports and paths whose servers descend from the runner. */
  readonly descendants: Set<number | string>;
}

interface Target {
  readonly host: string;
  readonly port: number;
  readonly path: string | undefined;
  readonly name: string;
}

const watchKey = Symbol.for('starling.strayConnections.2');
const loopback = /^(?:localhost|(?:::ffff:)?127\.[\d.]+|0\.0\.0\.0|\[?::1?\]?)$/i;
const fetchKey = Symbol.for('starling.strayRequests');
const inheritedPortsMax = 100;
const redisPort = 6379;
const portsOfSchemes: Readonly<Record<string, number>> = { http: 80, https: 443 };
const code = 'STARLING_REAL_CONNECTION';
const request = /^\*\d+\r\n(?:\$|$)/;

/** Watches the connections of a test file. Returns a function that ends this. */
export function watchConnections(scope: TestFile['scope']): () => void {
  const watch = installed() ?? install();
  const file = { scope, warned: new Set<string>(), descendants: new Set<number | string>() };
  watch.file = file;
  guardFetch(scope, watch);
  return () => {
    if (watch.file === file) watch.file = undefined;
  };
}

/**
 * For a server on another thread, whose sockets this thread does not see. The workers of a runner
 * inherit the variable from its global set-up. Returns a function to call when the server has
 * ended.
 */
export function noteOwnPort(port: number): () => void {
  const { env } = process;
  const others = (): string[] =>
    env.STARLING_OWN_PORTS?.split(',').filter((one) => one !== '' && one !== String(port)) ?? [];
  installed()?.own.add(port);
  env.STARLING_OWN_PORTS = [...others(), port].slice(-inheritedPortsMax).join();
  return () => {
    installed()?.own.delete(port);
    env.STARLING_OWN_PORTS = others().join();
  };
}

/** Exempts the next connection to this address, as for `server.load('redis://localhost:6379')`. */
export function noteIntendedConnection(host: string, port: number, path?: string): void {
  installed()?.intended.add(path || `${host}:${port}`);
}

function installed(): Watch | undefined {
  return Reflect.get(process.getBuiltinModule('node:net'), watchKey);
}

function install(): Watch {
  const net = process.getBuiltinModule('node:net');
  const watch: Watch = { own: new Set(inheritedPorts()), intended: new Set(), file: undefined };
  Object.defineProperty(net, watchKey, { value: watch });
  const listeners = new Map<number | string, Set<Server>>();
  net.Server.prototype.listen = new Proxy(net.Server.prototype.listen, {
    apply(listen, server: Server, args) {
      server.prependOnceListener('listening', () => {
        const address = server.address();
        if (address === null) return;
        const at = typeof address === 'string' ? address : address.port;
        listeners.set(at, (listeners.get(at) ?? new Set<Server>()).add(server));
        watch.own.add(at);
        server.prependOnceListener('close', () => {
          listeners.get(at)?.delete(server);
          if (listeners.get(at)?.size !== 0) return;
          listeners.delete(at);
          watch.own.delete(at);
        });
      });
      return Reflect.apply(listen, server, args);
    },
  });
  net.Socket.prototype.connect = new Proxy(net.Socket.prototype.connect, {
    apply(connect, socket: Socket, args) {
      const target = targetOf(args);
      // Node's `connect` resets the socket's `write`, so the guard comes second.
      Reflect.apply(connect, socket, args);
      if (!watch.intended.delete(target.name)) guard(socket, target, watch);
      return socket;
    },
  });
  return watch;
}

/** The ports of `noteOwnPort` in a parent process, and those of `starling-lab run`. */
function inheritedPorts(): number[] {
  const { env } = process;
  const ofLab = [env.REDIS_NODES, env.REDIS_PORT, env.REDIS_SENTINELS, env.KV_REST_API_URL];
  const isInLab = env.STARLING_CONTROL_PORT !== undefined;
  const addresses = [env.STARLING_OWN_PORTS, env.STARLING_CONTROL_PORT, ...(isInLab ? ofLab : [])];
  return addresses
    .join()
    .split(',')
    .map((address) => Number(address.replace(/^.*:/, '')));
}

/** Reads the arguments of `Socket.connect`. */
function targetOf(args: readonly unknown[]): Target {
  // `net.connect` passes its own arguments as one array.
  const [first, second] = args.flat();
  const plain = Number.isNaN(Number(first)) ? { path: first } : { port: first, host: second };
  const given = (typeof first === 'object' && first !== null ? first : plain) as Record<
    string,
    unknown
  >;
  const host = typeof given.host === 'string' && given.host !== '' ? given.host : 'localhost';
  const path = typeof given.path === 'string' && given.path !== '' ? given.path : undefined;
  const port = path === undefined ? Number(given.port) : 0;
  return { host, port, path, name: path ?? `${host}:${port}` };
}

/** See (1). What a socket is given while it connects waits for its `connect` event. */
function guard(socket: Socket, target: Target, watch: Watch): void {
  let isToRedis = target.port === redisPort;
  let isConnected = false;
  const isRefused = (): boolean => isConnected && isToRedis && refuse(socket, target, watch);
  const { emit, write } = socket;
  socket.emit = (...args: [name: string | symbol]): boolean => {
    isConnected ||= args[0] === 'connect';
    return !(args[0] === 'connect' && isRefused()) && Reflect.apply(emit, socket, args);
  };
  let isKnown = isToRedis;
  socket.write = (...args: [data: string | Uint8Array]): boolean => {
    if (isKnown) return Reflect.apply(write, socket, args);
    isKnown = true;
    const head = args[0]?.slice?.(0, 16) ?? '';
    isToRedis = request.test(typeof head === 'string' ? head : String.fromCharCode(...head));
    return !isRefused() && Reflect.apply(write, socket, args);
  };
}

/** Returns true if it has closed the socket. */
function refuse(socket: Socket, target: Target, watch: Watch): boolean {
  const { localAddress, remoteAddress = '' } = socket;
  const isLocal = loopback.test(remoteAddress) || remoteAddress === localAddress;
  const advice = "process.env.REDIS_URL, or load Starling's intercept module instead of the preset";
  const message = refusalOf(target, watch, { advice, isLocal });
  if (message !== undefined) socket.destroy(Object.assign(new Error(message), { code }));
  return message !== undefined;
}

/** See (4). The refusal is a response, because the client would retry after an exception. */
function guardFetch(scope: TestFile['scope'], watch: Watch): void {
  const { fetch: real } = scope;
  if (real === undefined || fetchKey in real) return;
  const guarded: typeof fetch = async (input, options) => {
    if (!isFromUpstash(options?.headers)) return real(input, options);
    const url = new URL(String(input));
    const [host, port] = [
      url.hostname,
      Number(url.port) || portsOfSchemes[url.protocol.slice(0, -1)],
    ];
    const target = { host, port, path: undefined, name: `${host}:${port}` };
    const advice = 'process.env.UPSTASH_REDIS_REST_URL, as Redis.fromEnv() does';
    const error = refusalOf(target, watch, { advice, isLocal: loopback.test(host) });
    if (error === undefined) return real(input, options);
    return Response.json({ error: `${code}: ${error}` }, { status: 403 });
  };
  scope.fetch = Object.assign(guarded, real, { [fetchKey]: true });
}

/** Upstash's other services get only the telemetry header, with their own package's name. */
function isFromUpstash(headers: RequestInit['headers']): boolean {
  return Object.entries(headers ?? {}).some(([name, value]) => {
    return /^upstash-(?:encoding:|sync-token:|telemetry-sdk:.*@upstash\/redis)/i.test(
      `${name}:${value}`,
    );
  });
}

/** Returns the error message, or undefined if the test may use the server. */
function refusalOf(
  target: Target,
  watch: Watch,
  { advice, isLocal }: { readonly advice: string; readonly isLocal: boolean },
): string | undefined {
  const { file } = watch;
  const { name, path } = target;
  if (file === undefined || isNamed(target, file)) return undefined;
  if ((isLocal || path !== undefined) && isOwn(target, watch, file)) return undefined;
  const message =
    `The test may not use the server at ${name}, whose data it could change or delete. Give the ` +
    `client ${advice}. To allow that server, set STARLING_REAL_SERVERS=${name}`;
  // A client may retry in silence until the test times out.
  if (!file.warned.has(name)) process.emitWarning(message, { code });
  file.warned.add(name);
  return message;
}

function isNamed({ host, name, port }: Target, { scope }: TestFile): boolean {
  return (scope.process.env.STARLING_REAL_SERVERS ?? '').split(',').some((entry) => {
    const given = entry.trim();
    const [, scheme = '', itsHost = '', itsPort = portsOfSchemes[scheme] ?? redisPort] =
      /^(?:(\w+):\/\/)?(?:.*@)?(\[.*\]|[^:/]+)(?::(\d+))?(?:\/.*)?$/.exec(given) ?? [];
    const isSameHost = itsHost === host || (loopback.test(itsHost) && loopback.test(host));
    return given === name || (isSameHost && Number(itsPort) === port);
  });
}

function isOwn({ path, port }: Target, { own }: Watch, { descendants }: TestFile): boolean {
  // The socket of an embedded database leads to a directory that the test has opened.
  if (path !== undefined && isDatabaseSocket(path)) return true;
  const at = path ?? port;
  if (own.has(at) || descendants.has(at)) return true;
  if (descendsFromRunner(at)) descendants.add(at);
  return descendants.has(at);
}
