/** Tests embedded servers that run in their own thread. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { Redis } from 'ioredis';
import { expiring, sortedSet, startServer } from 'starling';
import { bundleIfOld } from '../../scripts/bundle.ts';

await bundleIfOld();

/** Sends the request from a third thread, because the test's thread is blocked. */
const askingThread = `
  const { host, port, answered } = require('node:worker_threads').workerData;
  const socket = require('node:net').connect(port, host);
  socket.write('PING\\r\\n');
  socket.once('data', () => {
    Atomics.store(answered, 0, 1);
    Atomics.notify(answered, 0);
    socket.destroy();
  });`;

test('a server with its own thread answers while a test is busy', async (t) => {
  const server = await startServer({ thread: true });
  t.after(() => server.close());
  const { host, port } = server;
  const answered = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(askingThread, { eval: true, workerData: { host, port, answered } });
  Atomics.wait(answered, 0, 0, 30_000);
  assert.equal(answered[0], 1);
  await worker.terminate();
});

test('a threaded server has the same features as other servers', async (t) => {
  const lines: string[] = [];
  const server = await startServer({
    thread: true,
    directives: { requirepass: 'secret' },
    log: (line) => lines.push(line),
  });
  t.after(() => server.close());
  const redis = new Redis(server.ioredis);
  t.after(() => redis.disconnect());
  await server.load({ scores: sortedSet({ ada: 12 }), session: expiring('x', 60_000) });
  assert.equal(await redis.zscore('scores', 'ada'), '12');
  const snapshot = await server.snapshot();
  await server.clock.advance('2 minutes');
  assert.equal(await redis.exists('session'), 0);
  await server.reset();
  assert.equal(await redis.dbsize(), 0);
  await server.restore(snapshot);
  assert.equal(await redis.zscore('scores', 'ada'), '12');
  assert.ok((await server.commands()).some(([name]) => name === 'ZSCORE'));
  await server.clearCommands();
  assert.deepEqual(await server.commands(), []);
  await server.clock.freeze();
  await server.clock.set('2030-01-01T00:00:00Z');
  assert.deepEqual(await server.clock.now(), new Date('2030-01-01T00:00:00Z'));
  assert.equal((await redis.time())[0], `${Date.UTC(2030, 0) / 1000}`);
  await server.clock.travel('1 day');
  assert.match(new Date().toISOString(), /^2030-01-02T/);
  assert.match(await server.journal(), /clock advanced by 86400000 ms$/);
  await server.clock.reset();
  assert.doesNotMatch(new Date().toISOString(), /^2030-01-02T/);
  await assert.rejects(server.load('no such file.rdb'), /no such file/);
  assert.ok(lines.some((line) => line.includes('Ready to accept connections')));
  redis.disconnect();
  await server.close();
  await server.close();
  await assert.rejects(server.reset(), /the server is closed/);
});

test('a threaded server reports why it cannot start', async () => {
  const wrong = startServer({ thread: true, directives: { nonsense: 1 } });
  await assert.rejects(wrong, /nonsense/);
});
