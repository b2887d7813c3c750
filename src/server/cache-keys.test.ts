/** `cache-prefixes`, with `maxmemory` and with the automatic limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../common/base/prng.ts';
import { Container, MB } from './container.conformance.ts';
import { TestServer } from './testing.ts';

const value = 'v'.repeat(200);

/** Returns a server that is at its `maxmemory`. */
function fullServer(pages: number, jobs: number, directives: Record<string, string> = {}) {
  const subject = new TestServer(directives);
  const client = subject.connect();
  for (let i = 0; i < pages; i++) client.ask('SET', `page:${i}`, value);
  for (let i = 0; i < jobs; i++) client.ask('SET', `job:${i}`, value, 'EX', '1000');
  const { account, keyspace } = subject.server.engine;
  subject.configure({ 'cache-prefixes': 'user: page:', maxmemory: '1gb' });
  client.ask('PING');
  subject.configure({
    maxmemory: `${account.dataBytes + account.limitedBytes + 12 * pages + 2000}`,
  });
  return { client, keyspace, subject };
}

for (const [pages, jobs] of [
  [50, 4950],
  [2970, 30],
]) {
  test(`with ${pages} cache keys and ${jobs} others, writes succeed until no cache key is left`, () => {
    const { client, keyspace } = fullServer(pages, jobs);
    let added = 0;
    while (client.ask('SET', `new:${added}`, value) === '+OK\r\n') added++;
    assert.equal(keyspace.databases[0].size, jobs + added);
    assert.match(
      client.ask('INFO', 'stats'),
      RegExp(`evicted_cache_keys:${pages}\r\ncache_keys:0`),
    );
    assert.match(client.ask('INFO', 'memory'), /maxmemory_policy:noeviction/);
  });
}

test('the least recently used cache keys go first, and sampling reads no other key', (t) => {
  const { client, keyspace, subject } = fullServer(200, 4000);
  subject.advance(5000);
  const hot = Array.from({ length: 50 }, (_, i) => `page:${i}`);
  assert.equal(client.ask('TOUCH', ...hot), ':50\r\n');
  const { mock } = t.mock.method(keyspace, 'isHidden');
  for (let i = 0; keyspace.eviction.evictedKeys < 80; i++) client.ask('SET', `new:${i}`, value);
  assert.ok(mock.callCount() <= 7 * keyspace.eviction.evictedKeys);
  assert.equal(client.ask('EXISTS', ...hot), ':50\r\n');
});

test('the policy applies to other keys only after the cache keys', () => {
  const { client, keyspace } = fullServer(100, 100, { 'maxmemory-policy': 'volatile-ttl' });
  const { eviction } = keyspace;
  for (let i = 0; eviction.evictedKeys < 150; i++) {
    assert.equal(client.ask('SET', `new:${i}`, value), '+OK\r\n');
    assert.equal(eviction.evictedCacheKeys, Math.min(100, eviction.evictedKeys));
  }
});

test('a pattern is refused as a prefix', () => {
  const reply = new TestServer().connect().ask('CONFIG', 'SET', 'cache-prefixes', 'a:* b:');
  assert.match(reply, /a prefix is not a pattern/);
});

test('the index has exactly the cache keys after any changes, and leaks nothing', () => {
  const subject = new TestServer();
  const client = subject.connect();
  const { arena, databases, defragmenter, eviction } = subject.server.engine.keyspace;
  const emptyBytes = arena.usedBytes;
  const random = new Prng(1);
  const key = (): string => `${['a:', 'b:', 'a'][random.below(3)]}${random.below(900)}`;
  const commands = (): string[][] => [
    ['MSET', key(), 'v'.repeat(random.below(99)), key(), '1', key(), 'v', key(), 'v'],
    ['APPEND', key(), 'v'.repeat(30)],
    ['EXPIRE', key(), '1000'],
    ['PERSIST', key()],
    ['SADD', key(), 'member'],
    ['RENAME', key(), key()],
    ['MOVE', key(), '1'],
    ['DEL', key()],
  ];
  for (const prefixes of ['a:', 'b:', '', 'a:', 'b:']) {
    subject.configure({ 'cache-prefixes': prefixes });
    defragmenter.start(0);
    for (let step = 0; step < 1200; step++) {
      client.ask(...commands()[Math.max(0, random.below(12) - 4)]);
      defragmenter.step(16);
      if (step % 400 === 399) eviction.indexCacheKeys();
    }
    for (let swaps = 0; swaps < 2; swaps++) client.ask('SWAPDB', '0', '1');
    subject.advance(100);
    const count = (): number => Number.parseInt(client.ask('KEYS', `${prefixes}*`).slice(1), 10);
    assert.equal(databases[0].cache?.size ?? count(), count());
    while (prefixes === 'b:' && eviction.evictCached());
    assert.equal(count() === 0, prefixes === 'b:');
  }
  client.ask('FLUSHALL', 'SYNC');
  subject.configure({ 'cache-prefixes': '' });
  assert.equal(arena.usedBytes, emptyBytes);
});

test('without maxmemory, a cache takes the free memory, and gives way to data and neighbors', () => {
  const subject = new Container({ 'cache-prefixes': 'page:' });
  const { databases, eviction } = subject.server.engine.keyspace;
  subject.swapBytes = 100 * MB;
  subject.neighborBytes = 24 * MB;
  subject.fill(3, 'job:');
  const jobs = databases[0].size;
  assert.equal(subject.fill(40, 'page:'), 40);
  assert.ok(subject.dataMegabytes >= 16 && subject.peakBytes < 52 * MB, `${subject.peakBytes}`);
  subject.swapBytes = 0;
  subject.neighborBytes = 34 * MB;
  subject.advance(10_000);
  assert.ok(subject.dataMegabytes <= 12 && eviction.cacheKeys > 0);
  assert.deepEqual([databases[0].size - eviction.cacheKeys, subject.problems], [jobs, []]);
  assert.ok(subject.fill(40, 'job:') >= 8);
  assert.deepEqual([eviction.cacheKeys, subject.problems.length], [0, 1]);
});

test('a large filter is accepted only if evicting cache keys can make room for it', () => {
  const reserve = (pages: number, jobs: number): string => {
    const { client, subject } = fullServer(pages, jobs);
    subject.advance(200);
    return client.ask('CMS.INITBYDIM', 'sketch', '50000', '1');
  };
  assert.match(reserve(10, 2000), /^-OOM/);
  assert.equal(reserve(2000, 10), '+OK\r\n');
});

test('a cache keeps its keys until it is near the automatic limit', () => {
  const subject = new Container({ 'cache-prefixes': 'page:' });
  subject.fill(10, 'job:');
  subject.fill(2, 'page:');
  assert.equal(subject.server.engine.keyspace.eviction.evictedKeys, 0);
});
