/** The bound on a Raft member's disk use, and a group whose disks are full. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

const kilobyte = 1024;
const megabyte = 1024 * kilobyte;
const keys = 40;
const args = ['--raft-log-size', '256kb', '--rdbcompression', 'no'];

/** Overwrites 5 MB, and returns the most disk space that a member used and the longest wait. */
function overwrite(
  group: Group,
  through: RaftMember,
): { readonly peakBytes: number; readonly longestMs: number } {
  const client = group.connect(through);
  let [peakBytes, longestMs] = [0, 0];
  for (let i = 0; i < 320; i++) {
    const startUs = group.world.nowUs;
    assert.equal(group.ask(client, 'SET', i % keys, String(i).padEnd(16 * kilobyte)), 'OK');
    if (i % 20 === 0)
      assert.match(String(group.ask(through, 'INFO', 'everything')), /raft_log_room/);
    longestMs = Math.max(longestMs, (group.world.nowUs - startUs) / 1000);
    group.advance(5);
    peakBytes = Math.max(peakBytes, ...group.members.map(({ machine }) => machine.disk.usedBytes));
  }
  return { peakBytes, longestMs };
}

/** A snapshot then takes two seconds. */
function slowDown(group: Group, members: readonly RaftMember[]): void {
  for (const member of members) group.ask(member, 'CONFIG', 'SET', 'rdb-key-save-delay', 50_000);
}

/** Two snapshots, the limit of the log, and a margin. */
const boundBytes = 1.15 * (3 * keys * 16 * kilobyte + megabyte);

test('writes slow down while the snapshots are late, so disk use stays bounded', () => {
  const group = new Group(1, { args });
  slowDown(group, group.members);
  const { peakBytes } = overwrite(group, group.leader);
  assert.ok(peakBytes < boundBytes, `${peakBytes} bytes`);
  assert.ok(group.members.some((member) => Number(group.info(member).raft_writes_paused_ms) > 0));
});

test('one member with late snapshots stays within the bound, and slows no write down', () => {
  const group = new Group(2, { args });
  const [slow] = group.followers;
  slowDown(group, [slow]);
  const { longestMs, peakBytes } = overwrite(group, slow);
  // It catches up in bursts, which are in flight before it can report that it is late.
  assert.ok(peakBytes < boundBytes + megabyte, `${peakBytes} bytes`);
  assert.ok(longestMs < 100, `${longestMs} ms`);
  group.settle();
  assert.equal(group.ask(slow, 'DEBUG', 'DIGEST'), group.ask(group.leader, 'DEBUG', 'DIGEST'));
});

/** Adds keys until the equal disks of all members are full. Returns how many were added. */
function fillDisks(group: Group): number {
  const client = group.connect(group.followers[0]);
  for (const { machine } of group.members) machine.disk.quotaBytes = 2 * megabyte;
  for (let i = 0; i < 2000; i++) {
    const reply = group.ask(client, 'SET', i, 'x'.repeat(4 * kilobyte));
    if (reply === 'OK') {
      group.advance(5);
      continue;
    }
    assert.match(String(reply), /^-MISCONF The Raft group is out of disk space/);
    return i;
  }
  throw new Error('the disks did not fill up');
}

function awaitWrites(group: Group): void {
  for (let i = 0; i < 20 && group.ask(group.leader, 'SET', 'k', 1) !== 'OK'; i++)
    group.advance(500);
  group.settle();
  for (const member of group.members) assert.equal(group.ask(member, 'SET', 'k', 2), 'OK');
}

for (const [name, logSize] of [
  ['snapshots', '256kb'],
  ['logs', '16mb'],
]) {
  test(`when the ${name} have filled all disks, reads, DEL, elections and FLUSHALL work`, () => {
    const group = new Group(3, { args: [...args, '--raft-log-size', logSize] });
    group.advance(200);
    const count = fillDisks(group);
    group.advance(3000);
    const old = group.leader;
    assert.equal(group.info(old).raft_disk_status, 'err');
    old.machine.crash();
    old.boot();
    group.advance(3000);
    for (const [i, member] of group.members.entries()) {
      assert.equal(group.ask(member, 'STRLEN', count - 1), 4 * kilobyte);
      assert.equal(group.ask(member, 'DEL', i), 1);
      assert.match(String(group.ask(member, 'SET', 'k', 1)), /^-MISCONF/);
    }
    assert.match(String(group.ask(old, 'EVAL', "redis.call('SET', 'k', 1)", 0)), /^-MISCONF/);
    assert.equal(group.ask(old, 'FLUSHALL'), 'OK');
    awaitWrites(group);
  });
}

test('a group whose disks have no room even for an election answers MISCONF', () => {
  const group = new Group(4, { args });
  group.advance(200);
  for (const { machine } of group.members) machine.disk.quotaBytes = 0;
  group.ask(group.leader, 'SET', 'k', 1);
  group.advance(30_000);
  for (const member of group.members) {
    assert.match(String(group.ask(member, 'SET', 'k', 1)), /^-MISCONF .*out of disk space/);
  }
  for (const { machine } of group.members) machine.disk.quotaBytes = 10 * megabyte;
  group.advance(10_000);
  awaitWrites(group);
});

test('writes resume when the disks have grown', () => {
  const group = new Group(4, { args });
  group.advance(200);
  const count = fillDisks(group);
  for (const { machine } of group.members) machine.disk.quotaBytes = 10 * megabyte;
  awaitWrites(group);
  assert.equal(group.ask(group.leader, 'DBSIZE'), count + 1);
});

test('a trickle of writes does not keep old entries in memory', () => {
  const group = new Group(5);
  const client = group.connect(group.leader);
  for (let i = 0; i < 25; i++) {
    group.ask(client, 'SET', 'k', 'x'.repeat(64 * kilobyte));
    group.advance(1000);
  }
  // Only the offsets of cached entries are known.
  for (const { raft } of group.members) {
    assert.equal(raft?.log.offsetAt(raft.log.lastIndex - 23), undefined);
  }
});

test('the clients of a member with a full disk survive a failover', () => {
  const group = new Group(6, { size: 5 });
  const { leader } = group;
  const [member] = group.followers;
  const client = group.connect(member);
  group.advance(200);
  member.machine.disk.quotaBytes = member.machine.disk.usedBytes;
  assert.equal(group.ask(client, 'INCR', 'n'), 1);
  group.advance(200);
  assert.equal(group.info(member).raft_log_room, 'full');
  leader.machine.pause();
  assert.equal(group.ask(client, 'INCR', 'n'), 2);
});

test('RAFT COMPARE waits only once for a member with a full disk', () => {
  const group = new Group(7, { args: ['--raft-wait-timeout', '1000'] });
  const { leader } = group;
  const [member] = group.followers;
  group.advance(200);
  member.machine.disk.quotaBytes = member.machine.disk.usedBytes;
  group.ask(leader, 'SET', 'k', 1);
  group.advance(200);
  assert.equal(group.info(member).raft_log_room, 'full');
  for (let i = 0; i < 80; i++) group.ask(leader, 'SETRANGE', i, 100 * kilobyte, 'x');
  const startUs = group.world.nowUs;
  const reply = group.ask(leader, 'RAFT', 'COMPARE');
  assert.match(String(reply), new RegExp(`Can't compare all data of ${member.address}:`));
  assert.ok(group.world.nowUs - startUs < 3_000_000);
  member.machine.disk.quotaBytes = 100 * megabyte;
  group.settle();
  assert.equal(group.ask(leader, 'RAFT', 'COMPARE'), 81);
});
