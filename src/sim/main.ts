/**
 * `npm run sim -- <seed>`: runs the scenario for a seed and prints one line per event, with one
 * column per server. Exits with status 1 if an invariant is violated.
 */
import { runClusters } from './cluster/main.ts';
import { type Profile, profiles } from './replication/scenario.ts';
import { draw, play, SeedRunner } from './replication/seed-runner.ts';
import { shrink } from './replication/shrink.ts';
import type { Outcome } from './replication/stage.ts';
import { columnTrace, describe } from './replication/trace.ts';
import { runGroups } from './sentinel/main.ts';

interface Options {
  readonly seed: number;
  readonly seeds: number;
  readonly profile: Profile | undefined;
  readonly flags: ReadonlySet<string>;
}

const usage = `npm run sim -- [seed] [option]...

Runs the scenario for a seed (default: 1) and prints its events. Exits with status 1 if an
invariant is violated.

  --seeds N         runs N seeds starting with this one, and prints a summary instead
  --until-failure   ... and stops at the first that fails
  --marks           ... with the rare branches that were reached, and how often
  --profile NAME    ${profiles.join(', ')}; by default chosen by the seed
  --shrink          minimizes a failing scenario before printing it
  --cluster         simulates clusters; profiles: all, moves, partitions, restarts, failovers,
                    addresses
  --sentinels       simulates Sentinel groups
`;
const flags = ['--until-failure', '--marks', '--shrink'];
const known = [...flags, '--seeds', '--profile', '--cluster', '--sentinels', '--help'];
const hourUs = 3_600_000_000;

function main(): void {
  const words = process.argv.slice(2);
  if (words.includes('--help') || words.includes('-h')) {
    console.log(usage);
    return;
  }
  const unknown = words.find((word) => word.startsWith('-') && !known.includes(word));
  if (unknown !== undefined) fail(`there is no option ${unknown}: see --help`);
  if (words.includes('--cluster')) {
    const seeds = Number(after(words, '--seeds') ?? 0);
    const seed = Number(words[0]) || 1;
    const profile = after(words, '--profile');
    const untilFailure = words.includes('--until-failure');
    const print = (line: string): void => console.log(line);
    const isGood = runClusters({ seed, seeds, profile, untilFailure, print });
    process.exitCode = isGood ? 0 : 1;
    return;
  }
  if (words.includes('--sentinels')) {
    const seeds = Number(after(words, '--seeds') ?? 0);
    const seed = Number(words[0]) || 1;
    const stops = words.includes('--until-failure');
    const profile = after(words, '--profile');
    const isGood = runGroups({ seed, seeds, profile, stops, print: (line) => console.log(line) });
    process.exitCode = isGood ? 0 : 1;
    return;
  }
  const options = readOptions(process.argv.slice(2));
  const isGood = options.seeds === 0 ? playOne(options) : playMany(options);
  process.exitCode = isGood ? 0 : 1;
}

function playOne({ flags, profile, seed }: Options): boolean {
  let scenario = draw(seed, profile);
  if (flags.has('--shrink')) {
    const [violation] = play(scenario).violations;
    if (violation !== undefined) scenario = shrink(scenario, violation.invariant);
  }
  const print = (line: string): void => console.log(line);
  for (const line of describe(scenario)) print(line);
  const outcome = play(scenario, columnTrace(print));
  print(`hash ${outcome.hash}, ${(outcome.virtualUs / 1e6).toFixed(3)} virtual seconds`);
  printViolations(outcome);
  return outcome.violations.length === 0;
}

function printViolations({ violations }: Outcome): void {
  for (const { invariant, text } of violations) console.log(`violation of ${invariant}: ${text}`);
}

function playMany({ flags, profile, seed, seeds }: Options): boolean {
  const ensemble = new SeedRunner();
  const beganMs = Date.now();
  for (let i = 0; i < seeds; i++) {
    const outcome = ensemble.play(draw(seed + i, profile));
    if (outcome.violations.length === 0) continue;
    console.log(`seed ${seed + i}`);
    printViolations(outcome);
    if (flags.has('--until-failure')) break;
  }
  const seconds = (Date.now() - beganMs) / 1000;
  const { compared, failures, requests, steps, virtualUs } = ensemble;
  console.log(
    `${ensemble.seeds} seeds, ${failures.length} failed: ${(virtualUs / hourUs).toFixed(1)} ` +
      `virtual hours in ${seconds.toFixed(0)} s (${(virtualUs / 1e6 / seconds).toFixed(0)} times ` +
      `real time), ${steps} faults, ${requests} requests, ${compared} data sets compared`,
  );
  if (flags.has('--marks')) {
    for (const [name, times] of ensemble.marks.counts)
      console.log(`${`${times}`.padStart(8)} ${name}`);
  }
  return failures.length === 0;
}

function readOptions(words: readonly string[]): Options {
  const profile = after(words, '--profile');
  if (profile !== undefined && !isProfile(profile)) {
    fail(`unknown profile '${profile}': expected one of ${profiles.join(', ')}`);
  }
  const seeds = after(words, '--seeds');
  const hasSeed = words.length > 0 && !words[0].startsWith('--');
  return {
    seed: hasSeed ? wholeNumber(words[0]) : 1,
    seeds: seeds === undefined ? 0 : wholeNumber(seeds),
    profile: profile as Profile | undefined,
    flags: new Set(words.filter((word) => flags.includes(word))),
  };
}

function after(words: readonly string[], name: string): string | undefined {
  return words.includes(name) ? (words[words.indexOf(name) + 1] ?? '') : undefined;
}

function isProfile(name: string): name is Profile {
  return (profiles as readonly string[]).includes(name);
}

function wholeNumber(word: string): number {
  const number = Number(word);
  if (word === '' || !Number.isSafeInteger(number) || number < 0) {
    fail(`not a whole number: '${word}'`);
  }
  return number;
}

function fail(complaint: string): never {
  console.error(complaint);
  process.exit(2);
}

main();
