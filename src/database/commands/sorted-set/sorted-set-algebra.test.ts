import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { types } from '../../../storage/values/value.ts';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { genericCommands } from '../generic/generic.ts';
import { sortedSetCommands } from './sorted-set.ts';

function open(): TestEngine {
  return testEngine([sortedSetCommands, genericCommands]);
}

/** Adds a plain set, which these commands also accept as input. */
function addSet({ keyspace }: TestEngine, name: string, members: readonly string[]): void {
  const { sets } = keyspace.values;
  const key = latin1Bytes(name);
  const first = latin1Bytes(members[0]);
  const encoding = sets.encodingFor(first, 0, first.length, members.length);
  const root = sets.create(encoding);
  const db = keyspace.databases[0];
  const ref = db.addCollection(key, 0, key.length, types.set, encoding, root);
  for (const member of members) {
    const bytes = latin1Bytes(member);
    sets.add(ref, bytes, 0, bytes.length);
  }
}

test('COUNT adds up the weights of the sorted sets that have a member', () => {
  const tested = open();
  const { run } = tested;
  run('ZADD', 'a', 1, 'x', 2, 'y');
  run('ZADD', 'b', 10, 'x', 'inf', 'z');
  const counts = ['WEIGHTS', 2, '0.5', 'AGGREGATE', 'COUNT'] as const;
  assert.deepEqual(run('ZUNION', 2, 'a', 'b', ...counts, 'WITHSCORES'), [
    ...['z', '0.5', 'y', '2', 'x', '2.5'],
  ]);
  assert.deepEqual(run('ZINTER', 2, 'a', 'b', ...counts, 'WITHSCORES'), ['x', '2.5']);
  tested.feed();
  run('ZUNIONSTORE', 'c', 2, 'a', 'b', ...counts);
  run('ZINTERSTORE', 'c', 2, 'a', 'none', ...counts);
  assert.deepEqual(tested.feed(), ['DEL c', 'ZADD c 0.5 z 2 y 2.5 x', 'DEL c']);
});

test('unions, intersections and differences combine scores', () => {
  const { run } = open();
  run('ZADD', 'a', 1, 'x', 2, 'y', 3, 'z');
  run('ZADD', 'b', 10, 'x', 20, 'y', 40, 'w');
  assert.deepEqual(run('ZUNION', 2, 'a', 'b', 'WITHSCORES'), [
    ...['z', '3', 'x', '11', 'y', '22', 'w', '40'],
  ]);
  assert.deepEqual(run('ZUNION', 2, 'a', 'b'), ['z', 'x', 'y', 'w']);
  const maximum = ['WEIGHTS', 100, 1, 'AGGREGATE', 'MAX', 'WITHSCORES'] as const;
  assert.deepEqual(run('ZINTER', 2, 'a', 'b', ...maximum), ['x', '100', 'y', '200']);
  const minimum = ['AGGREGATE', 'min', 'WITHSCORES'] as const;
  assert.deepEqual(run('ZINTER', 2, 'a', 'b', ...minimum), ['x', '1', 'y', '2']);
  assert.deepEqual(run('ZDIFF', 2, 'a', 'b', 'WITHSCORES'), ['z', '3']);
  assert.deepEqual(run('ZDIFF', 2, 'a', 'a'), []);
  assert.deepEqual(run('ZINTER', 2, 'a', 'a', 'WITHSCORES'), ['x', '2', 'y', '4', 'z', '6']);
  assert.equal(run('ZINTERCARD', 2, 'a', 'b'), 2);
  assert.equal(run('ZINTERCARD', 2, 'a', 'b', 'LIMIT', 1), 1);
  assert.equal(run('ZINTERCARD', 2, 'a', 'none'), 0);
});

test('a sum that is NaN counts as zero', () => {
  const { run } = open();
  run('ZADD', 'a', 'inf', 'x');
  run('ZADD', 'b', '-inf', 'x');
  assert.deepEqual(run('ZUNION', 2, 'a', 'b', 'WITHSCORES'), ['x', '0']);
  assert.deepEqual(run('ZUNION', 1, 'a', 'WEIGHTS', 0, 'WITHSCORES'), ['x', '0']);
});

test('sets of every encoding take part with scores of 1', () => {
  const engine = open();
  const { run } = engine;
  run('ZADD', 'z', 5, '1', 6, 'a', 7, 'q');
  addSet(engine, 'integers', ['1', '2']);
  addSet(engine, 'words', ['a', 'b']);
  const many = Array.from({ length: 200 }, (_, i) => `m${i}`);
  addSet(engine, 'many', ['a', ...many]);
  assert.deepEqual(run('ZINTER', 2, 'z', 'integers', 'WITHSCORES'), ['1', '6']);
  assert.deepEqual(run('ZINTER', 3, 'z', 'words', 'many', 'WITHSCORES'), ['a', '8']);
  assert.equal(run('ZUNIONSTORE', 'd', 2, 'many', 'integers'), 203);
  assert.deepEqual(run('ZDIFF', 3, 'z', 'integers', 'many'), ['q']);
  assert.equal(run('OBJECT', 'ENCODING', 'd'), 'skiplist');
});

test('a stored result has the smallest encoding, and replaces any existing key', () => {
  const engine = open();
  const { run } = engine;
  run('ZADD', 'a', 1, 'x', 2, 'y');
  run('ZADD', 'd', 1, 'other');
  run('EXPIRE', 'd', 100);
  engine.events();
  engine.feed();
  assert.equal(run('ZUNIONSTORE', 'd', 1, 'a'), 2);
  assert.deepEqual(engine.events(), ['zunionstore d']);
  assert.equal(run('OBJECT', 'ENCODING', 'd'), 'listpack');
  assert.equal(run('TTL', 'd'), -1);
  assert.equal(run('ZINTERSTORE', 'd', 2, 'a', 'none'), 0);
  assert.equal(run('ZDIFFSTORE', 'd', 2, 'a', 'a'), 0);
  assert.deepEqual(engine.events(), ['keymiss none', 'del d']);
  assert.deepEqual(engine.feed(), ['ZUNIONSTORE d 1 a', 'ZINTERSTORE d 2 a none']);
});

test('both ways of subtracting agree', () => {
  const { run } = open();
  for (let i = 0; i < 100; i++) run('ZADD', 'a', i, `m${i}`);
  for (let i = 0; i < 100; i += 2) run('ZADD', 'b', 0, `m${i}`);
  run('ZADD', 'c', 0, 'm1');
  const odd = Array.from({ length: 49 }, (_, i) => `m${2 * i + 3}`);
  assert.deepEqual(run('ZDIFF', 3, 'a', 'b', 'c'), odd);
  // With many small inputs, ZDIFF copies the first input and removes the others' members from it.
  const small = Array.from({ length: 30 }, () => 'c');
  assert.deepEqual(run('ZDIFF', 32, 'a', 'b', ...small), odd);
});

test('no operation leaks memory, whether its result is stored or only returned', () => {
  const engine = open();
  const { run } = engine;
  const { arena } = engine.keyspace;
  const empty = arena.usedBytes;
  for (let i = 0; i < 200; i++) run('ZADD', 'a', i, `m${i}`);
  for (let i = 0; i < 50; i++) run('ZADD', 'b', i, `m${i * 3}`);
  for (const name of ['ZUNION', 'ZINTER', 'ZDIFF']) {
    run(name, 2, 'a', 'b');
    run(`${name}STORE`, 'd', 2, 'a', 'b');
  }
  run('ZRANGESTORE', 'd', 'a', 0, -1);
  run('DEL', 'a', 'b', 'd');
  assert.equal(arena.usedBytes, empty);
});
