import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { ChurnMap } from './churn-map.ts';

test('it has the entries of a Map, and keeps few deleted keys', () => {
  const random = new Prng(1);
  const [map, model] = [new ChurnMap<number, number>(), new Map<number, number>()];
  for (let step = 0; step < 6000; step++) {
    const key = random.below(200);
    const isGrowing = Math.floor(step / 1000) % 2 === 0;
    for (const one of [map, model]) {
      if (step % 5 === 0 ? !isGrowing : isGrowing) one.set(key, step);
      else one.delete(key);
    }
    assert.deepEqual([map.size, map.get(key)], [model.size, model.get(key)]);
    if (step % 100 !== 0) continue;
    assert.deepEqual(new Map(map), model);
    assert.ok([...map.values()].length <= model.size + (model.size < 64 ? 0 : 32));
  }
});

test('a key that comes and goes among many others leaves no deleted entries in V8', (t) => {
  const map = new ChurnMap<string, number>();
  for (let i = 0; i < 100; i++) map.set(`${i}`, i);
  const { mock } = t.mock.method(Map.prototype, 'delete');
  for (let i = 0; i < 1000; i++) map.set(`hot${i % 10}`, i).delete(`hot${i % 10}`);
  assert.equal(mock.callCount(), 0);
});
