/** `starling-benchmark`: measures throughput and latency. It accepts redis-benchmark's options. */
import { readFileSync } from 'node:fs';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Prng } from '../../common/base/prng.ts';
import { encodeRequest } from '../../common/resp/request-writer.ts';
import { exactWords } from '../cli/exact-words.ts';
import { Exit, print, printError } from '../cli/output.ts';
import { versionLine } from '../cli/usage.ts';
import { UsageError } from '../cli/usage-error.ts';
import { Benchmark } from './benchmark.ts';
import { type BenchmarkOptions, parseArguments, rows } from './options.ts';
import { csvHeading, csvLine, fullReport, quietLine } from './report.ts';
import { findTargets, type Targets } from './targets.ts';
import { type Parts, workloads } from './workloads.ts';

const seeds = 2 ** 32;
const textColumn = 24;

/** Runs the program with the arguments of this process; resolves to its exit code. */
export async function main(): Promise<number> {
  try {
    return await run(exactWords(process.argv.slice(2)));
  } catch (error) {
    if (error instanceof Exit) return error.code;
    if (!(error instanceof UsageError)) throw error;
    printError(error.message);
    return 1;
  }
}

async function run(args: readonly string[]): Promise<number> {
  const invocation = parseArguments(args);
  if (invocation.kind !== 'run') {
    print(invocation.kind === 'version' ? versionLine('starling-benchmark') : usage());
    return 0;
  }
  const { options, words } = invocation;
  const series = new Series(options, await findTargets(options));
  warn(options, words);
  if (options.isIdle) return series.wait();
  if (options.output === 'csv') print(csvHeading);
  do {
    if (words.length > 0) await series.runCommand(words);
    else await series.runWorkloads();
  } while (options.loops);
  return 0;
}

function warn(options: BenchmarkOptions, words: readonly string[]): void {
  if (words.length > 0 && options.tests !== undefined) printError('WARNING: Option -t is ignored.');
  if (!options.keepAlive) {
    printError('WARNING: Keepalive disabled. With many requests the system may run out of ports.');
  }
}

class Series {
  readonly #options: BenchmarkOptions;
  readonly #targets: Targets;
  readonly #random: Prng;
  #input: string | undefined;

  constructor(options: BenchmarkOptions, targets: Targets) {
    this.#options = options;
    this.#targets = targets;
    this.#random = new Prng(options.seed ?? Math.floor(Math.random() * seeds));
  }

  async runCommand(words: readonly string[]): Promise<void> {
    const { lastArgumentFromStdin } = this.#options;
    if (lastArgumentFromStdin) this.#input ??= readFileSync(0, 'latin1');
    const all = this.#input === undefined ? words : [...words, this.#input];
    const request = encodeRequest(all);
    await this.#measure(words.join(' '), request, request.length);
  }

  async runWorkloads(): Promise<void> {
    const { tests, dataBytes, isCluster, numberMax, output } = this.#options;
    const parts: Parts = {
      key: (name) => (isCluster ? `${name}:{tag}` : name),
      data: this.#randomData(),
      score: numberMax === undefined ? '0' : '__rand_int__',
    };
    for (const { title, names, words } of workloads) {
      if (tests !== undefined && !names.some((name) => tests.includes(name))) continue;
      const request = words(parts);
      const bytes = typeof request === 'string' ? latin1Bytes(request) : encodeRequest(request);
      await this.#measure(title, bytes, dataBytes);
    }
    if (output !== 'csv') print('\n');
  }

  /** Holds connections open until the program is stopped. */
  async wait(): Promise<never> {
    const { clients } = this.#options;
    print(`Creating ${clients} idle connections and waiting forever (Ctrl+C when done)\n`);
    return new Benchmark(this.#options, this.#targets, this.#random).hold();
  }

  async #measure(title: string, request: Uint8Array, dataBytes: number): Promise<void> {
    const { clients, keepAlive, output } = this.#options;
    const benchmark = new Benchmark(this.#options, this.#targets, this.#random);
    const outcome = await benchmark.run(title, request);
    const servers = this.#targets.description;
    if (output === 'csv') print(csvLine(outcome));
    else if (output === 'quiet') print(quietLine(outcome));
    else print(fullReport(outcome, { clients, dataBytes, keepAlive, servers }));
  }

  #randomData(): string {
    const letter = (): string => String.fromCharCode(48 + this.#random.below(64));
    return Array.from({ length: this.#options.dataBytes }, letter).join('');
  }
}

function usage(): string {
  const lines = rows.map(({ name, value, help }) => {
    const names = value === undefined ? name : `${name} <${value}>`;
    return `  ${names.padEnd(textColumn - 3)} ${help}\n`;
  });
  return (
    `${versionLine('starling-benchmark')}\n` +
    `Usage: starling-benchmark [option]... [command [argument]...]\n\n${lines.join('')}\n` +
    'Without a command it runs a series of tests. In a cluster, a key of your own command must\n' +
    'contain {tag}, which is replaced with a hash tag that maps to the receiving node.\n\n' +
    'Examples:\n' +
    '  starling-benchmark -t set,get -n 1000000 -r 100000 -P 16 -q\n' +
    '  starling-benchmark -r 10000 lpush mylist __rand_int__\n'
  );
}
