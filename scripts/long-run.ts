/**
 * `npm run long-run -- FILE [WORLD] [--minutes N]` runs simulations with new seeds until it is
 * stopped or the time is over. It cycles through all profiles (the kinds of scenario that the
 * simulator generates) and appends the results to FILE. It resumes after the last seed in FILE, or
 * starts at a random seed. Between batches it runs one file of property tests with a new seed.
 * WORLD selects one topology or `properties`, so that several processes can share a file. The exit
 * status is 1 if a seed failed.
 *
 * Each line of the file either summarizes a batch of seeds or gives the command that reproduces a
 * failed seed:
 *
 *   8927b47 sentinels 1000000 20 seeds, 0 failed, 17 failovers, 1.9 s
 *   npm run sim -- 1000123 --cluster --profile losses   I55 nobody has served slot 0 for 8600 ms
 *
 * (1) Simulations run in one process, because a new process is three times slower for its first 100
 *     seeds.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { cluster } from '../src/platforms/sim/cluster/stage.ts';
import { lastingConditions } from '../src/platforms/sim/conditions/topology.ts';
import { drawSeed, type Topology } from '../src/platforms/sim/harness/topology.ts';
import { maintenance } from '../src/platforms/sim/maintenance/stage.ts';
import { operations } from '../src/platforms/sim/operations/stage.ts';
import { raftGroup } from '../src/platforms/sim/raft/stage.ts';
import { replication } from '../src/platforms/sim/replication/stage.ts';
import { sentinels } from '../src/platforms/sim/sentinel/stage.ts';
import { shards } from '../src/platforms/sim/shards/stage.ts';
import { single } from '../src/platforms/sim/single.ts';
import { propertyRuns } from './property-runs.ts';

interface WorldKind {
  readonly name: string;
  readonly option: string;
  readonly topology: Topology;
}

const batchSeeds = 20;

const worlds: readonly WorldKind[] = [
  { name: 'sentinels', option: '--sentinels', topology: sentinels },
  { name: 'clusters', option: '--cluster', topology: cluster },
  { name: 'maintenance', option: '--maintenance', topology: maintenance },
  { name: 'operations', option: '--operations', topology: operations },
  { name: 'raft', option: '--raft', topology: raftGroup },
  { name: 'shards', option: '--shards', topology: shards },
  { name: 'replication', option: '--replication', topology: replication },
  { name: 'conditions', option: '--conditions', topology: lastingConditions },
  { name: 'single', option: '--single', topology: single },
];

async function main(): Promise<void> {
  const { positionals, values } = parseArgs({
    options: { minutes: { type: 'string' } },
    allowPositionals: true,
  });
  const [file, only] = positionals as (string | undefined)[];
  const endMs = 60_000 * Number(values.minutes ?? Number.POSITIVE_INFINITY);
  const chosen = worlds.filter(({ name }) => only === undefined || name === only);
  const hasProperties = only === undefined || only === 'properties';
  if (file === undefined || Number.isNaN(endMs) || (chosen.length === 0 && !hasProperties)) {
    const names = [...worlds.map(({ name }) => name), 'properties'];
    console.error(`npm run long-run -- FILE [${names.join('|')}] [--minutes N]`);
    process.exitCode = 2;
    return;
  }
  const [commit] = spawnSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' })
    .stdout.trim()
    .split('\n');
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const next = chosen.map(({ name }) => seedAfter(lines, name));
  const properties = propertyRuns(commit, console.log);
  const record = (text: string): void => {
    appendFileSync(file, text);
    if (text.includes(' 0 failed')) return;
    process.stdout.write(text);
    process.exitCode = 1;
  };
  do {
    if (hasProperties) record(properties.next().value);
    for (const [i, world] of chosen.entries()) {
      record(playBatch(world, next[i], commit));
      next[i] += batchSeeds;
      // Yield to the event loop so that snapshot memory can be freed. That memory is held through
      // WeakRefs, and the target of a WeakRef stays alive until the current task ends.
      await setImmediate();
    }
  } while (performance.now() < endMs);
}

function seedAfter(lines: readonly string[], name: string): number {
  const last = lines.map((line) => line.split(' ')).findLast(([, world]) => world === name);
  return last === undefined ? randomInt(1_000_000, 2 ** 30) : Number(last[2]) + Number(last[3]);
}

function playBatch(world: WorldKind, from: number, commit: string): string {
  const { name, option, topology } = world;
  const { profiles } = topology;
  const before = process.cpuUsage();
  const failed: string[] = [];
  let failovers = 0;
  for (let seed = from; seed < from + batchSeeds; seed++) {
    const at = seed % profiles.length;
    const stage = topology.stage(drawSeed(topology, seed, profiles[at]));
    stage.world.isHashing = false;
    const result = stage.play();
    failovers += result.totals.get('promotions') ?? 0;
    const [violation] = result.violations;
    if (violation === undefined) continue;
    const [text] = violation.text.split('\n');
    const again = `npm run sim -- ${seed} ${option} --profile ${profiles[at]}`;
    failed.push(`${again}   ${violation.invariant} ${text}\n`);
  }
  const { system, user } = process.cpuUsage(before);
  const seconds = ((system + user) / 1e6).toFixed(1);
  const sums = `${failed.length} failed, ${failovers} failovers, ${seconds} s`;
  return `${failed.join('')}${commit} ${name} ${from} ${batchSeeds} seeds, ${sums}\n`;
}

await main();
