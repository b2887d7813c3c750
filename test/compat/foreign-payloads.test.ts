/** Checks that a replica gets what its primary restores from a payload of the other project. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { nodeOf, replicateFrom, settled } from './nodes.ts';
import { starling } from './peer.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';
import { skipWithoutValkey, valkey } from './valkey.ts';

const skip = skipWithoutLatest || skipWithoutValkey;
const library = "#!lua name=one\nredis.register_function('one', function() return 1 end)";

async function migrate(t: TestContext, from: string, to: string): Promise<void> {
  const source = await nodeOf(t, from);
  const primary = await nodeOf(t, starling);
  const replica = await nodeOf(t, to);
  await replicateFrom(replica, primary);
  const writes = [
    ['SET', 'string', 'v', 'EX', '9000'],
    ['RPUSH', 'list', 'a', 'b'],
    ['SADD', 'set', 'a', 'b'],
    ['ZADD', 'zset', '1', 'a'],
    ['HSET', 'hash', 'f', 'v'],
  ];
  // Redis 8.8 dumps every stream in a type that Valkey lacks.
  if (from === valkey) writes.push(['XADD', 'stream', '1-1', 'f', 'v']);
  await source.peer.run(...writes, ['FUNCTION', 'LOAD', library]);
  const keys = writes.map(([, key]) => key);
  await source.peer.text(
    'MIGRATE',
    '127.0.0.1',
    `${primary.port}`,
    '',
    '0',
    '9000',
    'KEYS',
    ...keys,
  );
  await primary.peer.text('FUNCTION', 'RESTORE', await source.peer.text('FUNCTION', 'DUMP'));
  await settled([primary, replica]);
  const replies = await replica.peer.run(['DBSIZE'], ['FUNCTION', 'DUMP']);
  assert.equal(replies[0], `:${keys.length}\r\n`);
  assert.match(replies[1], /name=one/);
}

test('from Valkey to a Redis replica', { skip }, (t) => migrate(t, valkey, redisLatest));

test('from Redis to a Valkey replica', { skip }, (t) => migrate(t, redisLatest, valkey));
