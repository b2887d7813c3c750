import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Answer } from '../answer.ts';
import type { Group } from '../raft/group.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

const docs = Array.from({ length: 60 }, (_, i) => `doc:${i}`).sort();
const series = Array.from({ length: 20 }, (_, i) => `ts:${i}`).sort();
const create = ['FT.CREATE', 'idx', 'PREFIX', 1, 'doc:', 'SCHEMA', 'n', 'NUMERIC'];
const search = ['FT.SEARCH', 'idx', '*', 'NOCONTENT', 'LIMIT', 0, 100];
const listSeries = ['TS.QUERYINDEX', 'kind=a'];

function fill(cluster: ShardedCluster): void {
  assert.equal(cluster.ask(...create), 'OK');
  for (const key of docs) assert.equal(cluster.ask('HSET', key, 'n', 1), 1);
  for (const key of series)
    assert.equal(cluster.ask('TS.CREATE', key, 'LABELS', 'kind', 'a'), 'OK');
}

function keysOf(reply: Answer | undefined): Answer[] {
  assert.ok(Array.isArray(reply), String(reply));
  return reply.filter((item) => typeof item === 'string').sort();
}

function askLeader(group: Group, ...words: (string | number)[]): Answer | undefined {
  return group.ask(group.leader, ...words);
}

test('queries cover all shards for READONLY clients, through failovers, with committed data', () => {
  const cluster = new ShardedCluster(1, 2);
  const [a, b] = cluster.groups;
  fill(cluster);
  const client = b.connect(b.followers[0]);
  assert.equal(b.ask(client, 'RAFT', 'STALEREADS'), 'OK');
  assert.deepEqual(keysOf(b.ask(client, ...listSeries)), series);
  const [, cursor] = b.ask(
    client,
    'FT.AGGREGATE',
    'idx',
    '*',
    'LOAD',
    1,
    'n',
    'WITHCURSOR',
    'COUNT',
    40,
  ) as [Answer, number];
  const [rest] = b.ask(client, 'FT.CURSOR', 'READ', 'idx', cursor) as Answer[][];
  assert.equal(rest.length - 1, 20);
  // The query waits for the other shard's election, and meanwhile loses its coordinator.
  // That shard's old leader has a document that it cannot commit.
  const old = a.leader;
  const writer = a.connect(old);
  a.isolate(old);
  writer.send(['HSET', keyIn(0, 100, 'doc:lost'), 'n', 1]);
  a.advance(20);
  client.send(search);
  b.advance(50);
  assert.deepEqual(client.replies, []);
  b.leader.machine.crash();
  assert.deepEqual(keysOf(b.replies(client, 1)[0]), docs);
  assert.equal(b.ask(client, 'FT.DROPINDEX', 'idx', 'DD'), 'OK');
  for (const group of [a, b]) {
    assert.deepEqual(askLeader(group, 'FT._LIST'), []);
    assert.deepEqual(askLeader(group, 'KEYS', 'doc:*'), []);
    assert.deepEqual(group.alarms, []);
  }
});

test("shards need no password of a user, and apply the asking user's limits", () => {
  const cluster = new ShardedCluster(3, 2, { size: 1 });
  const [a, b] = cluster.groups;
  fill(cluster);
  assert.match(String(askLeader(a, 'SHARDSCOPE', 1)), /^-NOPERM/);
  assert.match(String(askLeader(a, 'FT._SYNC', 'EXPORT')), /only for the nodes/);
  const admin = a.connect(a.leader);
  assert.equal(a.ask(admin, 'ACL', 'SETUSER', 'ann', 'on', '>pw', '~ts:1*', '+@all'), 'OK');
  assert.equal(a.ask(admin, 'ACL', 'SETUSER', 'default', 'resetpass', '>secret'), 'OK');
  // The next leader must connect again.
  b.leader.machine.crash();
  b.members[0].boot();
  const client = b.connect(b.leader);
  assert.equal(b.ask(client, 'AUTH', 'ann', 'pw'), 'OK');
  const allowed = series.filter((key) => key.startsWith('ts:1'));
  assert.deepEqual(keysOf(b.ask(client, ...listSeries)), allowed);
  assert.match(String(b.ask(client, 'FT.DROPINDEX', 'idx', 'DD')), /NOPERM/);
  assert.deepEqual(keysOf(a.ask(admin, ...search)), docs);
});

test('queries cover each key once while slots move, and the index outlives its first shard', () => {
  const cluster = new ShardedCluster(4, 1, { size: 1 });
  const [first] = cluster.groups;
  const source = cluster.shardOf(first);
  fill(cluster);
  const second = cluster.add();
  const target = cluster.shardOf(second);
  const client = first.connect(first.leader);
  let answers = 0;
  const queryUntil = (isDone: () => boolean): void => {
    for (; !isDone(); answers++) {
      assert.ok(answers < 2000, 'the slots do not move');
      client.send(search, listSeries);
      assert.deepEqual(first.replies(client, 2).map(keysOf), [docs, series]);
      first.advance(10);
    }
  };
  first.until('the target has a slot', () => target.routing.cluster.myself.isVoter);
  assert.notEqual(target.server.engine.keyspace.auxiliary.checksum(), 0);
  queryUntil(() => source.routing.foreign.length === 8192);
  assert.equal(askLeader(first, 'SHARD', 'REMOVE', cluster.idOf(first)), 'OK');
  queryUntil(() => source.routing.foreign.length === 16_384);
  cluster.balance();
  assert.ok(answers > 4, `${answers} answers`);
  assert.equal(source.moveTotals.slots, 16_384);
  first.leader.machine.crash();
  assert.deepEqual(keysOf(askLeader(second, ...search)), docs);
});

test('changing and synchronizing definitions aborts no move', () => {
  const cluster = new ShardedCluster(5, 1, { size: 1, args: ['--cluster-move-rate', '2000'] });
  const [first] = cluster.groups;
  const { moveTotals } = cluster.shardOf(first);
  fill(cluster);
  const second = cluster.add();
  first.until('a move has ended', () => moveTotals.slots > 0);
  const { failures } = moveTotals;
  let terms = 0;
  while (cluster.slotCounts[1] < 8192) {
    assert.equal(askLeader(second, 'FT.DICTADD', 'words', `w${terms++}`), 1);
    first.advance(50);
  }
  assert.ok(terms > 3, `${terms} changes`);
  assert.equal(moveTotals.failures, failures);
  assert.equal(keysOf(askLeader(second, 'FT.DICTDUMP', 'words')).length, terms);
});

test('a coordinator does not answer for frozen slots, and a lost shard fails the query', () => {
  const args = ['--raft-wait-timeout', '2000'];
  const cluster = new ShardedCluster(6, 1, { size: 1, args });
  const [first] = cluster.groups;
  const source = cluster.shardOf(first);
  fill(cluster);
  const client = first.connect(first.leader);
  const second = cluster.add();
  cluster.balance();
  second.leader.machine.crash();
  assert.match(String(first.ask(client, ...listSeries)), /^-CLUSTERDOWN Shard \w+ is unreachable/);
  // The slots freeze after the query has passed the gate. Their target never answers.
  second.members[0].boot();
  assert.deepEqual(keysOf(first.ask(client, ...listSeries)), series);
  client.send(listSeries);
  const { engine } = source.server;
  first.until('the query has begun', () => [...engine.sessions.values()].some((s) => s.blocked));
  const frozen = { target: '0'.repeat(12), ranges: [[0, 8191] as const] };
  source.raft.event(() => source.change({ ...source.state!, frozen }));
  assert.match(String(first.replies(client, 1)[0]), /^-CLUSTERDOWN Slots are being handed/);
});
