/** Builds `starling/ioredis` for Node.js, whose clients connect to the test kit's servers. */
import { connectorFor } from '../../../host/in-process/client-options.ts';
import { type Interceptor, ownerOf } from './interception.ts';
import {
  type Client,
  type ClientHost,
  dropInClass,
  methodsInMemory,
  type Package,
} from './ioredis-class.ts';
import { applyMockOptions } from './mock-options.ts';
import { addedExports, realmOf, type TestScope } from './realm.ts';
import { replaceMethods } from './replace-methods.ts';
import { isEmbedded, type Servers, selectedBy } from './servers.ts';

export function dropInIoredis(Real: Package, scope: TestScope): object {
  const realm = realmOf(scope);
  const added = addedExports(realm, ioredisInterceptor(realm.servers, Real), (options) => options);
  return dropInClass(Real, hostOf(realm.servers), added);
}

function hostOf(servers: Servers): ClientHost {
  return {
    redirect: (client) => redirect(client, servers),
    orderOf: (options) => servers.at(options).transport.order,
  };
}

export function ioredisInterceptor(servers: Servers, Real?: Package): Interceptor {
  const patch = (prototype: Client): (() => void) =>
    replaceMethods(prototype, methodsInMemory(prototype, hostOf(servers)));
  return {
    library: 'ioredis',
    begin(patchOnce) {
      if (Real === undefined) return;
      const { prototype } = Real.Cluster;
      patchOnce(Real.prototype, () => patch(Real.prototype));
      patchOnce(prototype, () => replaceMethods(prototype, { connect: refuseCluster }));
    },
    constructing(emitter, patchOnce) {
      const cluster = 'resolveSrv' in emitter && ownerOf(emitter, 'refreshSlotsCache');
      if (cluster) patchOnce(cluster, () => replaceMethods(cluster, { connect: refuseCluster }));
      const prototype = 'parseOptions' in emitter && ownerOf(emitter, '_readyCheck');
      if (!prototype) return;
      patchOnce(prototype, () => {
        // The first client of this copy has parsed its options, but has not used them yet.
        redirect(emitter as Client, servers);
        return patch(prototype as Client);
      });
    },
  };
}

const connectors = new WeakMap<Servers, object>();

function redirect(client: Client, servers: Servers): void {
  if (isEmbedded(client.options)) return;
  const Connector = connectors.get(servers) ?? connectorFor(servers.openSocket);
  connectors.set(servers, Connector);
  const { data, ...options } = client.options;
  // ioredis 5 reads a file for CLIENT SETINFO, and automatic pipelines wait for `setImmediate`.
  client.options = {
    ...options,
    ...(selectedBy(options) === undefined && { Connector }),
    disableClientInfo: true,
    enableAutoPipelining: false,
  };
  applyMockOptions(servers.at(options), { ...options, data });
}

/** It throws instead of rejecting, because ioredis ignores a rejection and queues the commands. */
function refuseCluster(): never {
  throw new Error("interceptClients() cannot redirect ioredis's Cluster; use startCluster()");
}
