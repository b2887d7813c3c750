/** Runs a real Redis in a directory for the duration of a test, for tests that exchange files. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { Teardown } from '../system/teardown.ts';
import { Wire, type Words } from './differential/wire.ts';

const serverPath = await shippedProgram('starling-server');
/** A program name that selects this build's server. */
export const starling = 'starling';

const startMs = 60_000;
const directives = ['--port', '0', '--unixsocket', 'socket', '--save', ''];
const logLengthMax = 8000;
const commandsAtOnce = 1000;
/** In a failover, each Sentinel may disconnect a server's clients twice in quick succession. */
const reconnectsMax = 10;

export class Peer {
  readonly directory: string;
  #wire: Wire;
  readonly #child: ChildProcess;
  readonly #log: () => string;

  private constructor(wire: Wire, child: ChildProcess, directory: string, log: () => string) {
    this.directory = directory;
    this.#wire = wire;
    this.#child = child;
    this.#log = log;
  }

  static async start(
    t: TestContext,
    program: string,
    directory: string,
    args: readonly string[] = [],
  ): Promise<Peer> {
    const all = [...directives, '--enable-debug-command', 'yes', ...args];
    const script = program === starling ? serverPath : program;
    const child = script.endsWith('.js')
      ? spawn(process.execPath, [script, ...all], { cwd: directory })
      : spawn(program, all, { cwd: directory });
    Teardown.of(t).watch(child);
    return Peer.of(program, child, directory).catch((error) => {
      Teardown.of(t).excuse(child);
      throw error;
    });
  }

  /** Connects to a server that was started in `directory`, through its Unix socket there. */
  static async of(program: string, child: ChildProcess, directory: string): Promise<Peer> {
    const path = join(directory, 'socket');
    const deadline = Date.now() + startMs;
    let log = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (bytes) => {
        log = (log + bytes).slice(-logLengthMax);
      });
    }
    for (;;) {
      if (child.exitCode !== null || Date.now() > deadline) {
        throw new Error(`${program} does not start:\n${log}`);
      }
      // The socket file appears shortly before the server accepts connections.
      const wire = existsSync(path) ? await Wire.open(path).catch(() => undefined) : undefined;
      if (wire !== undefined) {
        const peer = new Peer(wire, child, directory, () => log);
        while ((await peer.#runReconnecting(['PING'])).startsWith('-LOADING'));
        return peer;
      }
      await new Promise((done) => setTimeout(done, 20));
    }
  }

  /** The end of the server's log. */
  get log(): string {
    return this.#log();
  }

  /** Sends SIGTERM and waits for the server to exit. */
  async end(): Promise<void> {
    const ended = once(this.#child, 'exit');
    this.#child.kill('SIGTERM');
    await ended;
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }

  /** Runs commands in order and returns their raw replies. */
  async run(...commands: readonly Words[]): Promise<string[]> {
    const replies: string[] = [];
    for (let at = 0; at < commands.length; at += commandsAtOnce) {
      const some = commands.slice(at, at + commandsAtOnce);
      this.#wire.send(some);
      replies.push(...(await this.#wire.take(some.length)).map(({ raw }) => raw));
    }
    return replies;
  }

  /**
   * Runs a command that must succeed, and returns its simple or bulk string reply. Reconnects if
   * the connection was killed, as Sentinels do during a failover.
   */
  async text(...words: Words): Promise<string> {
    const raw = await this.#runReconnecting(words);
    if (raw.startsWith('-')) throw new Error(`${words[0]}: ${raw}`);
    return raw.startsWith('$') ? raw.slice(raw.indexOf('\r\n') + 2, -2) : raw.slice(1, -2);
  }

  /** This hides no crash, because a server that has exited refuses the next connection. */
  async #runReconnecting(words: Words): Promise<string> {
    for (let reconnects = 0; ; reconnects++) {
      try {
        return (await this.#wire.run(...words)).raw;
      } catch (error) {
        if (!this.#wire.isClosed || reconnects === reconnectsMax) throw error;
      }
      this.#wire = await Wire.open(join(this.directory, 'socket')).catch((cause) => {
        throw new Error(`${words[0]}: the server is gone:\n${this.#log()}`, { cause });
      });
    }
  }
}
