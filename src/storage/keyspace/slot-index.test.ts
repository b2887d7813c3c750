import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { keySlot } from '../../common/base/crc16.ts';
import { Prng } from '../../common/base/prng.ts';
import type { Database } from './database.ts';
import { Keyspace } from './keyspace.ts';

const tags = ['a', 'b', 'c', 'd'];

function clusterKeyspace(): Keyspace {
  return new Keyspace({ databases: 2, random: new Prng(1), knowsSlots: true });
}

function put(keyspace: Keyspace, db: Database, name: string): void {
  const key = latin1Bytes(name);
  keyspace.putString(db, key, 0, key.length, latin1Bytes('v'), 0, 1, false);
}

function slotOf(name: string): number {
  const key = latin1Bytes(name);
  return keySlot(key, 0, key.length);
}

function namesIn(keyspace: Keyspace, db: Database, slot: number): string[] {
  const found: number[] = [];
  db.traversal.collectSlot(slot, Number.POSITIVE_INFINITY, found);
  return found
    .map((ref) => {
      const key = keyspace.keyOf(ref);
      return latin1(key, 0, key.length);
    })
    .sort();
}

test('each slot has the keys that a scan finds in it, after any operations', () => {
  const keyspace = clusterKeyspace();
  const [db] = keyspace.databases;
  const random = new Prng(7);
  const expected = new Set<string>();
  for (let step = 0; step < 20_000; step++) {
    const name = `{${tags[random.below(tags.length)]}}${random.below(900)}`;
    const key = latin1Bytes(name);
    const ref = db.find(key, 0, key.length);
    const what = random.below(5);
    if (ref === 0 || what === 0) {
      put(keyspace, db, name);
      expected.add(name);
    } else if (what === 1) {
      db.setExpiry(ref, 1e12);
    } else if (what === 2) {
      db.clearExpiry(ref);
    } else if (what === 3) {
      const long = new Uint8Array(random.below(3000));
      db.setText(ref, long, 0, long.length);
    } else {
      keyspace.remove(db, ref, false);
      expected.delete(name);
    }
  }
  for (const tag of tags) {
    const slot = slotOf(`{${tag}}`);
    const names = [...expected].filter((name) => slotOf(name) === slot).sort();
    assert.deepEqual(namesIn(keyspace, db, slot), names);
    assert.equal(db.sizeOfSlot(slot), names.length);
  }
});

test('a slot is emptied in steps, and each deletion is reported', () => {
  const keyspace = clusterKeyspace();
  const [db, other] = keyspace.databases;
  const deleted: string[] = [];
  const events: string[] = [];
  const ignore = (): void => undefined;
  for (let i = 0; i < 25; i++) put(keyspace, db, `{a}${i}`);
  put(keyspace, db, 'b');
  keyspace.listener = {
    changed: ignore,
    notify: (_, event) => events.push(event),
    ready: ignore,
    gone: ignore,
    emptying: ignore,
    swapping: ignore,
    swapped: ignore,
    fieldsDeleted: ignore,
    fieldsNotified: ignore,
    deleted: (_, key, start, end) => deleted.push(latin1(key, start, end)),
  };
  const slot = slotOf('{a}');
  assert.equal(keyspace.emptySlot(db, slot, 10), 15);
  assert.equal(keyspace.emptySlot(db, slot, 10), 5);
  assert.equal(keyspace.emptySlot(db, slot, 10), 0);
  assert.equal(new Set(deleted).size, 25);
  // The keys may now live on the slot's new owner, so no deletion is published.
  assert.deepEqual(events, []);
  assert.equal(db.size, 1);
  keyspace.swap(db, other);
  assert.equal(other.sizeOfSlot(slotOf('b')), 1);
  assert.equal(db.sizeOfSlot(slotOf('b')), 0);
});

test('emptying a database frees the index with it', () => {
  const keyspace = clusterKeyspace();
  const [db] = keyspace.databases;
  const bytesBefore = keyspace.arena.usedBytes;
  for (const isLazy of [false, true]) {
    for (let i = 0; i < 3000; i++) put(keyspace, db, `key:${i}`);
    keyspace.empty(db, isLazy);
    while (keyspace.reclaimer.slice(1000));
    assert.equal(keyspace.arena.usedBytes, bytesBefore);
    assert.equal(db.sizeOfSlot(slotOf('key:1')), 0);
  }
});

test('the keys of a hidden slot exist only for replicated commands', () => {
  const keyspace = clusterKeyspace();
  const [db] = keyspace.databases;
  const key = latin1Bytes('{a}0');
  put(keyspace, db, '{a}0');
  const hidden = db.setExpiry(db.find(key, 0, key.length), 5);
  keyspace.hideSlots([slotOf('a')]);
  for (let i = 1; i < 2000; i++) put(keyspace, db, `{a}${i}`);
  keyspace.setTime(10);
  assert.equal(keyspace.read(db, key, 0, key.length), 0);
  assert.equal(db.traversal.randomKey(keyspace.random), 0);
  assert.deepEqual(namesIn(keyspace, db, slotOf('a')), []);
  put(keyspace, db, '{b}');
  const found: number[] = [];
  db.traversal.scan(0, 10_000, found);
  assert.deepEqual(found, [db.traversal.randomKey(keyspace.random)]);
  assert.deepEqual([keyspace.sizeOf(db), db.size], [1, 2001]);
  keyspace.settings.expiry = 'off';
  assert.equal(keyspace.read(db, key, 0, key.length), hidden);
  keyspace.emptySlot(db, slotOf('a'), 500);
  assert.equal(db.hiddenSize, 1500);
});
