/** Recognizing a collapse of the key count, and sparing the point before it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dayMs } from '../../../common/base/calendar.ts';
import { backupFiles } from './catalog.ts';
import { collapseWarning } from './collapse.ts';
import { type BackupFile, changesName, snapshotName } from './names.ts';
import { filesToPrune } from './pruning/testing.ts';
import { planFor } from './source.ts';

const snapshot = (second: number, stream: string, keys: number, number = 1): string =>
  snapshotName({ atMs: second * 1000, stream: stream.repeat(8), number, keys });
const changes = changesName({ atMs: 20_000, stream: 'aaaaaaaa', number: 1 });

function filesOf(names: readonly string[], sizeBytes = 5000): BackupFile[] {
  return backupFiles(names.map((name) => ({ name, sizeBytes })));
}

function warningFor(names: readonly string[], sizeBytes?: number): string {
  const files = filesOf(names, sizeBytes);
  const last = files.findLast((file) => file.is === 'snapshot');
  assert(last !== undefined);
  return collapseWarning(files, { snapshot: last }, '--to') ?? '';
}

test('after an empty restart, the last good point is the end of the earlier change log', () => {
  const later = [changes, snapshot(30, 'b', 0), snapshot(40, 'c', 5), snapshot(50, 'd', 0)];
  assert.match(
    warningFor([snapshot(10, 'a', 1000), ...later]),
    /from 1000 to 0 .*--to .*:19Z, .*:20Z$/,
  );
  const young = [snapshot(10, 'a', 0), changes, snapshot(30, 'b', 0)];
  assert.match(warningFor(young), /collapsed to 0 .*:19Z, /);
  const whole = planFor(filesOf(young), 20, true);
  assert.deepEqual('changes' in whole && whole.changes.map(({ name }) => name), [changes]);
  assert.equal(warningFor(young, 100), '');
});

test('if the change log has the deletions, the last good point is the snapshot', () => {
  assert.match(warningFor([snapshot(10, 'a', 1000), changes, snapshot(30, 'a', 0, 2)]), /:10Z$/);
});

test('a data set that shrinks moderately or has recovered causes no warning', () => {
  const full = snapshot(10, '0', 1000);
  assert.equal(warningFor([full, snapshot(20, '0', 300)]), '');
  assert.equal(warningFor([full, snapshot(20, '0', 0), snapshot(30, '0', 900)]), '');
});

test('retention spares the last good point until the data set has recovered', () => {
  const retention = { hourly: 1, daily: 1, weekly: 0, monthly: 0, changesMs: 0 };
  const spared = [snapshot(10, 'a', 1000), changes, snapshot(30, 'b', 0)];
  const pruned = (keys: number, nowMs: number): string[] =>
    filesToPrune(filesOf([...spared, snapshot(40, 'c', keys)]), retention, nowMs)
      .map(({ name }) => name)
      .sort();
  assert.deepEqual(pruned(3, 100 * dayMs), []);
  assert.deepEqual(pruned(900, dayMs / 2), []);
  assert.deepEqual(pruned(900, 2 * dayMs), spared);
});
