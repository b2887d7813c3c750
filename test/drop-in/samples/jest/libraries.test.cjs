/** Libraries that use or create ioredis clients, with the module replaced. */
jest.mock('ioredis', () => require('starling/ioredis'));
const { createAdapter } = require('@socket.io/redis-adapter');
const { Queue, Worker } = require('bullmq');
const Redis = require('ioredis');
const { RateLimiterRedis } = require('rate-limiter-flexible');
const { Server } = require('socket.io');

jest.useFakeTimers();

test('a delayed BullMQ job runs when the fake timers reach its time', async () => {
  const connection = { host: 'queue.invalid', port: 6379 };
  const queue = new Queue('mail', { connection });
  const send = jest.fn();
  const worker = new Worker('mail', async (job) => send(job.data), { connection });
  await queue.add('reminder', { to: 'ada' }, { delay: 60_000 });
  await jest.advanceTimersByTimeAsync(59_000);
  expect(send).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(1100);
  expect(send).toHaveBeenCalledWith({ to: 'ada' });
  await worker.close();
  await queue.close();
});

test('a rate limit ends when the fake timers pass its window', async () => {
  const limiter = new RateLimiterRedis({ storeClient: new Redis(), points: 1, duration: 60 });
  await limiter.consume('ada');
  await expect(limiter.consume('ada')).rejects.toMatchObject({ msBeforeNext: 60_000 });
  jest.advanceTimersByTime(60_000);
  await expect(limiter.consume('ada')).resolves.toMatchObject({ consumedPoints: 1 });
});

test("socket.io's adapter carries an event between two servers", async () => {
  const [one, other] = [0, 1].map(() => {
    const client = new Redis();
    return new Server({ adapter: createAdapter(client, client.duplicate()) });
  });
  const heard = new Promise((resolve) => other.on('hello', resolve));
  one.serverSideEmit('hello', 'world');
  expect(await heard).toBe('world');
});

test("BullMQ's Worker accepts the Cluster stand-in", async () => {
  const connection = new Redis.Cluster([{ host: 'cluster.invalid' }]);
  const worker = new Worker('{jobs}', async () => 'done', { connection });
  const completed = new Promise((resolve) => worker.once('completed', resolve));
  await new Queue('{jobs}', { connection }).add('job', {});
  expect((await completed).returnvalue).toBe('done');
  await worker.close();
});
