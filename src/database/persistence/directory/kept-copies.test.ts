/** Which copies of earlier data sets are deleted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { evictionOrder, type KeptCopy, surplusCopies } from './kept-copies.ts';

/** Adds copies of these sizes one by one, and returns the sizes that remain. */
function remaining(sizes: readonly number[], copiesMax: number): number[] {
  let copies: KeptCopy[] = [];
  for (const sizeBytes of sizes) {
    copies.push({ path: '', sizeBytes });
    const surplus = surplusCopies(copies, copiesMax);
    copies = copies.filter((copy) => !surplus.includes(copy));
  }
  return copies.map(({ sizeBytes }) => sizeBytes);
}

test('of copies with similar sizes, the newest remain', () => {
  assert.deepEqual(remaining([1000, 990, 1010, 980, 970], 3), [1010, 980, 970]);
  assert.deepEqual(remaining([1000, 990], 1), [990]);
});

test('small copies never displace full ones', () => {
  assert.deepEqual(remaining([9000, 1000, 10, 11, 12, 13], 3), [9000, 1000, 13]);
  assert.deepEqual(remaining([1000, 990, 980, 10, 11, 13], 3), [990, 980, 13]);
  assert.deepEqual(remaining([9000, 1000, 100, 10], 3), [9000, 1000, 10]);
  assert.deepEqual(remaining([1000, 10, 11, 1], 1), [1000, 1]);
});

test('on a full disk the newest file goes last, and the newest small ones stay', () => {
  const files = (
    [
      ['lost-writes', 40_000],
      ['replaced-data', 1e6],
      ['replaced-aof', 1e6],
      ['lost-writes', 40_000],
      ['raft-divergence', 1e6],
    ] as const
  ).map(([cause, sizeBytes], i) => ({
    cause,
    sizeBytes,
    name: `${i}`,
    path: '',
    time: '',
    files: [],
  }));
  assert.deepEqual(
    evictionOrder(files).map(({ name }) => name),
    ['4', '1', '0', '2'],
  );
});
