/**
 * The documents of a large index are deleted incrementally, in short time slices. The tests run
 * each slice explicitly.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { indexerOf } from '../../../src/database/types/search/catalog/indexer.ts';
import { TestServer } from '../../../src/server/testing.ts';

const count = 5000;
const schema = 'SCHEMA t TEXT v VECTOR HNSW 8 TYPE INT8 DIM 4 DISTANCE_METRIC L2 EF_CONSTRUCTION 4';

function start(options = '') {
  const test = new TestServer();
  const { engine } = test.server;
  const [client, dropper] = [test.connect(), test.connect()];
  const ask = (line: string) => client.ask(...line.split(' '));
  const script = `for i = 1, ${count} do redis.call('HSET', 'doc:' .. i, 't', 'all', 'v', 1000 + i) end`;
  ask(`FT.CREATE idx ${options}PREFIX 1 doc: ${schema}`);
  client.ask('EVAL', script, '0');
  ask('HSET other t all');
  engine.switches.pausesCron = true;
  /** Runs one slice and returns the number of keys that it deleted. */
  const slice = (): number => {
    const { size } = engine.keyspace.databases[0];
    test.server.event(() => indexerOf(engine).work());
    return size - engine.keyspace.databases[0].size;
  };
  const finish = (): void => {
    engine.switches.pausesCron = false;
    test.advance(200);
  };
  return { ask, dropper, engine, finish, slice, test };
}

test('FT.DROPINDEX DD replies after its last slice, and other clients are served in between', () => {
  const { ask, dropper, engine, finish, slice, test } = start();
  const waiter = test.connect();
  dropper.say('FT.DROPINDEX', 'idx', 'DD');
  dropper.say('DBSIZE');
  const deleted = slice();
  assert.ok(deleted > 0 && deleted <= 2000);
  assert.equal(dropper.heard(), '');
  assert.match(ask('FT.INFO idx'), new RegExp(`num_docs\r\n:${count - deleted}\r\n`));
  waiter.say('FT.SEARCH', 'idx', 'all');
  for (const line of ['MULTI', 'FT.SEARCH idx all']) ask(line);
  assert.match(ask('EXEC'), /-LOADING Index idx is being dropped/);
  for (const line of ['HSET doc:4998 v abcd', 'SET doc:4999 text', 'HSET doc:new t all']) ask(line);
  finish();
  assert.equal(dropper.heard(), '+OK\r\n:4\r\n');
  assert.equal(waiter.heard(), '-SEARCH_INDEX_NOT_FOUND Index not found: idx: no such index\r\n');
  assert.equal(ask('EXISTS other doc:4998 doc:4999 doc:new'), ':4\r\n');
  assert.equal(engine.keyspace.auxiliary.heapBytes, 0);
  assert.ok(engine.keyspace.arena.usedBytes < 100_000);
});

test('a TEMPORARY index expires in slices', () => {
  const { ask, slice, test } = start('TEMPORARY 1 ');
  test.advance(1100);
  const deleted = Array.from({ length: 6 }, slice);
  assert.ok(Math.max(...deleted) <= 2000, deleted.join());
  assert.equal(ask('FT._LIST') + ask('DBSIZE'), '*0\r\n:1\r\n');
});

test('the idle time of a TEMPORARY index starts again when a replica is promoted', () => {
  const { ask, engine, finish, test } = start('TEMPORARY 1 ');
  // Act as a replica. A replica must not expire the index, because it does not see the queries that
  // keep the index alive on its primary.
  engine.keyspace.settings.expiry = 'hide';
  finish();
  test.advance(2000);
  engine.keyspace.settings.expiry = 'delete';
  test.advance(500);
  assert.equal(ask('DBSIZE'), `:${count + 1}\r\n`);
  test.advance(1000);
  assert.equal(ask('DBSIZE'), ':1\r\n');
});

test('a TEMPORARY index is not idle while a query waits for it to be built', () => {
  const { ask, finish, test } = start();
  const waiter = test.connect();
  ask('FT.CREATE brief TEMPORARY 1 PREFIX 1 doc: SCHEMA t TEXT');
  waiter.say('FT.SEARCH', 'brief', 'all', 'LIMIT', '0', '0');
  test.advance(2000);
  finish();
  assert.equal(waiter.heard(), `*1\r\n:${count}\r\n`);
  assert.equal(ask('DBSIZE'), `:${count + 1}\r\n`);
});

test('a transaction deletes all documents at once', () => {
  const { ask } = start();
  for (const line of ['MULTI', 'FT.DROPINDEX idx DD', 'DBSIZE']) ask(line);
  assert.equal(ask('EXEC'), '*2\r\n+OK\r\n:1\r\n');
});

test('the deletion waits while writes are paused, and outlives its client', () => {
  const { ask, dropper, finish, slice } = start();
  dropper.say('FT.DROPINDEX', 'idx', 'DD');
  slice();
  dropper.link.hangUp();
  ask('CLIENT PAUSE 100000 WRITE');
  assert.equal(slice(), 0);
  ask('CLIENT UNPAUSE');
  finish();
  assert.equal(ask('FT._LIST') + ask('DBSIZE'), '*0\r\n:1\r\n');
});

test('a server that becomes a replica keeps the remaining documents and their index', () => {
  const { ask, dropper, engine, finish, slice } = start();
  dropper.say('FT.DROPINDEX', 'idx', 'DD');
  const left = count - slice();
  engine.keyspace.settings.expiry = 'hide';
  finish();
  assert.match(dropper.heard(), /^-ERR The index was dropped or reloaded before/);
  const nearest = 'PARAMS 2 v 5999 NOCONTENT DIALECT 2'.split(' ');
  const found = dropper.ask('FT.SEARCH', 'idx', '*=>[KNN 1 @v $v EF_RUNTIME 5000]', ...nearest);
  assert.match(found, /doc:4999/);
  assert.equal(ask('FT.SEARCH idx all LIMIT 0 0'), `*1\r\n:${left}\r\n`);
});

test('a new index with the same name is not affected by an interrupted deletion', () => {
  const { ask, dropper, finish, slice } = start();
  dropper.say('FT.DROPINDEX', 'idx', 'DD');
  const left = count - slice();
  ask('FT.DROPINDEX idx');
  ask('FT.CREATE idx PREFIX 1 doc: SCHEMA t TEXT');
  finish();
  assert.match(dropper.heard(), /^-ERR The index was dropped or reloaded before/);
  assert.equal(ask('FT.SEARCH idx all LIMIT 0 0'), `*1\r\n:${left}\r\n`);
});

test('a restricted user deletes all documents or none', () => {
  const { ask, dropper, finish } = start();
  ask('HSET doc:secret t all');
  ask('ACL SETUSER limited on nopass +@all ~doc:[0-9]*');
  dropper.ask('AUTH', 'limited', 'any');
  finish();
  assert.match(dropper.ask('FT.DROPINDEX', 'idx', 'DD'), /^-NOPERM/);
  assert.equal(ask('FT.SEARCH idx all LIMIT 0 0'), `*1\r\n:${count + 1}\r\n`);
  ask('DEL doc:secret');
  assert.equal(dropper.ask('FT.DROPINDEX', 'idx', 'DD'), '+OK\r\n');
  assert.equal(ask('DBSIZE'), ':1\r\n');
});

test('a deletion updates the index when its command ends, not in a later batch', () => {
  const { ask, engine } = start();
  const { documents } = [...indexerOf(engine).catalog.entries][0].content!;
  ask('UNLINK doc:1 doc:2');
  assert.equal(documents.count, count - 2);
});
