/** Tests the resync journal and its count of missing bytes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { History, noId } from './history.ts';
import { explain, missingBytes, type Resync, ResyncJournal, reasonOf } from './journal.ts';

const first = 'a'.repeat(40);
const second = 'b'.repeat(40);

const resync: Resync = {
  atMs: 0,
  role: 'primary',
  peer: '127.0.0.1:7001',
  reason: 'continue',
  askedId: first,
  askedOffset: 5,
  missingBytes: 0,
  id: first,
  offset: 100,
};

test('the latest resyncs are kept, their IDs increase, and the latest full sync is known', () => {
  const journal = new ResyncJournal();
  for (let i = 0; i < 300; i++) {
    journal.add({ ...resync, atMs: i, reason: i === 7 ? 'unknownId' : 'continue' });
  }
  const all = journal.latest(Number.POSITIVE_INFINITY);
  assert.equal(all.length, 128);
  assert.deepEqual(journal.latest(0), []);
  assert.deepEqual(
    journal.latest(2).map(({ atMs, entryId }) => [atMs, entryId]),
    [
      [299, 299],
      [298, 298],
    ],
  );
  assert.equal(journal.latestFull?.atMs, 7);
});

test('the journal records by how many bytes a request missed the backlog', () => {
  const history = new History(noId);
  history.begin(first, 16);
  const blocks = 64 * 1024;
  history.backlog?.append(new Uint8Array(blocks), 0, blocks);
  history.backlog?.trim(Number.POSITIVE_INFINITY);
  const start = history.backlog?.start ?? 0;
  assert.ok(start > 0);
  assert.equal(history.continuation(first, start), 'behindBacklog');
  assert.equal(missingBytes(history, 'behindBacklog', start), 1);
  assert.equal(missingBytes(history, 'beyondBacklog', blocks + 11), 10);
  history.continueWithNewId(second);
  assert.equal(missingBytes(history, 'behindSecondId', blocks + 11), 10);
  assert.equal(missingBytes(history, 'unknownId', 5), 0);
});

test('the reason for a full sync includes the relevant numbers', () => {
  const reported = explain({ ...resync, reason: 'behindBacklog', missingBytes: 12 });
  assert.match(reported, /offset 5 .* by 12 bytes/);
});

test('a replica that has never synced counts as a first sync, whatever ID it sends', () => {
  assert.equal(reasonOf('unknownId', 1), 'askedForAll');
  assert.equal(reasonOf('unknownId', 2), 'unknownId');
  assert.equal(reasonOf('continue', 1), 'continue');
});
