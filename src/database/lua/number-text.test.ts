import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatGeneral } from '../../common/base/digits/decimal.ts';
import { Prng } from '../../common/base/prng.ts';
import { Heap } from './heap.ts';
import { JsonSettings } from './library/json.ts';
import { JsonReader } from './library/json-reader.ts';
import { numberText, parseNumber } from './number-text.ts';

test('the fast conversions of numbers agree with the exact ones', () => {
  const random = new Prng(1);
  const heap = new Heap(() => 2 ** 30);
  const digits = (count: number): string =>
    Array.from({ length: count }, () => random.below(10)).join('');
  for (let i = 0; i < 20_000; i++) {
    // A third of the values are ties at 14 digits or lie just below a power of ten.
    const tail = [digits(random.below(18)), `${digits(13)}5`, '9'.repeat(12 + random.below(5))][
      i % 3
    ];
    const value = Number(
      `${i % 3 === 2 ? 9 : 1 + random.below(9)}.${tail}0e${random.below(22) - 6}`,
    );
    assert.equal(numberText(value), formatGeneral(value, 14, false));
    for (const text of [`${-value}`, numberText(value)]) {
      assert.equal(parseNumber(text), Number(text));
      assert.equal(new JsonReader(` ${text}\n`, new JsonSettings(), heap).read(), Number(text));
    }
  }
});
