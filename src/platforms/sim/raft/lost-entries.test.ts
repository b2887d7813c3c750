/** A Raft member keeps what it has committed, and its vote, whatever happens to the others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Crc64 } from '../../../common/base/crc64.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Lock, Locks } from '../../../common/platform/locks.ts';
import type { Entry } from '../../../topologies/raft/core/protocol.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { controlEntry, dataEntry } from '../../../topologies/raft/storage/record.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

function write(group: Group, key: string, times: number): void {
  const client = group.connect(group.leader);
  for (let i = 0; i < times; i++) assert.equal(typeof group.ask(client, 'INCR', key), 'number');
  client.close();
}

function hasLogged({ machine }: RaftMember, text: string): boolean {
  return machine.lines.some((line) => line.includes(text));
}

/** After 200 later writes, the other members have compacted the entries that differ. */
for (const [how, later] of [
  ['restored in place', 0],
  ['cut at a record', 5],
  ['restored in place', 200],
] as const) {
  test(`with a log ${how} and ${later} later writes, the only good copy is kept`, () => {
    const group = new Group(1, { args: ['--raft-log-size', '4096'] });
    const { leader } = group;
    const [victim, lagging] = group.followers;
    write(group, 'n', 2);
    group.advance(500);
    const copy = victim.files();
    lagging.machine.stop();
    write(group, 'n', 3);
    group.advance(200);
    leader.machine.stop();
    victim.machine.stop();
    for (const name of victim.files().keys()) {
      if (how === 'restored in place' || name.startsWith('log-')) victim.put(name, copy.get(name));
    }
    victim.boot();
    lagging.boot();
    write(group, 'other', later);
    group.advance(500);
    if (later > 100) {
      // The leader then knows the old terms only from its snapshot.
      for (const member of [victim, lagging]) member.machine.stop();
      for (const member of [victim, lagging]) member.boot();
      group.settle();
    }
    const before = leader.files();
    for (let starts = 0; starts < 2; starts++) {
      leader.boot();
      group.advance(3000);
      assert.match(String(group.ask(leader, 'GET', 'n')), /^-NOLEADER.*have lost entry/);
      leader.machine.stop();
    }
    assert.ok(hasLogged(leader, 'Acknowledged writes may exist only on this member'));
    for (const [name, bytes] of before) {
      if (name !== 'state')
        assert.deepEqual(leader.files().get(name)?.slice(0, bytes.length), bytes);
    }
    leader.boot();
    group.advance(3000);
    assert.match(String(group.ask(leader, 'RAFT', 'RECOVER', 'FORCE')), /is now a new group/);
    for (const member of [victim, lagging]) {
      member.machine.stop();
      member.restore(new Map());
      member.boot();
    }
    group.settle();
    assert.equal(group.ask(victim, 'GET', 'n'), '5');
  });
}

test('a member whose snapshot description is corrupt keeps the files and gets a new snapshot', () => {
  const group = new Group(2, { args: ['--raft-log-size', '4096'] });
  const [victim] = group.followers;
  write(group, 'n', 60);
  group.advance(500);
  victim.machine.stop();
  const before = victim.files();
  victim.put(
    'snapshot',
    before.get('snapshot')?.map((byte, at) => (at === 9 ? byte ^ 1 : byte)),
  );
  victim.boot();
  group.advance(100);
  assert.ok(hasLogged(victim, "the file 'snapshot' is corrupt"));
  group.settle();
  for (const [name, bytes] of before) {
    if (/^log-|\.rdb$/.test(name)) assert.deepEqual(victim.files().get(`${name}.damaged`), bytes);
  }
  group.leader.machine.stop();
  assert.equal(group.ask(victim, 'GET', 'n'), '60');
});

test('a power loss at any step of installing a snapshot leaves the member its vote', () => {
  const group = new Group(3, { args: ['--raft-log-size', '4096'] });
  const [victim] = group.followers;
  for (let step = 0, isInstalled = false; !isInstalled; step++) {
    victim.machine.stop();
    write(group, 'n', 80);
    group.advance(300);
    let left = Number.POSITIVE_INFINITY;
    // All operations fail from one on, which leaves the files as a power loss at that step does.
    victim.faultOf = (call, path) => {
      if (call === 'rename' && path.endsWith('snapshot.new')) left = Math.min(left, step);
      if (call === 'write' && path.includes('/log-') && left < step) isInstalled ||= left > 0;
      return --left < 0 ? { failure: new Failure('EIO', 'no power'), doneBytes: 0 } : undefined;
    };
    victim.boot();
    group.until('the power fails', () => left < 0 || isInstalled);
    victim.faultOf = undefined;
    victim.machine.crash();
    victim.boot();
    group.until('the member has started', () => victim.raft !== undefined);
    assert.equal(group.info(victim).raft_standing, 'sound', `step ${step}`);
    group.settle();
  }
});

test('a member warns if its lock is missing, or invisible to other machines', () => {
  const group = new Group(4, { starts: false });
  const results: (Lock | Failure)[] = [
    { sharedFileSystem: 'NFS', isHeld: () => true, outlastEarlierAnswers() {}, release() {} },
    new Failure('EACCES', 'Permission denied'),
  ];
  for (const [i, result] of results.entries()) {
    const locks: Locks = { takeNow: () => result, take: (_path, _detail, done) => done(result) };
    group.members[i].equip = (platform) => ({ ...platform, locks });
  }
  for (const member of group.members) member.boot();
  group.settle();
  const warnings = group.members.map(({ machine }) =>
    machine.lines.filter((line) => /WARNING.*Raft/.test(line)).join(),
  );
  assert.match(warnings[0], /is on NFS, so other machines do not see its lock/);
  assert.match(warnings[1], /Can't lock the Raft directory .*: Permission denied/);
  assert.equal(warnings[2], '');
});

/** Returns the entry with a payload that ends early, and a correct checksum. */
function malformed(entry: Entry): Entry {
  const record = entry.record.slice().fill(0xff, 32, 36);
  const checksum = new Crc64();
  checksum.update(record, 0, record.length - 8);
  checksum.write(record, record.length - 8);
  return { ...entry, record };
}

test('a contradictory message stops no member', () => {
  const group = new Group(5);
  const nothing = { settings: [], writers: [] };
  type At = Pick<Entry, 'index' | 'offset' | 'term'>;
  const cases: ((at: At, raft: Raft) => Entry)[] = [
    (at) => controlEntry({ ...at, term: 0 }, undefined),
    (at) => controlEntry({ ...at, term: at.term + 5 }, undefined),
    (at) => controlEntry({ ...at, term: Number.NaN }, undefined),
    (at) => controlEntry({ ...at, offset: at.offset + 1 }, undefined),
    (at) => malformed(dataEntry(at, [], nothing)),
    (at, { log }) => malformed(controlEntry(at, log.membership)),
  ];
  for (const [i, entryAt] of cases.entries()) {
    for (const isToLeader of [true, false]) {
      group.settle();
      const { followers, leader } = group;
      const [from, to] = (isToLeader ? [followers[0], leader] : [leader, followers[0]]).map(
        ({ raft }) => raft as Raft,
      );
      const { lastIndex: prevLogIndex, lastOffset: offset, lastTerm: term } = to.log;
      const entries = [entryAt({ index: prevLogIndex + 1, offset, term }, to)];
      const fields = {
        term,
        prevLogIndex,
        prevLogTerm: term,
        leaderCommit: prevLogIndex + 1,
        entries,
      };
      from.transport
        .outbound(to.state.id)
        ?.send({ type: 'appendEntries', ...fields, round: 0, isVerified: false });
      group.advance(200);
      assert.ok(
        group.members.every(({ machine }) => machine.isRunning),
        `case ${i}`,
      );
      write(group, 'n', 1);
    }
  }
  group.settle();
  for (const member of group.members) assert.equal(group.ask(member, 'GET', 'n'), '12');
});
