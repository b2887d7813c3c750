/**
 * Measures the server's CPU time under real libraries and at fixed request rates. Such a server is
 * far from saturated, and most of its requests arrive alone.
 *
 *   node dist/bench/applications/main.js [ROW...] [--against 'NAME=COMMAND']...
 *
 * A row is a key of `libraries`, `durable` (BullMQ with the AOF and a replica) or `rates`.
 * `--against` adds a server, such as another build, other directives or another Node.js.
 *
 * (1) Each library gets new servers, which have finished their warm-up. The library has already
 *     run against a spare server, so that the server that goes first does not get a slower client.
 * (2) The CPU time of a round includes what the server does until its next round, such as
 *     compiling.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { installLibraries } from '../../scripts/libraries.ts';
import { sized } from '../figures/measurement.ts';
import { report } from '../figures/summary.ts';
import { encode } from '../harness/commands.ts';
import { cpuMeasurement, inRounds, type Rounds, startAll, stopAll } from '../harness/cpu-time.ts';
import { startGroup } from '../harness/deployments.ts';
import { commandsOf, mixes } from '../harness/mixes.ts';
import { PacedClient } from '../harness/paced-client.ts';
import { type Peers, usualPeers } from '../harness/peers.ts';
import { cpuSeconds, cpuStopwatch } from '../harness/process-stats.ts';
import { exitOnSignals, moveToClientCore, Server, starlingProgram } from '../harness/server.ts';
import { median } from '../harness/statistics.ts';
import type { Library } from './libraries.ts';

const rounds = sized(9, 3);
/** The rounds at the end that count as later rounds. */
const laterRounds = sized(3, 1);
/** Longer than the time after which an idle Starling begins its warm-up. */
const idleMs = sized(2500, 0);
const idleShareMax = 0.02;
const rates = [10_000, 2000, 200];
const rateConnections = 4;
const rateRoundSeconds = sized(1, 0.1);
const rateWarmUpSeconds = sized(8, 0.1);

const { positionals, values } = parseArgs({
  options: { against: { type: 'string', multiple: true } },
  allowPositionals: true,
});
const peers: Peers = new Map([
  ['Redis', usualPeers.get('Redis') ?? []],
  ...(values.against ?? []).map((text) => {
    const at = text.indexOf('=');
    return [text.slice(0, at), text.slice(at + 1).split(' ')] as const;
  }),
]);

/** Returns the results of all rounds. Each group's first server is the one that clients use. */
async function measure(library: Library, groups: readonly Server[][]): Promise<Rounds> {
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
  const result = await inRounds(servers, clients, { operations, rounds, secondsOf });
  await Promise.all(clients.map((opened) => opened.close()));
  await stopAll(groups.flat());
  return result;
}

async function untilIdle(servers: readonly Server[]): Promise<void> {
  if (idleMs === 0 || servers.length === 0) return;
  await sleep(idleMs);
  for (let isIdle = false; !isIdle; ) {
    const watches = servers.map(({ pid }) => cpuStopwatch([pid]));
    await sleep(1000);
    isIdle = watches.every((seconds) => seconds() < idleShareMax);
  }
}

function reportRounds(title: string, result: Rounds): void {
  const first = result.map((all) => all.slice(0, 1));
  const later = result.map((all) => all.slice(-laterRounds));
  report(cpuMeasurement(`${title}, first round`, first, peers));
  report(cpuMeasurement(`${title}, later rounds`, later, peers));
}

/** Returns one sample for each server. A library's later rounds count as their median. */
function geometricMean(results: readonly Rounds[]): [first: Rounds, later: Rounds] {
  const meanOf = (pick: (all: readonly number[]) => number): Rounds =>
    results[0].map((_, server) => [
      results.reduce((product, result) => product * pick(result[server]), 1) **
        (1 / results.length),
    ]);
  return [meanOf((all) => all[0]), meanOf((all) => median(all.slice(-laterRounds)))];
}

async function measureLibraries(wanted: readonly Library[]): Promise<void> {
  const results: Rounds[] = [];
  const servers: Server[][] = [];
  while (servers.length < wanted.length) servers.push(await startAll(peers));
  await untilIdle(servers.flat());
  for (const [i, library] of wanted.entries()) {
    const groups = servers[i].map((server) => [server]);
    const result = await measure(library, groups);
    reportRounds(library.title, result);
    results.push(result);
  }
  if (results.length < 2) return;
  const [first, later] = geometricMean(results);
  report(cpuMeasurement('Geometric mean, first round', first, peers));
  report(cpuMeasurement('Geometric mean, later rounds', later, peers));
}

async function measureDurable(library: Library): Promise<void> {
  const programs = [starlingProgram, ...peers.values()];
  const groups = await Promise.all(
    programs.map((program) => startGroup(program, 1, ['--appendonly', 'yes'])),
  );
  await untilIdle(groups.flat());
  reportRounds(`${library.title}, with the AOF and a replica`, await measure(library, groups));
}

/** Sends the session mix, whose commands are plain, to servers that have already run it. */
async function measureRates(): Promise<void> {
  const stub = fileURLToPath(new URL('../harness/node-stub.js', import.meta.url));
  const all: Peers = new Map([...peers, ['Node.js alone', [process.execPath, stub]]]);
  const next = commandsOf(mixes[2]);
  const requests = Buffer.from(Array.from({ length: 20_000 }, () => encode(next())).join(''));
  const servers = await startAll(all);
  // A server is idle between its turns, so an unfinished warm-up would run into the measurement.
  await untilIdle(servers);
  const warmUp = new PacedClient(requests, rateConnections, rates[0]);
  await Promise.all(servers.map(({ port }) => warmUp.run(port, rateWarmUpSeconds, true)));
  for (const rate of rates) {
    const client = new PacedClient(requests, rateConnections, rate);
    const samples = servers.map((): number[] => []);
    for (let round = 0; round < laterRounds; round++) {
      for (const [i, { pid, port }] of servers.entries()) {
        const seconds = cpuStopwatch([pid]);
        const { length } = await client.run(port, rateRoundSeconds, true);
        samples[i].push((1e6 * seconds()) / length);
      }
    }
    report(cpuMeasurement(`${rate.toLocaleString('en-US')} requests a second`, samples, all));
  }
  await stopAll(servers);
}

installLibraries('bench/applications');
const { libraries } = await import('./libraries.ts');
const known = [...Object.keys(libraries), 'durable', 'rates'];
const rows = positionals.length > 0 ? positionals : known;
for (const row of rows) assert(known.includes(row), `the rows are ${known.join(', ')}`);
exitOnSignals();
moveToClientCore();
await measureLibraries(rows.flatMap((row) => libraries[row] ?? []));
if (rows.includes('durable')) await measureDurable(libraries.bullmq);
if (rows.includes('rates')) await measureRates();
process.exit();
