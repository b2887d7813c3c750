/** Tests that the real host reports plausible values on the machine that runs the test. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../common/platform/failure.ts';
import { codeOf } from '../../common/platform/trial.conformance.ts';
import { nodeHost } from './host.ts';

test('information about the process and the machine is available', () => {
  const host = nodeHost();
  assert.equal(host.pid, process.pid);
  assert.match(host.osName, /^\S+ \S+ \S+$/);
  assert.ok(host.systemMemoryBytes > 1 << 20);
  assert.equal(host.environment('no such variable'), undefined);
  assert.equal(host.currentDirectory(), process.cwd());
});

test('the peak stands in for a resident size that cannot be read', async (t) => {
  const { mock } = t.mock.method(process.memoryUsage, 'rss', () => {
    throw new Error('ENOENT: no such file or directory, uv_resident_set_memory');
  });
  // An earlier reading may still be cached.
  while (mock.callCount() === 0) {
    assert.ok(nodeHost().memory().rssBytes > 1 << 20);
    await new Promise(setImmediate);
  }
});

test('memory is resident, and the heap lies within its limit', () => {
  // Bun measures its heap only during a collection.
  nodeHost().releaseMemory();
  const { rssBytes, heapUsedBytes, heapLimitBytes } = nodeHost().memory();
  assert.ok(rssBytes > 1 << 20);
  assert.ok(heapUsedBytes > 0 && heapUsedBytes <= heapLimitBytes);
});

test('the heap can be measured without a free file descriptor', (t) => {
  t.mock.method(process, 'memoryUsage', () => {
    throw new Error('Failed to get memory usage');
  });
  const host = nodeHost();
  host.releaseMemory();
  assert.ok(host.memory().heapUsedBytes > 0);
});

test('buffers change neither the size of the heap nor its limit', () => {
  const host = nodeHost();
  host.releaseMemory();
  const before = host.memory();
  const data = new Uint8Array(new SharedArrayBuffer(128 << 20)).fill(1);
  host.releaseMemory();
  const after = host.memory();
  assert.ok(after.heapUsedBytes - before.heapUsedBytes < data.length / 2);
  assert.equal(after.heapLimitBytes, before.heapLimitBytes);
});

test('an unreferenced shared buffer is collected when memory is released', async () => {
  const host = nodeHost();
  const buffers = Array.from({ length: 8 }, () => new WeakRef(new SharedArrayBuffer(1 << 20)));
  // The target of a WeakRef stays alive until the end of the current turn.
  await new Promise(setImmediate);
  host.releaseMemory();
  assert.ok(buffers.every((buffer) => buffer.deref() === undefined));
});

test('a shared buffer is collected automatically after a deferred release', async () => {
  // The host's own timer does not keep the process alive.
  const alive = setInterval(() => {}, 1000);
  const host = nodeHost();
  let registry: FinalizationRegistry<string> | undefined;
  const gone = new Promise((resolve) => {
    registry = new FinalizationRegistry(resolve);
    registry.register(new SharedArrayBuffer(1 << 20), 'the buffer');
  });
  host.releaseMemorySoon();
  host.releaseMemorySoon();
  assert.equal(await gone, 'the buffer');
  clearInterval(alive);
  // Keeps the registry alive; otherwise it could be collected and never call back.
  assert.equal(registry?.unregister(host), false);
});

test('CPU time is counted in seconds and grows with work', () => {
  const host = nodeHost();
  const before = host.cpu();
  let work = 0;
  while (host.cpu().userSeconds < before.userSeconds + 0.02) work++;
  assert.ok(work > 0);
  assert.ok(before.userSeconds < 600 && before.systemSeconds < 600);
  assert.ok(before.mainThreadUserSeconds <= before.userSeconds + 0.05);
});

test('a missing directory cannot become the working directory', () => {
  assert.equal(codeOf(nodeHost().changeDirectory('/no/such/folder')), 'ENOENT');
});

test('a program that cannot be started ends with a failure', async () => {
  const end = await new Promise((ended) => {
    nodeHost().runProgram(['a\0b'], ended);
  });
  assert.ok(end instanceof Failure);
});
