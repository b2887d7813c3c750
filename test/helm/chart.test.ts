/** Runs `operate.ts` in its own namespaces. STARLING_KUBERNETES is the directory of its tools. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchDirectory } from '../system/program.ts';

const tools = process.env.STARLING_KUBERNETES ?? '';
const skip = tools === '' && 'without STARLING_KUBERNETES';

test('a group from the chart survives drains, a lost volume, scaling and upgrades', {
  skip,
}, (t) => {
  const script = join(import.meta.dirname, 'operate.ts');
  const alone = ['--net', '--mount', '--mount-proc', '--pid', '--fork', '--kill-child'];
  const words = [...alone, process.execPath, script, scratchDirectory(t), tools];
  const { status, stderr, stdout } = spawnSync('unshare', words, { encoding: 'utf8' });
  assert.equal(status, 0, `${stderr}\n${stdout}`);
});
