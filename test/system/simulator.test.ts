/** Tests the simulator's command line (`npm run sim`). */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';

const program = join(import.meta.dirname, '../../src/platforms/sim/main.ts');

test('--help and unknown options run no simulation', () => {
  const helped = spawnSync(process.execPath, [program, '--help'], { encoding: 'utf8' });
  assert.match(helped.stdout, /^npm run sim -- \[seed\]/);
  const refused = spawnSync(process.execPath, [program, '1', '--sede'], { encoding: 'utf8' });
  assert.deepEqual([refused.status, refused.stdout], [2, '']);
  assert.match(refused.stderr, /no option --sede/);
});
