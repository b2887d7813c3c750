/**
 * Measures restarts with the AOF: the time from the signal to the first reply with data.
 *
 *   node bench/restart.ts [--megabytes 600] [--data json,random,short,hashes,collections]
 *     [--documents 100000] [--rounds 1] [--peers Redis]
 *
 * The size is the data set's memory in Redis. Each server loads it once and rewrites its AOF.
 * Starling then writes its restart image, and one key in 64 is written again, which is half of the
 * longest tail that an idle server leaves. For a cold page cache, `dd` evicts the files before the
 * signal. All processes may use both cores. `--documents 0` skips the search.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { bundleIfOld } from '../scripts/bundle.ts';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import type { Command } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { aofPath, type DataSet, dataSets, writeAof } from './harness/data-sets.ts';
import { usualPeers } from './harness/peers.ts';
import { exitOnSignals, freePort, starlingProgram, temporaryDirectory } from './harness/server.ts';
import { warmFile, warmMemory } from './harness/warm-memory.ts';

const { values: options } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '600' },
    data: { type: 'string', default: Object.keys(dataSets).join() },
    documents: { type: 'string', default: '100000' },
    rounds: { type: 'string', default: '1' },
    peers: { type: 'string', default: 'Redis' },
  },
});
const megabytes = sized(Number(options.megabytes), 1);
const peers = options.peers.split(',').filter((name) => name !== '');
const pollMs = 4;
const waitMsMax = 600_000;
const tailShare = 1 / 64;
const withoutImage = ['--restart-image', 'no'];
const withImage = ['--restart-image-min-size', '0'];

const cases = [
  { title: 'SIGTERM', signal: 'SIGTERM', isCold: false },
  { title: 'SIGKILL', signal: 'SIGKILL', isCold: false },
  { title: 'SIGTERM, cold cache', signal: 'SIGTERM', isCold: true },
  { title: 'SIGKILL, cold cache', signal: 'SIGKILL', isCold: true },
] as const;

/** A server that keeps its directory and port across restarts. */
class Subject implements Disposable {
  readonly directory = temporaryDirectory();
  /** The request whose first successful reply ends a start. */
  probe: Command = ['DBSIZE'];
  reply = '';
  readonly #program: readonly string[];
  #port = 0;
  #child: ChildProcess | undefined;
  readonly #dispose = (): void => this[Symbol.dispose]();

  constructor(program: readonly string[]) {
    this.#program = program;
    process.once('exit', this.#dispose);
  }

  get isStarling(): boolean {
    return this.#program === starlingProgram;
  }

  async start(args: readonly string[]): Promise<void> {
    this.#port ||= await freePort();
    const [program, ...words] = this.#program;
    words.push('--port', `${this.#port}`, '--bind', '127.0.0.1', '--dir', this.directory);
    words.push('--save', '', '--appendonly', 'yes', '--auto-aof-rewrite-percentage', '0');
    this.#child = spawn(program, [...words, ...(this.isStarling ? args : [])], { stdio: 'ignore' });
    await until(async () => {
      if (this.#child?.exitCode !== null) throw new Error(`${program} has exited`);
      this.reply = await this.ask(this.probe).catch(() => '-');
      return !this.reply.startsWith('-');
    });
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    this.#child!.kill(signal);
    await once(this.#child!, 'exit');
  }

  /** Returns the seconds from the signal to the first reply. */
  async restart(signal: NodeJS.Signals, args: readonly string[], isCold = false): Promise<number> {
    const expected = await this.ask(this.probe);
    this.prepareCache(isCold);
    const startMs = performance.now();
    await this.stop(signal);
    await this.start(args);
    if (this.reply !== expected) throw new Error(`expected ${expected}, got ${this.reply}`);
    return (performance.now() - startMs) / 1000;
  }

  prepareCache(isCold: boolean): void {
    for (const name of globSync(['*.image', 'appendonlydir/*'], { cwd: this.directory })) {
      const path = join(this.directory, name);
      execFileSync('sync', [path]);
      if (isCold) execFileSync('dd', [`if=${path}`, 'iflag=nocache', 'count=0', 'status=none']);
      else warmFile(path);
    }
    warmMemory(megabytes);
  }

  async ask(command: Command): Promise<string> {
    const connection = await Connection.open(this.#port);
    return connection.ask(command).finally(() => connection.close());
  }

  async load(dataSet: DataSet, keys: number): Promise<void> {
    writeAof(this.directory, dataSet, keys);
    await this.start(withoutImage);
    await this.ask(['BGREWRITEAOF']);
    const isOver = /aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0/;
    await until(async () => isOver.test(await this.ask(['INFO', 'persistence'])));
  }

  async send(bytes: Uint8Array): Promise<void> {
    const connection = await Connection.open(this.#port);
    await connection.send([bytes]).finally(() => connection.close());
  }

  [Symbol.dispose](): void {
    process.off('exit', this.#dispose);
    this.#child?.kill('SIGKILL');
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 });
  }
}

async function until(isDone: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + waitMsMax; !(await isDone()); await sleep(pollMs)) {
    if (performance.now() > endMs) throw new Error('the server took too long');
  }
}

async function inRounds(measure: () => Promise<number>): Promise<number[]> {
  const samples: number[] = [];
  while (samples.length < Number(options.rounds)) samples.push(await measure());
  return samples;
}

/** Makes a server that was started without an image write one. */
async function awaitImage(subject: Subject): Promise<void> {
  await subject.ask(['CONFIG', 'SET', 'restart-image', 'yes', 'restart-image-min-size', '0']);
  await until(() => existsSync(join(subject.directory, 'dump.rdb.image')));
}

/** Times the import, `open` and the first call in a new process. */
async function openSeconds(subject: Subject, usesImage: boolean): Promise<number> {
  const code = `const startMs = performance.now();
    const { open } = await import('starling/embedded');
    const directives = { 'restart-image': ${usesImage}, 'restart-image-min-size': 0 };
    const db = await open(process.argv[1], { directives });
    await db.call('DBSIZE');
    console.log((performance.now() - startMs) / 1000);
    await db.close();`;
  subject.prepareCache(false);
  const args = ['--input-type=module', '--eval', code, subject.directory];
  const cwd = join(import.meta.dirname, '..');
  return Number(execFileSync(process.execPath, args, { cwd, encoding: 'utf8' }));
}

async function measure(dataSet: DataSet): Promise<void> {
  const keys = Math.ceil((megabytes * 1e6) / dataSet.keyBytes);
  const scratch = temporaryDirectory();
  writeAof(scratch, dataSet, Math.ceil(keys * tailShare));
  const tail = readFileSync(join(scratch, aofPath));
  rmSync(scratch, { recursive: true });
  const seconds: Record<string, number[]>[] = [];
  for (const program of [starlingProgram, ...peers.map((name) => usualPeers.get(name)!)]) {
    using subject = new Subject(program);
    const found: Record<string, number[]> = {};
    seconds.push(found);
    await subject.load(dataSet, keys);
    if (subject.isStarling) {
      found.plain = await inRounds(() => subject.restart('SIGTERM', withoutImage));
      await awaitImage(subject);
    }
    await subject.send(tail);
    for (const { isCold, signal, title } of cases) {
      found[title] = await inRounds(() => subject.restart(signal, withImage, isCold));
    }
    await subject.stop('SIGTERM');
    if (!subject.isStarling) continue;
    found.open = await inRounds(() => openSeconds(subject, true));
    found.plainOpen = await inRounds(() => openSeconds(subject, false));
  }
  const [own, ...others] = seconds;
  const row = (title: string, samples: number[], compared: Record<string, number[]>): void => {
    const name = `${title}, ${dataSet.title}`;
    report({ name, unit: 's', better: 'lower', own: samples, peers: compared });
  };
  for (const { title } of cases) {
    const compared = Object.fromEntries(peers.map((name, i) => [name, others[i][title]]));
    row(title, own[title], title === 'SIGTERM' ? { ...compared, 'No image': own.plain } : compared);
  }
  row('`open()`', own.open, { 'No image': own.plainOpen });
}

async function measureSearch(documents: number): Promise<void> {
  using subject = new Subject(starlingProgram);
  await subject.load(dataSets.hashes, documents);
  const schema = 'name TEXT email TEXT token TEXT plan TAG visits NUMERIC created NUMERIC';
  await subject.ask(['FT.CREATE', 'users', 'SCHEMA', ...schema.split(' ')]);
  subject.probe = ['FT.SEARCH', 'users', 'order @visits:[0 100]', 'LIMIT', '0', '0'];
  const plain = await inRounds(() => subject.restart('SIGTERM', withoutImage));
  await awaitImage(subject);
  // An index that is too large for the background gets into the image at the first shutdown.
  await subject.restart('SIGTERM', withImage);
  const own = await inRounds(() => subject.restart('SIGTERM', withImage));
  const name = 'SIGTERM, until the first search';
  report({ name, unit: 's', better: 'lower', own, peers: { 'No image': plain } });
}

exitOnSignals();
await bundleIfOld();
for (const name of options.data.split(',').filter(Boolean)) await measure(dataSets[name]);
if (options.documents !== '0') await measureSearch(sized(Number(options.documents), 1000));
process.exit(0);
