/**
 * Runs the two servers that are compared: Starling and the peer, which is Redis or Valkey. Each is
 * a process with its own temporary directory.
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { shippedProgram } from '../../../scripts/bundle.ts';
import type { Reply } from '../../../src/common/resp/reply.ts';
import { ServerProcess } from '../../server-process.ts';
import { Wire } from './wire.ts';

const ownPath = await shippedProgram('starling-server');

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

export class RunningServer extends ServerProcess {
  readonly name: string;
  readonly #socketPath: string;

  private constructor(name: string, command: readonly string[], more: readonly string[]) {
    const directory = mkdtempSync(join(tmpdir(), 'compat-'));
    const socketPath = join(directory, 'socket');
    const all = [...command, ...directives, ...more, '--unixsocket', socketPath];
    super(all, { directory, ownsDirectory: true });
    this.name = name;
    this.#socketPath = socketPath;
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
    (await server.ready(() => server.connect())).close();
    return server;
  }

  connect(): Promise<Wire> {
    return Wire.open(this.#socketPath);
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
