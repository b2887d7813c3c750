/** Nodes that restart at other addresses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AddressPool } from './addresses.ts';
import type { ClusterMember } from './member.ts';
import { firstShardKey, isPrimary, TestCluster } from './testing.ts';

function move(members: readonly ClusterMember[], reuses: boolean): void {
  for (const { machine } of members) machine.stop();
  const machines = members.map(({ machine }) => machine);
  new AddressPool().reassign(machines, reuses);
}

test('a replica follows its primary to a new address that it first learns from gossip', () => {
  const cluster = new TestCluster(1);
  const [primary, , , replica] = cluster.members;
  cluster.ask(replica, 'CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  move([primary], false);
  cluster.world.wire.cut(primary.machine, replica.machine);
  primary.boot();
  cluster.until(() => replica.cluster?.myself.primary?.address.host === primary.machine.address);
  cluster.world.wire.healAll();
  cluster.settle();
  assert.equal(replica.server?.replication.link?.host, primary.machine.address);
});

test('a replica takes over if its primary moves and dies before the new link is up', () => {
  const cluster = new TestCluster(1);
  const [primary, , , replica] = cluster.members;
  move([primary], false);
  primary.boot();
  cluster.until(() => replica.server?.replication.link?.host === primary.machine.address);
  primary.machine.stop();
  assert.ok(cluster.until(() => isPrimary(replica)) < 6000);
});

test('a dead primary is replaced by its own replica although another node has its address', () => {
  const cluster = new TestCluster(1);
  const [dead, other, , replica] = cluster.members;
  cluster.ask(dead, 'SET', firstShardKey, 'kept');
  cluster.advance(100);
  move([dead, other], true);
  other.boot();
  cluster.until(() => isPrimary(replica));
  cluster.advance(3000);
  assert.equal(cluster.ask(replica, 'GET', firstShardKey), 'kept');
  assert.ok(replica.machine.lines.some((line) => line.includes('WRONGNODE')));
});

test('if all nodes move at once, CLUSTER MEET on one node restores the cluster', () => {
  const cluster = new TestCluster(1);
  const [first, ...others] = cluster.members;
  cluster.ask(first, 'SET', firstShardKey, 'kept');
  move(cluster.members, false);
  for (const member of cluster.members) member.boot();
  cluster.advance(5000);
  for (const { machine } of others) cluster.ask(first, 'CLUSTER', 'MEET', machine.address, 6379);
  cluster.settle();
  assert.equal(cluster.ask(first, 'GET', firstShardKey), 'kept');
});
