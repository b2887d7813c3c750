/**
 * Runs the manual's modules from the packed release: through the typed client with each client
 * library, and in the watch modes of Jest and Vitest.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { transformSync } from 'esbuild';
import { blocksFor } from '../compat/manual/blocks.ts';
import { newDirectory, packed, root, scratch } from '../package/projects.ts';
import { install, libraries, run, samples } from './projects.ts';

const unpacked = join(scratch, 'node_modules', 'starling');
mkdirSync(unpacked, { recursive: true });
run(unpacked, 'tar', '--strip-components=1', '-xzf', await packed());
const clients = [
  ...['ioredis-oldest', 'ioredis', 'ioredis6', 'iovalkey'],
  ...['redis-oldest', 'redis4', 'redis5', 'redis'],
];
install(scratch, Object.fromEntries([...clients, 'vitest'].map((name) => [name, name])));

const blocks = ['test/package/modules.test.ts', 'test/drop-in/modules.test.ts'].flatMap((path) =>
  blocksFor(path, 'embedding/modules.md'),
);
const fromPage = (name: string): string =>
  blocks.find((block) => block.startsWith(`// ${name}\n`)) ?? assert.fail(`no block ${name}`);

function project(name: string, files: Readonly<Record<string, string>>): string {
  const directory = newDirectory(name);
  for (const [file, text] of Object.entries(files)) writeFileSync(join(directory, file), text);
  return directory;
}

test('the typed client prefixes and routes keys, and keeps types, with every library', () => {
  const compiled = (name: string): string => transformSync(fromPage(name), { loader: 'ts' }).code;
  const directory = project('clients', {
    'package.json': '{ "type": "module" }',
    'lock.js': compiled('lock.ts'),
    'queue.js': compiled('queue.ts'),
  });
  cpSync(join(samples, 'node', 'modules.mjs'), join(directory, 'modules.mjs'));
  assert.match(run(directory, process.execPath, 'modules.mjs'), /pass 16\b/);
});

test("the typed client's types accept every library's clients, but not their transactions", () => {
  const uses = clients.map((name, i) => {
    const made = name.startsWith('io')
      ? [
          `new lib${i}.Cluster([])`,
          `({} as lib${i}.${name === 'ioredis-oldest' ? 'default' : 'Redis'})`,
        ]
      : [`lib${i}.createCluster({ rootNodes: [] })`, `lib${i}.createClient()`];
    return `import * as lib${i} from '${name}';
      ${made.map((client) => `commandsOf(lock, ${client});`).join('\n')}
      // @ts-expect-error
      commandsOf(lock, ${made[1]}.multi());`;
  });
  const directory = project('types', {
    'lock.ts': fromPage('lock.ts'),
    'uses.ts': `import { commandsOf } from 'starling/module';
      import lock from './lock.js';
      ${uses.join('\n')}`,
  });
  const tsc = join(root, 'node_modules', 'typescript', 'lib', 'tsc.js');
  const flags = '--noEmit --strict --skipLibCheck --module nodenext --types node'.split(' ');
  const typeRoots = ['--typeRoots', join(root, 'node_modules', '@types')];
  run(directory, process.execPath, tsc, ...flags, ...typeRoots, 'uses.ts');
});

/** A module that only the project's toolchain can load, because it imports through an alias. */
const clockModule = `import { defineModule } from 'starling/module';
  import { label } from '@/label';
  export default defineModule({ name: 'clock', commands: {
    'clock.now': { access: 'read', run: () => [label, Date.now()] },
  } });`;

const watchedFiles = (runner: string, timers: string): Record<string, string> => ({
  'package.json': '{}',
  'lock.ts': fromPage('lock.ts'),
  [`${runner}.setup.ts`]: fromPage(`${runner}.setup.ts`),
  'clock.ts': clockModule,
  'label.ts': "export const label = 'now';",
  'modules.test.ts': `import { Redis } from 'ioredis';
    import { startServer } from 'starling';
    import { server } from 'starling/${runner}';
    import { commandsOf } from 'starling/module';
    import clockModule from './clock.ts';
    import lockModule from './lock.ts';

    test('the preset has the module', async () => {
      const redis = new Redis(server.url);
      const lock = commandsOf(lockModule, redis);
      const results = await Promise.all(['ada', 'bob'].map((who) => lock.acquire(['a'], [who])));
      redis.disconnect();
      expect(results).toStrictEqual([true, false]);
      expect(server.commands[0][0]).toBe('LOCK.ACQUIRE:TYPED');
      await server.reset();
    });

    test('a handler sees fake time', async () => {
      const own = await startServer({ modules: [clockModule], listen: false });
      const redis = new Redis(own.ioredis);
      await redis.ping();
      ${timers};
      const result = await commandsOf(clockModule, redis).now();
      ${runner === 'jest' ? 'jest' : 'vi'}.useRealTimers();
      redis.disconnect();
      await own.close();
      expect(result).toStrictEqual(['now', 1000]);
    });`,
});

/** Starts a runner in watch mode, and breaks first one module and then an import of the other. */
async function watch(t: TestContext, directory: string, args: readonly string[]): Promise<void> {
  const { NODE_TEST_CONTEXT: _, CI: __, ...env } = process.env;
  const child = spawn(process.execPath, args, {
    cwd: directory,
    env,
    timeout: 240_000,
    killSignal: 'SIGKILL',
  });
  const closed = once(child, 'close');
  t.after(() => {
    child.kill('SIGKILL');
    return closed;
  });
  child.stderr.on('data', (chunk) => child.stdout.emit('data', chunk));
  const ended = new AbortController();
  void closed.then(() => ended.abort());
  const chunks = on(child.stdout, 'data', { signal: ended.signal });
  let output = '';
  const see = async (summary: RegExp): Promise<void> => {
    while (!summary.test(stripVTControlCharacters(output))) {
      output += (await chunks.next().catch(() => assert.fail(`no ${summary} in ${output}`))).value;
    }
  };
  // A runner ignores a change that arrives just as a run ends, so the file is saved until it
  // reacts.
  const edit = async (file: string, text: string, summary: RegExp): Promise<void> => {
    const save = (): void => writeFileSync(join(directory, file), text);
    const again = setInterval(save, 10_000);
    save();
    await see(summary).finally(() => clearInterval(again));
  };
  await see(/Tests:? +\d.*\n/);
  assert.match(stripVTControlCharacters(output), /Tests:? +2 passed/);
  await edit('lock.ts', fromPage('lock.ts').replace('=== 1', '=== 2'), /Tests:? +1 failed/);
  await edit('label.ts', "export const label = 'edited';", /Tests:? +2 failed/);
}

test('Jest in watch mode runs an edited module', async (t) => {
  const esbuild = createRequire(import.meta.url).resolve('esbuild');
  const directory = project('jest', {
    ...watchedFiles('jest', "jest.useFakeTimers({ now: 1000, doNotFake: ['nextTick'] })"),
    'transform.js': `const { transformSync } = require(${JSON.stringify(esbuild)});
      exports.process = (text) => transformSync(text, { loader: 'ts', format: 'cjs' });`,
    'jest.config.json': JSON.stringify({
      testEnvironment: 'starling/jest',
      setupFiles: ['./jest.setup.ts'],
      transform: { '\\.ts$': './transform.js' },
      moduleNameMapper: { '^@/(.*)': '<rootDir>/$1' },
      cacheDirectory: join(scratch, 'jest-cache'),
      testTimeout: 60_000,
      watchman: false,
    }),
  });
  await watch(t, directory, [join(libraries, 'jest/bin/jest.js'), '--watchAll', '--runInBand']);
});

test('Vitest in watch mode runs an edited module', async (t) => {
  const directory = project('vitest', {
    ...watchedFiles('vitest', "vi.useFakeTimers({ now: 1000, toFake: ['Date'] })"),
    'vitest.config.mjs': `export default {
      resolve: { alias: { '@': ${JSON.stringify(join(scratch, 'vitest'))} } },
      test: {
        setupFiles: ['./vitest.setup.ts'],
        globals: true,
        pool: 'threads',
        testTimeout: 60_000,
        hookTimeout: 60_000,
      },
    };`,
  });
  await watch(t, directory, [join(libraries, 'vitest/vitest.mjs'), '--watch']);
});

test("the drop-in clients take a module again when Vitest's files share a process", () => {
  // Each evaluation of the module has its own number, so a server with an old copy is noticed.
  const testFile = `import { Redis } from 'starling/ioredis';
    import { commandsOf } from 'starling/module';
    import { expect, test } from 'vitest';
    import module, { copy } from './copy.js';
    test('the server has the current copy', async () => {
      expect(await commandsOf(module, new Redis()).get()).toBe(copy);
    });`;
  const directory = project('shared', {
    'package.json': '{ "type": "module" }',
    'copy.js': `export const copy = (globalThis.copies = (globalThis.copies ?? 0) + 1);
      const commands = { 'copy.get': { access: 'read', run: () => copy } };
      export default { name: 'copy', commands };`,
    'setup.js': `import { loadModules } from 'starling/ioredis';
      import module from './copy.js';
      loadModules(module);`,
    'a.test.js': testFile,
    'b.test.js': testFile,
    'vitest.config.mjs': `export default { test: {
      setupFiles: ['./setup.js'],
      poolOptions: { forks: { singleFork: true } },
      testTimeout: 60_000,
    } };`,
  });
  const output = run(directory, process.execPath, join(libraries, 'vitest/vitest.mjs'), 'run');
  assert.match(stripVTControlCharacters(output), /Tests +2 passed/);
});
