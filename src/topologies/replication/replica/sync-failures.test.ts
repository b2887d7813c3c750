/** Tests when a replica retries after a failed sync or command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SyncFailures } from './sync-failures.ts';

test('failed full syncs are retried with backoff until one succeeds', () => {
  const syncFailures = new SyncFailures();
  const pauses: number[] = [];
  let nowMs = 5000;
  for (let i = 0; i < 12; i++) {
    syncFailures.fullSyncFailed('it is strange', nowMs);
    const waitMs = syncFailures.waitMs(nowMs);
    pauses.push(waitMs / 1000);
    nowMs += waitMs;
    assert.equal(syncFailures.waitMs(nowMs), 0);
  }
  assert.deepEqual(pauses, [0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300]);
  assert.equal(syncFailures.reason, 'it is strange');
  assert.equal(syncFailures.isStalled, false);
  syncFailures.clear();
  syncFailures.fullSyncFailed('again', nowMs);
  assert.equal(syncFailures.waitMs(nowMs), 0);
});

test('the delay after a stall doubles, until replication has run for a long time', () => {
  const syncFailures = new SyncFailures();
  const stall = (nowMs: number): number => {
    syncFailures.stall('ERR unknown command', nowMs);
    assert.equal(syncFailures.isStalled, true);
    const waitMs = syncFailures.waitMs(nowMs);
    syncFailures.clear();
    return waitMs;
  };
  assert.deepEqual([0, 5000, 10_000, 3_600_000].map(stall), [1000, 2000, 4000, 1000]);
});
