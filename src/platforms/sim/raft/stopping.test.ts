/** A planned stop leaves no request that took effect without its reply. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import type { SimHost } from '../host.ts';
import type { PipelinedClient } from '../pipelined-client.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

/** Starts a client that sends the next request when it has a reply. */
function loop(group: Group, member: RaftMember, ...words: string[]): PipelinedClient {
  const client = group.connect(member);
  client.changed = () => client.isLost || client.send(words);
  client.changed();
  return client;
}

function stop(group: Group, { machine, server }: RaftMember): number {
  const host = server?.platform.host as SimHost;
  const startUs = group.world.nowUs;
  machine.signal('SIGTERM');
  group.until('the member exits', () => !machine.isRunning);
  const ms = (group.world.nowUs - startUs) / 1000;
  group.advance(50);
  assert.equal(host.exitCode, 0);
  return ms;
}

for (const role of ['leader', 'follower', 'only member']) {
  test(`SIGTERM on the ${role} answers every write that took effect`, () => {
    const group = new Group(1, { size: role === 'only member' ? 1 : 3 });
    const member = role === 'follower' ? group.followers[0] : group.leader;
    const clients = Array.from({ length: 8 }, (_, i) => loop(group, member, 'INCR', `n${i}`));
    group.advance(30);
    assert.ok(stop(group, member) < 1000);
    member.boot();
    for (const [i, { isLost, replies }] of clients.entries()) {
      assert.deepEqual(
        [isLost, group.ask(group.leader, 'GET', `n${i}`)],
        [true, `${replies.at(-1)}`],
      );
    }
  });
}

test('a blocked client of a stopping follower gets what was popped for it', () => {
  for (let seed = 1; seed <= repetitions(2); seed++) {
    const group = new Group(seed);
    const [follower, other] = group.followers;
    const workers = Array.from({ length: 300 }, () => group.connect(follower));
    for (const worker of workers) worker.send(['BLPOP', 'jobs', 0]);
    group.advance(20 * seed);
    const producer = loop(group, other, 'RPUSH', 'jobs', 'job');
    assert.ok(stop(group, follower) < 1000);
    producer.changed = () => {};
    group.advance(100);
    const taken = workers.flatMap(({ replies }) => replies).length;
    assert.ok(taken > 0 && taken < workers.length, `${taken} jobs were taken`);
    assert.equal(group.ask(other, 'LLEN', 'jobs'), producer.replies.length - taken);
  }
});

test('a stopping member is not ready, runs no new request, and waits only so long', () => {
  const group = new Group(2, { args: ['--shutdown-timeout', '2'] });
  const [follower] = group.followers;
  const [waiting, late] = [group.connect(follower), group.connect(follower)];
  group.ask(late, 'PING');
  group.leader.machine.compute(4000);
  waiting.send(['INCR', 'first']);
  follower.machine.signal('SIGTERM');
  group.advance(500);
  assert.equal(follower.raft?.whyUnready, 'this member is shutting down');
  assert.equal(group.ask(follower, 'INCR', 'n'), undefined);
  assert.deepEqual([waiting.isLost, late.isLost], [false, true]);
  assert.ok(stop(group, follower) < 2000);
  assert.match(follower.machine.lines.join('\n'), /Disconnecting 1 clients/);
  assert.equal(group.ask(group.leader, 'GET', 'n'), null);
});

test('SIGTERM does not wait for a running snapshot', () => {
  const group = new Group(3, { args: ['--rdb-key-save-delay', '100000'] });
  const [follower] = group.followers;
  group.ask(follower, 'MSET', ...Array.from({ length: 600 }, (_, i) => `k${i}`));
  group.settle();
  follower.raft?.snapshots.want(1);
  group.until('the snapshot begins', () => follower.raft?.snapshots.isTaking === true);
  assert.ok(stop(group, follower) < 1000);
  follower.boot();
  group.settle();
  assert.equal(follower.server?.engine.keyspace.databases[0].size, 300);
});

test('a stopping leader does not wait for a successor that has stopped too', () => {
  const group = new Group(4);
  const { followers, leader } = group;
  const { machine, raft } = leader;
  assert.ok(raft !== undefined);
  machine.signal('SIGTERM');
  group.until('the leader hands over', () => raft.consensus.leadership === undefined);
  for (const follower of followers) follower.machine.crash();
  const startUs = group.world.nowUs;
  group.until('the leader exits', () => !machine.isRunning);
  const ms = (group.world.nowUs - startUs) / 1000;
  assert.ok(ms < 2 * raft.consensus.electionTimeoutMs, `${ms} ms`);
});
