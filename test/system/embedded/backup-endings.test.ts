/** Tests that each orderly end of an application uploads its last writes, and is still that end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scratchDirectory } from '../program.ts';
import { Application, runOnce } from './application.ts';

const signal = (name: string): string => `stay(); process.kill(process.pid, '${name}');`;
const onUnix = { skip: process.platform === 'win32' && 'signals cannot be caught' };

/** The mode, the code that ends the application, and its exit code or signal with its output. */
const endings: readonly (readonly [string, boolean, string, readonly string[]])[] = [
  ['an unhandled SIGTERM', false, signal('SIGTERM'), ['SIGTERM']],
  ['an unhandled SIGINT', true, signal('SIGINT'), ['SIGINT']],
  ['process.exit()', true, 'process.exit(3)', ['3']],
  [
    'a listener that raises its signal again if it is the only one',
    false,
    `process.on('SIGTERM', function raise() {
      console.log(process.listenerCount('SIGTERM'));
      process.off('SIGTERM', raise);
      process.kill(process.pid, 'SIGTERM');
    }); ${signal('SIGTERM')}`,
    ['SIGTERM', '1'],
  ],
];

for (const [name, inline, end, expected] of endings) {
  for (const isMemory of name === 'process.exit()' ? [false, true] : [false]) {
    test(`${name} loses no write (inline: ${inline}, memory: ${isMemory})`, onUnix, async (t) => {
      const backupTo = scratchDirectory(t);
      const options = JSON.stringify({ backupTo, restoreFrom: backupTo, inline });
      const code = `const db = await open(${isMemory ? "':memory:'" : 'directory'}, ${options});
        for (let i = 0; i < 20; i++) await db.call('INCR', 'n');
        ${end}`;
      const application = new Application(t, scratchDirectory(t), code);
      assert.deepEqual([await application.end(), application.errors], [expected, '']);
      assert.equal(
        await runOnce(scratchDirectory(t), ['GET', 'n'], { restoreFrom: backupTo }),
        '20',
      );
    });
  }
}
