import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withBackLengths } from './listpack-boundary.ts';
import { acceptListpack } from './listpack-check.ts';

/** Returns a listpack of strings of 16,378 bytes with these back-lengths, and a final integer. */
function listpackOf(...backLengths: number[][]): Uint8Array {
  const entry = [0xf0, 0xfa, 0x3f, 0, 0, ...new Uint8Array(16_378)];
  const entries = backLengths.flatMap((back) => [...entry, ...back]);
  const bytes = Uint8Array.from([0, 0, 0, 0, backLengths.length + 1, 0, ...entries, 5, 1, 0xff]);
  new DataView(bytes.buffer).setUint32(0, bytes.length, true);
  return bytes;
}

const long = [0x00, 0xff, 0xff];
const short = [0x7f, 0xff];

test('both forms of a back-length are accepted, and become the long form', () => {
  for (const bytes of [listpackOf(short, short), listpackOf(long, short), listpackOf(long, long)]) {
    const listpack = { bytes, start: 0, end: bytes.length };
    assert.equal(acceptListpack(listpack), 3);
    assert.deepEqual(listpack.bytes, listpackOf(long, long));
  }
  assert.deepEqual(withBackLengths(listpackOf(long, long), 'short'), listpackOf(short, short));
});

test('a listpack with a short back-length is still validated', () => {
  const wrongTotal = listpackOf(short);
  wrongTotal[0]++;
  for (const bytes of [wrongTotal, listpackOf([0x7f, 0xfe]), listpackOf(short, [0x7f])]) {
    assert.equal(acceptListpack({ bytes, start: 0, end: bytes.length }), -1);
  }
});
