import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { Histogram } from './histogram.ts';

test('percentiles are those of the sorted latencies, to three digits', () => {
  const random = new Prng(1);
  const histogram = new Histogram(3);
  const latencies = Array.from({ length: 10_000 }, () => random.below(2 ** (4 + random.below(17))));
  for (const us of latencies) histogram.record(us);
  latencies.sort((one, other) => one - other);
  for (const percentile of [50, 95, 99, 100]) {
    const exact = latencies[(latencies.length * percentile) / 100 - 1];
    const found = histogram.atPercentile(percentile);
    assert.ok(found >= exact && found <= exact + Math.max(8, exact / 1000), `${found} ${exact}`);
  }
  const mean = latencies.reduce((sum, us) => sum + us, 0) / latencies.length;
  assert.ok(Math.abs(histogram.meanUs - mean) < 0.001);
});

test('the tables are those of redis-benchmark', () => {
  const histogram = new Histogram(3);
  for (const us of [95, 150, 150, 2050, 5000]) histogram.record(us);
  assert.deepEqual(histogram.halvings(), [
    { percentile: 0, us: 95, count: 1 },
    { percentile: 50, us: 151, count: 3 },
    { percentile: 75, us: 2055, count: 4 },
    { percentile: 87.5, us: 5007, count: 5 },
    { percentile: 100, us: 5007, count: 5 },
  ]);
  assert.deepEqual(
    histogram.cumulation().map(({ us, count }) => [us, count]),
    [
      [103, 1],
      [207, 3],
      [2103, 4],
      [5103, 5],
    ],
  );
  assert.equal(histogram.minUs, 88);
});
