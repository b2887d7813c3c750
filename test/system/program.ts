/**
 * Helpers for system tests that run the bundled server as a real process. They give access to its
 * output and exit status, and connect clients to it.
 *
 * (1) Nothing sleeps. A test waits for a log line, a reply or an exit, each with a timeout.
 * (2) Processes that are still running are killed when the test ends. One that has failed
 *     fails the test, unless the test has waited for that with `end`.
 * (3) If STARLING_IO_THREADS is set, every server uses its value as `io-threads`.
 * (4) If STARLING_NETWORK_BACKEND is set, every server uses its value as `network-backend`.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import type { Reply } from '../../src/common/resp/reply.ts';
import { Connection } from '../../src/tools/client/connection.ts';
import { type End, ServerProcess, waitMs } from '../server-process.ts';
import { freePort } from './ports.ts';
import { Teardown } from './teardown.ts';

const serverPath = await shippedProgram('starling-server');
const { STARLING_IO_THREADS: ioThreads, STARLING_NETWORK_BACKEND: backend } = process.env;
const networkArgs = [
  ...(ioThreads ? ['--io-threads', ioThreads] : []),
  ...(backend ? ['--network-backend', backend] : []),
];

/** Creates a directory that is removed after the test. */
export function scratchDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'starling-'));
  // A server may exit when it loses its directory, so the teardown must begin before that.
  Teardown.of(t);
  t.after(() => {
    // Retry, because servers are stopped by later hooks and can create a file during the removal.
    for (let attempt = 1; ; attempt++) {
      try {
        rmSync(directory, { recursive: true, force: true });
        return;
      } catch (error) {
        if (attempt === 5) throw error;
      }
    }
  });
  return directory;
}

export interface ProgramOptions {
  readonly directory?: string;
  readonly input?: string;
  /** A server program to run instead of the bundled one. */
  readonly peer?: string | undefined;
  /** A command that confines the server, whose command line is appended to it. */
  readonly launcher?: readonly string[];
  /** The limit on open files (`ulimit -n`). */
  readonly filesMax?: number;
  /** Additional environment variables. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** A server's process that belongs to a test. */
export class Program extends ServerProcess {
  readonly #teardown: Teardown;
  #isKilled = false;

  constructor(t: TestContext, args: readonly string[], options: ProgramOptions = {}) {
    const { directory = scratchDirectory(t), environment, input } = options;
    super(commandLineOf(args, options), { directory, environment, input });
    assert(this.pid !== 0, `${this.child.spawnfile} cannot be started`);
    this.#teardown = Teardown.of(t);
    this.#teardown.watch(this.child);
  }

  override async line(text: string, times = 1): Promise<void> {
    await super.line(text, times).catch((error) => {
      // This error already reports the exit, if there was one.
      this.#teardown.excuse(this.child);
      throw error;
    });
  }

  override signal(name: NodeJS.Signals): void {
    this.#isKilled ||= name === 'SIGKILL';
    super.signal(name);
  }

  override async end(): Promise<End> {
    const end = await super.end();
    if (!this.#isKilled) this.#teardown.excuse(this.child);
    return end;
  }
}

function commandLineOf(args: readonly string[], options: ProgramOptions): string[] {
  const { filesMax, launcher = [], peer } = options;
  const limit = ['/bin/sh', '-c', `ulimit -n ${filesMax} && exec "$0" "$@"`];
  // The configuration file, or `-` for standard input, must be the first argument.
  const at = args[0]?.startsWith('-') && args[0] !== '-' ? 0 : 1;
  const isQuestion = at === 0 && args.length === 1;
  return [
    ...launcher,
    ...(filesMax === undefined ? [] : limit),
    ...(peer === undefined ? [process.execPath, serverPath] : [peer]),
    ...args.slice(0, at),
    ...(isQuestion || peer !== undefined ? [] : networkArgs),
    ...args.slice(at),
  ];
}

/** A client of a server. */
export class Client {
  readonly #connection: Connection;

  private constructor(connection: Connection) {
    this.#connection = connection;
  }

  static async connect(t: TestContext, at: number | string): Promise<Client> {
    const connection = await Connection.open({
      host: '127.0.0.1',
      port: typeof at === 'number' ? at : 0,
      socketPath: typeof at === 'string' ? at : undefined,
    });
    t.after(() => connection.close());
    return new Client(connection);
  }

  /** Like `connect`, but retries until the server is up. */
  static async connectSoon(t: TestContext, at: number | string): Promise<Client> {
    const endMs = Date.now() + waitMs;
    for (;;) {
      try {
        return await Client.connect(t, at);
      } catch (error) {
        if (Date.now() > endMs) throw error;
        await new Promise((done) => setTimeout(done, 20));
      }
    }
  }

  send(...words: readonly string[]): void {
    this.#connection.send(words);
  }

  next(): Promise<Reply> {
    return this.#connection.next();
  }

  /** Runs a command and returns its reply as a string. Errors begin with `-`. */
  async run(...words: readonly string[]): Promise<string> {
    this.send(...words);
    const reply = await this.next();
    switch (reply.is) {
      case 'simple':
        return reply.text;
      case 'error':
        return `-${reply.text}`;
      case 'bulk':
        return Buffer.from(reply.bytes).toString('latin1');
      case 'integer':
        return String(reply.value);
      default:
        return reply.is;
    }
  }
}

/** Starts a server on a free port of 127.0.0.1 and waits until it accepts clients. */
export async function startServer(
  t: TestContext,
  args: readonly string[],
  options: ProgramOptions = {},
): Promise<{ program: Program; port: number }> {
  const port = await freePort();
  const all = ['--port', String(port), '--bind', '127.0.0.1', ...args];
  const program = new Program(t, all, options);
  await program.line('Ready to accept connections');
  return { program, port };
}
