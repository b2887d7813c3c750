import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Crc64 } from '../../../common/base/crc64.ts';
import { previousRelease, starlingVersion } from '../../../database/engine/version.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { dataEntry } from '../../../topologies/raft/storage/record.ts';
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
  for (const release of ['', previousRelease, '1.0.0']) assert.ok(isConnected(release), release);
  assert.ok(!isConnected('0.7.0'));
  const line = `0.7.0 cannot run beside ${starlingVersion}. Upgrade through ${previousRelease}`;
  for (const { machine } of [leader, followers[0]]) {
    assert.ok(machine.lines.some((one) => one.includes(line)));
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
