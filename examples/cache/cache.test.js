/**
 * Tests that a cached value expires after 30 days, and that the cache works while Redis is down.
 */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { server } from 'starling/vitest';
import { afterAll, beforeEach, test } from 'vitest';
import { Cache } from './cache.js';

const redis = new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: 0 });
redis.on('error', () => {});
const cache = new Cache(redis, 30 * 24 * 3600 * 1000);
let loads = 0;
const load = async () => ({ name: 'Ada', load: ++loads });

beforeEach(() => {
  loads = 0;
});
afterAll(() => redis.disconnect());

test('a value is loaded once, and again after 30 days', async () => {
  await cache.get('user:1', load);
  assert.deepEqual(await cache.get('user:1', load), { name: 'Ada', load: 1 });
  await server.clock.advance('29 days');
  assert.deepEqual(await cache.get('user:1', load), { name: 'Ada', load: 1 });
  await server.clock.advance('2 days');
  assert.deepEqual(await cache.get('user:1', load), { name: 'Ada', load: 2 });
});

test('a cached value needs one command', async () => {
  await server.load({ 'user:2': '{"name":"Bob"}' });
  assert.deepEqual(await cache.get('user:2', load), { name: 'Bob' });
  assert.deepEqual(server.commands, [['GET', 'user:2']]);
});

test('the application works while Redis is down', async () => {
  // The `starling/vitest` preset restarts the server for the next test.
  await server.kill();
  assert.deepEqual(await cache.get('user:1', load), { name: 'Ada', load: 1 });
});
