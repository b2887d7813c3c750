import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HeapUse } from '../../../storage/keyspace/heap-use.ts';
import { resultMeter } from './heap-guard.ts';

const mebibyte = 1024 * 1024;

test('a result is measured once per MiB, and stops while there is room to merge it', () => {
  const state = { rssBytes: 0, heapUsedBytes: 0, heapLimitBytes: 100 * mebibyte };
  let measurements = 0;
  const heap = new HeapUse(() => false);
  heap.measureWith({
    memory() {
      measurements++;
      return state;
    },
    releaseMemory() {},
  });
  const meter = resultMeter(heap);
  const growTo = (mebibytes: number): void => {
    for (; state.heapUsedBytes < mebibytes * mebibyte; state.heapUsedBytes += 1024) meter(1024);
  };
  growTo(78);
  assert.equal(measurements, 78);
  assert.throws(() => growTo(81), { text: /no room for the result/ });
});
