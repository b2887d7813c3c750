/** Compares series, their aggregation and their rules with a sorted list of samples. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { testSeries } from './testing.ts';

type Row = readonly [time: bigint, value: number];

const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0);
const aggregators: Readonly<Record<string, (values: number[]) => number>> = {
  sum,
  avg: (values) => sum(values) / values.length,
  min: (values) => Math.min(...values),
  range: (values) => Math.max(...values) - Math.min(...values),
  count: (values) => values.length,
  first: (values) => values[0],
  last: (values) => values.at(-1)!,
};

function rowsOf(reply: unknown): Row[] {
  return (reply as [number | bigint, string][]).map(([time, value]) => [BigInt(time), +value]);
}

function aggregate(rows: readonly Row[], name: string, duration: bigint, alignment: bigint): Row[] {
  const buckets = new Map<bigint, number[]>();
  for (const [time, value] of rows) {
    const start = time - ((((time - alignment) % duration) + duration) % duration);
    buckets.set(start, [...(buckets.get(start) ?? []), value]);
  }
  return [...buckets].map(([start, values]) => [
    start < 0n ? 0n : start,
    aggregators[name](values),
  ]);
}

function run(seed: number): void {
  const random = new Prng(seed);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)];
  const tested = testSeries();
  const { ask, keyspace } = tested;
  const emptyBytes = keyspace.arena.usedBytes;
  const base = pick([0n, 1_700_000_000_000n, 2n ** 53n - 300n, 2n ** 62n]);
  const step = pick([1n, 1000n, 2n ** 33n + 1n]);
  const rule = [pick(Object.keys(aggregators)), step * 16n, BigInt(random.below(9))] as const;
  const encoding = pick(['COMPRESSED', 'COMPRESSED', 'UNCOMPRESSED']);
  ask(`TS.CREATE k ENCODING ${encoding} CHUNK_SIZE ${pick([48, 56, 256])} DUPLICATE_POLICY SUM`);
  ask('TS.CREATE d CHUNK_SIZE 48');
  ask(`TS.CREATERULE k d AGGREGATION ${rule.join(' ')}`);
  const model = new Map<bigint, number>();
  const sorted = (): Row[] => [...model].sort(([a], [b]) => Number(a - b));
  let head = 0;
  for (let i = 0; i < 300; i++) {
    const from = base + step * BigInt(random.below(head + 1));
    const to = from + step * BigInt(random.below(60));
    const within = sorted().filter(([time]) => time >= from && time <= to);
    const choice = random.below(20);
    if (choice < 14) {
      head += random.below(6);
      const time = choice < 9 ? base + step * BigInt(head) : from;
      const value = (1 + random.below(400)) / 4;
      assert.equal(String(ask(`TS.ADD k ${time} ${value}`)), String(time));
      model.set(time, (model.get(time) ?? 0) + value);
    } else if (choice === 14) {
      assert.equal(ask(`TS.DEL k ${from} ${to}`), within.length);
      for (const [time] of within) model.delete(time);
    } else if (choice === 15) {
      const key = pick(['k', 'd']);
      assert.equal(tested.run('RESTORE', key, 0, String(ask(`DUMP ${key}`)), 'REPLACE'), 'OK');
    } else {
      const isReverse = random.chance(0.5);
      const rows = isReverse ? within.reverse() : within;
      const query = `TS.${isReverse ? 'REV' : ''}RANGE k ${from} ${to}`;
      const name = pick(Object.keys(aggregators));
      const duration = step * BigInt(1 + random.below(20));
      assert.deepEqual(rowsOf(ask(query)), rows);
      assert.deepEqual(
        rowsOf(ask(`${query} COUNT 5 ALIGN ${to} AGGREGATION ${name} ${duration}`)),
        aggregate(rows, name, duration, to).slice(0, 5),
      );
      assert.deepEqual(rowsOf(ask('TS.RANGE d - + LATEST')), aggregate(sorted(), ...rule));
    }
  }
  ask('COPY k copy');
  ask('DEL k d');
  assert.deepEqual(rowsOf(ask('TS.RANGE copy - +')), sorted());
  ask('DEL copy');
  assert.equal(keyspace.arena.usedBytes, emptyBytes);
}

slowTest('random writes, deletions and queries agree with the model', () => {
  for (let seed = 1; seed <= repetitions(16); seed++)
    assert.doesNotThrow(() => run(seed), `seed ${seed}`);
});

test('compression keeps any double at any distance from the previous timestamp', () => {
  const random = new Prng(7);
  const { ask } = testSeries();
  const bits = new DataView(new ArrayBuffer(8));
  const rows: Row[] = [];
  ask('TS.CREATE k CHUNK_SIZE 512');
  for (let i = 0, time = 0n; i < 3000; i++) {
    time += 2n ** BigInt(random.below(50)) + BigInt(random.below(3));
    for (let flips = random.below(4); flips > 0; flips--) {
      bits.setBigUint64(0, bits.getBigUint64(0) ^ (1n << BigInt(random.below(64))));
    }
    const value = bits.getFloat64(0);
    if (!Number.isFinite(value)) continue;
    ask(`TS.ADD k ${time} ${Object.is(value, -0) ? '-0' : value}`);
    rows.push([time, value]);
  }
  assert.deepEqual(rowsOf(ask('TS.RANGE k - +')), rows);
});

test('slowly changing integers at a fixed interval take less than 2 bytes each', () => {
  const random = new Prng(1);
  const { ask, keyspace } = testSeries();
  const before = keyspace.arena.usedBytes;
  const count = 10_000;
  for (let i = 0, value = 1000; i < count; i++, value += random.below(3) - 1) {
    ask(`TS.ADD k ${1_700_000_000_000 + 1000 * i} ${value}`);
  }
  assert.ok(keyspace.arena.usedBytes - before < 2 * count);
});
