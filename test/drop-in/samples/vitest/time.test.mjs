/** Every kind of deadline, while `Date` stands still, advances or goes back. */
import { once } from 'node:events';
import Redis, { serverOf, useRealTime } from 'starling/ioredis';
import { createClient } from 'starling/redis';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

const dayMs = 86_400_000;
let port = 7000;
let redis;
beforeEach(() => {
  redis = new Redis(++port);
  return once(redis, 'ready');
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

const turn = (
  (later) => () =>
    new Promise((resolve) => later(resolve))
)(setImmediate);

describe.each([
  ['XREAD', () => redis.xread('BLOCK', 50, 'STREAMS', 's', '$'), null],
  ['BLPOP', () => redis.blpop('list', 0.05), null],
  ['WAIT', () => redis.wait(1, 50), 0],
  ['CLIENT PAUSE', () => redis.client('PAUSE', 50).then(() => redis.get('k')), null],
])('%s ends', (_, start, reply) => {
  test('with real timers and a Date that stands still', async () => {
    vi.setSystemTime('2020-01-01');
    expect(await start()).toBe(reply);
  });

  test.each([
    ['Date goes back', () => {}, () => vi.setSystemTime(Date.now() - dayMs)],
    ['Date jumps ahead', () => vi.useFakeTimers(), () => vi.setSystemTime(Date.now() + dayMs)],
    ['fake timers end', () => vi.useFakeTimers({ now: Date.now() + dayMs }), vi.useRealTimers],
  ])('if %s meanwhile', async (_, before, meanwhile) => {
    before();
    const waiting = start();
    await turn();
    meanwhile();
    expect(await waiting).toBe(reply);
  });

  test('exactly with its fake timer, although Date went back', async () => {
    vi.useFakeTimers();
    const ended = vi.fn();
    start().then(ended);
    await vi.advanceTimersByTimeAsync(49);
    expect(ended).not.toHaveBeenCalled();
    vi.setSystemTime(Date.now() - dayMs);
    await vi.advanceTimersByTimeAsync(1);
    expect(ended).toHaveBeenCalledWith(reply);
  });
});

test("a delay ends while Date stands still, but no timeout while the server's clock does", async () => {
  const server = serverOf(redis);
  vi.useFakeTimers();
  await server.delay(20);
  expect(await redis.ping()).toBe('PONG');
  await server.delay(0);
  server.clock.freeze();
  const popped = redis.blpop('list', 1);
  await vi.advanceTimersByTimeAsync(5000);
  await redis.duplicate().rpush('list', 'a');
  expect(await popped).toEqual(['list', 'a']);
});

describe.each([
  ['key', (ms) => redis.pexpire('h', ms)],
  ['field', (ms) => redis.call('HPEXPIRE', 'h', ms, 'FIELDS', 1, 'f')],
])('a client-side cache drops an expired %s', (_, expire) => {
  async function cached(ms) {
    const client = await createClient({ socket: { port }, RESP: 3, clientSideCache: {} }).connect();
    await redis.hset('h', 'f', 'v');
    await expire(ms);
    expect(await client.hGet('h', 'f')).toBe('v');
    return client;
  }

  test('under fake timers', async () => {
    vi.useFakeTimers();
    const client = await cached(500);
    await vi.advanceTimersByTimeAsync(500);
    expect(await client.hGet('h', 'f')).toBeNull();
  });

  test('on real time', async () => {
    vi.setSystemTime(Date.now());
    const client = await cached(50);
    vi.useRealTimers();
    await once(client.clientSideCache, 'invalidate');
    expect(await client.hGet('h', 'f')).toBeNull();
  });
});

test('the server consumes no scripted value of Date.now', async () => {
  vi.spyOn(Date, 'now').mockReturnValueOnce(1).mockReturnValueOnce(2);
  await redis.set('k', 'v');
  expect([Date.now(), Date.now()]).toEqual([1, 2]);
});

test('useRealTime applies to one server or to all, until it is undone', async () => {
  vi.useFakeTimers({ now: 0 });
  const isReal = async (client) => (await client.time())[0] !== '0';
  const undoOne = useRealTime(`redis://localhost:${port}`);
  expect([await isReal(redis), await isReal(new Redis(1))]).toEqual([true, false]);
  expect(await redis.blpop('list', 0.01)).toBeNull();
  undoOne();
  expect(await isReal(redis)).toBe(false);
  const undoAll = useRealTime();
  expect([await isReal(redis), await isReal(new Redis(2))]).toEqual([true, true]);
  undoAll();
});
