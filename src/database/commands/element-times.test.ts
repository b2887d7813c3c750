/** Commands that name many elements rebuild the index of expiry times, instead of updating it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../common/base/bytes.ts';
import { Prng } from '../../common/base/prng.ts';
import { ByteList } from '../../storage/structures/byte-list.ts';
import { types } from '../../storage/values/value.ts';
import { type TestEngine, testEngine } from '../engine/testing.ts';
import { genericCommands } from './generic/generic.ts';
import { hashCommands } from './hash/hash.ts';
import { setCommands } from './set/set.ts';

const names = Array.from({ length: 300 }, (_, i) => `f${i}`);

/** The words before the elements. `#` stands for their number, and `T` for a TTL. */
const kinds = [
  {
    type: types.hash,
    fill: ['HSET', 'k', ...names.flatMap((name) => [name, 'v'])],
    changes: {
      'HPEXPIRE k T FIELDS #': 'expire',
      'HGETEX k PX T FIELDS #': 'expire',
      'HPERSIST k FIELDS #': 'persist',
      'HGETEX k PERSIST FIELDS #': 'persist',
      'HDEL k': 'delete',
      'HGETDEL k FIELDS #': 'delete',
      'HPEXPIRE k 0 FIELDS #': 'delete',
    },
  },
  {
    type: types.set,
    fill: ['SADD', 'k', ...names],
    changes: {
      'SPEXPIRE k T MEMBERS #': 'expire',
      'SPERSIST k MEMBERS #': 'persist',
      'SREM k': 'delete',
    },
  },
] as const;

function withTables(): TestEngine {
  const tested = testEngine([hashCommands, setCommands, genericCommands]);
  tested.keyspace.values.hashes.maxListpackEntries = 0;
  return tested;
}

for (const { changes, fill, type } of kinds) {
  test(`after ${fill[0]} and changes of many TTLs, elements expire by time and name`, () => {
    const { keyspace, run } = withTables();
    const prng = new Prng(1);
    const [expire] = Object.keys(changes);
    const ask = (line: string, ttlMs: number, named: readonly string[]) =>
      run(
        ...line.replace(' T ', ` ${ttlMs} `).replace('#', `${named.length}`).split(' '),
        ...named,
      );
    const usedBytes = new Set<number>();
    for (const [line, effect] of Object.entries(changes)) {
      run(...fill);
      const deadlines = new Map<string, number>();
      for (const step of [expire, expire, expire, line]) {
        // Some names repeat.
        const named = Array.from({ length: 150 }, () => names[prng.below(names.length)]);
        const ttlMs = step === expire ? 10 * (1 + prng.below(3)) : 20;
        ask(step, ttlMs, named);
        for (const name of named) {
          if (step === expire || effect === 'expire') deadlines.set(name, ttlMs);
          else deadlines.delete(name);
        }
      }
      const expected = [...deadlines.keys()]
        .sort()
        .sort((a, b) => deadlines.get(a)! - deadlines.get(b)!);
      const ref = keyspace.databases[0].find(Uint8Array.of(0x6b), 0, 1);
      const expired: string[] = [];
      for (let had = -1; had < expired.length;) {
        had = expired.length;
        const some = new ByteList();
        keyspace.values.timesOf(type).deleteOldest(ref, Number.POSITIVE_INFINITY, 100, some);
        for (const name of some) expired.push(latin1(name, 0, name.length));
      }
      assert.deepEqual(expired, expected, line);
      run('DEL', 'k');
      usedBytes.add(keyspace.arena.usedBytes);
    }
    assert.equal(usedBytes.size, 1);
  });
}

test('a command that names many expired fields deletes only those', () => {
  const tested = withTables();
  const { run } = tested;
  run(...kinds[0].fill);
  run('HPEXPIRE', 'k', 10, 'FIELDS', 200, ...names.slice(0, 200));
  run('HPEXPIRE', 'k', 100, 'FIELDS', 100, ...names.slice(200));
  tested.nowMs += 50;
  run('HMGET', 'k', ...names.slice(50));
  assert.equal(tested.keyspace.fieldExpiry.expired, 150);
  assert.deepEqual((run('HKEYS', 'k') as string[]).sort(), names.slice(200));
});
