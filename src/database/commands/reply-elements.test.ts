/**
 * A reply whose elements are written all at once must equal one that is written element by element.
 * The tests cover strings of every boundary length, integers, every encoding, and replies that span
 * several output buffers.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodingOf, encodings } from '../../storage/values/value.ts';
import { type TestEngine, testEngine } from '../engine/testing.ts';
import { hashCommands } from './hash/hash.ts';
import { listCommands } from './list/list.ts';
import { setCommands } from './set/set.ts';
import { sortedSetCommands } from './sorted-set/sorted-set.ts';

function open(): TestEngine {
  return testEngine([hashCommands, listCommands, setCommands, sortedSetCommands]);
}

/** Distinct elements: strings of 1 to 200 bytes, long strings and integers of every size. */
function elements(): string[] {
  const made: string[] = [''];
  for (let length = 1; length <= 200; length++) {
    made.push(String.fromCharCode(97 + (length % 26)).repeat(length));
  }
  for (const length of [4095, 4096, 20_000]) made.push('L'.repeat(length));
  for (let bits = 0; bits < 62; bits += 3) made.push(String(2n ** BigInt(bits)), `-${1 << bits}`);
  return [...new Set([...made, '0', '127', '128', '-1', '-4096', '4095', '9223372036854775807'])];
}

for (const [encoding, most] of [
  ['small', 10_000],
  ['large', 0],
] as const) {
  test(`LRANGE returns every element of a ${encoding} list, from any start`, () => {
    const { keyspace, run } = open();
    keyspace.values.lists.setMaxListpackSize(most === 0 ? 3 : most);
    const all = elements();
    run('RPUSH', 'k', ...all);
    assert.deepEqual(run('LRANGE', 'k', 0, -1), all);
    for (let from = 0; from < all.length; from += 17) {
      assert.deepEqual(run('LRANGE', 'k', from, from + 5), all.slice(from, from + 6));
    }
  });

  test(`HGETALL and SMEMBERS return every element of a ${encoding} hash and set`, () => {
    const { keyspace, run } = open();
    const { hashes, sets } = keyspace.values;
    hashes.maxListpackEntries = most;
    hashes.maxListpackValueBytes = 100_000;
    sets.maxListpackEntries = most;
    sets.maxListpackValueBytes = 100_000;
    const all = elements();
    run('SADD', 's', ...all);
    run('HSET', 'h', ...all.flatMap((each) => [each, `${each}!`]));
    assert.deepEqual((run('SMEMBERS', 's') as string[]).sort(), [...all].sort());
    const pairs = run('HGETALL', 'h') as string[];
    assert.equal(pairs.length, 2 * all.length);
    const fields = pairs.filter((_, i) => i % 2 === 0);
    assert.deepEqual([...fields].sort(), [...all].sort());
    for (const [i, field] of fields.entries()) assert.equal(pairs[2 * i + 1], `${field}!`);
  });

  test(`ZRANGE returns ranges of a ${encoding} sorted set, both ways, over many leaves`, () => {
    const { keyspace, run } = open();
    keyspace.values.zsets.maxListpackEntries = most;
    keyspace.values.zsets.maxListpackValueBytes = 100_000;
    const all = elements();
    run('ZADD', 'k', ...all.flatMap((each, i) => [i, each]));
    const reversed = [...all].reverse();
    for (let from = 0; from < all.length; from += 23) {
      for (const length of [1, 2, 84, 85, all.length]) {
        const to = from + length;
        assert.deepEqual(run('ZRANGE', 'k', from, to - 1), all.slice(from, to));
        assert.deepEqual(run('ZREVRANGE', 'k', from, to - 1), reversed.slice(from, to));
      }
    }
    const scored = all.flatMap((each, i) => [each, String(i)]);
    assert.deepEqual(run('ZRANGE', 'k', 0, -1, 'WITHSCORES'), scored);
    assert.deepEqual(run('ZRANGEBYSCORE', 'k', 3, 4, 'WITHSCORES'), scored.slice(6, 10));
  });
}

test('HGETALL returns every pair of a hash that shares its field names', () => {
  const { keyspace, run } = open();
  keyspace.values.hashes.maxListpackEntries = 10_000;
  keyspace.values.hashes.maxListpackValueBytes = 100_000;
  const all = elements().flatMap((value, i) => [i % 9 === 3 ? `${i}` : `name ${i}`, value]);
  const names = all.filter((_, i) => i % 2 === 0);
  for (const fields of [2, 5, 9, 10, 11, 40, names.length]) {
    const pairs = all.slice(0, 2 * fields);
    for (let i = 0; i < 8; i++) run('HSET', `${fields}:${i}`, ...pairs);
    const ref = keyspace.databases[0].find(Buffer.from(`${fields}:7`), 0, `${fields}:7`.length);
    assert.equal(encodingOf(keyspace.arena, ref), encodings.form);
    assert.deepEqual(run('HGETALL', `${fields}:7`), pairs);
    assert.deepEqual(run('HKEYS', `${fields}:7`), names.slice(0, fields));
  }
});
