import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { latin1Bytes } from './bytes.ts';
import { sha256Hex } from './sha256.ts';

test('texts of every length around a block have the digests of the standard', () => {
  assert.equal(
    sha256Hex(latin1Bytes('abc')),
    'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad',
  );
  for (let length = 0; length < 200; length++) {
    const text = Uint8Array.from({ length }, (_, i) => (i * 31 + length) & 255);
    assert.equal(sha256Hex(text), createHash('sha256').update(text).digest('hex'));
  }
});
