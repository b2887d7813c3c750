/** Tests a cluster in a container network, with clients inside the network and on the host. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

const apart = ['-Urn'];
const canBeApart =
  spawnSync('unshare', [...apart, 'ip', 'link', 'add', 'host0', 'type', 'veth']).status === 0;
const skip = !canBeApart && 'needs unshare, ip and the right to make network namespaces';

test('each network is redirected to addresses that it can reach', { skip }, async () => {
  const program = join(import.meta.dirname, 'two-networks.ts');
  const args = [...apart, process.execPath, program];
  const { stdout } = await promisify(execFile)('unshare', args, { timeout: 60_000 });
  assert.deepEqual(JSON.parse(stdout), {
    inside: ['172.30.0.11:6379', '172.30.0.12:6379', '172.30.0.13:6379'],
    outside: ['127.0.0.1:7001', '127.0.0.1:7002', '127.0.0.1:7003'],
  });
});
