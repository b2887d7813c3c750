/** Priorities and zones in a Raft group. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Group } from './group.ts';

function groupWith(seed: number, directive: string, values: readonly (string | number)[]): Group {
  const group = new Group(seed, { starts: false });
  for (const [i, member] of group.members.entries()) {
    member.args = [`--${directive}`, String(values[i]), ...member.args];
    member.boot();
  }
  group.settle();
  return group;
}

test('the member with the best priority leads, and leads again after it has been down', () => {
  const group = groupWith(1, 'raft-priority', [30, 20, 10]);
  const [, second, best] = group.members;
  group.advance(6000);
  for (const fail of ['stop', 'crash'] as const) {
    assert.equal(group.leader, best);
    best.machine[fail]();
    group.advance(100);
    assert.equal(group.leader, second);
    best.boot();
    group.advance(3000);
    assert.equal(group.leader, second);
    group.advance(6000);
  }
  assert.equal(group.leader, best);
  assert.equal(group.ask(second, 'CONFIG', 'SET', 'raft-priority', 1), 'OK');
  group.advance(6000);
  assert.equal(group.leader, second);
});

test('a member of priority 0 is neither elected nor handed over to', () => {
  const group = groupWith(2, 'raft-priority', [0, 100, 100]);
  const [remote] = group.members;
  group.advance(1000);
  let wins = 0;
  Object.assign(remote.raft?.leaderRole.elections ?? {}, { onWon: () => wins++ });
  assert.match(String(group.ask(remote, 'RAFT', 'TRANSFER', remote.address)), /raft-priority 0/);
  for (let round = 0; round < 6; round++) {
    const { leader } = group;
    if (round % 3 === 0) leader.machine.signal('SIGTERM');
    else leader.machine[round % 3 === 1 ? 'stop' : 'crash']();
    group.advance(2000);
    assert.equal(group.ask(remote, 'INCR', 'n'), round + 1);
    leader.boot();
    group.settle();
  }
  assert.equal(wins, 0);
});

test('a member of priority 0 with the only complete log passes it on', () => {
  const group = groupWith(3, 'raft-priority', [0, 100, 100]);
  const [remote] = group.members;
  group.advance(1000);
  const { leader } = group;
  const lagging = group.members[leader === group.members[1] ? 2 : 1];
  lagging.machine.stop();
  assert.equal(group.ask(leader, 'SET', 'k', 1), 'OK');
  leader.machine.stop();
  group.advance(5000);
  assert.notEqual(group.info(remote).raft_role, 'leader');
  lagging.boot();
  group.advance(4000);
  assert.equal(group.leader, lagging);
  assert.equal(group.ask(lagging, 'GET', 'k'), '1');
});

test('members warn while one zone holds a majority', () => {
  const group = groupWith(4, 'availability-zone', ['east', 'east', 'west']);
  group.advance(500);
  for (const member of group.members) {
    assert.equal(group.info(member).raft_critical_zone, 'east');
    assert.ok(member.machine.lines.some((line) => line.includes('Zone east has 2 of the 3')));
  }
  group.ask(group.members[0], 'CONFIG', 'SET', 'availability-zone', 'north,\r\n');
  group.advance(500);
  assert.equal(group.info(group.leader).raft_has_critical_zone, '0');
  assert.match(String(group.ask(group.members[2], 'INFO', 'raft')), /priority=100,zone=north___\r/);
});
