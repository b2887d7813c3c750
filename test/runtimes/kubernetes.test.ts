/** Tests the Kubernetes manifest in the manual. `kubernetes.ts` runs it in new Linux namespaces. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { scratchDirectory } from '../system/program.ts';

const isolated = ['--net', '--mount', '--mount-proc', '--pid', '--fork', '--kill-child'];
const isPossible = spawnSync('unshare', [...isolated, 'ip', 'link']).status === 0;

test('the StatefulSet becomes ready, and again after all pods restart at new addresses', {
  skip: !isPossible && 'namespaces are not available',
}, async (t) => {
  const script = join(import.meta.dirname, 'kubernetes.ts');
  const words = [...isolated, process.execPath, script, scratchDirectory(t)];
  await promisify(execFile)('unshare', words, { maxBuffer: Number.POSITIVE_INFINITY }).catch(
    ({ stderr, stdout }) => assert.fail(`${stdout}\n${stderr}`),
  );
});
