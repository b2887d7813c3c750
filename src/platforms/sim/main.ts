/**
 * `npm run sim -- <seed>`: runs the scenario for a seed and prints one line per event, with one
 * column per member. Exits with status 1 if an invariant is violated.
 */
import type { Scenario } from './harness/scenario.ts';
import type { Outcome } from './harness/stage.ts';
import { drawSeed, shrink, type Topology } from './harness/topology.ts';
import { topologies } from './topologies.ts';

const usage = `npm run sim -- [seed] [option]...

Runs the scenario for a seed (default: 1) and prints its events. Exits with status 1 if an
invariant is violated.

  --seeds N         runs N seeds starting with this one, and prints a summary instead
  --until-failure   ... and stops at the first that fails
  --marks           ... with the rare branches that were reached, and how often
  --profile NAME    the kind of scenario; by default chosen by the seed
  --plain           idle servers on identical machines, instead of the seed's environment
  --shrink          minimizes a failing scenario before printing it

Topologies (default: the first) and their profiles:
${topologies.map(([name, it]) => `  ${name.padEnd(18)}${it.profiles.join(', ')}`).join('\n')}
`;
const known = '--until-failure --marks --plain --shrink --seeds --profile --help -h'.split(' ');
const words = process.argv.slice(2);
const isPlain = words.includes('--plain');
/** The width over which the members' columns are spread. */
const traceWidth = 160;
const logPrefix = /^\d+:(\w) \d+ \w+ \d+ [\d:.]+ /;

function main(): void {
  known.push(...topologies.map(([option]) => option));
  const unknown = words.find((word) => word.startsWith('-') && !known.includes(word));
  if (unknown !== undefined) fail(`there is no option ${unknown}: see --help`);
  const [, topology] = topologies.find(([option]) => words.includes(option)) ?? topologies[0];
  const profile = after('--profile');
  if (profile !== undefined && !topology.profiles.includes(profile)) {
    fail(`unknown profile '${profile}': expected one of ${topology.profiles.join(', ')}`);
  }
  const seed = words[0]?.startsWith('-') === false ? wholeNumber(words[0]) : 1;
  const seeds = wholeNumber(after('--seeds') ?? '0');
  if (words.includes('--help') || words.includes('-h')) console.log(usage);
  else if (seeds === 0) playOne(topology, seed, profile);
  else playMany(topology, seed, seeds, profile);
}

function scenarioOf(topology: Topology, seed: number, profile: string | undefined): Scenario {
  return isPlain ? topology.draw(seed, profile) : drawSeed(topology, seed, profile);
}

function playOne(topology: Topology, seed: number, profile: string | undefined): void {
  let scenario = scenarioOf(topology, seed, profile);
  if (words.includes('--shrink')) {
    const [violation] = topology.stage(scenario).play().violations;
    if (violation !== undefined) scenario = shrink(topology, scenario, violation.invariant);
  }
  const { steps, ...settings } = scenario;
  for (const part of [settings, ...steps]) console.log(JSON.stringify(part));
  const stage = topology.stage(scenario);
  const width = stage.members.length === 0 ? 0 : Math.floor(traceWidth / stage.members.length);
  const outcome = stage.play((atUs, machine, text) => {
    const column = machine ? `${' '.repeat((machine.number - 1) * width)}${machine.name} ` : '';
    console.log(
      `${(atUs / 1e6).toFixed(4).padStart(9)} ${column}${text.replace(logPrefix, '$1 ')}`,
    );
  });
  console.log(`hash ${outcome.hash}, ${(outcome.virtualUs / 1e6).toFixed(3)} virtual seconds`);
  printViolations(outcome);
}

function playMany(topology: Topology, first: number, seeds: number, profile?: string): void {
  const sums = { totals: new Map<string, number>(), marks: new Map<string, number>() };
  let [played, failed, virtualUs] = [0, 0, 0];
  for (; played < seeds && !(failed > 0 && words.includes('--until-failure')); played++) {
    const outcome = topology.stage(scenarioOf(topology, first + played, profile)).play();
    virtualUs += outcome.virtualUs;
    for (const what of ['totals', 'marks'] as const) {
      for (const [name, n] of outcome[what]) sums[what].set(name, (sums[what].get(name) ?? 0) + n);
    }
    if (outcome.violations.length === 0) continue;
    failed++;
    console.log(`seed ${first + played}${isPlain ? ' --plain' : ''}`);
    printViolations(outcome);
  }
  const hours = (virtualUs / 3.6e9).toFixed(1);
  const time = `${hours} virtual hours in ${process.uptime().toFixed(0)} s`;
  const totals = [...sums.totals].map(([name, total]) => `${total} ${name}`);
  console.log(`${played} seeds, ${failed} failed: ${[time, ...totals].join(', ')}`);
  if (!words.includes('--marks')) return;
  for (const [name, times] of sums.marks) console.log(`${`${times}`.padStart(8)} ${name}`);
}

function printViolations({ violations }: Outcome): void {
  for (const { invariant, text } of violations) console.log(`violation of ${invariant}: ${text}`);
  if (violations.length > 0) process.exitCode = 1;
}

function after(name: string): string | undefined {
  return words.includes(name) ? (words[words.indexOf(name) + 1] ?? '') : undefined;
}

function wholeNumber(word: string): number {
  if (!/^\d/.test(word) || !Number.isSafeInteger(Number(word)))
    fail(`not a whole number: '${word}'`);
  return Number(word);
}

function fail(complaint: string): never {
  console.error(complaint);
  process.exit(2);
}

main();
