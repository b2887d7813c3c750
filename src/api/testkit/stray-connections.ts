/**
 * Keeps a test that runs under a preset from reaching another Redis server, such as the developer's
 * own at a hard-coded port 6379. A FLUSHDB of the test would empty that server.
 *
 * (1) A connection counts if it goes to port 6379 or begins with a RESP request, whichever library
 *     makes it. It is closed before any request is sent, unless the tests have started its server
 *     or STARLING_REAL_SERVERS names it.
 * (2) The decision is made when the connection is established, because a client may be created
 *     before the test starts its server.
 * (3) The state is kept on Node's `net` module, which all sandboxes and copies of this package
 *     share.
 */
import type { Server, Socket } from 'node:net';
import { isDatabaseSocket } from '../../host/local-socket.ts';
import { ephemeralPortMin, isStartedByTests, redisPort } from './own-servers.ts';

interface Watch {
  /** The local ports and socket paths that are known to belong to the tests. */
  readonly own: Set<number | string>;
  readonly intended: Set<string>;
  /** Undefined between test files. */
  file: TestFile | undefined;
}

interface TestFile {
  /** Jest gives each file a copy of the environment. */
  readonly scope: { readonly process: Pick<NodeJS.Process, 'env'> };
  /** The addresses that the file was warned of. */
  readonly warned: Set<string>;
}

interface Target {
  readonly host: string;
  readonly port: number;
  readonly path: string | undefined;
  readonly name: string;
}

const watchKey = Symbol.for('starling.strayConnections.2');
const loopback = /^(?:localhost|(?:::ffff:)?127\.[\d.]+|0\.0\.0\.0|\[?::1?\]?)$/i;
/** Tests that run in a container reach the other containers through such an address. */
const privateAddress = /^(?:10|172\.(?:1[6-9]|2\d|3[01])|192\.168)\./;
const request = /^\*\d+\r\n(?:\$|$)/;

/** Watches the connections of a test file. Returns a function that ends this. */
export function watchConnections(scope: TestFile['scope']): () => void {
  const watch = installed() ?? install();
  const file = { scope, warned: new Set<string>() };
  watch.file = file;
  return () => {
    if (watch.file === file) watch.file = undefined;
  };
}

/** For a server on another thread, whose sockets this thread does not see. */
export function noteOwnPort(port: number): void {
  installed()?.own.add(port);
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
  const watch: Watch = { own: new Set(portsOfLab()), intended: new Set(), file: undefined };
  Object.defineProperty(net, watchKey, { value: watch });
  net.Server.prototype.listen = new Proxy(net.Server.prototype.listen, {
    apply(listen, server: Server, args) {
      server.prependOnceListener('listening', () => {
        const address = server.address();
        if (address !== null) watch.own.add(typeof address === 'string' ? address : address.port);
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

/** The ports of `starling-lab run`, which is older than the runner that it starts. */
function portsOfLab(): number[] {
  const { REDIS_NODES, REDIS_PORT, REDIS_SENTINELS, STARLING_CONTROL_PORT } = process.env;
  if (STARLING_CONTROL_PORT === undefined) return [];
  const addresses = [REDIS_NODES, REDIS_PORT, REDIS_SENTINELS, STARLING_CONTROL_PORT].join();
  return addresses.split(',').map((address) => Number(address.replace(/^.*:/, '')));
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
  const { file } = watch;
  const { name } = target;
  if (file === undefined || isNamed(target, file) || isOwn(socket, target, watch)) return false;
  const error = new Error(
    `The test may not use the server at ${name}, whose data it could change or delete. Give the ` +
      "client process.env.REDIS_URL, or load Starling's intercept module instead of the preset. " +
      `To allow that server, set STARLING_REAL_SERVERS=${name}`,
  );
  const code = 'STARLING_REAL_CONNECTION';
  // A client may retry in silence until the test times out.
  if (!file.warned.has(name)) process.emitWarning(error.message, { code });
  file.warned.add(name);
  socket.destroy(Object.assign(error, { code }));
  return true;
}

function isNamed({ host, name, port }: Target, { scope }: TestFile): boolean {
  return (scope.process.env.STARLING_REAL_SERVERS ?? '').split(',').some((entry) => {
    const given = entry.trim();
    const [, itsHost = '', itsPort = redisPort] =
      /^(?:\w+:\/\/)?(?:.*@)?(\[.*\]|[^:/]+)(?::(\d+))?(?:\/.*)?$/.exec(given) ?? [];
    const isSameHost = itsHost === host || (loopback.test(itsHost) && loopback.test(host));
    return given === name || (isSameHost && Number(itsPort) === port);
  });
}

function isOwn(
  { localAddress, remoteAddress = '' }: Socket,
  target: Target,
  watch: Watch,
): boolean {
  const { path, port } = target;
  // The socket of an embedded database leads to a directory that the test has opened.
  if (path !== undefined && isDatabaseSocket(path)) return true;
  if (path === undefined && !loopback.test(remoteAddress) && remoteAddress !== localAddress) {
    return privateAddress.test(remoteAddress) && port >= ephemeralPortMin;
  }
  const at = path ?? port;
  if (!watch.own.has(at) && isStartedByTests(at)) watch.own.add(at);
  return watch.own.has(at);
}
