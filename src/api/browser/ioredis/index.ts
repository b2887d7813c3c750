/**
 * Builds `starling/ioredis` for a page: the user's ioredis, connected to databases of
 * `starling/browser`.
 *
 * (1) This directory is bundled separately (`scripts/bundle/browser.ts`), so that a page without
 *     ioredis does not download it. It must import only types from the server's code.
 */
import { connectorFor } from '../../../host/in-process/client-options.ts';
import { type ClientHost, dropInClass, type Package } from '../../testkit/drop-in/ioredis-class.ts';
import { type Open, type PageOptions, PageServers } from './servers.ts';

/** These control the test kit's servers on Node.js. */
const nodeOnly = ['serverOf', 'interceptClients', 'refuseConnections', 'useRealTime'];

export function ioredisInPage(Real: Package, open: Open): object {
  const servers = new PageServers(open);
  const Connector = connectorFor((options: PageOptions, start) =>
    servers.at(options).socket(start),
  );
  const host: ClientHost = {
    orderOf: (options) => servers.at(options).order,
    redirect(client) {
      const { data, ...options } = client.options;
      client.options = {
        ...options,
        Connector,
        disableClientInfo: true,
        enableAutoPipelining: false,
      };
      servers.at(options).prepare({ ...options, data });
    },
  };
  const refusalOf = (name: string) => (): never => {
    throw new Error(`${name} is not available in a browser`);
  };
  return dropInClass(Real, host, {
    ...Object.fromEntries(nodeOnly.map((name) => [name, refusalOf(name)])),
    loadModules: (...modules: never[]) => servers.loadModules(modules),
  });
}
