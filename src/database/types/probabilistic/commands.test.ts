/** Limits, replication and exchange formats of the probabilistic types. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { configure, digestOf, names, newEngine, replicaOf } from './testing.ts';

test('filters set the same bits as in Redis 8.8', () => {
  const { run } = newEngine();
  run('BF.RESERVE', 'b', 0.01, 10);
  run('BF.MADD', 'b', 'x', 'y', 'z');
  assert.deepEqual(run('BF.SCANDUMP', 'b', 1), [17, '@\xc4@\x05\x02DH@@\x00\x04@D@\x10`']);
  run('CF.INSERT', 'c', 'CAPACITY', 8, 'ITEMS', 'x', 'z');
  assert.deepEqual(run('CF.SCANDUMP', 'c', 1), [9, '\x00\x00\x0f\x00\x00\x00%\x00']);
});

test('sizes beyond the limits are refused before anything is allocated', () => {
  const { keyspace, run, wire } = newEngine();
  run('DEL', 'k');
  const { usedBytes } = keyspace.arena;
  for (const request of [
    'BF.RESERVE k 1e-9 1073741824',
    'BF.RESERVE k 5e-324 1',
    'CMS.INITBYDIM k 9223372036854775807 9223372036854775807',
    'CMS.INITBYDIM k 1 65537',
    'CMS.INITBYPROB k 1e-300 0.5',
    'TOPK.RESERVE k 1000001',
    'TOPK.RESERVE k 1 4294967295 4294967295 0.9',
    'TDIGEST.CREATE k COMPRESSION 1000001',
  ]) {
    assert.match(wire(...request.split(' ')), /^-.*limit/, request);
  }
  assert.equal(keyspace.arena.usedBytes, usedBytes);
});

test('a value that would exceed maxmemory is not created', () => {
  const engine = newEngine();
  configure(engine, 'maxmemory', '1mb');
  for (const request of [
    'BF.RESERVE k 0.01 1000000',
    'CF.RESERVE k 2000000',
    'CMS.INITBYDIM k 100000 3',
    'TOPK.RESERVE k 100000',
  ]) {
    assert.match(engine.wire(...request.split(' ')), /^-OOM/, request);
  }
  assert.equal(engine.run('EXISTS', 'k'), 0);
});

test('items that the primary refuses for lack of memory do not reach the replica', () => {
  const primary = newEngine();
  const replica = replicaOf(primary);
  configure(primary, 'maxmemory', '1mb');
  primary.run('BF.RESERVE', 'b', 0.01, 100, 'EXPANSION', 32_768);
  primary.run('CF.RESERVE', 'c', 64, 'EXPANSION', 32_768);
  assert.match(primary.wire('BF.MADD', 'b', ...names('i', 200)), /:1\r\n-OOM/);
  assert.match(primary.wire('CF.INSERT', 'c', 'ITEMS', ...names('i', 200)), /:1\r\n-OOM/);
  assert.equal(replica.run('BF.CARD', 'b'), 100);
  assert.equal(digestOf(replica), digestOf(primary));
});

for (const configured of ['primary', 'replica'])
  test(`a replica builds the primary's filters if the ${configured} has other directives`, () => {
    const primary = newEngine();
    const replica = replicaOf(primary);
    configure(configured === 'primary' ? primary : replica, 'bf-expansion-factor', 5);
    configure(configured === 'primary' ? primary : replica, 'cf-bucket-size', 3);
    for (const request of [
      'BF.ADD a x',
      'BF.MADD b x y',
      'BF.RESERVE c 0.1 5',
      'CF.ADD d x',
      'CF.INSERT e ITEMS x',
      'CF.RESERVE f 50',
    ]) {
      primary.run(...request.split(' '));
    }
    configure(primary, 'cf-max-expansions', 1);
    assert.equal(primary.wire('CF.ADD', 'g', 'x'), '-Maximum expansions reached\r\n');
    assert.equal(replica.run('EXISTS', ...'abcdefg'), 7);
    assert.equal(digestOf(replica), digestOf(primary));
  });

test('SCANDUMP and LOADCHUNK copy filters that have several pages and sub-filters', () => {
  for (const [family, ...options] of [
    ['BF', 0.01, 30, 'EXPANSION', 4000],
    ['CF', 24, 'BUCKETSIZE', 3, 'EXPANSION', 8192],
  ]) {
    const [source, target] = [newEngine(), newEngine()];
    source.run(`${family}.RESERVE`, 'k', ...options);
    source.run(`${family}.INSERT`, 'k', 'ITEMS', ...names('i', 500));
    for (let iterator = 0; ;) {
      const [next, data] = source.run(`${family}.SCANDUMP`, 'k', iterator) as [number, string];
      if (next === 0) break;
      assert.equal(target.run(`${family}.LOADCHUNK`, 'k', next, latin1Bytes(data)), 'OK');
      iterator = next;
    }
    assert.equal(digestOf(target), digestOf(source));
  }
});

slowTest('one CF.INSERT of a repeated item stops at a bounded number of sub-filters', () => {
  const { run, wire } = newEngine();
  run('CF.RESERVE', 'k', 2, 'BUCKETSIZE', 1, 'MAXITERATIONS', 1);
  const reply = wire('CF.INSERT', 'k', 'ITEMS', ...Array<string>(2100).fill('x'));
  assert.ok(reply.endsWith('-Maximum expansions reached\r\n'));
  assert.match(String(run('CF.DEBUG', 'k')), /filters:1024 /);
});

test('CMS.MERGE is exact with weights that cancel, and changes nothing on overflow', () => {
  const { run, wire } = newEngine();
  for (const key of 'abd') run('CMS.INITBYDIM', key, 10, 2);
  for (const key of 'ab') run('CMS.INCRBY', key, 'x', 3);
  run('CMS.MERGE', 'd', 2, 'a', 'b', 'WEIGHTS', '9007199254740993', '-9007199254740992');
  assert.equal(wire('CMS.MERGE', 'd', 1, 'a', 'WEIGHTS', 2 ** 31), '-CMS: MERGE overflow\r\n');
  assert.deepEqual(run('CMS.QUERY', 'd', 'x'), [3]);
});

test('TOPK.INCRBY replies for every item and counts those before an invalid increment', () => {
  const { run, wire } = newEngine();
  run('TOPK.RESERVE', 'k', 3);
  assert.match(
    wire('TOPK.INCRBY', 'k', 'a\0b', 2, 'c', -1, 'd', 1),
    /^\*3\r\n\$-1\r\n(-TopK.*\r\n){2}$/,
  );
  assert.deepEqual(run('TOPK.LIST', 'k', 'WITHCOUNT'), ['a\0b', 2]);
});

test('a t-digest handles one observation, the largest doubles, and too many observations', () => {
  const { run, wire } = newEngine();
  run('TDIGEST.CREATE', 'k', 'COMPRESSION', 1);
  run('TDIGEST.ADD', 'k', 5);
  assert.deepEqual(run('TDIGEST.QUANTILE', 'k', 0, 0.5, 1), ['5', '5', '5']);
  run('TDIGEST.ADD', 'k', ...Array.from({ length: 40 }, (_, i) => (-1) ** i * Number.MAX_VALUE));
  assert.doesNotMatch(wire('TDIGEST.QUANTILE', 'k', 0.1, 0.5, 0.9), /nan|inf/);
  assert.doesNotMatch(wire('TDIGEST.TRIMMED_MEAN', 'k', 0, 0.9), /nan|inf/);
  for (let i = 0; i < 50; i++) run('TDIGEST.MERGE', 'k', 1, 'k');
  assert.equal(wire('TDIGEST.MERGE', 'k', 1, 'k'), '-ERR T-Digest: overflow detected\r\n');
});

test('count-min counters of each size keep their range, also through DUMP and MERGE', () => {
  for (const [size, most] of [
    [1, 255n],
    [2, 65_535n],
    [4, 4_294_967_294n],
    [8, 2n ** 63n - 1n],
  ] as const) {
    const { run, wire } = newEngine();
    for (const key of 'ab') assert.equal(run('CMS.INITBYDIM', key, 50, 3, 'CELL_SIZE', size), 'OK');
    run('CMS.INCRBY', 'a', 'x', `${most}`, 'x', -5);
    assert.match(wire('CMS.INCRBY', 'a', 'y', -1), /underflow/);
    if (size !== 4) assert.match(wire('CMS.INCRBY', 'a', 'x', 6), /overflow/);
    run('RESTORE', 'copy', 0, run('DUMP', 'a') as string);
    assert.equal(run('CMS.MERGE', 'b', 1, 'copy'), 'OK');
    assert.match(wire('CMS.MERGE', 'b', 1, 'a', 'WEIGHTS', 2), /MERGE overflow/);
    assert.equal(wire('CMS.QUERY', 'b', 'x', 'y'), `*2\r\n:${most - 5n}\r\n:0\r\n`);
    assert.match(wire('CMS.INFO', 'b'), new RegExp(`count\r\n:${most - 5n}\r`));
  }
  const { run, wire } = newEngine();
  assert.match(wire('CMS.INITBYPROB', 'a', 0.1, 0.1, 'CELL_SIZE', 3), /must be 1, 2, 4 or 8/);
  run('CMS.INITBYDIM', 'a', 5, 2, 'CELL_SIZE', 1);
  run('CMS.INITBYDIM', 'b', 5, 2);
  assert.match(wire('CMS.MERGE', 'a', 1, 'b'), /cell size is not equal/);
});
