/** Two workers share a lock while the simulator injects failovers and network partitions. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { lab } from 'starling/lab';
import { test } from 'vitest';
import { withLock } from './lock.js';

async function workersTakeTurns({ random, spawn, startSentinel }) {
  const group = await startSentinel({ replicas: 2 });
  let holders = 0;
  const worker = async () => {
    // Without these timeouts, a client that a partition has cut off waits until the partition ends.
    const timeouts = { connectTimeout: 1000, socketTimeout: 1000 };
    const redis = new Redis({ ...group.ioredis, ...timeouts, maxRetriesPerRequest: null });
    redis.on('error', () => {});
    for (let turn = 0; turn < 3; turn++) {
      await withLock(redis, 'lock', 5000, async () => {
        assert.equal(++holders, 1, 'two workers hold the lock');
        await new Promise((resolve) => setTimeout(resolve, random.below(4000)));
        holders--;
      });
    }
    redis.disconnect();
  };
  await Promise.all([spawn(worker, 'worker-1'), spawn(worker, 'worker-2')]);
}

test('the lock is held twice after a failover', { timeout: 300_000 }, async () => {
  const explored = lab.explore(workersTakeTurns, { seeds: 1000, faults: ['split', 'failover'] });
  await assert.rejects(explored, (error) => {
    console.log(error.message);
    return error.message.includes('two workers hold the lock');
  });
});
