import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from './bytes.ts';
import { xxh3 } from './xxh3.ts';

/** Lengths at which the algorithm switches code paths, with the hashes from `xxhsum -H3`. */
const hashes: readonly (readonly [number, string])[] = [
  [0, '2d06800538d394c2'],
  [1, 'e12ef9d2eb86ceeb'],
  [2, '71470e6b39ce0012'],
  [3, '974a8c6fa70c32a8'],
  [4, '0495cdcd90b79c3a'],
  [7, '46a5c724d51fe43f'],
  [8, '3b3de57025bcabe0'],
  [9, 'f665700ddf25b7cb'],
  [15, '18bb54e86a72b358'],
  [16, '7d92c6d3e2a9b7e4'],
  [17, '7d33163b8af0179c'],
  [32, '5e8194463d7bfd7f'],
  [33, '67bc52e53f97ec8b'],
  [64, 'bdaf603dc3c19c17'],
  [65, '5140f9c6585907ea'],
  [96, '28227637b9a8f6e4'],
  [97, '65e8d6345cbce534'],
  [128, '9a2f37300d60586c'],
  [129, '5c497ae69dc9ecd0'],
  [143, 'f7b3fe7b871f8f0f'],
  [144, '2aac2bfbee8f1d72'],
  [240, '63bd9190a703c0f4'],
  [241, '6e9e6dd7460d02b1'],
  [255, '137064c786d2938d'],
  [256, '266a2c816cbb31c5'],
  [1023, 'd9c04cfa865f8ca9'],
  [1024, 'd1abb5dbd52032f9'],
  [1025, 'b54c683f9a933aac'],
  [2048, '597cefa098478059'],
  [2049, '1fcabc29933d2d01'],
  [100_003, 'ba38ecca6ed1dadf'],
];

test('inputs of every kind of length have the hashes of the reference', () => {
  for (const [length, hash] of hashes) {
    const bytes = new Uint8Array(length + 5);
    for (let i = 0; i < length; i++) bytes[i + 3] = i * 131 + (i >> 8) * 7 + length;
    const own = xxh3(bytes, 3, length + 3);
    assert.equal(own.toString(16).padStart(16, '0'), hash, `${length} bytes`);
  }
});

test('the example in the manual of DIGEST has its digest', () => {
  assert.equal(xxh3(latin1Bytes('Hello world'), 0, 11).toString(16), 'b6acb9d84a38ff74');
});
