import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../../common/base/prng.ts';
import { DoubleColumn, IntColumn } from './columns.ts';

const kinds = [
  { create: () => new IntColumn(), blank: 0 },
  { create: () => new DoubleColumn(), blank: Number.NaN },
];

test('a column returns stored values, and the default for unset slots', () => {
  const prng = new Prng(1);
  for (const { blank, create } of kinds) {
    const column = create();
    const model = new Map<number, number>();
    for (let step = 0; step < 20_000; step++) {
      const index = prng.chance(0.5)
        ? prng.below(step + 1)
        : (prng.below(50) << 13) + prng.below(3);
      assert.equal(column.get(index), model.get(index) ?? blank);
      model.set(index, prng.next32() | 0);
      column.set(index, model.get(index)!);
    }
  }
});

test('no write to a large column allocates more than one page', () => {
  for (const { create } of kinds) {
    const column = create();
    let largest = 0;
    for (let index = 0; index <= 5_000_000; index += index < 300_000 ? 7 : 1_000_000) {
      const { bytes } = column;
      column.set(index, 1);
      largest = Math.max(largest, column.bytes - bytes);
    }
    assert.ok(largest >= 64 * 1024 && largest <= 128 * 1024, String(largest));
  }
});
