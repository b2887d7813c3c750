import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { lruLine, unevenNumber } from './lru-test.ts';

test('a fifth of the keys gets four fifths of the requests', () => {
  const random = new Prng(1);
  const draws = 10_000;
  let low = 0;
  for (let i = 0; i < draws; i++) {
    const number = unevenNumber(1000, random.below(1_000_000) / 1_000_000);
    assert.ok(number >= 1 && number <= 1000);
    if (number <= 200) low++;
  }
  assert.ok(Math.abs(low / draws - 0.8) < 0.02, String(low));
});

test('the line shows the number of hits', () => {
  assert.equal(lruLine(3, 1), '4 Gets/sec | Hits: 3 (75.00%) | Misses: 1 (25.00%)\n');
});
