import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Group } from '../raft/group.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

const keys = Array.from({ length: 300 }, (_, i) => `k${i}`);
/** A key in the first batch that the first shard gives to the second. */
const moving = keyIn(16_000);
const staying = keyIn(0, 100);

function fill(cluster: ShardedCluster): void {
  const [group] = cluster.groups;
  const client = group.connect(group.leader);
  client.send(...[...keys, moving, staying].map((key) => ['SET', key, key]));
  group.replies(client, keys.length + 2);
}

function assertComplete(cluster: ShardedCluster): void {
  const running = cluster.groups.filter(({ members }) => members.some(({ raft }) => raft));
  const found = running.flatMap((group) => group.ask(group.leader, 'KEYS', 'k*') as string[]);
  assert.deepEqual(found.sort(), [...keys, moving, staying].sort());
  assert.deepEqual(
    running.flatMap(({ alarms }) => alarms),
    [],
  );
}

/** Starts a second shard, and stops time when the first move has reached the phase. */
function moveUntil(phase: string, seed = 1, args: string[] = []): [ShardedCluster, Group, Group] {
  const cluster = new ShardedCluster(seed, 1, {
    args: ['--cluster-node-timeout', '1000', ...args],
  });
  const [source] = cluster.groups;
  const shard = cluster.shardOf(source);
  fill(cluster);
  const target = cluster.add();
  source.until(phase, () => {
    const { state } = target.members.find(({ raft }) => raft?.leader)?.server?.shard ?? {};
    if (phase === 'taken')
      return state?.map?.claims.some((claim) => claim[2] === state.id) === true;
    return shard.leader?.moves.export?.phase === phase;
  });
  return [cluster, source, target];
}

test('slots move to new shards, and away from removed ones', () => {
  const cluster = new ShardedCluster(1);
  fill(cluster);
  cluster.add();
  cluster.add();
  cluster.balance();
  assert.deepEqual(cluster.slotCounts.toSorted(), [5461, 5461, 5462]);
  assertComplete(cluster);
  const [first, second, third] = cluster.groups;
  for (const group of [first, third]) {
    assert.equal(second.ask(second.followers[0], 'SHARD', 'REMOVE', cluster.idOf(group)), 'OK');
    cluster.balance();
  }
  assert.deepEqual(cluster.slotCounts, [0, 16_384, 0]);
  assert.match(String(first.ask(first.leader, 'SHARD', 'STATUS')), /can be stopped/);
  assert.equal(cluster.ask('GET', moving), moving);
  const refusal = second.ask(second.leader, 'SHARD', 'REMOVE', cluster.idOf(second));
  assert.match(String(refusal), /no other shard could take its slots/);
  assertComplete(cluster);
});

for (const phase of ['asking', 'copying', 'frozen', 'taking', 'taken']) {
  test(`a move survives the loss of either leader while it is ${phase}`, () => {
    for (const side of [1, 2] as const) {
      const situation = moveUntil(phase, side);
      const [cluster] = situation;
      const { leader } = situation[side];
      leader.machine.crash();
      cluster.world.advance(1500);
      leader.boot();
      cluster.balance();
      assert.deepEqual(cluster.slotCounts, [8192, 8192]);
      assertComplete(cluster);
    }
  });
}

test('frozen slots wait for their target however long it takes, and other slots do not', () => {
  const [cluster, source, target] = moveUntil('taking');
  for (const { machine } of target.members) machine.crash();
  assert.equal(source.ask(source.leader, 'GET', staying), staying);
  assert.match(String(source.ask(source.leader, 'GET', moving)), /CLUSTERDOWN Slots are being/);
  source.advance(20_000);
  assert.match(String(source.ask(source.followers[0], 'SET', moving, 'x')), /CLUSTERDOWN/);
  assert.match(String(source.ask(source.followers[0], 'SHARD', 'STATUS')), /frozen until/);
  for (const member of target.members) member.boot();
  cluster.balance();
  assertComplete(cluster);
});

test('a lost shard can be removed by force, which returns the slots that it had not taken', () => {
  const [cluster, source, target] = moveUntil('taking');
  const id = cluster.idOf(target);
  for (const { machine } of target.members) machine.crash();
  assert.match(
    String(source.ask(source.leader, 'SHARD', 'REMOVE', id, 'FORCE')),
    /not been silent/,
  );
  source.advance(3000);
  assert.equal(source.ask(source.leader, 'SHARD', 'REMOVE', id, 'FORCE'), 'OK');
  cluster.balance();
  assert.equal(source.ask(source.leader, 'GET', moving), moving);
  assertComplete(cluster);
});

test('a recovered shard that has forgotten a handover does not serve those slots', () => {
  const cluster = new ShardedCluster(1, 1, { args: ['--cluster-node-timeout', '2000'] });
  const [source] = cluster.groups;
  fill(cluster);
  source.settle();
  const [survivor] = source.followers;
  source.isolate(survivor);
  // The new shard asks a member that is not cut off.
  const target = cluster.add({ args: ['--cluster-join', source.leader.address] });
  source.until('the slots have moved', () => cluster.slotCounts[1] === 8192);
  assert.equal(target.ask(target.leader, 'SET', moving, 'new'), 'OK');
  for (const { machine } of source.members) if (machine !== survivor.machine) machine.crash();
  source.advance(3000);
  assert.match(String(source.ask(survivor, 'RAFT', 'RECOVER', 'FORCE')), /now a new group/);
  assert.match(String(source.ask(survivor, 'GET', moving)), /CLUSTERDOWN|MOVED/);
  // The target's link to the dead leader must time out first.
  source.advance(8000);
  assert.equal(String(source.ask(survivor, 'GET', moving)).split(' ')[2], target.leader.address);
});

test('paused moves stay paused, and FLUSHALL during a move leaves no key behind', () => {
  const [cluster, source, target] = moveUntil('copying', 1, ['--rdb-key-save-delay', '10000']);
  assert.equal(source.ask(source.leader, 'FLUSHALL'), 'OK');
  assert.equal(target.ask(target.leader, 'SHARD', 'PAUSE'), 'OK');
  source.advance(500);
  const { slotCounts } = cluster;
  source.advance(5000);
  assert.deepEqual(cluster.slotCounts, slotCounts);
  assert.ok(slotCounts[1] < 8192);
  assert.equal(source.ask(source.leader, 'SHARD', 'RESUME'), 'OK');
  cluster.balance();
  assert.deepEqual(
    [source, target].map((group) => group.ask(group.leader, 'DBSIZE')),
    [0, 0],
  );
});
