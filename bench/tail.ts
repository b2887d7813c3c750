/**
 * Measures tail latency under a mixed open-loop workload at a fixed rate, beside the peers.
 *
 *   node bench/tail.ts [--rate 20000] [--only WORD] [--peers Redis,Valkey]
 *
 * `--only` selects the situations whose names contain the word. A peer can also be the path of
 * another build's starling-server.js.
 *
 * (1) Latency is measured from the write to the socket, so that a delay in the client does not
 *     count against the server.
 * (2) The servers are allowed to use the client's core as well as their own, because a save needs a
 *     child process or thread. The client wakes every millisecond and runs at a higher priority
 *     than the other processes on its core.
 */
import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Connection as Link } from '../src/common/platform/network.ts';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import { opened, runClosedLoop } from './harness/closed-loop.ts';
import { Connection } from './harness/connection.ts';
import { MixedRequests, mixes } from './harness/mixes.ts';
import { usualPeers } from './harness/peers.ts';
import { ReplyCount } from './harness/reply-count.ts';
import { exitOnSignals, moveToClientCore, Server, starlingProgram } from './harness/server.ts';
import { percentile } from './harness/statistics.ts';
import { warmMemory } from './harness/warm-memory.ts';

const connections = 20;
const warmUpRequests = sized(400_000, 800);
const keys = sized(1_000_000, 1000);
const plainMs = sized(1000, 20);
/** The keys all expire this long after the first one was written. */
const lifeMs = sized(8000, 0);
const expiryMs = sized(4000, 20);
const addedPerTurn = 250;
const priority = -15;
const shares = [99, 99.9] as const;
/** The rounds of a situation that leaves the data as it is. */
const rounds = sized(3, 1);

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
/** Returns the latencies of each round. */
type Situation = (loop: OpenLoop, server: Server, control: Connection) => Promise<Waits[]>;

/** The situations run in this order on one server. */
const situations: Readonly<Record<string, Situation>> = {
  'No background work': (loop) => repeated(loop, () => sleep(plainMs)),
  'The first BGSAVE': async (loop, _, control) => [await loop.during(() => save(control))],
  'A later BGSAVE': (loop, _, control) => repeated(loop, () => save(control)),
  'A million keys are added': async (loop, { port }) => {
    const link = await opened(port);
    const waits = await loop.during(() => addKeys(link));
    link.destroy();
    return [waits];
  },
  'A BGSAVE with the added keys': (loop, _, control) => repeated(loop, () => save(control)),
  'A million keys expire at once': async (loop, _, control) => {
    const atMs = Date.now() + lifeMs;
    const command = ['SET', 'gone:__each_int__', value, 'PXAT', `${atMs}`];
    await control.load({ command, count: keys });
    if (lifeMs > 0 && Date.now() > atMs) throw new Error('keys expired before all were written');
    await sleep(Math.max(0, atMs - 100 - Date.now()));
    return [await loop.during(() => sleep(expiryMs))];
  },
};

async function repeated(loop: OpenLoop, work: () => Promise<unknown>): Promise<Waits[]> {
  const all: Waits[] = [];
  for (let round = 0; round < rounds; round++) all.push(await loop.during(work));
  return all;
}

async function save(control: Connection): Promise<void> {
  await control.run(['BGSAVE']);
  do await sleep(100);
  while ((await control.ask(['INFO', 'persistence'])).includes('bgsave_in_progress:1'));
}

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

/** Starts a server and returns its latencies in each situation. */
async function measure(program: readonly string[]): Promise<Waits[][]> {
  // The server would inherit a raised priority.
  tryPriority(0);
  const server = await Server.start('starling', { program, usesBothCores: true });
  tryPriority(priority);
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
  const loop = await OpenLoop.open(server.port, Number(options.rate));
  await loop.during(() => sleep(plainMs));
  const found: Waits[][] = [];
  for (const situation of chosen) {
    warmMemory(0);
    found.push(await situations[situation](loop, server, control));
  }
  loop.close();
  control.close();
  await server.stop();
  return found;
}

function tryPriority(niceness: number): void {
  try {
    setPriority(niceness);
  } catch {
    console.error('tail: cannot raise the priority of the client');
  }
}

const { values: options } = parseArgs({
  options: {
    rate: { type: 'string', default: '20000' },
    only: { type: 'string', default: '' },
    peers: { type: 'string', default: [...usualPeers.keys()].join() },
  },
});
const chosen = Object.keys(situations).filter((name) => name.includes(options.only));
const peers = options.peers.split(',').filter((name) => name !== '');

exitOnSignals();
moveToClientCore();
const all = [await measure(starlingProgram)];
for (const name of peers) all.push(await measure(usualPeers.get(name) ?? [process.execPath, name]));
for (const [i, situation] of chosen.entries()) {
  for (const share of shares) {
    const [own, ...others] = all.map((found) => found[i].map((waits) => percentile(waits, share)));
    report({
      name: `${situation}, p${share}`,
      unit: 'ms',
      better: 'lower',
      own,
      peers: Object.fromEntries(peers.map((name, k) => [name, others[k]])),
    });
  }
}
process.exit(0);
