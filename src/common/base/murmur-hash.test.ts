import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from './bytes.ts';
import { fc } from './fast-check.conformance.ts';
import { murmurHalves, murmurHash } from './murmur-hash.ts';

const bits64 = 2n ** 64n - 1n;
const factor = 0xc6a4a7935bd1e995n;

/** The reference implementation, which uses 64-bit integers. */
function twin(bytes: Uint8Array, seed: number): bigint {
  const product = (value: bigint) => (value * factor) & bits64;
  let hash = BigInt(seed) ^ product(BigInt(bytes.length));
  const whole = bytes.length - (bytes.length % 8);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at < whole; at += 8) {
    const word = product(view.getBigUint64(at, true));
    hash = product(hash ^ product(word ^ (word >> 47n)));
  }
  if (whole < bytes.length) {
    const rest = bytes.subarray(whole).reduceRight((sum, byte) => sum * 256n + BigInt(byte), 0n);
    hash = product(hash ^ rest);
  }
  hash = product(hash ^ (hash >> 47n));
  return hash ^ (hash >> 47n);
}

function hashOf(bytes: Uint8Array, start: number, end: number, seed: number): bigint {
  murmurHash(bytes, start, end, seed);
  const [lo, hi] = murmurHalves;
  return (BigInt(hi >>> 0) << 32n) | BigInt(lo >>> 0);
}

test('known hashes, from the reference implementation', () => {
  assert.equal(hashOf(latin1Bytes(''), 0, 0, 0), 0n);
  assert.equal(hashOf(latin1Bytes('foo'), 0, 3, 0xadc83b19), 16592960565925911732n);
});

test('any part of any bytes hashes as the definition says', async () => {
  const seed = fc.integer({ min: 0, max: 0xffff_ffff });
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), fc.nat(7), seed, (bytes, start, chosen) => {
      const part = bytes.slice(Math.min(start, bytes.length));
      const from = bytes.length - part.length;
      assert.equal(hashOf(bytes, from, bytes.length, chosen), twin(part, chosen));
    }),
    { numRuns: 2000 },
  );
});
