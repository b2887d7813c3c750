import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { HeavyKeys } from './heavy-keys.ts';

test('few keys have exact sums', () => {
  const keys = new HeavyKeys(4);
  for (const name of ['a', 'b', 'b', 'c', 'b', 'c']) keys.add(name, 2);
  assert.deepEqual(keys.top(2), [
    { name: 'b', sum: 6 },
    { name: 'c', sum: 4 },
  ]);
  assert.equal(keys.total, 12);
});

test('heavy keys are found among many more keys than counters', () => {
  const prng = new Prng(7);
  const keys = new HeavyKeys(100);
  const truth = new Map<string, number>();
  for (let i = 0; i < 200_000; i++) {
    const name = i % 4 === 0 ? `hot${(i / 4) % 5}` : `cold${prng.below(50_000)}`;
    keys.add(name, 1);
    truth.set(name, (truth.get(name) ?? 0) + 1);
  }
  const top = keys.top(5);
  assert.deepEqual(top.map(({ name }) => name).sort(), ['hot0', 'hot1', 'hot2', 'hot3', 'hot4']);
  for (const { name, sum } of keys.top(100)) assert.ok(sum <= (truth.get(name) ?? 0), name);
  for (const { sum } of top) assert.ok(sum > 8000, `${sum}`);
});
