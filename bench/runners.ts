/**
 * Measures what tests pay for Starling in new processes, with the package as it is published: it
 * has no code cache, and makes its own. Nothing is pinned to a core.
 *
 *   node bench/runners.ts queue                 a file of 20 BullMQ tests, in 20 s
 *   node bench/runners.ts files [WORD...]       the time per test file, in 3 minutes
 *
 * Words select the cells whose runner and entry point contain all of them, as in `files 'jest 30'
 * startServer`. In each cell a runner runs several equal files, one at a time. A sample is the time
 * between the ends of two files, so it includes the runner's own work and the loading of the
 * client.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { bundleIfOld } from '../scripts/bundle.ts';
import { installLibraries } from '../scripts/libraries.ts';
import { install, libraries, run, workspace } from '../test/drop-in/projects.ts';
import { record, sized } from './figures/measurement.ts';
import { amountText, report, summaryOf, summaryText } from './figures/summary.ts';
import { usualPeers } from './harness/peers.ts';
import { Server } from './harness/server.ts';

const root = join(import.meta.dirname, '..');
const runnersPackage = join('bench', 'harness', 'runners');
const queueRounds = sized(9, 1);
const filesPerCell = sized(4, 2);

/** The expression `address` gives the host and port of the server. */
function queueFile(address: string): string {
  return `import assert from 'node:assert/strict';
    import { once } from 'node:events';
    import { test } from 'node:test';
    import { Queue, Worker } from 'bullmq';
    const { host, port } = ${address};
    const options = { connection: { host, port } };
    for (let i = 0; i < 20; i++) {
      test('job ' + i, async () => {
        const name = 'queue-' + process.pid + '-' + i;
        const queue = new Queue(name, options);
        const worker = new Worker(name, async (job) => 2 * job.data.i, options);
        const completed = once(worker, 'completed');
        await queue.add('double', { i });
        assert.equal((await completed)[1], 2 * i);
        await worker.close();
        await queue.close();
      });
    }`;
}

function measureQueue(): void {
  const started = (options: string) => `await (await import('starling')).startServer(${options})`;
  const time = (address: string): number => {
    writeFileSync(join(top, 'queue.mjs'), queueFile(address));
    const startMs = performance.now();
    run(top, process.execPath, 'queue.mjs');
    return performance.now() - startMs;
  };
  const running = `{ host: '127.0.0.1', port: ${redis.port} }`;
  time(running);
  const rounds = Array.from({ length: queueRounds }, () => {
    rmSync(caches, { recursive: true, force: true });
    return [started(''), running, started(''), started('{ thread: true }')].map(time);
  });
  const [first, Redis, usual, threaded] = [0, 1, 2, 3].map((i) => rounds.map((times) => times[i]));
  for (const [name, own] of [
    ['`startServer()`', usual],
    ['`startServer({ thread: true })`', threaded],
    ['`startServer()`, first run after an installation', first],
  ] as const) {
    report({ name, unit: 'ms', better: 'lower', own, peers: { Redis } });
  }
}

interface Entry {
  /** The modules that a file loads, by the name of the variable. */
  readonly imports: Readonly<Record<string, string>>;
  readonly test: string;
  /** Configures Jest and Vitest. Other runners load `setUp` in each file, and have no preset. */
  readonly setUp?: string;
  readonly isPreset?: boolean;
}

const use = (client: string): string => `const redis = ${client};
  await redis.set('key', 'value');
  if ((await redis.get('key')) !== 'value') throw new Error('wrong reply');
  await redis.quit();`;
const useServer = (start: string): string =>
  `const server = await ${start}; ${use('new Redis(server.ioredis)')} await server.close();`;
const ioredis = { Redis: 'ioredis' };
const withApi = { ...ioredis, '{ startServer }': 'starling' };
const redisUrl = 'process.env.REDIS_URL';

const entries: Readonly<Record<string, Entry>> = {
  '`startServer()`': { imports: withApi, test: useServer('startServer()') },
  '`thread: true`': { imports: withApi, test: useServer('startServer({ thread: true })') },
  Preset: { imports: ioredis, test: use(`new Redis(${redisUrl})`), isPreset: true },
  '`/ioredis`': { imports: { Redis: 'starling/ioredis' }, test: use('new Redis()') },
  '`/intercept`': {
    imports: ioredis,
    test: use(`new Redis(${redisUrl})`),
    setUp: 'starling/intercept',
  },
  '`/lab`': {
    imports: { ...ioredis, '{ lab }': 'starling/lab' },
    test: `await lab.explore(async ({ startServer, stopFaults }) => {
      stopFaults();
      ${use('new Redis((await startServer()).ioredis)')}
    }, { seeds: 1 });`,
  },
  '`/embedded`': {
    imports: { ...ioredis, '{ open }': 'starling/embedded' },
    test: useServer("open('data-' + Math.random())"),
  },
  '`/redis`': {
    imports: { '{ createClient }': 'starling/redis' },
    test: use('await createClient().connect()'),
  },
  'Redis, ioredis': { imports: ioredis, test: use(`new Redis(${redisUrl})`) },
  'Redis, node-redis': {
    imports: { '{ createClient }': 'redis' },
    test: use(`await createClient({ url: ${redisUrl} }).connect()`),
  },
};

interface Runner {
  readonly name: string;
  readonly kind: 'jest' | 'vitest' | 'mocha' | 'node';
  /** Its name in `runnersPackage`. */
  readonly library?: string;
  readonly flags?: readonly string[];
  readonly nodeOptions?: string;
}

const jest = (n: number): Runner => ({ name: `Jest ${n}`, kind: 'jest', library: `jest${n}` });
const vitest = (n: number): Runner => ({
  name: `Vitest ${n}`,
  kind: 'vitest',
  library: `vitest${n}`,
});
const latest: readonly Runner[] = [
  jest(30),
  vitest(5),
  { name: 'Mocha 12', kind: 'mocha', library: 'mocha' },
  { name: '`node:test`', kind: 'node' },
];
const nodeOptions = '--max-old-space-size=4096';
const runners: readonly Runner[] = [
  ...[jest(28), jest(29), latest[0], vitest(3), vitest(4), latest[1]],
  { ...vitest(5), name: 'Vitest 5, `vmThreads`', flags: ['--pool=vmThreads'] },
  ...latest.slice(2),
  ...latest.map((runner) => ({ ...runner, name: `${runner.name}, heap limit`, nodeOptions })),
];

function testFile({ kind }: Runner, { imports, setUp, test }: Entry): string {
  const modules = Object.entries({ ...imports, '{ appendFileSync }': 'node:fs' });
  const head = {
    jest: '',
    vitest: "import { it } from 'vitest';",
    mocha: setUp ? `import '${setUp}';` : '',
    node: `import { it } from 'node:test'; ${setUp ? `import '${setUp}';` : ''}`,
  }[kind];
  const lines = modules.map(([names, module]) =>
    kind === 'jest'
      ? `const ${names} = require('${module}');`
      : `import ${names} from '${module}';`,
  );
  return `${head}\n${lines.join('\n')}
    it('uses Redis', async () => {
      ${test}
      appendFileSync('ends', performance.timeOrigin + performance.now() + '\\n');
    });`;
}

/** Writes the runner's configuration, and returns the arguments of Node.js. */
function configure(directory: string, { flags = [], kind }: Runner, entry: Entry): string[] {
  const setupFiles = entry.setUp ? [entry.setUp] : [];
  const program = (path: string): string => join(top, 'node_modules', kind, path);
  if (kind === 'node') return ['--test', '--test-concurrency=1'];
  if (kind === 'mocha') return [program('bin/mocha.js'), '--timeout=60000', '*.test.mjs'];
  if (kind === 'vitest') {
    const test = { setupFiles: entry.isPreset ? ['starling/vitest'] : setupFiles };
    const config = `export default ${JSON.stringify({ test })};`;
    writeFileSync(join(directory, 'vitest.config.mjs'), config);
    return [program('vitest.mjs'), 'run', '--maxWorkers=1', '--testTimeout=60000', ...flags];
  }
  const testEnvironment = entry.isPreset ? 'starling/jest' : 'node';
  const cacheDirectory = join(top, 'jest-cache');
  const config = { setupFiles, testEnvironment, testTimeout: 60_000, cacheDirectory };
  writeFileSync(join(directory, 'jest.config.json'), JSON.stringify(config));
  return [program('bin/jest.js'), '--runInBand'];
}

function measureCell(runner: Runner, entry: Entry): number[] {
  const directory = join(top, 'project');
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory);
  if (runner.library !== undefined) {
    rmSync(join(top, 'node_modules', runner.kind), { force: true });
    link(top, runner.kind, join(runnersPackage, 'node_modules', runner.library));
  }
  for (let i = 0; i < filesPerCell; i++) {
    const name = `${i}.test.${runner.kind === 'jest' ? 'js' : 'mjs'}`;
    writeFileSync(join(directory, name), testFile(runner, entry));
  }
  process.env.NODE_OPTIONS = runner.nodeOptions ?? '';
  run(directory, process.execPath, ...configure(directory, runner, entry));
  const ends = readFileSync(join(directory, 'ends'), 'utf8').trim().split('\n').map(Number);
  return ends.slice(1).map((endMs, i) => endMs - ends[i]);
}

function measureFiles(words: readonly string[]): void {
  for (const runner of runners) {
    const hasPreset = runner.kind === 'jest' || runner.kind === 'vitest';
    const cells: Record<string, number[]> = {};
    for (const [name, entry] of Object.entries(entries)) {
      const title = `${runner.name}: ${name}`;
      const isWanted = words.every((word) => title.toLowerCase().includes(word.toLowerCase()));
      if (!isWanted || (entry.isPreset && !hasPreset)) continue;
      cells[name] = measureCell(runner, entry);
      console.log(`${title}: ${summaryText(summaryOf(cells[name]), amountText, 'ms')}`);
    }
    const { '`startServer()`': own, ...peers } = cells;
    if (words.length === 0) record({ name: runner.name, unit: 'ms', better: 'lower', own, peers });
  }
}

/** `path` is relative to the project's root. */
function link(directory: string, name: string, path: string): void {
  install(directory, { [name]: relative(libraries, join(root, path)) });
}

const [part, ...words] = process.argv.slice(2);
if (part !== 'queue' && part !== 'files')
  throw new Error('usage: runners.js queue | files [WORD...]');
await bundleIfOld();
if (part === 'files') installLibraries(runnersPackage);
const top = workspace();
const shipped = join(top, 'node_modules', 'starling', 'dist', 'package');
for (const name of readdirSync(shipped)) if (name.endsWith('.cache')) rmSync(join(shipped, name));
for (const name of ['bullmq', 'ioredis', 'redis']) link(top, name, join('node_modules', name));
const caches = join(top, 'caches');
const redis = await Server.start('redis', {
  program: usualPeers.get('Redis') ?? [],
  usesBothCores: true,
});
process.env.STARLING_CACHE_DIR = caches;
process.env.REDIS_URL = `redis://127.0.0.1:${redis.port}`;
try {
  if (part === 'queue') measureQueue();
  else measureFiles(words);
} finally {
  await redis.stop();
}
