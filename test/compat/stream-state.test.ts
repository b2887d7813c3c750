/** Checks that XNACK and IDMP state survives every kind of transfer to and from Redis 8.8. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { fromLog, fromSnapshot, withLog } from './copies.ts';
import { info, type Node, nodeOf, replicateFrom, settled } from './nodes.ts';
import { type Peer, starling } from './peer.ts';
import { redisLatest, skipWithoutLatest as skip } from './redis-latest.ts';

/** Lengths that cover each branch of IDMPAUTO's hash function. */
const lengths = [0, 3, 8, 9, 60, 120, 121, 232, 233, 3000];
const messages = [
  ['XADD', 'x', 'IDMP', 'p', 'm', '*', 'f', 'v'],
  ['XADD', 'x', 'IDMPAUTO', 'p', '*', 'b', '2', 'a', '1'],
  ...lengths.map((length) => {
    const value = Array.from({ length }, (_, i) => String.fromCharCode((37 * i + 200) % 256));
    return ['XADD', 'x', 'IDMPAUTO', 'q', '*', '', value.join('')];
  }),
];

/**
 * Creates a stream with XNACK and IDMP state, and returns a function that checks this state on a
 * server. The check modifies that server's stream.
 */
async function build(source: Peer): Promise<(peer: Peer, what: string) => Promise<void>> {
  await source.run(
    ...[1, 2, 3, 4].map((ms) => ['XADD', 'x', `${ms}-1`, 'f', 'v']),
    ['XCFGSET', 'x', 'IDMP-DURATION', '5000'],
    ['XGROUP', 'CREATE', 'x', 'g', '0'],
    ['XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', '3', 'STREAMS', 'x', '>'],
    ['XNACK', 'x', 'g', 'FAIL', 'IDS', '2', '1-1', '3-1'],
    ['XNACK', 'x', 'g', 'SILENT', 'IDS', '1', '1-1'],
    ['XNACK', 'x', 'g', 'FATAL', 'IDS', '1', '4-1', 'FORCE'],
  );
  const ids = await source.run(...messages);
  const questions = [
    ['XINFO', 'GROUPS', 'x'],
    ['XPENDING', 'x', 'g'],
    ['XPENDING', 'x', 'g', 'IDLE', '9000000000000', '-', '+', '10'],
  ];
  const facts = await source.run(...questions);
  return async (peer, what) => {
    assert.deepEqual(await peer.run(...questions), facts, what);
    assert.deepEqual(await peer.run(...messages), ids, what);
    const [stream, claimed] = await peer.run(
      ['XINFO', 'STREAM', 'x'],
      ['XREADGROUP', 'GROUP', 'g', 'd', 'COUNT', '3', 'CLAIM', '3600000', 'STREAMS', 'x', '>'],
    );
    assert.match(stream, /idmp-duration\r\n:5000\r/, what);
    assert.deepEqual(claimed.match(/\d-1/g), ['3-1', '1-1', '4-1'], what);
  };
}

async function promoted(primary: Node, replica: Node): Promise<Peer> {
  await settled([primary, replica]);
  assert.equal(await info(replica, 'unexpected_error_replies'), '0');
  await replica.peer.text('REPLICAOF', 'NO', 'ONE');
  return replica.peer;
}

async function transfers(t: TestContext, from: string, to: string): Promise<void> {
  const source = await nodeOf(t, from, withLog);
  const target = await nodeOf(t, to);
  await replicateFrom(target, source);
  const check = await build(source.peer);
  await check(await promoted(source, target), 'replication stream');
  await replicateFrom(target, source);
  await check(await promoted(source, target), 'full sync');
  await target.peer.text('RESTORE', 'x', '0', await source.peer.text('DUMP', 'x'), 'REPLACE');
  await check(target.peer, 'DUMP');
  await source.peer.text(
    'MIGRATE',
    '127.0.0.1',
    `${target.port}`,
    'x',
    '0',
    '9000',
    'COPY',
    'REPLACE',
  );
  await target.peer.run(['RENAME', 'x', 'y'], ['COPY', 'y', 'x']);
  await check(target.peer, 'MIGRATE and COPY');
  await check(await fromSnapshot(t, to, source), 'RDB file');
  await check(await fromLog(t, to, source), 'append-only file');
  await source.peer.text('CONFIG', 'SET', 'aof-use-rdb-preamble', 'no');
  await source.peer.text('BGREWRITEAOF');
  await check(await fromLog(t, to, source), 'rewritten append-only file');
}

test('from Redis 8.8 to Starling', { skip }, (t) => transfers(t, redisLatest, starling));

test('from Starling to Redis 8.8', { skip }, (t) => transfers(t, starling, redisLatest));

test('Redis 8.8 keeps a deleted entry pending that its primary releases', { skip }, async (t) => {
  const primary = await nodeOf(t, starling);
  const replica = await nodeOf(t, redisLatest);
  await replicateFrom(replica, primary);
  await build(primary.peer);
  await primary.peer.run(['XDEL', 'x', '2-1'], ['XNACK', 'x', 'g', 'FAIL', 'IDS', '1', '2-1']);
  await promoted(primary, replica);
  const question = ['XPENDING', 'x', 'g', '-', '+', '10'];
  assert.deepEqual(await replica.peer.run(question), await primary.peer.run(question));
});

test('dropping a released, deleted entry adds no consumer to Redis 8.8', { skip }, async (t) => {
  const primary = await nodeOf(t, starling);
  const replica = await nodeOf(t, redisLatest);
  await replicateFrom(replica, primary);
  await build(primary.peer);
  await primary.peer.run(['XDEL', 'x', '1-1'], ['XCLAIM', 'x', 'g', 'c', '0', '1-1']);
  await promoted(primary, replica);
  const question = ['XINFO', 'GROUPS', 'x'];
  assert.deepEqual(await replica.peer.run(question), await primary.peer.run(question));
});

const redis80 = process.env.STARLING_REDIS;

test('Redis 8.0, whose handshake looks like that of 8.8, still replicates such streams', {
  skip: redis80 === undefined && 'STARLING_REDIS is not set',
}, async (t) => {
  const primary = await nodeOf(t, starling);
  const replica = await nodeOf(t, redis80 ?? '');
  await build(primary.peer);
  await replicateFrom(replica, primary);
  await primary.peer.run(
    ['XADD', 'x', 'IDMP', 'p', 'later', '*', 'f', 'v'],
    ['XNACK', 'x', 'g', 'FAIL', 'IDS', '1', '2-1'],
  );
  await promoted(primary, replica);
  assert.match((await replica.peer.run(['XPENDING', 'x', 'g']))[0], /^\*4\r\n:4\r/);
});

test('Redis 8.8 loads the deleted pending entries of a rewritten AOF', { skip }, async (t) => {
  const source = await nodeOf(t, starling, withLog);
  const removals = [
    ['XDEL', 'holes', '2', '4'],
    ['XTRIM', 'trimmed', 'MAXLEN', '1'],
    ['XTRIM', 'empty', 'MAXLEN', '0'],
  ];
  for (const removal of removals) {
    const [, key] = removal;
    await source.peer.run(
      ...['1', '2', '3', '4'].map((id) => ['XADD', key, id, 'f', 'v']),
      ['XGROUP', 'CREATE', key, 'g', '0'],
      ['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', key, '>'],
      ['XNACK', key, 'g', 'FAIL', 'IDS', '1', '2'],
      removal,
    );
  }
  await source.peer.run(['CONFIG', 'SET', 'aof-use-rdb-preamble', 'no'], ['BGREWRITEAOF']);
  const questions = removals.flatMap(([, key]) => [
    ['XPENDING', key, 'g'],
    ['XINFO', 'GROUPS', key],
    ['XRANGE', key, '-', '+'],
  ]);
  const loaded = await fromLog(t, redisLatest, source);
  assert.deepEqual(await loaded.run(...questions), await source.peer.run(...questions));
});
