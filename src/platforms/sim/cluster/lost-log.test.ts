/** The replication offsets in a replica's AOF, from which it finds lost writes after a restart. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OwnRequests } from '../../../server/own-requests.ts';
import { lostInLog } from '../../../topologies/replication/lost-writes/lost-log.ts';
import { firstShardKey, TestCluster } from './testing.ts';

test('a PING that arrives together with a write does not count toward its offset', () => {
  const cluster = new TestCluster(1);
  const [primary, , , replica] = cluster.members.map(({ server }) => server ?? assert.fail());
  const { replication } = primary;
  let end = 0;
  primary.event(() => {
    new OwnRequests(primary).run('INCR', firstShardKey);
    end = replication.offset;
    replication.producer.ping();
  });
  cluster.advance(500);
  const lostAfter = (offset: number): number | undefined => {
    const theirs = { id: replication.id, offset, secondId: '', secondOffset: -1 };
    return lostInLog(replica.engine.registry, replica.aof.log.tail(), theirs)?.commands;
  };
  assert.deepEqual([lostAfter(end - 1), lostAfter(end)], [1, 0]);
});
