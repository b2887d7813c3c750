import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { genericCommands } from '../generic/generic.ts';
import { setCommands } from '../set/set.ts';
import { sortedSetCommands } from './sorted-set.ts';

type Pair = readonly [member: string, score: number];

const sizes = [20, 100, 300, 1200];

/** Members of several lengths, with many equal scores. */
function anyPairs(prng: Prng): Map<string, number> {
  const size = sizes[prng.below(sizes.length)];
  const scores = 1 + prng.below(3) ** 8;
  const pairs = Array.from({ length: size }, (): Pair => {
    const id = prng.below(2 * size);
    return [`${'m'.repeat(id > 200 && id % 7 === 0 ? 260 : id % 9)}${id}`, prng.below(scores) / 4];
  });
  return new Map(pairs);
}

function sorted(pairs: Iterable<Pair>): Pair[] {
  return [...pairs].sort((a, b) => a[1] - b[1] || (a[0] < b[0] ? -1 : 1));
}

/** Checks the order, and then removes the members by name, which uses the table and the tree. */
function checkStored({ run }: TestEngine, pairs: Iterable<Pair>): void {
  const expected = sorted(pairs);
  assert.deepEqual(run('ZRANGE', 'd', 0, -1, 'WITHSCORES'), expected.flat().map(String));
  assert.equal(run('ZREM', 'd', 'absent', ...expected.map(([member]) => member)), expected.length);
}

slowTest('sorted sets that are built in bulk agree with a Map, and leak nothing', (t) => {
  const engine = testEngine([sortedSetCommands, setCommands, genericCommands]);
  const { keyspace, run } = engine;
  const emptyBytes = keyspace.arena.usedBytes;
  const prng = new Prng(1);
  let hasMemory = true;
  t.mock.method(keyspace.arena.headroom, 'has', () => hasMemory);
  for (let round = 0; round < repetitions(30); round++) {
    // Without spare memory, tables are not presized and members are not sorted.
    hasMemory = round % 5 !== 4;
    const a = anyPairs(prng);
    const b = anyPairs(prng);
    run('ZADD', 'a', ...[...a].flatMap(([member, score]) => [String(score), member]));
    if (round % 2 === 0) {
      run('ZADD', 'b', ...[...b].flatMap(([member, score]) => [String(score), member]));
    } else {
      run('SADD', 'b', ...b.keys());
      for (const member of b.keys()) b.set(member, 1);
    }
    const members = [...new Set([...a.keys(), ...b.keys()])];
    const union = members.map((name): Pair => [name, (a.get(name) ?? 0) + (b.get(name) ?? 0)]);
    const common = union.filter(([member]) => a.has(member) && b.has(member));
    const onlyInA = union.filter(([member]) => !b.has(member));
    run('ZUNIONSTORE', 'd', 2, 'a', 'b');
    checkStored(engine, union);
    run('ZINTERSTORE', 'd', 2, 'a', 'b');
    checkStored(engine, common);
    run('ZDIFFSTORE', 'd', 2, 'a', 'b');
    checkStored(engine, onlyInA);
    run('COPY', 'a', 'd');
    checkStored(engine, a);
    const first = prng.below(a.size);
    run('ZRANGESTORE', 'd', 'a', first, -2);
    checkStored(engine, sorted(a).slice(first, -1));
    run('ZRANGESTORE', 'd', 'a', '-inf', '+inf', 'BYSCORE', 'LIMIT', first, -1);
    checkStored(engine, sorted(a).slice(first));
    run('COPY', 'a', 'd');
    run('ZREMRANGEBYRANK', 'd', 1, first);
    checkStored(engine, sorted(a).toSpliced(1, first));
    const repeated = [...a, ...b].flatMap(([member, score]) => [String(score), member]);
    assert.equal(run('ZADD', 'd', ...repeated), union.length);
    checkStored(engine, new Map([...a, ...b]));
    run('DEL', 'a', 'b');
    assert.equal(keyspace.arena.usedBytes, emptyBytes);
  }
});

test('a result keeps no room for the members that it did not get', () => {
  const { keyspace, run } = testEngine([sortedSetCommands, setCommands]);
  const numbers = Array.from({ length: 5000 }, (_, i) => i);
  run('SADD', 'a', ...numbers.map((i) => `m${i}`));
  run('SADD', 'b', ...numbers.map((i) => `m${i + 4800}`));
  for (const request of [
    ['SINTERSTORE', 'c', 'a', 'b'],
    ['ZINTERSTORE', 'd', 2, 'a', 'b'],
    ['SADD', 'e', ...numbers.map((i) => i % 200)],
    ['ZADD', 'f', ...numbers.flatMap((i) => [i, i % 200])],
  ]) {
    const { usedBytes } = keyspace.arena;
    assert.equal(run(...request), 200);
    assert.ok(keyspace.arena.usedBytes - usedBytes < 200 * 64, `${request[0]}`);
  }
});
