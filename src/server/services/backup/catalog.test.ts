import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { backupFiles, planRestore, recoveryPointMs, spansOf } from './catalog.ts';
import { changesName, parseName, snapshotName } from './names.ts';
import { filesToPrune } from './pruning/testing.ts';
import { ChangesScan, encodeChanges, isIntact } from './segment.ts';
import { secondOf, targetSecond } from './target-time.ts';

const stream = '0123abcd';
const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

function snapshot(atMs: number, number = 0, of = stream): string {
  return snapshotName({ atMs, stream: of, number, keys: 7 });
}

function changes(atMs: number, number: number, of = stream): string {
  return changesName({ atMs, stream: of, number });
}

function filesOf(...names: string[]) {
  return backupFiles(names.map((name) => ({ name, sizeBytes: 1 })));
}

test('file names identify backup files, and other files are ignored', () => {
  const atMs = Date.UTC(2026, 11, 21, 14, 2, 59, 123);
  assert.equal(snapshot(atMs, 17), '2026-12-21T14-02-59.123Z-0123abcd-17-7.rdb');
  assert.equal(changes(atMs, 17), '2026-12-21T14-02-59.123Z-0123abcd-17.aof');
  const name = snapshot(atMs, 17);
  const common = { name, atMs, stream, number: 17, sizeBytes: 5 };
  assert.deepEqual(parseName(name, 5), { is: 'snapshot', ...common, keys: 7 });
  for (const other of ['dump.rdb', `${name}.part`, name.replace('12-21', '13-21')]) {
    assert.equal(parseName(other, 5), undefined);
  }
});

test('the idle time before a snapshot can be restored, unless a change file is missing', () => {
  const plan = (second: number, ...names: string[]) => {
    const found = planRestore(filesOf(snapshot(10_500, 1), ...names), second);
    return 'snapshot' in found ? [found.changes.length, recoveryPointMs(found)] : 'gap';
  };
  assert.deepEqual(plan(30, snapshot(50_000, 1)), [0, 30_000]);
  assert.deepEqual(plan(49, changes(15_100, 1), snapshot(50_000, 2)), [1, 49_000]);
  assert.equal(plan(30, changes(15_100, 1), snapshot(50_000, 3)), 'gap');
  assert.equal(plan(30, snapshot(50_000, 1, 'ffff0000')), 'gap');
  const withoutLog = filesOf(snapshot(10_500, 0, '00000000'), snapshot(50_000, 0, '00000000'));
  assert(!('snapshot' in planRestore(withoutLog, 30)));
});

test('a second is restored from the latest snapshot that reaches it without a gap', () => {
  const files = filesOf(
    snapshot(10_500, 1),
    changes(15_100, 1),
    snapshot(18_000, 2),
    changes(20_900, 2),
    changes(30_000, 4),
  );
  const names = (second: number | undefined) => {
    const plan = planRestore(files, second);
    return 'snapshot' in plan ? [plan.snapshot.number, plan.changes.length] : plan;
  };
  assert.deepEqual(names(14), [1, 1]);
  assert.deepEqual(names(16), [1, 2]);
  assert.deepEqual(names(18), [2, 1]);
  assert.deepEqual(names(undefined), [2, 1]);
  // A change file that ends partway through a second is not enough to restore that second.
  assert.deepEqual(names(20), { before: 19, after: undefined });
  assert.deepEqual(names(9), { before: undefined, after: 10 });
});

test('the stale snapshot of a former primary loses to a change log that continues', () => {
  const files = filesOf(snapshot(10_500, 1), changes(40_000, 1), snapshot(30_200, 1, 'ffffffff'));
  const plan = planRestore(files, 30);
  assert.equal('snapshot' in plan && plan.snapshot.atMs, 10_500);
});

test("another server's change log continues after the same mark", () => {
  const marked = (atMs: number, number: number, of: string, mark: number) =>
    changesName({ atMs, stream: of, number, mark: String(mark).padStart(12, '0') });
  const other = 'ffff0000';
  const third = 'eeee0000';
  const files = filesOf(
    snapshot(10_500, 1),
    marked(12_000, 1, stream, 1),
    marked(14_000, 2, stream, 2),
    marked(14_010, 1, other, 2),
    marked(16_000, 2, other, 3),
    marked(18_000, 3, other, 4),
    snapshot(17_000, 1, third),
    marked(18_010, 1, third, 4),
    marked(20_000, 2, third, 5),
    // Change files 3 to 6 of this sequence are missing.
    marked(24_000, 7, stream, 8),
    marked(26_000, 8, stream, 9),
  );
  const [first, second] = spansOf(files);
  const followed = first.changes.map((one) => `${one.stream.slice(0, 4)} ${one.number}`);
  assert.deepEqual(followed, ['0123 1', '0123 2', 'ffff 2', 'ffff 3', 'eeee 2']);
  assert.deepEqual([first.untilMs, second.untilMs], [20_000, 20_000]);
});

test('a stream ID may be reused', () => {
  const later = 10 * hourMs;
  const files = filesOf(
    snapshot(10_500, 1),
    changes(12_000, 1),
    changes(14_000, 2),
    snapshot(later, 1),
    changes(later + 2000, 1),
    changes(later + 4000, 2),
    changes(later + 6000, 3),
  );
  assert.deepEqual(
    spansOf(files).map(({ changes: { length }, untilMs }) => [length, untilMs]),
    [
      [2, 14_000],
      [3, later + 6000],
    ],
  );
});

test('old snapshots are pruned, except those that retained changes need', () => {
  const retention = { hourly: 2, daily: 3, weekly: 0, monthly: 0, changesMs: 0 };
  const nowMs = 1000 * dayMs + 5;
  const hours = Array.from({ length: 24 * 10 }, (_, i) => snapshot(nowMs - (i + 1) * hourMs));
  const gone = new Set(filesToPrune(filesOf(...hours), retention, nowMs));
  const kept = filesOf(...hours).filter(({ name }) => ![...gone].some((one) => one.name === name));
  assert.deepEqual(
    kept.map(({ atMs }) => (nowMs - atMs) / hourMs),
    [49, 25, 2, 1],
  );
  const files = filesOf(
    snapshot(nowMs - 5 * dayMs, 1),
    changes(nowMs - 4.5 * dayMs, 1),
    snapshot(nowMs - 4 * dayMs, 2),
    changes(nowMs - 2 * dayMs, 2),
    snapshot(nowMs - 1.01 * dayMs, 1, 'ffffffff'),
    changes(nowMs - 1.005 * dayMs, 1, 'ffffffff'),
    snapshot(nowMs - dayMs, 2, 'ffffffff'),
  );
  const few = { hourly: 1, daily: 0, weekly: 0, monthly: 0, changesMs: 3 * dayMs };
  assert.deepEqual(
    filesToPrune(files, few, nowMs).map(({ atMs }) => (nowMs - atMs) / dayMs),
    [4.5, 5],
  );
});

test('the changes after a retained snapshot are kept, even if they are dated before it', () => {
  const other = 'ffff0000';
  const mark = 'c'.repeat(12);
  const obsolete = [changes(11_000, 4), changes(11_500, 1, other)];
  const files = filesOf(
    ...obsolete,
    snapshot(20_000, 5),
    changesName({ atMs: 12_000, stream, number: 5, mark }),
    changesName({ atMs: 12_000, stream: other, number: 2, mark }),
    changes(14_000, 3, other),
  );
  const retention = { hourly: 1, daily: 0, weekly: 0, monthly: 0, changesMs: dayMs };
  assert.deepEqual(
    filesToPrune(files, retention, 21_000).map(({ name }) => name),
    obsolete,
  );
});

test('changes are cut after a second or before a command, between whole units', () => {
  const request = (...words: string[]): string =>
    `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
  const encoded = (text: string): Uint8Array => encodeChanges([latin1Bytes(text)], 'name');
  const first = encoded(`#TS:100\r\n${request('SET', 'a', 'b')}`);
  const unit = request('MULTI') + request('FLUSHALL') + request('EXEC');
  const second = encoded(`#TS:101\r\n${unit}#TS:102\r\n${request('DEL', 'a')}`);
  assert(isIntact(first) && isIntact(second));
  const flushes: object[] = [];
  const scanned = (to: number | undefined): ChangesScan => {
    flushes.length = 0;
    const scan = new ChangesScan(to, ({ name, second, unitAt }) => {
      if (name === 'flushall') flushes.push({ second, unitAt });
    });
    assert(scan.add(first) && scan.add(second));
    return scan;
  };
  const tail = `#TS:102\r\n${request('DEL', 'a')}`.length;
  const all = first.length + second.length;
  assert.equal(scanned(undefined).length, all);
  assert.equal(scanned(102).length, all);
  assert.equal(scanned(101).length, all - tail);
  assert(scanned(101).isOver);
  assert.deepEqual(flushes, [{ unitAt: second.length - tail - unit.length, second: 101 }]);
  scanned(100);
  assert.deepEqual(flushes, []);
  second[second.length - 4] ^= 1;
  assert(!isIntact(second));
  assert(!new ChangesScan(undefined).add(first.subarray(0, first.length - 3)));
});

test('times are parsed in common formats', () => {
  const offset = (): number => hourMs;
  assert.equal(secondOf('1970-01-02 01:00:05', offset), 86_405);
  assert.equal(secondOf('1970-01-02T00:00:05Z', offset), 86_405);
  assert.equal(secondOf('1782050579', offset), 1_782_050_579);
  assert.equal(secondOf('1970-01-02T02:30:05+02:30', offset), 86_405);
  assert.equal(secondOf('1970-01-01T19:00:05-0500', offset), 86_405);
  const clock = { nowMs: () => 1_000_500, utcOffsetMs: offset };
  assert.equal(targetSecond(clock, '10 minutes ago'), 400);
  assert.equal(targetSecond(clock, '30s ago'), 970);
  assert.equal(typeof targetSecond(clock, '30ms ago'), 'object');
  for (const text of ['yesterday', '2026-02-30 10:00:00', '2026-01-01 24:00:00']) {
    assert.equal(secondOf(text, offset), undefined);
  }
});
