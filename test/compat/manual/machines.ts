/**
 * The machines `db1`, `db2`, ... of the deployment guides, on which a test follows pages.
 *
 * (1) Each is a network and mount namespace with its own /etc, /run and /var, so commands use the
 *     paths that the page shows. /mnt is shared. Nothing outlives the test's namespaces.
 * (2) The pages' addresses are translated to those of the private network, and back in the output.
 * (3) The namespaces have one user ID, so `starling` is another name for root.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { shippedProgram } from '../../../scripts/bundle.ts';
import type { Network } from '../../system/raft/network.ts';
import { docs } from './blocks.ts';
import { exampleId, type Instruction, instructionsOf, patternOf } from './procedure.ts';

type Command = Omit<Instruction, 'section'>;

const waitMsMax = 150_000;
const pollMs = 700;
/**
 * A server is starting, or a Sentinel has disconnected its clients. Nothing restarts a crashed one.
 */
const disconnected =
  /Connection refused|Connection reset by peer|Broken pipe|Server closed the connection/;
const bin = join(tmpdir(), 'bin');
const unit = fileURLToPath(new URL('../packaging/systemd/starling@.service', docs));

const run = async (name: string): Promise<string> =>
  `exec node "${await shippedProgram(name)}" "$@"`;
const scripts = {
  starling: await run('starling'),
  'starling-backup': await run('starling-backup'),
  'starling-cli': `[ -p /dev/stdout ] || set -- --no-raw "$@"\n${await run('starling-cli')}`,
  systemctl: readFileSync(new URL('../test/compat/manual/systemctl.sh', docs), 'utf8'),
  'apt-get': `mkdir /etc/starling && cp "${unit}" /etc/systemd/system`,
  useradd: 'for name; do :; done; echo "$name:x:0:0::/:" >> /etc/passwd',
};

const boot = `
  hostname $0
  for path in /etc /run /var; do mount -n -t tmpfs none $path; done
  mkdir -p /etc/systemd/system /mnt/spare /var/lib/starling
  mount -n -t tmpfs -o size=96m none /var/lib/starling
  echo && exec cat`;

export class Machines {
  /** The machines that the prompt `all` stands for. */
  all: readonly number[] = [];
  /** The recovery point that the operator chooses. */
  time = '';
  readonly #network: Network;
  /** For each machine, the process that holds its namespaces. */
  readonly #holders: number[] = [];
  #exported = '';
  #id = exampleId;

  constructor(network: Network) {
    this.#network = network;
    execFileSync('mount', ['-n', '-t', 'tmpfs', 'none', '/mnt']);
    mkdirSync(bin);
    symlinkSync(process.execPath, join(bin, 'node'));
    for (const [name, script] of Object.entries(scripts)) {
      writeFileSync(join(bin, name), `#!/bin/bash\n${script}\n`, { mode: 0o755 });
    }
  }

  /** Adds prepared machines, which become `all`. */
  async add(count: number): Promise<void> {
    const added: number[] = [];
    while (added.length < count) {
      const [program, ...args] = (await this.#network.addHost()).prefix;
      const name = `db${this.#holders.length + 1}`;
      const holder = spawn(program, [...args, 'unshare', '-mu', 'sh', '-ec', boot, name]);
      holder.stderr.pipe(process.stderr);
      holder.once('exit', () => assert.fail('a machine has lost its namespaces'));
      await once(holder.stdout, 'data');
      added.push(this.#holders.push(holder.pid as number));
    }
    this.all = added;
    await this.follow('deployment/README.md');
  }

  /** Follows the given sections of a page, or all of it. */
  async follow(page: string, ...sections: string[]): Promise<void> {
    const all = instructionsOf(page);
    for (const name of sections)
      assert.ok(
        all.some(({ section }) => section === name),
        name,
      );
    for (const one of all) {
      if (sections.length > 0 && !sections.includes(one.section)) continue;
      if (one.text.startsWith('export ')) this.#exported = one.text;
      else await this.#perform(one);
    }
  }

  /** Runs a command of the test itself, which must succeed. Returns the first machine's output. */
  run(on: readonly number[], text: string): Promise<string> {
    return this.#perform({ on, text, shown: ['...'], waits: false });
  }

  /** Repeats a command of the test itself until it succeeds. */
  until(on: readonly number[], text: string): Promise<string> {
    return this.#perform({ on, text, shown: ['...'], waits: true });
  }

  async #perform(command: Command): Promise<string> {
    const machines = command.on ?? this.all;
    return (await Promise.all(machines.map((machine) => this.#performOn(machine, command))))[0];
  }

  async #performOn(machine: number, { shown, text, waits }: Command): Promise<string> {
    const pattern = patternOf(shown);
    const deadlineMs = performance.now() + waitMsMax;
    for (;;) {
      const { output, status } = await this.#shell(machine, text);
      const match = status === 0 ? pattern.exec(output) : null;
      if (match !== null) {
        this.#id = match.groups?.id ?? this.#id;
        return output;
      }
      const mayRepeat = waits || disconnected.test(output);
      if (!mayRepeat || performance.now() > deadlineMs) {
        await this.#printLogs();
        assert.fail([`[db${machine}]# ${text}`, ...shown, `status ${status}:`, output].join('\n'));
      }
      await delay(pollMs);
    }
  }

  async #shell(machine: number, text: string): Promise<{ output: string; status: unknown }> {
    const command = text
      .replace(/10\.0\.0\.(\d|\{.*?\})/g, '10.77.$1.2')
      .replace(/(?<=--to )\S+/, this.time)
      .replaceAll(exampleId, this.#id);
    const enter = ['-t', `${this.#holders[machine - 1]}`, '-n', '-m', '-u'];
    const script = `exec 2>&1\n${this.#exported}\n${command}`;
    const shell = spawn('nsenter', [...enter, 'bash', '-ec', script], {
      env: {
        STARLING_WARM_UP: 'no',
        PATH: `${bin}:${process.env.PATH}`,
        HOME: tmpdir(),
        TMPDIR: tmpdir(),
      },
      stdio: ['ignore', 'pipe', 'inherit'],
      detached: true,
    });
    const [chunks, [status]] = await Promise.all([shell.stdout.toArray(), once(shell, 'exit')]);
    const output = stripVTControlCharacters(String(Buffer.concat(chunks))).replaceAll('\r', '');
    return { output: output.replace(/10\.77\.(\d)\.2/g, '10.0.0.$1'), status };
  }

  async #printLogs(): Promise<void> {
    for (let machine = 1; machine <= this.#holders.length; machine++) {
      const { output } = await this.#shell(machine, 'tail -n 15 /run/*.log');
      console.log(`--- db${machine}\n${output}`);
    }
  }
}
