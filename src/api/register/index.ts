/**
 * The entry point `starling/register`, which gives an unchanged application an embedded database:
 *
 *   node --import starling/register app.js
 *
 *   REDIS_URL ──▶ client library ──▶ Socket#connect('starling.invalid') ──▶ open() ──▶ the owner
 *
 * (1) Nothing listens at the address, and the host name cannot exist. Each thread that has this
 *     module connects such a socket to the database itself. The address is therefore the same in
 *     all processes, outlives every owner, and admits no other user.
 * (2) `starling/embedded` is loaded, and its options are read, at the first connection. A process
 *     that never connects touches no file, and `dotenv` can still set the options.
 * (3) node-redis also looks the name up. It gets a loopback address that leads to the database too.
 *     127.0.0.1 would send a library that connects to the result to some other Redis.
 */
import dns from 'node:dns';
import { Socket } from 'node:net';
import { resolve } from 'node:path';
import type { Database } from '../embedded/index.ts';
import { optionsOf, ownHost, setVariables } from './environment.ts';
import { passToChildren } from './inheritance.ts';
import { joinSocket } from './joined-socket.ts';

const defaultDirectory = 'starling-data';
/** See (3). */
const ownAddress = '127.83.84.76';

let current: Promise<Database> | undefined;
let lastWarning = '';

const base = setVariables();
if (base !== undefined) {
  passToChildren(import.meta.filename);
  routeOwnHost(base);
  resolveOwnHost();
}

/** See (3). Node answers the lookup of an address itself. */
function resolveOwnHost(): void {
  const apply = (
    lookup: (...args: never[]) => unknown,
    self: unknown,
    [host, ...others]: unknown[],
  ): unknown => Reflect.apply(lookup, self, [host === ownHost ? ownAddress : host, ...others]);
  for (const module of [dns, dns.promises]) {
    Reflect.set(module, 'lookup', new Proxy(module.lookup, { apply }));
  }
}

/** All ways to connect end in this method. `net.connect` passes its arguments as an array. */
function routeOwnHost(base: string): void {
  const apply = (connect: () => Socket, socket: Socket, args: unknown[]): Socket => {
    const given: readonly unknown[] = Array.isArray(args[0]) ? args[0] : args;
    const { host, path } =
      typeof given[0] === 'object' ? Object(given[0]) : { host: given[1], path: '' };
    if ((host !== ownHost && host !== ownAddress) || path)
      return Reflect.apply(connect, socket, args);
    if ('encrypted' in socket) return socket.destroy(new Error(`${ownHost} does not use TLS`));
    const listener = given.at(-1);
    if (typeof listener === 'function') socket.once('connect', listener as () => void);
    const address = database(base).then(({ ioredis }) => ioredis.path);
    return joinSocket(socket, address);
  };
  Socket.prototype.connect = new Proxy(Socket.prototype.connect, { apply });
}

/** The application may have opened and closed the same directory itself. */
async function database(base: string): Promise<Database> {
  current ??= openDatabase(base);
  const opening = current;
  try {
    const db = await opening;
    if (Reflect.get(db, 'isClosing') !== true) return db;
  } catch (error) {
    if (current === opening) current = undefined;
    throw error;
  }
  if (current === opening) current = undefined;
  return database(base);
}

/** See (2). Relative paths start at `base`. */
async function openDatabase(base: string): Promise<Database> {
  const { open } = await import('../embedded/index.ts');
  const directory = process.env.STARLING_DIR || defaultDirectory;
  try {
    if (directory.includes('://') && !directory.startsWith('file:'))
      throw new TypeError("a server's URL belongs in REDIS_URL");
    const options = { keepsProcess: false, ...optionsOf(process.env) };
    for (const name of ['backupTo', 'restoreFrom'] as const) {
      if (typeof options[name] === 'string') options[name] = fromBase(base, options[name]);
    }
    return await open(fromBase(base, directory), options);
  } catch (cause) {
    const why = (cause as Error).message;
    const text = `starling/register cannot open the database. Check STARLING_DIR and STARLING_OPTIONS: ${why}`;
    // A client may retry forever, and its application may ignore its errors.
    if (text !== lastWarning) process.emitWarning(text, 'StarlingWarning');
    lastWarning = text;
    throw new Error(text, { cause });
  }
}

/** Leaves what is no plain path to `open`, which accepts it or says what is wrong. */
function fromBase(base: string, path: string): string {
  return path === '' || /^(?::memory:$|~|file:)|:\/\//.test(path) ? path : resolve(base, path);
}
