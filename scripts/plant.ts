/**
 * `npm run plant` injects known bugs, one at a time, into a copy of the sources, and runs
 * the simulator in a child process until a seed fails.
 *
 *   npm run plant -- --seeds 2000 transaction     only bugs whose name contains the word
 *   npm run plant -- --quick                      only bugs that `npm test` should find
 *
 * If a bug's entry names a test, that test is run instead of the simulator and must fail. The exit
 * code is 1 if any bug was missed. The script exits immediately if the code that a bug replaces no
 * longer exists.
 *
 * `planted/hints.json` records the seed or the test that found each bug, and the next run tries
 * that first. A hint only saves time: if it no longer finds the bug, the whole search follows.
 * With `--quick` it does not: only hints that are part of `npm test` run, and as they do there.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { type PlantedBug, plantedBugs } from './planted/bugs.ts';
import { groups, isIn } from './test-groups.ts';

const root = join(import.meta.dirname, '..');
const hintsPath = join(root, 'scripts', 'planted', 'hints.json');
const seedsUsual = 1000;
/** Only ends a search that hangs. */
const timeoutMs = 1_800_000;
/** These save CPU time, at the cost of longer pauses. */
const thrift = ['--single-threaded-gc', '--max-semi-space-size=64'];

interface Search {
  /** Node's arguments. */
  readonly args: readonly string[];
  /**
   * Matches the whole report of a failure, and captures the hint. The exit code is not used,
   * because it is also nonzero for a program that fails to start, which has not found the bug.
   */
  readonly report: RegExp;
}

/** Returns the file with the bug injected. Throws unless `bug.text` occurs exactly once. */
export function plant(bug: PlantedBug): string {
  const source = readFileSync(join(root, 'src', bug.file), 'utf8');
  const pattern = bug.text.split(/\s+/).map(RegExp.escape).join('\\s+');
  const pieces = source.split(new RegExp(pattern));
  if (pieces.length !== 2) {
    throw new Error(`'${bug.name}': ${bug.file} has its text ${pieces.length - 1} times`);
  }
  return pieces.join(bug.by);
}

/** Injects the bug, and returns the report of the first search that finds it. */
async function hunt(bug: PlantedBug, copy: string, searches: readonly Search[]) {
  const file = join(copy, 'src', bug.file);
  const original = readFileSync(file, 'utf8');
  writeFileSync(file, plant(bug));
  let found: RegExpExecArray | null = null;
  for (const search of searches) found ??= await runUntilFailure(search, copy);
  writeFileSync(file, original);
  return found;
}

async function runUntilFailure({ args, report }: Search, copy: string) {
  const child = spawn(process.execPath, [...thrift, ...args], {
    cwd: copy,
    env: { ...process.env, NODE_COMPILE_CACHE: join(copy, 'cache') },
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text) => {
    output += text;
    if (report.test(output)) child.kill('SIGKILL');
  });
  await once(child, 'close');
  return report.exec(output);
}

/** Returns the search that the hint suggests, if there is one, and then the whole search. */
function searchesFor(bug: PlantedBug, seeds: number, hint: string | undefined): Search[] {
  const { matrix, profile, test, world } = bug;
  if (matrix !== undefined) {
    const part = [matrix.cases, '--commands', matrix.commands, '--until-failure'];
    const report = /^[1-9]\d* of \d+ cases failed/m;
    return [{ args: ['test/matrix/main.ts', ...part], report }];
  }
  if (test !== undefined) {
    const filters = hint === undefined ? [] : [[`--test-name-pattern=^${RegExp.escape(hint)}$`]];
    return [...filters, []].map((filter) => ({
      args: ['--test-reporter=tap', ...filter, posix.join('src', test)],
      report: /^ *not ok \d+ - (.*)\n[\s\S]*?^ *\.\.\.$/m,
    }));
  }
  const options = ['--until-failure', world ?? '--replication'];
  if (profile !== undefined) options.push('--profile', profile);
  const ranges = hint === undefined ? [] : [[...hint.split(' '), '--seeds', '1']];
  // A bug that the plain environment shows may be rarer in the drawn ones, so both are searched.
  const whole = ['1', '--seeds', `${seeds}`];
  const wholes = hint?.endsWith('--plain') ? [[...whole, '--plain'], whole] : [whole];
  return [...ranges, ...wholes].map((range) => ({
    args: ['src/platforms/sim/main.ts', ...range, ...options],
    report: /^seed (\d+(?: --plain)?)\n[^\n]*\n/m,
  }));
}

/** `npm test` plays seed 1 of each topology in the plain environment. */
function isHintQuick({ profile, test }: PlantedBug, hint: string | undefined): boolean {
  if (test !== undefined) return isIn(posix.join('src', test), groups.quick);
  return hint === '1 --plain' && profile === undefined;
}

export function copyOfProject(): string {
  const copy = mkdtempSync(join(tmpdir(), 'planted-'));
  // Node resolves a link before it imports, so code that imports the sources must be copied too.
  const filter = (path: string): boolean => !path.endsWith('node_modules');
  for (const name of ['bench', 'scripts', 'src', 'test']) {
    cpSync(join(root, name), join(copy, name), { recursive: true, filter });
  }
  writeFileSync(join(copy, 'package.json'), '{ "type": "module" }\n');
  for (const name of ['node_modules', 'docs']) {
    symlinkSync(join(root, name), join(copy, name), 'junction');
  }
  return copy;
}

async function main(args: readonly string[]): Promise<void> {
  const words = args.filter((arg) => arg !== '--quick');
  const isQuick = words.length < args.length;
  if (isQuick) process.env.STARLING_QUICK = '1';
  const hints: Record<string, string | undefined> = JSON.parse(readFileSync(hintsPath, 'utf8'));
  const at = words.indexOf('--seeds');
  const seeds = at < 0 ? seedsUsual : Number(words[at + 1]);
  const names = words.filter((_, i) => at < 0 || (i !== at && i !== at + 1));
  const bugs = plantedBugs
    .filter(({ name }) => names.length === 0 || names.some((word) => name.includes(word)))
    .filter((bug) => !isQuick || isHintQuick(bug, hints[bug.name]));
  for (const bug of bugs) plant(bug);
  const copy = copyOfProject();
  const allNames = plantedBugs.map(({ name }) => name);
  let found = 0;
  for (const bug of bugs) {
    const searches = searchesFor(bug, seeds, hints[bug.name]);
    const report = await hunt(bug, copy, isQuick ? searches.slice(0, 1) : searches);
    console.log(`${report === null ? 'MISSED' : 'found '}  ${bug.name} (${bug.about})`);
    if (report === null) continue;
    found++;
    const [, violation = ''] =
      /^(?:violation of |.* problems\n +| *error: (?:\|-\n *)?)(.*)$/m.exec(report.input) ?? [];
    console.log(`        ${report[0].trim().split('\n')[0]}: ${violation}`);
    hints[bug.name] = report[1];
    writeFileSync(hintsPath, `${JSON.stringify(hints, allNames, 2)}\n`);
  }
  rmSync(copy, { recursive: true });
  console.log(`${found} of ${bugs.length} bugs found`);
  process.exitCode = found === bugs.length ? 0 : 1;
}

if (import.meta.main) await main(process.argv.slice(2));
