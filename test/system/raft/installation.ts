/** Raft servers on the loopback interface, whose directories a test can copy, empty and reopen. */
import { cpSync, lstatSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { answerOf } from '../../../src/platforms/sim/answer.ts';
import { Connection, type Target } from '../../../src/tools/client/connection.ts';
import { until } from '../../until.ts';
import { freePort } from '../ports.ts';
import { Program, scratchDirectory } from '../program.ts';

const host = '127.0.0.1';

/** A directory and a configuration, and the process that currently runs them. */
export class Installation {
  readonly address: string;
  /** The directives of the next start. */
  readonly config: Record<string, string>;
  /** How the test connects. */
  target: Target;
  password = '';
  readonly #t: TestContext;
  readonly #directory: string;
  #program: Program | undefined;

  constructor(t: TestContext, port: number) {
    t.after(() => this.#program?.signal('SIGKILL'));
    this.#t = t;
    this.#directory = scratchDirectory(t);
    this.address = `${host}:${port}`;
    this.target = { host, port, socketPath: undefined };
    // A busy machine must not cause elections.
    this.config = { port: `${port}`, bind: host, 'raft-election-timeout': '5000' };
  }

  get log(): string {
    return this.#program?.output ?? '';
  }

  /** `script` is the server program of another release. */
  async start(script?: string): Promise<void> {
    const args = Object.entries(this.config).flatMap(([name, value]) => [`--${name}`, value]);
    const options = { directory: this.#directory, peer: script && process.execPath };
    this.#program = new Program(this.#t, script ? [script, ...args] : args, options);
    await this.replies('PING', /PONG/);
  }

  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    this.#program?.signal(signal);
    await this.#program?.end();
  }

  empty(): void {
    rmSync(join(this.#directory, 'raft'), { recursive: true });
  }

  /** The original is suspended meanwhile, so the copy is like a volume snapshot. */
  copyFrom(original: Installation): void {
    original.#program?.signal('SIGSTOP');
    const filter = (path: string): boolean => !lstatSync(path).isSocket();
    cpSync(original.#directory, this.#directory, { recursive: true, filter });
    original.#program?.signal('SIGCONT');
  }

  /** Runs the commands on a new connection, and returns the last reply as text. */
  async run(...lines: readonly string[]): Promise<string> {
    const all = this.password === '' ? lines : [`AUTH ${this.password}`, ...lines];
    let connection: Connection | undefined;
    try {
      connection = await Connection.open(this.target);
      for (const line of all) connection.send(line.split(' '));
      for (let i = 1; i < all.length; i++) await connection.next();
      return String(answerOf(await connection.next()));
    } catch {
      return '-no connection';
    } finally {
      connection?.close();
    }
  }

  /** Repeats the command until its reply matches. */
  async replies(line: string, pattern: RegExp): Promise<RegExpExecArray> {
    let reply = '';
    return await until(async () => {
      reply = await this.run(line);
      return pattern.exec(reply) ?? false;
    }).catch(() => {
      throw new Error(`${line} replies ${reply} instead of ${pattern}\n${this.log}`);
    });
  }

  async shardId(): Promise<string> {
    return (await this.replies('INFO raft', /shard_id:(\w+)/))[1];
  }
}

/** Returns the members of a group, not yet started. */
export async function installGroup(t: TestContext, size: number): Promise<Installation[]> {
  const members: Installation[] = [];
  while (members.length < size) members.push(new Installation(t, await freePort()));
  configure(members, { 'raft-members': members.map(({ address }) => address).join(' ') });
  return members;
}

/** Returns shards of one member, not yet started. The others join the first. */
export async function installShards(t: TestContext, count: number): Promise<Installation[]> {
  const shards: Installation[] = [];
  while (shards.length < count) shards.push(...(await installGroup(t, 1)));
  configure(shards, { 'cluster-enabled': 'yes', 'cluster-node-timeout': '1000' });
  configure(shards.slice(1), { 'cluster-join': shards[0].address });
  return shards;
}

export function configure(all: readonly Installation[], directives: Record<string, string>): void {
  for (const { config } of all) Object.assign(config, directives);
}

export async function startAll(all: readonly Installation[], script?: string): Promise<void> {
  await Promise.all(all.map((one) => one.start(script)));
}

export async function stopAll(all: readonly Installation[]): Promise<void> {
  await Promise.all(all.map((one) => one.stop()));
}

export async function inSync(members: readonly Installation[]): Promise<void> {
  const { length } = members;
  const pattern = RegExp(
    `state:ok.*members:${length}.*voters:${length}(.*state=up){${length}}`,
    's',
  );
  for (const member of members) await member.replies('INFO raft', pattern);
}

/** Waits until each shard lists all of them at their addresses, and no slots are left to move. */
export async function balanced(shards: readonly Installation[]): Promise<void> {
  const rows = shards.map(({ config }) => `(?=.*${config['raft-members']} +ok)`).join('');
  for (const shard of shards) {
    await shard.replies('SHARD STATUS', RegExp(`^The cluster is balanced${rows}`));
  }
}

/** Runs a command on the first server, and follows a redirect to one of the others. */
export async function route(all: readonly Installation[], line: string): Promise<string> {
  const reply = await all[0].run(line);
  const owner = all.find(({ target }) => RegExp(`^-MOVED .*:${target.port}$`).test(reply));
  return (await owner?.run(line)) ?? reply;
}
