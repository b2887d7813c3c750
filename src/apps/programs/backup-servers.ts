/** Starts the servers that `starling-backup` runs inside its own process. */

import {
  end,
  live,
  type NodeRun,
  onFreePorts,
  planOf,
  shutDown,
} from '../../api/testkit/live/launch.ts';
import { World } from '../../api/testkit/live/world.ts';
import { byteText, unicodeText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Network } from '../../common/platform/network.ts';
import { held } from '../../platforms/node/held.ts';
import { Inbox } from '../../platforms/node/inbox.ts';
import { TlsConnection } from '../../platforms/node/network/tls-connection.ts';
import type { Server } from '../../server/server.ts';
import { start } from '../../server/startup.ts';
import type { LocalServer, LocalServerPlan } from '../../tools/backup/context.ts';
import { socketOfAddress } from '../../tools/client/address.ts';
import * as deferredTls from '../../tools/client/tls.ts';
import type { TlsOptions } from '../../tools/client/tls-options.ts';

export async function startLocalServer(plan: LocalServerPlan): Promise<LocalServer> {
  const connect = plan.tls?.isOn === true ? tlsConnector(plan.tls) : undefined;
  const startAt = async ([port]: readonly number[]): Promise<LocalServer> => {
    const nodeRun = await launch(plan, port, connect);
    return {
      server: nodeRun.node,
      port,
      get isRunning() {
        return !nodeRun.guest.isOver;
      },
      close: async () => {
        if (!nodeRun.guest.isOver) shutDown(nodeRun.node, () => end(nodeRun));
        await held(nodeRun.guest.left);
      },
    };
  };
  try {
    return await (plan.listens ? onFreePorts(1, startAt) : startAt([0]));
  } catch (error) {
    throw new Failure('EINVAL', byteText((error as Error).message));
  }
}

function launch(
  { directives, log, prepare }: LocalServerPlan,
  port: number,
  connect: Network['connect'] | undefined,
): Promise<NodeRun> {
  let hasStarted = false;
  const values = Object.entries(directives).map(([name, value]) => [
    name,
    [value].flat().map(unicodeText),
  ]);
  const plan = planOf({
    directives: Object.fromEntries(values),
    keepsProcess: true,
    log: (line) => {
      if (hasStarted) log?.(byteText(line));
    },
  });
  return live<Server>(
    plan,
    { world: new World(true) },
    (_guest, { reportError, platform }, started) =>
      start({
        reportError,
        platform: { ...platform, network: outgoing(platform.network, connect) },
        args: [`--port ${port}`, ...plan.args],
        started: (server) => {
          hasStarted = true;
          prepare(server);
          started(server);
        },
      }),
  );
}

/** Lets the server replicate from a path (`socketOfAddress`), or through `connectTls`. */
function outgoing(network: Network, connectTls: Network['connect'] | undefined): Network {
  const connect = connectTls ?? network.connect;
  return {
    ...network,
    connect: (to, handler, done) => {
      const path = 'host' in to ? socketOfAddress(to) : undefined;
      return connect(path === undefined ? to : { path }, handler, done);
    },
  };
}

/**
 * Returns a function that opens outgoing connections with the given TLS client options. The
 * server's own TLS settings are not used, because they work only if the server has a certificate.
 */
function tlsConnector(options: TlsOptions): Network['connect'] {
  const inbox = new Inbox();
  return (to, handler, done) => {
    const socket = deferredTls.connectTls(options, to);
    let isWaiting = true;
    const fail = ({ code = 'EPROTO', message }: NodeJS.ErrnoException): void => {
      if (isWaiting) done(new Failure(code, byteText(message)));
      isWaiting = false;
    };
    socket.on('error', fail);
    socket.once('secureConnect', () => {
      isWaiting = false;
      const connection = new TlsConnection(socket, inbox, '');
      connection.handler = handler;
      done(connection);
      connection.start();
    });
    return {
      cancel: () => {
        if (isWaiting) socket.destroy(Object.assign(new Error('Canceled'), { code: 'ECANCELED' }));
      },
    };
  };
}
