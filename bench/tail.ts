/**
 * Measures tail latency under a mixed open-loop workload at a fixed rate, alternating between a
 * peer server (redis-server by default) and Starling.
 *
 *   node dist/bench/tail.js [RUNS] [PROGRAM] [REQUESTS-PER-SECOND] [SITUATION]
 *
 * The situations are: no background work; a BGSAVE; a million keys expiring at once; and a million
 * inserts that make the hash table grow. To select a situation, pass a word from its name as
 * SITUATION. Each result is the median over the runs.
 *
 * (1) Latency is measured from the write to the socket, so that a delay in the client does not
 *     count against the server.
 * (2) The servers are allowed to use the client's core as well as their own, because a save needs a
 *     child process or thread. The client wakes every millisecond and runs at a higher priority
 *     than the other processes on its core.
 */
import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection as Link } from '../src/platform/network.ts';
import { opened, runClosedLoop } from './harness/closed-loop.ts';
import { Connection } from './harness/connection.ts';
import { MixedRequests, mixes } from './harness/mixes.ts';
import { ReplyCount } from './harness/reply-count.ts';
import { table } from './harness/report.ts';
import {
  compareWith,
  moveToClientCore,
  peerVersion,
  Server,
  type ServerName,
} from './harness/server.ts';
import { median, percentile } from './harness/statistics.ts';

const connections = 20;
const warmUpRequests = 800_000;
const keys = 1_000_000;
const plainMs = 4000;
/** The keys all expire this long after the first one was written. */
const lifeMs = 7000;
const expiryMs = 5000;
const addedPerTurn = 250;
const priority = -15;
const shares = [50, 99, 99.9, 100] as const;

const mix = new MixedRequests(mixes[1]);
const value = 'x'.repeat(64);

/** Sends a mixed workload at a fixed rate and records each latency. */
class OpenLoop {
  readonly #perSecond: number;
  readonly #links: readonly Link[];
  /** For each connection, the send times of the pending requests, oldest first. */
  readonly #waiting: number[][];
  readonly #next: () => Buffer;
  #waitsMs: number[] = [];
  #timer: NodeJS.Timeout | undefined;

  private constructor(links: readonly Link[], perSecond: number) {
    this.#links = links;
    this.#perSecond = perSecond;
    this.#waiting = links.map(() => []);
    this.#next = mix.batches(1, 0);
    for (const [i, link] of links.entries()) {
      const count = new ReplyCount();
      const received = (bytes: Uint8Array, length: number): void => {
        this.#answered(i, count.take(bytes, length));
      };
      link.handler = { received, drained() {}, closed() {} };
    }
  }

  static async open(port: number, perSecond: number): Promise<OpenLoop> {
    const links = await Promise.all(Array.from({ length: connections }, () => opened(port)));
    return new OpenLoop(links, perSecond);
  }

  /** Returns the latencies of all requests sent during `work`, in ascending order. */
  async during(work: () => Promise<unknown>): Promise<readonly number[]> {
    this.#waitsMs = [];
    const startMs = performance.now();
    let sent = 0;
    this.#timer = setInterval(() => {
      const due = ((performance.now() - startMs) * this.#perSecond) / 1000;
      for (; sent < due; sent++) this.#send(sent % connections);
    }, 1);
    await work();
    clearInterval(this.#timer);
    while (this.#waiting.some(({ length }) => length > 0)) await sleep(1);
    return this.#waitsMs.sort((a, b) => a - b);
  }

  close(): void {
    for (const link of this.#links) link.destroy();
  }

  #send(i: number): void {
    const request = this.#next();
    this.#waiting[i].push(performance.now());
    this.#links[i].write(request, 0, request.length);
  }

  #answered(i: number, count: number): void {
    const now = performance.now();
    for (const sentMs of this.#waiting[i].splice(0, count)) this.#waitsMs.push(now - sentMs);
  }
}

type Waits = readonly number[];
type Situation = (loop: OpenLoop, server: Server, control: Connection) => Promise<Waits>;

const situations: Readonly<Record<string, Situation>> = {
  'nothing else': (loop) => loop.during(() => sleep(plainMs)),
  'a BGSAVE': (loop, _, control) => {
    return loop.during(async () => {
      await control.run(['BGSAVE']);
      do await sleep(100);
      while ((await control.ask(['INFO', 'persistence'])).includes('bgsave_in_progress:1'));
    });
  },
  'a million keys expire at once': async (loop, _, control) => {
    const atMs = Date.now() + lifeMs;
    const command = ['SET', 'gone:__each_int__', value, 'PXAT', `${atMs}`];
    await control.load({ command, count: keys });
    if (Date.now() > atMs - 500) throw new Error('the keys expired before all were written');
    await sleep(atMs - 500 - Date.now());
    return loop.during(() => sleep(expiryMs));
  },
  'a million keys are added': async (loop, { port }) => {
    const link = await opened(port);
    const waits = await loop.during(() => addKeys(link));
    link.destroy();
    return waits;
  },
};

/** Adds a batch of keys every millisecond, on a separate connection. */
async function addKeys(link: Link): Promise<void> {
  for (let from = 0; from < keys; from += addedPerTurn) {
    let row = '';
    for (let i = from; i < from + addedPerTurn; i++) {
      const key = `new:${String(i).padStart(12, '0')}`;
      row += `*3\r\n$3\r\nSET\r\n$16\r\n${key}\r\n$64\r\n${value}\r\n`;
    }
    const bytes = Buffer.from(row, 'latin1');
    link.write(bytes, 0, bytes.length);
    await sleep(1);
  }
}

/** Starts a server and returns its latency percentiles in each situation. */
async function measure(
  name: ServerName,
  perSecond: number,
  chosen: readonly string[],
): Promise<readonly number[][]> {
  const server = await Server.start(name, { usesBothCores: true });
  const control = await Connection.open(server.port);
  let from = 0;
  await runClosedLoop({
    port: server.port,
    connections,
    pipeline: 4,
    requests: warmUpRequests,
    batches: () => mix.batches(4, 7919 * from++),
    reply: { replies: 4 },
  });
  const loop = await OpenLoop.open(server.port, perSecond);
  const figures: number[][] = [];
  for (const situation of chosen) {
    const waits = await situations[situation](loop, server, control);
    figures.push(shares.map((share) => percentile(waits, share)));
  }
  loop.close();
  control.close();
  await server.stop();
  return figures;
}

interface Plan {
  readonly runs: number;
  readonly peer: string;
  readonly perSecond: number;
  readonly word: string;
}

async function main({ runs, peer, perSecond, word }: Plan): Promise<void> {
  moveToClientCore();
  compareWith([peer]);
  const chosen = Object.keys(situations).filter((situation) => situation.includes(word));
  const found: Record<ServerName, (readonly number[][])[]> = { redis: [], starling: [] };
  for (let run = 0; run < runs; run++) {
    const order: ServerName[] = run % 2 === 0 ? ['redis', 'starling'] : ['starling', 'redis'];
    for (const name of order) found[name].push(await measure(name, perSecond, chosen));
  }
  const cells = (name: ServerName, i: number): string =>
    shares.map((_, k) => median(found[name].map((run) => run[i][k])).toFixed(2)).join(' / ');
  const rows = chosen.map((situation, i) => {
    return [situation, cells('redis', i), cells('starling', i)];
  });
  console.log('p50 / p99 / p99.9 / longest wait, ms\n');
  console.log(table(['Meanwhile', peerVersion(), 'Starling'], rows));
  process.exit();
}

// Avoid being delayed by other processes on this core, such as a server's child process.
try {
  setPriority(priority);
} catch {
  console.error('tail: runs at ordinary priority');
}
const [runs = '1', peer = 'redis-server', perSecond = '20000', word = ''] = process.argv.slice(2);
await main({ runs: Number(runs), peer, perSecond: Number(perSecond), word });
