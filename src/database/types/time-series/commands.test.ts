import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { aggregatorNames } from '../../engine/config/compaction-policy.ts';
import { Digester } from '../../engine/digest.ts';
import { labelIndexOf } from './label-index.ts';
import { timeSeriesTag } from './tag.ts';
import { type TestSeries, testSeries } from './testing.ts';

function after(...lines: string[]): TestSeries {
  const tested = testSeries();
  for (const line of lines) assert.doesNotMatch(tested.show(line), /ERR|TSDB/, line);
  return tested;
}

function field({ ask }: TestSeries, key: string, name: string): unknown {
  const info = ask(`TS.INFO ${key}`) as unknown[];
  return info[info.indexOf(name) + 1];
}

function configure({ engine: { config } }: TestSeries, name: string, value: string): void {
  assert.notEqual(typeof config.give(config.find(name)!.slot, [value], 'file'), 'object');
}

/** Runs what `primary` has propagated on `replica`, and compares their data. */
function assertReplicated(primary: TestSeries, replica: TestSeries): void {
  for (const line of primary.feed()) {
    // A payload may contain spaces.
    const [, key, payload] = /^RESTORE (\S+) 0 (.*) REPLACE$/s.exec(line) ?? [];
    if (payload === undefined) assert.doesNotMatch(replica.show(line), /ERR|TSDB/, line);
    else assert.equal(replica.run('RESTORE', key, '0', payload, 'REPLACE'), 'OK');
  }
  assert.equal(new Digester(replica.keyspace).dataSet(), new Digester(primary.keyspace).dataSet());
}

const linked = [
  'TS.CREATE a LABELS g 1',
  'TS.CREATE b LABELS g 1',
  'TS.CREATERULE a b AGGREGATION sum 10',
  'TS.MADD a 1 1 a 2 2',
];

test('values are numbers as in JSON or NaN, and RESP2 writes their shortest form', () => {
  const { show } = testSeries();
  for (const value of ['.5', '5.', '+3', '007', 'inf', '1e999', '0x10', '1e', '1.5x', '']) {
    assert.equal(show(`TS.ADD k 1 ${value}`), 'ERR TSDB: invalid value');
  }
  assert.equal(show('EXISTS k'), '0');
  for (const [i, value] of ['-0', '0.25', '1e15', '1e16', '-12.50', 'nan'].entries()) {
    show(`TS.ADD k ${i} ${value}`);
  }
  assert.equal(
    show('TS.RANGE k - +'),
    '[[0 -0] [1 2.5E-1] [2 1000000000000000] [3 1E16] [4 -12.5] [5 NaN]]',
  );
});

test('timestamps and buckets are exact up to 2^63 - 1', () => {
  const { show } = after(
    'TS.ADD k 9223372036854775807 4',
    'TS.MADD k 9223372036854775806 2 k 9007199254740993 1 k 0 8',
  );
  assert.equal(show('TS.RANGE k 1 9007199254740992'), '[]');
  assert.equal(
    show('TS.REVRANGE k 1 + AGGREGATION sum 2'),
    '[[9223372036854775806 6] [9007199254740992 1]]',
  );
  assert.equal(show('TS.ADD k 9223372036854775808 1'), 'ERR TSDB: invalid timestamp');
});

test('retention hides old samples, refuses them and frees their chunks', () => {
  const tested = after('TS.CREATE k RETENTION 10 CHUNK_SIZE 48 ENCODING UNCOMPRESSED');
  for (let time = 0; time < 1000; time++) tested.ask(`TS.ADD k ${time} 1`);
  assert.equal(tested.show('TS.RANGE k - + COUNT 1'), '[[989 1]]');
  assert.equal(field(tested, 'k', 'totalSamples'), 11);
  assert.equal(field(tested, 'k', 'chunkCount'), 5);
  assert.equal(tested.show('TS.ADD k 988 1'), 'ERR TSDB: Timestamp is older than retention');
});

test('the time-weighted average interpolates across buckets and gaps', () => {
  const { show } = after('TS.ADD k 5 5', 'TS.ADD k 35 35');
  const buckets = ['[0 7.5]', '[10 15]', '[20 25]', '[30 32.5]'];
  assert.equal(show('TS.RANGE k - + AGGREGATION twa 10 EMPTY'), `[${buckets.join(' ')}]`);
  assert.equal(show('TS.REVRANGE k 12 24 AGGREGATION twa 10 EMPTY'), '[[20 22] [10 16]]');
  show('TS.ADD k 15 999');
  assert.equal(
    show('TS.RANGE k - + FILTER_BY_VALUE 0 50 AGGREGATION twa 10 EMPTY'),
    `[${buckets.join(' ')}]`,
  );
});

test('an average survives a sum that overflows', () => {
  const { show } = after('TS.ADD k 1 1e308', 'TS.ADD k 2 1e308');
  assert.equal(show('TS.RANGE k - + AGGREGATION avg 10'), '[[0 1E308]]');
});

test('too many empty buckets are refused, unless COUNT limits them', () => {
  const { show } = after('TS.ADD k 0 1 LABELS a b', 'TS.ADD k 9223372036854775807 1');
  const refusal = /^ERR TSDB: the result has more than 2000000 values of empty buckets/;
  assert.match(show('TS.RANGE k - + AGGREGATION sum 1 EMPTY'), refusal);
  assert.match(show('TS.MREVRANGE 1 999999999 AGGREGATION twa 1 EMPTY FILTER a=b'), refusal);
  assert.equal(show('TS.RANGE k - + COUNT 2 AGGREGATION sum 1 EMPTY'), '[[0 1] [1 0]]');
});

test('labels and filters beyond their limits are refused', () => {
  const { run, show } = testSeries();
  const long = 'x'.repeat(1024 * 1024);
  const errorOf = (...parts: string[]): string => (run(...parts) as { error: string }).error;
  const many = (count: number, word: string): string[] => new Array(count).fill(word);
  assert.match(errorOf('TS.CREATE', 'k', 'LABELS', ...many(4, long)), /larger than 4 MiB/);
  assert.match(errorOf('TS.QUERYINDEX', ...many(1025, 'a=b')), /more than 1024 filters/);
  for (let i = 0; i < 600; i++) show(`TS.CREATE k${i} LABELS a b`);
  assert.match(errorOf('TS.MGET', 'SELECTED_LABELS', long, 'FILTER', 'a=b'), /more than 512 MiB/);
});

test('a rule writes closed buckets, and recomputes them after late samples and deletions', () => {
  const { show } = after(...linked, 'TS.MADD a 15 4 a 25 8');
  assert.equal(show('TS.RANGE b - +'), '[[0 3] [10 4]]');
  assert.equal(show('TS.GET b LATEST'), '[20 8]');
  show('TS.ADD a 3 16');
  show('TS.DEL a 2 2');
  assert.equal(show('TS.RANGE b - +'), '[[0 17] [10 4]]');
  show('TS.DEL a 20 +');
  assert.equal(show('TS.RANGE b - +'), '[[0 17]]');
  show('TS.MADD a 16 1 a 30 1');
  assert.equal(show('TS.RANGE b - +'), '[[0 17] [10 5]]');
});

test('a rule follows the renaming of both of its series', () => {
  const tested = after(...linked, 'RENAME a x', 'RENAME b y', 'RENAME x b', 'TS.ADD b 10 1');
  assert.equal(tested.show('TS.RANGE y - +'), '[[0 3]]');
  assert.equal(field(tested, 'y', 'sourceKey'), 'b');
  assert.deepEqual(field(tested, 'b', 'rules'), [['y', 10, 'SUM', 0]]);
});

for (const removal of ['DEL b', 'PEXPIRE b 1', 'MOVE b 1', 'RENAME a z']) {
  test(`a rule does not reach an unrelated series after ${removal}`, () => {
    const tested = after(...linked, removal);
    tested.nowMs += 2;
    tested.ask('TS.CREATE a');
    tested.ask('TS.CREATE b');
    tested.ask('TS.ADD a 50 1');
    assert.equal(tested.show('TS.RANGE b - +'), '[]');
    assert.deepEqual(field(tested, 'a', 'rules'), []);
  });
}

test('COPY has no rules, and RESTORE has them only under the original name', () => {
  const tested = after(...linked, 'COPY a copy');
  const payload = String(tested.ask('DUMP a'));
  tested.run('RESTORE', 'other', 0, payload);
  tested.ask('TS.MADD copy 10 1 other 10 1');
  tested.ask('RENAME other renamed');
  assert.equal(tested.show('TS.RANGE b - +'), '[]');
  tested.run('RESTORE', 'a', 0, payload, 'REPLACE');
  tested.ask('TS.ADD a 10 1');
  assert.equal(tested.show('TS.RANGE b - +'), '[[0 3]]');
});

test('label queries follow every change of the keys, in their own database', () => {
  const tested = after(...linked);
  const { keyspace, show } = tested;
  const [first, second] = keyspace.databases;
  const afterwards = (line: string): string => show(line) && show('TS.QUERYINDEX g=1');
  assert.equal(afterwards('TS.ADD c 1 1 LABELS g 1'), '[a b c]');
  assert.equal(afterwards('RENAME c d'), '[a b d]');
  assert.equal(afterwards('COPY d e'), '[a b d e]');
  assert.equal(afterwards('TS.ALTER d LABELS g 2'), '[a b e]');
  assert.equal(afterwards('SET e text'), '[a b]');
  assert.equal(afterwards('MOVE b 1'), '[a]');
  keyspace.swap(first, second);
  assert.equal(afterwards('PEXPIRE b 5'), '[b]');
  tested.nowMs += 6;
  assert.equal(show('TS.MGET FILTER g=1'), '[]');
  keyspace.swap(first, second);
  assert.equal(afterwards('TS.ALTER d LABELS g 1'), '[a d]');
  keyspace.empty(first, false);
  assert.equal(afterwards('TS.CREATE f LABELS g 1'), '[f]');
});

test('the index is counted while it exists, and is replaced by scans if it grows too large', () => {
  const { keyspace, show } = after(...linked);
  assert.equal(keyspace.observers.isOn, false);
  show('TS.QUERYINDEX g=1');
  assert.ok(keyspace.auxiliary.heapBytes > 0);
  show('DEL a b');
  assert.equal(keyspace.auxiliary.heapBytes, 0);
  labelIndexOf(keyspace).heapBytesMax = 200;
  for (const key of ['x', 'y', 'z']) show(`TS.CREATE ${key} LABELS g 1 own ${key}`);
  assert.equal(keyspace.auxiliary.heapBytes, 0);
  assert.equal(show('TS.QUERYINDEX g=1 own!=y'), '[x z]');
  keyspace.emptyAll(false);
  assert.equal(keyspace.observers.isOn, false);
});

test('GROUPBY reduces the series of each label value', () => {
  const { show } = after(
    'TS.ADD a 1 1 LABELS g 1 side l',
    'TS.ADD b 1 2 LABELS g 1 side l',
    'TS.ADD c 2 4 LABELS g 1 side r',
    'TS.ADD d 2 8 LABELS g 1',
    'TS.MADD a 3 nan b 2 16',
  );
  assert.equal(
    show('TS.MREVRANGE - + FILTER g=1 GROUPBY side REDUCE sum'),
    '[[side=l [] [[3 NaN] [2 16] [1 3]]] [side=r [] [[2 4]]]]',
  );
});

test('the clock is resolved before propagation, and refused or ignored samples are left out', () => {
  const tested = after('TS.CREATE k DUPLICATE_POLICY LAST IGNORE 5 1');
  const now = tested.nowMs;
  tested.feed();
  tested.events();
  for (const line of ['TS.ADD k * 1', 'TS.ADD k * 1.5', 'TS.MADD none 1 1 k * 9 k x 1']) {
    tested.ask(line);
  }
  tested.ask('TS.INCRBY c 1 LABELS a b');
  tested.ask('TS.DECRBY c 1 TIMESTAMP *');
  assert.deepEqual(tested.feed(), [
    `TS.ADD k ${now} 1`,
    `TS.MADD k ${now} 9`,
    'TS.CREATE c RETENTION 0 CHUNK_SIZE 4096 ENCODING COMPRESSED DUPLICATE_POLICY block IGNORE 0 0 LABELS a b',
    `TS.INCRBY c 1 TIMESTAMP ${now}`,
    `TS.DECRBY c 1 TIMESTAMP ${now}`,
  ]);
  assert.equal(tested.events().join(), 'ts.add k,ts.add k,ts.add k,ts.incrby c,ts.decrby c');
});

test('ts-compaction-policy gives rules to the series that TS.ADD creates', () => {
  const tested = testSeries();
  configure(tested, 'ts-compaction-policy', 'MAX:10m:60M;sum:1000m:0m:5m');
  assert.equal(tested.engine.config.text('ts-compaction-policy'), 'max:10m:1h;sum:1s:0d:5m');
  for (const line of ['TS.CREATE plain LABELS a b', 'TS.ADD k 1 1 LABELS a b', 'TS.ADD k 12 2']) {
    tested.ask(line);
  }
  assert.equal(tested.show('TS.QUERYINDEX a=b'), '[k k_MAX_10 k_SUM_1000_5 plain]');
  assert.equal(tested.show('TS.MGET FILTER aggregation=MAX'), '[[k_MAX_10 [] [0 1]]]');
  assert.equal(field(tested, 'k_MAX_10', 'retentionTime'), 3_600_000);
});

test('the directives of a replica do not apply to the series of its primary', () => {
  const primary = after('TS.CREATE a', 'TS.ADD b 1 1', 'TS.ADD b 99 1', 'TS.INCRBY c 1');
  const replica = testSeries();
  configure(replica, 'ts-retention-policy', '10');
  configure(replica, 'ts-compaction-policy', 'max:10m:0m');
  assertReplicated(primary, replica);
});

test('a series without a duplicate policy gets the same samples on a replica', () => {
  const primary = testSeries();
  configure(primary, 'ts-compaction-policy', 'max:10m:0m');
  configure(primary, 'ts-duplicate-policy', 'sum');
  primary.ask('TS.ADD k 1 1');
  for (const value of [1, 2]) primary.ask(`TS.ADD k_MAX_10 0 ${value}`);
  primary.ask('TS.MADD k 20 5 k_MAX_10 0 4 k 21 6');
  assertReplicated(primary, testSeries());
});

test('options that the creation of a series ignores do not stop its first sample on a replica', () => {
  const primary = testSeries();
  configure(primary, 'ts-chunk-size-bytes', '64');
  assert.equal(primary.ask('TS.ADD a 1 1 LABELS on_duplicate keep'), 1);
  assert.equal(primary.ask('TS.ADD b 1 1 ON_DUPLICATE x'), 1);
  primary.ask('TS.ADD a * 2');
  primary.ask('TS.ADD a * 3 ON_DUPLICATE SUM');
  assertReplicated(primary, testSeries());
});

slowTest(
  'a late sample in a large bucket decodes few chunks, and gives the result of a query',
  (t) => {
    const tested = after('TS.CREATE a CHUNK_SIZE 512 DUPLICATE_POLICY LAST');
    const { keyspace, show } = tested;
    const aggregators = aggregatorNames.filter((name) => name !== 'countnan');
    for (const name of aggregators) {
      show(`TS.CREATE ${name}`);
      show(`TS.CREATERULE a ${name} AGGREGATION ${name} 50000`);
    }
    for (let from = 0; from < 80_000; from += 1000) {
      const times = Array.from({ length: 500 }, (_, i) => from + 2 * i);
      show(`TS.MADD ${times.map((at) => `a ${at} ${at % 998 === 2 ? 'nan' : at % 77}`).join(' ')}`);
    }
    show('TS.ADD a 1001 5');
    const { series } = keyspace.values.store(timeSeriesTag);
    const { mock } = t.mock.method(series, 'decode');
    // The second change of a sample can put its chunk back at its previous address.
    for (const change of ['20001 -9', '20001 100', '20001 3', '0 1', '49999 200', '30000 nan']) {
      mock.resetCalls();
      show(`TS.ADD a ${change}`);
      assert.ok(mock.callCount() <= 5 * aggregators.length, `${mock.callCount()} chunks`);
      for (const name of aggregators) {
        assert.equal(
          show(`TS.RANGE ${name} 0 0`),
          show(`TS.RANGE a - + COUNT 1 AGGREGATION ${name} 50000`),
          name,
        );
      }
    }
  },
);

test('a query fails once its result has outgrown a full heap, and a small one still works', () => {
  const text = 'x'.repeat(50_000);
  const lines = Array.from({ length: 30 }, (_, i) => `TS.CREATE s${i} LABELS a b text ${text}`);
  const { ask, engine, show } = after(...lines);
  const memory = { rssBytes: 0, heapUsedBytes: 0, heapLimitBytes: 100 << 20 };
  engine.heapUse.measureWith({ memory: () => memory, releaseMemory() {} });
  const count = (line: string): number => (ask(line) as unknown[]).length;
  for (const command of ['TS.MGET', 'TS.MRANGE - +']) {
    const large = `${command} WITHLABELS FILTER a=b`;
    memory.heapUsedBytes = 80 << 20;
    assert.equal(count(large), 30);
    memory.heapUsedBytes = 90 << 20;
    assert.match(show(large), /^ERR the JavaScript heap has no room for the result/);
    assert.equal(count(`${command} SELECTED_LABELS a FILTER a=b`), 30);
  }
});
