/**
 * One run of a scenario with one server program: its servers and clients, and the readings that it
 * takes in each state.
 *
 * (1) Servers update many figures in their periodic tick. Redis is therefore read after its clock
 *     has advanced by `settleMs`. Starling is read until it agrees with Redis, a limited number of
 *     times.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { Info } from '../../../src/common/replies/info.ts';
import { encodeRequest } from '../../../src/common/resp/request-writer.ts';
import { freePort } from '../../system/ports.ts';
import { Client, Program, type ProgramOptions, scratchDirectory } from '../../system/program.ts';
import { until } from '../../until.ts';
import type { Step } from './comparison.ts';
import { type Mode, type Reading, read, type Words } from './reading.ts';

export interface TrialOptions {
  readonly program: ProgramOptions;
  readonly settleMs: number;
  /** False if the step should be read again; see (1). */
  accepts(state: string, step: Step): boolean;
}

const readingsMax = 20;
const dataDirectives = [
  'save ""',
  'hz 100',
  'enable-debug-command yes',
  'repl-diskless-sync-delay 0',
  'slowlog-log-slower-than -1',
];

export class Trial {
  readonly steps = new Map<string, Step>();
  readonly #t: TestContext;
  readonly #options: TrialOptions;
  readonly #nodes: Node[] = [];
  readonly #latest = new Map<Node, Reading>();

  constructor(t: TestContext, options: TrialOptions) {
    this.#t = t;
    this.#options = options;
  }

  async start(name: string, directives: Words = [], mode: Mode = 'standalone'): Promise<Node> {
    const [directory, port] = [scratchDirectory(this.#t), await freePort()];
    const ofMode = {
      standalone: dataDirectives,
      cluster: [...dataDirectives, 'cluster-enabled yes'],
      sentinel: [],
    }[mode];
    const lines = [`port ${port}`, 'bind 127.0.0.1', ...ofMode, ...directives, ''];
    writeFileSync(join(directory, 'server.conf'), lines.join('\n'));
    const args = mode === 'sentinel' ? ['server.conf', '--sentinel'] : ['server.conf'];
    const program = new Program(this.#t, args, { ...this.#options.program, directory });
    await program.line(mode === 'sentinel' ? 'Sentinel ID is' : 'Ready to accept connections');
    const client = await Client.connectSoon(this.#t, port);
    const node = new Node(this.#t, { client, mode, name, port, program });
    this.#nodes.push(node);
    return node;
  }

  /** Reads the reports of `nodes`, after running `first` in the same transaction. */
  async look(state: string, nodes: readonly Node[], first: readonly Words[] = []): Promise<void> {
    const { accepts, settleMs } = this.#options;
    const lookAt = async (node: Node): Promise<void> => {
      const name = `${state} (${node.name})`;
      assert.ok(!this.steps.has(name), name);
      const before = this.#latest.get(node);
      for (let count = 1; ; count++) {
        await node.pass(settleMs);
        const step = { before, now: await read(node.client, node.mode, first) };
        if (!accepts(name, step) && count < readingsMax) continue;
        this.steps.set(name, step);
        this.#latest.set(node, step.now);
        return;
      }
    };
    await Promise.all(nodes.map(lookAt));
  }

  async end(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.kill()));
  }
}

interface NodeParts {
  readonly name: string;
  readonly mode: Mode;
  readonly port: number;
  readonly program: Program;
  readonly client: Client;
}

export class Node {
  readonly name: string;
  readonly mode: Mode;
  readonly port: string;
  readonly program: Program;
  /** It has no name, so its own line in CLIENT LIST is not compared. */
  readonly client: Client;
  readonly #t: TestContext;

  constructor(t: TestContext, { client, mode, name, port, program }: NodeParts) {
    this.#t = t;
    this.name = name;
    this.mode = mode;
    this.port = String(port);
    this.program = program;
    this.client = client;
  }

  /** Runs a command that must succeed. A single string is split into words. */
  async run(...words: Words): Promise<string> {
    const reply = await this.client.run(...(words.length === 1 ? words[0].split(' ') : words));
    assert.doesNotMatch(reply, /^-[A-Z]/, `${words[0]} on ${this.name}`);
    return reply;
  }

  /** Pipelines `count` commands, which may fail. */
  async repeat(count: number, command: (i: number) => Words): Promise<void> {
    for (let i = 0; i < count; i++) this.client.send(...command(i));
    for (let i = 0; i < count; i++) await this.client.next();
  }

  /** Waits until the reply to `command` matches. */
  async reports(pattern: RegExp, command = 'INFO'): Promise<void> {
    let reply = '';
    await until(async () => {
      reply = await this.run(command);
      return pattern.test(reply);
    }).catch((cause) => {
      throw new Error(`${command} of ${this.name} never matches ${pattern}:\n${reply}`, { cause });
    });
  }

  /** Waits until the server's clock has advanced by `ms`. */
  async pass(ms: number): Promise<void> {
    const nowMs = async (): Promise<number> =>
      new Info(await this.run('INFO server')).number('server_time_usec') / 1000;
    const endMs = (await nowMs()) + ms;
    await until(async () => {
      await setTimeout(ms / 2);
      return (await nowMs()) >= endMs;
    });
  }

  /** Connects a client that has a name, and discards its replies. */
  async visitor(name: string): Promise<Visitor> {
    const socket = connect(Number(this.port), '127.0.0.1');
    // Several states make the server close the connection.
    socket.on('error', () => socket.destroy());
    this.#t.after(() => socket.destroy());
    const visitor = new Visitor(socket);
    visitor.send(`CLIENT SETNAME ${name}`);
    await Promise.race([once(socket, 'data'), once(socket, 'close')]);
    return visitor;
  }

  async kill(): Promise<void> {
    this.program.signal('SIGKILL');
    await this.program.end();
  }
}

export class Visitor {
  readonly socket: Socket;

  constructor(socket: Socket) {
    this.socket = socket;
  }

  /** A string is split into words. */
  send(...commands: readonly (string | Words)[]): void {
    const requests = commands.map((one) =>
      encodeRequest(typeof one === 'string' ? one.split(' ') : one),
    );
    this.socket.write(Buffer.concat(requests));
  }
}
