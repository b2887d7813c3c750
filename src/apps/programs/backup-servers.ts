/** Starts the servers that `starling-backup` runs inside its own process. */

import { byteText, unicodeText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Network } from '../../common/platform/network.ts';
import { guestPlatform } from '../../host/guest.ts';
import { type Begin, closeConnections, launch, shutDown } from '../../host/launch.ts';
import { directiveArgument, hostedDirectives } from '../../host/options/directives.ts';
import { onFreePorts, startFailure } from '../../host/ports.ts';
import { Resources } from '../../host/resources.ts';
import { held } from '../../platforms/node/held.ts';
import { Inbox } from '../../platforms/node/inbox.ts';
import { TlsConnection } from '../../platforms/node/network/tls-connection.ts';
import { guestDirectory } from '../../platforms/node/working-directory.ts';
import type { Server } from '../../server/server.ts';
import { start } from '../../server/startup.ts';
import type { LocalServer, LocalServerPlan } from '../../tools/backup/context.ts';
import { socketOfAddress } from '../../tools/client/address.ts';
import * as deferredTls from '../../tools/client/tls.ts';
import type { TlsOptions } from '../../tools/client/tls-options.ts';

export async function startLocalServer(plan: LocalServerPlan): Promise<LocalServer> {
  const startAt = ([port]: readonly number[]): Promise<LocalServer> => host(plan, port);
  try {
    return await (plan.listens ? onFreePorts(1, startAt) : startAt([0]));
  } catch (error) {
    throw new Failure('EINVAL', byteText((error as Error).message));
  }
}

function host(plan: LocalServerPlan, port: number): Promise<LocalServer> {
  const resources = new Resources();
  let running: Server | undefined;
  const { promise: left, resolve: leave } = Promise.withResolvers<void>();
  const end = (): void => {
    if (!resources.isOver) resources.stop(leave);
  };
  const real = guestPlatform({
    directory: guestDirectory(),
    keepsProcess: true,
    sharing: 'heap',
    log: (line, isInFile) => {
      if (running !== undefined && !isInFile) plan.log?.(line);
    },
    exit: end,
  });
  const connect = plan.tls?.isOn === true ? tlsConnector(plan.tls) : undefined;
  const platform = resources.track({ ...real, network: outgoing(real.network, connect) });
  const args = [`--port ${port}`, ...argumentsOf(plan)];
  const begin: Begin<Server> = (options, started) => start({ ...options, args, started });
  return new Promise((resolve, reject) => {
    const started = (server: Server): void => {
      running = server;
      plan.prepare(server);
      const abandon = (): void => {
        closeConnections(server);
        server.saving.abandon();
        end();
      };
      resolve({
        server,
        port,
        get isRunning() {
          return !resources.isOver;
        },
        close: async () => {
          if (!resources.isOver) shutDown(server, abandon);
          await held(left);
        },
      });
    };
    launch(platform, begin, { started, failed: (reason) => reject(startFailure(reason)) });
  });
}

function argumentsOf({ directives }: LocalServerPlan): string[] {
  const given = Object.entries(directives).map(([name, value]) => [
    name,
    [value].flat().map(unicodeText),
  ]);
  const all = { ...hostedDirectives, 'scheduler-slice-us': 0, ...Object.fromEntries(given) };
  return Object.entries(all).map(([name, value]) => directiveArgument(name, value));
}

/** Lets the server replicate from a path (`socketOfAddress`), or through `connectTls`. */
function outgoing(network: Network, connectTls: Network['connect'] | undefined): Network {
  const connect = connectTls ?? network.connect.bind(network);
  return {
    listen: (at, accepted, done) => network.listen(at, accepted, done),
    resolve: (name, done) => network.resolve(name, done),
    secure: (settings) => network.secure(settings),
    batchWrites: (work) => network.batchWrites(work),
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
