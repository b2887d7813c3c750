/** Copies of directories, clones, moves and new keys; see docs/decisions/raft.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { boot, copyOf, stop } from './copies.ts';
import { Group } from './group.ts';

test('copies do not disturb a group, even while its members restart', () => {
  const group = new Group(1);
  const copy = copyOf(group, 'x', ['--requirepass', 'staging']);
  const { raft_term: term } = group.info(group.leader);
  boot(copy);
  group.advance(2000);
  assert.equal(group.info(group.leader).raft_term, term);
  stop(copy, group);
  boot(copy);
  group.advance(2000);
  boot(group);
  group.settle();
  assert.equal(group.ask(group.leader, 'INCR', 'n'), 1);
  for (const { raft } of copy.members) assert.match(String(raft?.whyUnavailable), /is a copy/);
});

test('a copy that cannot reach its original is refused by the other members', () => {
  const group = new Group(2);
  const [copy] = copyOf(group, 'x').members;
  group.isolate(copy, [group.members[0]]);
  const { raft_term: term } = group.info(group.leader);
  copy.boot();
  group.until('it knows', () => /is a copy/.test(String(copy.raft?.whyUnavailable)));
  assert.equal(group.info(group.leader).raft_term, term);
  assert.doesNotMatch(String(group.ask(group.leader, 'RAFT', 'MEMBERS')), /x1/);
});

test("a copy takes a stopped member's place only on RAFT ADD", () => {
  const group = new Group(6);
  const [copy] = copyOf(group, 'x').members;
  const members = (): string => String(group.ask(group.leader, 'RAFT', 'MEMBERS'));
  group.members[0].machine.stop();
  copy.boot();
  group.advance(8000);
  assert.doesNotMatch(members(), /x1/);
  assert.equal(group.ask(group.leader, 'RAFT', 'ADD', copy.address), 'OK');
  assert.doesNotMatch(members(), /m1/);
  assert.equal(group.ask(copy, 'INCR', 'n'), 1);
});

test('copies that start while the group is down do not capture a member that returns', () => {
  const group = new Group(7);
  const copy = copyOf(group, 'x');
  stop(group);
  for (const member of copy.members.slice(0, 2)) member.boot();
  copy.ask(copy.leader, 'SET', 'n', 100);
  group.members[2].boot();
  group.advance(5000);
  boot(group);
  for (const member of group.members) assert.equal(group.ask(member, 'EXISTS', 'n'), 0);
});

test('raft-clone makes copies independent, once', () => {
  const group = new Group(3);
  group.ask(group.leader, 'SET', 'n', 1);
  const copy = copyOf(group, 'x');
  boot(copy);
  group.advance(1000);
  for (const member of copy.members) member.args = ['--raft-clone', 'staging', ...member.args];
  for (const expected of [2, 3]) {
    stop(copy);
    boot(copy);
    assert.equal(copy.ask(copy.leader, 'INCR', 'n'), expected);
  }
  assert.equal(group.ask(group.leader, 'GET', 'n'), '1');
  const [own, other] = [copy, group].map(({ leader }) => leader.raft?.settings.backup.origin?.tag);
  assert.notEqual(own, other);
});

test('a stopped group moves, and its old machines cannot come back', () => {
  const group = new Group(4);
  group.ask(group.leader, 'SET', 'n', 1);
  stop(group);
  const moved = copyOf(group, 'x');
  boot(moved);
  assert.equal(moved.ask(moved.leader, 'INCR', 'n'), 2);
  moved.advance(1000);
  boot(group);
  moved.advance(3000);
  assert.equal(moved.ask(moved.leader, 'INCR', 'n'), 3);
});

test('RAFT REKEY replies once no member accepts the former key', () => {
  const group = new Group(5);
  for (const member of [group.followers[0], group.leader]) {
    const former = member.raft?.state.key as string;
    assert.equal(group.ask(member, 'RAFT', 'REKEY'), 'OK');
    group.advance(300);
    for (const { raft } of group.members) assert.ok(!raft?.members.key.accepted.includes(former));
  }
});
