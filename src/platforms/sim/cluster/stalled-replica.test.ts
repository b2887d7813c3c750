/** Elections in which a replica has stopped at a command that it cannot apply. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { ClusterMember } from './member.ts';
import { firstShardKey, isPrimary, TestCluster } from './testing.ts';

function stallReplicas(cluster: TestCluster, { server }: ClusterMember): void {
  server?.event(() => server.replication.producer.inject(encodeRequest(['NO-SUCH-COMMAND'])));
  cluster.advance(500);
}

test('a stalled replica yields to a sibling, even if that one misses its first election', () => {
  const cluster = new TestCluster(2);
  const [primary, voter, , stalled, , , healthy] = cluster.members;
  cluster.ask(healthy, 'CONFIG', 'SET', 'propagation-error-behavior', 'ignore');
  stallReplicas(cluster, primary);
  cluster.ask(primary, 'SET', firstShardKey, 'later');
  cluster.advance(100);
  primary.machine.stop();
  cluster.until(() => healthy.cluster?.myself.primary?.hasFailed === true);
  cluster.world.wire.cutFor(healthy.machine, voter.machine, 6_000_000, () => {});
  cluster.until(() => isPrimary(healthy) || isPrimary(stalled));
  assert.equal(isPrimary(stalled), false);
  cluster.settle();
  assert.equal(cluster.ask(healthy, 'GET', firstShardKey), 'later');
});

test('a stalled replica refuses a manual failover, and takes over if there is no other', () => {
  const cluster = new TestCluster(1);
  const [primary, other, , stalled] = cluster.members;
  stallReplicas(cluster, primary);
  assert.match(cluster.ask(stalled, 'CLUSTER', 'FAILOVER'), /^ERR Replication is stalled/);
  assert.equal(other.cluster?.members.get(stalled.cluster?.myself.id ?? '')?.offset, 0);
  primary.machine.stop();
  assert.ok(cluster.until(() => isPrimary(stalled)) < 6000);
});
