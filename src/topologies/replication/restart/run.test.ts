/** The record that each sequence of events leaves on disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FileStat } from '../../../common/platform/disk.ts';
import { formatOwnRecord, type ShutdownKind } from './own-record.ts';
import { advance, newRun, type RunEvent } from './run.ts';

const stat: FileStat = { kind: 'file', sizeBytes: 9, mode: 0o644, modifiedMs: 100 };

function startAfter(end: string): RunEvent {
  const lines = `end ${end}\nrestored R\nprimary 1\ncreated 0\n`;
  const survey = {
    rdb: { stamp: 'A', stat },
    aof: { stamp: undefined, stat: undefined },
    recordPath: '/.dump.rdb.own',
    recordText: `rdb A\naof \nsentinel 3\nreplicas 2\n${lines}`,
    recordStat: stat,
    incrementStat: undefined,
    place: 1,
  };
  return { is: 'surveyed', survey };
}

const facts = { rdb: 'A', aof: undefined, sentinels: 3, replicas: 2, restoredPosition: undefined };
const sync: RunEvent = { is: 'in-sync', facts };
const save: RunEvent = { is: 'rdb-written', rdb: 'B' };
const disproof: RunEvent = { is: 'disproved' };
const stop = (how: ShutdownKind, primaryVersion = ''): RunEvent => ({
  is: 'stopping',
  how,
  rdb: 'A',
  primaryVersion,
});
const [crashed, restored] = [startAfter('crash'), startAfter('nosave')];

const records: readonly (readonly [name: string, events: RunEvent[], lines: string])[] = [
  ['a restore outlasts a crash', [restored], 'rdb A, end nosave, restored R'],
  ['a restore outlasts a shutdown', [restored, stop('saved')], 'rdb A, end nosave, restored R'],
  ['a crash outlasts a shutdown', [crashed, stop('saved')], 'rdb A, end crash, restored R'],
  ['SHUTDOWN NOSAVE always counts', [crashed, stop('nosave')], 'rdb A, end nosave, restored R'],
  ['a sync ends a restore', [restored, sync], 'rdb A, end crash'],
  ['a save replaces the restored position', [restored, save], 'rdb B, end nosave'],
  ['a disproved record vouches for no file', [restored, disproof], 'rdb , end crash'],
  ['a shutdown is recorded', [crashed, sync, stop('saved', '2')], 'rdb A, end saved, primary 2'],
  ['a failed AOF is read as a crash', [crashed, sync, stop('aof-failed')], 'rdb A, end crash'],
];

for (const [name, events, expected] of records) {
  test(name, () => {
    const text = formatOwnRecord(events.reduce(advance, newRun).record);
    assert.equal(text.match(/^(rdb|end|restored|primary) .*/gm)?.join(', '), expected);
  });
}

test('events in an impossible order are a bug', () => {
  const orders = [
    [crashed, crashed],
    [disproof],
    [crashed, sync, disproof],
    [crashed, stop('saved'), sync],
    [crashed, sync, stop('saved'), stop('saved')],
  ];
  for (const events of orders) assert.throws(() => events.reduce(advance, newRun), /is legal/);
});
