/**
 * Tests that search indexes are updated when keys change. The tests run on an in-memory server with
 * a manual clock.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../src/common/base/prng.ts';
import { type TestClient, TestServer } from '../../../src/server/testing.ts';

function start(directives: Record<string, string> = {}) {
  const server = new TestServer(directives);
  const client = server.connect();
  return { server, client, ask: (line: string) => client.ask(...line.split(' ')) };
}

const bulks = (reply: string): string[] =>
  [...reply.matchAll(/\$\d+\r\n(.*)\r\n/g)].map(([, text]) => text);

function found(client: TestClient, query: string, index = 'idx'): string[] {
  const reply = client.ask(
    'FT.SEARCH',
    index,
    query,
    'NOCONTENT',
    'LIMIT',
    '0',
    '99999',
    'DIALECT',
    '2',
  );
  const keys = bulks(reply).sort();
  assert.ok(reply.startsWith(`*${keys.length + 1}\r\n:${keys.length}\r\n`), reply.slice(0, 200));
  return keys;
}

function fill(client: TestClient, count: number): void {
  const script =
    "for i = 1, ARGV[1] do redis.call('HSET', 'doc:' .. i, 't', 'word' .. i .. ' all') end";
  client.ask('EVAL', script, '0', String(count));
}

const usedMemory = (client: TestClient): number =>
  Number(/used_memory:(\d+)/.exec(client.ask('INFO', 'memory'))![1]);

test('queries agree with the keys after any command, in every database', () => {
  const { ask, client, server } = start({ 'search-fork-gc-clean-threshold': '5' });
  // Without active expiry, only the index's own deadlines hide expired keys and fields.
  server.server.engine.keyspace.settings.expiry = 'hide';
  const prng = new Prng(1);
  const key = (): string => `${prng.chance(0.8) ? 'doc' : 'other'}:${prng.below(12)}`;
  const tag = (): string => `g${prng.below(3)}`;
  const commands = [
    ...Array(5).fill(() => `HSET ${key()} g ${tag()} n ${prng.chance(0.1) ? 'x' : prng.below(10)}`),
    () => `HSETEX ${key()} PX ${1 + prng.below(40)} FIELDS 2 g ${tag()} other 1`,
    () => `HDEL ${key()} g n`,
    () => `HINCRBY ${key()} n 3`,
    () => `HPEXPIRE ${key()} ${1 + prng.below(40)} FIELDS 1 g`,
    () => `HPERSIST ${key()} FIELDS 1 g`,
    () => `PEXPIRE ${key()} ${1 + prng.below(40)}`,
    () => `PERSIST ${key()}`,
    () => `UNLINK ${key()}`,
    () => `SET ${key()} text`,
    () => `SUNIONSTORE ${key()} nothing`,
    () => `RENAME ${key()} ${key()}`,
    () => `COPY ${key()} ${key()} DB ${prng.below(2)} REPLACE`,
    () => `MOVE ${key()} ${prng.below(2)}`,
    () => `SELECT ${prng.below(2)}`,
    () => (prng.chance(0.1) ? 'FLUSHDB' : 'SWAPDB 0 1'),
  ];
  for (let step = 0; step < 1200; step++) {
    const isTransaction = prng.chance(0.2);
    if (isTransaction) ask('MULTI');
    for (let i = isTransaction ? 5 : 1; i > 0; i--) ask(commands[prng.below(commands.length)]());
    if (isTransaction) ask('EXEC');
    server.advance(prng.below(4));
    ask('FT._CREATEIFNX idx PREFIX 1 doc: SCHEMA g TAG INDEXMISSING n NUMERIC');
    const actual = ['*', '@g:{g1}', 'ismissing(@g)', '@n:[3 6]'].map((query) =>
      found(client, query),
    );
    const documents = bulks(ask('KEYS doc:*'))
      .sort()
      .flatMap((name) => {
        const pairs = bulks(ask(`HGETALL ${name}`));
        const field = (wanted: string) =>
          pairs.find((_, i) => i % 2 === 1 && pairs[i - 1] === wanted);
        return pairs.length === 0 || field('n') === 'x'
          ? []
          : [{ name, g: field('g'), n: Number(field('n')) }];
      });
    const expected = [
      documents,
      documents.filter(({ g }) => g === 'g1'),
      documents.filter(({ g }) => g === undefined),
      documents.filter(({ n }) => n >= 3 && n <= 6),
    ];
    assert.deepEqual(
      actual,
      expected.map((list) => list.map(({ name }) => name)),
      `step ${step}`,
    );
  }
});

test('a write is visible to the next query of the same transaction or script', () => {
  const { ask, client } = start();
  for (const line of [
    'MULTI',
    'FT.CREATE idx SCHEMA t TEXT',
    'HSET a t one',
    'FT.SEARCH idx one NOCONTENT',
  ])
    ask(line);
  assert.deepEqual(bulks(ask('EXEC')), ['a']);
  const script =
    "redis.call('RENAME', 'a', 'b') return redis.call('FT.SEARCH', 'idx', 'one', 'NOCONTENT')";
  assert.deepEqual(bulks(client.ask('EVAL', script, '0')), ['b']);
});

test('a query waits for a build, and one that cannot wait fails', () => {
  const { ask, client, server } = start();
  fill(client, 11_000);
  const waiter = server.connect();
  // Advance the clock each time it is read, so that the time slices of background indexing end
  // early.
  server.readingUs = 100;
  const { engine } = server.server;
  engine.switches.pausesCron = true;
  ask('FT.CREATE idx SCHEMA t TEXT');
  waiter.say('FT.SEARCH', 'idx', 'all', 'LIMIT', '0', '0', 'TIMEOUT', '0');
  assert.equal(waiter.heard(), '');
  assert.match(ask('FT.INFO idx'), /\+indexing\r\n:1\r\n/);
  ask('MULTI');
  ask('FT.SEARCH idx all');
  assert.match(ask('EXEC'), /-LOADING Index idx is being built/);
  ask('DEL doc:1 doc:2 doc:3');
  ask('HSET new t all');
  engine.switches.pausesCron = false;
  server.readingUs = 0;
  server.advance(200);
  assert.equal(waiter.heard(), '*1\r\n:10998\r\n');
});

test('a waiting query fails when its index is dropped', () => {
  const { ask, client, server } = start();
  fill(client, 1000);
  const waiter = server.connect();
  server.readingUs = 1000;
  server.server.engine.switches.pausesCron = true;
  ask('FT.CREATE idx SCHEMA t TEXT');
  waiter.say('FT.SEARCH', 'idx', 'all');
  ask('FT.DROPINDEX idx');
  server.server.engine.switches.pausesCron = false;
  server.advance(200);
  assert.equal(waiter.heard(), '-SEARCH_INDEX_NOT_FOUND Index not found: idx: no such index\r\n');
});

test('indexes count as used memory, which does not grow under endless updates', () => {
  const { ask, client, server } = start();
  fill(client, 500);
  const before = usedMemory(client);
  ask('FT.CREATE idx SCHEMA t TEXT SORTABLE g TAG n NUMERIC');
  const { auxiliary } = server.server.engine.keyspace;
  assert.ok(auxiliary.heapBytes > 30_000 && usedMemory(client) - before >= auxiliary.heapBytes);
  const script =
    "for i = 1, 500 do local id = ARGV[1] .. 'x' .. i redis.call('HSET', 'doc:' .. i, 't', id .. ' all', 'g', id, 'n', ARGV[1]) end";
  const sizes = Array.from({ length: 40 }, (_, round) => {
    client.ask('EVAL', script, '0', String(100 + round));
    server.advance(100);
    return auxiliary.heapBytes;
  });
  assert.ok(Math.max(...sizes) <= 1.1 * sizes[2], sizes.join());
  ask('FT.DROPINDEX idx');
  server.advance(100);
  assert.equal(auxiliary.heapBytes, 0);
  assert.equal(server.server.engine.keyspace.observers.isOn, false);
});

test('evicted keys leave the index', () => {
  const { ask, client, server } = start({ 'maxmemory-policy': 'allkeys-random' });
  ask('FT.CREATE idx SCHEMA t TEXT');
  fill(client, 3000);
  server.configure({ maxmemory: String(usedMemory(client) - 50_000) });
  server.advance(300);
  server.configure({ maxmemory: '0' });
  const keys = bulks(ask('KEYS *')).sort();
  assert.ok(keys.length > 0 && keys.length < 3000);
  assert.deepEqual(found(client, 'all'), keys);
});

test('failed documents are listed with their reasons until they are fixed, up to a limit', () => {
  const { ask, client } = start();
  ask('FT.CREATE idx SCHEMA n NUMERIC');
  for (const line of ['HSET a n x', 'HSET b n y', 'HSET c n z', 'HSET a n 1', 'DEL c']) ask(line);
  const reason = "Invalid numeric value: 'y'";
  assert.deepEqual(bulks(ask('FT.INFO idx FAILURES')), ['b', 'n', reason]);
  client.ask('EVAL', "for i = 1, 1500 do redis.call('HSET', i, 'n', 'y') end", '0');
  const listed = bulks(ask('FT.INFO idx FAILURES'));
  assert.deepEqual([listed.length, listed[0]], [3000, '1500']);
});

test('a TEMPORARY index is dropped with its documents when it has been idle', () => {
  const { ask, client, server } = start();
  for (const line of [
    'FT.CREATE idx TEMPORARY 2 PREFIX 1 a SCHEMA t TEXT',
    'HSET a t one',
    'HSET b t one',
  ])
    ask(line);
  for (let i = 0; i < 3; i++) {
    server.advance(1500);
    assert.deepEqual(found(client, 'one'), ['a']);
  }
  server.advance(2200);
  assert.equal(ask('FT._LIST'), '*0\r\n');
  assert.deepEqual(bulks(ask('KEYS *')), ['b']);
});

test("an index reveals and deletes no key outside a user's patterns", () => {
  const { ask } = start();
  ask('FT.CREATE idx SCHEMA g TAG n NUMERIC');
  for (const line of ['HSET own g seen', 'HSET other g secret', 'HSET failed n secret']) ask(line);
  ask('ACL SETUSER limited on nopass +@all ~own');
  ask('AUTH limited any');
  assert.deepEqual(bulks(ask('FT.TAGVALS idx g')), ['seen']);
  assert.doesNotMatch(ask('FT.INFO idx') + ask('FT.INFO idx FAILURES'), /secret|failed/);
  for (const line of [
    'FT.DROPINDEX idx DD',
    'FT.MGET idx own other',
    'FT.DEL idx other',
    'FT.CREATE t TEMPORARY 1 SCHEMA g TAG',
  ]) {
    assert.match(ask(line), /^-NOPERM/, line);
  }
  assert.equal(ask('DBSIZE'), ':3\r\n');
});

test('errors for a missing or existing index contain the messages that clients match', () => {
  const { ask } = start();
  assert.equal(ask('FT.DROPINDEX idx'), '-Unknown index name\r\n');
  assert.equal(
    ask('FT.SEARCH idx *'),
    '-SEARCH_INDEX_NOT_FOUND Index not found: idx: no such index\r\n',
  );
  ask('FT.CREATE idx SCHEMA t TEXT');
  assert.equal(ask('FT.CREATE idx SCHEMA t TEXT'), '-SEARCH_INDEX_EXISTS Index already exists\r\n');
});

test('TRAINING_THRESHOLD is refused without COMPRESSION', () => {
  const { ask } = start();
  const create = 'FT.CREATE idx SCHEMA v VECTOR SVS-VAMANA';
  const parameters = 'TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 TRAINING_THRESHOLD 2048';
  assert.match(
    ask(`${create} 8 ${parameters}`),
    /^-SEARCH_PARSE_ARGS TRAINING_THRESHOLD is irrelevant/,
  );
  assert.equal(ask(`${create} 10 ${parameters} COMPRESSION LVQ8`), '+OK\r\n');
});

test('cursors count towards used_memory, and may take a quarter of maxmemory', () => {
  const { ask, client, server } = start();
  fill(client, 2000);
  ask('FT.CREATE idx SCHEMA t TEXT');
  server.advance(1000);
  const open = 'FT.AGGREGATE idx * SORTBY 1 @t MAX 2000 WITHCURSOR COUNT 1 MAXIDLE 500';
  const { auxiliary } = server.server.engine.keyspace;
  const [before, indexBytes] = [usedMemory(client), auxiliary.heapBytes];
  const [, id] = /:(\d+)\r\n$/.exec(ask(open))!;
  const cursorBytes = auxiliary.heapBytes - indexBytes;
  assert.ok(cursorBytes > 2000 * 64 && usedMemory(client) - before > 2000 * 64);
  ask(`FT.CURSOR READ idx ${id} COUNT 1500`);
  assert.ok(auxiliary.heapBytes - indexBytes < cursorBytes / 2);
  server.advance(1000);
  assert.equal(auxiliary.heapBytes, indexBytes);

  const limit = 4 * before;
  ask(`CONFIG SET maxmemory ${limit}`);
  const replies = Array.from({ length: 128 }, () => ask(open));
  assert.equal(
    replies.at(-1),
    `-SEARCH_LIMIT_OVER Open cursors would need more than ${before} bytes of memory\r\n`,
  );
  ask(`CONFIG SET maxmemory ${Math.round(1.5 * before)}`);
  assert.match(ask('SET key value'), /^-OOM/);
  server.advance(1000);
  assert.equal(ask('SET key value'), '+OK\r\n');
});
