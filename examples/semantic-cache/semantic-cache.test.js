/** Vector search in a unit test, with a word count in place of an embedding model. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { server } from 'starling/vitest';
import { afterAll, beforeEach, test } from 'vitest';
import { SemanticCache } from './semantic-cache.js';

const vocabulary = ['reset', 'password', 'cancel', 'order', 'my', 'how'];
const embed = (text) => vocabulary.map((word) => text.toLowerCase().split(word).length - 1);

const redis = new Redis(process.env.REDIS_URL, { protocol: 2 });
const cache = new SemanticCache(redis, {
  embed,
  dimensions: vocabulary.length,
  maxDistance: 0.2,
  ttlMs: 24 * 3600 * 1000,
});
let calls = 0;
const ask = async () => `answer ${++calls}`;

beforeEach(async () => {
  calls = 0;
  // The `starling/vitest` preset resets the server before each test, which also removes the index.
  await cache.createIndex();
});
afterAll(() => redis.disconnect());

test('a similar question reuses the answer, and a different one does not', async () => {
  assert.equal(await cache.answer('ada', 'How do I reset my password?', ask), 'answer 1');
  assert.equal(await cache.answer('ada', 'How do I cancel my order?', ask), 'answer 2');
  assert.equal(await cache.answer('ada', 'Please reset my password', ask), 'answer 1');
  assert.equal(await cache.answer('ada', 'Cancel my order', ask), 'answer 2');
});

test('users do not see the answers of others', async () => {
  await cache.answer('ada,bob', 'Cancel my order', ask);
  assert.equal(await cache.answer('bob', 'Cancel my order', ask), 'answer 2');
});

test('an answer expires after a day', async () => {
  await cache.answer('ada', 'Cancel my order', ask);
  await server.clock.advance('23 hours');
  assert.equal(await cache.answer('ada', 'Cancel my order', ask), 'answer 1');
  await server.clock.advance('2 hours');
  assert.equal(await cache.answer('ada', 'Cancel my order', ask), 'answer 2');
});

test('a restarted application keeps the index and its answers', async () => {
  await cache.answer('ada', 'Cancel my order', ask);
  await cache.createIndex();
  assert.equal(await cache.answer('ada', 'Cancel my order', ask), 'answer 1');
});
