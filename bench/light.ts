/**
 * Measures the CPU time of servers that have little to do: a light load, a short job on a new
 * server, and idle deployments. Timers, wake-ups and code that V8 has not yet optimized dominate
 * here, and the benchmarks of saturated servers show none of them.
 *
 *   node bench/light.ts [load] [jobs] [idle]
 *
 * The light load and the idle deployments use only a small part of the core, so Starling and its
 * peers run at the same time.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import { Connection } from './harness/connection.ts';
import { cpuMeasurement, startAll, stopAll } from './harness/cpu-time.ts';
import { startCluster, startGroup, startSentinelGroup } from './harness/deployments.ts';
import { JobQueue } from './harness/job-queue.ts';
import { commandsOf, MixedRequests, mixes } from './harness/mixes.ts';
import { usualPeers } from './harness/peers.ts';
import { cpuStopwatch } from './harness/process-stats.ts';
import { exitOnSignals, moveToClientCore, type Server, starlingProgram } from './harness/server.ts';

const rounds = sized(3, 1);
const requestsPerSecond = 150;
const loadRoundMs = sized(5000, 200);
const idleRoundMs = sized(8000, 300);
/** Twelve servers warm up on one core, and V8 then shrinks their heaps. */
const idleSettleMs = sized(80_000, 0);
/** Lets the compiler's threads finish the work that the requests have caused. */
const compileMs = sized(300, 0);
const webMix = mixes[1];
const programs = [starlingProgram, ...usualPeers.values()];

async function load(): Promise<void> {
  const servers = await startAll(usualPeers);
  const clients = servers.map(mixClient);
  const gapMs = 1000 / requestsPerSecond / clients.length;
  const round = async (): Promise<void> => {
    const startMs = performance.now();
    for (let i = 0; i * gapMs < loadRoundMs; i++) {
      const earlyMs = startMs + i * gapMs - performance.now();
      if (earlyMs > 0) await sleep(earlyMs);
      await clients[i % clients.length].run(1);
    }
  };
  const groups = servers.map((server) => [server]);
  const name = `${requestsPerSecond} requests a second`;
  await reportShares(new Map([[`${name}, new server`, groups]]), round);
  const { bytes } = new MixedRequests(webMix);
  for (const [i, { port }] of servers.entries()) {
    const connection = await Connection.open(port);
    await connection.send(new Array(sized(3, 0)).fill(bytes));
    connection.close();
    await clients[i].run(sized(20_000, 10));
  }
  await sleep(compileMs);
  await reportShares(new Map([[`${name}, warm server`, groups]]), round);
  for (const client of clients) client.close();
  await stopAll(servers);
}

async function jobs(): Promise<void> {
  const rows = [
    ['Short job: 2,000 requests', mixClient, sized(2000, 20)],
    ['Short job: 200 BullMQ jobs', JobQueue.open, sized(200, 2)],
  ] as const;
  for (const [name, open, operations] of rows) {
    const samples = programs.map((): number[] => []);
    for (let round = 0; round < rounds; round++) {
      const servers = await startAll(usualPeers);
      for (const [i, server] of servers.entries()) {
        const seconds = cpuStopwatch([server.pid]);
        const client = await open(server);
        await client.run(operations);
        await client.close();
        await sleep(compileMs);
        samples[i].push(1000 * seconds());
      }
      await stopAll(servers);
    }
    report({ ...cpuMeasurement(name, samples, usualPeers), unit: 'ms' });
  }
}

async function idle(): Promise<void> {
  const deployments: Record<string, typeof startCluster> = {
    'Idle: one server': (program) => startGroup(program, 0),
    'Idle: a primary and a replica': (program) => startGroup(program, 1),
    'Idle: three servers and three Sentinels': startSentinelGroup,
    'Idle: a cluster of six nodes': startCluster,
  };
  const rows = new Map<string, Server[][]>();
  for (const [name, start] of Object.entries(deployments)) {
    rows.set(name, await Promise.all(programs.map((program) => start(program))));
  }
  await sleep(idleSettleMs);
  await reportShares(rows, () => sleep(idleRoundMs));
  await stopAll([...rows.values()].flat(2));
}

/** Returns a client that sends the web mix, one request at a time. */
function mixClient({ port }: Server) {
  const redis = new Redis(port, '127.0.0.1');
  const next = commandsOf(webMix);
  return {
    async run(requests: number): Promise<void> {
      for (let i = 0; i < requests; i++) {
        const [command, ...args] = next();
        await redis.call(command, args);
      }
    },
    close: () => redis.disconnect(),
  };
}

/** Reports the share of a core in each round. A row has one group of servers for each program. */
async function reportShares(
  rows: ReadonlyMap<string, Server[][]>,
  round: () => Promise<void>,
): Promise<void> {
  const groups = [...rows.values()].flat();
  const shares = groups.map((): number[] => []);
  for (let done = 0; done < rounds; done++) {
    const watches = groups.map((group) => cpuStopwatch(group.map(({ pid }) => pid)));
    const startMs = performance.now();
    await round();
    const elapsedSeconds = (performance.now() - startMs) / 1000;
    for (const [i, seconds] of watches.entries())
      shares[i].push((100 * seconds()) / elapsedSeconds);
  }
  for (const name of rows.keys()) {
    const samples = shares.splice(0, programs.length);
    report({ ...cpuMeasurement(name, samples, usualPeers), unit: '% of a core' });
  }
}

const parts: Record<string, () => Promise<void>> = { load, jobs, idle };
const wanted = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(parts);
exitOnSignals();
moveToClientCore();
for (const name of wanted) {
  assert(name in parts, 'the arguments are load, jobs and idle');
  await parts[name]();
}
