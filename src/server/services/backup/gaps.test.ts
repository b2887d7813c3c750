import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import { backupFiles, recoveryPointMs } from './catalog.ts';
import { brokenChains } from './gaps.ts';
import { changesName, handoverName, snapshotName } from './names.ts';
import { gapCode, planFor } from './source.ts';

const [one, other] = ['aaaa0001', 'bbbb0001'];

function snapshot(second: number, number: number, stream = one): string {
  return snapshotName({ atMs: second * 1000, stream, number, keys: 1 });
}

function changes(second: number, number: number, stream = one): string {
  const mark = String(second).padStart(12, '0');
  return changesName({ atMs: second * 1000, stream, number, mark });
}

function filesOf(names: readonly string[]) {
  return backupFiles(names.map((name) => ({ name, sizeBytes: 1 })));
}

/** Returns the time, in seconds, that a restore from these files reaches, or its error code. */
function reached(names: readonly string[], second?: number, allowsGaps = false): number | string {
  const plan = planFor(filesOf(names), second, allowsGaps);
  return plan instanceof Failure ? plan.code : Math.floor(recoveryPointMs(plan) / 1000);
}

const start = [snapshot(10, 1), changes(12, 1), changes(14, 2)];

test('a missing change file fails every restore past it, unless gaps are allowed', () => {
  const names = [...start, changes(18, 4), changes(20, 5)];
  assert.deepEqual(
    [undefined, 13, 17, 25].map((second) => reached(names, second)),
    [gapCode, 13, gapCode, gapCode],
  );
  assert.deepEqual([reached(names, undefined, true), reached(names, 19, true)], [14, 14]);
});

test('a later snapshot ends a gap, which is still reported', () => {
  const names = [...start, changes(18, 4), snapshot(19, 5), changes(20, 5)];
  assert.deepEqual([reached(names), reached(names, 17)], [20, gapCode]);
  assert.equal(brokenChains(filesOf(names)).length, 1);
});

test('the loss of the last change file before a snapshot is reported', () => {
  const names = [...start, snapshot(16, 4), changes(18, 4)];
  assert.deepEqual([reached(names), reached(names, 15)], [18, gapCode]);
  assert.deepEqual(
    brokenChains(filesOf(names)).map(({ endMs }) => endMs),
    [16_000],
  );
});

test('changes whose first snapshot is missing are a gap', () => {
  assert.equal(reached([...start, changes(32, 1, other)]), gapCode);
});

test('a hole that another server has filled is no gap', () => {
  const fill = [changes(14, 1, other), changes(16, 2, other), changes(18, 3, other)];
  const names = [...start, ...fill, changes(18, 4), changes(20, 5)];
  assert.equal(reached(names), 20);
  assert.deepEqual(brokenChains(filesOf(names)), []);
});

test('downtime, pruned changes and a backfill from before the snapshot are no gaps', () => {
  const fill = [
    changes(9, 1, other),
    changes(15, 2, other),
    handoverName({ atMs: 15_000, stream: other }),
  ];
  const restarted = [...start, snapshot(50, 1, other), changes(52, 1, other)];
  const pruned = [snapshot(10, 1), snapshot(90, 40), changes(90, 39), changes(92, 40)];
  for (const names of [[...start, ...fill], restarted, pruned]) {
    assert.deepEqual(brokenChains(filesOf(names)), []);
  }
  assert.equal(reached(restarted, 30), gapCode);
});

test('the latest data is that of the longest chain, not of the newest snapshot', () => {
  assert.equal(reached([...start, snapshot(13, 1, other), changes(16, 3)]), 16);
});

test('a time shortly after the last change of an idle server is restorable', () => {
  assert.deepEqual(
    [14, 70, 300].map((second) => reached(start, second)),
    [14, 14, gapCode],
  );
  assert.equal(reached([snapshot(10, 0, '00000000')], 20), gapCode, 'not without a change log');
});

test('change files that are dated before their snapshot are no gap, but a missing one is', () => {
  const lagging = [snapshot(20, 1), changes(12, 1), changes(14, 2), changes(16, 3)];
  assert.deepEqual(brokenChains(filesOf([...lagging, changes(22, 4)])), []);
  assert.equal(reached(lagging), 16);
  for (const lost of [1, 2]) assert.equal(reached(lagging.toSpliced(lost, 1)), gapCode);
});

test('a replay follows numbers and marks, also if the times go backwards', () => {
  const late = changesName({ atMs: 13_000, stream: other, number: 2, mark: 'f'.repeat(12) });
  const names = [...start, changes(14, 1, other), late, changes(18, 3, other)];
  assert.equal(reached(names), 18);
  assert.deepEqual(brokenChains(filesOf(names)), []);
});
