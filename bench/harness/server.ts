/**
 * Starts the two servers under comparison: Starling and a peer, which is Redis by default. Each is
 * a process on core 0 with its own port on 127.0.0.1, its own directory, and persistence disabled.
 * The clients run on core 1. On a single-core machine, or without `taskset`, nothing is pinned, and
 * the report says so.
 *
 * A save needs a second core for its child process or thread, so benchmarks that save allow each
 * server to use both cores.
 */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { linkSync, mkdirSync, mkdtempSync, readdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { ServerProcess } from '../../test/server-process.ts';
import { Connection } from './connection.ts';
import type { Pair } from './statistics.ts';

export type ServerName = keyof Pair<unknown>;

const serverCore = 0;
const clientCore = 1;
const retryMs = 5;

/**
 * The benchmark runs the bundle, as users do. The bundle is about 10% faster than the unbundled
 * modules.
 */
const starlingPath = join(import.meta.dirname, '../../dist/package/bin/starling-server.js');
export const starlingProgram: readonly string[] = [process.execPath, starlingPath];
const programs: Record<ServerName, readonly string[]> = {
  redis: ['redis-server'],
  starling: starlingProgram,
};

/** Returns the peer's name and version, such as `Valkey 9.1.2`. */
export function peerVersion(peer = programs.redis): string {
  const [program, ...args] = peer;
  const { stdout } = spawnSync(program, [...args, '--version'], { encoding: 'utf8' });
  return parseVersion(stdout ?? '');
}

/**
 * Parses the output of `--version`. Checks for Starling first, because Starling identifies itself
 * as a Redis server and then appends its own version.
 */
export function parseVersion(line: string): string {
  const starling = /\bstarling=(\S+)/.exec(line);
  if (starling !== null) return `other Starling ${starling[1]}`;
  const other = /^(\w+) server v=(\S+)/.exec(line);
  return other === null ? 'a server of unknown version' : `${other[1]} ${other[2]}`;
}

/** The CA that signed the servers' certificate. */
export const authorityPath = certificatePath('authority.crt');

function certificatePath(name: string): string {
  return join(import.meta.dirname, `../../test/certificates/${name}`);
}

function tlsArgs(port: number): readonly string[] {
  const files = ['--tls-cert-file', certificatePath('server.crt')];
  files.push('--tls-key-file', certificatePath('server.key'), '--tls-ca-cert-file', authorityPath);
  return ['--tls-port', String(port), ...files, '--tls-auth-clients', 'no'];
}

/** True if servers and clients are pinned to separate cores. */
export const isPinned =
  availableParallelism() >= 2 && spawnSync('taskset', ['--version']).status === 0;

/** Returns a command line that runs `words` on the client core. */
export function onClientCore(words: readonly string[]): readonly string[] {
  return onCore(clientCore, words);
}

/** Moves this process, which loads data and polls, off the server core. */
export function moveToClientCore(): void {
  if (isPinned) spawnSync('taskset', ['-apc', String(clientCore), String(process.pid)]);
}

/**
 * Returns a command line that runs `words` on both cores. Otherwise a child would inherit this
 * process's affinity and run only on the client core.
 */
function onBothCores(words: readonly string[]): readonly string[] {
  return isPinned ? ['taskset', '-c', `${serverCore},${clientCore}`, ...words] : words;
}

function onCore(core: number, words: readonly string[]): readonly string[] {
  return isPinned ? ['taskset', '-c', String(core), ...words] : words;
}

export interface ServerOptions {
  /** The program and its first arguments, instead of those that the server's name implies. */
  readonly program?: readonly string[];
  /** Directives on the command line. */
  readonly args?: readonly string[];
  /** If true, the server is allowed to use the client's core too. */
  readonly usesBothCores?: boolean;
  /** If true, the server also listens on a TLS port. */
  readonly usesTls?: boolean;
  /**
   * A directory of files to start the server with. They are hard-linked into the server's
   * directory, so the server must not modify them.
   */
  readonly files?: string;
  /** By default, the system chooses a free port. */
  readonly port?: number;
}

/** Makes a signal stop the servers. A signal's default action would skip the exit handler. */
export function exitOnSignals(): void {
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(130));
}

export class Server extends ServerProcess {
  readonly port: number;
  tlsPort: number | undefined;
  isStarling = false;

  private constructor(command: readonly string[], port: number, directory: string) {
    super(command, { directory, ownsDirectory: true, ignoresOutput: true });
    this.port = port;
  }

  static async start(name: ServerName, options: ServerOptions = {}): Promise<Server> {
    if (name === 'starling') await bundleIfOld();
    const port = options.port ?? (await freePort());
    const directory = temporaryDirectory();
    if (options.files !== undefined) linkAll(options.files, directory);
    const network = ['--port', String(port), '--bind', '127.0.0.1'];
    const quiet = ['--save', '', '--appendonly', 'no', '--loglevel', 'warning'];
    const tlsPort = options.usesTls ? await freePort() : undefined;
    const tls = tlsPort === undefined ? [] : tlsArgs(tlsPort);
    const program = options.program ?? programs[name];
    const command = [...program, ...network, ...quiet, ...tls, ...(options.args ?? [])];
    const words = options.usesBothCores ? onBothCores(command) : onCore(serverCore, command);
    const server = new Server(words, port, directory);
    server.tlsPort = tlsPort;
    server.isStarling = program.some((word) => word.endsWith('starling-server.js'));
    await server.ready(() => ping(port), retryMs);
    return server;
  }
}

async function ping(port: number): Promise<void> {
  const connection = await Connection.open(port, 'PING');
  try {
    await connection.run(['PING']);
  } finally {
    connection.close();
  }
}

export function temporaryDirectory(): string {
  return mkdtempSync(join(tmpdir(), 'starling-bench-'));
}

function linkAll(from: string, to: string): void {
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) {
      mkdirSync(target);
      linkAll(source, target);
    } else linkSync(source, target);
  }
}

export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  server.close();
  await once(server, 'close');
  if (address === null || typeof address === 'string') throw new Error('no free port');
  return address.port;
}
