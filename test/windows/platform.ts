/**
 * Runs the platform's conformance and unit tests on Node.js for Windows under Wine. Tests that do
 * not apply there are skipped by name. I/O threads are Linux-only.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { platformDirectory, platformTestFiles } from '../runtimes/platform-files.ts';
import { scratchDirectory } from '../system/program.ts';
import type { Wine } from './wine.ts';

/** Wine is slow to load modules, and each worker thread loads its own. */
const limit = { timeout: 300_000 };

/** Runs each file as a separate subtest. */
export async function platformTests(t: TestContext, wine: Wine): Promise<void> {
  const files = platformTestFiles();
  await Promise.all(files.map((name) => t.test(name, limit, (t) => runFile(t, wine, name))));
}

async function runFile(t: TestContext, wine: Wine, name: string): Promise<void> {
  const path = join(scratchDirectory(t), 'output.txt');
  const output = openSync(path, 'w');
  const [program, ...words] = wine.words;
  const child = spawn(program, [...words, '--test-reporter=tap', join(platformDirectory, name)], {
    env: { ...process.env, ...wine.environment, NODE_TEST_CONTEXT: undefined },
    stdio: ['ignore', output, output],
  });
  closeSync(output);
  t.after(() => child.kill('SIGKILL'));
  const code = await new Promise((done) => child.once('close', done));
  const text = readFileSync(path, 'utf8');
  assert.equal(code, 0, text);
  assert.match(text, /^# pass \d+$/m);
  for (const [, skipped] of text.matchAll(/^ok \d+ - (.* # SKIP.*)$/gm)) t.diagnostic(skipped);
}
