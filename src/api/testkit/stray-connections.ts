/**
 * Warns if a test that runs under a preset reaches another Redis server, such as the developer's
 * own at a hard-coded port 6379. A FLUSHDB of the test would empty that server.
 *
 * (1) Any connection to port 6379 counts, whichever library makes it. So does a connection of a
 *     known client library to another host. Other local ports and the ephemeral ports, which
 *     containers get, are assumed to belong to servers that the test has started.
 * (2) The local port 6379 no longer counts once this process or `starling-lab run` has listened on
 *     it.
 * (3) The decision is made when the connection is established, because a client may be created
 *     before the test starts its server.
 * (4) The state is kept on Node's `net` module, which all sandboxes and copies of this package
 *     share.
 */
import type { AddressInfo, Server, Socket } from 'node:net';
import { builtin } from '../../platforms/node/builtin.ts';
import { callersOf, libraryIn } from './drop-in/interception.ts';

interface Watch {
  /** See (2). */
  ownsPort: boolean;
  readonly intended: Set<string>;
  /** The addresses that the current test file was warned of. Undefined between files. */
  warned: Set<string> | undefined;
}

const watchKey = Symbol.for('starling.strayConnections');
const redisPort = 6379;
const ephemeralPortMin = 32_768;
const localHost = /^(?:localhost|(?:::ffff:)?127\.[\d.]+|0\.0\.0\.0|::1?)$/i;

/** Watches the connections of a test file. Returns a function that ends this. */
export function watchConnections(): () => void {
  const watch = installed() ?? install();
  const warned = new Set<string>();
  watch.warned = warned;
  return () => {
    if (watch.warned === warned) watch.warned = undefined;
  };
}

/** For a server on another thread. A client can reach it before `started` has settled. */
export function noteOwnPort(port: number, started: Promise<unknown>): void {
  const watch = installed();
  if (watch === undefined || watch.ownsPort || port !== redisPort) return;
  watch.ownsPort = true;
  started.catch(() => {
    watch.ownsPort = false;
  });
}

/** Exempts the next connection to this address, as for `server.load('redis://localhost:6379')`. */
export function noteIntendedConnection(host: string, port: number): void {
  installed()?.intended.add(`${host}:${port}`);
}

function installed(): Watch | undefined {
  return Reflect.get(builtin('node:net'), watchKey);
}

function install(): Watch {
  const net = builtin('node:net');
  const { REDIS_NODES = '', STARLING_CONTROL_PORT } = process.env;
  const isOfLab =
    STARLING_CONTROL_PORT !== undefined &&
    REDIS_NODES.split(',').includes(`127.0.0.1:${redisPort}`);
  const watch: Watch = { ownsPort: isOfLab, intended: new Set(), warned: undefined };
  Object.defineProperty(net, watchKey, { value: watch });
  net.Server.prototype.listen = new Proxy(net.Server.prototype.listen, {
    apply(listen, server: Server, args) {
      server.prependOnceListener('listening', () => {
        const address = server.address() as Partial<AddressInfo> | null;
        watch.ownsPort ||= address?.port === redisPort;
      });
      return Reflect.apply(listen, server, args);
    },
  });
  const apply = (connect: Socket['connect'], socket: Socket, args: unknown[]): unknown => {
    const { host, port } = targetOf(args);
    const isLocal = localHost.test(host);
    const address = `${host}:${port}`;
    const isToRedis =
      port === redisPort ||
      (!isLocal && port < ephemeralPortMin && libraryIn(callersOf(apply)) !== undefined);
    if (!watch.intended.delete(address) && isToRedis) {
      socket.once('connect', () => {
        if (!(isLocal && watch.ownsPort)) warn(watch, address);
      });
    }
    return Reflect.apply(connect, socket, args);
  };
  net.Socket.prototype.connect = new Proxy(net.Socket.prototype.connect, { apply });
  return watch;
}

/** Reads the arguments of `Socket.connect`. The port of a Unix socket is NaN. */
function targetOf(args: readonly unknown[]): { readonly host: string; readonly port: number } {
  // `net.connect` passes its own arguments as one array.
  const [first, second] = args.flat();
  const { host, path, port } = (
    typeof first === 'object' && first !== null ? first : { port: first, host: second }
  ) as Record<string, unknown>;
  return {
    host: typeof host === 'string' && host !== '' ? host : 'localhost',
    port: path ? Number.NaN : Number(port),
  };
}

function warn({ warned }: Watch, address: string): void {
  if (warned === undefined || warned.has(address)) return;
  warned.add(address);
  process.emitWarning(
    `A test has connected to the server at ${address} instead of the preset's, and can change or ` +
      "delete its data. Give the client process.env.REDIS_URL, or load Starling's intercept " +
      'module instead of the preset, which connects clients in memory whatever their address.',
    { code: 'STARLING_REAL_CONNECTION' },
  );
}
