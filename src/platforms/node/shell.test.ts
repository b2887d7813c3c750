import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../common/platform/failure.ts';
import { nodeShell } from './shell.ts';
import { onWindows } from './working-directory.ts';

const output = (command: string): Promise<string | Failure> =>
  new Promise((resolve) => nodeShell.output(command, resolve));

test('a command returns its output, and a failure reveals none of it', {
  skip: onWindows && 'the commands need a POSIX shell',
}, async () => {
  assert.equal(await output('echo "a  b"'), 'a  b\n');
  const failed = await output('echo secret; echo secret >&2; exit 3');
  assert.deepEqual(failed, new Failure('ECHILD', 'exited with status 3'));
  assert((await output('head -c 100000 /dev/zero')) instanceof Failure);
});
