import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import type { Answer } from '../answer.ts';
import type { PipelinedClient } from '../pipelined-client.ts';
import type { Group } from '../raft/group.ts';
import type { RaftMember } from '../raft/member.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

function subscribe(
  group: Group,
  member: RaftMember,
  kind = 'SUBSCRIBE',
  name = 'news',
): PipelinedClient {
  const client = group.connect(member);
  assert.deepEqual(group.ask(client, kind, name), [kind.toLowerCase(), name, 1]);
  return client;
}

function heard({ replies }: PipelinedClient): Answer[] {
  return replies.map((reply) => (reply as Answer[]).at(-1) as Answer);
}

function publish(group: Group, from: RaftMember | PipelinedClient, ...messages: string[]): void {
  for (const text of messages)
    assert.equal(typeof group.ask(from, 'PUBLISH', 'news', text), 'number');
}

function partition(one: Group, other: Group): void {
  for (const member of one.members) one.isolate(member, other.members);
}

test('messages reach all shards once and in order, also from transactions and scripts', () => {
  const cluster = new ShardedCluster(1, 3, { size: 1 });
  const [a] = cluster.groups;
  const subscribers = cluster.groups.map((group) =>
    subscribe(group, group.leader, 'PSUBSCRIBE', 'n*'),
  );
  const texts = Array.from({ length: 1500 }, (_, i) => `m${i}`);
  a.connect(a.leader).send(
    ...texts.map((text) => ['PUBLISH', 'news', text]),
    ['EVAL', "redis.call('PUBLISH', 'news', 'script')", 0],
    ['MULTI'],
    ['PUBLISH', 'news', 'queued'],
    ['EXEC'],
  );
  a.advance(1500);
  for (const client of subscribers) assert.deepEqual(heard(client), [...texts, 'script', 'queued']);
  for (const group of cluster.groups) assert.equal(cluster.shardOf(group).outbox.bytes, 0);
});

test("a new leader sends its predecessor's committed messages, and no others", () => {
  const cluster = new ShardedCluster(2, 2);
  const [a, b] = cluster.groups;
  const subscriber = subscribe(b, b.followers[0]);
  const old = a.leader;
  const client = a.connect(old);
  publish(a, client, 'one');
  a.advance(200);
  a.isolate(old, b.members);
  publish(a, client, 'two', 'three');
  a.isolate(old);
  client.send(['PUBLISH', 'news', 'lost'], ['QUIT']);
  a.until('there is a new leader', () => a.members.some((m) => m !== old && m.raft?.leader));
  cluster.world.wire.healAll();
  a.settle();
  // The former leader has rolled back, and must still number the messages correctly.
  partition(a, b);
  publish(a, a.leader, 'four');
  assert.equal(a.ask(a.leader, 'RAFT', 'TRANSFER', old.address), 'OK');
  publish(a, old, 'five');
  cluster.world.wire.healAll();
  a.until(
    'the last message arrives',
    () => subscriber.isLost || heard(subscriber).includes('five'),
  );
  assert.deepEqual(heard(subscriber), ['one', 'two', 'three', 'four', 'five']);
  // This leader can reach the other shard, but not its own followers.
  a.isolate(old);
  a.connect(old).send(['PUBLISH', 'news', 'uncommitted']);
  a.advance(3000);
  assert.equal(heard(subscriber).length, 5);
  assert.deepEqual([...a.alarms, ...b.alarms], []);
});

test('a subscriber that stays connected through failovers on both sides misses nothing', () => {
  let survivors = 0;
  for (let seed = 1; seed <= repetitions(2); seed++) {
    const cluster = new ShardedCluster(seed, 2);
    const [a, b] = cluster.groups;
    const subscribers = [
      ...a.followers.map((m) => subscribe(a, m)),
      ...b.followers.map((m) => subscribe(b, m)),
    ];
    const client = a.connect(a.followers[0]);
    const texts = Array.from({ length: 30 }, (_, i) => `m${i}`);
    for (const [i, text] of texts.entries()) {
      publish(a, client, text);
      if (i === 10) b.leader.machine.crash();
      if (i === 10 + 4 * seed) a.leader.machine.crash();
    }
    const isDone = (one: PipelinedClient) => one.isLost || heard(one).includes('m29');
    a.until('all messages have arrived', () => subscribers.every(isDone));
    for (const one of subscribers) {
      assert.deepEqual(heard(one), one.isLost ? texts.slice(0, one.replies.length) : texts);
    }
    survivors += subscribers.slice(2).filter(({ isLost }) => !isLost).length;
  }
  assert.ok(survivors > 0);
});

test('an unreachable shard delays no publisher, and closes subscribers that missed messages', () => {
  const cluster = new ShardedCluster(3, 2, { size: 1 });
  const [a, b] = cluster.groups;
  const channel = keyIn(16_000);
  const [near, far] = [subscribe(a, a.leader, 'SUBSCRIBE', 'other'), subscribe(b, b.leader)];
  const sharded = subscribe(b, b.leader, 'SSUBSCRIBE', channel);
  partition(a, b);
  publish(a, a.leader, 'in flight');
  // The outbox counts 400 bytes for each message besides its text.
  const flood = "for i = 1, 85000 do redis.call('PUBLISH', 'news', '') end";
  assert.equal(a.ask(a.leader, 'EVAL', flood, 0), null);
  assert.ok(cluster.shardOf(a).outbox.bytes <= 32 * 1024 * 1024);
  cluster.world.wire.healAll();
  a.until('the subscriber is closed', () => far.isLost);
  assert.deepEqual(
    heard(far).filter((text) => text !== 'in flight'),
    [],
  );
  assert.deepEqual([near.isLost, sharded.isLost], [false, false]);
});

test('a message that is too large for a request does not hold up the later ones', () => {
  for (const limit of ['--proto-max-bulk-len', '--client-query-buffer-limit']) {
    const cluster = new ShardedCluster(6, 2, { size: 1, args: [limit, '1mb'] });
    const [a, b] = cluster.groups;
    const script = "redis.call('PUBLISH', 'news', 'first') redis.call('PUBLISH', 'news', ";
    const first = subscribe(b, b.leader);
    assert.equal(a.ask(a.leader, 'EVAL', `${script}string.rep('x', 1500000))`, 0), null);
    a.advance(1000);
    assert.deepEqual([heard(first), first.isLost], [['first'], true]);
    const second = subscribe(b, b.leader);
    const large = 'x'.repeat(1_040_000);
    publish(a, a.leader, large, 'last');
    a.until('the last message arrives', () => heard(second).includes('last'));
    assert.deepEqual(heard(second), [large, 'last']);
  }
});

test('subscribers are closed when a shard is lost, and on a shard that has left', () => {
  const cluster = new ShardedCluster(4, 3, { size: 1, args: ['--cluster-node-timeout', '1000'] });
  const [a, b, c] = cluster.groups;
  const [staying, leaving] = [subscribe(a, a.leader), subscribe(b, b.leader)];
  assert.equal(a.ask(a.leader, 'SHARD', 'REMOVE', cluster.idOf(b)), 'OK');
  a.until('the subscriber of the drained shard is closed', () => leaving.isLost);
  const returning = b.connect(b.leader);
  returning.send(['SUBSCRIBE', 'news']);
  a.until('it is closed again', () => returning.isLost);
  assert.equal(b.leader.machine.lines.filter((line) => line.includes('Disconnecting')).length, 1);
  const id = cluster.idOf(c);
  c.leader.machine.crash();
  a.advance(3000);
  assert.equal(staying.isLost, false);
  assert.equal(a.ask(a.leader, 'SHARD', 'REMOVE', id, 'FORCE'), 'OK');
  a.until('the other subscriber is closed', () => staying.isLost);
});

test('shard channels work through followers, and end when their slot moves', () => {
  const cluster = new ShardedCluster(5, 1);
  const [a] = cluster.groups;
  const channel = keyIn(16_000);
  const subscriber = subscribe(a, a.followers[0], 'SSUBSCRIBE', channel);
  assert.equal(a.ask(a.followers[1], 'SPUBLISH', channel, 'one'), 1);
  const b = cluster.add({ size: 1 });
  cluster.balance();
  assert.deepEqual(a.replies(subscriber, 2), [
    ['smessage', channel, 'one'],
    ['sunsubscribe', channel, 0],
  ]);
  const moved = new RegExp(`^-MOVED \\d+ ${b.leader.address}`);
  assert.match(String(a.ask(subscriber, 'SSUBSCRIBE', channel)), moved);
  assert.match(String(a.ask(a.followers[1], 'SPUBLISH', channel, 'two')), moved);
});
