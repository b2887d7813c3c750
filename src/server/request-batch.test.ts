import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../common/base/bytes.ts';
import { repetitions } from '../common/base/extent.conformance.ts';
import { fc } from '../common/base/fast-check.conformance.ts';
import { Prng } from '../common/base/prng.ts';
import { shortReadBytesMax } from '../common/platform/network.ts';
import { Hasher } from '../storage/structures/hasher.ts';
import { requestOf, type TestClient, TestServer } from './testing.ts';

const member = fc.integer({ min: 0, max: 40 }).map(String);
const key = fc.constantFrom('small', 'large', 'text', 'ranks', 'none');

const request = fc.oneof(
  fc.tuple(fc.constantFrom('HSET', 'HSETNX', 'HINCRBY'), key, member, member),
  fc.tuple(fc.constantFrom('HGET', 'HDEL', 'HEXISTS', 'SADD', 'SREM', 'SISMEMBER'), key, member),
  fc.tuple(fc.constantFrom('ZADD', 'ZINCRBY', 'ZRANGE'), key, member, member),
  fc.tuple(fc.constantFrom('ZRANK', 'ZSCORE', 'ZREM'), key, member),
  fc.tuple(fc.constantFrom('SPOP', 'ZPOPMIN', 'SCARD', 'HLEN', 'HKEYS', 'DEL'), key),
  fc.tuple(fc.constantFrom('SINTER', 'SUNION', 'DEL'), key, key),
  fc.tuple(fc.constant('COPY'), key, key, fc.constant('REPLACE')),
);

function loaded(): TestServer {
  const server = new TestServer();
  const client = server.connect();
  for (let i = 0; i < 20; i++) {
    client.ask('HSET', 'small', `${i}`, 'v');
    client.ask('HSET', 'large', `${i}`, 'v'.repeat(100));
    client.ask('SADD', 'text', `${i}`, 'x'.repeat(100));
    client.ask('ZADD', 'ranks', `${i}`, `${i}`, '1', 'x'.repeat(100));
  }
  return server;
}

test('requests get the same replies singly and in a prefetched batch', async () => {
  await fc.assert(
    fc.property(fc.array(request, { minLength: 2, maxLength: 90 }), (requests) => {
      const alone = loaded().connect();
      let expected = '';
      for (const parts of requests) expected += alone.ask(...parts);
      const together = loaded().connect();
      together.send(requests.map((parts) => requestOf(...parts)).join(''));
      assert.equal(together.heard(), expected);
    }),
    { numRuns: repetitions(40) },
  );
});

test('a cached hash is valid only for its byte range, until it is cleared', () => {
  const hasher = new Hasher(1, 2);
  const random = new Prng(3);
  const bytes = Uint8Array.from({ length: 64 }, () => random.below(256));
  const own = hasher.hash(bytes, 3, 9);
  hasher.know(bytes, 3, 9, own + 1);
  hasher.knowMember(20, 30, 77);
  assert.equal(hasher.hash(bytes, 3, 9), own + 1);
  assert.equal(hasher.hash(bytes, 20, 30), 77);
  assert.equal(hasher.hash(bytes.slice(), 3, 9), own);
  assert.notEqual(hasher.hash(bytes, 20, 31), 77);
  hasher.know(bytes, 40, 50, 5);
  assert.notEqual(hasher.hash(bytes, 20, 30), 77);
  hasher.forget();
  assert.equal(hasher.hash(bytes, 3, 9), own);
  assert.notEqual(hasher.hash(latin1Bytes('x'), 0, 1), 5);
});

test("a blocked client's key is not mistaken for that of the next client", () => {
  const server = new TestServer();
  const [waiting, next] = [server.connect(), server.connect()];
  // Reuse one receive buffer, as the real platform does. The ECHO pads each read, because a short
  // read would be copied out of that buffer.
  const rest = requestOf('ECHO', 'x'.repeat(shortReadBytesMax));
  const received = latin1Bytes(requestOf('BLPOP', 'a', '0') + rest);
  waiting.link.arrive(received);
  received.set(latin1Bytes(requestOf('LPUSH', 'b', 'x') + rest));
  next.link.arrive(received);
  assert.match(next.heard(), /^:1\r\n/);
  assert.equal(next.ask('LLEN', 'b'), ':1\r\n');
});

const anyRun = fc.record({
  name: fc.constantFrom(
    ...['LPUSH', 'RPUSH', 'LPOP', 'RPOP', 'LLEN', 'DEL', 'SET'],
    ...['ZADD', 'ZPOPMIN', 'ZPOPMAX'],
  ),
  key: fc.constantFrom('a', 'b'),
  value: fc.constantFrom('1', '-70000', 'x'.repeat(20), 'y'.repeat(64), 'z'.repeat(900)),
  /**
   * The request is sent `times` times with the same value, then `others` times with other values.
   */
  times: fc.nat(30),
  others: fc.nat(10),
});

test('a batch of similar requests has the same replies, counts and data as single ones', async () => {
  await fc.assert(
    fc.property(fc.array(anyRun, { maxLength: 25 }), (runs) => {
      const requests = runs.flatMap(({ name, key, value, times, others }) => {
        const hasValue = name.endsWith('PUSH') || name === 'SET';
        const request = (text: string): string => {
          if (name === 'ZADD') return requestOf(name, key, String(text.length % 7), text);
          return hasValue ? requestOf(name, key, text) : requestOf(name, key);
        };
        const isOnce = name === 'DEL' || name === 'SET';
        return [
          ...Array.from({ length: isOnce ? 1 : times }, () => request(value)),
          ...Array.from({ length: isOnce ? 0 : others }, (_, i) => request(`${value}${i}`)),
        ];
      });
      const together = new TestServer().connect();
      together.send(requests.join(''));
      const alone = new TestServer().connect();
      for (const request of requests) alone.send(request);
      assert.equal(together.heard(), alone.heard());
      for (const key of ['a', 'b']) {
        for (const range of ['LRANGE', 'ZRANGE']) {
          assert.equal(together.ask(range, key, '0', '-1'), alone.ask(range, key, '0', '-1'));
        }
        assert.equal(together.ask('OBJECT', 'ENCODING', key), alone.ask('OBJECT', 'ENCODING', key));
      }
      assert.deepEqual(counts(together), counts(alone));
    }),
    { numRuns: repetitions(100) },
  );
});

/**
 * Returns the counts of calls and failed calls for each command, of errors, and of data changes.
 */
function counts(client: TestClient): readonly string[] {
  const sections = ['commandstats', 'errorstats', 'persistence', 'stats'];
  const reported = sections.map((section) => client.ask('INFO', section)).join('');
  const wanted =
    /cmdstat_\w+:calls=\d+|ed_calls=\d+|errorstat_.*|keyspace_\w+:\d+|rdb_changes_since_last_save:\d+/g;
  return reported.match(wanted) ?? [];
}

const allKeys = Array.from({ length: 30 }, (_, i) => `key:${String(i).padStart(2, '0')}`);
const numbered = fc.constantFrom(...allKeys);

const rowOfOneCommand = fc.record({
  name: fc.constantFrom('INCR', 'GET', 'SET', 'INCRBY', 'SADD', 'RPUSH', 'LPOP', 'TYPE', 'OBJECT'),
  keys: fc.array(numbered, { minLength: 1, maxLength: 40 }),
  value: fc.constantFrom('12', '7', 'text', 'x'.repeat(3000)),
  /** Alters the request at index `at`: it gets an extra argument, or follows an empty request. */
  strange: fc.option(fc.record({ at: fc.nat(40), isEmpty: fc.boolean() })),
});

const withoutValue = new Set(['INCR', 'GET', 'LPOP', 'TYPE']);

test('a batch of one command on many keys has the same replies and counts as single ones', async () => {
  await fc.assert(
    fc.property(fc.array(rowOfOneCommand, { minLength: 1, maxLength: 8 }), (rows) => {
      const requests = rows.flatMap(({ name, keys, value, strange }) =>
        keys.map((key, i) => {
          const parts = withoutValue.has(name) ? [name, key] : [name, key, value];
          if (name === 'OBJECT') parts.splice(1, 2, 'ENCODING', key);
          if (strange?.at !== i) return requestOf(...parts);
          return strange.isEmpty ? `*0\r\n${requestOf(...parts)}` : requestOf(...parts, 'more');
        }),
      );
      assert.deepEqual(run([requests.join('')]), run(requests));
    }),
    { numRuns: repetitions(100) },
  );
});

/** The replies of a client and of blocked clients, the statistics and the resulting data. */
function run(sent: readonly string[]): readonly unknown[] {
  const server = new TestServer();
  const client = server.connect();
  const waiting = [server.connect(), server.connect(), server.connect()];
  for (const one of waiting) one.send(requestOf('BLPOP', 'key:03', 'key:04', '0'));
  for (const request of sent) client.send(request);
  const received = [client, ...waiting].map((one) => one.heard());
  const reported = counts(client);
  const content = allKeys.map((key) => client.ask('GET', key) + client.ask('SORT', key, 'ALPHA'));
  return [...received, reported, content];
}

test('a client at its output limit pops no elements that it cannot receive', () => {
  const server = new TestServer({ 'client-output-buffer-limit': 'normal 100000 0 0' });
  const other = server.connect();
  const elements = Array.from({ length: 9 }, (_, i) => `${i}`.repeat(60_000));
  other.ask('RPUSH', 'list', ...elements);
  other.ask('ZADD', 'ranks', ...elements.flatMap((element, i) => [`${i}`, element]));
  for (const [pop, key, count] of [
    ['LPOP', 'list', 'LLEN'],
    ['ZPOPMIN', 'ranks', 'ZCARD'],
  ]) {
    const greedy = server.connect();
    greedy.link.room = 0;
    greedy.send(requestOf(pop, key).repeat(8));
    assert.equal(greedy.isOpen, false);
    assert.equal(other.ask(count, key), ':8\r\n');
  }
});
