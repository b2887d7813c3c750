/** What a Raft member does when its disk fails it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinBytes } from '../../../common/base/bytes.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

function count(group: Group, times: number): void {
  const client = group.connect(group.leader);
  for (let i = 0; i < times; i++) assert.equal(typeof group.ask(client, 'INCR', 'n'), 'number');
  client.close();
}

function hasLogged({ machine }: RaftMember, text: string): boolean {
  return machine.lines.some((line) => line.includes(text));
}

/**
 * Commits writes that only the leader and one follower have, then stops both and damages that
 * follower. With the lagging member, it must not form a majority.
 */
function loseWritesOn(
  seed: number,
  damage: (member: RaftMember, group: Group) => () => void,
): void {
  const group = new Group(seed);
  const { leader } = group;
  const [victim, lagging] = group.followers;
  count(group, 5);
  group.advance(500);
  const inflict = damage(victim, group);
  // A member that kept running would remember the follower's log, and tell it what it has lost.
  lagging.machine.stop();
  count(group, 5);
  group.advance(200);
  leader.machine.stop();
  victim.machine.stop();
  inflict();
  victim.boot();
  lagging.boot();
  group.advance(8000);
  assert.match(String(group.ask(lagging, 'GET', 'n')), /^-NOLEADER/);
  leader.boot();
  group.settle();
  leader.machine.stop();
  assert.equal(group.ask(victim, 'GET', 'n'), '10');
}

test('a member with a corrupt record does not vote until it has caught up', () => {
  loseWritesOn(1, (member) => () => member.corrupt('log-', 0.7));
});

test('corruption of the very last entry is not mistaken for a torn tail', () => {
  loseWritesOn(2, (member) => () => {
    const [name, bytes] = [...member.files()].find(([one]) => one.startsWith('log-')) as [
      string,
      Uint8Array,
    ];
    const text = Buffer.from(bytes).toString('latin1');
    member.put(name, Buffer.from(text.replace(/INCR(?![\s\S]*INCR)/, 'DECR'), 'latin1'));
  });
});

test('a member with an empty directory does not vote until it has caught up', () => {
  loseWritesOn(3, (member) => () => member.restore(new Map()));
});

test('a member without log files does not vote until it has caught up', () => {
  loseWritesOn(4, (member) => () => member.loseLog());
});

test('the other members recognize an older copy of a directory', () => {
  const group = new Group(5);
  const { leader } = group;
  const [victim, other] = group.followers;
  const copy = victim.files();
  count(group, 5);
  group.advance(500);
  leader.machine.stop();
  victim.machine.stop();
  victim.restore(copy);
  victim.boot();
  group.advance(3000);
  assert.ok(hasLogged(victim, 'The Raft directory is out of date'));
  assert.equal(group.info(other).raft_leader, '');
  leader.boot();
  group.settle();
  assert.equal(group.ask(victim, 'GET', 'n'), '5');
});

test('a torn tail is cut off, and the member still counts', () => {
  const group = new Group(6);
  const { leader } = group;
  const [victim] = group.followers;
  count(group, 5);
  group.settle();
  leader.machine.stop();
  victim.machine.stop();
  for (const [name, bytes] of victim.files()) {
    if (name.startsWith('log-')) victim.put(name, joinBytes([bytes, bytes.subarray(40, 70)]));
  }
  victim.boot();
  assert.equal(group.ask(group.leader, 'GET', 'n'), '5');
  assert.ok(hasLogged(victim, 'Removing an incomplete write'));
});

test('two members with empty directories form no new group beside the real one', () => {
  const group = new Group(7);
  const { leader, followers } = group;
  count(group, 3);
  group.isolate(leader);
  for (const member of followers) {
    member.machine.stop();
    member.restore(new Map());
    member.boot();
  }
  for (const isHealed of [false, true]) {
    if (isHealed) group.world.wire.healAll();
    group.advance(20_000);
    for (const member of group.members)
      assert.match(String(group.ask(member, 'GET', 'n')), /NOLEADER/);
  }
  // Only an operator can accept what may be lost.
  assert.match(String(group.ask(leader, 'RAFT', 'RECOVER')), /are lost.*Nothing was changed/);
  assert.match(String(group.ask(followers[0], 'RAFT', 'RECOVER', 'FORCE')), /^-ERR Can't recover/);
  assert.match(String(group.ask(leader, 'RAFT', 'RECOVER', 'FORCE')), /is now a new group/);
  group.settle();
  leader.machine.stop();
  assert.equal(group.ask(followers[0], 'GET', 'n'), '3');
});

test('the old members and a recovered group refuse each other', () => {
  const group = new Group(8);
  const { leader, followers } = group;
  assert.match(String(group.ask(leader, 'RAFT', 'RECOVER', 'FORCE')), /the group has a leader/);
  for (const { machine } of followers) machine.stop();
  group.advance(3000);
  group.ask(leader, 'RAFT', 'RECOVER', 'FORCE');
  followers[0].boot();
  assert.equal(group.ask(leader, 'SET', 'k', 1), 'OK');
  group.advance(6000);
  assert.ok(hasLogged(followers[0], 'it belongs to another Raft group'));
  assert.match(String(group.ask(followers[0], 'GET', 'k')), /^-NOLEADER/);
});

test('a group whose directories were all moved starts with a majority', () => {
  const group = new Group(9);
  count(group, 3);
  for (const member of group.members) {
    member.machine.stop();
    member.restore(member.files());
  }
  for (const member of group.members.slice(0, 2)) member.boot();
  group.settle();
  assert.equal(group.ask(group.members[0], 'GET', 'n'), '3');
});

for (const fault of ['full disk', 'failed fsync']) {
  const set = (member: RaftMember, isOn: boolean): void => {
    // Another program takes the space of the reserve too.
    if (fault === 'full disk') member.machine.disk.quotaBytes = isOn ? 0 : Number.POSITIVE_INFINITY;
    else member.isSyncFailing = isOn;
  };

  test(`a leader with a ${fault} hands over, and catches up when the disk works again`, () => {
    const group = new Group(10);
    const old = group.leader;
    set(old, true);
    count(group, 5);
    group.advance(1000);
    assert.notEqual(group.leader, old);
    assert.equal(group.info(old).raft_disk_status, 'err');
    set(old, false);
    group.advance(2000);
    assert.equal(group.info(old).raft_durable_index, group.info(group.leader).raft_last_index);
    old.machine.crash();
    old.boot();
    assert.equal(group.ask(old, 'GET', 'n'), '5');
    assert.equal(group.info(old).raft_standing, 'sound');
  });

  test(`with a ${fault} on a majority, no write is acknowledged`, () => {
    const group = new Group(11);
    const { followers, leader } = group;
    for (const member of followers) set(member, true);
    assert.equal(group.ask(leader, 'INCR', 'n'), undefined);
    const refusal = fault === 'full disk' ? /^-MISCONF/ : /^-NOLEADER/;
    assert.match(String(group.ask(leader, 'INCR', 'n')), refusal);
    for (const member of followers) set(member, false);
    // A member looks for free space twice a second.
    group.advance(1000);
    group.settle();
    assert.equal(group.ask(leader, 'SET', 'k', 1), 'OK');
  });
}

test('a member with a corrupt snapshot gets a new one from the leader', () => {
  const group = new Group(12, { args: ['--raft-log-size', '4096'] });
  const [victim] = group.followers;
  count(group, 60);
  group.advance(500);
  victim.machine.stop();
  victim.corrupt('snapshot-', 0.9);
  victim.boot();
  group.settle();
  assert.ok(hasLogged(victim, 'needs a new snapshot'));
  assert.equal(group.ask(victim, 'DEBUG', 'DIGEST'), group.ask(group.leader, 'DEBUG', 'DIGEST'));
});

test('a corrupt state file stops the start with a message', () => {
  const group = new Group(13);
  const [victim] = group.followers;
  victim.machine.stop();
  victim.corrupt('state', 0.3);
  victim.boot();
  group.until('the member exits', () => !victim.machine.isRunning);
  assert.ok(hasLogged(victim, '/raft/state is corrupt'));
});

test('disk use is bounded while a member is down', () => {
  const group = new Group(14, { args: ['--raft-log-size', '20000'] });
  const { leader } = group;
  const [down] = group.followers;
  const client = group.connect(leader);
  down.machine.stop();
  for (let i = 0; i < 500; i++) {
    group.ask(client, 'SET', 'k', `${i}`.padEnd(1000));
    assert.ok(leader.machine.disk.usedBytes < 80_000, `${leader.machine.disk.usedBytes} bytes`);
  }
  down.boot();
  group.settle();
  assert.equal(group.ask(down, 'DEBUG', 'DIGEST'), group.ask(leader, 'DEBUG', 'DIGEST'));
});

test("a kept file gives way to the leader's snapshot", () => {
  const group = new Group(15, { args: ['--raft-log-size', '20000', '--rdbcompression', 'no'] });
  const [victim] = group.followers;
  const { disk } = victim.machine;
  victim.machine.stop();
  for (let i = 0; i < 20; i++) group.ask(group.leader, 'SET', i, 'x'.repeat(10_000));
  victim.put('divergence.rdb', new Uint8Array(500_000));
  group.isolate(victim);
  victim.boot();
  group.advance(1000);
  disk.quotaBytes = disk.usedBytes + 50_000;
  victim.machine.lines.length = 0;
  group.world.wire.healAll();
  group.until('the snapshot arrives', () => hasLogged(victim, 'Received the Raft snapshot'));
  assert.ok(hasLogged(victim, 'to make room for /raft/snapshot-'));
});
