/**
 * A `Site` of real processes. It needs its own network and mount namespaces, because it uses fixed
 * ports and mounts a tmpfs as each server's volume, or a ramfs, which has no birth times.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import {
  appendFileSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { type Answer, answerOf } from '../../../src/platforms/sim/answer.ts';
import { loginLines } from '../../../src/platforms/sim/operations/configuration.ts';
import type { Release, Settings } from '../../../src/platforms/sim/operations/sequence.ts';
import type { Command, Site } from '../../../src/platforms/sim/operations/site.ts';
import { Wire } from '../differential/wire.ts';
import type { Zone } from './name-server.ts';

export interface Paths extends Readonly<Record<Release | 'redis', string>> {
  /** An empty directory for the files and logs of all servers. */
  readonly directory: string;
}

const firstStranger = 100;

export class Processes implements Site {
  readonly kind: 'redis' | 'starling';
  readonly unitBytes = 1 << 20;
  readonly zone: Zone = { state: 'healthy', hosts: new Map() };
  readonly #settings: Settings;
  readonly #paths: Paths;
  readonly #children = new Map<number, ChildProcess>();
  readonly #wires = new Map<number, Wire>();
  #addresses = 1;
  #strangers = 0;

  constructor(kind: 'redis' | 'starling', settings: Settings, paths: Paths) {
    this.kind = kind;
    this.#settings = settings;
    this.#paths = paths;
    const size = `size=${Math.ceil((settings.volume ?? 1024) * this.unitBytes)}`;
    const type = settings.lacksBirthTimes ? 'ramfs' : 'tmpfs';
    for (let machine = 0; machine < settings.servers + settings.sentinels; machine++) {
      const root = this.rootOf(machine);
      for (const path of machine < settings.servers ? [root, join(root, 'data')] : [root]) {
        mkdirSync(path);
        if (path === root || settings.volume !== undefined) {
          execFileSync('mount', ['-n', '-t', type, '-o', size, 'none', path]);
        }
      }
      if (settings.usesNames) this.assignAddress(`server${machine}`);
    }
  }

  get nowMs(): number {
    return performance.now();
  }

  /** The log of all processes of this site, with the operator's actions in between. */
  get logPath(): string {
    return join(this.#paths.directory, `${this.kind}.log`);
  }

  log(line: string): void {
    appendFileSync(this.logPath, `== ${line}\n`);
  }

  /** Returns the log of the server's current run since the latest line of `log` with `mark`. */
  linesSince(mark: string, machine: number): string[] {
    const log = readFileSync(this.logPath, 'latin1');
    const lines = log.slice(log.lastIndexOf(`== ${mark}\n`)).split('\n');
    return lines.filter((line) => line.startsWith(`${this.#children.get(machine)?.pid}:`));
  }

  after(ms: number, done: () => void): void {
    setTimeout(done, ms);
  }

  addressOf(machine: number): readonly [string, string] {
    const host = this.#settings.usesNames ? this.nameOf(`server${machine}`) : this.ipOf(machine);
    return [host, `${(this.kind === 'redis' ? 6000 : 7000) + machine}`];
  }

  ipOf(machine: number): string {
    return this.zone.hosts.get(`server${machine}`) ?? '127.0.0.1';
  }

  nameOf(host: string): string {
    return `${host}.${this.kind}.test`;
  }

  /** Points a host's name to an unused address, and returns that. */
  assignAddress(host: string): string {
    const ip = `127.0.0.${++this.#addresses}`;
    this.zone.hosts.set(host, ip);
    return ip;
  }

  /** Starts an empty Redis that has the deployment's passwords. Returns its machine. */
  startStranger(ip: string, port: string): number {
    const machine = firstStranger + this.#strangers++;
    const root = this.rootOf(machine);
    const lines = [`bind ${ip}`, `port ${port}`, `unixsocket ${root}/socket`, 'protected-mode no'];
    mkdirSync(root);
    this.write(machine, 'config', [...lines, ...loginLines(this.#settings, machine)].join('\n'));
    this.#spawn(machine, [this.#paths.redis, 'config']);
    return machine;
  }

  rootOf(machine: number): string {
    return join(this.#paths.directory, `${this.kind}${machine}`);
  }

  start(machine: number, release: Release): void {
    const program =
      this.kind === 'redis' ? [this.#paths.redis] : [process.execPath, this.#paths[release]];
    const mode = machine < this.#settings.servers ? [] : ['--sentinel'];
    this.#spawn(machine, [...program, join(this.rootOf(machine), 'config'), ...mode]);
  }

  #spawn(machine: number, [program, ...args]: readonly string[]): void {
    const cwd = this.rootOf(machine);
    const log = openSync(this.logPath, 'a');
    const child = spawn(program, args, { cwd, stdio: ['ignore', log, log] });
    closeSync(log);
    this.log(`machine ${machine} has PID ${child.pid}`);
    this.#children.set(machine, child);
    child.on('exit', () => this.#children.delete(machine));
  }

  signal(machine: number, name: 'SIGTERM' | 'SIGKILL'): void {
    this.#children.get(machine)?.kill(name);
  }

  isRunning(machine: number): boolean {
    return this.#children.has(machine);
  }

  ask(machine: number, commands: readonly Command[], done: (answers: Answer[]) => void): void {
    this.#exchange(machine, commands).then(done, () => {
      this.#wires.get(machine)?.close();
      this.#wires.delete(machine);
      done([]);
    });
  }

  read(machine: number, path: string): string | undefined {
    const file = join(this.rootOf(machine), path);
    return existsSync(file) ? readFileSync(file, 'latin1') : undefined;
  }

  /** The contents of the files in `data` whose names match. */
  readAll(machine: number, names: RegExp): string[] {
    const all = readdirSync(join(this.rootOf(machine), 'data'), { withFileTypes: true });
    const files = all.filter((it) => it.isFile() && names.test(it.name));
    return files.map(({ name }) => this.read(machine, `data/${name}`) ?? '');
  }

  write(machine: number, path: string, content: string): void {
    writeFileSync(join(this.rootOf(machine), path), content, 'latin1');
  }

  remove(machine: number, names: RegExp): void {
    const data = join(this.rootOf(machine), 'data');
    for (const name of readdirSync(data)) {
      if (names.test(name)) rmSync(join(data, name), { recursive: true });
    }
  }

  async #exchange(machine: number, commands: readonly Command[]): Promise<Answer[]> {
    let wire = this.#wires.get(machine);
    if (wire === undefined || wire.isLost)
      wire = await Wire.open(join(this.rootOf(machine), 'socket'));
    this.#wires.set(machine, wire);
    wire.send(commands);
    return (await wire.take(commands.length)).map(({ reply }) => answerOf(reply));
  }
}
