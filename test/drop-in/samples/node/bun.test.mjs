/** The drop-in clients with Bun's test runner. */
import { expect, mock, setSystemTime, test } from 'bun:test';
import * as replacement from 'starling/ioredis';
import { createClient } from 'starling/redis';

mock.module('ioredis', () => replacement);

test('the mocked module and node-redis reach the same server', async () => {
  const { default: Redis } = await import('ioredis');
  await new Redis().set('k', 'v', 'EX', 60);
  expect(await (await createClient().connect()).get('k')).toBe('v');
});

test('setSystemTime moves the clock', async () => {
  const redis = new replacement.Redis();
  setSystemTime(new Date(Date.now() + 61_000));
  expect(await redis.get('k')).toBeNull();
  expect(await redis.blpop('list', 0.01)).toBeNull();
});

test('interceptClients reaches another copy of a client', async () => {
  replacement.interceptClients();
  const { default: Valkey } = await import('iovalkey');
  await new Valkey({ path: './absent.sock' }).set('k', 'v');
  expect(await new replacement.Redis({ path: './absent.sock' }).get('k')).toBe('v');
});
