import assert from 'node:assert/strict';
import { test } from 'node:test';
import { discardPages, findSystem } from './system.ts';

test('discarding affects only whole pages within the range, and nothing without FFI', () => {
  const bytes = new Uint8Array(new SharedArrayBuffer(1 << 20)).fill(1);
  const hasFfi = findSystem() !== undefined;
  assert.equal(discardPages(bytes.buffer, [[4096, 409_600]]), hasFfi);
  assert.equal(bytes[200_000], hasFfi ? 0 : 1);
  assert.ok(!bytes.subarray(0, 4096).includes(0) && !bytes.subarray(409_600).includes(0));
});
