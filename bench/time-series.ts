/**
 * Benchmarks time series: the speed of TS.ADD relative to INCR on the same server, bytes per
 * sample, and the speed of aggregation.
 *
 *   node dist/bench/time-series.js
 *
 * Rates are per second of the server's CPU time. Most workloads send their requests without waiting
 * for replies, so that network overhead masks the cost of the commands as little as possible. The
 * pipelined workloads send 16 requests at a time. The best round is reported for each workload. The
 * sample values are integers that change by at most 1 from one second to the next.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { Prng } from '../src/base/prng.ts';
import { type Command, encode } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { cpuSeconds } from './harness/process-stats.ts';
import { Server } from './harness/server.ts';

const rounds = 3;
const count = 500_000;
const manyKeys = 1000;
const pipeline = 16;
const pipelinedCount = 96_000;
const queries = 20;
const startMs = 1_700_000_000_000;

function encoded(command: (i: number) => Command, isPipelined = false): Buffer[] {
  const perBlock = isPipelined ? pipeline : 1000;
  return Array.from({ length: (isPipelined ? pipelinedCount : count) / perBlock }, (_, block) => {
    const texts = Array.from({ length: perBlock }, (_, i) => encode(command(block * perBlock + i)));
    return Buffer.from(texts.join(''), 'latin1');
  });
}

function samples(prefix: string, keys: number, isPipelined = false): Buffer[] {
  const random = new Prng(1);
  const values = new Array<number>(keys).fill(1000);
  return encoded((i) => {
    values[i % keys] += random.below(3) - 1;
    const time = startMs + 1000 * Math.floor(i / keys);
    return ['TS.ADD', `${prefix}:${i % keys}`, `${time}`, `${values[i % keys]}`];
  }, isPipelined);
}

/** The workloads come in pairs: INCR as the baseline, then the TS.ADD that is compared with it. */
const writes: readonly (readonly [name: string, requests: Buffer[], isPipelined?: true])[] = [
  ['INCR, one key', encoded(() => ['INCR', 'counter:0'])],
  ['TS.ADD, one key', samples('single', 1)],
  [`INCR, ${manyKeys} keys`, encoded((i) => ['INCR', `counter:${i % manyKeys}`])],
  [`TS.ADD, ${manyKeys} keys`, samples('series', manyKeys)],
  [`INCR, pipeline ${pipeline}`, encoded((i) => ['INCR', `counter:${i % manyKeys}`], true), true],
  [`TS.ADD, pipeline ${pipeline}`, samples('batches', manyKeys, true), true],
];

const server = await Server.start('starling', { args: ['--io-threads', '1'] });
const connection = await Connection.open(server.port);

const socket = connect({ port: server.port, host: '127.0.0.1', noDelay: true }).setEncoding(
  'latin1',
);

/** Sends a pipeline of requests and waits for their integer replies. */
async function exchange(block: Buffer): Promise<void> {
  socket.write(block);
  for (let replies = 0; replies < pipeline; ) {
    const [text] = (await once(socket, 'data')) as [string];
    if (text.includes('-')) throw new Error(`the server answers ${text}`);
    replies += text.split('\n').length - 1;
  }
}

async function rate(items: number, work: () => Promise<void>): Promise<number> {
  const before = cpuSeconds(server.pid);
  await work();
  return items / (cpuSeconds(server.pid) - before);
}

function report(name: string, result: string): void {
  console.log(`${name.padEnd(24)}${result}`);
}

const rates = writes.map(() => 0);
for (let round = 0; round < rounds; round++) {
  await connection.run(['FLUSHALL', 'SYNC']);
  for (const [i, [, requests, isPipelined]] of writes.entries()) {
    const work = async (): Promise<void> => {
      if (!isPipelined) await connection.send(requests);
      else for (const block of requests) await exchange(block);
    };
    rates[i] = Math.max(rates[i], await rate(isPipelined ? pipelinedCount : count, work));
  }
}
for (const [i, [name]] of writes.entries()) {
  const share = i % 2 === 0 ? '' : `  ${(rates[i] / rates[i - 1]).toFixed(2)} of INCR`;
  report(name, `${Math.round(rates[i] / 1000)}k/s${share}`);
}

const usage = await connection.ask(['MEMORY', 'USAGE', 'single:0', 'SAMPLES', '0']);
report('memory', `${(Number(usage.slice(1)) / count).toFixed(2)} bytes per sample`);

for (const aggregator of ['avg', 'max', 'std.p', 'twa']) {
  const command = ['TS.RANGE', 'single:0', '-', '+', 'AGGREGATION', aggregator, '3600000'];
  let best = 0;
  for (let round = 0; round < rounds; round++) {
    const work = () => connection.load({ command, count: queries });
    best = Math.max(best, await rate(queries * count, work));
  }
  report(`${aggregator} per hour`, `${(best / 1e6).toFixed(0)} million samples/s`);
}
socket.destroy();
connection.close();
await server.stop();
