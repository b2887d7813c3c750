import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../fast-check.conformance.ts';
import { lzfCompress, lzfDecompress } from '../lzf.ts';
import { Prng } from '../prng.ts';
import { lzfKernel } from './lzf-compress.ts';

function packed(bytes: Uint8Array, most = 2 * bytes.length): Uint8Array | undefined {
  const kernel = lzfKernel();
  assert.ok(kernel !== undefined);
  const source = new Uint8Array(bytes.length + 6);
  source.set(bytes, 3);
  return kernel.compress(source, 3, 3 + bytes.length, most)?.slice(0, kernel.length);
}

/** Noise and repetitions, with the lengths and distances at the limits of the format. */
function mixed(length: number, seed: number): Uint8Array {
  const random = new Prng(seed);
  const near = (...limits: number[]): number =>
    limits[random.below(limits.length)] + random.below(3) - 1;
  const noiseShare = random.below(5) / 4;
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length;) {
    const back = near(2, 16, 256, 8192);
    const isNoise = back > at || random.chance(noiseShare);
    const end = Math.min(length, at + near(2, 4, 9, 20, 32, 264, 600));
    for (; at < end; at++) bytes[at] = isNoise ? random.below(256) : bytes[at - back];
  }
  return bytes;
}

const lengths = fc.oneof(
  { weight: 8, arbitrary: fc.integer({ min: 1, max: 400 }) },
  { weight: 4, arbitrary: fc.integer({ min: 401, max: 30_000 }) },
  { weight: 1, arbitrary: fc.constantFrom(131_071, 131_072, 131_073, 300_000) },
);

test('the output decompresses to the input, is repeatable, and keeps to its limit', async () => {
  await fc.assert(
    fc.property(lengths, fc.nat(), (length, seed) => {
      const bytes = mixed(length, seed);
      const output = packed(bytes);
      assert.ok(output !== undefined);
      const back = new Uint8Array(length);
      assert.ok(lzfDecompress(output, 0, output.length, back, 0, length));
      assert.deepEqual(back, bytes);
      assert.deepEqual(packed(bytes, output.length), output);
      assert.equal(packed(bytes, output.length - 1), undefined);
    }),
    { numRuns: 300 },
  );
});

test('the output stays the same when the epoch restarts', () => {
  const bytes = Buffer.from('abcdefgh abcdefgh abcdefgh');
  const first = packed(bytes);
  for (let i = 0; i < 2 ** 28 / 8192; i++) assert.deepEqual(packed(bytes), first);
});

test("JSON is at most a tenth larger than with Redis's compressor", () => {
  const random = new Prng(1);
  for (const length of [8, 100, 5000]) {
    const items = Array.from({ length }, (_, id) => ({ id, price: random.below(1e5), sold: true }));
    const bytes = Buffer.from(JSON.stringify(items));
    const usual = lzfCompress(bytes, 0, bytes.length, new Uint8Array(bytes), 0, bytes.length);
    assert.ok(packed(bytes, Math.floor(1.1 * usual)) !== undefined, `${length} items`);
  }
});
