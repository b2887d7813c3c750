/** Tests `open` with the URL of a server, and the types and errors of replies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { startServer } from 'starling';
import { freePort } from '../ports.ts';
import { Application, open, ReplyError } from './application.ts';

test("a server's URL gives the same methods, and survives a restart", async () => {
  const user = ['shop', 'on', '>p@ss', '~*', '+@all'];
  await using server = await startServer({ directives: { requirepass: 'other', user } });
  const url = `redis://shop:p%40ss@127.0.0.1:${server.port}/2`;
  await using db = await open(url, { inline: true });
  await using same = await open(new URL(url));
  assert.equal(same, db);
  assert.deepEqual(await db.transaction([['INCR', 'n']]), [1]);
  const redis = new Redis(db.ioredis);
  const client = await createClient(db.nodeRedis).connect();
  assert.deepEqual([await redis.incr('n'), await client.incr('n')], [2, 3]);
  await Promise.all([redis.quit(), client.close()]);
  const lost = assert.rejects(db.call('BLPOP', 'none', 0), /may or may not have run/);
  await server.kill();
  await lost;
  const waiting = db.call('INCR', 'n');
  await server.restart();
  assert.equal(await waiting, 4);
  assert.match(await db.connection().call<string>('CLIENT', 'INFO'), / db=2 .* user=shop /);
  assert.deepEqual([db.url, db.isOwner], [url, false]);
  assert.throws(() => db.directory, /needs a database in a directory/);
  await assert.rejects(db.copy('copy'), /needs a database in a directory/);
  await assert.rejects(open(url, { backupTo: 'backups' }), /option backupTo needs a database/);
});

test('a server that cannot be used is reported without the password', async (t) => {
  await using server = await startServer({ directives: { requirepass: 'right' } });
  const at = `127.0.0.1:${server.port}`;
  for (const [url, error] of [
    [`redis://:secret@${at}`, /WRONGPASS/],
    [`redis://${at}`, /NOAUTH/],
    [`redis://:right@${at}/99`, /out of range/],
    [`redis://:secret@127.0.0.1:${await freePort()}`, /ECONNREFUSED/],
  ] as const) {
    await assert.rejects(
      open(url),
      ({ message }: Error) => error.test(message) && !message.includes('secret'),
    );
  }
  const code = "console.log(await (await open(directory)).call('PING'))";
  assert.deepEqual(await new Application(t, server.url, code).end(), ['0', 'PONG']);
});

test('replies have exact types, and an error has its code and command', async () => {
  await using db = await open(':memory:', { inline: true });
  assert.equal((await db.call('INCR', 'n')) + 1, 2);
  // @ts-expect-error: the key may be missing.
  const text: string = await db.call('GET', 'n');
  const bytes: (Buffer | null)[] = await db.callBuffer('MGET', 'n');
  assert.deepEqual([text, bytes], ['1', [Buffer.from('1')]]);
  await assert.rejects(db.call('lpop', 'n'), { code: 'WRONGTYPE', command: 'LPOP' });
  await assert.rejects(db.call('LPOP', 'n'), (error) => error instanceof ReplyError);
  await assert.rejects(db.transaction([['PING'], ['GET']]), { code: 'ERR', command: 'GET' });
  await assert.rejects(db.transaction([['PING'], ['LLEN', 'n']]), { command: 'LLEN' });
});
