import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Crc64 } from '../../../common/base/crc64.ts';
import { previousRelease, starlingVersion } from '../../../database/engine/version.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { dataEntry } from '../../../topologies/raft/storage/record.ts';
import { ShardedCluster } from '../shards/cluster.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

/** Makes the member's handshakes state a release. */
function pose(member: RaftMember, release: string): void {
  const { transport } = member.raft as Raft;
  const credentials = transport.credentials.bind(transport);
  transport.credentials = (isLocal) => {
    const own = credentials(isLocal);
    return { ...own, identity: { ...own.identity, release } };
  };
  transport.peers.reconnect();
}

test('a member runs beside the previous release, and refuses an older one', () => {
  const group = new Group(1, { args: ['--requirepass', 'secret'] });
  const { followers, leader } = group;
  const isConnected = (release: string): boolean => {
    pose(followers[0], release);
    group.advance(1000);
    return leader.raft?.transport.isResponsive(followers[0].raft?.state.id ?? '') === true;
  };
  for (const release of [previousRelease, '1.0.0']) assert.ok(isConnected(release), release);
  for (const release of ['0.7.0', '']) {
    assert.ok(!isConnected(release));
    const name = release || '0.8.0 or earlier';
    const line = `${name} cannot run beside ${starlingVersion}. Upgrade through ${previousRelease}`;
    for (const { machine } of [leader, followers[0]]) {
      assert.ok(machine.lines.some((one) => one.includes(line)));
    }
  }
});

test('a shard refuses one of an older release, and each link logs that once', () => {
  const cluster = new ShardedCluster(1, 2, { size: 1 });
  const [first, second] = cluster.groups;
  pose(second.leader, '0.7.0');
  cluster.shardOf(first).leader?.gossip.linkTo(cluster.idOf(second)).close();
  cluster.shardOf(second).leader?.gossip.linkTo(cluster.idOf(first)).close();
  first.advance(20_000);
  assert.deepEqual(cluster.shardOf(first).state?.unreachable, [cluster.idOf(second)]);
  for (const { leader } of cluster.groups) {
    const lines = leader.machine.lines.filter((line) => line.includes('0.7.0 cannot run beside'));
    // The second shard also has a link to `cluster-join`.
    assert.equal(lines.length, leader === first.leader ? 1 : 2);
  }
});

for (const [what, kind, settings] of [
  ["'quota app'", 3, [['quota app', '1']]],
  ['version 99', 3, [['version', '99']]],
  ['its kind', 200, []],
] as const) {
  test(`a member exits at an entry of a later release: ${what}`, () => {
    const group = new Group(4);
    const { followers, leader } = group;
    const { applier, consensus, log } = leader.raft as Raft;
    const at = { index: log.lastIndex + 1, term: log.lastTerm, offset: log.lastOffset };
    const entry = dataEntry(at, [], { writers: [], settings });
    const checksum = new Crc64();
    entry.record[3] = kind;
    checksum.update(entry.record, 0, entry.record.length - 8);
    checksum.write(entry.record, entry.record.length - 8);
    consensus.propose(entry);
    applier.executed(at.index);
    group.until('the followers exit', () => followers.every(({ machine }) => !machine.isRunning));
    const line = `does not understand entry ${at.index} of the Raft log (${what})`;
    for (const { machine } of followers) assert.ok(machine.lines.some((it) => it.includes(line)));
  });
}
