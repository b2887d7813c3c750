/**
 * Runs Redis, Valkey or Starling for the duration of a test, with a connection to its Unix socket.
 * The test chooses the directory, so that servers can exchange files.
 */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { ServerProcess } from '../server-process.ts';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';
import { Teardown } from '../system/teardown.ts';
import { Wire, type Words } from './differential/wire.ts';

const serverPath = await shippedProgram('starling-server');
/** A program name that selects this build's server. */
export const starling = 'starling';

const directives = ['--port', '0', '--unixsocket', 'socket', '--save', ''];
const logLengthMax = 8000;
const commandsAtOnce = 1000;
/** In a failover, each Sentinel may disconnect a server's clients twice in quick succession. */
const reconnectsMax = 10;

export class Peer {
  readonly directory: string;
  #wire: Wire;
  readonly #server: ServerProcess;

  private constructor(server: ServerProcess, wire: Wire) {
    this.directory = server.directory;
    this.#server = server;
    this.#wire = wire;
  }

  static start(
    t: TestContext,
    program: string,
    directory: string,
    args: readonly string[] = [],
  ): Promise<Peer> {
    const script = program === starling ? serverPath : program;
    const command = script.endsWith('.js') ? [process.execPath, script] : [program];
    const all = [...command, ...directives, '--enable-debug-command', 'yes', ...args];
    return Peer.#watched(t, new ServerProcess(all, { directory }));
  }

  /** Starts a Sentinel on a free port. `command` must name the file `sentinel.conf`. */
  static async startSentinel(
    t: TestContext,
    command: readonly string[],
    lines: readonly string[],
  ): Promise<{ peer: Peer; port: number }> {
    const [directory, port] = [scratchDirectory(t), await freePort()];
    const addresses = [`port ${port}`, 'bind 127.0.0.1', 'unixsocket socket'];
    writeFileSync(join(directory, 'sentinel.conf'), [...addresses, ...lines, ''].join('\n'));
    return { peer: await Peer.#watched(t, new ServerProcess(command, { directory })), port };
  }

  static #watched(t: TestContext, server: ServerProcess): Promise<Peer> {
    Teardown.of(t).watch(server.child);
    return Peer.of(server).catch((error) => {
      Teardown.of(t).excuse(server.child);
      throw error;
    });
  }

  /** Connects to the Unix socket in the server's directory, and waits until its data is loaded. */
  static async of(server: ServerProcess): Promise<Peer> {
    const wire = await server.ready(() => Wire.open(join(server.directory, 'socket')));
    const peer = new Peer(server, wire);
    while ((await peer.#runReconnecting(['PING'])).startsWith('-LOADING'));
    return peer;
  }

  /** The end of the server's log. */
  get log(): string {
    return this.#server.log.slice(-logLengthMax);
  }

  /** Sends SIGTERM and waits for the server to exit. */
  async end(): Promise<void> {
    const ended = once(this.#server.child, 'exit');
    this.#server.signal('SIGTERM');
    await ended;
  }

  kill(): void {
    this.#server.signal('SIGKILL');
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
        throw new Error(`${words[0]}: the server is gone:\n${this.log}`, { cause });
      });
    }
  }
}
