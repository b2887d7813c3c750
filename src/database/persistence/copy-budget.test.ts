import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CopyBudget, type Reading } from './copy-budget.ts';

const MB = 2 ** 20;
const dataBytes = 1600 * MB;
const limitBytes = 2000 * MB;

interface Conditions {
  readonly freeBytes: number;
  /** What writers that do not wait add in a millisecond. */
  readonly copies: number;
  readonly stream?: number;
  readonly waitingBytes?: number;
  /** The job takes 8 s, plus a stall of this length after the first second. */
  readonly stallMs?: number;
}

function simulate({ copies, freeBytes, stallMs = 0, stream = 0, waitingBytes = 0 }: Conditions) {
  let now: Reading = {
    nowUs: 0,
    limitBytes,
    freeBytes,
    heldBytes: 0,
    readBytes: 0,
    otherBytes: 0,
  };
  const budget = new CopyBudget(dataBytes, now);
  let waitMs = 0;
  let waitMsMax = 0;
  for (let ms = 0; now.readBytes < dataBytes; ms++) {
    const verdict = budget.judge({ ...now, waitingBytes });
    if (verdict === 'cancel') return { ...now, waitMsMax, isCancelled: true };
    waitMs = verdict === 'wait' ? waitMs + 1 : 0;
    waitMsMax = Math.max(waitMsMax, waitMs);
    const runs = Number(verdict === 'run');
    const heldBytes = Math.min(dataBytes, now.heldBytes + runs * copies);
    const otherBytes = now.otherBytes + runs * stream;
    const isStalled = ms >= 1000 && ms < 1000 + stallMs;
    const readBytes = now.readBytes + (isStalled ? 0 : dataBytes / 8000);
    const left = freeBytes - heldBytes - otherBytes;
    now = { nowUs: 1000 * ms, limitBytes, freeBytes: left, heldBytes, readBytes, otherBytes };
  }
  return { ...now, waitMsMax, isCancelled: false };
}

test('nobody waits if the data fits twice, or if the writes need little of the free memory', () => {
  for (const conditions of [
    { freeBytes: 1700 * MB, copies: MB, stallMs: 10_000 },
    { freeBytes: 300 * MB, copies: MB / 50 },
    { freeBytes: 300 * MB, copies: MB / 200, stallMs: 10_000 },
  ]) {
    const { isCancelled, waitMsMax } = simulate(conditions);
    assert.deepEqual([isCancelled, waitMsMax], [false, 0]);
  }
});

test('fast writers share the free memory in short waits, also with a replication stream', () => {
  for (const stream of [0, MB / 4]) {
    const end = simulate({ freeBytes: 300 * MB, copies: MB / 4, stream });
    assert.ok(!end.isCancelled && end.waitMsMax > 0 && end.waitMsMax < 150, `${end.waitMsMax} ms`);
    assert.ok(end.freeBytes > 50 * MB && end.freeBytes < 80 * MB);
  }
});

test('without any free memory, both the writers and the job advance', () => {
  const end = simulate({ freeBytes: 0, copies: MB / 16 });
  assert.ok(!end.isCancelled && end.waitMsMax < 100 && end.heldBytes > 20 * MB);
});

test('room is left for the writes that wait', () => {
  const end = simulate({ freeBytes: 300 * MB, copies: MB / 4, waitingBytes: 80 * MB });
  assert.ok(end.freeBytes > 130 * MB && end.freeBytes < 160 * MB);
});

test('large writes are not forgiven while they use up the reserve', () => {
  const end = simulate({ freeBytes: 70 * MB, copies: 0, stream: 20 * MB });
  assert.ok(end.freeBytes >= 30 * MB && end.waitMsMax > 2000, `${end.freeBytes / MB} MB`);
});

test('writers wait out a short stall, and a long one cancels the job before memory runs out', () => {
  const conditions = { freeBytes: 300 * MB, copies: MB / 4 };
  assert.equal(simulate({ ...conditions, stallMs: 1500 }).isCancelled, false);
  const end = simulate({ ...conditions, stallMs: 60_000 });
  assert.ok(end.isCancelled && end.freeBytes > 0 && end.waitMsMax <= 2000);
});

test('a job with few copies is not cancelled because something else has taken the memory', () => {
  const first = { nowUs: 0, limitBytes: 256 * MB, heldBytes: 0, readBytes: 0, otherBytes: 0 };
  const budget = new CopyBudget(140 * MB, first);
  const judge = (held: number, free: number) =>
    budget.judge({ ...first, heldBytes: held * MB, freeBytes: free * MB });
  assert.equal(judge(0, 50), 'run');
  assert.deepEqual([judge(6, 44), judge(7, 11), judge(11, 7)], ['wait', 'wait', 'cancel']);
});

test('once the reserve is in use, writers do not get what a collection frees', () => {
  const start = { nowUs: 0, limitBytes, heldBytes: 0, readBytes: 0, otherBytes: 0 };
  for (const [free, verdict] of [
    [60, 'run'],
    [40, 'wait'],
  ] as const) {
    const budget = new CopyBudget(dataBytes, start);
    budget.judge({ ...start, freeBytes: free * MB });
    const later = { freeBytes: 160 * MB, heldBytes: 40 * MB, readBytes: dataBytes / 2 };
    assert.equal(budget.judge({ ...start, ...later }), verdict);
  }
});

test('a small data set on a large, busy machine needs no more room than in a container', () => {
  const first = { nowUs: 0, limitBytes: 16_000 * MB, heldBytes: 0, readBytes: 0, otherBytes: 0 };
  const verdicts = [460, 50].map((free) => {
    const budget = new CopyBudget(40 * MB, first);
    budget.judge({ ...first, freeBytes: free * MB });
    return budget.judge({ ...first, heldBytes: 20 * MB, freeBytes: (free - 20) * MB });
  });
  assert.deepEqual(verdicts, ['run', 'wait']);
});
