/**
 * Benchmarks time series: the speed of TS.ADD relative to INCR on the same server, bytes per
 * sample, and the speed of aggregation.
 *
 *   node bench/time-series.ts
 *
 * Times are the server's CPU time. Most workloads send their requests without waiting for replies,
 * so that network overhead masks the cost of the commands as little as possible. The pipelined
 * workloads send 16 requests at a time. The first round is a warm-up. The sample values are
 * integers that change by at most 1 from one second to the next.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { Prng } from '../src/common/base/prng.ts';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import { type Command, encode } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { cpuSeconds } from './harness/process-stats.ts';
import { Server } from './harness/server.ts';

const rounds = sized(7, 2);
const count = sized(200_000, 2000);
const manyKeys = 1000;
const pipeline = 16;
const pipelinedCount = sized(48_000, 320);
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
  ['TS.ADD on 1 key, unlimited pipeline', samples('single', 1)],
  [`INCR, ${manyKeys} keys`, encoded((i) => ['INCR', `counter:${i % manyKeys}`])],
  ['TS.ADD on 1,000 keys, unlimited pipeline', samples('series', manyKeys)],
  [`INCR, pipeline ${pipeline}`, encoded((i) => ['INCR', `counter:${i % manyKeys}`], true), true],
  ['TS.ADD on 1,000 keys, pipeline of 16', samples('batches', manyKeys, true), true],
];

const server = await Server.start('starling', { args: ['--io-threads', '1'] });
const connection = await Connection.open(server.port);

const socket = connect({ port: server.port, host: '127.0.0.1', noDelay: true }).setEncoding(
  'latin1',
);

/** Sends a pipeline of requests and waits for their integer replies. */
async function exchange(block: Buffer): Promise<void> {
  socket.write(block);
  for (let replies = 0; replies < pipeline;) {
    const [text] = (await once(socket, 'data')) as [string];
    if (text.includes('-')) throw new Error(`the server answers ${text}`);
    replies += text.split('\n').length - 1;
  }
}

async function usEach(items: number, work: () => Promise<void>): Promise<number> {
  const before = cpuSeconds(server.pid);
  await work();
  return ((cpuSeconds(server.pid) - before) * 1e6) / items;
}

const times = writes.map((): number[] => []);
for (let round = 0; round <= rounds; round++) {
  await connection.run(['FLUSHALL', 'SYNC']);
  for (const [i, [, requests, isPipelined]] of writes.entries()) {
    const us = await usEach(isPipelined ? pipelinedCount : count, async () => {
      if (!isPipelined) await connection.send(requests);
      else for (const block of requests) await exchange(block);
    });
    if (round > 0) times[i].push(us);
  }
}
for (let i = 1; i < writes.length; i += 2) {
  const peers = { INCR: times[i - 1] };
  report({ name: writes[i][0], unit: 'µs', better: 'lower', own: times[i], peers });
}

const usage = await connection.ask(['MEMORY', 'USAGE', 'single:0', 'SAMPLES', '0']);
console.log(`Memory: ${(Number(usage.slice(1)) / count).toFixed(2)} bytes per sample`);

for (const aggregator of ['avg', 'max', 'std.p', 'twa']) {
  const command = ['TS.RANGE', 'single:0', '-', '+', 'AGGREGATION', aggregator, '3600000'];
  const work = () => connection.load({ command, count: queries });
  await work();
  const us = await usEach(queries * count, work);
  console.log(`${aggregator} per hour: ${(1 / us).toFixed(0)} million samples/s`);
}
socket.destroy();
connection.close();
await server.stop();
