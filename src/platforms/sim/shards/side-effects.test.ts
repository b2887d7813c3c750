/** What moves and removals must not do to the rest of a shard's service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Answer } from '../answer.ts';
import { Group } from '../raft/group.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

const moving = keyIn(16_000);
const staying = keyIn(0, 100);
const schema = ['SCHEMA', 'n', 'NUMERIC'];

function oneShard(...args: string[]): [ShardedCluster, Group] {
  const cluster = new ShardedCluster(1, 1, { size: 1, args });
  return [cluster, cluster.groups[0]];
}

function fill(cluster: ShardedCluster, tag: string, megabytes: number): void {
  for (let i = 0; i < 10 * megabytes; i++) {
    assert.equal(cluster.ask('SETRANGE', `{${tag}}${i}`, 99_999, 'x'), 100_000);
  }
}

test('a stalled target does not keep the source from taking snapshots', () => {
  const [cluster, source] = oneShard('--raft-log-size', '64kb');
  fill(cluster, moving, 30);
  const { snapshots } = source.leader.raft!;
  const target = cluster.add();
  const { leader: shardLeader } = cluster.shardOf(source);
  source.until('the copy has begun', () => (shardLeader?.moves.export?.sentBytes ?? 0) > 0);
  target.leader.machine.crash();
  const startUs = cluster.world.nowUs;
  const { taken } = snapshots;
  assert.equal(source.leader.server?.snapshots.running, 'slots');
  for (let i = 0; i < 30; i++) cluster.ask('SET', staying, 'x'.repeat(100_000));
  assert.ok(snapshots.taken > taken);
  assert.ok(cluster.world.nowUs - startUs < 5_000_000);
});

test('a move that does not fit leaves the target room for its own writes', () => {
  const [cluster, target] = oneShard();
  const source = cluster.add();
  cluster.balance();
  fill(cluster, staying, 4);
  cluster.ask('SETRANGE', moving, 4_000_000, 'x');
  const memory = cluster.shardOf(target).server.engine.memoryLimit;
  assert.equal(cluster.ask('CONFIG', 'SET', 'maxmemory', memory.excessBytes + 3_500_000), 'OK');
  assert.equal(cluster.ask('SHARD', 'REMOVE', cluster.idOf(source)), 'OK');
  const { leader: shardLeader } = cluster.shardOf(source);
  target.until('the move is reported', () => {
    assert.ok(memory.excessBytes < 0);
    return shardLeader?.moves.problem !== '';
  });
  assert.match(String(shardLeader?.moves.problem), /the target is too close to maxmemory/);
});

test('no slot leaves during CLIENT PAUSE', () => {
  const [cluster, source] = oneShard();
  const endUs = cluster.world.nowUs + 5_000_000;
  assert.equal(cluster.ask('CLIENT', 'PAUSE', 5000, 'WRITE'), 'OK');
  cluster.add();
  source.advance(Math.floor((endUs - cluster.world.nowUs) / 1000) - 1);
  assert.equal(cluster.shardOf(source).leader?.moves.export?.phase, 'catching-up');
  assert.deepEqual(cluster.slotCounts, [16_384, 0]);
  cluster.balance();
});

test('a slow move outlasts the client timeout, and follows a new rate at once', () => {
  const [cluster, source] = oneShard('--timeout', '1', '--cluster-move-rate', '1kb');
  fill(cluster, keyIn(16_383), 1);
  cluster.add();
  const { leader: shardLeader, moveTotals } = cluster.shardOf(source);
  source.until('the copy has begun', () => (shardLeader?.moves.export?.sentBytes ?? 0) > 0);
  const { failures } = moveTotals;
  source.advance(4000);
  assert.equal(cluster.ask('CONFIG', 'SET', 'cluster-move-rate', 0), 'OK');
  source.advance(2000);
  assert.deepEqual([cluster.slotCounts, moveTotals.failures], [[8192, 8192], failures]);
});

test('keys move although the commands that carry them are disabled', () => {
  const args = ['--rename-command', 'RESTORE', '', '--rename-command', 'DEL', ''];
  const cluster = new ShardedCluster(1, 1, { args });
  assert.equal(cluster.ask('FT.SUGADD', moving, 'word', 1), 1);
  cluster.add();
  cluster.balance();
  assert.equal(cluster.ask('FT.SUGLEN', moving), 1);
  for (const group of cluster.groups) {
    group.settle();
    assert.deepEqual(group.alarms, []);
  }
});

test('across a move, a cursor keeps its rows and a later page is refused', () => {
  const cluster = new ShardedCluster(1, 1);
  const [source] = cluster.groups;
  cluster.ask('FT.CREATE', 'idx', ...schema);
  for (let i = 0; i < 40; i++) cluster.ask('HSET', `doc:${i}`, 'n', i);
  const client = source.connect(source.followers[0]);
  const ask = (line: string) => source.ask(client, ...line.split(' '));
  ask('RAFT STALEREADS');
  const [, cursor] = ask('FT.AGGREGATE idx * LOAD 1 n WITHCURSOR COUNT 10') as Answer[];
  assert.ok(Array.isArray(ask('FT.SEARCH idx * LIMIT 10 10')));
  cluster.add({ size: 1 });
  cluster.balance();
  const [[, ...rows]] = ask(`FT.CURSOR READ idx ${cursor} COUNT 100`) as Answer[][];
  assert.equal(new Set(rows.map(String)).size, 30);
  assert.match(String(ask('FT.SEARCH idx * LIMIT 20 10')), /slots have moved/);
});

test('a shard has no index with skipped keys', () => {
  const cluster = new ShardedCluster(1, 0);
  const group = new Group(cluster.world, { size: 1 });
  const { leader } = group;
  const create = ['FT.CREATE', 'idx', 'SKIPINITIALSCAN', ...schema];
  cluster.groups.push(group);
  cluster.ask('HSET', moving, 'n', 1);
  assert.equal(cluster.ask(...create), 'OK');
  leader.machine.stop();
  leader.args = ['--cluster-enabled', 'yes', ...leader.args];
  leader.boot();
  group.advance(2000);
  assert.match(String(cluster.ask('SHARD', 'STATUS')), /the index idx has SKIPINITIALSCAN/);
  assert.equal(cluster.ask('FT.DROPINDEX', 'idx'), 'OK');
  cluster.balance();
  assert.match(String(cluster.ask(...create)), /SKIPINITIALSCAN is not allowed/);
  const second = cluster.add({ size: 1 });
  cluster.balance();
  assert.match(String(second.ask(second.leader, ...create)), /SKIPINITIALSCAN is not allowed/);
});

test('a removed shard is no way around a new password', () => {
  const [cluster, first] = oneShard();
  const removed = cluster.add();
  const ask = (line: string): string => String(removed.ask(removed.leader, ...line.split(' ')));
  cluster.balance();
  cluster.ask('FT.CREATE', 'idx', ...schema);
  cluster.ask('HSET', moving, 'n', 1);
  cluster.ask('SHARD', 'REMOVE', cluster.idOf(removed));
  cluster.balance();
  assert.equal(cluster.shardOf(removed).server.engine.keyspace.databases[0].size, 0);
  assert.equal(ask('PUBLISH channel early'), '0');
  assert.match(ask('FT.SEARCH idx *'), /CLUSTERDOWN/);
  assert.match(ask('FT.DROPINDEX idx DD'), /CLUSTERDOWN/);
  cluster.ask('CONFIG', 'SET', 'requirepass', 'secret');
  first.advance(2000);
  for (const line of [
    'FT.SEARCH idx *',
    'FT.DROPINDEX idx DD',
    'TS.MGET FILTER a=b',
    'PUBLISH a b',
  ]) {
    assert.match(ask(line), /This shard was removed/);
  }
  assert.match(ask("EVAL return(redis.call('PUBLISH','a','b')) 0"), /^-/);
  assert.match(ask('GET key'), /MOVED/);
  assert.match(ask('CLUSTER SLOTS'), /^0,16383,/);
});

test('RAFT RECOVER on a removed member does not make a second owner', () => {
  const cluster = new ShardedCluster(1, 1, { args: ['--cluster-node-timeout', '1000'] });
  const [group] = cluster.groups;
  const other = cluster.add({ size: 1 });
  cluster.balance();
  const { followers, leader } = group;
  const [removed] = followers;
  group.isolate(removed);
  assert.equal(group.ask(leader, 'RAFT', 'REMOVE', removed.address), 'OK');
  group.advance(3000);
  assert.match(String(group.ask(removed, 'RAFT', 'RECOVER', 'FORCE')), /now a new group/);
  for (let i = 0; i < 10; i++) {
    group.advance(400);
    assert.match(String(group.ask(removed, 'SET', staying, 1)), /CLUSTERDOWN/);
    assert.ok(String(other.ask(other.leader, 'GET', staying)).endsWith(leader.address));
  }
  assert.match(String(group.ask(removed, 'SHARD', 'STATUS')), /the cluster lists other members/);
});

test('an order is carried out while the role of the controller is passed on', () => {
  const [cluster, first] = oneShard();
  const second = cluster.add();
  cluster.balance();
  const [shard, successor] = [cluster.shardOf(first), cluster.idOf(second)];
  const client = first.connect(first.leader);
  first.ask(client, 'SHARD', 'REMOVE', cluster.idOf(first));
  first.until('the role is given up', () => shard.state?.map?.plan.controller === successor);
  assert.equal(first.ask(client, 'SHARD', 'PAUSE'), 'OK');
  assert.equal(cluster.shardOf(second).state?.map?.plan.isPaused, true);
});
