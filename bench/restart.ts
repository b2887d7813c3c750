/**
 * Measures restarts with the AOF: the time from the signal to the first reply with data.
 *
 *   node bench/restart.ts [--megabytes 600] [--data json,random,short,hashes,collections]
 *     [--documents 100000] [--traffic json] [--rounds 1] [--peers Redis]
 *
 * The size is the data set's memory in Redis. Each server loads it once and rewrites its AOF.
 * Starling then writes its restart image, and one key in 64 is written again, which is half of the
 * longest tail that an idle server leaves. For a cold page cache, `dd` evicts the files before the
 * signal. All processes may use both cores. `--documents 0` skips the search.
 *
 * The web mix then runs beside the data set `--traffic`, after a start and during a snapshot. Its
 * paced client needs Linux and a C compiler. `--traffic ''` skips it.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { bundleIfOld } from '../scripts/bundle.ts';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import { LoopClients } from './harness/closed-loop.ts';
import type { Command } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { aofPath, type DataSet, dataSets, writeAof } from './harness/data-sets.ts';
import { MixedRequests, mixes } from './harness/mixes.ts';
import { PacedClient } from './harness/paced-client.ts';
import { usualPeers } from './harness/peers.ts';
import { exitOnSignals, freePort, starlingProgram, temporaryDirectory } from './harness/server.ts';
import { percentile } from './harness/statistics.ts';
import { warmFile, warmMemory } from './harness/warm-memory.ts';

const { values: options } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '600' },
    data: { type: 'string', default: Object.keys(dataSets).join() },
    documents: { type: 'string', default: '100000' },
    traffic: { type: 'string', default: 'json' },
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
const enablesImage = ['CONFIG', 'SET', 'restart-image', 'yes', 'restart-image-min-size', '0'];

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

  get port(): number {
    return this.#port;
  }

  has(pattern: string): boolean {
    return globSync(pattern, { cwd: this.directory }).length > 0;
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
  await subject.ask(enablesImage);
  await until(() => subject.has('dump.rdb.image'));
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

function keysOf({ keyBytes }: DataSet): number {
  return Math.ceil((megabytes * 1e6) / keyBytes);
}

async function measure(dataSet: DataSet): Promise<void> {
  const keys = keysOf(dataSet);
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

/** Sends traffic in short steps, at least one, until `isOver`. Returns its figure. */
type Traffic = (port: number, isOver: () => boolean) => Promise<number>;

function throughputOf(mix: MixedRequests): Traffic {
  const step = 2000;
  return async (port, isOver) => {
    let from = 0;
    const batches = () => mix.batches(1, 7919 * from++);
    const loop = { port, connections: 20, pipeline: 1, batches, reply: { replies: 1 } };
    const clients = await LoopClients.open(loop);
    const startMs = performance.now();
    let requests = 0;
    for (; requests === 0 || !isOver(); requests += step) await clients.run(step);
    const seconds = (performance.now() - startMs) / 1000;
    clients.close();
    return requests / seconds;
  };
}

/** A closed loop would send nothing during a stall, and so hide it. */
function p99Of(mix: MixedRequests): Traffic {
  const client = new PacedClient(mix.bytes, 20, 10_000);
  return async (port, isOver) => {
    const latenciesMs: number[] = [];
    while (latenciesMs.length === 0 || !isOver()) {
      for (const { latencyMs } of await client.run(port, 0.25)) latenciesMs.push(latencyMs);
    }
    return percentile(Float64Array.from(latenciesMs).sort(), 99);
  };
}

function forSeconds(seconds: number): () => boolean {
  const endMs = performance.now() + sized(1000 * seconds, 0);
  return () => performance.now() >= endMs;
}

async function measureTraffic(dataSet: DataSet): Promise<void> {
  using subject = new Subject(starlingProgram);
  const mix = new MixedRequests(mixes[1]);
  const throughput = throughputOf(mix);
  await subject.load(dataSet, keysOf(dataSet));
  // The mix's own keys must be among those that a start loads.
  await subject.send(mix.bytes);

  const afterStart = async (traffic: Traffic, usesImage: boolean): Promise<number> => {
    await subject.restart('SIGTERM', withoutImage);
    if (usesImage) {
      await awaitImage(subject);
      // With this minimum, the server reads the image and writes no other.
      await subject.restart('SIGTERM', ['--restart-image-min-size', '1000gb']);
    }
    return traffic(subject.port, forSeconds(3));
  };

  const duringSnapshot = async (traffic: Traffic, isImage: boolean): Promise<number> => {
    // A new process need not earn its first image.
    await subject.restart('SIGTERM', withoutImage);
    rmSync(join(subject.directory, 'dump.rdb'), { force: true });
    await throughput(subject.port, forSeconds(3));
    const [temporary, target] = isImage ? ['temp-*.image', '*.rdb.image'] : ['temp-*.rdb', '*.rdb'];
    await subject.ask(isImage ? enablesImage : ['BGSAVE']);
    await until(() => subject.has(temporary) || subject.has(target));
    const figure = await traffic(subject.port, () => !subject.has(temporary));
    if (!subject.has(target)) throw new Error('the snapshot was cancelled');
    return figure;
  };

  for (const [when, run] of [
    ['after a start', afterStart],
    ['while an image is written, against BGSAVE', duringSnapshot],
  ] as const) {
    for (const [title, traffic, unit, better] of [
      ['Throughput', throughput, '/s', 'higher'],
      ['p99', p99Of(mix), 'ms', 'lower'],
    ] as const) {
      const own = await inRounds(() => run(traffic, true));
      const plain = await inRounds(() => run(traffic, false));
      report({ name: `${title} ${when}`, unit, better, own, peers: { 'No image': plain } });
    }
  }
}

exitOnSignals();
await bundleIfOld();
for (const name of options.data.split(',').filter(Boolean)) await measure(dataSets[name]);
if (options.documents !== '0') await measureSearch(sized(Number(options.documents), 1000));
if (options.traffic !== '') await measureTraffic(dataSets[options.traffic]);
process.exit(0);
