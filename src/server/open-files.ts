/**
 * Keeps clients from using the descriptors that the server needs. Those for its files and threads
 * are subtracted from `maxclients` at start-up. Those for links to other servers vary with the
 * topology, so they are subtracted while the server runs.
 */

import type { Host } from '../common/platform/host.ts';
import type { Config } from '../database/engine/config/config.ts';
import { ioThreadsMax } from './clients/io-threads.ts';
import type { LogLines } from './log-lines.ts';
import type { Runtime } from './runtime.ts';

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
/**
 * The links to another node of a cluster or Raft group: one in each direction, and two for queries,
 * migrations or beacons.
 */
export const filesPerNode = 4;
/** Kept free for servers that join, and for links that are being replaced. */
const spareLinkFiles = 16;
/** However many links there are, operators must be able to connect. */
const clientsMin = 16;

/** The descriptors that links to other servers leave for clients. */
export class ClientFiles {
  /** With this many clients, new ones are refused. */
  acceptedMax = Number.POSITIVE_INFINITY;
  /** With more clients than this, some must be closed. */
  keptMax = Number.POSITIVE_INFINITY;
  readonly #server: Runtime;
  /** The number of links for which the limits were computed. */
  #linkFiles = 0;

  constructor(server: Runtime) {
    this.#server = server;
    // An operator who raises `maxclients` may have raised the open files limit too.
    server.config.watch(['maxclients'], () => this.#compute());
  }

  /** Must be called in every tick. */
  update(): void {
    const { config, linkFiles, log } = this.#server;
    if (linkFiles === this.#linkFiles) return;
    const clients = config.integer('maxclients');
    const wasEnough = this.acceptedMax >= clients;
    this.#linkFiles = linkFiles;
    this.#compute();
    if (!wasEnough || this.acceptedMax >= clients) return;
    log.write(
      'warning',
      'File descriptors are reserved for links to other servers, so fewer clients than ' +
        `maxclients (${clients}) are accepted. If you need more, increase 'ulimit -n'.`,
    );
  }

  #compute(): void {
    const { config, platform } = this.#server;
    const files = this.#linkFiles === 0 ? undefined : clientsMax(config, platform.host);
    this.keptMax = Math.max(clientsMin, (files ?? Number.POSITIVE_INFINITY) - this.#linkFiles);
    this.acceptedMax = Math.max(clientsMin, this.keptMax - spareLinkFiles);
  }
}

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
