/**
 * Compares resident memory with Redis and Valkey: that of an empty server, with the CPU time of its
 * start, and the memory per key for common kinds of keys, called shapes here.
 *
 *   node bench/memory.ts [TEXT]       only the shapes whose names contain the text
 *
 * (1) The whole process counts, including the JavaScript heap. The first tenth of the keys is a
 *     warm-up, and the result is the growth after it. Starling first returns its free memory,
 *     which it would otherwise do later and so hide some of the growth.
 * (2) Hash tables grow in steps, so memory per key depends on the number of keys. Each shape is
 *     therefore sampled at several sizes, and these are the rounds of the measurement.
 * (3) Before a sample, every key is looked up once, which completes rehashing.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import { blocks, type Command, RequestRow, randomSequence } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { cpuMeasurement, type Rounds, startAll, stopAll } from './harness/cpu-time.ts';
import { usualPeers } from './harness/peers.ts';
import { cpuSeconds, residentBytes } from './harness/process-stats.ts';
import { exitOnSignals, type Server } from './harness/server.ts';

interface Shape {
  readonly name: string;
  /** Enough for about 150 MB, so that the variation of V8's heap matters little. */
  readonly keys: number;
  readonly command: Command;
}

const key = 'key:__each_int__';
const each = (count: number, words: (i: number) => Command): string[] =>
  Array.from({ length: count }, (_, i) => words(i)).flat();
const hash = (field: (i: number) => string): Command => [
  ...['HSET', key],
  ...each(8, (i) => [field(i), '__rand_int__']),
];

const shapes: readonly Shape[] = [
  { name: 'Counter', keys: 2_000_000, command: ['INCRBY', key, '1000'] },
  { name: 'String of 64 bytes', keys: 1_300_000, command: ['SET', key, 'v'.repeat(64)] },
  {
    name: 'String of 200 bytes with a TTL',
    keys: 500_000,
    command: ['SET', key, 'v'.repeat(200), 'EX', '86400'],
  },
  {
    name: 'Hash of 8 fields, same names in all keys',
    keys: 500_000,
    command: hash((i) => `field:number:${i}`),
  },
  {
    name: 'Hash of 8 fields, unique names',
    keys: 500_000,
    command: hash((i) => `__each_int__:${i}`),
  },
  {
    name: 'List of 50 strings',
    keys: 120_000,
    command: ['RPUSH', key, ...each(50, () => ['list:element__rand_int__'])],
  },
  {
    name: 'Set of 500 strings',
    keys: 6000,
    command: ['SADD', key, ...each(500, (i) => [`${i}:__rand_int__`])],
  },
  {
    name: 'Sorted set of 500 members',
    keys: 4000,
    command: ['ZADD', key, ...each(500, (i) => ['__rand_int__', `member:${i}`])],
  },
];

const warmUpShare = 0.1;
const sampledShares = [0.6, 0.8, 1];
const settleMs = sized(300, 0);
const starts = sized(5, 1);
const blockWords = 5000;

/** Yields the requests that create the keys numbered `from` to `to`, exclusive. */
function* requests(command: Command, from: number, to: number): Generator<Buffer> {
  const perBlock = Math.ceil(blockWords / command.length);
  const row = new RequestRow(command, perBlock, randomSequence(from));
  for (let at = from; at < to; at += perBlock) {
    const count = Math.min(perBlock, to - at);
    row.number(count, at);
    yield Buffer.from(row.bytes.subarray(0, (row.bytes.length / perBlock) * count));
  }
}

async function purgedBytes({ pid, port }: Server): Promise<number> {
  const connection = await Connection.open(port);
  await connection.run(['MEMORY', 'PURGE']);
  connection.close();
  return residentBytes(pid);
}

async function bytesPerKey({ command, keys: allKeys }: Shape): Promise<Rounds> {
  const servers = await startAll(usualPeers, { server: { usesBothCores: true } });
  let loaded = 0;
  const growTo = async (share: number): Promise<number[]> => {
    const count = Math.ceil(sized(allKeys, allKeys / 100) * share);
    const grow = async ({ port }: Server): Promise<void> => {
      const connection = await Connection.open(port);
      await connection.send(requests(command, loaded, count));
      await connection.send(blocks({ command: ['EXISTS', key], count }));
      connection.close();
    };
    await Promise.all(servers.map(grow));
    loaded = count;
    await sleep(settleMs);
    return servers.map(({ pid }) => residentBytes(pid));
  };
  const [warmBytes, warmKeys] = [await growTo(warmUpShare), loaded];
  warmBytes[0] = await purgedBytes(servers[0]);
  const rounds = servers.map((): number[] => []);
  for (const share of sampledShares) {
    for (const [i, bytes] of (await growTo(share)).entries()) {
      rounds[i].push((bytes - warmBytes[i]) / (loaded - warmKeys));
    }
  }
  await stopAll(servers);
  return rounds;
}

async function reportEmpty(): Promise<void> {
  const megabytes: number[][] = [];
  const cpuMs: number[][] = [];
  while (cpuMs.length < starts) {
    const servers = await startAll(usualPeers, { server: { usesBothCores: true } });
    cpuMs.push(servers.map(({ pid }) => cpuSeconds(pid) * 1000));
    await sleep(settleMs);
    megabytes.push(servers.map(({ pid }) => residentBytes(pid) / 1e6));
    await stopAll(servers);
  }
  const byServer = (rounds: Rounds): Rounds => rounds[0].map((_, i) => rounds.map((one) => one[i]));
  report({ ...cpuMeasurement('Empty server', byServer(megabytes), usualPeers), unit: 'MB' });
  report({ ...cpuMeasurement('CPU time of a start', byServer(cpuMs), usualPeers), unit: 'ms' });
}

exitOnSignals();
const wanted = process.argv[2];
if (wanted === undefined) await reportEmpty();
for (const shape of shapes.filter(({ name }) => name.includes(wanted ?? ''))) {
  report({ ...cpuMeasurement(shape.name, await bytesPerKey(shape), usualPeers), unit: 'bytes' });
}
process.exit(0);
