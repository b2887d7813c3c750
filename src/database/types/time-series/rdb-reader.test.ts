import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { aggregatorNames } from '../../engine/config/compaction-policy.ts';
import { ModuleOutput } from '../../persistence/rdb/module-codec.ts';
import { RdbOutput } from '../../persistence/rdb/rdb-output.ts';
import { type TestSeries, testSeries } from './testing.ts';

const moduleValueType = 7;
const checksumBytes = 8;

/**
 * Builds a DUMP payload without a checksum. A bigint in `items` is written as an integer, and a
 * number is written as a double.
 */
function payloadOf(version: number, items: readonly (bigint | number | string)[]): Uint8Array {
  const bytes = [moduleValueType];
  const sink = {
    write: (source: Uint8Array, start: number, end: number) => {
      bytes.push(...source.subarray(start, end));
    },
  };
  const output = new RdbOutput(sink, { compresses: false, sums: false });
  const module = new ModuleOutput(output);
  module.id({ name: 'TSDB-TYPE', version });
  for (const item of items) {
    module.item(typeof item === 'string' ? Buffer.from(item, 'latin1') : item);
  }
  module.end();
  output.flush();
  return Uint8Array.from([...bytes, 9, 0, ...new Array(checksumBytes).fill(0)]);
}

/**
 * Creates a series `k` with one compaction rule for each aggregator. Each rule writes to a series
 * that is named after its aggregator.
 */
function withAllRules(encoding: string): TestSeries {
  const tested = testSeries();
  tested.ask(`TS.CREATE k ENCODING ${encoding} CHUNK_SIZE 48 LABELS a b`);
  for (const name of aggregatorNames) {
    tested.ask(`TS.CREATE ${name}`);
    tested.ask(`TS.CREATERULE k ${name} AGGREGATION ${name} 100 7`);
  }
  for (let i = 0; i < 20; i++) tested.ask(`TS.ADD k ${i * i} ${i === 18 ? 'nan' : i / 3}`);
  return tested;
}

test('version 0 has single samples and no options', () => {
  const { run, show } = testSeries();
  const payload = payloadOf(0, ['old', 0n, 360n, 1n, 'a', 'b', 0n, 2n, 5n, 1.5, 9n, 2.5]);
  assert.equal(run('RESTORE', 'k', 0, payload), 'OK');
  assert.equal(show('TS.MRANGE - + FILTER a=b'), '[[k [] [[5 1.5] [9 2.5]]]]');
});

test('a chunk in the bit layout of Redis is decoded, and is written back unchanged', () => {
  const { ask, run, show } = testSeries();
  const [three, five] = [0x4008n << 48n, 0x4014n << 48n];
  const data = '\xa3\x78\x09\x07'.padEnd(48, '\0');
  const chunk = [48n, 2n, 27n, three, 100n, 120n, 20n, five, 11n, 50n, data];
  const head = ['k', 0n, 48n, 2n, 120n, 5, 2n, 1n, 0n, 0n, 0, 0n, 0n, 1n];
  assert.equal(run('RESTORE', 'k', 0, payloadOf(9, [...head, ...chunk])), 'OK');
  assert.equal(show('TS.RANGE k - +'), '[[100 3] [120 5]]');
  assert.ok(String(ask('DUMP k')).includes('\xa3\x78\x09\x07'));
});

test('the open bucket of every aggregator continues after DUMP and RESTORE', () => {
  const [kept, restored] = [withAllRules('COMPRESSED'), withAllRules('COMPRESSED')];
  restored.run('RESTORE', 'k', 0, String(restored.ask('DUMP k')), 'REPLACE');
  for (const { ask } of [kept, restored]) ask('TS.MADD k 370 -4 k 500 1');
  for (const name of aggregatorNames) {
    const query = `TS.RANGE ${name} - + LATEST`;
    assert.match(restored.show(query), /\[307 /);
    assert.equal(restored.show(query), kept.show(query));
  }
});

test('a rule whose count was loaded at its maximum can take a sample and be loaded again', () => {
  const { ask, run } = testSeries();
  const head = ['k', 0n, 48n, 2n, 0n, 0, 0n, 1n, 0n, 0n, 0, 0n];
  const average = BigInt(aggregatorNames.indexOf('avg') + 1);
  const rule = ['other', 100n, 0n, average, 0n, 1n, 5, Number.MAX_SAFE_INTEGER, 0n];
  assert.equal(run('RESTORE', 'k', 0, payloadOf(9, [...head, 1n, ...rule, 0n])), 'OK');
  ask('TS.ADD k 1 1');
  assert.equal(run('RESTORE', 'k', 0, String(ask('DUMP k')), 'REPLACE'), 'OK');
});

for (const encoding of ['COMPRESSED', 'UNCOMPRESSED']) {
  slowTest(
    `a damaged ${encoding} payload is refused or gives a sound series, and leaks nothing`,
    () => {
      const random = new Prng(1);
      const { ask, keyspace, run, show } = withAllRules(encoding);
      const payload = Buffer.from(String(ask('DUMP k')), 'latin1');
      payload.fill(0, payload.length - checksumBytes);
      ask('DEL k');
      const { usedBytes } = keyspace.arena;
      let accepted = 0;
      for (let i = 0; i < 600; i++) {
        const damaged = Uint8Array.from(payload);
        for (let n = 1 + random.below(3); n > 0; n--) {
          damaged[10 + random.below(payload.length - 20)] ^= 1 << random.below(8);
        }
        if (run('RESTORE', 'x', 0, damaged) === 'OK') {
          accepted++;
          const times = (ask('TS.RANGE x - +') as [number][]).map(([time]) => time);
          assert.ok(times.every((time, k) => k === 0 || time > times[k - 1]));
          for (const line of ['TS.ADD x 50 1', 'TS.INCRBY x 1', 'TS.DEL x 9 99']) show(line);
          assert.equal(run('RESTORE', 'x', 0, String(ask('DUMP x')), 'REPLACE'), 'OK');
          ask('DEL x');
        }
        assert.equal(keyspace.arena.usedBytes, usedBytes);
      }
      assert.ok(accepted > 40 && accepted < 560);
    },
  );
}
