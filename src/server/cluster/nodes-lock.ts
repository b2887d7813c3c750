/**
 * Prevents two processes from sharing one nodes.conf, which would give them the same node ID.
 *
 * The lock is a Unix socket next to the file. The process listens on this socket until it exits. If
 * the socket refuses connections, a killed process left it behind, and it does not count as a lock.
 * On Windows the lock is a named pipe, which disappears with its process.
 */
import { Failure } from '../../common/platform/failure.ts';
import type { Connection, ConnectionHandler } from '../../common/platform/network.ts';
import type { Server } from '../server.ts';
import type { ClusterMode } from './cluster-mode.ts';

/** Locks nodes.conf and opens the bus port. Passes false to `done` if either fails. */
export function joinBus(
  server: Server,
  { bus }: ClusterMode,
  done: (isOpen: boolean) => void,
): void {
  lockNodes(server, (isOurs) => {
    if (isOurs) bus.listen(done);
    else done(false);
  });
}

const silent: ConnectionHandler = { received() {}, drained() {}, closed() {} };

/** Logs the reason and passes false to `done` if the lock cannot be taken. */
function lockNodes(server: Server, done: (isOurs: boolean) => void): void {
  const { config, log, platform } = server;
  const file = config.text('cluster-config-file');
  const path = `${file}.lock`;
  platform.network.connect({ path }, silent, (answer) => {
    if (!(answer instanceof Failure)) {
      answer.destroy();
      log.write(
        'warning',
        `Sorry, the cluster configuration file ${file} is already used by a different Redis ` +
          'Cluster node. Please make sure that different nodes use different cluster ' +
          'configuration files.',
      );
      done(false);
      return;
    }
    const turnAway = (connection: Connection): void => connection.destroy();
    platform.network.listen({ path, backlog: 1 }, turnAway, (result) => {
      if (result instanceof Failure) {
        log.write('warning', `Impossible to lock ${file}: ${result.message}`);
      }
      done(!(result instanceof Failure));
    });
  });
}
