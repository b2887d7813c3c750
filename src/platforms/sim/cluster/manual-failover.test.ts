/** CLUSTER FAILOVER while the replica lacks data, or the primary has writes that wait. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textOf } from '../answer.ts';
import { RequestClient } from '../request-client.ts';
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

for (const how of ['CLUSTER FAILOVER', 'SHUTDOWN FAILOVER']) {
  test(`the stream does not grow during ${how}, so that the old primary can resume`, () => {
    const cluster = new TestCluster(1);
    const [primary, second, third, replica] = cluster.members;
    cluster.ask(primary, 'CONFIG', 'SET', 'repl-ping-replica-period', 1);
    cluster.ask(primary, 'CONFIG', 'SET', 'shutdown-on-sigterm', 'failover');
    // Without voters, the election takes as long as it may.
    for (const { machine } of [second, third]) machine.crash();
    if (how === 'CLUSTER FAILOVER') cluster.ask(replica, 'CLUSTER', 'FAILOVER');
    else primary.machine.signal('SIGTERM');
    cluster.advance(300);
    const { replication } = primary.server ?? assert.fail();
    const { offset } = replication;
    assert.equal(replication.annotate(['a mark of the backup']), false);
    cluster.advance(2500);
    assert.equal(replication.offset, offset);
  });
}

for (const [outcome, waitMs, expected] of [
  ['comes after a write that the primary has received', 1000, /^OK/],
  ['succeeds even if such a write waits for too long', 2800, /MOVED/],
] as const) {
  test(`a manual failover ${outcome}`, () => {
    const cluster = new TestCluster(1);
    const [primary, , , replica] = cluster.members;
    const server = primary.server ?? assert.fail();
    const client = new RequestClient(cluster.world.addMachine('client').boot());
    let answer = '';
    server.engine.gates.set('snapshot', true);
    client.ask(primary.machine.address, ['SET', firstShardKey, 'kept'], (reply) => {
      answer = textOf(reply);
    });
    cluster.until(() => server.engine.waits.count() > 0);
    cluster.ask(replica, 'CLUSTER', 'FAILOVER');
    cluster.advance(waitMs);
    server.event(() => server.writePace.end());
    cluster.until(() => answer !== '' && isPrimary(replica));
    assert.match(answer, expected);
  });
}

for (const [outcome, hangMs, isPromoted] of [
  ['waits for a winner whose disk is slow', 7000, true],
  ['overrules a winner whose disk hangs', 40_000, false],
] as const) {
  test(`after a manual failover has timed out, the primary ${outcome}`, () => {
    const cluster = new TestCluster(1, 0, ['--cluster-node-timeout', '15000']);
    const [primary, voter, , replica] = cluster.members;
    const epoch = voter.cluster?.currentEpoch;
    const client = cluster.patientClient();
    client.ask(replica.machine.address, ['CLUSTER', 'FAILOVER'], () => {});
    cluster.until(() => voter.cluster?.currentEpoch !== epoch);
    replica.machine.disk.stalledUntilUs = cluster.world.nowUs + hangMs * 1000;
    cluster.advance(5500);
    assert.equal(isPrimary(replica), true);
    let answer = '';
    client.ask(primary.machine.address, ['SET', firstShardKey, 'kept'], (reply) => {
      answer = textOf(reply);
    });
    // The winner syncs its `nodes.conf` twice, and each call waits for the whole stall.
    cluster.advance(2 * hangMs);
    cluster.settle();
    assert.match(answer, isPromoted ? /^MOVED/ : /^OK/);
    assert.equal(isPrimary(replica), isPromoted);
    if (!isPromoted) assert.equal(cluster.ask(primary, 'GET', firstShardKey), 'kept');
  });
}

test('writes resume at the timeout if the replica has given up', () => {
  const cluster = new TestCluster(1, 0, ['--cluster-node-timeout', '15000']);
  const [primary, second, third, replica] = cluster.members;
  for (const { machine } of [second, third]) machine.pause();
  cluster.ask(replica, 'CLUSTER', 'FAILOVER');
  cluster.advance(100);
  let answer = '';
  cluster.patientClient().ask(primary.machine.address, ['SET', firstShardKey, 'v'], (reply) => {
    answer = textOf(reply);
  });
  assert.equal(Math.round(cluster.until(() => answer === 'OK') / 1000), 5);
});
