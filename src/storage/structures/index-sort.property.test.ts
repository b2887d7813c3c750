import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { bytesKey, sortedByKeys, sortedIndexes } from './index-sort.ts';

test('the wanted indexes are those of a full stable sort', async () => {
  const numbers = fc.array(fc.nat(20), { maxLength: 100, size: 'max' });
  await fc.assert(
    fc.property(numbers, fc.nat(100), (items, wanted) => {
      const compare = (a: number, b: number): number => items[a] - items[b];
      assert.deepEqual(
        [...sortedIndexes(items.length, compare, wanted).subarray(0, wanted)],
        [...items.keys()].sort(compare).slice(0, wanted),
      );
    }),
  );
});

test('sorting by keys gives the stable order of scores and then strings', async () => {
  const item = fc.record({
    score: fc.constantFrom(Number.NEGATIVE_INFINITY, -0, 0, 1.5, Number.POSITIVE_INFINITY),
    suffix: fc.array(fc.constantFrom(0, 1, 255), { maxLength: 8 }),
  });
  const anyItems = fc.array(item, { maxLength: 200, size: 'max' });
  const anySign = fc.constantFrom(1, -1);
  const anyWanted = fc.oneof(fc.nat(3), fc.nat(300));
  await fc.assert(
    fc.property(anyItems, fc.nat(100), anyWanted, anySign, (items, shared, wanted, sign) => {
      const strings = items.map(({ suffix }) => Buffer.from([...Buffer.alloc(shared), ...suffix]));
      const compare = (a: number, b: number): number =>
        sign * (items[a].score - items[b].score || strings[a].compare(strings[b]));
      const keyOf = (i: number, level: number): number =>
        sign *
        (level === 0 ? items[i].score : bytesKey(strings[i], 0, strings[i].length, level - 1));
      assert.deepEqual(
        [...sortedByKeys(items.length, { compare, keyOf }, wanted).subarray(0, wanted)],
        [...items.keys()].sort(compare).slice(0, wanted),
      );
    }),
  );
});
