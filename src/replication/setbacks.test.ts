/** Tests when a replica retries after a failed sync or command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SyncFailures } from './setbacks.ts';

test('failed full syncs are retried with backoff until one succeeds', () => {
  const setbacks = new SyncFailures();
  const pauses: number[] = [];
  let nowMs = 5000;
  for (let i = 0; i < 12; i++) {
    setbacks.fullSyncFailed('it is strange', nowMs);
    const waitMs = setbacks.waitMs(nowMs);
    pauses.push(waitMs / 1000);
    nowMs += waitMs;
    assert.equal(setbacks.waitMs(nowMs), 0);
  }
  assert.deepEqual(pauses, [0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300]);
  assert.equal(setbacks.reason, 'it is strange');
  assert.equal(setbacks.isFinal, false);
  setbacks.clear();
  setbacks.fullSyncFailed('again', nowMs);
  assert.equal(setbacks.waitMs(nowMs), 0);
});

test('after a failed command there is no retry until one is requested', () => {
  const setbacks = new SyncFailures();
  assert.match(setbacks.stop('ERR unknown command', 77), /at offset 77, .*: ERR unknown command/);
  assert.equal(setbacks.isFinal, true);
  assert.equal(setbacks.waitMs(Number.MAX_SAFE_INTEGER), Number.POSITIVE_INFINITY);
  setbacks.clear();
  assert.equal(setbacks.waitMs(0), 0);
  assert.equal(setbacks.reason, undefined);
});
