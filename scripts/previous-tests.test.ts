import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { problemsIn } from './previous-tests.ts';

test('exactly the listed tests must fail, in a run that finishes', () => {
  const program = `const { describe, it } = require('node:test');
    describe('suite', () => {
      it('bad', () => Promise.reject(new Error('wrong')));
      it('good', () => {});
    });`;
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  const args = ['--test-reporter=tap', '-e', program];
  const { stdout } = spawnSync(process.execPath, args, { env, encoding: 'utf8' });
  assert.deepEqual(problemsIn(stdout, ['bad']), []);
  assert.deepEqual(problemsIn(stdout, ['good']), ['bad', 'did not fail: good']);
  assert.match(problemsIn(stdout.split('# tests')[0], ['bad'])[0], /did not finish/);
});
