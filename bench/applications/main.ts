/**
 * Measures the server's CPU time under real libraries and at fixed request rates. Such a server is
 * far from saturated, and most of its requests arrive alone.
 *
 *   node bench/applications/main.ts [ROW...] [--only SETUP] [--against 'NAME=COMMAND']...
 *
 * A row is a key of `libraries`, `rates` or `added` (what the AOF and a replica add at a fixed
 * rate). Each library runs in the setups `plain` and `durable`, which has the AOF and a replica.
 * `--only cluster` compares a cluster with a single server instead (on-cluster.ts).
 * `--against` adds a server, such as another build, other directives or another Node.js.
 *
 * (1) Each library gets new servers, which have finished their warm-up. The library has already
 *     run against a spare server, so that the server that goes first does not get a slower client.
 * (2) The CPU time of a round includes what the server does until its next round, such as
 *     compiling.
 * (3) All servers get the same operations while they age, because their data affects the work.
 */
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { installLibraries } from '../../scripts/libraries.ts';
import { sized } from '../figures/measurement.ts';
import { report } from '../figures/summary.ts';
import { cpuMeasurement, inRounds, type Rounds, stopAll } from '../harness/cpu-time.ts';
import { peersWith, usualPeers } from '../harness/peers.ts';
import { cpuSeconds } from '../harness/process-stats.ts';
import { exitOnSignals, moveToClientCore, Server } from '../harness/server.ts';
import { median } from '../harness/statistics.ts';
import { type Setup, setups, startGroups, untilIdle } from './groups.ts';
import type { Library } from './libraries.ts';
import { measureOnCluster } from './on-cluster.ts';
import { measureAdded, measureRates } from './rates.ts';

/** The time for which the servers take turns before they count as long-running. */
const agingMs = sized(45_000, 0);
const longRounds = sized(5, 1);

interface Phases {
  readonly first: Rounds;
  readonly long: Rounds;
}

const { positionals, values } = parseArgs({
  options: { against: { type: 'string', multiple: true }, only: { type: 'string' } },
  allowPositionals: true,
});
const peers = peersWith(new Map([['Redis', usualPeers.get('Redis') ?? []]]), values.against);

/** Each group's first server is the one that clients use. */
async function measure(library: Library, groups: readonly Server[][]): Promise<Phases> {
  const operations = sized(library.operations, 10);
  const spare = await Server.start('redis', { program: peers.get('Redis') ?? [] });
  const trial = await library.open(spare.port);
  await trial.run(operations);
  await trial.close();
  await spare.stop();
  const servers = groups.map(([first]) => first);
  const clients = await Promise.all(servers.map(({ port }) => library.open(port)));
  const secondsOf = (pid: number): number =>
    groups[servers.findIndex((server) => server.pid === pid)]
      .map((server) => cpuSeconds(server.pid))
      .reduce((sum, seconds) => sum + seconds);
  const run = (rounds: number) => inRounds(servers, clients, { operations, rounds, secondsOf });
  const agedMs = performance.now() + agingMs;
  const first = (await run(2)).map((rounds) => rounds.slice(0, 1));
  while (performance.now() < agedMs) await run(1);
  const long = await run(longRounds);
  await Promise.all(clients.map((opened) => opened.close()));
  await stopAll(groups.flat().reverse());
  return { first, long };
}

/** Returns one sample for each server. A library's rounds count as their median. */
function geometricMean(results: readonly Rounds[]): Rounds {
  const productOf = (server: number): number =>
    results.reduce((product, rounds) => product * median(rounds[server]), 1);
  return results[0].map((_, server) => [productOf(server) ** (1 / results.length)]);
}

async function measureLibraries(wanted: readonly Library[], setup: Setup): Promise<void> {
  const reportPhases = (title: string, { first, long }: Phases): void => {
    if (setup === setups.plain) report(cpuMeasurement(`${title}, new server`, first, peers));
    const suffix = setup === setups.plain ? '' : ', with the AOF and a replica';
    report(cpuMeasurement(`${title}, long-running${suffix}`, long, peers));
  };
  const groups: Server[][][] = [];
  while (groups.length < wanted.length) groups.push(await startGroups(peers, setup));
  await untilIdle(groups.flat(2));
  const results: Phases[] = [];
  for (const [i, library] of wanted.entries()) {
    results.push(await measure(library, groups[i]));
    reportPhases(library.title, results[i]);
  }
  if (results.length < 2) return;
  reportPhases('Geometric mean', {
    first: geometricMean(results.map(({ first }) => first)),
    long: geometricMean(results.map(({ long }) => long)),
  });
}

installLibraries('bench/applications');
const { libraries } = await import('./libraries.ts');
const known = [...Object.keys(libraries), 'rates', 'added'];
const rows = positionals.length > 0 ? positionals : known;
for (const row of rows) assert(known.includes(row), `the rows are ${known.join(', ')}`);
const { only } = values;
assert(
  [undefined, 'plain', 'durable', 'cluster'].includes(only),
  'the setups are plain, durable and cluster',
);
exitOnSignals();
moveToClientCore();
const wanted = rows.flatMap((row) => libraries[row] ?? []);
if (only === 'cluster') {
  await measureOnCluster(wanted, peers);
  process.exit();
}
if (only !== 'durable') await measureLibraries(wanted, setups.plain);
if (only !== 'plain') await measureLibraries(wanted, setups.durable);
if (rows.includes('rates')) await measureRates(peers);
if (rows.includes('added')) await measureAdded(peers);
process.exit();
