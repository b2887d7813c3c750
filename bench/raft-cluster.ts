/**
 * Measures a cluster of Raft groups. All servers and clients share this machine, in a private
 * network namespace. Needs `unshare`, `ip`, and `redis-benchmark` beside STARLING_REDIS_LATEST.
 *
 *   node bench/raft-cluster.ts [--rows reshard,cpu,move] [--members N] [--rate BYTES]
 *                                   [--megabytes N]
 *
 * In `reshard`, `--members` is the size of each group and `--rate` is `cluster-move-rate`.
 * `--megabytes` is the data of `move`.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { Cluster } from 'ioredis';
import {
  ask,
  Daemon,
  type Endpoint,
  exitAfter,
  infoOf,
  settled,
  starling,
  startGroup,
} from '../test/system/raft/group.ts';
import { isApart, loopback, Network, runApart } from '../test/system/raft/network.ts';
import { balanced, shardsOf, startShard } from '../test/system/raft/shards.ts';
import { untilPrecisely as until } from '../test/until.ts';
import { redisProgram, running, stopAll } from './harness/raft/systems.ts';

const { values: options } = parseArgs({
  options: {
    rows: { type: 'string', default: 'reshard,cpu,move' },
    members: { type: 'string', default: '3' },
    rate: { type: 'string', default: '128mb' },
    megabytes: { type: 'string', default: '1000' },
  },
});
const rows: Record<string, () => Promise<void>> = { reshard, cpu, move };
const reshardKeys = 100_000;
const writersCount = 8;
const cpuRounds = 9;
let lastPort = 7000;

if (!isApart) {
  const onOutput = (text: string): boolean => process.stdout.write(text);
  const { status } = await runApart(process.argv.slice(1), { limitMs: 1_800_000, onOutput });
  process.exit(status ?? 1);
}
new Network();
await exitAfter(running, async () => {
  for (const name of options.rows.split(',')) {
    await rows[name]();
    await stopAll();
  }
});

function endpoints(count: number): Endpoint[] {
  return Array.from({ length: count }, () => ({ host: loopback, port: ++lastPort }));
}

async function addShard(size: number, seed?: Endpoint): Promise<Daemon> {
  const members = startShard(endpoints(size), seed);
  running.push(...members);
  const leader = await settled(members);
  if (seed === undefined) await ask(leader, 'SHARD', 'CREATE');
  return leader;
}

async function set({ port }: Endpoint, count: number, ...args: readonly string[]): Promise<void> {
  const program = join(dirname(redisProgram), 'redis-benchmark');
  await promisify(execFile)(program, [
    '-p',
    `${port}`,
    '-t',
    'set',
    '-n',
    `${count}`,
    '-q',
    ...args,
  ]);
}

/** Three shards become four and then three, while ioredis writes. */
async function reshard(): Promise<void> {
  const size = Number(options.members);
  const first = await addShard(size);
  await balanced([first], 1);
  await set(first, reshardKeys, '-r', '1000000000', '-d', '200', '-P', '16');
  for (let i = 0; i < 2; i++) await addShard(size, first);
  await balanced(running, 3);
  assert.equal(await ask(first, 'CONFIG', 'SET', 'cluster-move-rate', options.rate), 'OK');
  // Starting processes stalls a small machine, so the fourth shard is up before anything moves.
  await ask(first, 'SHARD', 'PAUSE');
  const fourth = await addShard(size, first);
  await until('the fourth shard', async () => (await shardsOf(first)).length === 4);
  const client = new Cluster([{ host: loopback.address, port: first.port }]);
  let waits: number[] = [];
  let errors = 0;
  let isOver = false;
  const writers = Array.from({ length: writersCount }, async (_, writer) => {
    for (let i = 0; !isOver; i++) {
      const startMs = performance.now();
      await client.set(`writer:${writer}:${i % 5000}`, i).catch(() => errors++);
      waits.push(performance.now() - startMs);
    }
  });
  const during = async (what: string, work: () => Promise<unknown>): Promise<void> => {
    const startMs = performance.now();
    waits = [];
    await work();
    const sorted = waits.toSorted((a, b) => b - a).map(Math.round);
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    const tail = `longest wait ${sorted[0]} ms, p99.9 ${sorted[sorted.length >> 10]} ms`;
    console.log(
      `reshard  ${what}: ${seconds} s, ${waits.length} writes, ${tail}, ${errors} errors`,
    );
  };
  await sleep(3000);
  await during('no move', () => sleep(4000));
  await during('3 to 4', () => ask(first, 'SHARD', 'RESUME').then(() => slowly(first, 4)));
  const remove = ['SHARD', 'REMOVE', fourth.address];
  await during('4 to 3', () => ask(first, ...remove).then(() => slowly(first, 3)));
  const output = running.map((server) => server.output).join('');
  const pauses = [...output.matchAll(/paused for (\d+) ms/g)].map(([, ms]) => Number(ms));
  console.log(`reshard  ${pauses.length} handovers, frozen for at most ${Math.max(...pauses)} ms`);
  isOver = true;
  await Promise.all(writers);
  client.disconnect();
}

/** Like `balanced`, with so few requests that they do not disturb the measurement. */
async function slowly(server: Endpoint, count: number): Promise<void> {
  for (;;) {
    const shards = await shardsOf(server);
    if (shards.length === count && shards.every(({ state }) => state === 'ok')) return;
    await sleep(100);
  }
}

/** The CPU time of all three members for each SET, in a shard and in a plain group. */
async function cpu(): Promise<void> {
  const groups = [startGroup(endpoints(3)), startShard(endpoints(3), undefined)];
  running.push(...groups.flat());
  const leaders = await Promise.all(groups.map(settled));
  await ask(leaders[1], 'SHARD', 'CREATE');
  const secondsOf = async (members: readonly Daemon[]): Promise<number> => {
    const infos = await Promise.all(members.map((member) => infoOf(member, 'cpu')));
    return infos.reduce(
      (sum, one) => sum + Number(one.used_cpu_sys) + Number(one.used_cpu_user),
      0,
    );
  };
  for (const [pipeline, count] of [
    [16, 100_000],
    [1, 10_000],
  ]) {
    const ratios: number[] = [];
    for (let round = -2; round < cpuRounds; round++) {
      const seconds: number[] = [];
      for (const [i, members] of groups.entries()) {
        const before = await secondsOf(members);
        await set(leaders[i], count, '-r', '1000000', '-P', `${pipeline}`);
        seconds.push((await secondsOf(members)) - before);
      }
      if (round >= 0) ratios.push(seconds[1] / seconds[0]);
    }
    const sorted = ratios.toSorted((a, b) => a - b).map((ratio) => ratio.toFixed(2));
    const range = `${sorted[cpuRounds >> 1]}× (${sorted[0]}–${sorted.at(-1)})`;
    console.log(`cpu      pipeline of ${pipeline}: ${range} the CPU time of a plain group`);
  }
}

/** All data moves between two groups of one, and between two primaries with an AOF. */
async function move(): Promise<void> {
  const fill = (server: Endpoint): Promise<void> =>
    set(server, 1000 * Number(options.megabytes), '-r', '1000000000', '-d', '1000', '-P', '16');
  const timed = async (work: () => Promise<unknown>): Promise<number> => {
    const startMs = performance.now();
    await work();
    return (performance.now() - startMs) / 1000;
  };
  const source = await addShard(1);
  await balanced([source], 1);
  await fill(source);
  assert.equal(await ask(source, 'SHARD', 'PAUSE'), 'OK');
  const target = await addShard(1, source);
  const remove = ['SHARD', 'REMOVE', source.address];
  await until('the second shard', async () => (await ask(source, ...remove)) === 'OK');
  const keys = await ask(source, 'DBSIZE');
  // Both measurements end when the target owns the slots, before the source has deleted its keys.
  const own = await timed(async () => {
    assert.equal(await ask(source, 'SHARD', 'RESUME'), 'OK');
    await until(async () => (await infoOf(target)).shard_slots_owned === '16384');
  });
  const removal = await timed(() => slowly(target, 1));
  assert.equal(await ask(target, 'DBSIZE'), keys);
  console.log(`move     ${options.megabytes} MB between shards: ${own.toFixed(1)} s`);
  console.log(`move     the source is empty and removed ${removal.toFixed(1)} s later`);
  await stopAll();

  const [from, to] = endpoints(2).map((at) => {
    const args = ['--port', `${at.port}`, '--cluster-enabled', 'yes', '--appendonly', 'yes'];
    return new Daemon(at, [...starling, ...args, '--save', '']);
  });
  running.push(from, to);
  await until(async () => (await ask(from, 'CLUSTER', 'ADDSLOTSRANGE', '0', '16383')) === 'OK');
  await until(async () => (await ask(to, 'CLUSTER', 'MEET', '127.0.0.1', `${from.port}`)) === 'OK');
  const has = async (server: Daemon, text: RegExp, ...words: string[]): Promise<boolean> =>
    text.test(String(await ask(server, ...words)));
  for (const one of running) await until(() => has(one, /state:ok.*nodes:2/s, 'CLUSTER', 'INFO'));
  await fill(from);
  await until(() => has(from, /aof_rewrite_in_progress:0/, 'INFO', 'persistence'));
  const id = String(await ask(to, 'CLUSTER', 'MYID'));
  const ordinary = await timed(async () => {
    await ask(from, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '0', '16383', 'NODE', id);
    await until(() => has(from, /success/, 'CLUSTER', 'GETSLOTMIGRATIONS'));
  });
  const ratio = (own / ordinary).toFixed(2);
  console.log(`move     atomic migration: ${ordinary.toFixed(1)} s; shards take ${ratio}× that`);
}
