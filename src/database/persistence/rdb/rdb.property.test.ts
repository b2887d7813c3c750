import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { typeOf, types, type ValueType } from '../../../storage/values/value.ts';
import { digestOf, feedAll, fillAtRandom, saved, testKeyspace, testReader } from './testing.ts';
import { rdbVersions } from './types.ts';

const seeds = fc.integer({ min: 0, max: 2 ** 31 - 1 });
const smallBytesMax = 2000;

interface Small {
  readonly keyspace: Keyspace;
  readonly file: Uint8Array;
}

/** The first random data set that has all types and is small enough to test at every byte. */
function smallOfAllTypes(): Small {
  for (let seed = 1; ; seed++) {
    const keyspace = testKeyspace(seed);
    fillAtRandom(keyspace, new Prng(seed), 10);
    const file = saved(keyspace);
    if (file.length <= smallBytesMax && typesIn(keyspace).size === typesAtRandom) {
      return { keyspace, file };
    }
  }
}

/** The number of value types that `fillAtRandom` creates: the core types, plus arrays. */
const typesAtRandom = Object.keys(types).length + 1;

function typesIn(keyspace: Keyspace): ReadonlySet<ValueType> {
  const found: number[] = [];
  for (const db of keyspace.databases) {
    for (let place = 0; place >= 0;) place = db.traversal.collect(place, found);
  }
  return new Set(found.map((ref) => typeOf(keyspace.arena, ref)));
}

slowTest('data round-trips in both versions and in slices of any size', async () => {
  await fc.assert(
    fc.property(
      seeds,
      fc.constantFrom(rdbVersions.redis70, rdbVersions.redis72),
      fc.boolean(),
      fc.integer({ min: 1, max: 50 }),
      (seed, version, compresses, units) => {
        const keyspace = testKeyspace(seed);
        fillAtRandom(keyspace, new Prng(seed), 60);
        const file = saved(keyspace, { version, compresses }, units);
        const loaded = testKeyspace(seed + 1);
        const reader = feedAll(testReader(loaded, { sanitizes: true }), file);
        assert.deepEqual(reader.error, undefined);
        assert.equal(digestOf(loaded), digestOf(keyspace));
        assert.equal(reader.restAt, reader.restEnd);
      },
    ),
    { numRuns: repetitions(40) },
  );
});

slowTest('a file may arrive in pieces of any size', () => {
  const { file, keyspace } = smallOfAllTypes();
  const expected = digestOf(keyspace);
  const loaded = testKeyspace(2);
  const bytesBefore = loaded.arena.usedBytes;
  for (let at = 0; at <= file.length; at++) {
    const reader = feedAll(testReader(loaded), file, [at]);
    assert.equal(reader.error, undefined);
    assert.equal(digestOf(loaded), expected);
    for (const db of loaded.databases) loaded.empty(db, false);
    assert.equal(loaded.arena.usedBytes, bytesBefore);
  }
});

test('a file may arrive byte by byte', () => {
  const keyspace = testKeyspace(3);
  fillAtRandom(keyspace, new Prng(3), 20);
  const file = saved(keyspace);
  const loaded = testKeyspace(4);
  const ends = Array.from(file, (_, i) => i + 1);
  const reader = feedAll(testReader(loaded), file, ends, 10);
  assert.equal(reader.error, undefined);
  assert.equal(digestOf(loaded), digestOf(keyspace));
});

slowTest('a file that ends early is a short read', () => {
  const { file } = smallOfAllTypes();
  const loaded = testKeyspace(6);
  const bytesBefore = loaded.arena.usedBytes;
  for (let length = 0; length < file.length; length++) {
    const reader = feedAll(testReader(loaded), file.slice(0, length));
    assert.equal(reader.error?.kind, 'short');
    for (const db of loaded.databases) loaded.empty(db, false);
    assert.equal(loaded.arena.usedBytes, bytesBefore);
  }
});
