/** Tests reads with `db.call`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { open, testModes } from './application.ts';

testModes('a read returns every type of reply', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  for (const value of ['', '-1', 'é€😀', ':1\r\n', 'x'.repeat(20_000), 'y'.repeat(3_000_000)]) {
    const key = value.slice(0, 2000);
    await db.call('SET', key, value);
    assert.equal(await db.call('GET', key), value);
    assert.deepEqual(await db.callBuffer('get', key), Buffer.from(value));
    assert.equal(await db.call('STRLEN', key), Buffer.byteLength(value));
    assert.deepEqual(await db.call('MGET', key, 'none'), [value, null]);
  }
  assert.equal(await db.call('GET', 'none'), null);
  assert.equal(await db.call('TTL', 'none'), -2);
  await db.call('PEXPIREAT', '', 2n ** 62n);
  assert.equal(await db.call('PEXPIRETIME', ''), 2n ** 62n);
  await assert.rejects(db.call('HGET', '', 'f'), { code: 'WRONGTYPE', command: 'HGET' });
  await assert.rejects(db.call('GET', null as never), TypeError);
});

testModes('a read keeps its place in a pipeline and a transaction', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  const calls = [0, 1, 2].flatMap((i) => [db.call('GET', 'n'), db.call('SET', 'n', i)]);
  assert.deepEqual(await Promise.all(calls), [null, 'OK', '0', 'OK', '1', 'OK']);
  await using connection = db.connection();
  await connection.call('MULTI');
  assert.equal(await connection.call('GET', 'n'), 'QUEUED');
  assert.deepEqual(await connection.call('EXEC'), ['2']);
});

testModes('a read waits for a pause, and counts as a use', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  assert.equal(await db.call('GET', 'a'), null);
  await assert.rejects(db.call('SELECT', 1), /other callers/);
  await db.call('SET', 'a', 1);
  await db.call('CLIENT', 'PAUSE', 1, 'ALL');
  assert.deepEqual(await Promise.all([db.call('GET', 'a'), db.call('INCR', 'a')]), ['1', 2]);
});

test('inline, a read follows the write that a client library has sent', async () => {
  await using db = await open(':memory:', { inline: true });
  const redis = new Redis(db.ioredis);
  await Promise.all([redis.ping(), db.call('SET', 'a', 1)]);
  const [, value] = await Promise.all([redis.set('a', 2), db.call('GET', 'a')]);
  redis.disconnect();
  assert.equal(value, '2');
});
