/** CLUSTER FAILOVER on a replica that does not have its primary's data yet. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstShardKey, isPrimary, TestCluster } from './testing.ts';

for (const [outcome, syncDelay, isPromoted] of [
  ['waits for the first full sync', '3', true],
  ['times out if the first full sync is too late', '10', false],
] as const) {
  test(`a manual failover ${outcome}, although both offsets are 0`, () => {
    const cluster = new TestCluster(0, 1);
    const [primary, , , replica] = cluster.members;
    cluster.ask(primary, 'CONFIG', 'SET', 'appendonly', 'no');
    cluster.ask(primary, 'CONFIG', 'SET', 'repl-diskless-sync-delay', syncDelay);
    assert.equal(cluster.ask(primary, 'SET', firstShardKey, 'kept'), 'OK');
    cluster.ask(replica, 'CLUSTER', 'REPLICATE', primary.id ?? '');
    cluster.advance(1500);
    for (const { server } of [primary, replica]) assert.equal(server?.replication.offset, 0);
    assert.equal(cluster.ask(replica, 'CLUSTER', 'FAILOVER'), 'OK');
    cluster.advance(6000);
    cluster.settle();
    assert.equal(isPrimary(replica), isPromoted);
    assert.equal(cluster.ask(isPromoted ? replica : primary, 'GET', firstShardKey), 'kept');
  });
}
