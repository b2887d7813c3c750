import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../base/fast-check.conformance.ts';
import { sortedIndexes } from './index-sort.ts';

test('the wanted indexes are those of a full stable sort', () => {
  const numbers = fc.array(fc.nat(20), { maxLength: 100, size: 'max' });
  fc.assert(
    fc.property(numbers, fc.nat(100), (items, wanted) => {
      const compare = (a: number, b: number): number => items[a] - items[b];
      assert.deepEqual(
        [...sortedIndexes(items.length, compare, wanted).subarray(0, wanted)],
        [...items.keys()].sort(compare).slice(0, wanted),
      );
    }),
  );
});
