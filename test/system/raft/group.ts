/** Server processes that can be stopped and restarted, and a Raft group that consists of them. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { type Answer, answerOf } from '../../../src/platforms/sim/answer.ts';
import { Connection } from '../../../src/tools/client/connection.ts';
import type { TlsOptions } from '../../../src/tools/client/tls-options.ts';
import { until } from '../../until.ts';
import type { Host } from './network.ts';

export const starling = [process.execPath, await shippedProgram('starling-server')];

const waitMs = 90_000;
const outputMax = 20_000;
const crashReportMax = 3000;

export interface Endpoint {
  readonly host: Host;
  readonly port: number;
  /** What a client needs to get in. */
  readonly access?: { readonly password?: string; readonly tls?: TlsOptions } | undefined;
}

export class Daemon implements Endpoint {
  readonly host: Host;
  readonly port: number;
  readonly access: Endpoint['access'];
  readonly directory: string;
  /** The end of the output of all its runs. */
  output = '';
  /** Set if the process has exited without being asked to. */
  hasCrashed = false;
  /** The exit status of its latest run, or null if a signal has killed that. */
  exitCode: number | null | undefined;
  readonly #command: readonly string[];
  #child: ChildProcess | undefined;
  #isStopping = false;

  constructor({ access, host, port }: Endpoint, command: readonly string[], directory?: string) {
    this.host = host;
    this.port = port;
    this.access = access;
    this.directory = directory ?? mkdtempSync(join(tmpdir(), 'starling-'));
    this.#command = [...host.prefix, ...command];
    this.start();
  }

  get address(): string {
    return addressOf(this);
  }

  /** The process ID, or 0 if it is not running. */
  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  start(): void {
    const [program, ...args] = this.#command;
    const child = spawn(program, args, { cwd: this.directory });
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (bytes) => {
        const text = this.output + String(bytes);
        // The start of a crash report has the cause.
        const crashAt = text.indexOf('BUG REPORT START');
        this.output =
          crashAt < 0 ? text.slice(-outputMax) : text.slice(0, crashAt + crashReportMax);
      });
    }
    child.on('exit', (code) => {
      this.exitCode = code;
      this.hasCrashed ||= !this.#isStopping;
      this.#child = undefined;
    });
    this.#isStopping = false;
    this.#child = child;
  }

  signal(name: NodeJS.Signals): void {
    this.#child?.kill(name);
  }

  /** Sends the signal and waits for the process to exit. */
  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    this.#isStopping = true;
    this.signal(signal);
    if (this.#child !== undefined) await once(this.#child, 'exit');
  }

  loseDirectory(): void {
    rmSync(this.directory, { recursive: true });
    mkdirSync(this.directory);
  }
}

export function addressOf({ host, port }: Endpoint): string {
  return host.address.includes(':') ? `[${host.address}]:${port}` : `${host.address}:${port}`;
}

/** Starts a server that lists `all` as the members of its group. */
export function startMember(
  own: Endpoint,
  all: readonly Endpoint[],
  args: readonly string[] = [],
): Daemon {
  const listen = ['--port', `${own.port}`, '--bind', own.host.address, '--protected-mode', 'no'];
  const members = ['--raft-members', ...all.map(addressOf)];
  return new Daemon(own, [...starling, ...listen, ...members, ...args]);
}

export function startGroup(all: readonly Endpoint[], args: readonly string[] = []): Daemon[] {
  return all.map((own) => startMember(own, all, args));
}

export async function connectTo({ access = {}, host, port }: Endpoint): Promise<Connection> {
  const { password, tls } = access;
  const target = { host: host.address, port, socketPath: undefined, ...(tls && { tls }) };
  const connection = await Connection.open(target, waitMs);
  if (password === undefined) return connection;
  connection.send(['AUTH', password]);
  assert.equal(answerOf(await connection.next()), 'OK');
  return connection;
}

/** Runs a command on a new connection. Returns undefined if the connection fails. */
export async function ask(at: Endpoint, ...words: readonly string[]): Promise<Answer | undefined> {
  const connection = await connectTo(at).catch(() => undefined);
  connection?.send(words);
  const answer = await connection?.next().then(answerOf, () => undefined);
  connection?.close();
  return answer;
}

export async function infoOf(at: Endpoint, section = 'raft'): Promise<Record<string, string>> {
  const text = String(await ask(at, 'INFO', section));
  return Object.fromEntries([...text.matchAll(/^(\w+):(.*)$/gm)].map((found) => found.slice(1)));
}

/** Waits until exactly these servers are the voters and all are in sync. Returns the leader. */
export function settled(members: readonly Daemon[]): Promise<Daemon> {
  return until('all members to be in sync', async () => {
    for (const one of members) assert(!one.hasCrashed, `${one.address} has exited`);
    const infos = await Promise.all(members.map((member) => infoOf(member)));
    const isSettled = infos.every(
      (info) =>
        info.raft_state === 'ok' &&
        info.raft_term === infos[0].raft_term &&
        info.raft_voters === `${members.length}` &&
        members.every((_, i) => info[`raft_member${i}`]?.includes('state=up')),
    );
    return isSettled && members[infos.findIndex((info) => info.raft_role === 'leader')];
  });
}

/** Runs a program's main function and exits. After a failure it prints the servers' output. */
export async function exitAfter(
  daemons: readonly Daemon[],
  main: () => Promise<void>,
): Promise<never> {
  const fail = (error: unknown): never => {
    for (const one of daemons) console.log(`--- ${one.address}\n${one.output.slice(-5000)}`);
    console.log(error);
    process.exit(1);
  };
  process.on('uncaughtException', fail);
  await main().catch(fail);
  process.exit(0);
}
