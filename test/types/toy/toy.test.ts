import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';

test('a type that is one directory and one registration line passes the conformance test', () => {
  const { status, stderr, stdout } = spawnSync(
    process.execPath,
    [
      '--no-concurrent-recompilation',
      '--test-reporter=tap',
      `--import=${new URL('./register.ts', import.meta.url).href}`,
      join(import.meta.dirname, './samples.ts'),
    ],
    // Without NODE_TEST_CONTEXT, the child prints its results as text instead of reporting them to
    // the test runner.
    { encoding: 'utf8', env: { ...process.env, NODE_TEST_CONTEXT: undefined }, timeout: 110_000 },
  );
  assert.equal(status, 0, stdout + stderr);
  assert.match(stdout, /^# pass [1-9]\d$/m);
});
