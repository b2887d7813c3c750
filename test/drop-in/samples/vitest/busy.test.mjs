/** An application that computes between its commands. */
import { Redis as RealRedis } from 'ioredis';
import { startServer } from 'starling';
import { open } from 'starling/embedded';
import Redis from 'starling/ioredis';
import { createClient } from 'starling/redis';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

afterEach(() => vi.useRealTimers());

/** Blocks the thread for longer than the transport's slice. */
function compute() {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 55);
}

/** One more slow step then ends the slice. */
async function nearlyUseUpSlice(redis) {
  await redis.lpop('jobs');
  for (let i = 0; i < 3; i++) {
    compute();
    await redis.lpop('jobs');
  }
}

test.each([
  ['ioredis', async () => new Redis()],
  ['node-redis', () => createClient().connect()],
  ['listen: false', async () => new RealRedis((await startServer({ listen: false })).ioredis)],
  [
    'an inline database',
    async () => {
      const db = await open(':memory:', { inline: true });
      return { lpop: (key) => db.call('LPOP', key), quit: () => db.close() };
    },
  ],
])('a timer ends a busy loop with %s', async (_, connect) => {
  const client = await connect();
  const takeJob = () => (client.lPop ?? client.lpop).call(client, 'jobs');
  await takeJob();
  let hasFired = false;
  setTimeout(() => (hasFired = true), 10);
  let jobs = 0;
  for (; !hasFired && jobs < 20; jobs++) {
    compute();
    await takeJob();
  }
  await client.quit();
  expect(jobs).toBeLessThanOrEqual(6);
});

test.each([
  ['setImmediate', (run) => setImmediate(run)],
  ['setTimeout', (run) => setTimeout(run, 0)],
])('commands that follow slow work have finished before %s fires', async (_, later) => {
  const redis = new Redis();
  await redis.ping();
  await new Promise(setImmediate);
  await nearlyUseUpSlice(redis);
  compute();
  const replied = vi.fn();
  redis.lpop('jobs', () => redis.ping(replied));
  const fired = new Promise(later);
  compute();
  await fired;
  expect(replied).toHaveBeenCalled();
});

describe('a command that is not awaited has its reply by the next tick', () => {
  const redis = new Redis(2);
  beforeEach(() => redis.flushall());
  test.each([1, 2, 3, 4, 5])('after slow work in test %i', async () => {
    compute();
    await redis.eval('return 1', 0);
    compute();
    const replied = vi.fn();
    redis.eval('return 1', 0).then(replied);
    await new Promise(process.nextTick);
    expect(replied).toHaveBeenCalledWith(1);
  });
});

test('a set-up with many slow steps does not delay a write that is not awaited', async () => {
  const redis = new Redis(3);
  for (let i = 0; i < 6; i++) {
    await redis.set(`user:${i}`, 'hash');
    compute();
    const replied = vi.fn();
    redis.incr('users').then(replied);
    await new Promise(process.nextTick);
    expect(replied).toHaveBeenCalled();
  }
});

test('under a fake Date, a loop of slow steps does not delay the replies', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  const redis = new Redis();
  await redis.ping();
  for (let i = 0; i < 6; i++) {
    compute();
    const replied = vi.fn();
    redis.lpop('jobs', replied);
    await new Promise(process.nextTick);
    expect(replied).toHaveBeenCalled();
  }
});

test("slow work does not let a command overtake a new client's", async () => {
  await nearlyUseUpSlice(new Redis(1));
  const redis = new Redis(1);
  new Redis(1).on('connect', compute).eval("redis.call('SET', 'order', 'first')", 0);
  expect(await redis.get('order')).toBe('first');
});

test('under fake timers, slow work does not delay the replies', async () => {
  vi.useFakeTimers();
  const redis = new Redis();
  await redis.ping();
  let jobs = 0;
  setTimeout(async () => {
    for (; jobs < 6; jobs++) {
      compute();
      await redis.lpop('jobs');
    }
  }, 10);
  await vi.advanceTimersByTimeAsync(10);
  expect(jobs).toBe(6);
});
