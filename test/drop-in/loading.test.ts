/**
 * Checks how often the real runners compile the package's main script, and whether V8 accepts its
 * code cache. The runners get a heap limit, which is a V8 flag.
 */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { install, libraries, run, workspace } from './projects.ts';

const top = workspace();
install(top, { ioredis: 'ioredis', vitest: 'vitest' });
const log = join(top, 'compilations');
const hook = join(top, 'hook.cjs');
writeFileSync(
  hook,
  `const vm = require('node:vm');
  vm.Script = class extends vm.Script {
    constructor(text, options) {
      super(text, options);
      if (!/main-\\w+\\.cjs$/.test(options?.filename)) return;
      const outcome = this.cachedDataRejected === false ? 'cached' : 'compiled';
      require('node:fs').appendFileSync(${JSON.stringify(log)}, outcome + '\\n');
    }
  };`,
);
process.env.NODE_OPTIONS = `--max-old-space-size=1024 --require ${JSON.stringify(hook)}`;
process.env.STARLING_CACHE_DIR = join(top, 'caches');
// The first process with these flags makes the cache.
const first = "require('starling'); process.getActiveResourcesInfo().join()";
const leftByFirst = run(top, process.execPath, '--print', first);

test('making the cache leaves no timer', () => assert.doesNotMatch(leftByFirst, /Timeout/));

const body = `test('has its own instance of the package', async () => {
  expect(startServer.isUsed).toBeUndefined();
  startServer.isUsed = true;
  const server = await startServer();
  const redis = new Redis(server.ioredis);
  await redis.set('key', 'value');
  await redis.quit();
  expect(server.commands).toStrictEqual([['SET', 'key', 'value']]);
  await server.close();
  await expect(startServer({ port: 'none' })).rejects.toBeInstanceOf(Error);
}, 60_000);`;

/** Runs two test files that begin with `head`. */
function compilations(name: string, head: string, ...args: readonly string[]): string {
  const directory = join(top, name);
  mkdirSync(directory);
  writeFileSync(join(directory, 'package.json'), '{}');
  for (const file of ['a.test.js', 'b.test.js']) writeFileSync(join(directory, file), head + body);
  writeFileSync(log, '');
  assert.match(run(directory, process.execPath, ...args), /Tests:?\s+2 passed/);
  return readFileSync(log, 'utf8');
}

test('Jest loads the server once for all files and entry points, from the cache', () => {
  const head = `const { startServer } = require('starling');
    const Redis = require('ioredis');
    require('starling/lab');`;
  const jest = [join(libraries, 'jest', 'bin', 'jest.js'), '--runInBand', '--env=starling/jest'];
  const cache = `--cacheDirectory=${join(top, 'jest-cache')}`;
  assert.equal(compilations('jest', head, ...jest, cache), 'cached\n');
});

test('a closed server does not keep its Jest sandbox alive', () => {
  const head = "const { startServer } = require('starling'); const Redis = require('ioredis');";
  const jest = [join(libraries, 'jest', 'bin', 'jest.js'), '--runInBand', '--detectLeaks'];
  const cache = `--cacheDirectory=${join(top, 'jest-cache')}`;
  assert.equal(compilations('leaks', head, ...jest, cache), 'cached\n');
});

test("Vitest's vmForks pool does the same", () => {
  const head = `import { startServer } from 'starling';
    import Redis from 'ioredis';
    import { expect, test } from 'vitest';`;
  const vitest = [join(libraries, 'vitest', 'vitest.mjs'), 'run', '--pool=vmForks'];
  // Its workers have V8 flags of their own, so the first run may have to make another cache.
  assert.match(compilations('first', head, ...vitest, '--maxWorkers=1'), /^\w+\n$/);
  assert.equal(compilations('second', head, ...vitest, '--maxWorkers=1'), 'cached\n');
});
