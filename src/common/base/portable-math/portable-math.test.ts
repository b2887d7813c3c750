import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { exp, expm1, log, log1p, log2 } from './logarithms.ts';
import { power } from './power.ts';

test('logarithms and exponentials have the bits that Math has on x64', () => {
  const inputs = Array.from({ length: 4000 }, (_, i) =>
    i < 2000 ? (i + 1) / 2001 : (i - 1999) / 37,
  );
  const digests = [log, log1p, exp, expm1].map((f) =>
    createHash('sha1').update(inputs.map(f).join()).digest('hex').slice(0, 12),
  );
  assert.deepEqual(digests, ['cc463d145ff1', '6b63b05554b0', '228d7fe2ddad', 'c9c648eb5817']);
  assert.deepEqual([log(0), log1p(-0), exp(-800), expm1(800)], [-Infinity, -0, 0, Infinity]);
  for (let k = -1074, x = Number.MIN_VALUE; k < 1024; k++, x *= 2) assert.equal(log2(x), k);
});

test('a power is the double nearest to the exact result', () => {
  for (let n = -330; n < 315; n++) assert.equal(power(10, n), Number(`1e${n}`));
  for (let n = 0; n < 100; n++) {
    assert.equal(power(-3, n), Number((-3n) ** BigInt(n)));
    assert.equal(power(n / 7, 0.5), Math.sqrt(n / 7));
    assert.equal(power(n / 7, -1), 1 / (n / 7));
  }
  assert.deepEqual([power(-2, 0.5), power(-1, 1e300), power(0.5, 1e300)], [Number.NaN, 1, 0]);
});
