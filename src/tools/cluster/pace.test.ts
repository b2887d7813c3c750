import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pace } from './pace.ts';

test('batches grow while they are fast, up to a limit', () => {
  const pace = new Pace(undefined);
  assert.equal(pace.keys, 10);
  pace.note(10, 1);
  assert.equal(pace.keys, 20);
  pace.note(5, 1);
  assert.equal(pace.keys, 20, 'a smaller batch says nothing');
  for (let i = 0; i < 20; i++) pace.note(pace.keys, 1);
  assert.equal(pace.keys, 1000);
});

test('only several slow batches in a row make them smaller', () => {
  const pace = new Pace(undefined);
  for (let i = 0; i < 3; i++) pace.note(pace.keys, 1);
  const slow = (times: number): void => {
    for (let i = 0; i < times; i++) pace.note(pace.keys, 100);
  };
  slow(3);
  pace.note(1, 1);
  slow(3);
  assert.equal(pace.keys, 80);
  slow(1);
  assert.equal(pace.keys, 40);
  slow(100);
  assert.equal(pace.keys, 10);
});

test('a batch size set by the user is fixed', () => {
  const pace = new Pace(7);
  for (let i = 0; i < 10; i++) pace.note(7, i % 2 === 0 ? 1 : 1000);
  assert.equal(pace.keys, 7);
});
