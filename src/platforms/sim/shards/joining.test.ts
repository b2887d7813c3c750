import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { bytesOf, newHandshake, takeBytes } from '../../../topologies/shards/links/handshake.ts';
import { playPlainSeed } from '../harness/topology.ts';
import type { PipelinedClient } from '../pipelined-client.ts';
import { ShardedCluster } from './cluster.ts';
import { shards } from './stage.ts';

test('a shard that asks to join a cluster at the moment of its founding is admitted', () => {
  const cluster = new ShardedCluster(1, 0, { size: 1, starts: false });
  const first = cluster.add();
  const [founder] = first.members;
  const second = cluster.add({ args: ['--cluster-join', founder.address] });
  founder.boot();
  first.until('the cluster is founded', () => founder.server?.shard?.committed?.map !== undefined);
  // Hold back the founder's first roster until the other shard has asked.
  const shard = cluster.shardOf(first);
  assert.deepEqual(shard.state?.map?.rosters, {});
  const { tick } = shard;
  shard.tick = () => {};
  second.members[0].boot();
  second.advance(2000);
  shard.tick = tick;
  cluster.balance();
  assert.deepEqual(cluster.slotCounts, [8192, 8192]);
});

test('a password lets a connection only join, and only until it is revoked', () => {
  const cluster = new ShardedCluster(2, 1, { size: 1, args: ['--requirepass', 'old'] });
  const [first] = cluster.groups;
  const second = cluster.add({ args: ['--cluster-join', `${first.leader.name}:1`] });
  const shakeHands = (): PipelinedClient => {
    const client = first.connect(first.leader);
    const handshake = newHandshake(cluster.shardOf(second), 'guest');
    const take = (...words: (string | Uint8Array)[]) =>
      takeBytes(handshake, latin1Bytes(String(first.ask(client, 'SHARDLINK', ...words))));
    const step = take('CHALLENGE');
    assert.ok(step.is === 'continuing');
    assert.equal(take('HELLO', bytesOf(step.send)).is, 'done');
    return client;
  };
  const [prompt, late, admin] = [shakeHands(), shakeHands(), first.connect(first.leader)];
  assert.match(String(first.ask(late, 'SET', 'k', 1)), /NOAUTH/);
  prompt.send(['SHARDLINK', 'JOIN'], ['SET', 'k', 1]);
  const replies = first.replies(prompt, 2);
  assert.match(String(replies[0]), /^[0-9a-f]{40} [0-9a-f]{64} /);
  assert.equal(replies.length, 1);
  assert.equal(first.ask(admin, 'AUTH', 'old'), 'OK');
  assert.equal(first.ask(admin, 'CONFIG', 'SET', 'requirepass', 'new'), 'OK');
  assert.match(String(first.ask(late, 'SHARDLINK', 'JOIN')), /password .* is different/);
  assert.equal(first.ask(admin, 'GET', 'k'), null);
});

test('a removed shard that lacks the latest settings redirects a new shard', () => {
  const cluster = new ShardedCluster(3, 2, { size: 1 });
  const [first, second] = cluster.groups;
  cluster.balance();
  assert.equal(second.ask(second.leader, 'SHARD', 'REMOVE', cluster.idOf(first)), 'OK');
  first.until('it is removed', () => cluster.shardOf(first).phase === 'removed');
  assert.equal(second.ask(second.leader, 'ACL', 'SETUSER', 'late'), 'OK');
  second.advance(10_000);
  const third = cluster.add();
  third.until('it has slots', () => cluster.slotCounts[2] === 8192);
  assert.match(third.leader.machine.lines.join(), /names a removed shard/);
});

test('a shard joins although its founder loses power just after founding the group', () => {
  assert.deepEqual(playPlainSeed(shards, 798_464_680, 'mixed').violations, []);
});
