/** A primary restarts with less data before the cluster has marked it as failed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { playPlainSeed } from '../harness/topology.ts';
import { AddressPool } from './addresses.ts';
import { cluster as topology } from './stage.ts';
import { firstShardKey, isPrimary, TestCluster } from './testing.ts';

/** The key's value is `later`. With `older`, it is `saved` in the primary's RDB file. */
function clusterOf(replicasEach: number, from: 'empty' | 'older', ...more: string[]): TestCluster {
  const args = ['--appendonly', 'no', '--cluster-node-timeout', '15000', ...more];
  const cluster = new TestCluster(replicasEach, 0, args);
  const [primary] = cluster.members;
  cluster.ask(primary, 'SET', firstShardKey, 'saved');
  if (from === 'older') cluster.ask(primary, 'SAVE');
  cluster.ask(primary, 'SET', firstShardKey, 'later');
  cluster.advance(100);
  return cluster;
}

function restartPrimary({ members: [primary] }: TestCluster): void {
  primary.machine.stop();
  primary.boot();
}

for (const from of ['empty', 'older'] as const) {
  test(`the best replica replaces an ${from} primary`, () => {
    const cluster = clusterOf(2, from, '--repl-sync-replicas', '1');
    const [old, , , first, , , second] = cluster.members;
    const [behind, best] = from === 'empty' ? [first, second] : [second, first];
    cluster.ask(behind, 'CLIENT', 'PAUSE', '300', 'WRITE');
    assert.equal(cluster.ask(old, 'SET', firstShardKey, 'last'), 'OK');
    restartPrimary(cluster);
    cluster.until(() => isPrimary(best), 3000);
    cluster.settle();
    assert.equal(cluster.ask(best, 'GET', firstShardKey), 'last');
    assert.equal(old.cluster?.myself.primary?.id, best.id);
  });

  test(`what an ${from} primary accepts before it is replaced can be replayed`, () => {
    const cluster = clusterOf(1, from);
    const [old, , , replica] = cluster.members;
    const key = `{${firstShardKey}}meanwhile`;
    replica.machine.pause();
    restartPrimary(cluster);
    cluster.until(() => old.cluster?.health.isOk === true);
    assert.equal(cluster.ask(old, 'SET', key, 'accepted'), 'OK');
    replica.machine.resume();
    cluster.until(() => isPrimary(replica), 3000);
    cluster.settle();
    cluster.ask(replica, 'REPLICATION', 'REPLAY', old.ledger);
    assert.equal(cluster.ask(replica, 'GET', key), 'accepted');
    assert.equal(cluster.ask(replica, 'GET', firstShardKey), 'later');
  });
}

test('a primary that comes back empty at another address is replaced', () => {
  const cluster = clusterOf(1, 'empty');
  const [old, , , replica] = cluster.members;
  old.machine.stop();
  new AddressPool().reassign([old.machine], false);
  old.boot();
  cluster.until(() => isPrimary(replica), 5000);
  assert.equal(cluster.ask(replica, 'GET', firstShardKey), 'later');
});

for (const setting of [
  ['--replica-on-rollback', 'follow'],
  ['--cluster-replica-no-failover', 'yes'],
]) {
  test(`with ${setting.join(' ')}, the replica follows a restored primary at once`, () => {
    const cluster = clusterOf(1, 'older', ...setting);
    const [old, , , replica] = cluster.members;
    restartPrimary(cluster);
    cluster.advance(3000);
    assert.equal(cluster.ask(old, 'GET', firstShardKey), 'saved');
    assert.equal(replica.server?.replication.id, old.server?.replication.id);
    assert.equal(replica.server?.replication.primaryRollbacks, 1);
  });
}

test('quick restarts under load lose no confirmed write', () => {
  assert.deepEqual(playPlainSeed(topology, 1, 'rollbacks').violations, []);
});

for (const value of ['later', 'saved']) {
  test(`after a refusal, an operator can keep the ${value} data`, () => {
    const settings = ['--repl-sync-replicas', '1', '--cluster-replica-no-failover', 'yes'];
    const cluster = clusterOf(1, 'older', ...settings);
    const [old, , , replica] = cluster.members;
    restartPrimary(cluster);
    cluster.advance(3000);
    assert.equal(replica.server?.replication.link?.rollback.state, 'refused');
    if (value === 'later') cluster.ask(replica, 'CLUSTER', 'FAILOVER', 'FORCE');
    else cluster.ask(replica, 'CLUSTER', 'REPLICATE', old.id ?? '');
    cluster.settle();
    assert.equal(cluster.ask(value === 'later' ? replica : old, 'GET', firstShardKey), value);
  });
}

test('an empty primary is replaced after an outage longer than the replica validity time', () => {
  const cluster = clusterOf(1, 'empty', '--cluster-replica-validity-factor', '1');
  const primaries = cluster.members.slice(0, 3);
  for (const { machine } of primaries) machine.stop();
  cluster.advance(50_000);
  for (const primary of primaries) {
    primary.boot();
    cluster.advance(3000);
  }
  cluster.until(() => isPrimary(cluster.members[3]), 10_000);
  cluster.settle();
  assert.equal(cluster.ask(cluster.members[3], 'GET', firstShardKey), 'later');
});

test('the data survives if the promoted replica restarts at once', () => {
  const cluster = clusterOf(2, 'empty');
  const shard = [0, 3, 6].map((index) => cluster.members[index]);
  restartPrimary(cluster);
  cluster.until(() => shard.slice(1).some(isPrimary));
  const promoted = shard.slice(1).find(isPrimary);
  promoted?.machine.stop();
  promoted?.boot();
  cluster.advance(10_000);
  cluster.settle();
  assert.equal(cluster.ask(shard.filter(isPrimary)[0], 'GET', firstShardKey), 'later');
});
