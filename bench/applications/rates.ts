/** Sends the session mix, whose commands are plain, at fixed rates to servers that have run it. */
import { join } from 'node:path';
import { sized } from '../figures/measurement.ts';
import { report } from '../figures/summary.ts';
import { encode } from '../harness/commands.ts';
import { cpuMeasurement, startAll, stopAll } from '../harness/cpu-time.ts';
import { commandsOf, mixes } from '../harness/mixes.ts';
import { PacedClient } from '../harness/paced-client.ts';
import type { Peers } from '../harness/peers.ts';
import { cpuStopwatch } from '../harness/process-stats.ts';
import type { Server } from '../harness/server.ts';
import { setups, startGroups, untilIdle } from './groups.ts';

const rates = [10_000, 2000, 200];
const addedRate = 2000;
const connections = 4;
const roundSeconds = sized(1, 0.1);
/** The warm-up's rate is low enough for most requests to arrive alone. */
const warmUpRate = 5000;

export async function measureRates(peers: Peers): Promise<void> {
  const stub = join(import.meta.dirname, '../harness/node-stub.ts');
  const all: Peers = new Map([...peers, ['Node.js alone', [process.execPath, stub]]]);
  const groups = (await startAll(all)).map((server) => [server]);
  await warmUp(groups, sized(16, 0.1));
  for (const rate of rates) {
    const samples = (await measure(groups, rate, sized(3, 1))).map(([server]) => server);
    report(cpuMeasurement(titleOf(rate), samples, all));
  }
  await stopAll(groups.flat());
}

/** Measures what the AOF and a replica each add to a plain server, and the replica itself. */
export async function measureAdded(peers: Peers): Promise<void> {
  const groups: Server[][] = [];
  for (const setup of [setups.plain, setups.aof, setups.replica]) {
    groups.push(...(await startGroups(peers, setup)));
  }
  // A replica runs only the writes, so it needs longer until V8 has optimized its code.
  await warmUp(groups, sized(60, 0.1));
  const samples = await measure(groups, addedRate, sized(7, 1));
  const [plain, aof, replicated] = [0, 1, 2].map((i) =>
    samples.slice(i * (peers.size + 1), (i + 1) * (peers.size + 1)),
  );
  const title = titleOf(addedRate);
  for (const [what, found] of [
    ['the AOF', aof],
    ['a replica', replicated],
  ] as const) {
    const primaries = found.map(([primary]) => primary);
    report(cpuMeasurement(`${title}, with ${what}`, primaries, peers));
    for (const [i, name] of ['Starling', ...peers.keys()].entries()) {
      const own = primaries[i].map((us, round) => 100 * (us / plain[i][0][round] - 1));
      report({ name: `Time that ${what} adds to ${name}`, unit: '%', better: 'lower', own });
    }
  }
  const replicas = replicated.map(([, replica]) => replica);
  report(cpuMeasurement(`${title}, on the replica`, replicas, peers));
  await stopAll(groups.flat().reverse());
}

function titleOf(rate: number): string {
  return `${rate.toLocaleString('en-US')} requests a second`;
}

function clientAt(rate: number): PacedClient {
  const next = commandsOf(mixes[2]);
  const requests = Buffer.from(Array.from({ length: 20_000 }, () => encode(next())).join(''));
  return new PacedClient(requests, connections, rate);
}

async function warmUp(groups: readonly Server[][], seconds: number): Promise<void> {
  // A server is idle between its turns, so an unfinished warm-up would run into the measurement.
  await untilIdle(groups.flat());
  const client = clientAt(warmUpRate);
  await Promise.all(groups.map(([{ port }]) => client.run(port, seconds, true)));
}

/** Returns the microseconds per request of each server of each group, in each round. */
async function measure(
  groups: readonly Server[][],
  rate: number,
  rounds: number,
): Promise<number[][][]> {
  const client = clientAt(rate);
  const samples = groups.map((group) => group.map((): number[] => []));
  for (let round = 0; round < rounds; round++) {
    for (const [i, group] of groups.entries()) {
      const watches = group.map(({ pid }) => cpuStopwatch([pid]));
      const { length } = await client.run(group[0].port, roundSeconds, true);
      for (const [k, seconds] of watches.entries()) samples[i][k].push((1e6 * seconds()) / length);
    }
  }
  return samples;
}
