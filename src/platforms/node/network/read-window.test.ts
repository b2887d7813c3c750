import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReadWindow } from './read-window.ts';

test('the window grows to the whole buffer while reads are fast, and shrinks when slow', () => {
  const whole = new Uint8Array(131_072);
  const window = new ReadWindow(whole);
  const lengths = (ms: number, times: number): number[] =>
    Array.from({ length: times }, () => {
      window.took(ms);
      assert.equal(window.buffer.buffer, whole.buffer);
      assert.equal(window.buffer.byteOffset, 0);
      return window.buffer.length;
    });
  assert.equal(window.buffer.length, 4096);
  assert.deepEqual(lengths(0.1, 6), [8192, 16_384, 32_768, 65_536, 131_072, 131_072]);
  assert.deepEqual(lengths(2, 2), [131_072, 131_072]);
  assert.deepEqual(lengths(50, 6), [65_536, 32_768, 16_384, 8192, 4096, 4096]);
});
