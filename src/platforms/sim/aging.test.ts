/** Applies a year of hourly or daily events to the state that docs/internals/aging.md lists. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countError } from '../../database/engine/execute.ts';
import { removeLeftovers } from '../../database/persistence/directory/leftovers.ts';
import {
  lostWritesName,
  rdbCopyName,
  temporaryName,
} from '../../database/persistence/directory/names.ts';
import { Notes } from '../../server/services/journal/notes.ts';
import { ClusterJournal, lineOf } from '../../topologies/cluster/journal.ts';
import { JournalFile } from '../../topologies/cluster/journal-file.ts';
import { Membership } from '../../topologies/cluster/membership.ts';
import { ClusterNode } from '../../topologies/cluster/node.ts';
import { Members } from '../../topologies/raft/membership/members.ts';
import { RecentMap } from '../../topologies/raft/membership/recent-map.ts';
import { ResyncJournal } from '../../topologies/replication/journal.ts';
import { Ancestors } from '../../topologies/replication/lost-writes/ancestors.ts';
import {
  ReplayedWrites,
  rangesMax,
} from '../../topologies/replication/lost-writes/replayed-writes.ts';
import { IncompatibleReplicas } from '../../topologies/replication/primary/incompatible-replicas.ts';
import { SyncRequests } from '../../topologies/replication/primary/sync-requests.ts';
import { addPeer, addPrimary, addReplica } from '../../topologies/sentinel/members.ts';
import { State } from '../../topologies/sentinel/state.ts';
import { reviewPlan } from '../../topologies/shards/map/plan.ts';
import { firstMap } from '../../topologies/shards/map/shard-map.ts';
import { SimServer } from './testing.ts';
import { World } from './world.ts';

const year = Array.from({ length: 365 * 24 }, (_, hour) => ({
  hour,
  atMs: hour * 3_600_000,
  id: hour.toString(16).padStart(40, '0'),
}));
const last = year[year.length - 1];
const days = year.filter(({ hour }) => hour % 24 === 0);

function startServer() {
  const site = new SimServer(1);
  site.start([]);
  assert(site.isReady());
  return { site, server: site.server ?? assert.fail() };
}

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

test('a Sentinel keeps its known peers, and refuses new ones at the limit', () => {
  const state = new State({ resolve: () => undefined, isExecutable: () => true, below: () => 0 });
  const primary = addPrimary(state, { name: 'one', host: '10.0.0.1', port: 6379, quorum: 2 });
  assert(typeof primary !== 'string');
  for (const { hour, id } of year)
    addPeer(state, primary, id, state.addressOf('10.0.0.2', hour + 1) ?? assert.fail());
  assert.deepEqual([primary.peers.size, primary.peers.has(year[0].id)], [1024, true]);
});

test('daily failovers and full syncs leave only the latest ledgers and data sets', () => {
  const { config, directory } = startServer().server;
  const ledgers = days.map(({ atMs }) => lostWritesName([atMs, 1, 2, 3, 1]));
  const copies = days.map(({ atMs }) => rdbCopyName('dump.rdb', atMs));
  for (const name of [...copies, ...ledgers]) assert.ifError(directory.keepText(name, 'data'));
  assert.deepEqual(
    new Set(directory.kept().map(({ name }) => name)),
    new Set([...ledgers.slice(-32), ...copies.slice(-config.integer('previous-data-copies'))]),
  );
});

test('one start removes the temporary files of daily crashes', () => {
  const { server, site } = startServer();
  const { directory, platform } = server;
  for (const { hour } of days) {
    for (const kind of ['backup', 'rewrite', 'spill'] as const) {
      const path = directory.pathOf(temporaryName(kind, String(900_000 + hour)));
      assert.ifError(platform.disk.replaceTextNow(path, 'data'));
    }
  }
  removeLeftovers(platform, () => {});
  site.advance(6000);
  assert.doesNotMatch(String(platform.disk.readDirectoryNow(directory.path)), /temp-/);
});

test('failed replicas, incompatible replicas and error codes stay bounded', () => {
  const { server } = startServer();
  const requests = new SyncRequests(server as never, server.replication);
  const incompatible = new IncompatibleReplicas();
  for (const { hour, id } of year) {
    requests.disconnected({ name: id, port: 6379, holdsBacklog: true } as never);
    // The clock stands still, so that no entry expires.
    incompatible.add(id, 0);
    incompatible.addBefore88(id);
    countError(server.engine, `CODE${hour} failed`, true);
  }
  assert.deepEqual(
    year.filter(({ id }) => requests.failureOf(id)),
    year.slice(-128),
  );
  assert.deepEqual(
    year.filter(({ id }) => incompatible.has(id, 0)),
    year.slice(-1000),
  );
  assert(year.filter(({ id }) => incompatible.takeBefore88(id)).length <= 1000);
  assert.equal(server.engine.stats.errors.get('ERRORSTATS_OVERFLOW'), year.length - 128);
});

test('a forgotten cluster node leaves nothing behind after its ban', () => {
  const cluster = { nowMs: 0, slots: { forget() {} }, changed() {} };
  const members = new Membership(cluster as never);
  for (const { atMs, id } of year) {
    cluster.nowMs = atMs;
    const node = new ClusterNode(id, id, 0, atMs);
    members.add(node);
    members.forget(node);
    assert.deepEqual([members.size, members.bans().length], [0, 1]);
  }
});

test('a Raft group remembers only its latest removed members and keys', () => {
  const own = { id: 'own', address: 'own:1', isVoter: true };
  const membership = { members: [own], awaited: [], removed: [] };
  const state = { id: own.id, key: '' };
  const changeMembership = (next: object) => Object.assign(membership, next);
  const members = new Members({
    state,
    log: { membership },
    consensus: { mayChangeMembership: true, integrity: 'sound', changeMembership },
    saveState: (next: object) => Object.assign(state, next),
    settings: { own() {} },
    transport: { peers: { reconnect() {} } },
    host: { log: { write() {} } },
  } as never);
  const ids = year.map(({ id }) => id);
  for (const id of ids) {
    membership.members.push({ id, address: `${id}:1`, isVoter: true });
    assert.ifError(members.remove(id));
    members.key.take(id, id);
  }
  assert.deepEqual(members.key.accepted, ids.slice(-17).reverse());
  assert.deepEqual(membership.removed, ids.slice(-32));
});

test('a cluster that removes a shard every day remembers only the latest', () => {
  const own = 'f'.repeat(12);
  const ids = days.map(({ id }) => id.slice(-12));
  const drained = { version: 1, members: [], hasLeft: true, problem: '' };
  let map = firstMap(own);
  for (const id of ids) {
    const plan = { ...map.plan, shards: [...map.plan.shards, id], draining: [id] };
    map = reviewPlan({ ...map, plan, rosters: { ...map.rosters, [id]: drained } }, []);
  }
  assert.deepEqual([map.plan.removed, map.plan.shards, map.rosters], [ids.slice(-256), [own], {}]);
});
