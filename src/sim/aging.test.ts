/** Applies a year of hourly failovers to the state that docs/internals/aging.md lists. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterJournal, lineOf } from '../cluster/journal.ts';
import { JournalFile } from '../cluster/journal-file.ts';
import { RecentMap } from '../raft/membership/recent-map.ts';
import { ResyncJournal } from '../replication/journal.ts';
import { Ancestors } from '../replication/lost-writes/ancestors.ts';
import { ReplayedWrites, rangesMax } from '../replication/lost-writes/replayed-writes.ts';
import { addPrimary, addReplica } from '../sentinel/members.ts';
import { State } from '../sentinel/state.ts';
import { Notes } from '../services/journal/notes.ts';
import { World } from './world.ts';

const year = Array.from({ length: 365 * 24 }, (_, hour) => ({
  hour,
  atMs: hour * 3_600_000,
  id: hour.toString(16).padStart(40, '0'),
}));
const last = year[year.length - 1];

test('the cluster journal and its file stay bounded across monthly restarts', () => {
  const machine = new World(1).addMachine('node');
  const { disk } = machine.boot();
  for (let from = 0; from < year.length; from += 730) {
    const journal = new ClusterJournal();
    const file = new JournalFile(disk, '/journal', journal);
    file.load();
    for (const { atMs, hour, id } of year.slice(from, from + 730)) {
      file.add(lineOf(journal.add({ atMs, event: 'promoted', node: id, epoch: hour, detail: id })));
    }
    assert(journal.all.length <= 1000 && machine.disk.usedBytes < 513 * 1024);
    assert.equal(journal.latest(1)[0].entryId, from + 729);
  }
});

test('the timeline and the resync journal keep only their latest entries', () => {
  const [notes, resyncs] = [new Notes(), new ResyncJournal()];
  for (const { atMs, id } of year) {
    notes.add('warning', atMs, id);
    const asked = { askedId: id, askedOffset: 1, missingBytes: 0 };
    resyncs.add({ ...asked, atMs, role: 'primary', peer: id, reason: 'continue', id, offset: 0 });
  }
  assert.equal(notes.between(0, last.atMs).length, 1000);
  assert.equal(resyncs.latest(year.length).length, 128);
});

test('former replication IDs, replayed ranges and former members are forgotten', () => {
  const [ancestors, replayed, members] = [new Ancestors(), new ReplayedWrites(), new RecentMap()];
  const ranges = Array.from({ length: 32 }, (_, i) => ({ from: 10 * i, to: 10 * i + 5 }));
  for (const { hour, id } of year) {
    ancestors.add(id, hour);
    replayed.add(id, ranges);
    members.set(id, hour).set('permanent', hour);
  }
  assert.equal(ancestors.entries.length, 16);
  assert(replayed.lines.length * ranges.length <= rangesMax && replayed.has(last.id, 2));
  assert(members.size === 1024 && members.has(last.id) && members.has('permanent'));
});

test('a Sentinel still finds a replica that has had a new address every hour', () => {
  const state = new State({ resolve: () => undefined, isExecutable: () => true, below: () => 0 });
  const primary = addPrimary(state, { name: 'one', host: '10.0.0.1', port: 6379, quorum: 2 });
  assert(typeof primary !== 'string');
  const add = (port: number) =>
    addReplica(state, primary, state.addressOf('10.0.0.2', port) ?? assert.fail()) ??
    assert.fail('it is refused');
  const permanent = add(1);
  for (const { atMs, hour } of year) {
    state.nowMs = atMs;
    Object.assign(add(hour + 2), { isDown: true, downSinceMs: atMs });
  }
  assert.deepEqual([primary.replicas.size, permanent.isForgotten], [1024, false]);
});
