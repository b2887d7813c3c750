/** Each test gets its own server, forked from a server that holds the shared test data. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { expiring, startServer } from 'starling';
import { afterAll, beforeAll, test } from 'vitest';
import { RateLimiter } from './rate-limiter.js';

const minute = 60_000;
let fixtures;

beforeAll(async () => {
  fixtures = await startServer();
  // Freeze the clock, or the window of the user `busy` would run out while earlier tests run.
  fixtures.clock.freeze();
  await fixtures.load({ 'limit:busy': expiring(3, '1 minute') });
});

afterAll(() => fixtures.close());

async function limiter(t) {
  const server = await fixtures.fork();
  const redis = new Redis(server.ioredis);
  t.onTestFinished(async () => {
    redis.disconnect();
    await server.close();
  });
  return { server, limiter: new RateLimiter(redis, { limit: 3, windowMs: minute }) };
}

test('three requests a minute are allowed, for each user', async (t) => {
  const { limiter: limits, server } = await limiter(t);
  for (let i = 0; i < 3; i++) assert.equal((await limits.take('ada')).allowed, true);
  const refused = await limits.take('ada');
  assert.equal(refused.allowed, false);
  assert.ok(refused.retryAfterMs > 50_000);
  assert.equal((await limits.take('bob')).allowed, true);
  await server.clock.advance('1 minute');
  assert.equal((await limits.take('ada')).allowed, true);
});

test('a user who has done too much waits for the end of the window', async (t) => {
  const { limiter: limits, server } = await limiter(t);
  assert.equal((await limits.take('busy')).allowed, false);
  await server.clock.advance(minute);
  assert.equal((await limits.take('busy')).allowed, true);
});
