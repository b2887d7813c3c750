import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Series } from './series.ts';

test('the latest rows are kept, and returned from a given time on', () => {
  const series = new Series(1000, 3000, 2);
  for (let i = 1; i <= 5; i++) series.add(i * 1000, [i, Number.NaN]);
  assert.deepEqual(series.since(0), [
    [3000, 3, null],
    [4000, 4, null],
    [5000, 5, null],
  ]);
  assert.deepEqual(series.since(4000), [[5000, 5, null]]);
  assert.deepEqual(series.since(5000), []);
});

test('the series restarts when the clock is set back', () => {
  const series = new Series(1000, 3000, 1);
  for (const at of [5000, 6000, 2000]) series.add(at, [at]);
  assert.deepEqual(series.since(0), [[2000, 2000]]);
});
