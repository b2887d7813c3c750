/** The guarantees of Raft mode while a slot moves, and after a shard has lost its data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import type { Answer } from '../answer.ts';
import type { Group } from '../raft/group.ts';
import { Outsider } from '../raft/outsider.ts';
import { serverPort } from '../simulation.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

/** Keys in the first batch that either of two shards gives to the other. */
const moving = keyIn(16_000);
const absent = `{${moving}}absent`;
const slot = keySlot(latin1Bytes(moving), 0, moving.length);
const staying = keyIn(0, 100);
const args = ['--cluster-node-timeout', '2000', '--raft-wait-timeout', '1000'];

function oneShard(): [ShardedCluster, Group] {
  const cluster = new ShardedCluster(1, 1, { size: 1, args });
  const [source] = cluster.groups;
  for (const key of [moving, staying]) source.ask(source.leader, 'SET', key, 'old');
  return [cluster, source];
}

function untilPhase(cluster: ShardedCluster, source: Group, phase: string): void {
  const shard = cluster.shardOf(source);
  source.until(phase, () => shard.leader?.moves.export?.phase === phase);
}

/** Adds a shard, and partitions it from the source when that has frozen the first batch. */
function freeze(cluster: ShardedCluster, source: Group): Group {
  const target = cluster.add();
  untilPhase(cluster, source, 'frozen');
  source.isolate(source.leader, target.members);
  return target;
}

test('a transaction fails if a key that it watches has moved, even one that did not exist', () => {
  const [cluster, source] = oneShard();
  const client = source.connect(source.leader);
  source.ask(client, 'WATCH', absent);
  cluster.add();
  cluster.balance();
  assert.equal(cluster.ask('SET', absent, 'new'), 'OK');
  client.send(['MULTI'], ['SET', staying, 'new'], ['EXEC']);
  assert.deepEqual(source.replies(client, 3), ['OK', 'QUEUED', null]);
});

test('commands, transactions and scripts on a frozen slot wait, and run on neither side', () => {
  const [cluster, source] = oneShard();
  const clients = [0, 1, 2].map(() => source.connect(source.leader));
  clients[0].send(['MULTI'], ['SET', moving, 'new']);
  source.replies(clients[0], 2);
  cluster.add();
  untilPhase(cluster, source, 'frozen');
  clients[0].send(['EXEC']);
  clients[1].send(['EVAL', "redis.call('SET', KEYS[1], 'new')", 1, moving]);
  clients[2].send(['GETDEL', moving]);
  for (const client of clients) assert.match(String(source.replies(client, 1)), /MOVED/);
  assert.equal(cluster.ask('GET', moving), 'old');
});

test('clients that wait, listen or cache are told when the target may have taken their slot', () => {
  const [cluster, source] = oneShard();
  const [waiter, listener, cache] = [0, 1, 2].map(() => source.connect(source.leader));
  waiter.send(['BLPOP', absent, 0]);
  source.ask(listener, 'SSUBSCRIBE', moving);
  cache.send(['HELLO', 3], ['CLIENT', 'TRACKING', 'ON'], ['GET', moving]);
  source.replies(cache, 3);
  freeze(cluster, source);
  assert.deepEqual(source.replies(cache, 1), [['invalidate', null]]);
  source.advance(1500);
  assert.match(String(waiter.take()), /CLUSTERDOWN Slots are being handed/);
  assert.deepEqual(listener.take(), [['sunsubscribe', moving, 0]]);
});

test('CLUSTERSCAN does not skip the keys of frozen slots', () => {
  const [cluster, source] = oneShard();
  const scan = (cursor: Answer): [string, string[]] =>
    cluster.ask('CLUSTERSCAN', String(cursor), 'COUNT', 100) as [string, string[]];
  freeze(cluster, source);
  let [cursor, found] = scan(scan('0')[0]);
  cluster.world.wire.healAll();
  cluster.balance();
  while (cursor !== '0') {
    const [next, more] = scan(cursor);
    [cursor, found] = [next, [...found, ...more]];
  }
  assert.deepEqual(found, [staying, moving]);
});

test('neither side lists the keys of a slot that it may not own', () => {
  const [cluster, source] = oneShard();
  const target = freeze(cluster, source);
  assert.equal(target.leader.server?.engine.keyspace.databases[0].sizeOfSlot(slot), 1);
  assert.deepEqual(target.ask(target.leader, 'CLUSTER', 'GETKEYSINSLOT', slot, 10), []);
  assert.equal(target.ask(target.leader, 'CLUSTER', 'COUNTKEYSINSLOT', slot), 0);
  const reply = source.ask(source.leader, 'CLUSTER', 'COUNTKEYSINSLOT', slot);
  assert.match(String(reply), /CLUSTERDOWN/);
});

test('a key that MIGRATE takes away during a move does not return', () => {
  const [cluster, source] = oneShard();
  const outsider = new Outsider(source, 'outsider', []);
  const client = source.connect(source.leader);
  const cut = [outsider.machine, source.leader.machine] as const;
  cluster.world.wire.cut(...cut);
  client.send(['MIGRATE', 'outsider', serverPort, moving, 0, 60_000]);
  cluster.add();
  source.advance(2000);
  cluster.world.wire.heal(...cut);
  assert.deepEqual(source.replies(client, 1), ['OK']);
  cluster.balance();
  assert.deepEqual([cluster.ask('GET', moving), outsider.ask('GET', moving)], [null, 'old']);
});

for (const policy of ['allkeys-lru', 'allkeys-random']) {
  test(`${policy} evicts other keys than those of frozen slots`, () => {
    const [cluster, source] = oneShard();
    const { keyspace } = cluster.shardOf(source).server.engine;
    const client = source.connect(source.leader);
    const fill = (tag: string): void => {
      client.send(...Array.from({ length: 100 }, (_, i) => ['SET', `{${tag}}${i}`, i]));
      source.replies(client, 100);
    };
    source.ask(client, 'CONFIG', 'SET', 'maxmemory-policy', policy);
    fill(moving);
    source.advance(2000);
    fill(staying);
    // This leaves candidates in the eviction pool.
    for (let i = 0; i < 5; i++) keyspace.eviction.evict();
    freeze(cluster, source);
    const before = keyspace.databases[0].sizeOfSlot(slot);
    for (let i = 0; i < 10; i++) assert.ok(keyspace.eviction.evict());
    assert.equal(keyspace.databases[0].sizeOfSlot(slot), before);
  });
}

test('a forced removal does not reveal an unfinished import from the lost shard', () => {
  const [cluster, first] = oneShard();
  const lost = cluster.add();
  cluster.balance();
  const id = cluster.idOf(lost);
  first.ask(first.leader, 'SHARD', 'REMOVE', id);
  untilPhase(cluster, lost, 'frozen');
  lost.leader.machine.pause();
  first.advance(4000);
  assert.equal(first.leader.server?.engine.keyspace.databases[0].sizeOfSlot(slot), 1);
  assert.equal(first.ask(first.leader, 'SHARD', 'REMOVE', id, 'FORCE'), 'OK');
  assert.deepEqual(first.ask(first.leader, 'KEYS', '*'), [staying]);
});

test('a recovered shard never serves slots that went to a shard it has not heard of', () => {
  const cluster = new ShardedCluster(1, 1, { args: [...args, '--cluster-node-timeout', '6000'] });
  const [source] = cluster.groups;
  source.ask(source.leader, 'SET', moving, 'old');
  source.settle();
  const [survivor] = source.followers;
  source.isolate(survivor);
  const target = cluster.add({ size: 1, args: ['--cluster-join', source.leader.address] });
  source.until('the slots have moved', () => cluster.slotCounts[1] === 8192);
  source.advance(2000);
  for (const { machine } of source.members) if (machine !== survivor.machine) machine.crash();
  source.advance(1000);
  assert.match(String(source.ask(survivor, 'RAFT', 'RECOVER', 'FORCE')), /now a new group/);
  for (let i = 0; i < 16; i++) {
    assert.match(String(source.ask(survivor, 'GET', moving)), /CLUSTERDOWN|MOVED|NOLEADER/);
    source.advance(500);
  }
  assert.equal(String(source.ask(survivor, 'GET', moving)).split(' ')[2], target.leader.address);
});

test('a client cannot use SHARDLINK, and a failed handshake gives it no rights', () => {
  const [, source] = oneShard();
  const client = source.connect(source.leader);
  const ask = (...words: string[]): string => String(source.ask(client, 'SHARDLINK', ...words));
  for (const words of ['JOIN', 'MAP x {}', 'IMPORT 0-1 {}', 'DATA 0 x', 'TAKE 0 {}', 'RESOLVE']) {
    assert.match(ask(...words.split(' ')), /NOPERM/);
  }
  source.ask(client, 'CONFIG', 'SET', 'requirepass', 'secret');
  source.ask(client, 'RESET');
  assert.match(ask('HELLO', ''), /no handshake has begun/);
  for (const message of ['', '\xff\xff\xff', '\x01', '\x02abc']) {
    ask('CHALLENGE');
    assert.match(ask('HELLO', message), /ERR/);
    assert.match(String(source.ask(client, 'GET', staying)), /NOAUTH/);
  }
});
