import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Group } from '../raft/group.ts';
import type { RaftMember } from '../raft/member.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

function restartWith(group: Group, member: RaftMember, args: readonly string[]): void {
  member.machine.signal('SIGTERM');
  group.until('the member has stopped', () => !member.machine.isRunning);
  member.args = args;
  member.boot();
  group.settle();
}

function enableCluster(group: Group, member: RaftMember): void {
  restartWith(group, member, ['--cluster-enabled', 'yes', ...member.args]);
}

test('a group becomes the first shard in a rolling restart, once only database 0 has keys', () => {
  const cluster = new ShardedCluster(1, 0);
  const group = new Group(cluster.world);
  const key = keyIn(16_000);
  cluster.groups.push(group);
  assert.equal(group.ask(group.leader, 'SET', key, '0'), 'OK');
  assert.equal(group.ask(group.leader, 'COPY', key, 'other', 'DB', '3'), 1);
  for (const [i, member] of group.members.entries()) {
    enableCluster(group, member);
    for (const other of group.members) assert.equal(group.ask(other, 'MSET', 'a', 1, 'b', 2), 'OK');
    assert.equal(group.ask(member, 'INCR', key), i + 1);
  }
  group.advance(500);
  assert.match(String(group.ask(group.leader, 'SHARD', 'STATUS')), /database 3 has keys/);
  assert.match(String(group.ask(group.leader, 'INFO', 'cluster')), /cluster_enabled:0/);
  const client = group.connect(group.followers[0]);
  client.send(['SELECT', '3'], ['FLUSHDB']);
  assert.deepEqual(group.replies(client, 2), ['OK', 'OK']);
  cluster.balance();
  assert.match(String(group.ask(client, 'SET', 'late', 1)), /has only database 0/);
  assert.match(String(group.ask(group.leader, 'COPY', key, `{${key}}`, 'DB', '3')), /out of range/);
  assert.match(String(group.ask(group.leader, 'MSET', 'a', 1, 'b', 2)), /CROSSSLOT/);
  assert.match(String(group.ask(group.followers[1], 'INFO', 'cluster')), /cluster_enabled:1/);

  // A restart replays the writes to database 3 that came before the change.
  for (const member of group.followers) restartWith(group, member, member.args);
  const second = cluster.add({ size: 1 });
  cluster.balance();
  assert.equal(second.ask(second.leader, 'GET', key), '3');
  assert.equal(typeof group.ask(group.leader, 'RAFT', 'COMPARE'), 'number');
});

test('a member of a shard does not run without cluster-enabled', () => {
  const [group] = new ShardedCluster(1).groups;
  const [member] = group.followers;
  member.machine.crash();
  member.args = member.args.slice(2);
  member.boot();
  group.until('the member has exited', () => !member.machine.isRunning);
  assert.match(member.machine.lines.join('\n'), /its members need cluster-enabled yes/);
});

test('a group with keys does not join a cluster, and a wrong password is reported', () => {
  const cluster = new ShardedCluster(1, 1, { size: 1 });
  const [first] = cluster.groups;
  const join = ['--cluster-enabled', 'yes', '--cluster-join', first.leader.address];
  const used = new Group(cluster.world, { size: 1 });
  assert.equal(used.ask(used.leader, 'SET', 'a', 1), 'OK');
  restartWith(used, used.leader, [...join, ...used.leader.args]);
  const stranger = cluster.add({ args: ['--requirepass', 'other'] });
  used.advance(2000);
  assert.match(String(used.ask(used.leader, 'SHARD', 'STATUS')), /must have no keys/);
  assert.equal(used.ask(used.leader, 'GET', 'a'), '1');
  assert.match(stranger.leader.machine.lines.join('\n'), /Can't join the cluster: .*password/);
  assert.equal((first.ask(first.leader, 'SHARD', 'LIST') as unknown[]).length, 1);
});

test('commands that would change ownership, and SHARDLINK from a client, are refused', () => {
  const [group] = new ShardedCluster(1, 1, { size: 1 }).groups;
  const ask = (line: string): string => String(group.ask(group.leader, ...line.split(' ')));
  for (const words of ['ADDSLOTS 1', 'SETSLOT 1 STABLE', 'MEET 127.0.0.1 1', 'RESET', 'FAILOVER']) {
    assert.match(ask(`CLUSTER ${words}`), /Not allowed in a cluster of Raft groups: /);
  }
  for (const words of ['JOIN', 'MAP x', 'RESOLVE', 'TAKE 0 x']) {
    assert.match(ask(`SHARDLINK ${words}`), /NOPERM/);
  }
  assert.match(
    ask('CLUSTER NODES'),
    /^\w{40} a1:6379@0 myself,master - 0 0 1 connected 0-16383\n$/,
  );
});
