import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Prng } from '../../common/base/prng.ts';
import { Request } from './request.ts';

const one = latin1Bytes('k:{tag}:__rand_int__ ');

test("every request of a batch gets its own numbers, and the node's hash tag", () => {
  const request = new Request(one, { pipeline: 3, numberMax: 1000 }).copy();
  request.setTag('abc');
  request.drawNumbers(new Prng(1));
  const words = request.bytes.toString().trim().split(' ');
  assert.equal(new Set(words).size, 3);
  for (const word of words) assert.match(word, /^k:\{abc\}:000000000\d{3}$/);
});

test('without a range the placeholders stay, and a range of 0 gives 0', () => {
  const plain = new Request(one, { pipeline: 1, numberMax: undefined });
  plain.drawNumbers(new Prng(1));
  assert.deepEqual([...plain.bytes], [...one]);
  const zero = new Request(one, { pipeline: 1, numberMax: 0 });
  zero.drawNumbers(new Prng(1));
  assert.equal(zero.bytes.toString(), 'k:{tag}:000000000000 ');
});
