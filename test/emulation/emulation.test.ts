/**
 * Runs the tests of the platform, the test kit and persistence with the rules of macOS and Windows.
 * The rules are preloaded into every process and thread that a test starts. Needs Linux.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { buildSync } from 'esbuild';
import { cacheDirectory, root } from '../../scripts/project.ts';

const timeoutMs = 300_000;

const onBoth = ['src/platforms/node/disk', 'test/system/portability'];
/** To save time, a file runs only with the rules that bear on it most. */
const files = {
  macos: [
    ...['host', 'locks/locks', 'network/network', 'working-directory'].map(
      (name) => `src/platforms/node/${name}`,
    ),
    'test/system/start-server',
  ],
  windows: ['append-only', 'restoring', 'saving', 'spill-files'].map(
    (name) => `test/system/${name}`,
  ),
};

/** Programs that succeed on Linux, and the errors that show that the rules are in force. */
const probes = {
  macos: [
    ['EADDRNOTAVAIL', "net.createServer().listen(0, '127.0.0.2').unref()"],
    ['ENOENT', "fs.readdirSync('/proc/self')"],
  ],
  windows: [
    ['EPERM', "fs.ftruncateSync(fs.openSync('a', 'a'))"],
    ['EPERM', "fs.openSync('a', 'w'); fs.openSync('b', 'w'); fs.renameSync('a', 'b')"],
    ...["fs.unlinkSync('t')", "fs.renameSync('t', 'u')"].map((vacate) => [
      'tunneled true',
      `const made = () => (fs.writeFileSync('t', ''), fs.statSync('t').birthtimeMs), first = made();
      setTimeout(() => (${vacate}, console.log('tunneled', made() === first)), 50)`,
    ]),
  ],
};

for (const system of ['macos', 'windows'] as const) {
  // Every kind of worker thread honors `--require`, which needs CommonJS.
  const directory = join(cacheDirectory, 'emulation');
  const outfile = join(directory, `${system}.cjs`);
  const entryPoints = [join(import.meta.dirname, `${system}.ts`)];
  buildSync({ entryPoints, outfile, bundle: true, platform: 'node' });
  const NODE_OPTIONS = `--require ${JSON.stringify(outfile)}`;
  const env = { ...process.env, NODE_OPTIONS, NODE_TEST_CONTEXT: undefined };
  const run = (args: readonly string[], cwd?: string) =>
    new Promise<{ hasFailed: boolean; output: string }>((resolve) => {
      execFile(process.execPath, args, { cwd, env, timeout: timeoutMs }, (error, stdout, stderr) =>
        resolve({ hasFailed: error !== null, output: stdout + stderr }),
      );
    });

  test(`${system}: the rules apply, also in a worker thread`, async () => {
    for (const [code, probe] of probes[system]) {
      const program = `const fs = require('node:fs'), net = require('node:net'); ${probe}`;
      const start = 'new worker_threads.Worker(process.argv[1], { eval: true, env: {} })';
      assert.match((await run(['-e', start, program], directory)).output, new RegExp(code), probe);
    }
  });

  for (const name of [...onBoth, ...files[system]]) {
    test(`${system}: ${name}`, async (t) => {
      const options = ['--no-concurrent-recompilation', '--test-reporter=tap'];
      const { hasFailed, output } = await run([...options, join(root, `${name}.test.ts`)]);
      assert(!hasFailed, output);
      assert.match(output, /^# pass [1-9]/m);
      for (const [, left] of output.matchAll(/^ *ok \d+ - (.*) # SKIP/gm)) {
        t.diagnostic(`does not apply: ${left}`);
      }
    });
  }
}
