import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Prng } from '../../common/base/prng.ts';
import { slowTest } from '../../common/base/slow-test.conformance.ts';
import { PoisonedArena } from '../memory/testing.ts';
import { encodings, types } from '../values/value.ts';
import { Keyspace } from './keyspace.ts';

const start = 1_700_000_000_000;

/** Creates a key for each TTL in `ttls` (in milliseconds), and equally many keys without a TTL. */
function keyspaceWith(ttls: readonly number[], database = 0): Keyspace {
  const keyspace = new Keyspace({ databases: 20, random: new Prng(3), arena: new PoisonedArena() });
  keyspace.setTime(start);
  const db = keyspace.databases[database];
  assert.ok(db !== undefined);
  for (const [i, ttl] of ttls.entries()) {
    for (const name of [`stays:${i}`, `goes:${i}`]) {
      const key = latin1Bytes(name);
      const ref = db.addString(key, 0, key.length, key, 0, key.length);
      if (name.startsWith('goes')) db.setExpiry(ref, start + ttl);
    }
  }
  return keyspace;
}

const never = (): number => 0;

function sizes(keyspace: Keyspace, database = 0): number[] {
  const db = keyspace.databases[database];
  assert.ok(db !== undefined);
  return [db.size, db.expiringSize];
}

slowTest('a cycle continues while many keys are expired', () => {
  const keyspace = keyspaceWith(Array.from({ length: 5000 }, () => 10));
  keyspace.setTime(start + 11);
  keyspace.activeExpiry.cycle(never);
  assert.deepEqual(sizes(keyspace), [5000, 0]);
  assert.equal(keyspace.expiredKeys, 5000);
  assert.equal(keyspace.activeExpiry.staleShare, 0.05);
});

test('if few keys are expired, successive cycles find them', () => {
  const keyspace = keyspaceWith(Array.from({ length: 2000 }, (_, i) => (i % 20 === 0 ? 10 : 1e6)));
  keyspace.setTime(start + 11);
  keyspace.activeExpiry.cycle(never);
  assert.ok(keyspace.expiredKeys < 100, 'the first cycle leaves most');
  for (let i = 0; i < 200; i++) keyspace.activeExpiry.cycle(never);
  assert.deepEqual(sizes(keyspace), [3900, 1900]);
  const [db] = keyspace.databases;
  assert.ok(db !== undefined && Math.abs(db.averageTtlMs - 1e6) < 1e4);
});

slowTest('no key is deleted twice when few are left', () => {
  const prng = new Prng(11);
  for (let round = 0; round < 150; round++) {
    const living = prng.below(19);
    const dying = 20 + prng.below(300);
    const ttls = Array.from({ length: living + dying }, (_, i) => {
      return i < living ? 1e6 : prng.below(200);
    });
    const keyspace = keyspaceWith(ttls);
    for (let ms = 10; ms <= 200; ms += 10) {
      keyspace.setTime(start + ms);
      // This clock runs so fast that each cycle reaches its time limit after a few keys.
      let us = 0;
      keyspace.activeExpiry.cycle(() => (us += 10_000), 25_000);
    }
    for (let i = 0; i < 50; i++) keyspace.activeExpiry.cycle(never);
    assert.deepEqual(sizes(keyspace), [ttls.length + living, living]);
  }
});

test('a key is not expired in the millisecond of its deadline', () => {
  const keyspace = keyspaceWith([10]);
  keyspace.setTime(start + 10);
  keyspace.activeExpiry.cycle(never);
  assert.deepEqual(sizes(keyspace), [2, 1]);
  keyspace.setTime(start + 11);
  keyspace.activeExpiry.cycle(never);
  assert.deepEqual(sizes(keyspace), [1, 0]);
});

test('each cycle begins with the database after the last one', () => {
  const keyspace = keyspaceWith([10], 17);
  keyspace.setTime(start + 11);
  keyspace.activeExpiry.cycle(never);
  assert.deepEqual(sizes(keyspace, 17), [2, 1]);
  keyspace.activeExpiry.cycle(never);
  assert.deepEqual(sizes(keyspace, 17), [1, 0]);
});

test('a cycle that times out asks for another one only while it finds expired keys', () => {
  const keyspace = keyspaceWith(Array.from({ length: 5000 }, () => 10));
  keyspace.setTime(start + 11);
  const { activeExpiry } = keyspace;
  let us = 0;
  const passing = (): number => (us += 20_000);
  keyspace.setTime(start);
  assert.equal(activeExpiry.cycle(passing, 0), false);
  keyspace.setTime(start + 11);
  activeExpiry.resetStats();
  assert.equal(activeExpiry.cycle(passing, 25_000), true);
  assert.ok(keyspace.expiredKeys > 0 && keyspace.expiredKeys < 2000);
  assert.equal(activeExpiry.timeCapReached, 1);
  assert.equal(activeExpiry.cycle(never, 1000), false);
  assert.equal(keyspace.expiredKeys, 5000);
});

test('hash fields get half of a cycle, and later cycles continue with them', () => {
  const keyspace = keyspaceWith(Array.from({ length: 500 }, () => 10));
  const { activeExpiry, fieldExpiry, values } = keyspace;
  const [db] = keyspace.databases;
  const field = latin1Bytes('field');
  for (let i = 0; i < 1000; i++) {
    const key = latin1Bytes(`hash:${i}`);
    const root = values.hashes.create();
    const ref = db.addCollection(key, 0, key.length, types.hash, encodings.listpack, root);
    values.hashes.set(ref, field, 0, field.length, field, 0, 1);
    values.hashes.setTime(ref, field, 0, field.length, start + (i < 900 ? 5 : 100));
    db.fieldsChanged(ref);
  }
  keyspace.setTime(start + 11);
  let us = 0;
  activeExpiry.cycle(() => (us += 100), 25_000);
  const afterFirst = fieldExpiry.expired;
  assert.ok(afterFirst > 100 && afterFirst < 900);
  assert.equal(keyspace.expiredKeys, 500, 'keys have their share');
  assert.equal(activeExpiry.timeCapReached, 1);
  activeExpiry.cycle(never);
  assert.equal(fieldExpiry.expired, 900);
  assert.deepEqual([db.size, db.timedHashes], [600, 100]);
});

test('nothing is deleted while active expiry is disabled or left to the primary', () => {
  const keyspace = keyspaceWith([10]);
  keyspace.setTime(start + 11);
  keyspace.activeExpiry.isEnabled = false;
  keyspace.activeExpiry.cycle(never);
  keyspace.activeExpiry.isEnabled = true;
  keyspace.settings.expiry = 'hide';
  keyspace.activeExpiry.cycle(never);
  assert.deepEqual(sizes(keyspace), [2, 1]);
});
