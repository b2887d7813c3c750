/**
 * Runs one group of compiled tests. Further arguments are filters: a file runs only if its path
 * contains one of them. `npm test -- WORD` runs the matching files of both the unit tests and the
 * system tests.
 *
 *   npm test                 unit tests
 *   npm run system-test      whole servers, real or simulated, and the fuzz tests
 *   npm run install-test     test/package: installs the package into empty projects; runs examples/
 *   npm run webpack-test     test/webpack: the package in an application that webpack has minified
 *   npm run client-test      test/clients: client libraries and the libraries built on them
 *   npm run direct-test      the tests that start a server process, on Node 26 with direct sockets
 *                            (socket system calls made through `node:ffi`)
 *   npm run runtime-test     test/runtimes: a smoke test on each supported runtime
 *   npm run windows-test     test/windows: the smoke test and the platform tests under Wine
 *   npm run console-test     test/console: the web console, in Chromium
 *   npm run compat           everything else in test/: comparisons with real Redis and Valkey
 *   npm run coverage         every test in src/, with a coverage report in dist/coverage/report
 *
 * Files are listed explicitly because some supported Node versions do not accept patterns in
 * `node --test`. A compiled test whose source has been deleted is ignored.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { installRuntimes } from '../test/runtimes/installed.ts';
import { bundleIfOld } from './bundle.ts';
import { makeCache } from './bundle-cache.ts';
import { batched } from './test-batches.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** A file or batch of unit tests that takes longer than this is assumed to hang. */
const usualTimeoutMs = 300_000;
/**
 * The timeout for all groups except the unit tests. It also applies to unit test files that are
 * selected by name, because they may be running many simulator seeds.
 */
const longTimeoutMs = 900_000;

/** The compiled tests in a directory of the project. */
function testsBelow(directory: string): string[] {
  const compiled = join(root, 'dist', directory);
  if (!existsSync(compiled)) return [];
  return readdirSync(compiled, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.js'))
    .filter((name) => existsSync(join(root, directory, name.replace(/\.js$/, '.ts'))))
    .map((name) => join(compiled, name))
    .sort();
}

const tests = join(root, 'dist', 'test') + sep;
/**
 * The directories of test/ that each option runs. All others belong to `--compat`.
 */
const groups: { readonly [option: string]: readonly string[] } = {
  '--unit': ['system', 'fuzz', 'types'],
  '--install': ['package'],
  '--webpack': ['webpack'],
  '--clients': ['clients'],
  '--runtimes': ['runtimes'],
  '--windows': ['windows'],
  '--console': ['console'],
};

/** Tests in these directories run with `--system` instead of `--unit`, to keep `npm test` quick. */
const slowDirectories = [
  'test/system',
  'test/fuzz',
  'test/types',
  'src/sim',
  'src/lab',
  'src/tools',
  'src/types',
].map((directory) => join(root, 'dist', directory) + sep);

function groupOf(file: string): string {
  if (slowDirectories.some((directory) => file.startsWith(directory))) return '--system';
  if (!file.startsWith(tests)) return '--unit';
  const [directory] = file.slice(tests.length).split(sep);
  const group = Object.keys(groups).find((option) => groups[option].includes(directory));
  return group ?? '--compat';
}

/** Matches the code with which system, fuzz and client tests start a server process. */
const serverStart =
  /new Program\(|startServer\(t\b|Server\.start\(|shippedProgram\(.starling-(?:server|sentinel)|two-networks/;

function usesDirectSockets(file: string): boolean {
  if (file.endsWith('roaming-connection.test.js')) return true;
  // This long test is left out because it is about backup files, not sockets. Killed servers and
  // failovers are also covered by shorter tests.
  if (file.endsWith('backup-hour.test.js')) return false;
  const isCandidate = file.startsWith(tests) && ['--system', '--clients'].includes(groupOf(file));
  return isCandidate && serverStart.test(readFileSync(file, 'utf8'));
}

async function nodeWithDirectSockets(): Promise<string> {
  return (await installRuntimes()).find(({ name }) => name === 'Node 26')!.words[0];
}

/**
 * Gives the bundle a code cache for another Node version, so that the servers do not each compile
 * the bundle at startup. Returns a function that removes the cache again, to keep it out of the npm
 * package.
 */
function addCodeCache(node: string): () => void {
  const directory = join(root, 'dist', 'package');
  const before = readdirSync(directory);
  makeCache(join(directory, before.find((name) => /^main-\w+\.cjs$/.test(name))!), node);
  const added = readdirSync(directory).filter((name) => !before.includes(name));
  return () => {
    for (const name of added) rmSync(join(directory, name));
  };
}

/**
 * By default Node leaves one core free, so it runs files serially on a two-core machine. Unit and
 * system tests spend much of their time waiting, so two files can run at once. `--test-concurrency`
 * was added in Node 20.10.
 */
function concurrencyOptions(group: string): string[] {
  const [major, minor] = process.versions.node.split('.').map(Number);
  const hasOption = major > 20 || (major === 20 && minor >= 10);
  return ['--unit', '--system', '--src'].includes(group) &&
    hasOption &&
    availableParallelism() === 2
    ? ['--test-concurrency=2']
    : [];
}

const args = process.argv.slice(2);
const group = args[0]?.startsWith('--') ? args[0] : '--unit';
const words = args.filter((arg) => !arg.startsWith('--'));
const sources = join(root, 'dist', 'src') + sep;
const searched = group === '--unit' && words.length > 0 ? [group, '--system'] : [group];
const files = ['src', 'scripts', 'bench', 'test']
  .flatMap(testsBelow)
  .filter((file) => {
    if (group === '--direct') return usesDirectSockets(file);
    return group === '--src' ? file.startsWith(sources) : searched.includes(groupOf(file));
  })
  .filter(
    (file) => words.length === 0 || words.some((word) => relative(root, file).includes(word)),
  );

if (files.length === 0) {
  console.error('no tests found');
  process.exit(1);
}
if (group !== '--unit' || files.some((file) => file.startsWith(tests))) await bundleIfOld();
const timeoutMs = group !== '--unit' || words.length > 0 ? longTimeoutMs : usualTimeoutMs;
const timeout = `--test-timeout=${timeoutMs}`;
/**
 * At exit, Node can deadlock waiting for V8's compiler thread, which is itself waiting for a
 * garbage collection on the main thread (nodejs/node #54918). Without this flag, about one test
 * file in several hundred hangs. The flag applies to each test process, but not to the servers that
 * tests start.
 */
const avoidExitDeadlock = '--no-concurrent-recompilation';
const options = [avoidExitDeadlock, '--test', timeout, ...concurrencyOptions(group)];
const isDirect = group === '--direct';
const node = isDirect ? await nodeWithDirectSockets() : process.execPath;
const env = isDirect ? { ...process.env, STARLING_DIRECT_SOCKETS: '1' } : process.env;
const entries = words.length === 0 ? batched(join(root, 'dist'), files) : files;
const removeCache = isDirect ? addCodeCache(node) : undefined;
const run = spawnSync(node, [...options, ...entries], { env, stdio: 'inherit' });
removeCache?.();
process.exit(run.status ?? 1);
