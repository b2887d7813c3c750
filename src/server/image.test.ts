import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../common/base/bytes.ts';
import { Prng } from '../common/base/prng.ts';
import { FeedStream } from '../database/engine/feed.ts';
import { Keyspace } from '../storage/keyspace/keyspace.ts';
import { imageOf, type ServerImage, takeImage } from './image.ts';
import { type TestClient, TestServer } from './testing.ts';

const fixtures = [
  'SET text hello',
  'SET gone soon PX 1000',
  'RPUSH list a b c',
  'HSET hash field value other 2',
  'HPEXPIRE hash 5000 FIELDS 1 other',
  'SADD set one two',
  'ZADD scores 1 ada 2 bob',
  'XADD stream 1-1 a b',
  'XGROUP CREATE stream group 0',
  'SELECT 3',
  'SET elsewhere 1',
  'SELECT 0',
];

function filled(): { readonly test: TestServer; readonly client: TestClient } {
  const server = new TestServer();
  const client = server.connect();
  for (const line of fixtures) client.ask(...line.split(' '));
  return { test: server, client };
}

/**
 * Returns an independent copy of the server's image, which is the state that clients have created.
 */
function keptImage({ server }: TestServer): ServerImage {
  const keyspace = new Keyspace({ databases: 16, random: new Prng(5) });
  keyspace.become(server.engine.keyspace);
  return { ...imageOf(server), keyspace };
}

function take({ server }: TestServer, image: ServerImage): void {
  server.event(() => takeImage(server, image));
}

test('a server that loads an image has the same data, and the two stay independent', () => {
  const { client, test: original } = filled();
  const copy = new TestServer();
  const reader = copy.connect();
  reader.ask('SET', 'rubbish', '1');
  take(copy, imageOf(original.server));
  const digest = client.ask('DEBUG', 'DIGEST');
  assert.equal(reader.ask('DEBUG', 'DIGEST'), digest);
  assert.equal(reader.ask('EXISTS', 'rubbish'), ':0\r\n');
  reader.ask('SET', 'text', 'other');
  reader.ask('DEL', 'list', 'hash', 'scores', 'stream');
  assert.equal(client.ask('DEBUG', 'DIGEST'), digest);
  client.ask('FLUSHALL');
  assert.equal(reader.ask('GET', 'text'), '$5\r\nother\r\n');
  assert.equal(reader.ask('SMEMBERS', 'set').length, '*2\r\n$3\r\none\r\n$3\r\ntwo\r\n'.length);
  copy.advance(2000);
  assert.equal(reader.ask('GET', 'gone'), '$-1\r\n');
});

test('functions, scripts, settings and users are part of an image', () => {
  const { client, test: original } = filled();
  const library = "#!lua name=lib\nredis.register_function('f', function() return 7 end)";
  client.ask('FUNCTION', 'LOAD', library);
  const sha = client.ask('SCRIPT', 'LOAD', 'return 5').slice(5, 45);
  client.ask('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru');
  client.ask('ACL', 'SETUSER', 'ada', 'on', '>secret', '+get', '~*');
  const copy = new TestServer();
  const reader = copy.connect();
  const before = keptImage(copy);
  take(copy, imageOf(original.server));
  assert.equal(reader.ask('FCALL', 'f', '0'), ':7\r\n');
  assert.equal(reader.ask('EVALSHA', sha, '0'), ':5\r\n');
  assert.match(reader.ask('CONFIG', 'GET', 'maxmemory-policy'), /allkeys-lru/);
  assert.equal(reader.ask('AUTH', 'ada', 'secret'), '+OK\r\n');
  const other = copy.connect();
  take(copy, before);
  assert.equal(reader.isOpen, false);
  assert.match(other.ask('FCALL', 'f', '0'), /Function not found/);
  assert.match(other.ask('CONFIG', 'GET', 'maxmemory-policy'), /noeviction/);
  assert.match(other.ask('AUTH', 'ada', 'secret'), /WRONGPASS/);
});

test('replicas receive a replaced data set as commands', () => {
  const { test: original, client: owner } = filled();
  for (const line of ['SELECT 3', 'SET kept 1', 'BLESS SET kept NO-EVICT'])
    owner.ask(...line.split(' '));
  const primary = new TestServer();
  const client = primary.connect();
  for (const line of ['SET old 1', 'SELECT 3', 'SET elsewhere old']) client.ask(...line.split(' '));
  const stream = new FeedStream(primary.server.engine.keyspace);
  primary.server.feed.add(stream);
  primary.server.feedChanged();
  const replica = new TestServer();
  const link = replica.connect();
  for (const line of ['SET old 1', 'SELECT 3', 'SET elsewhere old']) link.ask(...line.split(' '));
  take(primary, imageOf(original.server));
  link.send(latin1(stream.bytes, 0, stream.length));
  const digest = original.connect().ask('DEBUG', 'DIGEST');
  assert.equal(client.ask('DEBUG', 'DIGEST'), digest);
  assert.ok(link.heard().startsWith('+OK'));
  assert.equal(link.ask('DEBUG', 'DIGEST'), digest);
  assert.equal(replica.server.engine.keyspace.noEvictKeys, 1);
});

test('clients that watch, block on or cache a key are notified of the new data', () => {
  const { test: original } = filled();
  const copy = new TestServer();
  const [watcher, waiter, cacher] = [copy.connect(), copy.connect(), copy.connect()];
  watcher.ask('WATCH', 'text');
  watcher.ask('MULTI');
  watcher.ask('PING');
  assert.equal(waiter.ask('BLPOP', 'list', '0'), '');
  cacher.ask('HELLO', '3');
  cacher.ask('CLIENT', 'TRACKING', 'ON');
  cacher.ask('GET', 'text');
  take(copy, imageOf(original.server));
  assert.equal(watcher.ask('EXEC'), '*-1\r\n');
  assert.equal(waiter.heard(), '*2\r\n$4\r\nlist\r\n$1\r\na\r\n');
  assert.equal(cacher.heard(), '>2\r\n$10\r\ninvalidate\r\n_\r\n');
});

test('an image records whether its streams need the RDB format of Redis 8.8', () => {
  for (const lines of [
    ['XADD stream IDMP producer message * a b'],
    ['XREADGROUP GROUP group ada STREAMS stream >', 'XNACK stream group FAIL IDS 1 1-1'],
  ]) {
    const { client, test: original } = filled();
    for (const line of lines) assert.doesNotMatch(client.ask(...line.split(' ')), /^-/);
    const copy = new TestServer();
    const empty = keptImage(copy);
    const { streams } = copy.server.engine.keyspace.values;
    take(copy, imageOf(original.server));
    assert.equal(streams.needRedis88, true, lines[0]);
    take(copy, empty);
    assert.equal(streams.needRedis88, false, lines[0]);
    take(copy, imageOf(original.server));
    copy.connect().ask('DEL', 'stream');
    assert.deepEqual([streams.producers.size, streams.groups.namelessConsumers], [0, 0]);
  }
});
