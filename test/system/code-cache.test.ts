/**
 * Checks that the package loads with its V8 code cache. This needs a separate process, because the
 * flags of a test process make V8 reject the cache.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { scratchDirectory } from './program.ts';

await bundleIfOld();
const shipped = dirname(fileURLToPath(import.meta.resolve('starling')));
const cacheName = readdirSync(shipped).find((name) => /^main-.*\.cache$/.test(name));

/** Prints whether the cache was accepted, a server's reply, and the location of an error. */
const program = `
  const vm = require('node:vm');
  vm.Script = class extends vm.Script {
    constructor(text, options) {
      super(text, options);
      console.log(!options.cachedData ? 'none' : this.cachedDataRejected ? 'rejected' : 'accepted');
    }
  };
  import(process.argv[1]).then(async ({ startServer }) => {
    const server = await startServer();
    const socket = require('node:net').connect(server.port, server.host);
    socket.write('PING\\r\\n');
    socket.once('data', async (reply) => {
      console.log(String(reply).trim());
      socket.destroy();
      await server.close();
      const error = await startServer({ port: -1 }).catch((error) => error);
      console.log(/\\((.*):\\d+:\\d+\\)/.exec(error.stack)[1]);
    });
  });`;

async function linesOf(
  directory: string,
  flags: readonly string[] = [],
  caches = 'off',
): Promise<string[]> {
  const args = [...flags, '--eval', program, join(directory, 'index.js')];
  const env = { ...process.env, NODE_OPTIONS: '', STARLING_CACHE_DIR: caches };
  const { stdout } = await promisify(execFile)(process.execPath, args, { env });
  return stdout.trimEnd().split('\n');
}

function copyOfPackage(t: TestContext): string {
  const directory = scratchDirectory(t);
  cpSync(shipped, directory, { recursive: true });
  return directory;
}

test('the package has a cache that V8 accepts', async () => {
  const [cache, reply] = await linesOf(shipped);
  assert.deepEqual([cache, reply], ['accepted', '+PONG']);
});

test('stack traces point to the sources if Node reads source maps', async () => {
  const [, , file] = await linesOf(shipped, ['--enable-source-maps']);
  assert.equal(file, join(import.meta.dirname, '../../src/api/testkit/index.ts'));
});

test('a cache that V8 rejects is ignored', async (t) => {
  const [cache, reply] = await linesOf(shipped, ['--no-opt']);
  assert.deepEqual([cache, reply], ['rejected', '+PONG'], 'made with other flags');
  const directory = copyOfPackage(t);
  writeFileSync(join(directory, String(cacheName)), 'no cache at all');
  assert.deepEqual((await linesOf(directory)).slice(0, 2), ['rejected', '+PONG'], 'not a cache');
});

test('the engine is not wrapped for lazy loading, which would hide its constants from V8', () => {
  const script = readdirSync(shipped).find((name) => /^main-\w+\.cjs$/.test(name));
  const text = readFileSync(join(shipped, String(script)), 'latin1').replaceAll('\\\n', '');
  assert.doesNotMatch(text, /__esm\(\{\s*"src\/\w+\/(?:base|memory|resp|structures|engine)\//);
});

test('without its own cache, the package makes one for its second start', async (t) => {
  const directory = copyOfPackage(t);
  rmSync(join(directory, String(cacheName)));
  const files = readdirSync(directory);
  const outcomes: string[][] = [];
  for (const caches of ['off', ...Array(2).fill(scratchDirectory(t))]) {
    outcomes.push((await linesOf(directory, [], caches)).slice(0, 2));
  }
  const expected = ['none', 'none', 'accepted'].map((cache) => [cache, '+PONG']);
  assert.deepEqual(outcomes, expected);
  assert.deepEqual(readdirSync(directory), files);
});

test('with other V8 flags, the package makes a cache for them', async (t) => {
  const caches = scratchDirectory(t);
  const start = async () => (await linesOf(shipped, ['--no-opt'], caches))[0];
  assert.deepEqual([await start(), await start()], ['rejected', 'accepted']);
});

test('a drop-in client makes a fuller cache than a program, and both then use it', async (t) => {
  const directory = copyOfPackage(t);
  rmSync(join(directory, String(cacheName)));
  const caches = scratchDirectory(t);
  const hook = `
    const vm = require('node:vm');
    vm.Script = class extends vm.Script {
      constructor(text, options) {
        super(text, options);
        console.log(this.cachedDataRejected ? 'rejected' : options.cachedData?.length ?? 0);
      }
    };`;
  const env = { ...process.env, FORCE_COLOR: '0', NODE_OPTIONS: '', STARLING_CACHE_DIR: caches };
  const start = async (code: string, file: string): Promise<number[]> => {
    const args = ['--eval', hook + code, join(directory, file)];
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: shipped, env });
    return stdout.trimEnd().split('\n').map(Number);
  };
  const program = () => start("require(process.argv[1]).load('program')", 'loader.cjs');
  const dropIn = () =>
    start('new (require(process.argv[1]))().dbsize().then(console.log)', 'ioredis.cjs');
  const checksumBytes = 4;
  const sizes = (): number[] =>
    readdirSync(caches)
      .sort()
      .map((name) => statSync(join(caches, name)).size - checksumBytes);
  assert.deepEqual(await program(), [0]);
  assert.deepEqual(await program(), sizes());
  const [first] = sizes();
  assert.deepEqual(await dropIn(), [first, 0]);
  const [full] = sizes();
  assert.ok(full > first, `${full} and ${first} bytes`);
  assert.deepEqual(await dropIn(), [full, 0]);
  assert.deepEqual(await program(), [full]);
});
