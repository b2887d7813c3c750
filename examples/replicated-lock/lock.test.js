/**
 * Tests the lock with two clients on opposite sides of a network partition. Each client believes
 * that it is connected to the primary.
 */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { startSentinel } from 'starling';
import { test } from 'vitest';
import { Lock } from './lock.js';

async function group(t) {
  const started = await startSentinel({ replicas: 2 });
  const clients = [];
  t.onTestFinished(async () => {
    for (const client of clients) client.disconnect();
    await started.close();
  });
  const connect = (node) => {
    const client = new Redis(node.ioredis);
    client.on('error', () => {});
    clients.push(client);
    return client;
  };
  return { connect, nodes: started };
}

test('a lock has one holder, and is free after its time', async (t) => {
  const { connect, nodes } = await group(t);
  const [ada, bob] = [1, 2].map(() => new Lock(connect(nodes.primary), 'report'));
  assert.equal(await ada.acquire(10_000), true);
  assert.equal(await bob.acquire(10_000), false);
  await nodes.clock.advance('11 s');
  assert.equal(await bob.acquire(10_000), true);
  await ada.release();
  assert.equal(await ada.acquire(10_000), false, 'nobody releases the lock of somebody else');
});

test('a primary that is cut off gives out no locks', async (t) => {
  const { connect, nodes } = await group(t);
  const old = nodes.primary;
  const onOldSide = new Lock(connect(old), 'report');
  await nodes.cut(old);
  const next = await nodes.waitForPrimary();
  assert.notEqual(next, old);
  assert.equal(await new Lock(connect(next), 'report').acquire(60_000), true);
  assert.equal(await onOldSide.acquire(60_000), false);
});
