import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyIn, ShardedCluster } from './cluster.ts';

test('an import whose source has lost power ends when the plan no longer wants it', () => {
  const cluster = new ShardedCluster(1, 1, { size: 1, args: ['--rdb-key-save-delay', '100000'] });
  const [source] = cluster.groups;
  const { leader } = source;
  const shard = cluster.shardOf(source);
  source.ask(leader, 'SET', keyIn(16_000), 'x');
  const target = cluster.add();
  const { leader: shardLeader } = cluster.shardOf(target);
  // No reply is on its way now, so nothing shows the target that the connection is dead.
  source.until('the copy has begun', () => shard.leader?.moves.export?.phase === 'copying');
  leader.machine.crash();
  // The source must not begin another import before the plan changes.
  source.isolate(leader, target.members);
  leader.boot();
  assert.equal(source.ask(source.leader, 'SHARD', 'REMOVE', cluster.idOf(target)), 'OK');
  source.advance(100);
  assert.equal(shardLeader?.imports.count, 1);
  cluster.world.wire.healAll();
  cluster.balance();
  assert.equal(shardLeader?.imports.count, 0);
});
