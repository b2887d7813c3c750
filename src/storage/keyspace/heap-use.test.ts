import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HeapUse } from './heap-use.ts';

const unit = 1024 * 1024;

/** A heap of 100 units. */
function heapWith(live: number, cache: number, garbage: number) {
  const state = { live, cache, garbage };
  const heap = new HeapUse((bytes) => {
    if (state.cache * unit < bytes) return false;
    state.garbage += state.cache;
    state.cache = 0;
    return true;
  });
  heap.measureWith({
    memory: () => ({
      rssBytes: 0,
      heapLimitBytes: 100 * unit,
      heapUsedBytes: (state.live + state.cache + state.garbage) * unit,
    }),
    releaseMemory: () => void Object.assign(state, { garbage: 0 }),
  });
  return { heap, state };
}

test('garbage is collected first, and a cache is dropped only if that is enough', () => {
  const { heap, state } = heapWith(40, 20, 10);
  const after = (units: number) => [heap.hasRoom(units * unit), state.garbage, state.cache];
  assert.deepEqual(after(5), [true, 10, 20]);
  assert.deepEqual(after(15), [true, 0, 20]);
  assert.deepEqual(after(36), [false, 0, 20]);
  assert.deepEqual(after(35), [true, 0, 0]);
});

test('in a full heap, clients keep what they had and lose only their growth', () => {
  const { heap, state } = heapWith(80, 0, 15);
  const client = { heapBytes: 0 };
  heap.keep(client, 0, 10 * unit);
  assert.equal(heap.checkClients(), 25 * unit);
  state.live = 90;
  heap.keep(client, 0, unit);
  assert.equal(heap.checkClients(), 25 * unit);
  heap.keep(client, 0, unit);
  assert.equal(heap.checkClients(), 10 * unit);
});

test('collections that make no room leave most of the time to the application', () => {
  const heap = new HeapUse(() => false);
  const state = { live: 90, nowUs: 0, collectingUs: 0 };
  const memory = () => ({ rssBytes: 0, heapLimitBytes: 100, heapUsedBytes: state.live });
  const releaseMemory = (): void => {
    state.nowUs += 100;
    state.collectingUs += 100;
  };
  heap.measureWith({ memory, releaseMemory }, () => state.nowUs);
  for (; state.nowUs < 10_000; state.nowUs++) assert.equal(heap.hasRoom(1), false);
  assert.ok(state.collectingUs > 2000 && state.collectingUs < 3000, `${state.collectingUs}`);
  state.live = 50;
  assert.equal(heap.hasRoom(1), true);
});

test('scripts that fill the heap one after another do not delay the next collection', () => {
  const memory = { rssBytes: 0, heapUsedBytes: 0, heapLimitBytes: 1000 };
  let [liveBytes, nowUs] = [0, 0];
  const heap = new HeapUse(() => false);
  const releaseMemory = (): void => {
    memory.heapUsedBytes = liveBytes;
    nowUs += 1000;
  };
  heap.measureWith({ memory: () => memory, releaseMemory }, () => nowUs);
  for (let script = 0; script < 3; script++) {
    memory.heapUsedBytes = 100;
    assert.ok(heap.hasRoom(100));
    liveBytes = memory.heapUsedBytes = 750;
    assert.ok(!heap.hasRoom(100));
  }
  liveBytes = 100;
  assert.ok(heap.hasRoom(100));
});
