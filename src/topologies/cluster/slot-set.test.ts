import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slotCount } from '../../common/base/crc16.ts';
import { Prng } from '../../common/base/prng.ts';
import { SlotSet } from './slot-set.ts';

test('the ranges cover exactly the slots that were added', () => {
  const random = new Prng(7);
  for (let round = 0; round < 50; round++) {
    const added = new Set<number>();
    for (let ranges = random.below(6); ranges > 0; ranges--) {
      const first = random.below(slotCount);
      const end = Math.min(slotCount, first + 1 + random.below(40));
      for (let slot = first; slot < end; slot++) added.add(slot);
    }
    const slots = new SlotSet();
    for (const slot of added) slots.add(slot);
    const listed = slots.ranges().flatMap(([first, last]) => {
      return Array.from({ length: last + 1 - first }, (_, i) => first + i);
    });
    assert.deepEqual(
      listed,
      [...added].sort((one, other) => one - other),
    );
    assert.ok(new SlotSet(slots.bits).size === added.size && slots.equals(slots.bits.slice()));
  }
});

test('adjacent slots form one range, including the first and last slots', () => {
  const slots = new SlotSet();
  for (const slot of [0, 1, 7, 8, 16_382, 16_383]) slots.add(slot);
  assert.deepEqual(slots.ranges(), [
    [0, 1],
    [7, 8],
    [16_382, 16_383],
  ]);
});

test('the text follows each change', () => {
  const slots = new SlotSet();
  assert.equal(slots.text(), '');
  slots.addRange(8, 15);
  assert.equal(slots.text(), '8-15');
  slots.delete(9);
  assert.equal(slots.text(), '8 10-15');
  slots.add(9);
  assert.equal(slots.text(), '8-15');
});
