import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Arena } from './arena.ts';
import { ReadyMemory } from './ready-memory.ts';

const size = 40 * 1024 * 1024;

test('memory is pre-faulted as its content arrives, for one block at a time', () => {
  const ready = new ReadyMemory();
  ready.expect(size, 10_000);
  assert.equal(ready.touchedBytes, 12_288);
  ready.expect(2 * size, size);
  assert.equal(ready.touchedBytes, 12_288);
  assert.equal(ready.take(2 * size), undefined);
  assert.equal(ready.take(size)?.byteLength, size);
  assert.equal(ready.take(size), undefined);
});

test('a block whose content stops arriving is dropped', () => {
  const ready = new ReadyMemory();
  ready.expect(size, 10_000);
  ready.decay();
  assert.equal(ready.touchedBytes, 12_288);
  ready.decay();
  assert.equal(ready.touchedBytes, 0);
});

test('a pre-faulted block is empty and has the requested size', () => {
  const arena = new Arena();
  arena.expect(size, size);
  const before = arena.residentBytes;
  const ref = arena.alloc(size);
  assert.equal(arena.residentBytes, before);
  assert.equal(arena.sizeOf(ref), size);
  arena.free(ref);
});
