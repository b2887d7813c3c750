/**
 * Runs the examples, the test runner presets and the samples in the testing manual, using the real
 * test runners and the shipped package.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { parse } from 'yaml';
import { blocksFor } from '../compat/manual/blocks.ts';
import { freePort } from '../system/ports.ts';
import { manualSamples } from './manual-samples.ts';
import { packed, root } from './projects.ts';

const scratch = mkdtempSync(join(tmpdir(), 'starling-runners-'));
const project = join(scratch, 'examples');
after(() => rmSync(scratch, { recursive: true, force: true }));

/** Returns the output of a shell command, after checking its exit status. */
function sh(cwd: string, command: string, expectedStatus = 0): string {
  // A test runner behaves differently if NODE_TEST_CONTEXT tells it that it is inside another.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  env.PATH = `${join(project, 'node_modules', '.bin')}${delimiter}${env.PATH}`;
  const options = { cwd, env, shell: true, encoding: 'utf8', timeout: 400_000 } as const;
  const { status, stderr, stdout } = spawnSync(command, options);
  const output = stripVTControlCharacters(stdout + stderr);
  assert.equal(status, expectedStatus, `${command}\n${output}`);
  return output;
}

function directoryWith(name: string, files: Readonly<Record<string, string>>): string {
  const directory = join(project, 'runners', name);
  mkdirSync(directory);
  for (const [file, text] of Object.entries(files)) writeFileSync(join(directory, file), text);
  return directory;
}

cpSync(join(root, 'examples'), project, {
  recursive: true,
  filter: (path) => !/(?:node_modules|package-lock\.json)$/.test(path),
});
const tarballPath = await packed();
const tarball = `file:${tarballPath}`;
const manifest = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8'));
// This package adds the libraries of the manual, and TypeScript 5, in which `module: commonjs`
// still selects the module resolution that ignores `exports`. Its lock file pins the examples'
// libraries.
const pinned = join(root, 'test', 'package', 'runners');
const { devDependencies } = JSON.parse(readFileSync(join(pinned, 'package.json'), 'utf8'));
for (const [name, version] of Object.entries(manifest.devDependencies)) {
  if (name !== 'starling') assert.equal(devDependencies[name], version, `${name} in ${pinned}`);
}
manifest.devDependencies = { ...devDependencies, starling: tarball, renamed: tarball };
writeFileSync(join(project, 'package.json'), JSON.stringify(manifest));
cpSync(join(pinned, 'package-lock.json'), join(project, 'package-lock.json'));
sh(project, 'npm install --no-audit --no-fund --prefer-offline --loglevel=error');

/** For each npm script, the output with which its test runner reports success. */
const passed = {
  test: /Test Files\s+8 passed/,
  vitest: /Tests\s+4 passed/,
  jest: /Tests:\s+4 passed/,
  'jest-modules': /Tests:\s+4 passed/,
  'node-test': /pass 2\n/,
  bun: /2 pass\n/,
};

for (const [script, pattern] of Object.entries(passed)) {
  test(`the examples of npm run ${script} pass`, () => {
    assert.match(sh(project, `npm run --silent ${script}`), pattern);
  });
}

test('a second Jest file shares an embedded database that is open with the same options', () => {
  const text = `test('opens', async () => {
    const url = require('node:url').pathToFileURL('data');
    const db = await require('starling/embedded').open(url, { appendfsync: 'always' });
    const [count] = await db.transaction([['INCR', 'n']]);
    console.log('count ' + count, await db.connection().call('PING'));
  });`;
  const files = { 'package.json': '{}', 'a.test.js': text, 'b.test.js': text };
  assert.match(sh(directoryWith('embedded', files), 'jest --runInBand'), /count 2 PONG/);
});

test("an embedded database opens under Yarn Plug'n'Play", () => {
  const body = `(async () => {
    for (const inline of [false, true]) {
      const db = await open('data', { inline });
      console.log('count ' + (await db.call('INCR', 'n')));
      await db.close();
    }
  })();`;
  const directory = directoryWith('yarn', {
    'package.json': JSON.stringify({ type: 'module', dependencies: { starling: tarball } }),
    'yarn.lock': '',
    '.yarnrc.yml': 'enableNetwork: false\nenableTelemetry: false\nglobalFolder: ./global\n',
    'main.cjs': `const { open } = require('starling/embedded');${body}`,
    'main.js': `import { open } from 'starling/embedded';${body}`,
  });
  const command = 'yarn install --no-immutable && yarn node main.cjs && yarn node main.js';
  assert.match(sh(directory, command), /count 4/);
});

/**
 * One test fails on purpose. The others check the state that is left after the failing test and
 * after a concurrent test ends.
 */
const presetTests = `
  const redis = new Redis(process.env.REDIS_URL);
  const startMs = Date.now();
  afterAll(() => redis.quit());
  test.skip('is skipped', () => {});
  test('passes', () => redis.set('passing', 1));
  test('fails', async () => {
    const group = await startReplicas();
    await group.replicas[0].kill();
    await group.close();
    await redis.set('failing', 1);
    await server.clock.travel('1 day');
    await server.pause();
    throw new Error('on purpose');
  });
  test('starts clean', async () => {
    expect([await redis.dbsize(), Date.now() - startMs < 3600000]).toEqual([0, true]);
  });
  test.concurrent('ends first', () => redis.ping());
  test.concurrent('keeps its data meanwhile', async () => {
    await redis.set('kept', 1);
    await redis.blpop('nothing', 0.2);
    expect(await redis.get('kept')).toBe('1');
  });`;

function assertEventLog(output: string): void {
  assert.match(output, /> SET failing 1\s+\* clock advanced by 86400000 ms\s+\* paused/i);
  assert.match(output, /Event log of group 1:\s+.*: killed/);
  assert.doesNotMatch(output, /> SET passing/i);
}

test('the Vitest preset prints the event log, under any package name and without isolation', () => {
  const file = `import { Redis } from 'ioredis';
    import { startReplicas } from 'renamed';
    import { server } from 'renamed/vitest';
    import { afterAll, expect, test } from 'vitest';
    ${presetTests}`;
  const directory = directoryWith('failing-vitest', {
    'vitest.config.js': "export default { test: { setupFiles: ['renamed/vitest'] } };",
    'one.test.js': file,
    'two.test.js': file,
  });
  const output = sh(
    directory,
    'vitest run --testTimeout 60000 --no-isolate --maxWorkers 1 --pool threads',
    1,
  );
  assert.match(output, /Tests\s+2 failed \| 8 passed/);
  assertEventLog(output);
});

test('the Jest preset prints the event log, under any package name', () => {
  const directory = directoryWith('failing-jest', {
    'jest.config.cjs': "module.exports = { testEnvironment: 'renamed/jest' };",
    'one.test.cjs': `const { Redis } = require('ioredis');
      const { startReplicas } = require('renamed');
      const { server } = require('renamed/jest');
      ${presetTests}`,
  });
  const output = sh(directory, 'jest --testTimeout 60000 --config jest.config.cjs', 1);
  assert.match(output, /Tests:\s+1 failed, 1 skipped, 4 passed/);
  assertEventLog(output);
});

test('the types of the lab and the Jest preset resolve with module: commonjs', () => {
  const directory = directoryWith('types', {
    'use.ts': `import { server } from 'starling/jest';
      import { lab } from 'starling/lab';
      const run: () => void | Promise<void> = () => lab.explore(async () => server.port);
      void lab.explore(async ({ startServer }) => (await startServer()).delay('1 s'))
        .then(({ seeds }) => seeds.toFixed());
      // @ts-expect-error
      void lab.missing;`,
  });
  const types = `--types node --typeRoots "${join(root, 'node_modules', '@types')}"`;
  const options = '--noEmit --strict --skipLibCheck --module commonjs --target es2022';
  assert.equal(sh(directory, `tsc ${options} ${types} use.ts`), '');
});

test('the global installation of the manual provides the programs', () => {
  const [block] = blocksFor('test/package/runners.test.ts', 'getting-started.md');
  const [build, install] = block.trim().split('\n');
  // The build command is slow, so only check that it is in the README. readme.test.ts runs it.
  assert.ok(readFileSync(join(root, 'README.md'), 'utf8').includes(`\n${build} `), build);
  const prefix = join(scratch, 'global');
  sh(dirname(tarballPath), `${install} --prefix "${prefix}" --offline`);
  const bin = process.platform === 'win32' ? prefix : join(prefix, 'bin');
  assert.match(sh(scratch, `"${join(bin, 'starling-server')}" --version`), /^Redis /);
});

test('the samples of the manual run as they are printed', async () => {
  const samples = manualSamples();
  const scripts = samples.filter(({ language }) => language === 'js');
  const directory = directoryWith('manual', {
    ...Object.fromEntries(scripts.map(({ name, text }) => [name, text])),
    'package.json': JSON.stringify({ type: 'module', scripts: { test: 'echo "$REDIS_URL"' } }),
  });
  const tests = scripts.filter(({ name }) => name.includes('.test.'));
  const namesWith = (word: string): string[] =>
    tests.filter(({ text }) => text.includes(word)).map(({ name }) => name);
  const [vitest, jest, node] = ["'vitest'", "'starling/jest'", "'node:test'"].map(namesWith);
  assert.equal(new Set([...vitest, ...jest, ...node]).size, tests.length);
  const files = new RegExp(`Test Files\\s+${vitest.length} passed`);
  assert.match(sh(directory, `vitest run --testTimeout 60000 ${vitest.join(' ')}`), files);
  sh(directory, `jest --testTimeout 60000 ${jest.join(' ')}`);
  sh(directory, `node --test ${node.join(' ')}`);
  const commands = samples.filter(({ language }) => language === 'sh');
  const [workflow] = samples.filter(({ language }) => language === 'yaml');
  const lastStep: string = parse(workflow.text).jobs.test.steps.at(-1).run;
  for (const line of [...commands.flatMap(({ text }) => text.trim().split('\n')), lastStep]) {
    const command = line.replace('--port 6379', `--port ${await freePort()}`);
    assert.match(sh(directory, command), /^redis:\/\/127\.0\.0\.1:\d+$/m);
  }
});

test("the manual's set-up files give a server to Mocha, and to globalSetup of Vitest and Jest", () => {
  const count = `it('counts', async () => {
    const redis = new (require('ioredis'))(process.env.REDIS_URL ?? '/no-server');
    console.log('count', await redis.incr('count'), 'so far');
    await redis.quit();
  });`;
  const directory = directoryWith('set-up', {
    ...Object.fromEntries(
      manualSamples()
        .filter(({ language, name }) => language === 'js' && !/\.(?:test|config)\./.test(name))
        .map(({ name, text }) => [name, text]),
    ),
    'package.json': '{ "type": "module" }',
    'a.test.cjs': count,
    'b.test.cjs': count,
    'vitest.config.js': "export default { test: { globalSetup: './global-setup.js' } };",
    'jest.config.json': JSON.stringify({
      globalSetup: './start-redis.cjs',
      globalTeardown: './stop-redis.cjs',
    }),
  });
  const counts = (command: string): string[] | undefined =>
    sh(directory, command)
      .match(/(?<=count )\d(?= so far)/g)
      ?.sort();
  const mocha = 'mocha --timeout 60000 --require ./redis-hooks.js a.test.cjs b.test.cjs';
  assert.deepEqual(counts(mocha), ['1', '1']);
  assert.deepEqual(counts(`${mocha} --parallel --jobs 2`), ['1', '1']);
  assert.deepEqual(counts('vitest run --globals --testTimeout 60000'), ['1', '2']);
  assert.deepEqual(counts('jest --testTimeout 60000 --maxWorkers 2'), ['1', '2']);
});
