/** A Redis or Valkey replica gets every write of its Starling primary, or the write is refused. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { until } from '../until.ts';
import { info, linked, type Node, nodeOf, replicateFrom, settled } from './nodes.ts';
import { starling } from './peer.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';
import { skipWithoutValkey, valkey } from './valkey.ts';

const skip = skipWithoutLatest || skipWithoutValkey;
/** Debian's Redis 7.0. */
const redis70 = 'redis-server';
const library = "#!lua name=one\nredis.register_function('one', function() return 1 end)";
/** A string whose listpack entry has two forms. */
const boundary = 'x'.repeat(16_378);
const refusal = /^-ERR Replica 127\.0\.0\.1:\d+ does not support /;

async function pairWith(t: TestContext, kind: string): Promise<[Node, Node]> {
  const [primary, replica] = await Promise.all([nodeOf(t, starling), nodeOf(t, kind)]);
  await replicateFrom(replica, primary);
  await until('the primary knows the commands of its replica', async () =>
    (await info(replica, 'cmdstat_command\\|list')).startsWith('calls='),
  );
  return [primary, replica];
}

function run({ peer }: Node, ...lines: string[]): Promise<string[]> {
  return peer.run(...lines.map((line) => line.split(' ')));
}

/** Checks that the nodes reply alike once the replica has all writes, and that none has failed. */
async function assertSame(primary: Node, replica: Node, ...reads: string[]): Promise<void> {
  await run(primary, 'SET last 1');
  await until(
    'the replica is in sync',
    async () => (await replica.peer.text('GET', 'last')) === '1',
  );
  assert.equal(await info(replica, 'unexpected_error_replies'), '0');
  assert.deepEqual(await run(replica, ...reads), await run(primary, ...reads));
}

for (const [name, from, to] of [
  ['Valkey to a Redis 8.8 replica', valkey, redisLatest],
  ['Redis 8.8 to a Valkey replica', redisLatest, valkey],
  ['Redis 8.8 to a Redis 7.0 replica', redisLatest, redis70],
  ['Starling to a Redis 7.0 replica', starling, redis70],
]) {
  test(`keys migrate from ${name}`, { skip }, async (t) => {
    const [source, [primary, replica]] = await Promise.all([nodeOf(t, from), pairWith(t, to)]);
    await run(
      source,
      'CONFIG SET hash-max-listpack-value 20000',
      'SET string v EXAT 4000000000',
      'RPUSH list a b',
      `RPUSH long-list ${boundary}`,
      'SADD set a',
      'ZADD zset 1 a',
      `HSET hash f ${boundary}`,
      'HSET untimed f v',
      'HEXPIRE untimed 9000 FIELDS 1 f',
      'HPERSIST untimed FIELDS 1 f',
      'XADD stream 1-1 f v',
      `XADD stream 2-1 f ${boundary}`,
      'XGROUP CREATE stream g 0',
      'XREADGROUP GROUP g c COUNT 1 STREAMS stream >',
      'EXPIREAT stream 4000000000',
    );
    if (to !== redis70) await run(source, 'HSET timed f v g w', 'HEXPIRE timed 9000 FIELDS 1 f');
    const keys = 'string list long-list set zset hash untimed stream timed';
    const migrate = `MIGRATE 127.0.0.1 ${primary.port}  0 9000 KEYS ${keys}`;
    assert.deepEqual(await run(source, migrate), ['+OK\r\n']);
    await source.peer.text('FUNCTION', 'LOAD', library);
    await primary.peer.text('FUNCTION', 'RESTORE', await source.peer.text('FUNCTION', 'DUMP'));
    const payload = await primary.peer.text('DUMP', 'string');
    await primary.peer.text('RESTORE', 'unsummed', '0', payload.slice(0, -8) + '\0'.repeat(8));
    await assertSame(
      primary,
      replica,
      ...['DBSIZE', 'GET unsummed', 'LRANGE long-list 0 -1', 'SMEMBERS set', 'HGETALL hash'],
      ...['HGETALL untimed', 'XRANGE stream - +', 'XPENDING stream g', 'PEXPIRETIME stream'],
      ...(to === redis70 ? [] : ['HPEXPIRETIME timed FIELDS 2 f g']),
    );
    assert.match((await run(replica, 'FUNCTION LIST'))[0], /one/);
  });
}

test('a write that a replica cannot apply is refused, and the others reach it', async (t) => {
  const [primary, replica] = await pairWith(t, redis70);
  const other = await nodeOf(t, starling);
  await run(other, 'HSETEX timed EX 9000 FIELDS 1 f v', 'JSON.SET document $ 1');
  await run(primary, 'RPUSH l a b', 'ZADD z 1 a', 'HSET h f v', 'SADD s a', 'GEOADD g 1 1 a');
  for (const line of [
    ...['LMOVEM l m LEFT LEFT', 'BZMOVE z y MIN 0', 'ZMOVEMEMBER z y MEMBERS 1 a'],
    ...['HEXPIRE h 9000 FIELDS 1 f', 'HSETEX h EX 9000 FIELDS 1 f v', 'HGETEX h EX 9 FIELDS 1 f'],
    ...['SEXPIRE s 9000 MEMBERS 1 a', 'SADDEX s MEMBERS 1 b', 'BLESS SET s NO-EVICT'],
    ...['JSON.SET j $ 1', 'ARSET a 0 v', 'BF.ADD b a', 'TS.ADD t 1 1', 'FT.CREATE i SCHEMA f TAG'],
  ]) {
    assert.match((await run(primary, line))[0], refusal, line);
  }
  for (const key of ['timed', 'document']) {
    const [reply] = await primary.peer.run([
      'RESTORE',
      key,
      '0',
      await other.peer.text('DUMP', key),
    ]);
    assert.match(reply, refusal, key);
  }
  const replies = await run(
    primary,
    ...['SET k v', 'BITROAROP NOT r k', 'BITCONVERT c', 'HSETEX h FIELDS 1 g w', 'MOVE k 1'],
    ...['SET k w', 'MOVE k 1 REPLACE', 'GEOSEARCHSTORE found g BYPOLYGON 3 0 0 5 0 0 5'],
  );
  assert.doesNotMatch(replies.join(), /ERR/);
  await settled([primary, replica]);
  await assertSame(primary, replica, 'DBSIZE');
});

test('a replica does not resume across a write that it would skip', { skip }, async (t) => {
  const [primary, replica] = await pairWith(t, redisLatest);
  const whileAway = async (line: string): Promise<void> => {
    await run(replica, 'CONFIG SET masterauth wrong');
    await run(primary, 'CLIENT KILL TYPE replica');
    assert.doesNotMatch((await run(primary, line))[0], /^-/);
    await run(replica, 'CONFIG SET masterauth ');
    await linked(replica);
    await settled([primary, replica]);
  };
  await run(primary, 'RPUSH l a b', 'ARSET a 0 v', 'DEL a', 'HSET h f v');
  await run(primary, 'WAIT 1 0');
  await whileAway('HPEXPIREAT h 4000000000000 FIELDS 1 f');
  assert.equal(await info(primary, 'sync_full'), '1');
  await whileAway('LMOVEM l m LEFT LEFT');
  // Redis asks again if its password changes during a handshake.
  assert.match(await info(primary, 'sync_reasons'), /unsupported_write=[1-9]/);
});

test('a library is refused if a replica could not load it', { skip }, async (t) => {
  const code = library.replace('redis.', 'server.');
  const [[ofRedis], [ofValkey, replica]] = await Promise.all([
    pairWith(t, redisLatest),
    pairWith(t, valkey),
  ]);
  assert.match((await ofRedis.peer.run(['FUNCTION', 'LOAD', code]))[0], refusal);
  assert.equal(await ofRedis.peer.text('FUNCTION', 'LOAD', library), 'one');
  assert.equal(await ofValkey.peer.text('FUNCTION', 'LOAD', code), 'one');
  const payload = await ofValkey.peer.text('FUNCTION', 'DUMP');
  assert.match((await ofRedis.peer.run(['FUNCTION', 'RESTORE', payload, 'FLUSH']))[0], refusal);
  await assertSame(ofValkey, replica, 'FUNCTION LIST');
});

const expiries = ['HSET h f v', 'HEXPIRE h 9000 FIELDS 1 f', 'HSETEX h EX 9000 FIELDS 1 g w'];

for (const [name, kind] of [
  ['Redis 8.8', redisLatest],
  ['Valkey', valkey],
]) {
  test(`${name} with the usual user of a replica gets all that it has`, { skip }, async (t) => {
    const login = ['--masteruser', 'copy', '--masterauth', 'secret'];
    const [primary, replica] = await Promise.all([
      nodeOf(t, starling, login),
      nodeOf(t, kind, login),
    ]);
    for (const node of [primary, replica]) {
      await run(node, 'ACL SETUSER copy on >secret +psync +replconf +ping');
    }
    await replicateFrom(replica, primary);
    await until('the list is denied', async () => (await info(replica, 'errorstat_NOPERM')) !== '');
    assert.doesNotMatch((await run(primary, ...expiries)).join(), /ERR/);
    assert.match((await run(primary, 'JSON.SET j $ 1'))[0], refusal);
    assert.deepEqual(await run(primary, 'WAIT 1 9000'), [':1\r\n']);
    await assertSame(primary, replica, 'HPEXPIRETIME h FIELDS 2 f g');
  });
}

/** Returns a pair whose replica announces the address of its primary, as behind a tunnel. */
async function tunneledPair(t: TestContext, kind: string): Promise<[Node, Node]> {
  const primary = await nodeOf(t, starling);
  const replica = await nodeOf(t, kind, ['--replica-announce-port', `${primary.port}`]);
  await replicateFrom(replica, primary);
  await until('the primary has queried itself', async () =>
    (await info(primary, 'cmdstat_command\\|list')).startsWith('calls='),
  );
  return [primary, replica];
}

async function sendsExpiries(primary: Node, replica: Node): Promise<void> {
  assert.doesNotMatch((await run(primary, ...expiries)).join(), /ERR/);
  assert.deepEqual(await run(primary, 'WAIT 1 9000'), [':1\r\n']);
  await assertSame(primary, replica, 'HPEXPIRETIME h FIELDS 2 f g');
}

test('Valkey behind a tunnel is disconnected at a write that it may skip', { skip }, async (t) => {
  const [primary, replica] = await tunneledPair(t, valkey);
  await sendsExpiries(primary, replica);
  assert.deepEqual(await run(primary, 'JSON.SET j $ 1', 'WAIT 1 200'), ['+OK\r\n', ':0\r\n']);
  assert.equal(await info(primary, 'connected_slaves'), '0');
});

test('Redis 8.8 behind a tunnel skips no write, and syncs once per type', { skip }, async (t) => {
  const [primary, replica] = await tunneledPair(t, redisLatest);
  await sendsExpiries(primary, replica);
  const replies = await run(primary, 'ZADD a 1 m', 'ZMOVE a b MIN', 'ARSET r 0 x');
  assert.doesNotMatch(replies.join(), /ERR/);
  assert.deepEqual(await run(primary, 'WAIT 1 9000'), [':1\r\n']);
  await assertSame(primary, replica, 'ZRANGE b 0 -1', 'ARGET r 0');
  const syncs = await info(primary, 'sync_full');
  assert.deepEqual(await run(primary, 'ARSET r 1 y', 'WAIT 1 9000'), [':1\r\n', ':1\r\n']);
  assert.equal(await info(primary, 'sync_full'), syncs);
});
