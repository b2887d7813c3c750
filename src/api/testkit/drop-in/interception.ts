/**
 * Finds the clients that a replaced module does not reach: those of a second copy of the package,
 * of a copy that was loaded again, or of one inside a bundle. Module loaders differ between test
 * runners, so two of Node's own functions are watched instead.
 *
 * (1) Every client is an EventEmitter, whose constructor calls `EventEmitter.init`. That reveals a
 *     new client before it connects.
 * (2) Any other client is recognized by the file that calls Node's `connect`: one that existed
 *     before the interception, or one on Bun, which does not call `init`. Only its socket changes.
 * (3) Jest's test files share Node's modules. An interception therefore applies only to objects of
 *     the realm that asked for it, and does not keep that realm alive.
 * (4) A client that was already using a test's own real server reconnects to it, and not to an
 *     empty one. A socket does not reveal its client, so (2) spares that server's address.
 */
import { EventEmitter } from 'node:events';
import {
  ownClient,
  type RealRoute,
  routeSockets,
} from '../../../host/in-process/client-options.ts';
import type { Address } from './address.ts';
import { isEmbedded, type Servers } from './servers.ts';

/** The name of a drop-in module. `ioredis` includes iovalkey. */
type Library = 'ioredis' | 'redis';

/** Calls `patch` once for each `target`. `patch` returns a function that undoes it. */
export type PatchOnce = (target: object, patch: () => () => void) => void;

export interface Interceptor {
  readonly library: Library;
  /** Patches the copy of the package that the drop-in module has loaded, if any. */
  begin(patchOnce: PatchOnce): void;
  /** Called with every emitter of the realm, from within its constructor. */
  constructing(emitter: object, patchOnce: PatchOnce): void;
}

interface Active {
  readonly interceptor: Interceptor;
  readonly patchOnce: PatchOnce;
  readonly patches: ReadonlyMap<object, () => void>;
  /** The undo functions that have not been called. */
  readonly holders: Set<() => void>;
}

const connectingFiles: readonly (readonly [Library, RegExp])[] = [
  ['ioredis', /\/connectors\/(?:StandaloneConnector|SentinelConnector\/index)\.[jt]s/],
  ['redis', /redis\/client\/(?:dist\/)?lib\/client\/socket\.[jt]s|\.create_stream .*\/redis\//],
];
/** Leaves room for another library's wrapper of `connect`. */
const callersMax = 3;
/** Each loaded copy of this package adds a wrapper named `apply`, which does not count. */
const framesMax = 1000;
/** Keyed by the realm's `Object.prototype`. */
const realms = new WeakMap<object, Interception>();
let isWatching = false;

export class Interception {
  readonly #servers: Servers;
  readonly #active = new Map<Library, Active>();
  /** See (4). */
  readonly #realServers = new Set<string>();
  #hasWarned = false;

  /** `inRealm` is any object of the test's realm. */
  constructor(servers: Servers, inRealm: object) {
    this.#servers = servers;
    realms.set(rootOf(inRealm), this);
    routeSockets(Interception.#route);
  }

  covers(library: Library): boolean {
    return this.#active.has(library);
  }

  /** The interception lasts until each function that this method returned has been called. */
  begin(interceptor: Interceptor): () => void {
    if (!isWatching) watchEmitters(Interception.#constructing);
    isWatching = true;
    const { library } = interceptor;
    const active = this.#active.get(library) ?? activate(interceptor);
    this.#active.set(library, active);
    interceptor.begin(active.patchOnce);
    const end = (): void => {
      if (!active.holders.delete(end) || active.holders.size > 0) return;
      this.#active.delete(library);
      for (const undo of active.patches.values()) undo();
    };
    active.holders.add(end);
    return end;
  }

  static #constructing(emitter: object): void {
    // The classes of node-redis extend Node's, so only their functions reveal the realm.
    const getter = Object.getOwnPropertyDescriptor(ownerOf(emitter, 'isOpen') ?? {}, 'isOpen')?.get;
    const realm = realms.get(rootOf(getter ?? emitter));
    for (const { interceptor, patchOnce } of realm === undefined ? [] : realm.#active.values()) {
      interceptor.constructing(emitter, patchOnce);
    }
  }

  /** See (2). */
  static #route(address: Address): Servers['routeSocket'] | RealRoute | undefined {
    const realm = realms.get(rootOf(address));
    if (realm === undefined || isEmbedded(address)) return undefined;
    if (ownClient in address && realm.#active.size > 0) return realm.#servers.routeSocket;
    const library = libraryIn(callersOf(Interception.#route));
    if (library === undefined) return undefined;
    const name = address.path ?? `${address.host ?? 'localhost'}:${address.port}`;
    if (realm.#realServers.has(name)) return undefined;
    if (realm.covers(library)) return realm.#servers.routeSocket;
    if (realm.#servers.looksTemporary(address))
      return { connected: () => realm.#realServers.add(name) };
    realm.#warn(library, name);
    return undefined;
  }

  /** This is no error, because a file may use a drop-in client and a real server side by side. */
  #warn(library: Library, name: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    warnOfRealConnection(library, `A Redis client is connecting to the real server at ${name}`);
  }
}

export function warnOfRealConnection(library: Library, what: string): void {
  process.emitWarning(
    `${what}. To connect it in memory, load Starling's intercept module as a set-up file, or call ` +
      `interceptClients() of the ${library} drop-in first.`,
    { code: 'STARLING_REAL_CONNECTION' },
  );
}

function activate(interceptor: Interceptor): Active {
  const patches = new Map<object, () => void>();
  const patchOnce: PatchOnce = (target, patch) => {
    if (!patches.has(target)) patches.set(target, patch());
  };
  return { interceptor, patchOnce, patches, holders: new Set() };
}

/** See (1). Returns a function that stops watching. */
export function watchEmitters(constructing: (emitter: object) => void): () => void {
  const init = Reflect.get(EventEmitter, 'init') as (...args: unknown[]) => void;
  Reflect.set(EventEmitter, 'init', function (this: object, ...args: unknown[]): void {
    init.apply(this, args);
    constructing(this);
  });
  return () => Reflect.set(EventEmitter, 'init', init);
}

/** Returns the most basic prototype of `instance` that defines `name`. */
export function ownerOf(instance: object, name: string): object | undefined {
  const prototype = Reflect.getPrototypeOf(instance);
  if (prototype === null || !(name in prototype)) return undefined;
  return ownerOf(prototype, name) ?? prototype;
}

function rootOf(value: object): object {
  const prototype = Reflect.getPrototypeOf(value);
  return prototype === null ? value : rootOf(prototype);
}

/** Returns the client library whose connecting file is among these stack frames. */
function libraryIn(callers: string): Library | undefined {
  return connectingFiles.find(([, file]) => file.test(callers))?.[0];
}

/** Returns the nearest stack frames that have led to the running function `called`. */
function callersOf(called: (...args: never[]) => unknown): string {
  const { stackTraceLimit } = Error;
  const trace = new Error();
  Error.stackTraceLimit = framesMax;
  Error.captureStackTrace(trace, called);
  Error.stackTraceLimit = stackTraceLimit;
  const [, ...frames] = String(trace.stack).replaceAll('\\', '/').split('\n');
  return frames
    .filter((frame) => !/\bapply \(/.test(frame))
    .slice(0, callersMax)
    .join('\n');
}
