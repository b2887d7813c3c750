import assert from 'node:assert/strict';
import { test } from 'node:test';
import { constants, differences, type Step } from './comparison.ts';

function step(field: string, from: number, to: number | undefined): Step {
  const reading = (value: number | undefined) =>
    new Map(value === undefined ? [] : [[field, { field, value }] as const]);
  return { before: reading(from), now: reading(to) };
}

function kinds(redis: readonly Step[], ours: Step): string[] {
  return differences('state', redis, ours).map(({ kind }) => kind);
}

test('a figure must exist, and must move as in all runs of Redis', () => {
  const rising = [step('count', 0, 5), step('count', 0, 7)];
  assert.deepEqual(kinds(rising, step('count', 1, 2)), []);
  assert.deepEqual(kinds(rising, step('count', 1, 1)), ['direction']);
  assert.deepEqual(kinds(rising, step('count', 2, 1)), ['direction']);
  assert.deepEqual(kinds(rising, step('count', 1, undefined)), ['missing']);
  assert.deepEqual(kinds([rising[0], step('count', 0, 0)], step('count', 1, 1)), []);
});

test('a size that moves only a little on Redis must still not be constant', () => {
  const redis = step('mem_any', 0, 200);
  const runs = (...steps: Step[]) => steps.map((one) => new Map([['state', one]]));
  const still = step('mem_any', 0, 0);
  assert.deepEqual(kinds([redis], still), []);
  assert.equal(constants(runs(redis), runs(still)).length, 1);
  assert.equal(constants(runs(redis), runs(still, step('mem_any', 0, 1))).length, 0);
});
