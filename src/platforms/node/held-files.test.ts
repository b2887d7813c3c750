import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../../common/platform/clock.ts';
import { Failure } from '../../common/platform/failure.ts';
import { codeOf } from '../../common/platform/trial.conformance.ts';
import { heldFiles } from './held-files.ts';

/** A clock that advances 1 ms on each read. Only `retryNow` also waits in real time. */
function quickClock(): Clock {
  let ms = 0;
  return {
    nowMs: () => ms++,
    monotonicUs: () => ms++ * 1000,
    utcOffsetMs: () => 0,
    after(delayMs, run) {
      ms += delayMs;
      setImmediate(run);
      return { cancel() {} };
    },
    soon: (run) => setImmediate(run),
  };
}

/** Returns a call that fails `times` times and then succeeds. */
function held(code: string, times: number): { calls: number; call(): Failure | undefined } {
  return {
    calls: 0,
    call() {
      return this.calls++ < times ? new Failure(code, code) : undefined;
    },
  };
}

function outcome(file: ReturnType<typeof held>): Promise<Failure | undefined> {
  return new Promise((done) => {
    heldFiles(quickClock()).replacing.retry<undefined>(
      (tried) => setImmediate(() => tried(file.call() as undefined)),
      done,
    );
  });
}

test('a briefly locked file is replaced once it is released', async () => {
  for (const code of ['EPERM', 'EACCES', 'EBUSY']) {
    const file = held(code, 3);
    assert.equal(await outcome(file), undefined);
    assert.equal(file.calls, 4);
    const now = held(code, 3);
    assert.equal(
      heldFiles(quickClock()).replacing.retryNow(() => now.call()),
      undefined,
    );
    assert.equal(now.calls, 4);
  }
});

test('retries for locked files time out, and other failures are not retried', async () => {
  const kept = Number.POSITIVE_INFINITY;
  assert.equal(codeOf(await outcome(held('EBUSY', kept))), 'EBUSY');
  const full = held('ENOSPC', 1);
  assert.equal(codeOf(await outcome(full)), 'ENOSPC');
  assert.equal(full.calls, 1);
  const forbidden = held('EPERM', kept);
  const open = heldFiles(quickClock()).opening;
  assert.equal(codeOf(open.retryNow(() => forbidden.call())), 'EPERM');
  assert.equal(forbidden.calls, 1);
  const now = held('EPERM', kept);
  const { replacing } = heldFiles(quickClock(), 5);
  assert.equal(codeOf(replacing.retryNow(() => now.call())), 'EPERM');
  assert.ok(now.calls > 1);
});
