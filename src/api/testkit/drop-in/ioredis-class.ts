/**
 * A subclass of the user's ioredis or iovalkey that connects in memory, on Node.js or in a page.
 *
 * (1) No step of a connection or a command waits for I/O or for the test's `process.nextTick` or
 *     `setImmediate`, so fake timers cannot stall it.
 * (2) The real class is unchanged, unless the test calls `interceptClients`.
 */
import type { CallOrder } from '../live/call-order.ts';
import type { Address } from './address.ts';
import type { MockOptions } from './mock-options.ts';
import { replaceMethods } from './replace-methods.ts';

type Options = Address & MockOptions & Record<string, unknown>;

interface Command {
  readonly name: string;
  readonly args: unknown[];
  readonly promise: Promise<unknown>;
}

/** The members of an ioredis client that are used here. */
export interface Client {
  status: string;
  options: Options;
  [callOrder]?: CallOrder;
  emit(event: string, value?: unknown): boolean;
  on(event: string, listener: (value?: unknown) => void): this;
  connect(): Promise<void>;
  parseOptions(...args: unknown[]): void;
  setStatus(status: string, value?: unknown): void;
  sendCommand(command: Command, stream?: unknown): unknown;
  disconnect(reconnect?: boolean): void;
  _readyCheck(done: unknown): void;
}

interface ClientClass {
  new (...args: unknown[]): Client;
  readonly prototype: Client;
}

/** The exports object of the real package, which is also its client class. */
export type Package = ClientClass & { Cluster: ClientClass; SentinelIterator?: unknown };

/** Where the clients connect: to the test kit's servers, or to those of a page. */
export interface ClientHost {
  /** Changes the options of a new client so that it connects in memory. */
  redirect(client: Client): void;
  orderOf(options: Options): CallOrder;
}

const callOrder = Symbol('callOrder');
const handshakeCommands = new Set([
  'hello',
  'auth',
  'select',
  'client',
  'readonly',
  'info',
  'himport',
]);
const resolved = Promise.resolve();

/** Returns the module's exports, which include those in `added`. */
export function dropInClass(Real: Package, host: ClientHost, added: object): object {
  if (Real.SentinelIterator === undefined) {
    throw new Error('ioredis 5 or later is required; use startServer() with older versions');
  }
  const methods = methodsInMemory(Real.prototype, host);

  class Redis extends Real {
    static createClient(...args: unknown[]): Redis {
      return new Redis(...args);
    }

    duplicate(override?: object): Redis {
      return new Redis({ ...this.options, ...override });
    }
  }
  replaceMethods(Redis.prototype, methods);
  refuseInternals(Redis.prototype);

  const own = {
    default: Redis,
    Redis,
    ...('Valkey' in Real ? { Valkey: Redis } : {}),
    Cluster: clusterClass(Redis),
    ...added,
  };
  // Own, enumerable properties, because the interop helpers of compilers copy only those.
  for (const [name, value] of Object.entries({ ...Real, ...own })) {
    Object.defineProperty(Redis, name, {
      value,
      enumerable: true,
      configurable: true,
      writable: true,
    });
  }
  return Redis;
}

/** The original methods, which stay reachable while `interceptClients` has replaced them. */
const originals = new WeakMap<
  Client,
  Pick<Client, 'parseOptions' | 'sendCommand' | 'disconnect' | '_readyCheck'>
>();

export function methodsInMemory(
  prototype: Client,
  host: ClientHost,
): Partial<Client> & ThisType<Client> {
  const { _readyCheck, disconnect, parseOptions, sendCommand } =
    originals.get(prototype) ?? prototype;
  originals.set(prototype, { _readyCheck, disconnect, parseOptions, sendCommand });
  let isCheckingReady = false;
  return {
    parseOptions(...args) {
      parseOptions.apply(this, args);
      host.redirect(this);
    },

    setStatus(status, value) {
      this.status = status;
      if (status === 'connecting') {
        const order = host.orderOf(this.options);
        Object.defineProperty(this, callOrder, { value: order, configurable: true });
        order.connecting(this);
      }
      void resolved.then(() => {
        // By now a client that is ready has resent its own queued commands.
        if (status === 'ready' || status === 'close') this[callOrder]?.settled(this);
        this.emit(status, value);
      });
    },

    // The check reads only whether the server is loading, and all of INFO takes milliseconds.
    _readyCheck(done) {
      isCheckingReady = true;
      try {
        _readyCheck.call(this, done);
      } finally {
        isCheckingReady = false;
      }
    },

    sendCommand(command, stream) {
      if (isCheckingReady && command.name === 'info') command.args.push('persistence');
      if (this.status === 'wait' && this.options.enableOfflineQueue) this.connect().catch(() => {});
      const order = this[callOrder];
      // MONITOR ends the handshake of a monitor, and ioredis 5.0 cannot send it any later.
      const isHandshake =
        this.status === 'connect'
          ? handshakeCommands.has(command.name)
          : command.name === 'monitor';
      if (order?.isHolding !== true || isHandshake) return sendCommand.call(this, command, stream);
      order.run(() => sendCommand.call(this, command, stream));
      return command.promise;
    },

    disconnect(reconnect) {
      const order = this[callOrder];
      if (order?.hasCalls === true && reconnect !== true) order.run(() => disconnect.call(this));
      else disconnect.call(this, reconnect);
    },
  };
}

type ClusterOptions = Options & { readonly redisOptions?: Options };

/** A stand-in for `Cluster`: a client of the server at the first startup node's address. */
function clusterClass(Redis: ClientClass): ClientClass {
  // ioredis routes pipelines by slot if the class is named `Cluster`.
  return class ClusterClient extends Redis {
    readonly startupNodes: readonly unknown[];
    // Not private fields, because libraries call these methods through proxies.
    readonly clusterOptions: ClusterOptions;
    nodeClient: Client | undefined;

    constructor(...args: unknown[]) {
      const [nodes = [], options = {}] = args as [unknown[]?, ClusterOptions?];
      // The real class has no limit on retries, and BullMQ's Worker refuses a client with one.
      super(nodes[0], { maxRetriesPerRequest: null, ...options.redisOptions, ...options });
      this.startupNodes = nodes;
      const redisOptions = { ...options.redisOptions, data: undefined };
      this.clusterOptions = { ...options, data: undefined, redisOptions };
    }

    /** As in the real class, a node's client has the `keyPrefix` of `redisOptions` only. */
    nodes(role = 'all'): Client[] {
      if (role === 'slave') return [];
      if (role !== 'all' && role !== 'master') {
        throw new Error(`Invalid role "${role}". Expected "all", "master" or "slave"`);
      }
      const keyPrefix = this.clusterOptions.redisOptions?.keyPrefix ?? '';
      if (keyPrefix === this.options.keyPrefix || this.status === 'end') return [this];
      this.nodeClient ??= new Redis({ ...this.options, keyPrefix }).on('error', (error) =>
        this.emit('node error', error),
      );
      return [this.nodeClient];
    }

    override setStatus(status: string, value?: unknown): void {
      super.setStatus(status, value);
      if (status !== 'close') return;
      this.nodeClient?.disconnect();
      this.nodeClient = undefined;
    }

    /** `isCluster` is false, so libraries pass options as the first argument. */
    duplicate(nodes: object = [], override: object = {}): ClusterClient {
      if (!Array.isArray(nodes)) return this.duplicate([], nodes);
      const startupNodes = nodes.length > 0 ? nodes : this.startupNodes;
      return new ClusterClient(startupNodes, { ...this.clusterOptions, ...override });
    }
  };
}

/** Tests that read the internals of ioredis-mock get an error that names the replacement. */
function refuseInternals(prototype: object): void {
  const replacements = {
    data: 'commands such as get(), or serverOf(redis).load()',
    expires: 'pttl(), or fake timers',
    context: 'serverOf(redis)',
  };
  for (const [name, meant] of Object.entries(replacements)) {
    Object.defineProperty(prototype, name, {
      configurable: true,
      get() {
        if (this === prototype) return undefined;
        throw new TypeError(`redis.${name} is internal to ioredis-mock; use ${meant}`);
      },
      set(value: unknown) {
        Object.defineProperty(this, name, {
          value,
          enumerable: true,
          configurable: true,
          writable: true,
        });
      },
    });
  }
}
