/**
 * Runs containers' commands as processes, for a script that has its own network, mount and PID
 * namespaces. A pod gets a new network namespace and IP address at every start. /etc/hosts stands
 * in for DNS, and the package's programs stand in for those of the image.
 */
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

export interface Probe {
  readonly path: string;
  readonly port: number;
}

export interface Process {
  readonly address: string;
  readonly child: ChildProcess;
  passes(probe: Probe): Promise<boolean>;
}

export class Pods {
  readonly env: Record<string, string>;
  readonly #directory: string;
  #hosts = '';
  #started = 0;

  constructor(directory: string, tools: string) {
    const PATH = `${directory}:${tools}:/usr/bin:/bin:/usr/sbin:/sbin`;
    this.env = {
      STARLING_WARM_UP: 'no',
      PATH,
      HOME: directory,
      STARLING_PROTECTED_MODE_DEFAULT: 'no',
    };
    this.#directory = directory;
    for (const [name, file] of Object.entries({ server: 'server.js', cli: 'cli.cjs' })) {
      const script = join(import.meta.dirname, `../../dist/package/bin/starling-${file}`);
      const text = `#!/bin/sh\nexec "${process.execPath}" "${script}" "$@"\n`;
      writeFileSync(join(directory, `redis-${name}`), text, { mode: 0o755 });
    }
    writeFileSync(join(directory, 'hosts'), '');
    this.publishNames([]);
    execFileSync('mount', ['--bind', join(directory, 'hosts'), '/etc/hosts']);
    execFileSync('mount', ['-t', 'tmpfs', 'none', '/run']);
    this.#ip('link set lo up', 'link add name bridge type bridge');
    this.#ip('addr add 10.77.0.1/24 dev bridge', 'link set bridge up');
  }

  start(words: readonly string[], { cwd, env }: { cwd: string; env?: object }): Process {
    const id = `pod${++this.#started}`;
    const address = `10.77.0.${10 + this.#started}`;
    this.#ip(`netns add ${id}`, `link add ${id} type veth peer name eth0 netns ${id}`);
    this.#ip(`link set ${id} master bridge up`, `-n ${id} link set lo up`);
    this.#ip(`-n ${id} addr add ${address}/24 dev eth0`, `-n ${id} link set eth0 up`);
    mkdirSync(cwd, { recursive: true });
    const options = { cwd, env: { ...this.env, ...env }, stdio: 'inherit' } as const;
    const child = spawn('nsenter', [`--net=/run/netns/${id}`, ...words], options);
    const passes = async ({ path, port }: Probe): Promise<boolean> => {
      const headers = { connection: 'close' };
      const response = await fetch(`http://${address}:${port}${path}`, { headers }).catch(() => {});
      await response?.text();
      return response?.ok === true;
    };
    return { address, child, passes };
  }

  publishNames(names: readonly (readonly [name: string, address: string])[]): void {
    const lines = names.map(([name, address]) => `${address} ${name}\n`);
    const hosts = `127.0.0.1 localhost\n${lines.join('')}`.padEnd(this.#hosts.length, '\n');
    if (hosts === this.#hosts) return;
    // A mounted file cannot be replaced by renaming, and truncating it would make lookups fail.
    writeFileSync(join(this.#directory, 'hosts'), hosts, { flag: 'r+' });
    this.#hosts = hosts;
  }

  async run(...[program, ...args]: readonly string[]): Promise<string> {
    return (await promisify(execFile)(program, args, { env: this.env })).stdout.trim();
  }

  #ip(...lines: readonly string[]): void {
    for (const line of lines) execFileSync('ip', line.split(' '), { env: this.env });
  }
}
