/** Runs the servers of a release for the recorder, and collects their replies. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Answer } from '../../../src/platforms/sim/answer.ts';
import { ServerProcess } from '../../server-process.ts';
import { configName, type Replies, recordedRoot, repliesOf } from './recording.ts';
import { samples } from './samples.ts';

export interface Launch {
  /** The lines of a new configuration file. */
  readonly config?: readonly string[];
  readonly configName?: string;
  readonly args?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

/** Fails if a command does. */
export async function run(port: number, ...commands: readonly string[]): Promise<Answer[]> {
  const replies = await repliesOf(port, commands);
  for (const [command, reply] of replies) {
    assert.doesNotMatch(`${reply}`, /^-[A-Z]/, `${command}: ${reply}`);
  }
  return replies.map(([, reply]) => reply);
}

export class OldRelease {
  readonly packagePath: string;
  readonly recording = {
    samples: [] as Replies,
    deployments: {} as Record<string, Record<string, Replies>>,
    halfway: {} as Record<string, string>,
  };
  /** The defaults of all directives that CONFIG GET lists. */
  readonly directives = new Map<string, string>();
  readonly #commands = new Set<string>();
  readonly #running = new Map<number, ServerProcess>();
  #deployment = '';

  constructor(packagePath: string) {
    this.packagePath = packagePath;
  }

  get directory(): string {
    return join(recordedRoot, this.#deployment);
  }

  begin(deployment: string): void {
    this.#deployment = deployment;
    this.recording.deployments[deployment] = {};
    mkdirSync(this.directory, { recursive: true });
  }

  /** Asks a server what the release can do. */
  async survey(port: number): Promise<void> {
    // A pattern does not match hidden directives.
    const get = 'CONFIG GET * raft-members cluster-join warm-up-ms';
    const [config, commands] = (await run(port, get, 'COMMAND LIST')) as string[][];
    for (let i = 0; i < config.length; i += 2) this.directives.set(config[i], config[i + 1]);
    for (const command of commands) this.#commands.add(command.toLowerCase());
  }

  hasCommand(name: string): boolean {
    return this.#commands.has(name);
  }

  hasFile(path: string): boolean {
    return existsSync(join(this.packagePath, path));
  }

  async start(port: number, launch: Launch = {}): Promise<void> {
    const { args = [], config, configName: name = configName, environment } = launch;
    const directory = join(this.directory, `${port}`);
    mkdirSync(directory, { recursive: true });
    if (config !== undefined) {
      const lines = [...config, `port ${port}`, 'bind 127.0.0.1', ''];
      writeFileSync(join(directory, name), lines.join('\n'));
    }
    const program = join(this.packagePath, 'bin/starling-server.js');
    const command = [process.execPath, program, name, ...args];
    const server = new ServerProcess(command, { directory, environment });
    this.#running.set(port, server);
    await server.ready(() => run(port, 'PING'));
  }

  async stop(port: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const server = this.#running.get(port) as ServerProcess;
    server.signal(signal);
    assert.ok(!(await server.end()).code, server.log);
  }

  killAll(): void {
    for (const server of this.#running.values()) server.signal('SIGKILL');
  }

  /** Writes half of the samples: the first goes into a snapshot, and the second into a log. */
  async write(port: number, half: 'first' | 'second'): Promise<void> {
    await run(port, ...this.#lines('writes', half));
  }

  /** Every server with the samples must give the same replies. */
  async recordSamples(port: number): Promise<void> {
    const reads = [...this.#lines('reads', 'first'), ...this.#lines('reads', 'second'), 'DBSIZE'];
    await run(port, ...reads);
    const replies = await repliesOf(port, reads);
    if (this.recording.samples.length === 0) this.recording.samples = replies;
    assert.deepEqual(replies, this.recording.samples);
  }

  async record(port: number, ...commands: readonly string[]): Promise<void> {
    const answers = await run(port, ...commands);
    this.recording.deployments[this.#deployment][port] = answers.map((one, i) => [
      commands[i],
      one,
    ]);
  }

  #lines(kind: 'writes' | 'reads', half: string): string[] {
    return samples
      .filter(({ needs }) => this.hasCommand(needs))
      .flatMap((sample) => sample[kind].map((line) => line.replaceAll('@', `${half}_`)));
  }
}
