/** Limits `maxclients` to the open files limit, minus the descriptors that the server needs. */
import type { Config } from '../engine/config/config.ts';
import type { Host } from '../platform/host.ts';
import { ioThreadsMax } from './clients/io-threads.ts';
import type { LogLines } from './log-lines.ts';

/**
 * The descriptors reserved for the server itself. Node and the network backend keep 23 open. The
 * listeners, the log, an RDB save and an AOF rewrite together use up to 15 more. The replication
 * link and a client that is being rejected take a few.
 */
const ownFiles = 48;
/**
 * An I/O thread's event loop and its channels to the main thread take 9 descriptors. The remainder
 * is reserved for sockets that are in transit to the thread.
 */
const filesPerThread = 10;

/** Returns the maximum number of clients, or undefined if the system limit is unknown. */
export function clientsMax(config: Config, host: Host): number | undefined {
  const files = host.openFilesMax();
  return files === undefined ? undefined : files - reservedFiles(config, host);
}

function reservedFiles(config: Config, host: Host): number {
  return ownFiles + ioThreadsMax(config, host) * filesPerThread;
}

/** Lowers `maxclients` to fit the limit. Returns false if the limit is too low to start at all. */
export function fitOpenFiles(config: Config, log: LogLines, host: Host): boolean {
  const most = clientsMax(config, host);
  const clients = config.integer('maxclients');
  if (most === undefined || most >= clients) return true;
  const files = most + reservedFiles(config, host);
  const wanted = clients + reservedFiles(config, host);
  if (most <= 0) {
    log.write(
      'warning',
      `Your current 'ulimit -n' of ${files} is not enough for the server to start. ` +
        `Please increase your open file limit to at least ${wanted}. Exiting.`,
    );
    return false;
  }
  config.decide('maxclients', String(most));
  log.write(
    'warning',
    `You requested maxclients of ${clients} requiring at least ${wanted} max file descriptors.`,
  );
  log.write(
    'warning',
    `Current maximum open files is ${files}. maxclients has been reduced to ${most} to ` +
      "compensate for low ulimit. If you need higher maxclients increase 'ulimit -n'.",
  );
  return true;
}
