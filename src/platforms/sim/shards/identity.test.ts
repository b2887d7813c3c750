/** Copied, emptied, moved and lost shards; see docs/decisions/raft.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { boot, copyOf, stop } from '../raft/copies.ts';
import type { Group } from '../raft/group.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

const args = ['--cluster-node-timeout', '2000', '--raft-wait-timeout', '2000'];
const [low, high] = [keyIn(0, 100), keyIn(16_000)];

function clusterOf(shards: number): ShardedCluster {
  const cluster = new ShardedCluster(1, shards, { size: 1, args });
  for (const key of [low, high]) cluster.ask('SET', key, 1);
  return cluster;
}

function copies({ groups }: ShardedCluster, ...more: string[]): Group[] {
  const common = [...args, '--cluster-enabled', 'yes', '--cluster-join', 'x0-1:6379', ...more];
  return groups.map((group, i) => copyOf(group, `x${i}-`, common));
}

const ask = (group: Group, ...words: string[]): string => String(group.ask(group.leader, ...words));
const confirm = (group: Group): void => assert.equal(ask(group, 'SHARD', 'RECOVER', 'FORCE'), 'OK');

test('a copy does not take the place of a shard that is down, whatever addresses it names', () => {
  for (const more of [[], ['--cluster-join', 'a1:6379'], ['--raft-members', 'b1:6379']]) {
    const cluster = clusterOf(2);
    const [a, b] = cluster.groups;
    const [, x] = copies(cluster);
    x.members[0].args = [...x.members[0].args, ...more];
    ask(b, 'INCR', high);
    stop(b);
    boot(x);
    a.advance(8000);
    assert.match(ask(x, 'INCR', high), /CLUSTERDOWN/);
    assert.match(ask(x, 'SHARD', 'STATUS'), /run SHARD RECOVER FORCE/);
    boot(b);
    assert.equal(cluster.ask('GET', high), '2');
  }
});

test('a shard that reaches no other survives elections, but waits after a full restart', () => {
  const [a, b] = new ShardedCluster(1, 2, { args }).groups;
  stop(a);
  for (const member of b.members) {
    member.machine.crash();
    member.boot();
    b.advance(2000);
    b.settle();
  }
  assert.equal(ask(b, 'INCR', high), '1');
  stop(b);
  boot(b);
  assert.equal(ask(b, 'RAFT', 'TRANSFER'), 'OK');
  assert.match(ask(b, 'INCR', high), /CLUSTERDOWN/);
  confirm(b);
  assert.equal(ask(b, 'INCR', high), '2');
});

test('copies do not take over a cluster, whether they start before it or after', () => {
  for (const isCold of [false, true]) {
    const cluster = clusterOf(2);
    const [a, b] = cluster.groups;
    if (isCold) stop(a, b);
    boot(copies(cluster)[1]);
    a.advance(3000);
    boot(a, b);
    a.advance(5000);
    stop(b);
    a.advance(5000);
    assert.match(ask(a, 'GET', high), /MOVED \d+ b1:/);
  }
});

test('a clone of a cluster never sends its clients to the original', () => {
  const cluster = clusterOf(2);
  const [x, y] = copies(cluster, '--raft-clone', 'staging');
  boot(x);
  x.advance(3000);
  assert.match(ask(x, 'GET', high), /CLUSTERDOWN/);
  boot(y);
  x.advance(8000);
  assert.match(ask(x, 'GET', high), /MOVED \d+ x1-1:/);
  assert.equal(ask(y, 'INCR', high), '2');
  assert.equal(cluster.ask('GET', high), '1');
});

test('shards that all have new addresses meet at cluster-join', () => {
  const cluster = clusterOf(3);
  stop(...cluster.groups);
  const [x, y, z] = copies(cluster);
  boot(y, z);
  y.advance(6000);
  assert.match(ask(y, 'CLUSTER', 'INFO'), /cluster_state:fail/);
  boot(x);
  cluster.groups.splice(0, 3, y, z, x);
  x.advance(8000);
  assert.deepEqual([cluster.ask('GET', low), cluster.ask('GET', high)], ['1', '1']);
});

test('a first shard that restarts empty serves nothing, and can be replaced', () => {
  const cluster = clusterOf(2);
  const [a, b] = cluster.groups;
  const id = cluster.idOf(a);
  stop(a);
  a.members[0].restore(new Map());
  boot(a);
  assert.match(ask(a, 'SET', low, '2', 'NX'), /CLUSTERDOWN/);
  b.advance(1500);
  assert.match(ask(b, 'GET', low), /CLUSTERDOWN/);
  b.advance(4000);
  assert.equal(ask(b, 'SHARD', 'REMOVE', id, 'FORCE'), 'OK');
  assert.equal(ask(b, 'SET', low, '2'), 'OK');
  assert.match(ask(a, 'GET', low), /CLUSTERDOWN/);
});

test('a first shard that restarts empty serves nothing, however long the others are away', () => {
  const [a, b] = clusterOf(2).groups;
  stop(a, b);
  a.members[0].restore(new Map());
  boot(a);
  a.advance(20_000);
  for (const key of [low, high]) assert.match(ask(a, 'SET', key, '2'), /CLUSTERDOWN.*SHARD CREATE/);
  assert.match(ask(a, 'DBSIZE'), /CLUSTERDOWN/);
  assert.match(ask(a, 'CLUSTER', 'INFO'), /cluster_state:fail/);
  boot(b);
  a.advance(4000);
  assert.match(ask(a, 'SHARD', 'CREATE'), /one exists already/);
});

test('a new cluster is created by SHARD CREATE or by its second shard, and stays so', () => {
  for (const size of [1, 2]) {
    const cluster = new ShardedCluster(size, 0, { size: 1, starts: false });
    const first = cluster.add();
    if (size > 1) cluster.add({ args: ['--cluster-join', first.members[0].address] });
    boot(...cluster.groups);
    if (size === 1) assert.equal(ask(first, 'SHARD', 'CREATE'), 'OK');
    else cluster.balance();
    assert.equal(ask(first, 'SET', low, '1'), 'OK');
    stop(first);
    boot(first);
    assert.deepEqual([ask(first, 'GET', low), ask(first, 'SHARD', 'CREATE')], ['1', 'OK']);
  }
});

test('two lost shards are removed together, and take no write when they return', () => {
  const cluster = clusterOf(3);
  const [a, b, c] = cluster.groups;
  const ids = [a, b].map((group) => cluster.idOf(group));
  const { key } = cluster.shardOf(c).state ?? {};
  stop(a, b);
  c.advance(4000);
  assert.match(ask(c, 'SHARD', 'REMOVE', ids[0], 'FORCE'), /Name all lost shards/);
  assert.equal(ask(c, 'SHARD', 'REMOVE', ...ids, 'FORCE'), 'OK');
  c.advance(7000);
  assert.notEqual(cluster.shardOf(c).state?.key, key);
  boot(a, b);
  assert.match(ask(a, 'SET', low, '2'), /MOVED \d+ c1:/);
});

test('RAFT REKEY replaces the key of all shards, and a shard that missed it proves a password', () => {
  const cluster = clusterOf(2);
  const [a, b] = cluster.groups;
  const keys = () => cluster.groups.map((group) => cluster.shardOf(group).state?.key);
  const [former] = keys();
  const files = b.members[0].files();
  assert.equal(ask(a, 'RAFT', 'REKEY'), 'OK');
  const [key] = keys();
  assert.notEqual(key, former);
  assert.deepEqual(keys(), [key, key]);
  stop(b);
  b.members[0].restore(files);
  boot(b);
  a.advance(3000);
  assert.deepEqual(keys(), [key, key]);
});

test('a slot that does not fit evicts nothing, and does not block the others', () => {
  const cluster = clusterOf(2);
  const [a, b] = cluster.groups;
  // Neither a small cache nor the cache keys of the imported slot can make room.
  ask(a, 'CONFIG', 'SET', 'cache-prefixes', `{${low}}page {${high}}`);
  cluster.ask('SET', `{${low}}page`, 'x');
  for (const tag of [low, high]) {
    for (let i = 0; i < 40; i++) cluster.ask('SETRANGE', `{${tag}}${i}`, 100_000, 'x');
  }
  cluster.ask('SET', `{${low}}session`, 'x', 'EX', 9999);
  const used = a.countedBytes(a.leader);
  ask(a, 'CONFIG', 'SET', 'maxmemory-policy', 'volatile-lru', 'maxmemory', `${used + 2_000_000}`);
  ask(a, 'SHARD', 'REMOVE', cluster.idOf(b));
  a.advance(15_000);
  assert.deepEqual(cluster.slotCounts, [16_383, 1]);
  assert.equal(cluster.ask('GET', `{${low}}session`), 'x');
  assert.match(ask(a, 'SHARD', 'STATUS'), /too close to maxmemory/);
});

test("a shard's former machine takes no write, until the shard moves back to it", () => {
  const cluster = clusterOf(2);
  const [a, b] = cluster.groups;
  stop(b);
  const [, x] = copies(cluster);
  boot(x);
  confirm(x);
  a.advance(6000);
  assert.equal(ask(x, 'INCR', high), '2');
  boot(b);
  assert.match(ask(b, 'INCR', high), /CLUSTERDOWN/);
  assert.match(ask(b, 'FLUSHALL'), /CLUSTERDOWN/);
  a.advance(2000);
  stop(b, x);
  b.members[0].restore(x.members[0].files());
  boot(b);
  confirm(b);
  a.advance(6000);
  assert.match(ask(a, 'GET', high), /MOVED \d+ b1:/);
  assert.equal(ask(b, 'INCR', high), '3');
});

test('a draining shard stays if all others are lost', () => {
  const cluster = clusterOf(2);
  const [a, b] = cluster.groups;
  const id = cluster.idOf(a);
  ask(b, 'SHARD', 'PAUSE');
  ask(b, 'SHARD', 'REMOVE', cluster.idOf(b));
  stop(a);
  b.advance(4000);
  assert.equal(ask(b, 'SHARD', 'REMOVE', id, 'FORCE'), 'OK');
  assert.deepEqual([ask(b, 'INCR', low), ask(b, 'INCR', high)], ['1', '2']);
});

test('restarted shards do not vouch for each other while another may have removed them', () => {
  const [a, b, c] = clusterOf(3).groups;
  stop(a, b, c);
  boot(a, b);
  assert.match(ask(a, 'INCR', low), /CLUSTERDOWN/);
  confirm(b);
  a.advance(1500);
  assert.equal(ask(a, 'INCR', low), '2');
});

test('an emptied first shard is stopped even if it has restarted again', () => {
  const [a, b] = clusterOf(2).groups;
  stop(a);
  a.members[0].restore(new Map());
  a.isolate(a.members[0], b.members);
  boot(a);
  a.settle();
  stop(a);
  a.world.wire.healAll();
  boot(a);
  a.advance(4000);
  assert.match(ask(a, 'SET', high, '2', 'NX'), /CLUSTERDOWN/);
});

test('a copy of a shard that has not announced itself yet does not join in its place', () => {
  const cluster = clusterOf(1);
  const [a] = cluster.groups;
  const b = cluster.add();
  b.until('it has the map', () => cluster.shardOf(b).committed?.map !== undefined);
  stop(b);
  boot(copies(cluster)[1]);
  a.advance(4000);
  assert.doesNotMatch(ask(a, 'SHARD', 'STATUS'), /x1|b1/);
  boot(b);
  cluster.balance();
});

test('a shard moves one member at a time without a command', () => {
  const [a, b] = new ShardedCluster(1, 2, { args }).groups;
  const listed = b.members.map(({ address }) => address);
  for (const [i, member] of b.members.entries()) {
    member.machine.stop();
    const next = copyOf(b, `x${i}-`).members[i];
    listed[i] = next.address;
    next.args = [...args, '--cluster-enabled', 'yes', '--raft-members', ...listed];
    b.members[i] = next;
    next.boot();
    b.advance(3000);
    assert.equal(ask(b, 'INCR', high), `${i + 1}`);
  }
  assert.match(ask(a, 'GET', high), /MOVED \d+ x/);
});
