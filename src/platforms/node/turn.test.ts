import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

test('a callback that throws at the end of a turn does not prevent the others', () => {
  const program = `
    import { Turn } from '${new URL('./turn.ts', import.meta.url).href}';
    process.on('uncaughtException', ({ message }) => console.log(message));
    const turn = new Turn();
    turn.soon(() => console.log('first'));
    turn.soon(() => { throw new Error('thrown'); });
    turn.soon(() => { console.log('third'); turn.soon(() => console.log('later')); });
    turn.soon(() => console.log('fourth'));`;
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
  assert.equal(String(stdout), 'first\nthrown\nthird\nfourth\nlater\n');
});
