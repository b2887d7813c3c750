/** Tests the conversion between the letters of `notify-keyspace-events` and a bit mask. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import {
  formatAllNotifyFlags,
  formatNotifyFlags,
  notifyAll,
  notifyClasses,
  parseNotifyFlags,
} from './notify-flags.ts';

test('letters are written back in the order of Redis', () => {
  const spellings: readonly (readonly [string, string])[] = [
    ['', ''],
    ['KEA', 'AKE'],
    ['EK$g', 'g$KE'],
    ['g$lshzxetda', 'A'],
    ['mdtexzhsla$g', 'Am'],
    ['mdtexzhsl$g', 'g$lshzxetdm'],
    ['nmEKd', 'dnKEm'],
    ['Econ', 'nocE'],
    ['EAnoc', 'AE'],
    ['KKgg', 'gK'],
    ['VhITE', 'hETIV'],
  ];
  for (const [text, canonical] of spellings) {
    const mask = parseNotifyFlags(text);
    assert.ok(mask !== undefined);
    assert.equal(formatNotifyFlags(mask), canonical);
  }
});

test('A excludes key misses and new keys, and n is omitted when formatted with it', () => {
  assert.equal(notifyAll & (notifyClasses.keyMiss | notifyClasses.newKey), 0);
  assert.equal(formatNotifyFlags(notifyAll | notifyClasses.newKey), 'A');
});

test('an unknown letter is refused', () => {
  for (const text of ['Q', 'KEb', 'K E', 'k']) assert.equal(parseNotifyFlags(text), undefined);
});

test('a mask that is written is read as the same mask', async () => {
  const all = Object.values(notifyClasses);
  await fc.assert(
    fc.property(fc.subarray(all), (bits) => {
      const mask = bits.reduce((sum, bit) => sum | bit, 0);
      assert.equal(parseNotifyFlags(formatAllNotifyFlags(mask)), mask);
    }),
  );
});
