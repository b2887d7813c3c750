/**
 * Runs the commands of one page of the manual in a scratch directory, with the shipped programs in
 * PATH.
 *
 * (1) Ports and absolute paths are replaced, and servers listen only on loopback, so a sample never
 *     reaches a server or a file that the test did not create.
 * (2) Each command has its own process group. All groups are killed when the page is done.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { freePort } from '../../system/ports.ts';
import { type Command, outputPattern } from './blocks.ts';

const root = join(import.meta.dirname, '../../..');
const commandTimeoutMs = 120_000;
const pollMs = 50;

/**
 * The ports that the manual is allowed to use. Consecutive ports are replaced by consecutive ports.
 */
const manualPorts = [
  ...['6379', '6380', '6381', '9121', '26379', '26380', '26381'],
  ...['7000', '7001', '7002', '7003', '7004', '7005', '7006'],
];
const replaced = new RegExp(`\\b(?:${manualPorts.join('|')})\\b|/(?:mnt|tmp|home/ada)/`, 'g');
const remoteAddress = /s3:\/\/|\b(?!127\.0\.0\.1\b)\d+\.\d+\.\d+\.\d+\b|:\/\/(?!127\.0\.0\.1\b)/;
/**
 * Matches output that shows that a newly started server was not ready, so the command had no
 * effect.
 */
const notReady = /Connection refused|LOADING|Connection reset by peer|Server closed the connection/;
const inBackground = / &$/m;

const programs: Record<string, string> = {
  starling: `"${process.execPath}" "${await shippedProgram('starling')}"`,
};
for (const name of ['server', 'sentinel', 'cli', 'backup', 'cluster', 'check-rdb', 'check-aof']) {
  const script = await shippedProgram(`starling-${name}`);
  programs[`starling-${name}`] = `"${process.execPath}" "${script}"`;
}
const latestRedis = process.env.STARLING_REDIS_LATEST;
for (const name of ['redis-server', 'redis-cli']) {
  const path = latestRedis ? dirname(latestRedis) : process.env.PATH;
  programs[name] = `env PATH="${path}" ${name}`;
}

/**
 * Returns a shell script that wraps a program. The script supplies the default port, and makes a
 * CLI format replies as it does on a terminal.
 */
function wrapper(name: string, port: string): string {
  const run = `exec ${programs[name]}`;
  if (name.endsWith('-cli')) {
    return `[ -p /dev/stdout ] || set -- --no-raw "$@"\n${run} -p ${port} "$@"`;
  }
  if (!name.endsWith('-server')) return `${run} "$@"`;
  const defaultPort = `case "$1" in -*|'') set -- --port ${port} "$@";; esac`;
  return `${defaultPort}\n${run} "$@" --bind 127.0.0.1`;
}

export class Terminal {
  readonly #home = realpathSync(mkdtempSync(join(tmpdir(), 'starling-manual-')));
  readonly #firstPort: number;
  /** Process groups that may still have members. */
  readonly #groups = new Set<number>();
  #started = 0;
  /**
   * The `export` and `unset` commands so far. They are repeated before each command, because each
   * command runs in a new shell.
   */
  readonly #variables: string[] = [];
  readonly #serverLogs: string[] = [];

  static async open(): Promise<Terminal> {
    return new Terminal(await freePort(manualPorts.length));
  }

  private constructor(firstPort: number) {
    this.#firstPort = firstPort;
    const home = this.#home;
    for (const name of ['.bin', '.output', 'mnt', 'tmp', 'node_modules'])
      mkdirSync(join(home, name));
    for (const name of Object.keys(programs)) {
      const script = `#!/bin/sh\n${wrapper(name, this.#localize('6379'))}\n`;
      writeFileSync(join(home, '.bin', name), script, { mode: 0o755 });
    }
    symlinkSync(process.execPath, join(home, '.bin/node'));
    symlinkSync(root, join(home, 'node_modules/starling'));
    symlinkSync(join(root, 'node_modules/ioredis'), join(home, 'node_modules/ioredis'));
    for (const name of ['authority.crt', 'server.crt', 'server.key', 'client.crt', 'client.key']) {
      const copy = join(home, name.replace('authority', 'ca'));
      copyFileSync(join(root, 'test/certificates', name), copy);
    }
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.#home, name), this.#localize(text));
  }

  link(name: string, target: string): void {
    symlinkSync(target, join(this.#home, name));
  }

  /** Rejects unless the command has the output and the exit status that the page shows. */
  async run(command: Command): Promise<void> {
    assert.doesNotMatch(command.text, remoteAddress, 'a sample that runs must stay on loopback');
    if (/^(?:export|unset) /.test(command.text)) {
      this.#variables.push(command.text);
      return;
    }
    const pattern = outputPattern(command, (text) => this.#localize(text));
    const startsServers = inBackground.test(command.text);
    const deadline = Date.now() + commandTimeoutMs;
    for (;;) {
      const { exited, log } = this.#start(command.text);
      if (startsServers || command.background) this.#serverLogs.push(log);
      if (command.background) {
        while (!pattern.test(read(log)) && Date.now() < deadline) await delay(pollMs);
        assert.match(read(log), pattern, this.#report(command, log));
        return;
      }
      const status = await exited;
      if (status === command.exitStatus && (startsServers || pattern.test(read(log)))) return;
      const mayRepeat = command.retry || notReady.test(read(log));
      assert.ok(
        mayRepeat && Date.now() < deadline,
        `status ${status}: ${this.#report(command, log)}`,
      );
      await delay(pollMs);
    }
  }

  close(): void {
    for (const group of this.#groups) {
      try {
        process.kill(-group, 'SIGKILL');
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
      }
    }
    rmSync(this.#home, { recursive: true, force: true, maxRetries: 5 });
  }

  #start(text: string): { exited: Promise<unknown>; log: string } {
    const home = this.#home;
    const log = join(home, '.output', String(this.#started++));
    const output = openSync(log, 'a');
    const script = [...this.#variables, this.#localize(text)].join('\n');
    const shell = spawn('bash', ['-c', script], {
      cwd: home,
      env: {
        STARLING_WARM_UP: 'no',
        HOME: home,
        TMPDIR: join(home, 'tmp'),
        PATH: `${home}/.bin:${process.env.PATH}`,
      },
      stdio: ['ignore', output, output],
      detached: true,
    });
    closeSync(output);
    const group = shell.pid;
    assert.ok(group !== undefined);
    this.#groups.add(group);
    if (!inBackground.test(text)) shell.once('exit', () => this.#groups.delete(group));
    const timedOut = delay(commandTimeoutMs, 'timeout', { ref: false });
    return { exited: Promise.race([once(shell, 'exit').then(([code]) => code), timedOut]), log };
  }

  #localize(text: string): string {
    return text.replace(replaced, (found) => {
      if (!found.startsWith('/')) return String(this.#firstPort + manualPorts.indexOf(found));
      return this.#home + (found === '/home/ada/' ? '/' : found);
    });
  }

  #report({ shown, text }: Command, log: string): string {
    const logs = this.#serverLogs.map((path) => read(path).slice(-1000));
    const parts = [`$ ${text}`, 'shown:', ...shown, 'printed:', read(log), 'server logs:', ...logs];
    return parts.join('\n');
  }
}

/** Leaves out the elapsed time, which the client prints after a reply that took half a second. */
function read(log: string): string {
  return stripVTControlCharacters(readFileSync(log, 'utf8'))
    .replaceAll('\r', '')
    .replace(/^\(\d+\.\d\ds\)\n/gm, '');
}
