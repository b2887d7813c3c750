/** Tests a BullMQ job that is delayed by seven days, using `clock.travel` to skip the wait. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Queue, Worker } from 'bullmq';
import { startServer } from '../shipped.ts';

const dayMs = 86_400_000;

test('a job with a delay of seven days runs after seven days, and not before', async () => {
  await using server = await startServer();
  const connection = server.ioredis;
  const queue = new Queue('reminders', { connection });
  const worker = new Worker('reminders', async () => Date.now(), { connection });
  try {
    for (let round = 0; round < 3; round++) {
      const addedMs = Date.now();
      const job = await queue.add('remind', {}, { delay: 7 * dayMs });
      const completed = once(worker, 'completed');
      await server.clock.travel('6 days');
      assert.equal(await job.getState(), 'delayed');
      await server.clock.travel('1 day');
      const [, ranMs] = await completed;
      assert.equal(Math.floor((ranMs - addedMs) / dayMs), 7);
    }
  } finally {
    await worker.close();
    await queue.close();
  }
});
