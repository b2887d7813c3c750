import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { decodeRequest, decodeResult } from './messages.ts';
import { decodePlain, encodePlain } from './plain-data.ts';

const open = { slot: 7, sourceId: 'a', targetId: 'b', keys: ['k'] };
const part = [
  [undefined, null, true, false, -0, Number.NaN, 1e300, -(2n ** 63n)],
  ['', '\xff\0', 'a\u20ac\ud800', 'x'.repeat(300), Uint8Array.of(1, 2), Float64Array.of(0.5, -1)],
  JSON.parse('{"__proto__":{"a":[]}}'),
];
const message = { database: 0, slots: [[0, 9]], migrating: [open], imports: [open], part };

test('plain data survives encoding', () => {
  assert.deepEqual(decodePlain(encodePlain(message)), message);
});

test('a damaged message is refused or decoded, but never throws', () => {
  const bytes = encodePlain(message);
  const random = new Prng(1);
  for (let end = 0; end < bytes.length; end++) {
    assert.equal(decodeResult(bytes.subarray(0, end)), undefined);
    const damaged = bytes.with(end, random.below(256));
    assert.ok(decodeResult(damaged)?.slots.every((range) => range[1] < 16384) ?? true);
    assert.ok(Number.isInteger(decodeRequest(damaged)?.database ?? 0));
  }
  const nested = Array.from({ length: 100_000 }, () => [10, 1, 0, 0, 0]).flat();
  assert.equal(decodeRequest(Uint8Array.from(nested)), undefined);
});
