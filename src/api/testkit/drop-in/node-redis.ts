/**
 * Builds `starling/redis` from the user's node-redis, version 4, 5 or 6. Its clients have private
 * state and no hook for a socket, so they are steered through their options.
 *
 * (1) A client in memory writes each command before the call returns. node-redis would wait for
 *     `setImmediate`, which fake timers hold back and jsdom lacks.
 * (2) Other clients of the same package still use real sockets, unless the test calls
 *     `interceptClients`.
 * (3) A `create` function that is not known to pass these options on, such as
 *     `createMultiDbClient`, connects in memory only while clients are intercepted. Otherwise it
 *     warns.
 */
import {
  routeNextSocket,
  socketOpener,
  socketOptionsFor,
} from '../../../host/in-process/client-options.ts';
import type { Address } from './address.ts';
import { type Interceptor, ownerOf, warnOfRealConnection, watchEmitters } from './interception.ts';
import { addedExports, realmOf, type TestScope } from './realm.ts';
import { replaceMethods } from './replace-methods.ts';
import { type Servers, selectedBy } from './servers.ts';

interface Options {
  readonly socket?: Address;
  readonly commandOptions?: object;
  readonly databases?: readonly { readonly options?: Options }[];
}

type Method = (this: { readonly options?: Options }, ...args: never[]) => unknown;
type Create = (options?: Options, ...more: unknown[]) => unknown;
type Scope = TestScope & { setImmediate?: (run: () => void, ...args: unknown[]) => unknown };

/** Two classes that `@redis/client` does not export. */
export interface Internals {
  readonly Client: {
    readonly prototype: Record<string, Method>;
    /** Version 4 has `extend`, and later versions have `factory`. */
    readonly extend?: (config: unknown) => new (options?: Options) => object;
    readonly factory?: (config: unknown) => Create;
  };
  readonly Socket: { readonly prototype: Record<string, Method> };
}

/** The members of node-redis's socket class that are used here. */
interface Socket {
  readonly isOpen: boolean;
  connect(): unknown;
  emit(...args: unknown[]): unknown;
}

const prepared = new WeakSet<object>();

/** `real` is the exports object of `redis` or `@redis/client`. */
export function dropInNodeRedis(
  real: Readonly<Record<string, Create>>,
  scope: Scope,
  internals = internalsOf(real),
): object {
  const realm = realmOf(scope);
  prepare(internals, scope);
  const interceptor = nodeRedisInterceptor(scope, internals);
  const exported: Record<string, unknown> = {
    ...real,
    ...addedExports(realm, interceptor, ({ socket }: Options) => socket ?? {}),
  };
  const replace =
    (name: string, create: Create): Create =>
    (options, ...more) => {
      if (/^(?:create|Redis)Client(?:Pool)?$/.test(name)) {
        return create(inMemory(options, scope), ...more);
      }
      const [group] = /Cluster|Sentinel/.exec(name) ?? [];
      const usesNetwork = name.includes('MultiDb') && !realm.interception.covers('redis');
      if (group !== undefined && !usesNetwork) refuse(name, `start${group}`);
      const created = create(options, ...more);
      if (usesNetwork && !options?.databases?.every((one) => isInMemory(one.options))) {
        warnOfRealConnection('redis', `The client of ${name} connects to real servers`);
      }
      return created;
    };
  for (const [name, value] of Object.entries(real)) {
    if (/^create[A-Z]/.test(name)) exported[name] = replace(name, value);
    else if (/^Redis(?:Client|ClientPool|Cluster|Sentinel)$/.test(name)) {
      exported[name] = classWith(value, (create) => replace(name, create));
    }
  }
  return exported;
}

function inMemory(options: Options | undefined, scope: Scope): Options {
  const { servers } = realmOf(scope);
  return {
    ...options,
    socket: {
      ...options?.socket,
      ...(selectedBy(options?.socket ?? {}) === undefined && socketOptionsFor(servers.routeSocket)),
    },
    // The handshake for maintenance notifications looks up the host name.
    ...{ maintNotifications: 'disabled' },
    // The default timeout of version 6.4 needs Node's timers, which jsdom replaces.
    ...('document' in scope && {
      commandOptions: { timeout: undefined, ...options?.commandOptions },
    }),
  };
}

/** In a bundle, the classes cannot be loaded by path. A client that never connects reveals them. */
function internalsOf(real: Readonly<Record<string, Create>>): Internals {
  const found: Internals[] = [];
  const stop = watchEmitters(onNewClient((internals) => found.push(internals)));
  try {
    real.createClient();
  } finally {
    stop();
  }
  if (found.length === 0) throw new Error('A bundled drop-in needs node-redis 4.1 to 6 on Node.js');
  return found[0];
}

/** Returns an observer of new emitters. A client's constructor creates its socket. */
function onNewClient(
  found: (internals: Internals, options: Options | undefined, socket: Socket) => void,
): (emitter: object) => void {
  let last: { readonly client: { options?: Options }; readonly Client: object } | undefined;
  return (emitter) => {
    const Class = ownerOf(emitter, 'isOpen')?.constructor;
    if (Class === undefined) return;
    const before = last;
    last = 'parseURL' in Class ? { client: emitter, Client: Class } : undefined;
    if (before === undefined || !('quit' in emitter) || 'duplicate' in emitter) return;
    const internals = { Client: before.Client, Socket: Class } as Internals;
    found(internals, before.client.options, emitter as unknown as Socket);
  };
}

export function nodeRedisInterceptor(scope: Scope, own?: Internals): Interceptor {
  const { servers } = realmOf(scope);
  return {
    library: 'redis',
    begin: (patchOnce) => own && patchOnce(own.Client, () => intercept(own, scope)),
    constructing: onNewClient((internals, options, socket) => {
      prepare(internals, scope);
      if (isInMemory(options)) return;
      // The client's duplicates inherit these, but its socket has been given the earlier options.
      for (const [name, value] of Object.entries(inMemory(options, scope))) {
        Reflect.set(options ?? {}, name, value);
      }
      redirectSocket(socket, servers);
    }),
  };
}

/** A socket calls Node's `connect` within its own `connect`, and right after `reconnecting`. */
function redirectSocket(socket: Socket, servers: Servers): void {
  const { connect, emit } = socket;
  replaceMethods(socket, {
    connect(): unknown {
      if (!socket.isOpen) routeNextSocket(servers.routeSocket);
      return connect.call(socket);
    },
    emit(...args: unknown[]): unknown {
      const result = emit.apply(socket, args);
      if (args[0] === 'reconnecting' && socket.isOpen) routeNextSocket(servers.routeSocket);
      return result;
    },
  });
}

/** Version 6 exports its classes. Applies `replace` to each way in which they create a client. */
function classWith(Class: Create, replace: (create: Create) => Create): Create {
  return new Proxy(Class, {
    construct: (_, args, Derived) =>
      replace((...own) => Reflect.construct(Class, own, Derived))(...args) as object,
    get(_, name) {
      const value = Reflect.get(Class, name);
      if (name === 'create') return replace(value.bind(Class));
      if (name !== 'factory' || value === undefined) return value;
      return (config: unknown) => replace(value.call(Class, config));
    },
  });
}

function refuse(name: string, replacement: string): never {
  throw new Error(`${name} needs several servers; use ${replacement}() with the real node-redis`);
}

function intercept({ Client }: Internals, scope: Scope): () => void {
  const { extend, factory } = Client;
  if (factory !== undefined) {
    return replaceMethods(Client, {
      factory(config: unknown): Create {
        const create = factory.call(Client, config);
        return (options) => create(inMemory(options, scope));
      },
    });
  }
  return replaceMethods(Client, {
    extend: (config: unknown) =>
      new Proxy(extend?.call(Client, config) ?? Object, {
        construct: (target, [options]) => new target(inMemory(options, scope)),
      }),
  });
}

function prepare({ Client, Socket }: Internals, scope: Scope): void {
  if (prepared.has(Client)) return;
  prepared.add(Client);
  const methods: Record<string, Method> = {};
  for (const [name, { value }] of Object.entries(
    Object.getOwnPropertyDescriptors(Client.prototype),
  )) {
    // Writes are scheduled by private methods, whose callers differ from release to release.
    if (name === 'constructor' || !/\.#\w+\(/.test(String(value))) continue;
    methods[name] = function (...args) {
      const call = (): unknown => value?.apply(this, args);
      return isInMemory(this.options) ? writingAtOnce(scope, call) : call();
    };
  }
  const { duplicate } = Client.prototype;
  methods.duplicate = function (overrides?: Options) {
    const open = this.options?.socket?.[socketOpener];
    const socket = open && { [socketOpener]: open, ...{ ...this.options, ...overrides }.socket };
    return duplicate.call(this, (socket ? { ...overrides, socket } : overrides) as never);
  };
  replaceMethods(Client.prototype, methods);
  // A socket does not reveal its options. For real sockets, these changes only affect batching.
  const { cork, emit } = Socket.prototype;
  replaceMethods(Socket.prototype, {
    ...(cork === undefined ? {} : { cork() {} }),
    emit(...args: never[]) {
      if (args[0] !== 'ready') return emit.apply(this as object, args);
      return writingAtOnce(scope, () => emit.apply(this as object, args));
    },
  });
}

function isInMemory(options: Options | undefined): boolean {
  return options?.socket?.[socketOpener] !== undefined;
}

/** Runs `call`, and then the write that it has scheduled; see (1). */
function writingAtOnce(scope: Scope, call: () => unknown): unknown {
  const { setImmediate } = scope;
  const writes: (() => void)[] = [];
  scope.setImmediate = (run, ...args) =>
    String(run).includes('#scheduledWrite') ? writes.push(run) : setImmediate?.(run, ...args);
  try {
    return call();
  } finally {
    if (setImmediate === undefined) delete scope.setImmediate;
    else scope.setImmediate = setImmediate;
    for (const write of writes) write();
  }
}
