/** V8 can count unshared buffers toward a multiple of the heap limit, and abort there. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

const urlOf = (path: string): string => new URL(`../../src/${path}.ts`, import.meta.url).href;

test("a slow reader's backlog stays out of the buffers that V8 counts", async () => {
  const code = `
    import { getHeapStatistics } from 'node:v8';
    import { nodeHost } from '${urlOf('platforms/node/host')}';
    import { ReplyBuffers } from '${urlOf('common/resp/reply-buffers')}';
    nodeHost();
    const buffers = new ReplyBuffers();
    globalThis.backlog = Array.from({ length: 8192 }, () => buffers.takeForBacklog());
    console.log(getHeapStatistics().external_memory / 2 ** 20);`;
  const args = ['--max-old-space-size=48', '--input-type=module', '-e', code];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  assert.ok(Number(stdout) > 48 && Number(stdout) < 2 * 48, `${stdout} MB of 512`);
});
