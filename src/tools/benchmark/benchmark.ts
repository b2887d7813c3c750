/**
 * Runs one test: all clients repeat a request until enough replies have arrived. A progress line
 * shows the current rate.
 *
 * (1) An error reply aborts the program, because its latency says nothing about the command.
 *     Transient cluster errors such as MOVED are the exception. Each batch of requests picks a
 *     random hash tag, so the next batch normally goes to another slot.
 */

import { performance } from 'node:perf_hooks';
import type { Prng } from '../../common/base/prng.ts';
import { encodeRequests } from '../../common/resp/request-writer.ts';
import { Exit, failure, print } from '../cli/output.ts';
import { authCommand } from '../client/login.ts';
import type { TlsOptions } from '../client/tls-options.ts';
import { Client, type Run } from './client.ts';
import { Histogram } from './histogram.ts';
import type { BenchmarkOptions } from './options.ts';
import { ms, type Outcome } from './report.ts';
import { Request } from './request.ts';
import type { Targets } from './targets.ts';

const progressEveryMs = 250;
const clusterErrors = ['MOVED', 'ASK', 'CLUSTERDOWN', 'TRYAGAIN'];

export class Benchmark implements Run {
  readonly preparation: Uint8Array;
  readonly preparationReplies: number;
  readonly pipeline: number;
  readonly keepAlive: boolean;
  readonly tls: TlsOptions;
  readonly #options: BenchmarkOptions;
  readonly #targets: Targets;
  readonly #random: Prng;
  readonly #latencies: Histogram;
  readonly #latest: Histogram;
  #clients: Client[] = [];
  #issued = 0;
  #finished = 0;
  /** Resolves after the last counted reply, and rejects if the test fails. */
  readonly #end: Promise<void>;
  #finish!: () => void;
  #reject!: (reason: Exit) => void;
  #hasFailed = false;
  #shownLength = 0;

  constructor(options: BenchmarkOptions, targets: Targets, random: Prng) {
    const commands = preparationOf(options);
    this.preparation = encodeRequests(commands);
    this.preparationReplies = commands.length;
    this.pipeline = options.pipeline;
    this.keepAlive = options.keepAlive;
    this.#options = options;
    this.tls = options.tls;
    this.#targets = targets;
    this.#random = random;
    this.#latencies = new Histogram(options.precision);
    this.#latest = new Histogram(options.precision);
    this.#end = new Promise((finish, fail) => {
      this.#finish = finish;
      this.#reject = fail;
    });
    // Avoid an unhandled rejection if the test fails before anything awaits `#end`.
    this.#end.catch(() => undefined);
  }

  async run(title: string, bytes: Uint8Array): Promise<Outcome> {
    await this.#connect(bytes);
    const startMs = performance.now();
    const timer = setInterval(() => this.#showProgress(title, startMs), progressEveryMs);
    try {
      for (const client of this.#clients) client.start();
      if (this.#options.requests > 0) await this.#end;
    } finally {
      clearInterval(timer);
      for (const client of this.#clients) client.close();
    }
    this.#clearProgress();
    const tookMs = performance.now() - startMs;
    return { title, requests: this.#finished, tookMs, latencies: this.#latencies };
  }

  /** Keeps idle connections open until one of them is lost. */
  async hold(): Promise<never> {
    await this.#connect(new Uint8Array(0));
    print(`clients: ${this.#options.clients}\n`);
    await this.#end;
    throw new Exit(1);
  }

  /** Opens all connections. */
  async #connect(bytes: Uint8Array): Promise<void> {
    const { numberMax, pipeline } = this.#options;
    const request = new Request(bytes, { pipeline, numberMax });
    const { all } = this.#targets;
    this.#clients = Array.from(
      { length: this.#options.clients },
      (_, i) => new Client(this, all[i % all.length], request.copy()),
    );
    const opened = this.#clients.map((client) => client.open());
    // Also wait on `#end`, because the server may reject one connection before all are open.
    await Promise.race([Promise.all(opened), this.#end]).catch((error) => {
      if (error instanceof Exit) throw error;
      throw failure(`Could not connect to Redis: ${(error as Error).message}`);
    });
  }

  next(client: Client): boolean {
    if (this.#issued >= this.#options.requests) return false;
    this.#issued += this.pipeline;
    client.request.drawNumbers(this.#random);
    if (client.request.hasTag) {
      const tags = this.#targets.tags[this.#targets.all.indexOf(client.target)];
      if (tags.length > 0) client.request.setTag(tags[this.#random.below(tags.length)]);
    }
    return true;
  }

  replied(latencyUs: number, client: Client, error: string | undefined): void {
    if (error !== undefined && !this.#isPassing(client, error)) {
      this.#fail(`Error from server: ${error}`);
      return;
    }
    if (this.#finished >= this.#options.requests) return;
    this.#finished++;
    this.#latencies.record(latencyUs);
    this.#latest.record(latencyUs);
    if (this.#finished === this.#options.requests) this.#finish();
  }

  lost(reason: string): void {
    if (this.#finished < this.#options.requests) this.#fail(`Error: ${reason}`);
  }

  /** Only the first error is shown, because later ones are its consequences. */
  #fail(complaint: string): void {
    if (!this.#hasFailed) this.#reject(failure(complaint));
    this.#hasFailed = true;
  }

  /** Returns true for a transient cluster error; see (1). */
  #isPassing(client: Client, error: string): boolean {
    if (!this.#options.isCluster || !client.request.hasTag) return false;
    return clusterErrors.some((kind) => error.startsWith(kind));
  }

  #showProgress(title: string, startMs: number): void {
    if (this.#options.output === 'csv') return;
    const overall = (this.#finished * 1000) / (performance.now() - startMs);
    const rate = (this.#latest.total * 1000) / progressEveryMs;
    const means = `avg_msec=${ms(this.#latest.meanUs)} (overall: ${ms(this.#latencies.meanUs)})`;
    const line = `${title}: rps=${rate.toFixed(1)} (overall: ${overall.toFixed(1)}) ${means}`;
    this.#clearProgress();
    print(`${line}\r`);
    this.#shownLength = line.length;
    this.#latest.reset();
  }

  #clearProgress(): void {
    if (this.#options.output !== 'csv') print(`${' '.repeat(Math.max(1, this.#shownLength))}\r`);
  }
}

/** Returns the commands that set up a connection before its first request. */
function preparationOf(options: BenchmarkOptions): string[][] {
  const { database, isTracking, isCluster, resp3 } = options;
  const auth = authCommand(options);
  const commands = auth === undefined ? [] : [auth];
  if (isTracking) commands.push(['CLIENT', 'TRACKING', 'on']);
  if (database !== 0 && !isCluster) commands.push(['SELECT', String(database)]);
  if (resp3) commands.push(['HELLO', '3']);
  return commands;
}
