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
  assert.equal(syncFailures.isFinal, false);
  syncFailures.clear();
  syncFailures.fullSyncFailed('again', nowMs);
  assert.equal(syncFailures.waitMs(nowMs), 0);
});

test('after a failed command there is no retry until one is requested', () => {
  const syncFailures = new SyncFailures();
  assert.match(
    syncFailures.stop('ERR unknown command', 77),
    /at offset 77, .*: ERR unknown command/,
  );
  assert.equal(syncFailures.isFinal, true);
  assert.equal(syncFailures.waitMs(Number.MAX_SAFE_INTEGER), Number.POSITIVE_INFINITY);
  syncFailures.clear();
  assert.equal(syncFailures.waitMs(0), 0);
  assert.equal(syncFailures.reason, undefined);
});
