/**
 * Measures Raft mode with default settings, beside etcd, Redis with two replicas and a standalone
 * Starling. All servers and clients share this machine, in private network namespaces. Needs
 * `etcd`, `etcdctl`, `unshare`, `ip` and Redis 7.2 or later.
 *
 *   STARLING_REDIS_LATEST=redis-server node bench/raft.ts [--rows A,B] [--runs N] [--keys N]
 *
 * The rows are those in `rows` below, and `--keys` is the size of the `snapshot` row. A result is
 * the median of the runs, followed by their range. With `--other DIR`, the `standalone` row
 * compares with the Starling build in that checkout; otherwise with Redis.
 */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import {
  ask,
  connectTo,
  type Daemon,
  exitAfter,
  infoOf,
  starling,
} from '../test/system/raft/group.ts';
import { type Host, isApart, Network, runApart } from '../test/system/raft/network.ts';
import { untilPrecisely as until } from '../test/until.ts';
import { record, sized } from './figures/measurement.ts';
import { resp, type Speaker, value } from './harness/raft/clients.ts';
import { Load, outageMs, rateOf } from './harness/raft/loads.ts';
import {
  redisProgram,
  running,
  type Starter,
  startEtcd,
  startRaft,
  startRedis,
  startStandalone,
  stopAll,
} from './harness/raft/systems.ts';
import { peerVersion } from './harness/server.ts';

const { values: options } = parseArgs({
  options: {
    rows: { type: 'string' },
    runs: { type: 'string', default: '3' },
    keys: { type: 'string', default: sized('5000000', '5000') },
    other: { type: 'string' },
  },
});
const runs = Number(options.runs);
const turnMs = sized(600, 300);
const warmUpTurns = sized(4, 1);
const get = ['GET', 'key:__rand_int__'];
/** The number of different keys that `__rand_int__` gives. */
const randomKeys = 1_000_000;

const rows: Record<string, () => Promise<void>> = {
  kill: () => outage('kill', (leader) => leader.stop(), 'under 500 ms'),
  pause: () => outage('pause', (leader) => leader.signal('SIGSTOP'), 'sooner than etcd'),
  partition: () => outage('partition', ({ host }) => network.isolate(host, hosts), 'the same'),
  handover: () => outage('handover', (leader) => leader.stop('SIGTERM'), 'under 100 ms'),
  transfer: () => outage('transfer', (leader) => ask(leader, 'RAFT', 'TRANSFER'), 'under 100 ms'),
  snapshot,
  'write@1': () => writes(1),
  'write@16': () => writes(16),
  'read@16': reads,
  standalone,
  rolling,
};

const chosen = options.rows?.split(',') ?? Object.keys(rows);
if (!chosen.every((name) => name in rows) || !(runs >= 1)) {
  console.error(`--runs needs a number, and the rows are: ${Object.keys(rows).join(', ')}`);
  process.exit(2);
}
if (!isApart) {
  const onOutput = (text: string): boolean => process.stdout.write(text);
  const { status } = await runApart(process.argv.slice(1), { limitMs: 1_800_000, onOutput });
  process.exit(status ?? 1);
}
const network = new Network();
const hosts: Host[] = [await network.addHost(), await network.addHost(), await network.addHost()];
await exitAfter(running, async () => {
  console.log(`Node.js ${process.version}, ${peerVersion([redisProgram])}, ${runs} runs`);
  for (const name of chosen) {
    await rows[name]();
    await stopAll();
  }
});

function median(samples: readonly number[]): number {
  return [...samples].sort((a, b) => a - b)[samples.length >> 1];
}

function summary(samples: readonly number[], unit: string): string {
  const [middle, low, high] = [median(samples), Math.min(...samples), Math.max(...samples)].map(
    (sample) => Math.round(sample).toLocaleString('en-US'),
  );
  return `${middle}${unit} (${low}–${high})`;
}

function print(row: string, text: string, target = ''): void {
  console.log(`${row.padEnd(12)}${text}${target === '' ? '' : `   [target: ${target}]`}`);
}

/** The client is connected to a follower. etcd also hands over on SIGTERM. */
async function outage(row: string, fault: (leader: Daemon) => unknown, target: string) {
  const measure = async (start: Starter): Promise<number[]> => {
    const system = start(hosts);
    const samples: number[] = [];
    while (samples.length < runs) {
      const leader = await system.leader();
      const follower = system.servers.find((server) => server !== leader) as Daemon;
      samples.push(await outageMs(follower, system.writes(1), () => fault(leader)));
      // A restart also spares the next run the TCP backoff that follows a partition.
      await leader.stop();
      network.heal();
      leader.start();
    }
    await stopAll();
    return samples;
  };
  const own = await measure(startRaft);
  const peers = row === 'transfer' ? undefined : { etcd: await measure(startEtcd) };
  const peer = peers === undefined ? '' : `, etcd ${summary(peers.etcd, ' ms')}`;
  print(row, `no writes for ${summary(own, ' ms')}${peer}`, target);
  record({ name: row, unit: 'ms', better: 'lower', own, peers });
}

interface Contender {
  readonly name: string;
  readonly at: Daemon;
  readonly speaker: Speaker;
  /** The target for the ratio of the first contender's rate to this one's. */
  readonly target?: string;
}

/** The contenders take turns. Turns are short, so each run consists of two. */
async function compare(row: string, pipeline: number, all: readonly Contender[]) {
  const samples = all.map((): number[] => []);
  for (let turn = -warmUpTurns; turn < 2 * runs; turn++) {
    for (const [i, { at, speaker }] of all.entries()) {
      const rate = pipeline * (await rateOf(at, speaker, turnMs));
      if (turn >= 0) samples[i].push(rate);
    }
  }
  for (const [i, { name, target }] of all.entries()) {
    const ratio = median(samples[0]) / median(samples[i]);
    const relation =
      name === 'follower'
        ? `, ${(1 / ratio).toFixed(2)} of the leader's`
        : `, ${all[0].name} has ${ratio.toFixed(2)} times that`;
    print(row, `${name}: ${summary(samples[i], '/s')}${i === 0 ? '' : relation}`, target);
    if (name !== 'leader' && name !== 'follower') continue;
    const peers = Object.fromEntries(all.map((one, j) => [one.name, samples[j]]).slice(2));
    if (name === 'follower') peers.leader = samples[0];
    record({ name: `${row} ${name}`, unit: '/s', better: 'higher', own: samples[i], peers });
  }
}

async function raftContenders(speakerOf: (writes: Speaker) => Speaker, pipeline: number) {
  const raft = startRaft();
  const leader = await raft.leader();
  const follower = raft.servers.find((server) => server !== leader) as Daemon;
  const speaker = speakerOf(raft.writes(pipeline));
  return [
    { name: 'leader', at: leader, speaker },
    { name: 'follower', at: follower, speaker, target: '0.6' },
  ];
}

async function writes(pipeline: number): Promise<void> {
  const [redis, etcd] = [startRedis(), startEtcd()];
  await compare(`write@${pipeline}`, pipeline, [
    ...(await raftContenders((speaker) => speaker, pipeline)),
    { name: 'Redis', at: await redis.leader(), speaker: redis.writes(pipeline), target: '1' },
    { name: 'etcd', at: await etcd.leader(), speaker: etcd.writes(pipeline), target: '3' },
  ]);
}

async function reads(): Promise<void> {
  const speaker = resp(get, 16);
  const group = await raftContenders(() => speaker, 16);
  const alone = await startStandalone(starling);
  for (const server of [group[0].at, alone]) await fill(server, randomKeys, value);
  for (const server of running) {
    const isIdle = async () => (await infoOf(server)).raft_snapshot_in_progress !== '1';
    await until('the snapshot of the new keys', isIdle);
  }
  await compare('read@16', 16, [
    ...group,
    { name: 'standalone', at: alone, speaker, target: '0.7' },
  ]);
}

async function standalone(): Promise<void> {
  const { other } = options;
  const path = join(resolve(other ?? ''), 'dist/package/bin/starling-server.js');
  const own = await startStandalone(starling);
  const peer = await startStandalone(other ? [process.execPath, path] : [redisProgram]);
  const speaker = resp(['SET', 'key:__rand_int__', value], 16);
  await compare('standalone', 16, [
    { name: 'this build', at: own, speaker },
    { name: other ?? 'Redis', at: peer, speaker, target: 'unchanged' },
  ]);
}

async function fill(server: Daemon, keys: number, text: string): Promise<void> {
  const connection = await connectTo(server);
  const keysPerCommand = 5000;
  for (let from = 0; from < keys; from += keysPerCommand) {
    const words = ['MSET'];
    for (let i = from; i < Math.min(keys, from + keysPerCommand); i++) {
      words.push(`key:${String(i).padStart(12, '0')}`, text);
    }
    connection.send(words);
    assert.deepEqual(await connection.next(), { is: 'simple', text: 'OK' });
  }
  connection.close();
}

/** Writes until the log has grown enough for every member to take a snapshot of all the keys. */
async function snapshot(): Promise<void> {
  const raft = startRaft();
  await fill(await raft.leader(), Number(options.keys), 'value');
  const leader = await raft.leader();
  const before = await infoOf(leader);
  const load = new Load(leader, raft.writes(16));
  for (const server of raft.servers) {
    const isTaken = async (): Promise<boolean> =>
      Number((await infoOf(server)).raft_snapshot_index) > Number(before.raft_last_index);
    while (load.errors === 0 && !(await isTaken())) await sleep(200);
  }
  await load.stop();
  const after = await infoOf(await raft.leader());
  const elections = Number(after.raft_term) - Number(before.raft_term);
  const size = `${options.keys} keys, ${Math.round(Number(after.raft_snapshot_bytes) / 1e6)} MB`;
  const effects = `${load.errors} errors, longest wait ${Math.round(load.longestMs)} ms`;
  print('snapshot', `${elections} elections (${size}, ${effects})`, 'none');
  record({ name: 'snapshot', unit: '', better: 'lower', own: [elections] });
}

/** Restarts each member with SIGTERM, while 16 clients write through each of the two others. */
async function rolling(): Promise<void> {
  const raft = startRaft();
  const all: Load[] = [];
  for (let i = 0; i < runs * raft.servers.length; i++) {
    const server = raft.servers[i % raft.servers.length];
    await raft.leader();
    const others = raft.servers.filter((other) => other !== server);
    const loads = others.map((other) => new Load(other, raft.writes(1), 16));
    await until('the load', () => loads.every(({ batches, errors }) => batches > 500 || errors));
    await server.stop('SIGTERM');
    server.start();
    await raft.leader();
    for (const load of loads) await load.stop();
    all.push(...loads);
  }
  const sum = (field: 'errors' | 'batches'): number => all.reduce((n, one) => n + one[field], 0);
  const longestMs = Math.round(Math.max(...all.map((load) => load.longestMs)));
  const details = `${all.length / 2} restarts, longest wait ${longestMs} ms`;
  print('rolling', `${sum('errors')} errors in ${sum('batches')} writes (${details})`, 'none');
  record({ name: 'rolling', unit: '', better: 'lower', own: [sum('errors')] });
}
