/**
 * Real servers with failing DNS, slow disks and long links, beside etcd and Redis. The arguments
 * select rows. It needs Linux, `cc`, and etcd on the path. `STARLING_MEASURED` names
 * another build of the server to measure, and `--small` shrinks the data and the waits.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { ask, type Daemon, exitAfter, settled } from '../test/system/raft/group.ts';
import { isApart, runApart } from '../test/system/raft/network.ts';
import { until } from '../test/until.ts';
import { createHosts, type Hosts, nameOf, slowSyncMs } from './harness/hosts/hosts.ts';
import { etcd, membersOption, raft, type Store, startServer } from './harness/hosts/stores.ts';
import { cpuSeconds } from './harness/process-stats.ts';
import { redisProgram, running, stopAll } from './harness/raft/systems.ts';

type Trial = (hosts: Hosts) => Promise<string>;

const words = process.argv.slice(2);
const scale = words.includes('--small') ? 0.25 : 1;
const valueBytes = 250_000;
const pollMs = 50;
const waitMsMax = 60_000;

const rows: Readonly<Record<string, Readonly<Record<string, Trial>>>> = {
  'dead-name': besideEtcd(deadName),
  'slow-disk': besideEtcd((hosts, store) => failover(hosts, store, true)),
  failover: besideEtcd((hosts, store) => failover(hosts, store, false)),
  'idle-failover': { starling: idleFailovers },
  'large-value': { starling: largeValue },
  'slot-migration': {
    starling: slotMigration,
    redis: (hosts) => slotMigration(hosts, [redisProgram]),
  },
  snapshot: besideEtcd(snapshot),
  'shard-move': { starling: shardMove, redis: plainTransfer },
  idle: besideEtcd(idle),
};

async function main(): Promise<void> {
  const hosts = await createHosts();
  const named = words.filter((word) => word !== '--small');
  for (const row of named.length > 0 ? named : Object.keys(rows)) {
    assert(row in rows, `the rows are ${Object.keys(rows).join(', ')}`);
    for (const [system, trial] of Object.entries(rows[row])) {
      hosts.shape(0, 10_000);
      console.log(`${row.padEnd(16)}${system.padEnd(10)}${await trial(hosts)}`);
      await stopAll();
    }
  }
}

function besideEtcd(trial: (hosts: Hosts, store: Store) => Promise<string>): Record<string, Trial> {
  return { starling: (hosts) => trial(hosts, raft), etcd: (hosts) => trial(hosts, etcd) };
}

async function deadName(hosts: Hosts, store: Store): Promise<string> {
  const [leader, dead] = await leaderFirst(store, store.start(hosts.all));
  hosts.deadNames.add(nameOf(dead.host));
  await dead.stop();
  await sleep(15_000 * scale);
  hosts.shape(0, 0);
  await sleep(3000);
  hosts.shape(0, 10_000);
  const time = await timeUntil(() => store.put(leader, 'key', 1));
  hosts.deadNames.clear();
  return `first write ${time} after a network failure of 3 s`;
}

async function failover(hosts: Hosts, store: Store, isSlow: boolean): Promise<string> {
  const [leader, other] = await leaderFirst(
    store,
    store.start(isSlow ? hosts.withDisks : hosts.all),
  );
  if (isSlow) hosts.slowDisks(true);
  await fill(store, leader, 1);
  const term = await store.term(other);
  await leader.stop();
  const time = await timeUntil(() => store.put(other, 'key', 1));
  if (isSlow) hosts.slowDisks(false);
  const terms = (await store.term(other)) - term;
  return `first write after ${time} and ${terms} terms (fsync +${isSlow ? slowSyncMs : 0} ms)`;
}

/** Repeats the failover of an idle group, because election timeouts are random. */
async function idleFailovers(hosts: Hosts): Promise<string> {
  const members = raft.start(hosts.all);
  const medians: string[] = [];
  for (const signal of ['SIGSTOP', 'SIGKILL'] as const) {
    const timesMs: number[] = [];
    while (timesMs.length < 9 * scale) {
      const [leader, other] = await leaderFirst(raft, members);
      await sleep(1000 + 20 * timesMs.length);
      const startMs = performance.now();
      if (signal === 'SIGKILL') await leader.stop();
      else leader.signal(signal);
      assert(await raft.put(other, 'key', 1), 'a write has failed');
      timesMs.push(performance.now() - startMs);
      if (signal === 'SIGKILL') leader.start();
      else leader.signal('SIGCONT');
    }
    const medianMs = timesMs.sort((a, b) => a - b)[timesMs.length >> 1];
    medians.push(`${medianMs.toFixed(0)} ms after ${signal}`);
  }
  return `median first write ${medians.join(', ')}`;
}

async function largeValue(hosts: Hosts): Promise<string> {
  const members = await leaderFirst(raft, raft.start(hosts.all));
  const [leader, ...followers] = members;
  const term = await raft.term(leader);
  const bytes = 15e6 * scale;
  const writes: Promise<boolean>[] = [];
  hosts.shape(2, 10);
  const timer = setInterval(() => writes.push(...members.map((one) => raft.put(one, 'k', 1))), 500);
  const startMs = performance.now();
  const isStored = await raft.put(leader, 'large', bytes);
  const values = await Promise.all(followers.map((one) => ask(one, 'GET', 'large')));
  const time = since(startMs);
  clearInterval(timer);
  const reads = values.map((value) => String(value).length === bytes);
  const errors = [isStored, ...reads, ...(await Promise.all(writes))].filter((isOk) => !isOk);
  const terms = (await raft.term(leader)) - term;
  return `SET and GET of ${bytes / 1e6} MB in ${time}, ${terms} elections, ${errors.length} errors`;
}

async function slotMigration(hosts: Hosts, program?: string[]): Promise<string> {
  const nodes = hosts.all
    .slice(0, 2)
    .map((host) => startServer(host, ['--cluster-enabled', 'yes', '--appendonly', 'no'], program));
  const [source, target] = nodes;
  const says = async (node: Daemon, text: string, ...request: string[]): Promise<boolean> =>
    String(await ask(node, ...request)).includes(text);
  for (const node of nodes) await until('a node', () => says(node, 'PONG', 'PING'));
  await ask(source, 'CLUSTER', 'ADDSLOTSRANGE', '0', '16382');
  await ask(target, 'CLUSTER', 'ADDSLOTS', '16383');
  await ask(source, 'CLUSTER', 'MEET', target.host.address, `${target.port}`);
  for (const node of nodes)
    await until('the cluster', () => says(node, 'state:ok', 'CLUSTER', 'INFO'));
  await ask(source, 'SET', 'key', 'value');
  const slot = String(await ask(source, 'CLUSTER', 'KEYSLOT', 'key'));
  hosts.shape(150, 1000);
  void ask(target, 'CLUSTER', 'MIGRATION', 'IMPORT', slot, slot);
  return `one key in ${await timeUntil(() => says(target, 'value', 'GET', 'key'))}`;
}

async function snapshot(hosts: Hosts, store: Store): Promise<string> {
  const [leader, lagging, other] = await leaderFirst(store, store.start(hosts.all, true));
  const [begun, ended] = store.snapshotLines;
  await lagging.stop();
  await fill(store, leader, 44 * scale);
  // Starling's latest snapshot has all keys only once the log has grown by as much again.
  if (store === raft) await fill(store, leader, 44 * scale);
  // etcd keeps 5,000 entries for members that lag.
  for (let i = 0; store === etcd && i < 104; i++) {
    await Promise.all(Array.from({ length: 50 }, () => store.put(leader, 'small', 1)));
  }
  await sleep(1000);
  hosts.shape(150, 1000);
  for (const member of [leader, lagging, other]) member.output = '';
  lagging.start();
  // The leader may have changed.
  const sent = await until('the transfer', async () => {
    return (leader.output + other.output).split(begun).at(1) ?? false;
  });
  const size = /(\d+) bytes|"bytes":(\d+)/.exec(sent);
  const time = await timeUntil(async () => lagging.output.includes(ended));
  return `${(Number(size?.[1] ?? size?.[2]) / 1e6).toFixed(0)} MB in ${time}`;
}

async function shardMove(hosts: Hosts): Promise<string> {
  const [one, other] = hosts.all;
  const args = ['--cluster-enabled', 'yes'];
  const source = await settled([startServer(one, [...args, ...membersOption([one])])]);
  await ask(source, 'SHARD', 'CREATE');
  await until('the first shard', () => raft.put(source, 'key', 1));
  await fill(raft, source, 60 * scale);
  hosts.shape(150, 1000);
  args.push('--cluster-join', source.address, ...membersOption([other]));
  const target = await settled([startServer(other, args)]);
  await timeUntil(async () => String(await ask(source, 'CLUSTER', 'INFO')).includes('nodes:2'));
  const time = await timeUntil(async () => source.output.includes('Moved slots 8192'));
  return `${(Number(await ask(target, 'DBSIZE')) * valueBytes) / 1e6} MB in ${time}`;
}

/** What the link allows: as many bytes as the shard move has, on a new TCP connection. */
async function plainTransfer(hosts: Hosts): Promise<string> {
  const [source, target] = hosts.all
    .slice(0, 2)
    .map((host) => startServer(host, [], [redisProgram]));
  const bytes = 30e6 * scale;
  await until('the target', () => raft.put(target, 'other', 1));
  await until('the source', () => raft.put(source, 'key', bytes));
  await ask(source, 'CONFIG', 'SET', 'rdbcompression', 'no');
  hosts.shape(150, 1000);
  const startMs = performance.now();
  const request = ['MIGRATE', target.host.address, `${target.port}`, 'key', '0', `${waitMsMax}`];
  assert.equal(await ask(source, ...request), 'OK');
  return `MIGRATE of one value of ${bytes / 1e6} MB in ${since(startMs)}`;
}

/** etcd stays empty. */
async function idle(hosts: Hosts, store: Store): Promise<string> {
  const members = await leaderFirst(store, store.start(hosts.all));
  const pairs = Array.from({ length: 5000 }, (_, i) => [`key:${i}`, 'value']);
  if (store === raft) await ask(members[0], 'MSET', ...pairs.flat());
  await sleep((store === raft ? 180_000 : 4000) * scale);
  const used = (): number => members.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0);
  const [before, seconds] = [used(), (store === raft ? 60 : 16) * scale];
  await sleep(1000 * seconds);
  return `${((100 * (used() - before)) / seconds).toFixed(1)} % of a core for three members`;
}

async function leaderFirst(store: Store, members: readonly Daemon[]): Promise<Daemon[]> {
  const leader = await store.leader(members);
  return [leader, ...members.filter((member) => member !== leader)];
}

async function fill(store: Store, member: Daemon, megabytes: number): Promise<void> {
  for (let i = 0; i * valueBytes < megabytes * 1e6; i++) {
    assert(await store.put(member, `key:${i}`, valueBytes), 'a write has failed');
  }
}

/** The attempts overlap, because one of them may wait for a long timeout. */
async function timeUntil(attempt: () => Promise<boolean>): Promise<string> {
  const startMs = performance.now();
  let time: string | undefined;
  while (time === undefined && performance.now() - startMs < waitMsMax) {
    void attempt().then((isDone) => {
      if (isDone) time ??= since(startMs);
    });
    await sleep(pollMs);
  }
  return time ?? `more than ${since(startMs)}`;
}

function since(startMs: number): string {
  return `${((performance.now() - startMs) / 1000).toFixed(2)} s`;
}

if (isApart) await exitAfter(running, main);
const onOutput = (text: string): void => void process.stdout.write(text);
const { status } = await runApart(process.argv.slice(1), { limitMs: 900_000, onOutput });
process.exitCode = status ?? 1;
