import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { genericCommands } from '../generic/generic.ts';
import { setCommands } from '../set/set.ts';
import { listCommands } from './list.ts';

function engine(): TestEngine {
  const tested = testEngine([listCommands, genericCommands, setCommands]);
  tested.run('RPUSH', 'from', 1, 2, 3, 4);
  tested.run('RPUSH', 'to', 'x');
  tested.events();
  tested.feed();
  return tested;
}

test('LMOVEM moves one by one or in bulk, and replies in the order of the destination', () => {
  for (const [options, expected] of [
    ['LEFT LEFT COUNT 2 OBO', '21x'],
    ['LEFT LEFT COUNT 2 BULK', '12x'],
    ['LEFT RIGHT COUNT 2 OBO', 'x12'],
    ['LEFT RIGHT COUNT 2 BULK', 'x12'],
    ['RIGHT LEFT EXACTLY 2 OBO', '34x'],
    ['RIGHT LEFT EXACTLY 2 BULK', '34x'],
    ['RIGHT RIGHT COUNT 9 OBO', 'x4321'],
    ['RIGHT RIGHT COUNT 9 BULK', 'x1234'],
    ['LEFT RIGHT', 'x1'],
  ]) {
    const { run } = engine();
    assert.deepEqual(run('LMOVEM', 'from', 'to', ...options.split(' ')), [
      ...expected.replace('x', ''),
    ]);
    assert.deepEqual(run('LRANGE', 'to', 0, -1), [...expected], options);
    assert.equal(run('LLEN', 'from'), 5 - expected.length);
  }
});

test('LMOVEM on one list removes all elements before it adds any', () => {
  const tested = engine();
  tested.run('LMOVEM', 'from', 'from', 'LEFT', 'LEFT', 'COUNT', 4, 'OBO');
  assert.deepEqual(tested.run('LRANGE', 'from', 0, -1), ['4', '3', '2', '1']);
  assert.deepEqual(tested.events(), ['lpush from', 'lpop from']);
});

test('LMOVEM changes nothing if it cannot move what was asked', () => {
  const tested = engine();
  const { run, wire } = tested;
  assert.equal(wire('LMOVEM', 'from', 'to', 'LEFT', 'LEFT', 'EXACTLY', 5, 'OBO'), '*-1\r\n');
  assert.equal(wire('LMOVEM', 'none', 'to', 'LEFT', 'LEFT'), '*-1\r\n');
  assert.deepEqual(run('LMOVEM', 'from', 'to', 'LEFT', 'LEFT', 'COUNT', 2), {
    error: 'ERR syntax error',
  });
  assert.deepEqual(run('LMOVEM', 'from', 'to', 'LEFT', 'LEFT', 'COUNT', 0, 'OBO'), {
    error: 'ERR count should be greater than 0',
  });
  assert.deepEqual(tested.feed(), []);
  run('SADD', 'set', 'm');
  assert.match(wire('LMOVEM', 'from', 'set', 'LEFT', 'LEFT'), /^-WRONGTYPE/);
  assert.equal(run('LLEN', 'from'), 4);
});

test('BLMOVEM EXACTLY waits until the list has grown enough, by any command', () => {
  for (const grow of [
    'RPUSH from 6',
    'LINSERT from AFTER 5 6',
    'LMOVE more from LEFT RIGHT',
    'SORT more STORE from',
  ]) {
    const tested = engine();
    const waiter = tested.session();
    tested.run('RPUSH', 'more', 6, 5, 4, 3, 2, 1);
    waiter.send('BLMOVEM', 'from', 'to', 'LEFT', 'RIGHT', 0, 'EXACTLY', 6, 'BULK');
    tested.run('RPUSH', 'from', 5);
    assert.deepEqual(waiter.received(), []);
    tested.run(...grow.split(' '));
    assert.deepEqual(waiter.received(), [[...'123456']], grow);
    assert.equal(tested.feed().at(-1), 'LMOVEM from to LEFT RIGHT EXACTLY 6 BULK');
    assert.equal(tested.engine.blocking.awaitingGrowth, 0);
  }
});
