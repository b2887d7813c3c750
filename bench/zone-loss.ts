/**
 * Measures how long a cluster of server processes takes to recover from the loss of one of its
 * three zones, with default timeouts. A cluster has 48 nodes.
 *
 *   node bench/zone-loss.ts [--systems starling,redis,valkey,raft]
 *       [--signals SIGSTOP,SIGKILL] [--runs N] [--nodes N] [--logs DIRECTORY]
 *       [--node-timeout MS] [--all-leaders]
 *
 * `raft` is a cluster of Raft groups with three members each. The others are ordinary clusters with
 * one replica per primary. A system can also be the path of another build's starling-server.js.
 * `--runs` counts the runs of each system with each signal. `--logs` keeps the servers' logs. The
 * lost zone has a third of the primaries, or with `--all-leaders` the leader of every Raft group.
 *
 * (1) The slots are _served_ when each shard has a surviving node that accepts a write.
 * (2) The new primaries are _known_ when no survivor's CLUSTER SLOTS has a lost node as a primary.
 * (3) Each run starts a new ordinary cluster, whose voters would remember the previous run. Raft
 *     groups take a minute to form a cluster, so their lost zone is brought back instead.
 */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { ask, starling } from '../test/system/raft/group.ts';
import { until } from '../test/until.ts';
import { usualPeers } from './harness/peers.ts';
import { table } from './harness/report.ts';
import { exitOnSignals } from './harness/server.ts';
import {
  makeLeader,
  revive,
  type Shards,
  startOrdinaryCluster,
  startRaftCluster,
  type ZonedNode,
  zoneCount,
} from './harness/zoned-cluster.ts';

const { values: options } = parseArgs({
  options: {
    systems: { type: 'string', default: 'starling,redis,valkey,raft' },
    signals: { type: 'string', default: 'SIGSTOP,SIGKILL' },
    runs: { type: 'string', default: '1' },
    nodes: { type: 'string', default: '48' },
    logs: { type: 'string' },
    'node-timeout': { type: 'string' },
    'all-leaders': { type: 'boolean', default: false },
  },
});
const lostZone = 0;
const pollMs = 50;
const settleMs = 2000;
const recoveryMsMax = 200_000;

type SlotRange = [first: number, last: number, primary: [ip: string, port: number]];

exitOnSignals();
/** The Raft cluster of the previous run; see (3). */
let kept: Shards | undefined;
const results = new Map<string, string[]>();
const signals = options.signals.split(',') as NodeJS.Signals[];
const systems = options.systems.split(',');
for (let run = 1; run <= Number(options.runs); run++) {
  for (const signal of signals) {
    for (const system of systems) {
      const name = `${system} ${signal}`;
      results.set(name, [...(results.get(name) ?? []), await measure(system, signal, run)]);
    }
  }
}
await stopKept();
const rows = systems.map((system) => [
  system,
  ...signals.map((signal) => results.get(`${system} ${signal}`)?.join(', ') ?? ''),
]);
console.log(`\nSeconds until every slot was served again:\n${table(['Server', ...signals], rows)}`);

/** Returns the seconds until the slots were served. */
async function measure(system: string, signal: NodeJS.Signals, run: number): Promise<string> {
  const startMs = performance.now();
  const shards = await start(system);
  const nodes = shards.flat();
  const keys = await writeKeys(shards);
  // The random part keeps the failure out of step with the nodes' heartbeats.
  await sleep(settleMs * (1 + Math.random() / 2));
  const lost = nodes.filter(({ zone }) => zone === lostZone);
  const survivors = nodes.filter(({ zone }) => zone !== lostZone);
  const isLost = ([, , [, port]]: SlotRange): boolean => lost.some((node) => node.port === port);
  const lostPrimaries = new Set((await slotsOf(lost[0])).filter(isLost).map((one) => one[2][1]));
  const lostMs = performance.now();
  for (const { process } of lost) process.signal(signal);
  const served = await secondsUntilAll(lostMs, [...shards.keys()], (i) =>
    acceptsWrite(
      shards[i].filter((node) => survivors.includes(node)),
      keys[i],
    ),
  );
  const known = await secondsUntilAll(lostMs, survivors, async (node) => {
    return !(await slotsOf(node)).some(isLost);
  });
  console.log(
    `${system}, ${signal}, ${lostPrimaries.size} of ${shards.length} primaries: served after ` +
      `${served} s, known after ${known} s (set-up ${((lostMs - startMs) / 1000).toFixed(0)} s)`,
  );
  saveLogs(nodes, `${system.replace(/\W+/g, '-')}-${signal}-${run}`);
  if (system === 'raft') kept = shards;
  else await stop(shards);
  return served;
}

async function start(system: string): Promise<Shards> {
  const timeout = options['node-timeout'];
  const program = [...programOf(system), ...(timeout ? ['--cluster-node-timeout', timeout] : [])];
  const shardCount = Math.floor(Number(options.nodes) / (system === 'raft' ? zoneCount : 2));
  if (system !== 'raft') {
    await stopKept();
    return startOrdinaryCluster({ program, shardCount });
  }
  for (const node of kept?.flat() ?? []) revive(node);
  const shards = kept ?? (await startRaftCluster({ program, shardCount }));
  const leaders = shards.map(
    (nodes, i) => nodes[options['all-leaders'] ? lostZone : i % zoneCount],
  );
  await Promise.all(leaders.map(makeLeader));
  for (const node of shards.flat()) {
    await until('the leaders are known', async () => {
      const ranges = await slotsOf(node);
      return ranges.every(([, , [, port]]) => leaders.some((leader) => leader.port === port));
    });
  }
  return shards;
}

async function stop(shards: Shards): Promise<void> {
  await Promise.all(shards.flat().map(({ process }) => process.stop()));
}

async function stopKept(): Promise<void> {
  await stop(kept ?? []);
  kept = undefined;
}

function programOf(system: string): readonly string[] {
  const peer = [...usualPeers].find(([name]) => name.toLowerCase() === system);
  if (peer !== undefined) return peer[1];
  const isThisBuild = system === 'starling' || system === 'raft';
  assert(isThisBuild || system.endsWith('.js'), `unknown system ${system}`);
  return [...(isThisBuild ? starling : [process.execPath, system]), '--warm-up', 'no'];
}

/** Writes a key to each shard, so that every replica has data. Returns the keys. */
async function writeKeys(shards: Shards): Promise<string[]> {
  const [[first]] = shards;
  const ranges = await slotsOf(first);
  const keys: string[] = shards.map(() => '');
  for (let n = 0; keys.includes(''); n++) {
    const slot = Number(await ask(first, 'CLUSTER', 'KEYSLOT', `key:${n}`));
    const port = ranges.find(([from, to]) => from <= slot && slot <= to)?.[2][1];
    const i = shards.findIndex((nodes) => nodes.some((node) => node.port === port));
    assert(i >= 0, 'a slot has no owner');
    if (keys[i] === '' && (await acceptsWrite(shards[i], `key:${n}`))) keys[i] = `key:${n}`;
  }
  return keys;
}

async function acceptsWrite(nodes: readonly ZonedNode[], key: string): Promise<boolean> {
  for (const node of nodes) if ((await ask(node, 'SET', key, 'value')) === 'OK') return true;
  return false;
}

async function slotsOf(node: ZonedNode): Promise<SlotRange[]> {
  const reply = await ask(node, 'CLUSTER', 'SLOTS');
  assert(Array.isArray(reply), node.process.log);
  return reply as SlotRange[];
}

/** Polls only one item that is not ready, to disturb the servers little, and then all of them. */
async function secondsUntilAll<T>(
  sinceMs: number,
  items: readonly T[],
  isReady: (item: T) => Promise<boolean>,
): Promise<string> {
  const isLate = (): boolean => performance.now() - sinceMs > recoveryMsMax;
  while (!isLate()) {
    const waiting = (await Promise.all(items.map(isReady))).indexOf(false);
    if (waiting < 0) return ((performance.now() - sinceMs) / 1000).toFixed(1);
    do await sleep(pollMs);
    while (!isLate() && !(await isReady(items[waiting])));
  }
  return `over ${recoveryMsMax / 1000}`;
}

function saveLogs(nodes: readonly ZonedNode[], name: string): void {
  if (options.logs === undefined) return;
  const directory = join(options.logs, name);
  mkdirSync(directory, { recursive: true });
  for (const { port, process, zone } of nodes) {
    writeFileSync(join(directory, `zone${zone}-${port}.log`), process.log);
  }
}
