/**
 * The servers of the drop-in clients: one for each address that a test names, started on first use.
 *
 * (1) The servers belong to the test's global object, so each Jest file starts without any.
 *     Vitest's files can share that object and their clients. A new file then empties the servers.
 * (2) A server accepts any credentials until the test sets a password or creates that user.
 * (3) The options `ioredis` and `nodeRedis` of a server in memory select that server, whatever
 *     address they contain. No address leads to a fork, or to a server from `startServer`.
 * (4) The socket of an embedded database stays real, so that its clients see the data of `open`.
 */
import { resolve } from 'node:path';
import { isModuleFile } from '../../../common/platform/module-loader.ts';
import { socketOpener } from '../../../host/in-process/client-options.ts';
import { InProcessNetwork } from '../../../host/in-process/network.ts';
import { RunQueue } from '../../../host/in-process/run-queue.ts';
import { InProcessSocket } from '../../../host/in-process/socket.ts';
import { isDatabaseSocket } from '../../../host/local-socket.ts';
import { moduleObjects } from '../../../host/options/check.ts';
import { backgroundTimer, setImmediate } from '../../../platforms/node/timers.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import type { Server } from '../../../server/server.ts';
import { inEvent } from '../data/change.ts';
import { attemptNow, type ModuleObject, planOf } from '../live/launch.ts';
import { MemoryTransport } from '../live/memory-transport.ts';
import { nodesInMemory } from '../live/node.ts';
import { systemScope, type TimerScope } from '../live/scope-clock.ts';
import { LiveServer, portInMemory } from '../live/server.ts';
import { World } from '../live/world.ts';
import { type Address, keyOf, remoteHostOf } from './address.ts';
import { replaceMethods } from './replace-methods.ts';

export interface DropInServer {
  readonly server: LiveServer;
  readonly transport: MemoryTransport;
}

/** Applies to the address with this key, or to all addresses. */
interface Rule {
  readonly key: string | undefined;
}

export class Servers {
  readonly #scope: TimerScope;
  readonly #servers = new Map<string, DropInServer>();
  readonly #refusing = new Set<Rule>();
  readonly #onRealTime = new Set<Rule>();
  #file: unknown;
  /** The key is a file's path or an object's name. */
  readonly #modules = new Map<unknown, string | ModuleObject>();

  constructor(scope: TimerScope) {
    this.#scope = scope;
    this.#file = vitestFileOf(scope);
  }

  /** A server that the test has closed is replaced by an empty one. */
  at(address: Address): DropInServer {
    const selected = selectedBy(address);
    if (selected !== undefined) return selected;
    this.#noticeNewFile();
    const key = keyOf(address);
    const known = this.#servers.get(key);
    if (known !== undefined && !known.server.isClosed) return known;
    // The address of a closed server may never be used again.
    for (const [old, { server }] of this.#servers) if (server.isClosed) this.#servers.delete(old);
    const started = this.#start(address);
    this.#servers.set(key, started);
    this.#noticeNewFileIn(started.server, ['load', 'restore', 'snapshot', 'fork']);
    return started;
  }

  /** Like `openSocket`, but returns undefined for (4). */
  readonly routeSocket = (
    address: Address,
    start?: Promise<unknown>,
  ): InProcessSocket | undefined =>
    isEmbedded(address) ? undefined : this.openSocket(address, start);

  readonly openSocket = (address: Address, start?: Promise<unknown>): InProcessSocket => {
    if (applies(this.#refusing, keyOf(address))) return refusedSocket(address, start);
    const { server, transport } = this.at(address);
    const socket = transport.socketTo(server.port, start);
    this.#noticeNewFileIn(socket, ['write']);
    return socket;
  };

  /** Returns a function that undoes this. */
  refuseConnections(url: unknown): () => void {
    const rule = { key: keyOfUrl('refuseConnections', url) };
    this.#refusing.add(rule);
    return () => void this.#refusing.delete(rule);
  }

  /** Returns a function that undoes this. */
  useRealTime(url: unknown): () => void {
    const rule = { key: url === undefined ? undefined : keyOfUrl('useRealTime', url) };
    const apply = (): void => {
      for (const [key, { transport }] of this.#servers) transport.clock.follow(this.#scopeOf(key));
    };
    this.#onRealTime.add(rule);
    apply();
    return () => {
      this.#onRealTime.delete(rule);
      apply();
    };
  }

  /**
   * A server gets its commands when it starts, so a new module must precede the first server. The
   * exception is Vitest, which can evaluate a set-up file and its modules again while the servers
   * of an earlier file or run are open. Those are closed, and their clients reconnect to new ones.
   */
  loadModules(modules: readonly unknown[]): void {
    for (const given of modules) {
      const isFile = typeof given === 'string' && isModuleFile(given);
      if (!isFile && !moduleObjects.accepts([given])) {
        throw new TypeError(
          "loadModules: expected results of defineModule, or paths such as './stock.js'",
        );
      }
      const module = isFile ? resolve(given) : (given as ModuleObject);
      const key = typeof module === 'string' ? module : (module.name ?? module);
      if (this.#modules.get(key) === module) continue;
      const open = [...this.#servers.values()].filter(({ server }) => !server.isClosed);
      const file = vitestFileOf(this.#scope);
      const isSetUpAgain = file !== undefined && (file !== this.#file || this.#modules.has(key));
      if (open.length > 0 && !isSetUpAgain) {
        throw new Error('loadModules: a server has already started. Call it in a set-up file');
      }
      for (const { server } of open) void server.close();
      this.#servers.clear();
      this.#modules.set(key, module);
    }
  }

  #scopeOf(key: string): TimerScope {
    return applies(this.#onRealTime, key) ? systemScope : this.#scope;
  }

  /** True for the kind of address that a server has if the test itself started it. */
  looksTemporary(address: Address): boolean {
    const key = keyOf(address);
    return remoteHostOf(address) === undefined && key !== keyOf({}) && !this.#servers.has(key);
  }

  /** See (1). Vitest announces a new file to no module that is already loaded. */
  #noticeNewFile(): void {
    const file = vitestFileOf(this.#scope) ?? this.#file;
    if (file === this.#file) return;
    this.#file = file;
    for (const [key, { server }] of this.#servers) {
      if (server.isAwake && !server.server.replication.isReplica) {
        inEvent(server.server, () => new OwnRequests(server.server).run('FLUSHALL'));
        server.clearCommands();
      } else this.#servers.delete(key);
    }
  }

  #noticeNewFileIn(target: object, methods: readonly string[]): void {
    for (const name of this.#file === undefined ? [] : methods) {
      const method = Reflect.get(target, name);
      replaceMethods(target, {
        [name]: (...args: unknown[]): unknown => {
          this.#noticeNewFile();
          return method.apply(target, args);
        },
      });
    }
  }

  /** Returns the server for the argument of `serverOf`. `addressOf` reads a client's options. */
  find(target: unknown, addressOf: (options: never) => Address): LiveServer {
    if (target === undefined) return this.at({}).server;
    const address = addressOfUrl(target);
    if (address !== undefined) return this.at(address).server;
    const options = (target as { options?: never } | null)?.options;
    if (options !== undefined) return this.at(addressOf(options)).server;
    throw new TypeError("serverOf: expected a client or a URL such as 'redis://localhost:6379'");
  }

  #start(address: Address): DropInServer {
    const port = Number(address.port);
    const transport = new MemoryTransport(this.#scopeOf(keyOf(address)), remoteHostOf(address));
    const world = new World(false, transport);
    world.date.scope = this.#scope;
    transport.testScope = this.#scope;
    const given = [...this.#modules.values()];
    const loadmodule = given.filter((module) => typeof module === 'string');
    const modules = given.filter((module) => typeof module !== 'string');
    const directives = loadmodule.length === 0 ? {} : { loadmodule };
    const plan = { ...planOf({ listen: false, directives, modules }), prepare: acceptAnyLogin };
    const isValid = Number.isInteger(port) && port > 0 && port < 2 ** 16;
    const run = attemptNow(plan, { world, port: isValid ? port : portInMemory }, transport.queue);
    return { server: new LiveServer(world, plan, run), transport };
  }
}

/** Returns the server whose own options these are; see (3). */
export function selectedBy(address: Address): DropInServer | undefined {
  const server = nodesInMemory.get(address.Connector ?? address[socketOpener] ?? address);
  if (!(server instanceof LiveServer) || server.world.memory === undefined) return undefined;
  return { server, transport: server.world.memory };
}

/** See (4). */
export function isEmbedded({ path }: Address): boolean {
  return typeof path === 'string' && isDatabaseSocket(path);
}

function acceptAnyLogin({ engine }: Server): void {
  engine.acl.acceptsAnyLogin = true;
}

function vitestFileOf(scope: object): unknown {
  return Reflect.get(scope, '__vitest_worker__')?.filepath;
}

function applies(rules: ReadonlySet<Rule>, key: string): boolean {
  return [...rules].some((rule) => (rule.key ?? key) === key);
}

/** Returns a socket on a network that has no listener. */
function refusedSocket(address: Address, start?: Promise<unknown>): InProcessSocket {
  const network = new InProcessNetwork(new RunQueue(setImmediate).soon);
  const host = remoteHostOf(address) ?? '127.0.0.1';
  const to = { host, port: Number(address.port) || portInMemory };
  return new InProcessSocket(network, to, { after: backgroundTimer, start });
}

function addressOfUrl(url: unknown): Address | undefined {
  if (typeof url !== 'string' || !URL.canParse(url)) return undefined;
  const { hostname, port } = new URL(url);
  return hostname === '' ? undefined : { host: hostname, port };
}

function keyOfUrl(caller: string, url: unknown): string {
  const address = addressOfUrl(url);
  if (address !== undefined) return keyOf(address);
  throw new TypeError(`${caller}: expected a URL such as 'redis://localhost:6379'`);
}
