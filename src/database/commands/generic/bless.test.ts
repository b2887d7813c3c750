import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { setCommands } from '../set/set.ts';
import { stringCommands } from '../string/string.ts';
import { databaseCommands, genericCommands } from './generic.ts';

function engine(): TestEngine {
  return testEngine([genericCommands, databaseCommands, setCommands, stringCommands]);
}

test('BLESS reports whether it changed the mark', () => {
  const tested = engine();
  const { run } = tested;
  assert.deepEqual(run('BLESS', 'SET', 'k', 'NO-EVICT'), { error: 'ERR no such key' });
  run('MSET', 'k', 1, 'other', 1);
  tested.events();
  assert.deepEqual(run('BLESS', 'SET', 'k', 'none'), { error: 'ERR syntax error' });
  assert.deepEqual(
    [1, 2].map(() => run('BLESS', 'SET', 'k', 'no-evict')),
    [1, 0],
  );
  assert.deepEqual(run('BLESS', 'SCAN', 0, 'NO-EVICT'), ['0', ['k']]);
  assert.deepEqual(
    [1, 2].map(() => run('BLESS', 'CLEAR', 'k', 'no-evict')),
    [1, 0],
  );
  assert.deepEqual(run('BLESS', 'GET', 'k'), []);
  assert.deepEqual(tested.events(), ['bless k', 'unbless k']);
});

test('the mark survives every change of the value, and ends with the key', () => {
  const { keyspace, run } = engine();
  run('SET', 'k', 'v');
  run('SADD', 's', 'm');
  run('BLESS', 'SET', 'k', 'NO-EVICT');
  const long = 'x'.repeat(2000);
  for (const request of [
    'SET k 5',
    'INCR k',
    'EXPIRE k 9',
    `APPEND k ${long}`,
    'SET k v',
    'SUNIONSTORE k s',
    'SET k v',
  ]) {
    run(...request.split(' '));
    assert.deepEqual([run('BLESS', 'GET', 'k'), keyspace.noEvictKeys], [['NO-EVICT'], 1], request);
  }
  run('RENAME', 'k', 'renamed');
  run('COPY', 'renamed', 'k');
  run('MOVE', 'renamed', 1);
  assert.equal(keyspace.noEvictKeys, 2);
  run('DEL', 'k');
  run('SET', 'k', 'v');
  assert.deepEqual([run('BLESS', 'GET', 'k'), keyspace.noEvictKeys], [[], 1]);
  run('FLUSHALL');
  assert.equal(keyspace.noEvictKeys, 0);
});

test('eviction takes every key except the marked ones', () => {
  for (const order of ['lru', 'random'] as const) {
    const { keyspace, run } = engine();
    for (let i = 0; i < 20; i++) run('SET', i, 'v');
    keyspace.eviction.policy = { order, isVolatile: false };
    // The first eviction fills the pool with keys that are marked only afterwards.
    keyspace.eviction.evict();
    for (let i = 0; i < 10; i++) run('BLESS', 'SET', i, 'NO-EVICT');
    const marked = keyspace.noEvictKeys;
    while (keyspace.eviction.evict());
    assert.deepEqual([run('DBSIZE'), keyspace.noEvictKeys], [marked, marked]);
    assert(marked >= 9);
  }
});

test('MOVE REPLACE overwrites the destination, and any other word is an arity error', () => {
  const { run } = engine();
  run('SET', 'k', 'old');
  run('COPY', 'k', 'k', 'DB', 1);
  run('SET', 'k', 'new');
  assert.deepEqual(run('MOVE', 'k', 1, 'x'), {
    error: "ERR wrong number of arguments for 'move' command",
  });
  assert.deepEqual([run('MOVE', 'k', 1), run('MOVE', 'k', 1, 'REPLACE')], [0, 1]);
  run('SWAPDB', 0, 1);
  assert.equal(run('GET', 'k'), 'new');
});
