import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entriesMax, type JournalRecord } from '../../common/base/journal.ts';
import { ClusterJournal, type JournalEvent, lineOf } from './journal.ts';

const record: JournalRecord<JournalEvent> = {
  atMs: 1_700_000_000_000,
  event: 'vote-refused',
  node: 'a'.repeat(40),
  epoch: 7,
  detail: 'already voted for epoch 7',
};

test('a journal continues from the end of its file', () => {
  const before = new ClusterJournal();
  before.add(record);
  before.add({ ...record, event: 'promoted', detail: '' });
  const after = new ClusterJournal();
  after.read(`${before.text}half a li`);
  assert.deepEqual(after.latest(5), before.latest(5));
  assert.equal(after.add(record).entryId, 2);
});

test('only the latest entries are kept', () => {
  const journal = new ClusterJournal();
  for (let i = 0; i < 3 * entriesMax; i++) journal.add(record);
  const latest = journal.latest(Number.POSITIVE_INFINITY);
  assert.deepEqual([latest.length, latest[0].entryId], [entriesMax, 3 * entriesMax - 1]);
});

test('slots that migrate one by one do not push out earlier entries', () => {
  const journal = new ClusterJournal();
  let file = '';
  const add = (more: Partial<JournalRecord<JournalEvent>>): void => {
    file += lineOf(journal.add({ ...record, ...more }));
  };
  add({ event: 'election-won' });
  for (let i = 0; i < 2 * entriesMax; i++) {
    for (const to of ['b', 'c']) {
      const detail = `to=${to.repeat(40)} count=1 epoch=${i}`;
      add({ event: 'slots-lost', atMs: record.atMs + 100 * i, detail });
    }
  }
  const lost = (to: string): string => `to=${to.repeat(40)} count=2000 epoch=1999`;
  const after = new ClusterJournal();
  after.read(file);
  for (const each of [journal, after]) {
    assert.deepEqual(
      each.latest(5).map(({ detail, entryId }) => [entryId, detail]),
      [
        [2, lost('c')],
        [1, lost('b')],
        [0, record.detail],
      ],
    );
  }
  // Slots that are lost much later count as a separate migration.
  add({ event: 'slots-lost', atMs: record.atMs + 10_000_000, detail: lost('b') });
  assert.equal(journal.latest(1)[0].entryId, 3);
});
