/** A primary that gives all its slots to another shard has lost no writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slotOf } from './caller.ts';
import type { ClusterMember } from './member.ts';
import { firstShardKey, isPrimary, TestCluster } from './testing.ts';

const slot = slotOf(firstShardKey);
const [queue, balance] = ['queue', 'balance'].map((name) => `{${firstShardKey}}${name}`);

function moveKeys(cluster: TestCluster, from: ClusterMember, to: ClusterMember): void {
  const ok = (member: ClusterMember, ...words: (string | number)[]): void =>
    assert.equal(cluster.ask(member, ...words), 'OK', words.join(' '));
  ok(to, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', from.id ?? '');
  ok(from, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', to.id ?? '');
  ok(from, 'MIGRATE', to.machine.address, 6379, '', 0, 1000, 'KEYS', balance);
  ok(to, 'CLUSTER', 'SETSLOT', slot, 'NODE', to.id ?? '');
}

function moveSlot(cluster: TestCluster, from: ClusterMember, to: ClusterMember): void {
  const words = ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', to.id ?? ''];
  assert.equal(cluster.ask(from, ...words), 'OK');
}

for (const [how, move] of [
  ['key by key', moveKeys],
  ['atomically', moveSlot],
] as const) {
  for (const migratesItself of [true, false]) {
    const joins = migratesItself ? 'automatically' : 'with CLUSTER REPLICATE';
    test(`a shard that is emptied ${how} and rejoins ${joins} writes no ledger`, () => {
      const cluster = new TestCluster(0, 2);
      const [owner, , , extra, replica] = cluster.members;
      cluster.ask(replica, 'CLUSTER', 'REPLICATE', extra.id ?? '');
      for (const member of migratesItself ? [] : [extra, replica]) {
        cluster.ask(member, 'CONFIG', 'SET', 'cluster-allow-replica-migration', 'no');
      }
      cluster.ask(owner, 'SET', balance, 0);
      cluster.advance(1000);
      cluster.settle();
      move(cluster, owner, extra);
      cluster.advance(3000);
      cluster.ask(extra, 'RPUSH', queue, 'job');
      assert.equal(cluster.ask(extra, 'LPOP', queue), 'job');
      cluster.ask(extra, 'INCRBY', balance, 100);
      move(cluster, extra, owner);
      cluster.advance(3000);
      for (const member of migratesItself ? [] : [replica, extra]) {
        assert.equal(cluster.ask(member, 'CLUSTER', 'REPLICATE', owner.id ?? ''), 'OK');
      }
      cluster.advance(3000);
      cluster.settle();
      assert(!isPrimary(extra));
      assert.equal(cluster.ask(owner, 'GET', balance), '100');
      for (const member of cluster.members) {
        assert.equal(member.ledger, '');
        assert.doesNotMatch(member.machine.lines.join('\n'), /Lost writes/);
      }
    });
  }
}
