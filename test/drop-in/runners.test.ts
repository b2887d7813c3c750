/**
 * Runs the samples with the real test runners and client libraries. In most runs, Node's
 * sockets and DNS are made to fail (`no-network.cjs`), and the runner must exit by itself.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { build } from 'esbuild';
import { installBun } from '../runtimes/installed.ts';
import { install, libraries, run, samples, workspace } from './projects.ts';

const top = workspace();
const noNetwork = join(top, 'no-network.cjs');
cpSync(join(samples, 'no-network.cjs'), noNetwork);

/** In milliseconds. The runners' defaults are too short for a busy machine. */
const testTimeout = 60_000;
const latest = { ioredis: 'ioredis6', redis: 'redis' };
const oldest = { ioredis: 'ioredis-oldest', redis: 'redis-oldest' };
const nestedCore = '@keyv/redis/node_modules/@redis/client';
const keyv = {
  keyv: 'keyv',
  '@keyv/redis': '@keyv/redis',
  '@redis/client': existsSync(join(libraries, nestedCore)) ? nestedCore : '@redis/client',
};

function project(name: string, packages: Record<string, string>, files: readonly string[]): string {
  const directory = join(top, name);
  install(directory, packages);
  for (const file of files) {
    cpSync(join(samples, file), join(directory, file.replace(/^\w+\//, '')), { recursive: true });
  }
  return directory;
}

function node(cwd: string, ...args: readonly string[]): string {
  return run(cwd, process.execPath, '--require', noNetwork, ...args);
}

test('Jest: every client version, every way to replace a module, and libraries', () => {
  const clients = ['jest/ioredis.test.cjs', 'jest/redis.test.cjs'];
  const others = Object.fromEntries(
    ['bullmq', 'rate-limiter-flexible', 'socket.io', '@socket.io/redis-adapter', 'ioredis'].map(
      (name) => [name, name],
    ),
  );
  const copies = Object.fromEntries(
    ['ioredis-oldest', 'iovalkey', 'redis4', 'redis-oldest'].map((name) => [name, name]),
  );
  const replaced = ['jest/replaced.test.cjs'];
  const mapper = { '^ioredis$': 'starling/ioredis', '^redis$': 'starling/redis' };
  const projects = [
    { rootDir: project('jest-6', latest, clients) },
    { rootDir: project('jest-5', { ioredis: 'ioredis', redis: 'redis5' }, clients) },
    { rootDir: project('jest-oldest', oldest, clients) },
    { rootDir: project('jest-4', { iovalkey: 'iovalkey', redis: 'redis4' }, clients) },
    { rootDir: project('libraries', others, ['jest/libraries.test.cjs']) },
    { rootDir: project('copies', { ...latest, ...copies }, ['jest/copies.test.cjs']) },
    {
      rootDir: project('intercept', { ...latest, ...copies }, ['jest/intercept.test.cjs']),
      setupFiles: ['starling/intercept'],
    },
    { rootDir: project('realm-1', latest, ['jest/realm.test.cjs']) },
    { rootDir: project('realm-2', latest, ['jest/realm.test.cjs']) },
    { rootDir: project('keyv', keyv, ['jest/keyv.test.cjs']) },
    { rootDir: project('mocks', latest, [...replaced, 'jest/__mocks__']) },
    { rootDir: project('mapper', latest, replaced), moduleNameMapper: mapper },
    {
      rootDir: project('jsdom', latest, replaced),
      moduleNameMapper: mapper,
      testEnvironment: join(libraries, 'jest-environment-jsdom'),
      fakeTimers: { enableGlobally: true },
    },
    { rootDir: project('esm', latest, ['jest/module.test.mjs']) },
  ].map((config) => ({ ...config, transform: {}, testMatch: ['**/*.test.[cm]js'] }));
  writeFileSync(join(top, 'jest.config.json'), JSON.stringify({ projects, testTimeout }));
  const jest = join(libraries, 'jest', 'bin', 'jest.js');
  const cache = `--cacheDirectory=${join(top, 'cache')}`;
  const output = node(top, '--experimental-vm-modules', jest, '--runInBand', cache);
  assert.match(output, /Test Suites: 18 passed, 18 total/);
  assert.doesNotMatch(output, /did not exit|DeprecationWarning|console\.(?:warn|error)/);
});

test('Jest: fake timers do not stop an embedded database', () => {
  const directory = project('embedded', {}, ['jest/embedded.test.cjs']);
  const jest = join(libraries, 'jest', 'bin', 'jest.js');
  const config = JSON.stringify({ transform: {}, testMatch: ['**/*.test.cjs'], testTimeout });
  const options = ['--runInBand', `--config=${config}`, `--cacheDirectory=${join(top, 'cache')}`];
  assert.match(run(directory, process.execPath, jest, ...options), /Tests: +4 passed/);
});

test('Vitest: vi.mock, an alias, a library that is not inlined, and deadlines', () => {
  const packages = { ioredis: 'ioredis', redis: 'redis', bullmq: 'bullmq', vitest: 'vitest' };
  const files = [
    'vitest.config.mjs',
    'mock.test.mjs',
    'alias.test.mjs',
    'time.test.mjs',
    'busy.test.mjs',
    'memory.test.mjs',
  ];
  const directory = project(
    'vitest',
    packages,
    files.map((name) => `vitest/${name}`),
  );
  const timeout = `--testTimeout=${testTimeout}`;
  const vitest = join(libraries, 'vitest', 'vitest.mjs');
  assert.match(
    run(directory, process.execPath, vitest, 'run', timeout),
    /Test Files {2}5 passed \(5\)/,
  );
});

test('Vitest: files share no data without isolation', () => {
  const directory = project('shared', { ioredis: 'ioredis', vitest: 'vitest' }, []);
  for (const name of ['a', 'b', 'c']) {
    cpSync(join(samples, 'vitest', 'shared.test.mjs'), join(directory, `${name}.test.mjs`));
  }
  const flags = ['--no-isolate', '--no-file-parallelism', `--testTimeout=${testTimeout}`];
  const vitest = join(libraries, 'vitest', 'vitest.mjs');
  assert.match(run(directory, process.execPath, vitest, 'run', ...flags), /file 3/);
});

/** A new network namespace, in which nothing but the test can be at port 6379. */
const apart = [
  '-rn',
  'sh',
  '-ec',
  'ip link set lo up; ip addr add 192.0.2.1 dev lo; exec "$@"',
  'sh',
];
const skip = spawnSync('unshare', [...apart, 'true']).status !== 0 && 'needs namespaces';

test("the presets refuse a hard-coded address, but not a test's own server", { skip }, () => {
  // `test/package` runs the preset in the latest Vitest.
  const packages = { ...latest, iovalkey: 'iovalkey', redis4: 'redis4', vitest: 'vitest3' };
  const directory = project('presets', { ...packages, '@upstash/redis': '@upstash/redis' }, []);
  cpSync(join(samples, 'presets'), directory, { recursive: true });
  const warned = (...args: readonly string[]): string[] => {
    const output = run(directory, 'unshare', ...apart, process.execPath, ...args);
    const warnings = output.matchAll(/STARLING_REAL_CONNECTION\].* at (\S+), .*env\.REDIS_URL/g);
    return [...warnings].map(([, address]) => address);
  };
  const jest = [join(libraries, 'jest', 'bin', 'jest.js'), '--env=starling/jest', '--no-cache'];
  const vitest = [join(libraries, 'vitest3', 'vitest.mjs'), 'run'];
  const timeout = `--testTimeout=${testTimeout}`;
  const hard = ['localhost', '127.0.0.2', '127.0.0.3', '127.0.0.4', '127.0.0.5'];
  for (const runner of [jest, vitest]) {
    assert.deepEqual(warned('stand-ins.mjs', ...runner, timeout, 'stray'), [
      ...hard.map((host) => `${host}:6379`),
      '192.0.2.1:6380',
      'localhost:40000',
      '127.0.0.1:40001',
    ]);
  }
  assert.deepEqual(warned(...jest, timeout, 'own-server'), []);
  assert.deepEqual(warned(...vitest, timeout, 'own-thread'), []);
});

test('esbuild bundles the modules, with or without the clients', async () => {
  const directory = workspace();
  install(directory, latest);
  cpSync(join(samples, 'node', 'application.mjs'), join(directory, 'application.mjs'));
  const required = `new (require('starling/ioredis'))().ping()
    .then(() => import('./application.mjs'));`;
  writeFileSync(join(directory, 'application.cjs'), required);
  for (const [entry, outfile, external] of [
    ['application.cjs', join(top, 'required.cjs'), []],
    ['application.mjs', join(directory, 'external.mjs'), ['ioredis', 'redis']],
  ] as const) {
    await build({
      entryPoints: [join(directory, entry)],
      bundle: true,
      platform: 'node',
      format: outfile.endsWith('.mjs') ? 'esm' : 'cjs',
      external: [...external],
      outfile,
    });
    assert.equal(node(top, outfile), '2\n');
  }
});

test('the clients are found from the root of a workspace that does not hoist them', () => {
  const member = project(join('strict', 'member'), latest, ['node/application.mjs']);
  const root = join(top, 'strict');
  assert.equal(node(root, join(member, 'application.mjs')), '2\n');
  for (const [name, path] of Object.entries(latest)) {
    install(join(root, 'node_modules', '.pnpm', `${name}@6.0.0`), { [name]: path });
  }
  assert.equal(node(root, '--eval', "import('./member/application.mjs')"), '2\n');
});

test('node:test: ES modules, mock timers, and startServer without a socket', () => {
  const directory = project('node', latest, ['node/clients.test.mjs']);
  assert.match(node(directory, '--test-reporter=tap', 'clients.test.mjs'), /# pass 13\n# fail 0/);
});

test('node:test: the transport yields to a busy worker, but not between tests', () => {
  const directory = project('node-busy', latest, ['node/busy.test.mjs']);
  assert.match(node(directory, '--test-reporter=tap', 'busy.test.mjs'), /# pass 9\n# fail 0/);
});

test("clients of a test's own real server keep using it beside the drop-in", () => {
  const directory = project('real', latest, ['node/real-server.mjs']);
  const output = run(directory, process.execPath, 'real-server.mjs');
  assert.match(output, /^real real real null\n.*STARLING_REAL_CONNECTION.*createMultiDbClient/);
  assert.equal(output.match(/STARLING_REAL_CONNECTION/g)?.length, 1);
});

test('under intercept, open() and the clients of its database see the same data', () => {
  const directory = project('open', latest, ['node/open.mjs']);
  const output = run(directory, process.execPath, '--require', 'starling/intercept', 'open.mjs');
  assert.equal(output, `${'same same\n'.repeat(4)}0\n`);
});

test('a script exits by itself, but not while a command waits for its timeout or a near expiry', () => {
  const directory = project('script', latest, ['node/script.cjs']);
  assert.equal(
    node(directory, 'script.cjs'),
    'timed out: null\ndelayed: PONG\nno reply: false\nexpired: near\n',
  );
});

test('Bun: direct construction and mock.module', async () => {
  const directory = project('bun', { ...latest, iovalkey: 'iovalkey' }, ['node/bun.test.mjs']);
  assert.match(
    run(directory, await installBun(), 'test', `--timeout=${testTimeout}`),
    /3 pass\n 0 fail/,
  );
});

test('the declarations are those of the real clients, for import and for require', () => {
  checkDeclarations(latest, "import type { Redis as Real } from 'ioredis';");
  checkDeclarations(oldest, "import real = require('ioredis'); type Real = real.default;");
});

function checkDeclarations(packages: Record<string, string>, importOfReal: string): void {
  const directory = workspace();
  install(directory, packages);
  const text = `import Redis, { type RedisOptions, serverOf } from 'starling/ioredis';
    ${importOfReal}
    import redis, { createClient, serverOf as find } from 'starling/redis';
    const options: RedisOptions = { port: 1 };
    const clients: Real[] = [new Redis(), new Redis(options), new Redis({ data: { a: '1' } })];
    clients.push(new Redis('redis://a', { data: {} }), new Redis(1, 'a', { data: {} }));
    export class Derived extends Redis {}
    redis.serverOf(redis.createClient());
    export const own: Redis = clients[0];
    export const reply: Promise<string | null> = own.get('a');
    export const done: Promise<void>[] = [serverOf(own).reset(), find(createClient()).reset()];
    // @ts-expect-error: the key is missing
    own.get();`;
  for (const name of ['a.mts', 'b.cts']) writeFileSync(join(directory, name), text);
  const modules = join(import.meta.dirname, '../../node_modules');
  const how = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--types', 'node'];
  const roots = ['--typeRoots', join(modules, '@types')];
  const tsc = join(modules, 'typescript', 'bin', 'tsc');
  assert.equal(run(directory, process.execPath, tsc, ...how, ...roots, 'a.mts', 'b.cts'), '');
}
