import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryArray } from './temporary-arrays.ts';

test('temporary arrays are zeroed and never overlap', () => {
  const arrays = Array.from({ length: 400 }, (_, length) => {
    const array =
      length % 2 === 0 ? temporaryArray(Float64Array, length) : temporaryArray(Uint8Array, length);
    assert.equal(array.length, length);
    assert.ok(array.every((value) => value === 0));
    return array.fill(length % 256);
  });
  for (const array of arrays) assert.ok(array.every((value) => value === array.length % 256));
});
