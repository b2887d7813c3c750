/** Tests the Node.js implementation of the log. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, renameSync } from 'node:fs';
import { test } from 'node:test';
import { codeOf, on } from '../../common/platform/trial.conformance.ts';
import { nodeLog } from './log.ts';
import { nodeTrial } from './trial.conformance.ts';

test(
  'lines are appended to a file, which may be rotated meanwhile',
  on(
    () => nodeTrial({}),
    async ({ directory }) => {
      const log = nodeLog();
      assert.equal(log.toFile(`${directory}/log`), undefined);
      log.write('one');
      log.write('caf\xe9');
      renameSync(`${directory}/log`, `${directory}/log.1`);
      log.write('three');
      assert.equal(readFileSync(`${directory}/log.1`, 'latin1'), 'one\ncaf\xe9\n');
      assert.equal(readFileSync(`${directory}/log`, 'latin1'), 'three\n');
    },
  ),
);

test(
  'a file that cannot be opened is a failure, and the old destination stays',
  on(
    () => nodeTrial({}),
    async ({ directory }) => {
      const log = nodeLog();
      log.toFile(`${directory}/log`);
      assert.equal(codeOf(log.toFile(`${directory}/none/log`)), 'ENOENT');
      log.write('still here');
      assert.equal(readFileSync(`${directory}/log`, 'latin1'), 'still here\n');
    },
  ),
);

test('without a file all lines go to standard output before the process exits', () => {
  const module = new URL('./log.ts', import.meta.url).href;
  const program = `
    import { nodeLog } from '${module}';
    const log = nodeLog();
    for (let i = 0; i < 5000; i++) log.write('line ' + i + ' '.repeat(100));
    process.exit(0);`;
  const run = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
  const lines = run.stdout.toString('latin1').split('\n');
  assert.equal(lines.length, 5001);
  assert.equal(lines[4999].trimEnd(), 'line 4999');
});
