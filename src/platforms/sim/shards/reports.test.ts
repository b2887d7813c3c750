/** What a shard tells its clients about itself, and its operator about what it does not do. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Group } from '../raft/group.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

const [source, destination] = [keyIn(0, 100), keyIn(16_000)];
const reason = new RegExp(`need the same hash tag: ${source} and ${destination}`);

function restartWith(group: Group, ...args: string[]): void {
  const [member] = group.members;
  member.machine.crash();
  member.args = [...args, ...member.args];
  member.boot();
  group.advance(3000);
}

function groupWithRule({ world }: ShardedCluster): Group {
  const group = new Group(world, { size: 1 });
  for (const key of [source, destination]) group.ask(group.leader, 'TS.CREATE', key);
  group.ask(group.leader, 'TS.CREATERULE', source, destination, 'AGGREGATION', 'sum', 10);
  return group;
}

test('a follower is a replica in INFO, HELLO and ROLE', () => {
  const [group] = new ShardedCluster(1).groups;
  for (const member of group.members) {
    const ask = (...words: string[]): string => String(group.ask(member, ...words));
    const leads = member === group.leader;
    assert.match(ask('HELLO'), leads ? /role,master/ : /role,replica/);
    assert.ok(ask('ROLE').startsWith(leads ? 'master' : `slave,${group.leader.name},6379`));
    assert.match(ask('INFO', 'replication'), leads ? /role:master/ : /role:slave.*link_status:up/s);
  }
});

test('the epoch grows with each batch that a shard takes or gives away', () => {
  const cluster = new ShardedCluster(2, 1, { size: 1 });
  cluster.add();
  const views = cluster.groups.map((group) => cluster.shardOf(group).routing.cluster);
  const seen = views.map(() => ({ slots: -1, epoch: -1 }));
  let changes = 0;
  cluster.groups[0].until('the slots have moved', () => {
    for (const [i, { myself }] of views.entries()) {
      if (myself.slots.size === seen[i].slots) continue;
      assert.ok(myself.configEpoch > seen[i].epoch);
      seen[i] = { slots: myself.slots.size, epoch: myself.configEpoch };
      changes++;
    }
    return seen.every(({ slots }) => slots === 8192);
  });
  assert.ok(changes >= 16);
  assert.match(String(cluster.ask('CLUSTER', 'INFO')), /cluster_my_epoch:8193\r/);
});

test('a group with a compaction rule across slots does not become a shard', () => {
  const group = groupWithRule(new ShardedCluster(3, 0));
  restartWith(group, '--cluster-enabled', 'yes');
  assert.match(String(group.ask(group.leader, 'SHARD', 'STATUS')), reason);
  assert.equal(group.ask(group.leader, 'RENAME', destination, `{${source}}:sum`), 'OK');
  group.advance(3000);
  assert.match(String(group.ask(group.leader, 'SHARD', 'STATUS')), /is balanced/);
});

test('RESTORE refuses a compaction rule across slots', () => {
  const cluster = new ShardedCluster(4, 1, { size: 1 });
  const plain = groupWithRule(cluster);
  const payload = Buffer.from(String(plain.ask(plain.leader, 'DUMP', source)), 'latin1');
  cluster.ask('SET', source, 'kept');
  assert.match(String(cluster.ask('RESTORE', source, 0, payload, 'REPLACE')), reason);
  assert.equal(cluster.ask('GET', source), 'kept');
});

test('the slots of an existing compaction rule stay together, and the others move', () => {
  const cluster = new ShardedCluster(4, 1, { size: 1 });
  const plain = groupWithRule(cluster);
  for (const key of [source, destination]) {
    const payload = Buffer.from(String(plain.ask(plain.leader, 'DUMP', key)), 'latin1');
    assert.equal(cluster.ask('RESTORE-ASKING', key, 0, payload), 'OK');
  }
  cluster.add().advance(6000);
  assert.deepEqual(cluster.slotCounts, [8193, 8191]);
  assert.match(String(cluster.ask('SHARD', 'STATUS')), reason);
  for (const time of [1, 11]) cluster.ask('TS.ADD', source, time, 5);
  assert.equal(String(cluster.ask('TS.GET', destination)), '0,5');
  cluster.ask('DEL', source);
  cluster.balance();
});

test('restore-from and cluster-join say why they do nothing', () => {
  const [group] = new ShardedCluster(5, 1, { size: 1 }).groups;
  const log = (): string => group.leader.machine.lines.join();
  restartWith(group, '--restore-from', '/backups');
  assert.match(log(), /Ignoring restore-from: this server has a Raft group/);
  restartWith(group, '--cluster-join', 'b1:6379');
  assert.match(log(), /Ignoring restore-from: only the first shard/);
  assert.match(log(), /cluster-join only finds its shards/);
});
