/**
 * Tests which replica takes over in a FAILOVER, when it does so, and when the failover is aborted.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failover, type FailoverPlan, type Successor } from './failover.ts';

const target = { host: 'B', port: 2 };
const one: Successor = { host: 'a', port: 1, ackOffset: 90 };
const two: Successor = { host: 'b', port: 2, ackOffset: 100 };
const plain: FailoverPlan = {
  target: undefined,
  timeoutMs: 0,
  isForced: false,
  isForSentinel: false,
};

function begun(plan: Partial<FailoverPlan>): Failover {
  const failover = new Failover();
  failover.begin({ ...plain, ...plan }, 1000);
  assert.deepEqual(failover.advance([two], 100, 1000), { do: 'pause' });
  return failover;
}

test('the first replica to catch up takes over', () => {
  const failover = begun({});
  assert.equal(failover.advance([one], 100, 1_000_000_000), undefined);
  assert.equal(failover.reportedState, 'waiting-for-sync');
  const step = failover.advance([one, two], 100, 1_000_000_001);
  assert.deepEqual(step, {
    do: 'follow',
    target: { host: 'b', port: 2 },
    log: 'Failover target b:2 is synced, failing over.',
  });
  assert.equal(failover.reportedState, 'failover-in-progress');
  assert.equal(failover.advance([one, two], 100, 1_000_000_002), undefined);
});

test('only the named replica takes over', () => {
  const failover = begun({ target });
  const eager = { ...one, ackOffset: 100 };
  assert.equal(failover.advance([eager, { ...two, ackOffset: 99 }], 100, 1001), undefined);
  assert.equal(failover.advance([eager, two], 100, 1002)?.do, 'follow');
});

test('on timeout the failover is aborted, or forced on the target', () => {
  const late = begun({ target, timeoutMs: 500 });
  assert.equal(late.advance([one], 100, 1499), undefined);
  const reason = 'Replica never caught up before timeout';
  assert.deepEqual(late.advance([one], 100, 1500), { do: 'abort', reason });
  const forced = begun({ target, timeoutMs: 500, isForced: true });
  assert.equal(forced.advance([], 100, 1499), undefined);
  assert.deepEqual(forced.advance([], 100, 1500), {
    do: 'follow',
    target,
    log: 'FAILOVER to B:2 time out exceeded, failing over.',
  });
});
