/** The state and the exports that all drop-in modules of one global object share. */
import type { TimerScope } from '../live/scope-clock.ts';
import type { Address } from './address.ts';
import { Interception, type Interceptor } from './interception.ts';
import { Servers } from './servers.ts';

/** The test's global object. */
export type TestScope = TimerScope & { readonly Object: ObjectConstructor };

export interface Realm {
  readonly servers: Servers;
  readonly interception: Interception;
}

/** The state is global, because a framework may put this module into several bundles. */
const realmKey = Symbol.for('starling.dropIn');

export function realmOf(scope: TestScope): Realm {
  if (!(realmKey in scope)) {
    const servers = new Servers(scope);
    const realm = { servers, interception: new Interception(servers, scope.Object) };
    // A function, because Jest empties the global objects of a finished file.
    Object.defineProperty(scope, realmKey, { value: () => realm, configurable: true });
  }
  return Reflect.get(scope, realmKey)();
}

/** The functions that a drop-in module adds. `addressOf` reads a client's options. */
export function addedExports(
  { interception, servers }: Realm,
  interceptor: Interceptor,
  addressOf: (options: never) => Address,
): object {
  return {
    serverOf: (target?: unknown) => servers.find(target, addressOf),
    interceptClients: () => interception.begin(interceptor),
    refuseConnections: (url: unknown) => servers.refuseConnections(url),
    loadModules: (...modules: unknown[]) => servers.loadModules(modules),
    useRealTime: (url?: unknown) => servers.useRealTime(url),
  };
}
