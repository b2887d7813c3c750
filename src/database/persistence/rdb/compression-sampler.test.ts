import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CompressionSampler } from './compression-sampler.ts';

/** Returns how many of 10,000 strings of 1,000 bytes are tried. */
function triedOf(sampler: CompressionSampler, savedBytesOf: (i: number) => number): number {
  let tried = 0;
  for (let i = 0; i < 10_000; i++) {
    if (sampler.skips(1000)) continue;
    sampler.tried(1000, savedBytesOf(i));
    tried++;
  }
  return tried;
}

test('compression is rarely tried while it fails, and resumes when it pays', () => {
  const sampler = new CompressionSampler();
  for (let i = 0; i < 4; i++) assert.ok(triedOf(sampler, () => 0) < 2500);
  assert.ok(triedOf(sampler, () => 0) < 700);
  assert.ok(triedOf(sampler, (i) => (i % 10 === 0 ? 900 : 0)) > 9000);
});

test('short stretches of incompressible strings cause no skipping', () => {
  const tried = triedOf(new CompressionSampler(), (i) => (i % 400 < 200 ? 0 : 500));
  assert.equal(tried, 10_000);
});

test('a large string is always tried', () => {
  const sampler = new CompressionSampler();
  for (let i = 0; i < 100; i++) sampler.tried(100_000, 0);
  assert.deepEqual([sampler.skips(1000), sampler.skips(1_000_000)], [true, false]);
});
