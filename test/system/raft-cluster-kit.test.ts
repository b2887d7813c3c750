/** `startRaft({ shards })`, and what the HTTP port of a shard's member reports. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, Redis } from 'ioredis';
import type { RunningRaftCluster } from 'starling';
import { startRaft } from 'starling';
import { type After, lab, testBoth, type World } from './both-worlds.ts';
import { freePort } from './ports.ts';

const data = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`key${i}`, `${i}`]));

function clientOf(t: After, cluster: RunningRaftCluster): Cluster {
  const client = new Cluster(cluster.ioredis, { redisOptions: cluster.nodeRedis.defaults ?? {} });
  client.on('error', () => {});
  t.after(() => client.disconnect());
  return client;
}

testBoth('ioredis reads its writes from followers', async (t, { startRaft }) => {
  await using cluster = await startRaft({ shards: 1, members: 3 });
  const client = clientOf(t, cluster);
  await client.set('key', 'first');
  // Each of these connections has sent READONLY. ioredis 6.0 uses them if it loses the leader.
  const followers = client.nodes('slave');
  assert.equal(followers.length, 2);
  for (let i = 0; i < 20; i++) {
    await client.set('key', i);
    assert.equal(await followers[i % 2].get('key'), `${i}`);
  }
});

testBoth('a cluster of Raft groups grows, shrinks and resets', async (t, { startRaft }) => {
  const directives = { requirepass: 'secret' };
  await using cluster = await startRaft({ shards: 2, members: 1, directives });
  const slotCounts = (): string[] => [...new Set(cluster.state().match(/\d+(?= slots)/g))].sort();
  const [first, second] = cluster.shards;
  await cluster.load(data);
  const added = await cluster.addShard();
  await cluster.waitForBalance();
  assert.deepEqual(slotCounts(), ['5461', '5462']);
  await cluster.removeShard(first);
  await cluster.waitForBalance();
  assert.deepEqual(cluster.shards, [second, added]);
  const before = clientOf(t, cluster);
  const values = await Promise.all(Object.keys(data).map((key) => before.get(key)));
  assert.deepEqual(values, Object.values(data));
  before.disconnect();

  await cluster.reset();
  assert.deepEqual([cluster.nodes.length, slotCounts()], [2, ['8192']]);
  assert.equal(added.leader.isRunning, false);
  const client = clientOf(t, cluster);
  assert.equal(await client.get('key0'), null);
  await client.set('session', 1, 'EX', 1);
  await cluster.clock.advance(1001);
  assert.equal(await client.get('session'), null);

  await cluster.load(data);
  await client.call('ACL', 'SETUSER', 'ada', 'on');
  const { id } = first;
  await cluster.reset();
  assert.equal(first.id, id, 'without a change of the shards, the nodes keep running');
  for (const key of Object.keys(data)) assert.equal(await client.get(key), null);
  for (const node of client.nodes()) assert.deepEqual(await node.call('ACL', 'USERS'), ['default']);
});

test('a shard replaces its leader', async () => {
  const failOver = async (world: World): Promise<void> => {
    await using cluster = await world.startRaft({ shards: 2 });
    assert.deepEqual([cluster.primaries.length, cluster.replicas.length], [2, 4]);
    await cluster.load(data);
    const old = cluster.primaryOf('key1');
    await old.kill();
    await cluster.waitForClusterOk();
    assert.notEqual(cluster.primaryOf('key1'), old);
    assert.equal(await clientOf({ after() {} }, cluster).get('key1'), '1');
  };
  await lab.explore(failOver, { seeds: 1, faults: false, log: 'silent' });
});

test('bad options and the removal of the last shard are refused', async () => {
  await assert.rejects(startRaft({ shards: 0 }), /shards must be an integer from 1 to 33/);
  await assert.rejects(startRaft({ shards: 2, rest: true } as object), /rest cannot be used/);
  const directives = { 'cluster-join': 'a:1' };
  await assert.rejects(startRaft({ shards: 2, directives }), /automatically/);
  await using cluster = await startRaft({ shards: 1, members: 1 });
  await assert.rejects(cluster.removeShard(cluster.shards[0]), /no other shard/);
});

test('the metrics show the progress of a move, and an unreachable shard', async (t) => {
  const port = await freePort();
  await using cluster = await startRaft({ shards: 1, members: 1 });
  const redis = new Redis(cluster.nodes[0].ioredis);
  t.after(() => redis.disconnect());
  await redis.config('SET', 'http-port', port);
  const metrics = async (...names: string[]): Promise<number[]> => {
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    return names.map((name) => Number(new RegExp(`^\\w+_${name} (.*)$`, 'm').exec(text)?.[1]));
  };
  const slots = ['slots_owned', 'slots_planned', 'slots_to_move', 'moved_slots_total'];
  await redis.call('SHARD', 'PAUSE');
  const added = await cluster.addShard();
  assert.deepEqual(await metrics(...slots, 'moves_paused'), [16384, 8192, 8192, 0, 1]);
  await redis.call('SHARD', 'RESUME');
  await cluster.waitForBalance();
  assert.deepEqual(await metrics(...slots, 'slots_frozen'), [8192, 8192, 0, 8192, 0]);
  const health = ['shard_unreachable_count', 'cluster_slots_fail', 'cluster_state', 'ready'];
  assert.deepEqual(await metrics(...health), [0, 0, 1, 1]);
  await redis.config('SET', 'cluster-node-timeout', 1000);
  await added.leader.kill();
  await cluster.clock.advance('3 s');
  assert.deepEqual(await metrics(...health), [1, 8192, 1, 1]);
});
