import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { genericCommands } from '../generic/generic.ts';
import { stringCommands } from '../string/string.ts';
import { transactionCommands } from '../transactions/transactions.ts';

const oom = { error: "OOM command not allowed when used memory > 'maxmemory'." };
const caller = { isLocal: true, isLoading: false };
const value = 'x'.repeat(200);
const keys = 1000;

/**
 * Creates the keys k0 to k999, one second apart. Odd-numbered keys have a TTL, and the higher the
 * number, the sooner the key expires.
 */
function filled(policy: string): TestEngine {
  const test = testEngine([genericCommands, stringCommands, transactionCommands]);
  const { engine, run } = test;
  engine.config.set([['maxmemory-policy', policy]], caller);
  for (let i = 0; i < keys; i++) {
    test.nowMs += 1000;
    if (i % 2 === 0) run('SET', `k${i}`, value);
    else run('SET', `k${i}`, value, 'EX', 1_000_000 - 2 * i);
  }
  test.feed();
  test.events();
  return test;
}

/** Sets `maxmemory` to `bytes` below the current usage. */
function lower(test: TestEngine, bytes: number): void {
  const limit = test.keyspace.arena.usedBytes - bytes;
  assert.equal(test.engine.config.set([['maxmemory', String(limit)]], caller), undefined);
}

/** Forces evictions under `policy`, and returns the number in the name of each evicted key. */
function evictedBy(policy: string): number[] {
  const test = filled(policy);
  lower(test, 40_000);
  for (let i = 0; i < 20; i++) assert.equal(test.run('SET', 'new', 'y'), 'OK');
  assert.ok(test.engine.memoryLimit.excessBytes <= 0);
  const gone = Array.from({ length: keys }, (_, i) => i).filter(
    (i) => test.run('EXISTS', `k${i}`) === 0,
  );
  assert.equal(test.keyspace.eviction.evictedKeys, gone.length);
  assert.ok(gone.length > 50 && gone.length < keys / 2, `${gone.length} evicted`);
  return gone;
}

function mean(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0) / numbers.length;
}

describe('if the policy allows it, keys are evicted until the data fits', () => {
  test('allkeys-lru: the least recently used keys', () => {
    const gone = evictedBy('allkeys-lru');
    assert.ok(mean(gone) < keys / 4, String(mean(gone)));
  });

  test('volatile-lru: only those that expire', () => {
    const gone = evictedBy('volatile-lru');
    assert.ok(gone.every((i) => i % 2 === 1));
    assert.ok(mean(gone) < keys / 4, String(mean(gone)));
  });

  test('allkeys-lrm and volatile-lrm: the least recently modified keys, however often read', () => {
    const test = filled('allkeys-lrm');
    test.nowMs += 1000;
    for (let i = 0; i < 500; i++) test.run('GET', `k${i}`);
    for (let i = 500; i < 700; i++) test.run('APPEND', `k${i}`, 'x');
    lower(test, 40_000);
    test.run('SET', 'new', 'y');
    const isThere = (i: number): boolean => test.run('EXISTS', `k${i}`) === 1;
    const kept = Array.from({ length: 200 }, (_, i) => 500 + i).filter(isThere);
    assert.ok(kept.length >= 195, `${kept.length}`);
    assert.ok(Array.from({ length: 500 }, (_, i) => i).filter(isThere).length < 400);
    assert.ok(evictedBy('volatile-lrm').every((i) => i % 2 === 1));
  });

  test('volatile-ttl: the keys that expire first', () => {
    const gone = evictedBy('volatile-ttl');
    assert.ok(gone.every((i) => i % 2 === 1));
    assert.ok(mean(gone) > (3 * keys) / 4, String(mean(gone)));
  });

  test('random policies: any', () => {
    const gone = evictedBy('allkeys-random');
    assert.ok(Math.abs(mean(gone) - keys / 2) < keys / 6, String(mean(gone)));
    assert.ok(evictedBy('volatile-random').every((i) => i % 2 === 1));
  });

  test('allkeys-lfu: the least frequently used keys', () => {
    const test = filled('allkeys-lfu');
    for (let round = 0; round < 30; round++) {
      for (let i = 0; i < 300; i++) test.run('GET', `k${i}`);
    }
    lower(test, 40_000);
    test.run('SET', 'new', 'y');
    const kept = Array.from({ length: 300 }, (_, i) => test.run('EXISTS', `k${i}`));
    assert.ok(kept.filter((is) => is === 1).length >= 295);
  });
});

test('an eviction is an event and a deletion for replicas', () => {
  const test = filled('allkeys-random');
  lower(test, 100);
  test.run('SET', 'k1', 'y');
  const [event] = test.events();
  assert.match(event, /^evicted k\d+$/);
  assert.equal(test.feed()[0], `DEL ${event.slice('evicted '.length)}`);
});

test('if no key can be evicted, commands that need memory are refused', () => {
  const test = filled('noeviction');
  lower(test, 100);
  assert.deepEqual(test.run('SET', 'new', 'y'), oom);
  assert.equal(test.run('GET', 'k1'), value);
  test.run('MULTI');
  assert.deepEqual(test.run('GET', 'k1'), oom);
  assert.match(JSON.stringify(test.run('EXEC')), /EXECABORT/);
  assert.equal(test.run('DEL', 'k1', 'k2', 'k3'), 3);
  assert.equal(test.run('SET', 'new', 'y'), 'OK');
});
