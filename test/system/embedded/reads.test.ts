/** Tests reads with `db.call`, which an inline server can answer before the call returns. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { scratchDirectory } from '../program.ts';
import { open, testModes } from './application.ts';

testModes('a quick read returns every type of reply', async (_, inline) => {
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

testModes('a quick read keeps its place in a pipeline and a transaction', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  const calls = [0, 1, 2].flatMap((i) => [db.call('GET', 'n'), db.call('SET', 'n', i)]);
  assert.deepEqual(await Promise.all(calls), [null, 'OK', '0', 'OK', '1', 'OK']);
  await using connection = db.connection();
  await connection.call('MULTI');
  assert.equal(await connection.call('GET', 'n'), 'QUEUED');
  assert.deepEqual(await connection.call('EXEC'), ['2']);
});

testModes('a quick read waits for a pause, and counts as a use', async (_, inline) => {
  await using db = await open(':memory:', { inline });
  assert.equal(await db.call('GET', 'a'), null);
  await assert.rejects(db.call('SELECT', 1), /other callers/);
  await db.call('SET', 'a', 1);
  await db.call('CLIENT', 'PAUSE', 1, 'ALL');
  assert.deepEqual(await Promise.all([db.call('GET', 'a'), db.call('INCR', 'a')]), ['1', 2]);
});

test('inline, a read has run when the call returns, unless a write is on its way', async () => {
  await using db = await open(':memory:', { inline: true });
  const redis = new Redis(db.ioredis);
  await Promise.all([redis.ping(), db.call('SET', 'a', 1)]);
  await new Promise(setImmediate);
  assert.equal(await Promise.race([db.call('GET', 'a'), 'later']), '1');
  const [, value] = await Promise.all([redis.set('a', 2), db.call('GET', 'a')]);
  redis.disconnect();
  assert.equal(value, '2');
});

test('inline, the event loop runs between quick reads', async () => {
  await using db = await open(':memory:', { inline: true });
  let hasRun = false;
  setImmediate(() => (hasRun = true));
  let reads = 0;
  for (; !hasRun && reads < 100_000; reads++) await db.call('GET', 'a');
  assert(reads <= 4096, `${reads} reads`);
});

test('inline, a read does not return a write that awaits its fsync', async (t) => {
  await using db = await open(scratchDirectory(t), { inline: true });
  await db.call('CONFIG', 'SET', 'appendfsync', 'always');
  await using writer = db.connection();
  await Promise.all([writer.call('PING'), db.call('PING')]);
  let isSynced = false;
  void writer.call('SET', 'a', 1).then(() => (isSynced = true));
  while ((await db.call('GET', 'a')) === null);
  await new Promise(setImmediate);
  assert(isSynced);
});

test("inline, a read from a module's handler runs after that handler", async () => {
  let read: Promise<unknown> | undefined;
  const run = (redis: { call(...words: string[]): unknown }): unknown => {
    read = db.call('GET', 'a');
    return redis.call('SET', 'a', 'after');
  };
  const modules = [{ name: 'm', commands: { 'm.run': { access: 'write', run } } }];
  await using db = await open(':memory:', { inline: true, modules } as never);
  await db.call('PING');
  // The commands of a long read from a real socket run outside the queue of inline work.
  const socket = new Socket().connect(db.ioredis.path as string);
  socket.write(`M.RUN\r\n${'PING\r\n'.repeat(1000)}`);
  await once(socket, 'data');
  socket.destroy();
  assert.equal(await read, 'after');
});
