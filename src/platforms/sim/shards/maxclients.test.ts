import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ShardedCluster } from './cluster.ts';

test('a shard at maxclients accepts the links of other shards', () => {
  const cluster = new ShardedCluster(1, 1, { size: 1 });
  const [full] = cluster.groups;
  assert.equal(full.ask(full.connect(full.leader), 'CONFIG', 'SET', 'maxclients', 1), 'OK');
  assert.match(JSON.stringify(full.ask(full.leader, 'PING')), /max number of clients/);
  cluster.add();
  full.until('the slots have moved', () => cluster.slotCounts[1] === 8192);
});
