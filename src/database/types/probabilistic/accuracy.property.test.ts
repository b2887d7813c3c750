/** Compares each probabilistic type with an exact model that is given the same items. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import type { Plain } from '../../engine/testing.ts';
import { decayed } from '../top-k/decay.ts';
import { names, newEngine } from './testing.ts';

const ones = (reply: Plain): number => (reply as number[]).filter((each) => each === 1).length;
const uniform = (prng: Prng): number => (prng.below(2 ** 30) + 0.5) / 2 ** 30;

/** Item i occurs about 1 / i times as often as the first. */
function skewed(prng: Prng, count: number): { stream: string[]; counts: Map<string, number> } {
  const stream = Array.from({ length: count }, () => `i${Math.floor(1000 ** uniform(prng))}`);
  const counts = new Map<string, number>();
  for (const item of stream) counts.set(item, (counts.get(item) ?? 0) + 1);
  return { stream, counts };
}

test('a growing Bloom filter has no false negatives and keeps its error rate', () => {
  const { run } = newEngine();
  run('BF.RESERVE', 'k', 0.02, 200);
  run('BF.MADD', 'k', ...names('in', 2500));
  assert.equal(ones(run('BF.MEXISTS', 'k', ...names('in', 2500))), 2500);
  assert.ok(ones(run('BF.MEXISTS', 'k', ...names('out', 4000))) < 4000 * 0.025);
});

test('a cuckoo filter loses no item to evictions, failed insertions or compaction', () => {
  for (let seed = 1; seed <= 9; seed++) {
    const prng = new Prng(seed);
    const { run } = newEngine();
    run('CF.RESERVE', 'k', 32, 'BUCKETSIZE', 1 + prng.below(4), 'EXPANSION', seed % 2);
    const stored: string[] = [];
    for (let step = 0; step < 400; step++) {
      if (stored.length > 0 && prng.chance(step < 200 ? 0.2 : 0.6)) {
        assert.equal(run('CF.DEL', 'k', ...stored.splice(prng.below(stored.length), 1)), 1);
      } else if (run('CF.ADD', 'k', `${seed}:${step}`) === 1) stored.push(`${seed}:${step}`);
      if (step % 97 === 0) run('CF.COMPACT', 'k');
    }
    assert.equal(ones(run('CF.MEXISTS', 'k', 'absent', ...stored)) >= stored.length, true);
    for (const item of stored) assert.equal(run('CF.DEL', 'k', item), 1);
  }
});

test('a count-min sketch never underestimates, and rarely exceeds its error', () => {
  const { run } = newEngine();
  const { counts, stream } = skewed(new Prng(1), 4000);
  run('CMS.INITBYPROB', 'k', 0.01, 0.01);
  run('CMS.INCRBY', 'k', ...stream.flatMap((item) => [item, 1]));
  const estimates = run('CMS.QUERY', 'k', ...counts.keys()) as number[];
  const errors = [...counts.values()].map((count, i) => estimates[i] - count);
  assert.ok(errors.every((error) => error >= 0));
  assert.ok(errors.filter((error) => error > 40).length <= counts.size / 100);
});

test('a top-k sketch finds the most frequent items, also when they arrive late', () => {
  const { run } = newEngine();
  const { counts, stream } = skewed(new Prng(2), 4000);
  run('TOPK.RESERVE', 'k', 10, 60, 4, 0.9);
  run('TOPK.ADD', 'k', ...stream);
  const top = [...counts].sort((one, other) => other[1] - one[1]).slice(0, 5);
  assert.equal(ones(run('TOPK.QUERY', 'k', ...top.map(([item]) => item))), 5);
  run('TOPK.RESERVE', 'late', 1, 1, 1, 0.9);
  run('TOPK.INCRBY', 'late', 'old', 20);
  for (let i = 0; i < 300; i++) run('TOPK.ADD', 'late', 'new');
  assert.deepEqual(run('TOPK.LIST', 'late'), ['new']);
});

test('the decay of an increment equals that of as many single trials, on average', () => {
  const prng = new Prng(3);
  const random = (): number => uniform(prng);
  for (const [count, trials, decay] of [
    [10, 12, 0.9],
    [10, 60, 0.9],
    [500, 400, 0.999],
    [500, 900, 0.999],
  ]) {
    let difference = 0;
    for (let round = 0; round < 300; round++) {
      let [current, left] = [count, trials];
      for (; left > 0 && current > 0; left--) if (random() < decay ** current) current--;
      difference += decayed(count, trials, decay, random) - (current > 0 ? current : -left - 1);
    }
    assert.ok(Math.abs(difference / 300) < 1 + count / 200, `${count} ${trials}: ${difference}`);
  }
});

test('the quantiles of a t-digest are within 1.5 % of rank, in any order and batch size', () => {
  const prng = new Prng(4);
  const shuffled = Array.from({ length: 2000 }, () => -Math.log(uniform(prng)));
  const sorted = [...shuffled].sort((one, other) => one - other);
  for (const [values, batch] of [
    [shuffled, 1],
    [sorted, 4],
    [shuffled, 2000],
  ] as const) {
    const { run } = newEngine();
    run('TDIGEST.CREATE', 'k');
    for (let i = 0; i < values.length; i += batch)
      run('TDIGEST.ADD', 'k', ...values.slice(i, i + batch));
    for (const q of [0.001, 0.01, 0.1, 0.25, 0.5, 0.75, 0.9, 0.99, 0.999]) {
      const estimate = Number(run('TDIGEST.QUANTILE', 'k', q));
      const rank = sorted.findIndex((value) => value >= estimate) / sorted.length;
      assert.ok(Math.abs(rank - q) < 0.015, `batch ${batch}: quantile ${q} has rank ${rank}`);
      assert.ok(Math.abs(Number(run('TDIGEST.CDF', 'k', sorted[q * 2000])) - q) < 0.015);
    }
  }
});
