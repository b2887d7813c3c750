/** `node --test` runs each test file in a separate process, so each file starts its own server. */
import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { startServer } from 'starling';

const server = await startServer();
process.env.REDIS_URL = server.url;
const { redis, visit } = await import('../visits.js');

beforeEach(() => server.reset());
after(async () => {
  redis.disconnect();
  await server.close();
});

test('a page counts its visits', async () => {
  assert.equal(await visit('home'), 1);
  assert.equal(await visit('home'), 2);
});

test('each test begins without data', async () => {
  assert.equal(await visit('home'), 1);
});
