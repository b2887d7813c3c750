/** Tests the simulator's command line (`npm run sim`). */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const program = fileURLToPath(new URL('../../src/platforms/sim/main.js', import.meta.url));

test('--help and unknown options run no simulation', () => {
  const helped = spawnSync(process.execPath, [program, '--help'], { encoding: 'utf8' });
  assert.match(helped.stdout, /^npm run sim -- \[seed\]/);
  const refused = spawnSync(process.execPath, [program, '1', '--sede'], { encoding: 'utf8' });
  assert.deepEqual([refused.status, refused.stdout], [2, '']);
  assert.match(refused.stderr, /no option --sede/);
});
