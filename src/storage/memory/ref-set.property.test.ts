import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { RefSet } from './ref-set.ts';

test('references come out once each, in the order of their addresses', async () => {
  const chunk = fc.constantFrom(0, 3, 511, 512, 1023);
  const unit = fc.oneof(fc.nat(70), fc.nat(0x3fffff), fc.constant(0x3fffff));
  const ref = fc.tuple(chunk, unit).map(([high, low]) => (high << 22) | low);
  await fc.assert(
    fc.property(fc.uniqueArray(ref, { size: 'medium' }), fc.nat(40), (refs, extra) => {
      const set = new RefSet();
      set.add(Int32Array.from(refs), refs.length);
      const batch = new Int32Array(1 + extra);
      const taken: number[] = [];
      for (let count = set.take(batch); count > 0; count = set.take(batch)) {
        taken.push(...batch.subarray(0, count));
      }
      assert.deepEqual(Uint32Array.from(taken), Uint32Array.from(refs).sort());
    }),
  );
});
