import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Part, type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { setCommands } from '../set/set.ts';
import { stringCommands } from '../string/string.ts';
import { transactionCommands } from './transactions.ts';

function engine(): TestEngine {
  const tested = testEngine([setCommands, stringCommands, transactionCommands]);
  tested.run('SET', 'k', 'v');
  tested.run('SADD', 'set', 'm');
  tested.feed();
  return tested;
}

function exec({ run }: Pick<TestEngine, 'run'>, ...conditions: Part[]): Plain {
  run('MULTI');
  run('SET', 'done', 1);
  return run('EXEC', ...conditions);
}

test('EXEC runs the transaction only if all conditions hold', () => {
  const tested = engine();
  for (const words of ['IFEQ k w', 'IFEQ none v', 'IFNE k v', 'NX set', 'XX k XX none']) {
    assert.equal(exec(tested, ...words.split(' ')), null, words);
  }
  assert.deepEqual(tested.feed(), []);
  const all = 'IFEQ k v IFNE k w IFNE none v NX none XX set';
  assert.deepEqual(exec(tested, ...all.split(' ')), ['OK']);
  assert.deepEqual(tested.feed(), ['SET done 1']);
});

test('a key that expires during a failed condition propagates only its deletion', () => {
  const tested = engine();
  tested.run('SET', 'k', 'v', 'PX', 1);
  tested.nowMs += 2;
  tested.feed();
  assert.equal(exec(tested, 'XX', 'k'), null);
  assert.deepEqual(tested.feed(), ['DEL k']);
});

test('a malformed condition or a wrong type discards the transaction', () => {
  const tested = engine();
  for (const words of ['NX', 'IFEQ k', 'XX k other k']) {
    assert.match(JSON.stringify(exec(tested, ...words.split(' '))), /EXECABORT.*syntax/);
  }
  assert.match(JSON.stringify(exec(tested, 'IFNE', 'set', 'v')), /WRONGTYPE/);
  assert.equal(tested.run('GET', 'done'), null);
});

test('a condition needs read access to its key', () => {
  const tested = engine();
  const client = tested.session();
  const user = tested.engine.acl.users.changed('u', ['+@all', '~done', '%W~k']);
  assert.ok(typeof user !== 'string');
  client.session.user = user;
  assert.match(JSON.stringify(exec(client, 'NX', 'done', 'IFEQ', 'k', 'v')), /EXECABORT.*NOPERM/);
  assert.deepEqual(exec(client, 'NX', 'done'), ['OK']);
});
