/**
 * Runs one group of tests; `test-groups.ts` defines the groups.
 *
 *   node scripts/run.js scripts/test.ts [--GROUP [--without-GROUP]...] [WORD]...
 *
 * With words, a file runs only if its path contains one of them. Without a group, the unit tests
 * run, or the unit and system tests that match the words. `--src` runs every test in `src/`,
 * and `--sim` those in `src/sim`.
 *
 * Files are listed explicitly because some supported Node versions do not accept patterns in
 * `node --test`.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { installLibraries } from './libraries.ts';
import { batched } from './test-batches.ts';
import { checkGroups, groups, isListed, type TestGroup } from './test-groups.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const dist = join(root, 'dist');

/** A file or batch of unit tests that takes longer than this is assumed to hang. */
const usualTimeoutMs = 300_000;
/**
 * The timeout for all groups except the unit tests. It also applies to unit test files that are
 * selected by name, because they may be running many simulator seeds.
 */
const longTimeoutMs = process.env.STARLING_THOROUGH === '1' ? 1_800_000 : 900_000;

function groupNamed(name: string, hasWords: boolean): TestGroup {
  const { system, unit } = groups;
  if (name === 'unit' && hasWords) return { ...unit, paths: [...unit.paths, ...system.paths] };
  if (name === 'src') return { paths: ['src'], isParallel: true };
  if (name === 'sim') return { paths: ['src/sim'], isParallel: true };
  if (Object.hasOwn(groups, name)) return groups[name];
  return fail(`there is no group ${name}: expected one of ${Object.keys(groups).join(', ')}`);
}

function fail(complaint: string): never {
  console.error(complaint);
  process.exit(1);
}

async function nodeOf({ node }: TestGroup): Promise<string> {
  if (node === undefined) return process.execPath;
  return (await import('../test/runtimes/installed.ts')).installNode(node);
}

/**
 * By default Node leaves one core free, so it runs files serially on a two-core machine. Unit and
 * system tests spend much of their time waiting, so two files can run at once. `--test-concurrency`
 * was added in Node 20.10.
 */
function concurrencyOptions({ isParallel }: TestGroup): string[] {
  const [major, minor] = process.versions.node.split('.').map(Number);
  const hasOption = major > 20 || (major === 20 && minor >= 10);
  return isParallel && hasOption && availableParallelism() === 2 ? ['--test-concurrency=2'] : [];
}

const args = process.argv.slice(2);
const name = args[0]?.startsWith('--') ? args[0].slice(2) : 'unit';
const words = args.filter((arg) => !arg.startsWith('--'));
const group = groupNamed(name, words.length > 0);
const omitted = args
  .filter((arg) => arg.startsWith('--without-'))
  .flatMap((arg) => groupNamed(arg.slice('--without-'.length), false).paths);
const sources = Object.keys(JSON.parse(readFileSync(join(dist, 'compiled.json'), 'utf8')));
const tests = sources.filter((source) => source.endsWith('.test.ts')).sort();
checkGroups(tests);
const chosen = tests
  .filter((file) => isListed(file, group.paths) && !isListed(file, omitted))
  .filter((file) => words.length === 0 || words.some((word) => file.includes(word)));
if (chosen.length === 0) fail('no tests found');

if (group.libraries !== undefined) installLibraries(group.libraries);
if (name !== 'unit' || chosen.some((file) => file.startsWith('test/'))) {
  await (await import('./bundle.ts')).bundleIfOld();
}
const timeoutMs = name !== 'unit' || words.length > 0 ? longTimeoutMs : usualTimeoutMs;
const timeout = group.hasNoDeadlines ? [] : [`--test-timeout=${timeoutMs}`];
/**
 * At exit, Node can deadlock waiting for V8's compiler thread, which is itself waiting for a
 * garbage collection on the main thread (nodejs/node #54918). Without this flag, about one test
 * file in several hundred hangs. The flag applies to each test process, but not to the servers that
 * tests start.
 */
const avoidExitDeadlock = '--no-concurrent-recompilation';
/** These save CPU time, at the cost of longer pauses. */
const thrift = group.hasNoDeadlines ? ['--single-threaded-gc', '--max-semi-space-size=64'] : [];
const options = [avoidExitDeadlock, ...thrift, '--test', ...timeout, ...concurrencyOptions(group)];
const node = await nodeOf(group);
// Tests start thousands of servers, of which many are idle for a while.
process.env.STARLING_WARM_UP ??= 'no';
const env = name === 'direct' ? { ...process.env, STARLING_DIRECT_SOCKETS: '1' } : process.env;
const files = chosen.map((file) => join(dist, file.replace(/\.ts$/, '.js')));
const entries = words.length === 0 ? batched(dist, files) : files;
process.exit(spawnSync(node, [...options, ...entries], { env, stdio: 'inherit' }).status ?? 1);
