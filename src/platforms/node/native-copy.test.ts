/** Compares copying with `memcpy` with `Uint8Array.set`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  copyFromShared,
  copyShared,
  copySlackBytes,
  fillShared,
} from '../../common/base/shared-copy.ts';
import { installNativeCopy } from './native-copy.ts';

installNativeCopy();

const size = 120_000;
const pattern = Uint8Array.from({ length: size }, (_, i) => Math.imul(i, 0x9e3779b1) >>> 24);
const shared = (): Uint8Array => new Uint8Array(new SharedArrayBuffer(size + 3), 3);

test('copies to, from and within shared memory are exact at every length and alignment', () => {
  for (const length of [0, 1, 383, 1023, 1024, 4097, 100_000]) {
    for (const [start, at] of [
      [0, 0],
      [5, 16],
      [16, 5],
    ]) {
      const expected = new Uint8Array(size);
      expected.set(pattern.subarray(start, start + length), at);
      const target = shared();
      copyShared(pattern, start, start + length, target, at);
      assert.equal(Buffer.compare(target, expected), 0);

      const back = new Uint8Array(size);
      copyFromShared(target, at, at + length, back, at);
      back.fill(0, at + length, at + length + copySlackBytes);
      assert.equal(Buffer.compare(back, expected), 0);

      target.set(pattern);
      copyShared(target, start, start + length, target, at);
      const moved = pattern.slice().copyWithin(at, start, start + length);
      assert.equal(Buffer.compare(target, moved), 0);

      fillShared(target, 0, at, at + length);
      assert.equal(Buffer.compare(target, moved.fill(0, at, at + length)), 0);
    }
  }
});
