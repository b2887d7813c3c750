import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { Heap } from './heap.ts';
import { RecordBuilder } from './record.ts';
import { LuaTable } from './table.ts';
import type { LuaValue } from './value.ts';

function entriesOf(table: LuaTable): LuaValue[] {
  const entries: LuaValue[] = [];
  for (let position = table.seek(0); position >= 0; position = table.seek(position + 1)) {
    entries.push(position, table.keyAt(position), table.valueAt(position));
  }
  return entries;
}

test('a record equals a table that was filled key by key, and grows like it', () => {
  const random = new Prng(1);
  const [heap, modelHeap] = [0, 1].map(() => new Heap(() => 2 ** 30));
  const rareKeys = [1, 2, true, '', '0', '__proto__', 'x'.repeat(100)];
  const newKey = (): LuaValue =>
    random.below(30) === 0 ? rareKeys[random.below(rareKeys.length)] : `k${random.below(40)}`;
  for (let shape = 0; shape < 200; shape++) {
    const keys = Array.from({ length: random.below(shape % 10 === 0 ? 40 : 10) }, newKey);
    const isNil = keys.map(() => random.below(5) === 0);
    for (let round = 0; round < 40; round++) {
      if (random.below(20) === 0) isNil[random.below(keys.length + 1)] = random.below(2) === 0;
      const record = new RecordBuilder(heap);
      const model = new LuaTable(modelHeap, 0, 0);
      for (const [i, key] of keys.entries()) {
        const value = isNil[i] ? undefined : random.below(1000);
        record.add(key, value);
        model.set(key, value);
      }
      const table = record.finish();
      for (let more = 0; more < 3; more++) {
        assert.deepEqual(entriesOf(table), entriesOf(model));
        const key = newKey();
        for (const each of [table, model]) each.set(key, more);
      }
      assert.equal(heap.allocated, modelHeap.allocated);
    }
  }
});
