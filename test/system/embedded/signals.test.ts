/** Tests that a process whose database handles signals ends as it would have without one. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const source = new URL('../../../src/api/embedded/process-end.ts', import.meta.url);
const onUnix = { skip: process.platform === 'win32' };

/** Returns the output, and the signal or exit code. */
function ending(signal: string, code = ''): unknown[] {
  const program = `import { writeSync } from 'node:fs';
    import { onProcessEnd } from '${source}';
    onProcessEnd({ needsSignals: true, beforeExit() {}, exit: () => writeSync(1, 'closed') });
    const work = setInterval(() => {}, 1e6);
    ${code}
    process.kill(process.pid, '${signal}');`;
  const args = ['--input-type=module', '-e', program];
  const ended = spawnSync(process.execPath, args, { timeout: 60_000, killSignal: 'SIGKILL' });
  return [String(ended.stdout), ended.signal ?? ended.status];
}

test("a terminal's and nodemon's signals close the database", onUnix, () => {
  for (const signal of ['SIGHUP', 'SIGUSR2']) assert.deepEqual(ending(signal), ['closed', signal]);
});

test('a signal that the application sends again after its cleanup ends it', onUnix, () => {
  const listener = `process.on('SIGTERM', async function stop(signal) {
      clearInterval(work);
      await new Promise(setImmediate);
      process.off(signal, stop).kill(process.pid, signal);
    });
    await undefined;`;
  assert.deepEqual(ending('SIGTERM', listener), ['closed', 'SIGTERM']);
});
