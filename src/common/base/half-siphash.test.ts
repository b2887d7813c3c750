import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from './fast-check.conformance.ts';
import { halfSipHash } from './half-siphash.ts';

const mask = 0xffff_ffffn;

function rotate(value: bigint, by: bigint): bigint {
  return ((value << by) | (value >> (32n - by))) & mask;
}

/** The reference implementation of HalfSipHash, using BigInt, for any number of rounds. */
function twin(bytes: number[], key: [bigint, bigint], perWord: number, atEnd: number): bigint {
  const v = [key[0], key[1], 0x6c796765n ^ key[0], 0x74656462n ^ key[1]];
  const round = () => {
    v[0] = (v[0] + v[1]) & mask;
    v[1] = rotate(v[1], 5n) ^ v[0];
    v[0] = rotate(v[0], 16n);
    v[2] = (v[2] + v[3]) & mask;
    v[3] = rotate(v[3], 8n) ^ v[2];
    v[0] = (v[0] + v[3]) & mask;
    v[3] = rotate(v[3], 7n) ^ v[0];
    v[2] = (v[2] + v[1]) & mask;
    v[1] = rotate(v[1], 13n) ^ v[2];
    v[2] = rotate(v[2], 16n);
  };
  const padded = [...bytes];
  while (padded.length % 4 !== 3) padded.push(0);
  padded.push(bytes.length & 0xff);
  for (let at = 0; at < padded.length; at += 4) {
    let word = 0n;
    for (let i = 3; i >= 0; i--) word = (word << 8n) | BigInt(padded[at + i]);
    v[3] ^= word;
    for (let i = 0; i < perWord; i++) round();
    v[0] ^= word;
  }
  v[2] ^= 0xffn;
  for (let i = 0; i < atEnd; i++) round();
  return v[1] ^ v[3];
}

const publishedKey: [bigint, bigint] = [0x03020100n, 0x07060504n];
const counting = (length: number) => Array.from({ length }, (_, i) => i);

test('the reference model gives the authors’ vectors for HalfSipHash-2-4', () => {
  // From vectors.h of the reference implementation, as little-endian words.
  assert.equal(twin(counting(0), publishedKey, 2, 4), 0x5b9f35a9n);
  assert.equal(twin(counting(1), publishedKey, 2, 4), 0xb85a4727n);
});

test('HalfSipHash-1-3 gives the vectors that Linux tests with', () => {
  const expected = [0x5814c896, 0xe7e864ca, 0xbc4b0e30, 0x01539939, 0x7e059ea6, 0x88e3d89b];
  for (const [length, value] of expected.entries()) {
    const bytes = Uint8Array.from(counting(length));
    assert.equal(halfSipHash(bytes, 0, length, 0x03020100, 0x07060504) >>> 0, value);
  }
});

test('any range under any key hashes as in the reference model', async () => {
  const int32 = fc.integer();
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), int32, int32, (bytes, key0, key1) => {
      const around = new Uint8Array(bytes.length + 2).fill(0xee);
      around.set(bytes, 1);
      const hash = halfSipHash(around, 1, 1 + bytes.length, key0, key1);
      assert.equal(hash, hash | 0, 'an int32');
      const key: [bigint, bigint] = [BigInt(key0 >>> 0), BigInt(key1 >>> 0)];
      assert.equal(BigInt(hash >>> 0), twin([...bytes], key, 1, 3));
    }),
    { numRuns: 200 },
  );
});

test('an unsigned key is the same key', () => {
  const bytes = Uint8Array.of(1, 2, 3, 4, 5);
  assert.equal(
    halfSipHash(bytes, 0, 5, -1, -2),
    halfSipHash(bytes, 0, 5, 2 ** 32 - 1, 2 ** 32 - 2),
  );
});
