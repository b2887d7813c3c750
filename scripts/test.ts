/**
 * Runs one group of tests; `test-groups.ts` defines the groups.
 *
 *   npm test -- [--full] [--GROUP] [--without-GROUP]... [WORD]...
 *
 * With words, a file runs only if its path contains one of them. Without a group, the quick tests
 * run, or the tests of all groups that match the words. `--help` lists the groups.
 */
import { availableParallelism } from 'node:os';
import { join, posix } from 'node:path';
import { installLibraries } from './libraries.ts';
import { cacheDirectory, root, testFiles } from './project.ts';
import { alone, batched } from './test-batches.ts';
import { checkGroups, groups, isIn, type TestGroup, warmingUp } from './test-groups.ts';
import { runPool } from './test-pool.ts';
import { type Command, type Job, killJobs } from './test-process.ts';

/** A file or batch of unit tests that takes longer than this is assumed to hang. */
const usualTimeoutMs = 300_000;
/**
 * The timeout for all other groups. It also applies to unit test files that are selected by name,
 * because they may be running many simulator seeds.
 */
const longTimeoutMs = process.env.STARLING_THOROUGH === '1' ? 1_800_000 : 900_000;
/**
 * At exit, Node can deadlock waiting for V8's compiler thread, which is itself waiting for a
 * garbage collection on the main thread (nodejs/node #54918). Without this flag, about one test
 * file in several hundred hangs. The flag applies to each test process, but not to the servers that
 * tests start.
 */
const avoidExitDeadlock = '--no-concurrent-recompilation';
/** These save CPU time, at the cost of longer pauses. */
const thrift = ['--single-threaded-gc', '--max-semi-space-size=64'];

const usage = `npm test -- [--full] [--GROUP] [--without-GROUP]... [WORD]...

Runs the quick tests, or a group. With words, runs the files whose path contains one of them: those
of the group, or else those of all groups. With --full, the quick files run their slow tests too.

${Object.entries(groups)
  .map(([name, { about }]) => `  --${name.padEnd(14)}${about}`)
  .join('\n')}`;

function groupNamed(name: string): TestGroup {
  if (Object.hasOwn(groups, name)) return groups[name];
  return fail(`there is no group ${name}: expected one of ${Object.keys(groups).join(', ')}`);
}

function fail(complaint: string): never {
  console.error(complaint);
  process.exit(1);
}

/** One core is left for the servers, except that unit and system tests use both of two cores. */
function concurrencyOf({ isParallel }: TestGroup): number {
  const cores = availableParallelism();
  return isParallel && cores === 2 ? 2 : Math.max(1, cores - 1);
}

function limitsOf(group: TestGroup, timeoutMs: number): Pick<Command, 'options' | 'timeoutMs'> {
  if (group.hasNoDeadlines) return { options: [avoidExitDeadlock, ...thrift] };
  return { options: [avoidExitDeadlock], timeoutMs };
}

function environmentOf(name: string, { files }: Job): NodeJS.ProcessEnv {
  // Tests start thousands of servers, of which many are idle for a while.
  const usesDefaults = files.every((file) => isIn(file, warmingUp));
  return {
    ...(!usesDefaults && { STARLING_WARM_UP: 'no' }),
    // Without a cache, each process would spend seconds removing the types from the sources.
    NODE_COMPILE_CACHE: join(cacheDirectory, 'compiled'),
    ...process.env,
    // `coverage.ts` runs this program as a test file, which would change the format of the reports.
    NODE_TEST_CONTEXT: undefined,
    ...(name === 'libuv' && { STARLING_NETWORK_BACKEND: 'libuv' }),
    STARLING_QUICK: name === 'quick' && !isFull ? '1' : undefined,
  };
}

const isFull = process.argv.includes('--full');
const args = process.argv.slice(2).filter((arg) => arg !== '--full');
if (args.includes('--help')) {
  console.log(usage);
  process.exit(0);
}
const words = args
  .filter((arg) => !arg.startsWith('--'))
  .map((word) => posix.normalize(word.replaceAll('\\', '/')));
const omitted = args
  .filter((arg) => arg.startsWith('--without-'))
  .map((arg) => groupNamed(arg.slice('--without-'.length)));
const [flag, second] = args.filter((arg) => arg.startsWith('--') && !arg.startsWith('--without-'));
if (second !== undefined) fail(`expected one group, but found ${flag} and ${second}`);
const name = flag?.slice(2) ?? (words.length > 0 ? 'unit' : 'quick');
const group = groupNamed(name);
const searchesAllGroups = flag === undefined && words.length > 0;

const tests = testFiles();
checkGroups(tests);
const chosen = tests
  .filter((file) => searchesAllGroups || isIn(file, group))
  .filter((file) => !omitted.some((it) => isIn(file, it)))
  .filter((file) => words.length === 0 || words.some((word) => file.includes(word)));
if (chosen.length === 0) fail('no tests found');
for (const word of words) {
  if (!chosen.some((file) => file.includes(word))) fail(`no tests found for ${word}`);
}

// A file that only a word selected still needs the libraries and the quiet that its group provides.
const involved = searchesAllGroups
  ? Object.values(groups).filter((it) => !it.repeats && chosen.some((file) => isIn(file, it)))
  : [group];
for (const { libraries } of involved) if (libraries !== undefined) installLibraries(libraries);
const isUnit = name === 'unit' || name === 'quick';
if (!isUnit || chosen.some((file) => file.startsWith('test/'))) {
  await (await import('./bundle.ts')).bundleIfOld();
  process.env.STARLING_BUNDLED = root;
}
const timeoutMs = isUnit && !isFull && words.length === 0 ? usualTimeoutMs : longTimeoutMs;
const command: Omit<Command, 'env'> = {
  cwd: root,
  format: process.stdout.isTTY ? 'spec' : 'tap',
  ...limitsOf(group, timeoutMs),
};
const jobs = words.length === 0 ? batched(name, chosen) : chosen.map(alone);
process.on('SIGTERM', () => {
  killJobs();
  process.exit(143);
});
const hasPassed = await runPool(jobs, {
  group: name,
  resultsDirectory: process.env.STARLING_TEST_RESULTS || join(cacheDirectory, 'test-results'),
  concurrency: Math.min(...involved.map(concurrencyOf)),
  isVerbose: words.length > 0 || Boolean(process.env.CI),
  commandFor: (job) => ({ ...command, env: environmentOf(name, job) }),
  print: console.log,
});
process.exitCode = hasPassed ? 0 : 1;
