/**
 * `npm run plant` injects known bugs, one at a time, into a copy of the sources, and runs
 * the simulator in a child process until a seed fails. It reports how many bugs were found, and how
 * many seeds it took to find each one.
 *
 *   npm run plant -- --seeds 2000 transaction     only bugs whose name contains the word
 *
 * If a bug's entry names a test, that test is run instead of the simulator and must fail. The exit
 * code is 1 if any bug was missed. The script exits immediately if the code that a bug replaces no
 * longer exists.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type PlantedBug, plantedBugs } from './planted-bugs.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const seedsUsual = 1000;
const seedLine = /^seed (\d+)$/m;
/**
 * Matches the failure count that a completed test run prints. The exit code is not used, because it
 * is also nonzero for a test that fails to start, and such a test has not found the bug.
 */
const failedLine = /^# fail ([1-9]\d*)$/m;
/** The timeout for all seeds of one bug. */
const timeoutMs = 600_000;

/** Returns the file with the bug injected. Throws unless `bug.text` occurs exactly once. */
export function plant(bug: PlantedBug): string {
  const source = readFileSync(join(root, 'src', bug.file), 'utf8');
  const pattern = bug.text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replace(/\s+/g, '\\s+');
  const pieces = source.split(new RegExp(pattern));
  if (pieces.length !== 2) {
    throw new Error(`'${bug.name}': ${bug.file} has its text ${pieces.length - 1} times`);
  }
  return pieces.join(bug.by);
}

/**
 * Injects the bug and returns the first simulator seed that fails. If the bug names a test, returns
 * the number of failed tests instead. Returns undefined if nothing fails.
 */
function hunt(bug: PlantedBug, copy: string, seeds: number): number | undefined {
  const file = join(copy, 'src', bug.file);
  const planted = plant(bug);
  const original = readFileSync(file, 'utf8');
  writeFileSync(file, planted);
  const [args, foundLine] = searchFor(bug, join(copy, 'scripts', 'run.js'), seeds);
  const run = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: timeoutMs });
  writeFileSync(file, original);
  const [, seed] = foundLine.exec(run.stdout) ?? [];
  const [, violation = ''] =
    /^(?:violation of |.* problems\n +| *error: (?:\|-\n *)?)(.*)$/m.exec(run.stdout) ?? [];
  if (seed === undefined) return undefined;
  console.log(`${seed.padStart(6)}  ${bug.name} (${bug.about})\n        ${violation}`);
  return Number(seed);
}

/** Returns the arguments of the child process, and the line with which it reports a failure. */
function searchFor(bug: PlantedBug, launcher: string, seeds: number): [string[], RegExp] {
  const { matrix, profile, test, world } = bug;
  if (test !== undefined) return [['--test-reporter=tap', launcher, `src/${test}`], failedLine];
  if (matrix !== undefined) {
    const part = [matrix.cases, '--commands', matrix.commands, '--until-failure'];
    return [[launcher, 'test/matrix/main.ts', ...part], /^([1-9]\d*) of \d+ cases failed/m];
  }
  const args = [launcher, 'src/sim/main.ts', '1', '--seeds', `${seeds}`, '--until-failure'];
  if (profile !== undefined) args.push('--profile', profile);
  return [world === undefined ? args : [...args, world], seedLine];
}

function copyOfProject(): string {
  const copy = mkdtempSync(join(tmpdir(), 'planted-'));
  cpSync(join(root, 'src'), join(copy, 'src'), { recursive: true });
  cpSync(join(root, 'scripts', 'run.js'), join(copy, 'scripts', 'run.js'));
  writeFileSync(join(copy, 'package.json'), '{ "type": "module" }\n');
  for (const name of ['node_modules', 'bench', 'test']) {
    symlinkSync(join(root, name), join(copy, name), 'junction');
  }
  return copy;
}

function main(words: readonly string[]): void {
  const at = words.indexOf('--seeds');
  const seeds = at < 0 ? seedsUsual : Number(words[at + 1]);
  const names = words.filter((_, i) => at < 0 || (i !== at && i !== at + 1));
  const bugs = plantedBugs.filter(
    ({ name }) => names.length === 0 || names.some((word) => name.includes(word)),
  );
  for (const bug of bugs) plant(bug);
  const copy = copyOfProject();
  const seedCounts: number[] = [];
  let found = 0;
  for (const bug of bugs) {
    const seed = hunt(bug, copy, seeds);
    if (seed === undefined) console.log(`     -  ${bug.name} (${bug.about}): not found`);
    else {
      found++;
      // For a bug that names a test, `hunt` returns the number of failed tests, not a seed.
      if (bug.test === undefined && bug.matrix === undefined) seedCounts.push(seed);
    }
  }
  rmSync(copy, { recursive: true });
  seedCounts.sort((a, b) => a - b);
  const median = seedCounts[Math.floor(seedCounts.length / 2)] ?? 0;
  console.log(`${found} of ${bugs.length} bugs found, median ${median} seeds`);
  process.exitCode = found === bugs.length ? 0 : 1;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) main(process.argv.slice(2));
