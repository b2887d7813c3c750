import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteQueue } from './byte-queue.ts';
import { Prng } from './prng.ts';

test('a byte queue behaves like an array under random appends and drops', () => {
  const random = new Prng(1);
  const queue = new ByteQueue();
  let model: number[] = [];
  for (let step = 0; step < 2000; step++) {
    if (random.chance(0.5)) {
      const piece = Uint8Array.from({ length: random.below(700) + 2 }, () => random.below(256));
      queue.append(piece, 1, piece.length - 1);
      model.push(...piece.subarray(1, -1));
    } else {
      const count = random.chance(0.1) ? model.length : random.below(model.length + 1);
      queue.drop(count);
      model = model.slice(count);
    }
    assert.deepEqual([...queue.copy()], model);
  }
});
