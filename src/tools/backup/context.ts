/** The context that is passed to each command of `starling-backup`. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { byteText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { Server } from '../../server/server.ts';
import { type BackupSource, findSources } from '../../server/services/backup/source.ts';
import { identitiesIn } from '../../server/services/backup/stores.ts';
import { exactVariable } from '../cli/exact-words.ts';
import { Deployment } from '../client/deployment.ts';
import { parseEndpoint } from '../client/endpoint.ts';
import { refusal, required } from '../client/refusal.ts';
import type { TlsOptions } from '../client/tls-options.ts';
import type { Options } from './options.ts';
import { outcome } from './outcome.ts';
import type { Report } from './report.ts';

export interface Context {
  readonly platform: Platform;
  readonly options: Options;
  readonly report: Report;
  /** The value of `--since`, which may be relative to the start of the tool. */
  readonly sinceSecond?: number | undefined;
  readonly startServer: StartServer;
}

/** Starts a server in this process. Rejects with a Failure if it cannot start. */
export type StartServer = (plan: LocalServerPlan) => Promise<LocalServer>;

export interface LocalServerPlan {
  /** Configuration directives. The values hold one character per byte. */
  readonly directives: Readonly<Record<string, string | readonly string[]>>;
  /** If true, the server listens on a free loopback port. If false, its port is 0. */
  readonly listens: boolean;
  /** The TLS options for the server's outgoing connections. */
  readonly tls?: TlsOptions | undefined;
  /** Receives the lines that the server logs after start-up, with one character per byte. */
  readonly log?: (line: string) => void;
  /**
   * Called after the server has loaded its data, but before its first periodic tick and before it
   * opens any connection.
   */
  readonly prepare: (server: Server) => void;
}

export interface LocalServer {
  readonly server: Server;
  readonly port: number;
  readonly isRunning: boolean;
  /** Shuts the server down gracefully, which uploads its pending changes. */
  close(): Promise<void>;
}

/**
 * Returns the backups in the destination. The destination may hold a single server's backup, or a
 * separate backup for each of several servers or shards.
 */
export async function openSources(
  { options, platform }: Context,
  second?: number,
): Promise<readonly BackupSource[]> {
  const identities = required(identitiesIn(platform, options.identity));
  if (options.identity !== '' && identities.length === 0) {
    throw refusal(`The identity file ${options.identity} contains no keys`);
  }
  const where = { destination: options.destination, identities, second };
  return required(await outcome((done) => findSources(platform, where, done)));
}

const defaultSentinelPort = 26_379;

/** Connects to the deployment that the URLs belong to. The first one has the credentials. */
export function openDeployment(
  urls: readonly string[],
  { sentinelGroup, tls, user }: Options,
): Promise<Deployment> {
  const password = exactVariable('REDISCLI_AUTH') ?? exactVariable('VALKEYCLI_AUTH');
  const port = sentinelGroup === '' ? {} : { port: defaultSentinelPort };
  const endpoints = urls.map((url) =>
    parseEndpoint(url, { host: '127.0.0.1', ...port, password, tls }),
  );
  if (endpoints.some(({ database }) => database)) {
    throw refusal('The URL must not name a database: a backup covers all of them. See --db');
  }
  const [{ login }] = endpoints;
  const seeds = endpoints.map(({ address }) => address);
  return Deployment.open(seeds, { ...login, user: user || login.user }, sentinelGroup);
}

/**
 * Calls `work` with the path of a private temporary directory, as a string with one character per
 * byte. The directory may hold decrypted data, so it is removed afterwards. It is also removed if a
 * signal ends the process, unless the command handles that signal itself.
 */
export async function withScratch<Result>(
  work: (path: string) => Promise<Result>,
): Promise<Result> {
  let path: string;
  try {
    path = mkdtempSync(join(tmpdir(), 'starling-backup-'));
  } catch (error) {
    const why = byteText((error as Error).message);
    throw new Failure('EIO', `Cannot create a temporary directory (set TMPDIR): ${why}`);
  }
  const remove = (): void => rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  const interrupted = (signal: NodeJS.Signals): void => {
    if (process.listenerCount(signal) > 1) return;
    remove();
    process.off(signal, interrupted);
    process.kill(process.pid, signal);
  };
  for (const signal of stopSignals) process.on(signal, interrupted);
  try {
    return await work(byteText(path));
  } finally {
    for (const signal of stopSignals) process.off(signal, interrupted);
    remove();
  }
}

export const stopSignals = ['SIGINT', 'SIGTERM'] as const;
