/** Checks `ReplayedWrites` against a plain set of offsets, and the tracking of changed keys. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { ChangedKeys } from './changed-keys.ts';
import { ReplayedWrites } from './replayed-writes.ts';

const [first, second] = ['a', 'b'].map((letter) => letter.repeat(40));
const range = fc
  .tuple(fc.nat(60), fc.integer({ min: 1, max: 20 }))
  .map(([from, length]) => ({ from, to: from + length }));
const replays = fc.array(fc.tuple(fc.constantFrom(first, second), fc.array(range)));

test('replayed writes are recognized, also after saving and loading', async () => {
  await fc.assert(
    fc.property(replays, range, (added, asked) => {
      const replayed = new ReplayedWrites();
      const plain = new Set<string>();
      for (const [id, ranges] of added) {
        replayed.add(id, ranges);
        for (const { from, to } of ranges) {
          for (let offset = from + 1; offset <= to; offset++) plain.add(`${id} ${offset}`);
        }
      }
      const read = new ReplayedWrites();
      for (const line of replayed.lines) read.read(line);
      for (const id of [first, second]) {
        for (let offset = 0; offset < 90; offset++) {
          const expected = plain.has(`${id} ${offset}`);
          assert.equal(replayed.has(id, offset), expected);
          assert.equal(read.has(id, offset), expected);
        }
        const one = new ReplayedWrites();
        one.add(id, [asked]);
        let isAny = false;
        for (let offset = asked.from + 1; offset <= asked.to; offset++) {
          isAny ||= plain.has(`${id} ${offset}`);
        }
        assert.equal(replayed.hasAnyOf(one.lines[0]), isAny);
      }
    }),
  );
});

test('at the size limit, the stream that was replayed first is forgotten', () => {
  const replayed = new ReplayedWrites();
  const scattered = Array.from({ length: 10_000 }, (_, i) => ({ from: 2 * i, to: 2 * i + 1 }));
  replayed.add(first, scattered);
  replayed.add(second, scattered);
  assert.equal(replayed.has(first, 1), false);
  assert.equal(replayed.has(second, 1), true);
  for (const line of ['', 'x', `${first} `, `${first} 1+0`, `${first} -1+5`, `${first} z`]) {
    replayed.read(line);
    assert.equal(replayed.lines.length, 1, line);
  }
});

slowTest('a key changed since a divergence is found, across saves and merges', () => {
  const partings = [1, 2, 3, 4, 5].map((number) => ({ id: first, offset: 100 * number }));
  for (const keysEach of [10, 40_000]) {
    let changed = new ChangedKeys();
    for (const [i, position] of partings.entries()) {
      changed.begin(position);
      for (let key = 0; key < keysEach; key++) {
        const name = latin1Bytes(`key:${i}:${key}`);
        changed.changed(i, name, 0, name.length);
      }
      const read = new ChangedKeys();
      for (const text of changed.texts) read.read(text);
      changed = read;
    }
    assert.equal(changed.after({ id: first, offset: 99 }), undefined);
    assert.equal(changed.after({ id: second, offset: 500 }), undefined);
    let wrong = 0;
    for (const [i, position] of partings.entries()) {
      for (let key = 0; key < keysEach; key++) {
        const name = latin1Bytes(`key:${i}:${key}`);
        assert.ok(changed.after(position)?.(i, name));
        if (i === 3 && changed.after(partings[4])?.(i, name)) wrong++;
      }
    }
    assert.ok(wrong <= keysEach / 20, `${wrong} keys were taken for changed`);
    changed.allChanged();
    assert.ok(changed.after(partings[4])?.(0, latin1Bytes('any')));
  }
});
