import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { sortedSetCommands } from './sorted-set.ts';

function engine(listpackEntries = 128): TestEngine {
  const tested = testEngine([sortedSetCommands]);
  tested.keyspace.values.zsets.maxListpackEntries = listpackEntries;
  tested.run('ZADD', 'from', 1, 'a', 2, 'b', 3, 'c');
  tested.run('ZADD', 'to', 9, 'b');
  tested.events();
  tested.feed();
  return tested;
}

function text(reply: Plain): string {
  return (reply as Plain[]).flat().join('');
}

test('ZMOVE and ZMOVEMEMBER move members with their scores, in both encodings', () => {
  for (const [request, moved, source, target] of [
    ['ZMOVE MIN', 'a1', 'bc', 'a1b9'],
    ['ZMOVE MAX COUNT 2', 'c3b2', 'a', 'b2c3'],
    ['ZMOVE BYSCORE (1 +inf', 'b2c3', 'a', 'b2c3'],
    ['ZMOVE BYSCORE 2 3 COUNT 1', 'b2', 'ac', 'b2'],
    ['ZMOVEMEMBER MEMBERS 6 c NX MEMBERS 1 a c', 'c3a1', 'b', 'a1c3b9'],
    ['ZMOVEMEMBER NX MEMBERS 2 a b', 'a1', 'bc', 'a1b9'],
    ['ZMOVEMEMBER MEMBERS 2 a b XX', 'b2', 'ac', 'b2'],
    // The syntax of Starling 0.2.0.
    ['ZMOVEMEMBER 1 a', 'a1', 'bc', 'a1b9'],
    ['ZMOVEMEMBER 3 MEMBERS 1 a', 'a1', 'bc', 'a1b9'],
    ['ZMOVEMEMBER 4 c x a c', 'c3a1', 'b', 'a1c3b9'],
    ['ZMOVEMEMBER 2 a b NX', 'a1', 'bc', 'a1b9'],
    ['ZMOVEMEMBER 2 a b XX', 'b2', 'ac', 'b2'],
  ]) {
    for (const { run } of [engine(), engine(0)]) {
      const [name, ...options] = request.split(' ');
      assert.equal(text(run(name, 'from', 'to', ...options)), moved, request);
      assert.equal(text(run('ZRANGE', 'from', 0, -1)), source);
      assert.equal(text(run('ZRANGE', 'to', 0, -1, 'WITHSCORES')), target);
    }
  }
});

test('a move of nothing is a null array and changes nothing', () => {
  const tested = engine();
  for (const request of [
    'ZMOVE none to MIN',
    'ZMOVE from from MAX',
    'ZMOVE from new BYSCORE 5 1',
    'ZMOVEMEMBER from new MEMBERS 1 x',
    'BZMOVE none none MIN 0',
  ]) {
    assert.equal(tested.wire(...request.split(' ')), '*-1\r\n', request);
  }
  for (const request of [
    'ZMOVE from to BYSCORE 1',
    'ZMOVE from to MIN COUNT',
    'ZMOVEMEMBER from to 2 a',
  ]) {
    assert.deepEqual(tested.run(...request.split(' ')), { error: 'ERR syntax error' });
  }
  assert.deepEqual([tested.feed(), tested.keyspace.databases[0].size], [[], 2]);
});

test('BZMOVE waits for the source, and is propagated as ZMOVE', () => {
  const tested = engine();
  const waiter = tested.session();
  waiter.send('BZMOVE', 'new', 'to', 'MAX', 0, 'COUNT', 5);
  tested.run('ZMOVE', 'from', 'new', 'MIN');
  assert.deepEqual(waiter.received(), [[['a', '1']]]);
  assert.deepEqual(tested.feed(), ['ZMOVE from new MIN', 'ZMOVE new to MAX COUNT 1']);
  assert.deepEqual(tested.events(), [
    'zpopmin from',
    'zadd new',
    'zpopmax new',
    'del new',
    'zadd to',
  ]);
});

test('ZMOVEMEMBER checks its members and its condition before it moves anything', () => {
  const tested = engine();
  for (const [words, error] of [
    ['MEMBERS 0 a', /positive integer/],
    ['NX MEMBERS 1', /must match the number of arguments/],
    ['NX MEMBERS', /syntax error/],
    ['NX 1 a', /syntax error/],
    ['MEMBERS 1 a b', /syntax error/],
    ['MEMBERS 1 a MEMBERS 1 b', /syntax error/],
    ['NX MEMBERS 1 a NX', /syntax error/],
    ['XX MEMBERS 1 a NX', /not compatible/],
  ] as const) {
    assert.match(tested.wire('ZMOVEMEMBER', 'from', 'to', ...words.split(' ')), error, words);
  }
  assert.deepEqual(tested.feed(), []);
});
