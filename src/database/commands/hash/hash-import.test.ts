import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { connectionCommands } from '../connection/connection.ts';
import { genericCommands } from '../generic/generic.ts';
import { stringCommands } from '../string/string.ts';
import { hashCommands } from './hash.ts';

function prepared(): TestEngine {
  const tested = testEngine([connectionCommands, genericCommands, hashCommands, stringCommands]);
  assert.equal(tested.run('HIMPORT', 'PREPARE', 'f', 'a', 'b'), 'OK');
  return tested;
}

test('HIMPORT SET replaces the key and is propagated as plain commands', () => {
  const tested = prepared();
  const { run } = tested;
  assert.equal(run('HIMPORT', 'SET', 'new', 'f', 1, 2), 'OK');
  assert.deepEqual(tested.feed(), ['HSET new a 1 b 2']);
  run('SET', 'k', 'v', 'EX', 100);
  run('BLESS', 'SET', 'k', 'NO-EVICT');
  tested.feed();
  assert.equal(run('HIMPORT', 'SET', 'k', 'f', 3, 4), 'OK');
  assert.deepEqual(tested.feed(), ['DEL k', 'HSET k a 3 b 4', 'BLESS SET k NO-EVICT']);
  assert.deepEqual(run('HGETALL', 'k'), ['a', '3', 'b', '4']);
  assert.equal(run('TTL', 'k'), -1);
  assert.deepEqual(run('BLESS', 'GET', 'k'), ['NO-EVICT']);
});

test('HIMPORT refuses duplicate fields, a wrong count and the field set of another client', () => {
  const tested = prepared();
  assert.match(tested.wire('HIMPORT', 'PREPARE', 'g', 'a', 'a'), /duplicate field name/);
  assert.match(tested.wire('HIMPORT', 'SET', 'k', 'f', 1), /value count does not match/);
  assert.match(tested.session().wire('HIMPORT', 'SET', 'k', 'f', 1, 2), /no such fieldset/);
});

test('field sets are charged to the client until they are discarded or it is reset', () => {
  const { engine, run } = prepared();
  run('HIMPORT', 'PREPARE', 'f', 'c');
  run('HIMPORT', 'PREPARE', 'g', 'c');
  assert.ok(engine.heapUse.bytes > 0);
  assert.deepEqual([run('HIMPORT', 'DISCARD', 'g'), run('HIMPORT', 'DISCARD', 'g')], [1, 0]);
  run('RESET');
  assert.equal(run('HIMPORT', 'DISCARDALL'), 0);
  assert.equal(engine.heapUse.bytes, 0);
});
