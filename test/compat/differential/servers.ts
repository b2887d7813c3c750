/**
 * Runs the two servers that are compared: Starling and the peer, which is Redis or Valkey. Each is
 * a process with its own temporary directory.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { shippedProgram } from '../../../scripts/bundle.ts';
import type { Reply } from '../../../src/resp/reply.ts';
import { Wire } from './wire.ts';

const ownPath = await shippedProgram('starling-server');
/**
 * The maximum number of polls while a server starts. Unlike a timeout, a count does not run out
 * while the machine is stalled.
 */
const checksMax = 10_000;
const checkIntervalMs = 20;

/** A version as one number: Redis 7.2.6 is 70206. For Valkey, `valkeyFrom` is added. */
export type Version = number;
export const valkeyFrom = 1_000_000;

/** The properties of the peer that affect the test. */
export interface Kind {
  readonly version: Version;
  /** The commands that it supports, with subcommands as `client|list`. */
  readonly commands: ReadonlySet<string>;
}

/**
 * Directives that allow inspection and disable saving. Redis checks the timeouts of blocked clients
 * in its cron, so a high `hz` makes the test faster.
 */
const directives = [
  ['--port', '0'],
  ['--save', ''],
  ['--appendonly', 'yes'],
  ['--appendfsync', 'everysec'],
  ['--auto-aof-rewrite-percentage', '0'],
  ['--enable-debug-command', 'yes'],
  ['--loglevel', 'warning'],
  ['--hz', '500'],
  ['--slowlog-log-slower-than', '-1'],
  // Valkey has different defaults.
  ...['eviction', 'expire', 'server-del', 'user-del', 'user-flush'].map((when) => [
    `--lazyfree-lazy-${when}`,
    'no',
  ]),
].flat();

export class RunningServer {
  readonly name: string;
  readonly path: string;
  readonly #child: ChildProcess;
  /** The server's working directory. */
  readonly directory: string;
  #output = '';

  private constructor(name: string, command: readonly string[], more: readonly string[]) {
    this.name = name;
    this.directory = mkdtempSync(join(tmpdir(), 'compat-'));
    this.path = join(this.directory, 'socket');
    const args = [...command.slice(1), ...directives, ...more, '--unixsocket', this.path];
    this.#child = spawn(command[0], args, { cwd: this.directory });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (bytes) => {
        this.#output += String(bytes);
      });
    }
  }

  /** Starts the bundled Starling server, with the extra directives in `more`. */
  static own(more: readonly string[] = []): Promise<RunningServer> {
    return RunningServer.#started('starling', [process.execPath, ownPath], more);
  }

  /** Starts the peer server. */
  static peer(program: string, more: readonly string[] = []): Promise<RunningServer> {
    return RunningServer.#started('redis', [program], more);
  }

  static async #started(
    name: string,
    command: readonly string[],
    more: readonly string[],
  ): Promise<RunningServer> {
    const server = new RunningServer(name, command, more);
    for (let looks = 0; !(await server.#isThere()); looks++) {
      if (!server.isRunning || looks > checksMax) {
        server.stop();
        throw new Error(`${name} does not start:\n${server.#output}`);
      }
      await new Promise((done) => setTimeout(done, checkIntervalMs));
    }
    return server;
  }

  /** Tries to connect, because the socket file appears shortly before the server is ready. */
  async #isThere(): Promise<boolean> {
    if (!existsSync(this.path)) return false;
    const wire = await this.connect().catch(() => undefined);
    wire?.close();
    return wire !== undefined;
  }

  connect(): Promise<Wire> {
    return Wire.open(this.path);
  }

  /** The server's output so far. */
  get output(): string {
    return this.#output;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  async kind(): Promise<Kind> {
    const wire = await this.connect();
    const info = await wire.run('INFO', 'server');
    const { reply } = await wire.run('COMMAND');
    wire.close();
    const commands = entriesOf(reply).map(({ name }) => name);
    return { version: this.#version(info.raw), commands: new Set(commands) };
  }

  #version(info: string): Version {
    const valkey = /valkey_version:(\d+)\.(\d+)\.(\d+)/.exec(info);
    const match = valkey ?? /redis_version:(\d+)\.(\d+)\.(\d+)/.exec(info);
    if (match === null) throw new Error(`${this.name} tells no version`);
    const [major, minor, patch] = match.slice(1).map(Number);
    return (valkey === null ? 0 : valkeyFrom) + major * 10_000 + minor * 100 + patch;
  }

  stop(): void {
    this.#child.kill('SIGKILL');
    rmSync(this.directory, { recursive: true, force: true });
  }
}

export interface CommandEntry {
  /** In lower case. A subcommand includes its container: `client|list`. */
  readonly name: string;
  readonly arity: number;
}

/** Parses a COMMAND reply, including subcommands. */
export function entriesOf(reply: Reply): CommandEntry[] {
  // Redis 8 returns subcommands as a set, so accept any reply that has items.
  if (!('items' in reply)) return [];
  return reply.items.flatMap((entry) => {
    if (entry.is !== 'array') return [];
    const [name, arity] = entry.items;
    if (!('bytes' in name) || arity.is !== 'integer') return [];
    const text = Buffer.from(name.bytes).toString().toLowerCase();
    const rest = entry.items[entry.items.length - 1];
    return [{ name: text, arity: Number(arity.value) }, ...entriesOf(rest)];
  });
}
