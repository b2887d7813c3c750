/**
 * Helpers for system tests that run the bundled server as a real process. They give access to its
 * output and exit status, and connect clients to it.
 *
 * (1) Nothing sleeps. A test waits for a log line, a reply or an exit, each with a timeout.
 * (2) Processes that are still running are killed when the test ends. One that has failed
 *     fails the test, unless the test has waited for that with `end`.
 * (3) If STARLING_IO_THREADS is set, every server uses its value as `io-threads`.
 * (4) If STARLING_DIRECT_SOCKETS is set, servers must use direct sockets, which bypass libuv. A
 *     server that has fallen back to libuv fails the test.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import type { Reply } from '../../src/resp/reply.ts';
import { Connection } from '../../src/tools/client/connection.ts';
import { freePort } from './ports.ts';
import { Teardown } from './teardown.ts';

const serverPath = await shippedProgram('starling-server');
/** The limit only ends a wait that would never end. */
const waitMs = 90_000;
const ioThreads = process.env.STARLING_IO_THREADS ?? '';
const threadArgs = ioThreads === '' ? [] : ['--io-threads', ioThreads];
export const expectsDirectSockets = process.env.STARLING_DIRECT_SOCKETS !== undefined;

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
  /** True if the environment rules out direct sockets, as Node's permission model does. */
  readonly usesLibuv?: boolean;
}

export interface End {
  readonly code: number | null;
  readonly signal: string | null;
}

/** A server's process. */
export class Program {
  readonly pid: number;
  readonly #child: ChildProcess;
  readonly #mustBeDirect: boolean;
  readonly #teardown: Teardown;
  #isKilled = false;
  #end: End | undefined;
  #output = '';
  #complaints = '';
  readonly #waiting = new Set<() => void>();

  constructor(t: TestContext, args: readonly string[], options: ProgramOptions = {}) {
    const directory = options.directory ?? scratchDirectory(t);
    const env = { ...process.env, ...options.environment };
    const { filesMax, peer } = options;
    this.#mustBeDirect = expectsDirectSockets && peer === undefined && options.usesLibuv !== true;
    const limit = ['/bin/sh', '-c', `ulimit -n ${filesMax} && exec "$0" "$@"`];
    const command = [
      ...(options.launcher ?? []),
      ...(filesMax === undefined ? [] : limit),
      ...(peer === undefined ? [process.execPath, serverPath] : [peer]),
    ];
    // The configuration file, or `-` for standard input, must be the first argument.
    const at = args[0]?.startsWith('-') && args[0] !== '-' ? 0 : 1;
    const isQuestion = at === 0 && args.length === 1;
    const more = isQuestion ? [] : threadArgs;
    const all = [...command.slice(1), ...args.slice(0, at), ...more, ...args.slice(at)];
    this.#child = spawn(command[0], all, { cwd: directory, env });
    assert(this.#child.pid !== undefined);
    this.pid = this.#child.pid;
    this.#child.stdin?.end(options.input);
    this.#child.stdout?.on('data', (bytes) => {
      this.#output += String(bytes);
      for (const look of [...this.#waiting]) look();
    });
    this.#child.stderr?.on('data', (bytes) => {
      this.#complaints += String(bytes);
    });
    this.#child.on('close', (code, signal) => {
      this.#end = { code, signal };
      for (const look of [...this.#waiting]) look();
    });
    this.#teardown = Teardown.of(t);
    this.#teardown.watch(this.#child);
  }

  /** Its standard output so far. */
  get output(): string {
    return this.#output;
  }

  /** Its standard error so far. */
  get complaints(): string {
    return this.#complaints;
  }

  /** Returns the number of occurrences of `text` in the output. */
  count(text: string): number {
    return this.#output.split(text).length - 1;
  }

  /** Waits until `text` has occurred `times` times in the output. */
  async line(text: string, times = 1): Promise<void> {
    const isThere = (): boolean => this.count(text) >= times;
    await this.#within(`the line "${text}"`, isThere);
    const hasStarted = /Ready to accept connections|Sentinel ID is/.test(this.#output);
    if (this.#mustBeDirect && hasStarted) {
      assert.match(this.#output, /Network backend: (?:io_uring|aio)$/m);
    }
  }

  signal(name: NodeJS.Signals): void {
    this.#isKilled ||= name === 'SIGKILL';
    this.#child.kill(name);
  }

  /** Waits for the process to exit. */
  async end(): Promise<End> {
    await this.#within('its end', () => this.#end !== undefined);
    assert(this.#end !== undefined);
    if (!this.#isKilled) this.#teardown.excuse(this.#child);
    return this.#end;
  }

  #within(what: string, isDone: () => boolean): Promise<void> {
    return new Promise((done, failed) => {
      const timer = setTimeout(() => {
        this.#waiting.delete(look);
        failed(new Error(`no ${what} within ${waitMs} ms; output:\n${this.#output}`));
      }, waitMs);
      const look = (): void => {
        const isLost = this.#end !== undefined && !isDone();
        if (!isDone() && !isLost) return;
        clearTimeout(timer);
        this.#waiting.delete(look);
        if (isLost) this.#teardown.excuse(this.#child);
        if (isLost) failed(new Error(`no ${what} before the end; output:\n${this.#output}`));
        else done();
      };
      this.#waiting.add(look);
      look();
    });
  }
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
