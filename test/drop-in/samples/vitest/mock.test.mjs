/** `vi.mock` reaches the project's own files, and the set-up file reaches installed packages. */
import { Queue, Worker } from 'bullmq';
import Redis from 'ioredis';
import { expect, test, vi } from 'vitest';

vi.mock('ioredis', () => import('starling/ioredis'));

test('a delayed BullMQ job runs under fake timers', async () => {
  vi.useFakeTimers();
  const connection = { host: 'queue.invalid' };
  const send = vi.fn();
  const worker = new Worker('mail', async () => send(), { connection });
  await new Queue('mail', { connection }).add('reminder', {}, { delay: 30_000 });
  expect(await new Redis(connection).zcard('bull:mail:delayed')).toBe(1);
  await vi.advanceTimersByTimeAsync(29_000);
  expect(send).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1100);
  expect(send).toHaveBeenCalledOnce();
  await worker.close();
});
