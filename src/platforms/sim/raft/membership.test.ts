/** How servers join and leave a Raft group. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { FieldWriter } from '../../../topologies/raft/storage/fields.ts';
import { writeSettings } from '../../../topologies/raft/storage/record.ts';
import type { Message } from '../../../topologies/raft/transport/messages.ts';
import { Group } from './group.ts';
import { RaftMember } from './member.ts';

const names = ['m1', 'm2', 'm3'];

function addServer(group: Group, name: string, listed: string[], args: string[] = []): RaftMember {
  const member = new RaftMember(group.world.addMachine(name), listed, args);
  member.boot();
  return member;
}

function votersOf(group: Group): string[] {
  const members = group.leader.raft?.log.membership.members ?? [];
  return members.flatMap(({ address, isVoter }) => (isVoter ? [address.split(':')[0]] : [])).sort();
}

test('a new group serves only when all listed servers are there', () => {
  const group = new Group(1, { starts: false });
  const [one, two, three] = group.members;
  one.boot();
  two.boot();
  group.advance(100);
  assert.equal(group.ask(one, 'PING'), 'PONG');
  assert.match(String(group.ask(one, 'SET', 'k', 1)), /^-NOLEADER .* waiting for m3:6379/);
  three.boot();
  group.settle();
  assert.deepEqual(votersOf(group), names);
});

test('a group of one works, and grows by RAFT ADD while it serves', () => {
  const group = new Group(2, { size: 1 });
  const [first] = group.members;
  assert.equal(group.ask(first, 'SET', 'k', 1), 'OK');
  for (const name of ['m2', 'm3']) {
    const member = addServer(group, name, ['m1']);
    group.members.push(member);
    assert.equal(group.ask(first, 'RAFT', 'ADD', member.address), 'OK');
  }
  group.settle();
  assert.ok(first.machine.lines.some((line) => line.includes('Adding m2:6379 as a Raft learner')));
  first.machine.stop();
  assert.equal(group.ask(group.members[1], 'GET', 'k'), '1');
});

test('a server that lists itself joins if it has the password, and otherwise stays a stranger', () => {
  const group = new Group(3, { args: ['--requirepass', 'secret'] });
  const strangers = [['--requirepass', 'guess'], []].map((args, i) => {
    return addServer(group, `s${i}`, [...names, `s${i}`], args);
  });
  addServer(group, 'm4', [...names, 'm4'], ['--requirepass', 'secret']);
  group.advance(5000);
  assert.deepEqual(votersOf(group), [...names, 'm4']);
  for (const stranger of strangers) assert.equal(group.info(stranger).raft_group_id, '');
  assert.match(group.leader.machine.lines.join(), /Refused a Raft connection .* password/);
});

test('a server cannot join without a password if the default user is disabled', () => {
  const users = ['--user', 'default', 'off', '--user', 'admin', 'on', '>secret', '+@all'];
  const group = new Group(4, { args: users });
  addServer(group, 'stranger', [...names, 'stranger']);
  group.advance(3000);
  assert.deepEqual(votersOf(group), names);
});

test('followers and the leader can be removed, and return only on request', () => {
  const group = new Group(5, { size: 5 });
  const old = group.leader;
  const [follower, staying] = group.followers;
  group.advance(300);
  assert.equal(group.ask(follower, 'RAFT', 'REMOVE', follower.address), 'OK');
  assert.equal(group.ask(staying, 'RAFT', 'REMOVE', String(old.raft?.state.id)), 'OK');
  group.advance(6000);
  assert.equal(votersOf(group).length, 3);
  assert.equal(group.ask(staying, 'SET', 'k', 1), 'OK');
  assert.match(String(group.ask(follower, 'GET', 'k')), /^-NOLEADER .* was removed/);
  assert.equal(group.ask(staying, 'RAFT', 'ADD', follower.address), 'OK');
  group.advance(1000);
  assert.equal(group.ask(follower, 'GET', 'k'), '1');
});

test('a removal that would leave no working majority is refused', () => {
  const group = new Group(6);
  const { leader } = group;
  const [down, up] = group.followers;
  down.machine.stop();
  group.advance(1000);
  assert.match(String(group.ask(leader, 'RAFT', 'REMOVE', up.address)), /no majority that is up/);
  assert.match(String(group.ask(leader, 'RAFT', 'REMOVE', 'x:1')), /No such member/);
  assert.match(String(group.ask(leader, 'RAFT', 'ADD', 'nowhere:1')), /not done within 10 seconds/);
  assert.equal(group.ask(up, 'RAFT', 'REMOVE', down.address), 'OK');
});

test('members keep their IDs when their DNS records and their names change', () => {
  const group = new Group(7);
  const ids = group.members.map((member) => member.raft?.state.id);
  group.ask(group.leader, 'SET', 'k', 1);
  const addresses = group.members.map(({ machine }) => machine.address);
  for (const [i, { machine }] of group.members.entries()) {
    machine.stop();
    machine.address = addresses[(i + 1) % 3];
  }
  for (const member of group.members) member.boot();
  group.settle();
  const listed = ['10.0.9.1:6379', '10.0.9.2:6379', '10.0.9.3:6379'];
  for (const [i, member] of group.members.entries()) {
    member.machine.stop();
    member.machine.address = `10.0.9.${i + 1}`;
    member.args = ['--raft-members', ...listed];
    member.boot();
  }
  group.advance(5000);
  const members = group.leader.raft?.log.membership.members ?? [];
  assert.deepEqual(
    ids.map((id) => members.find((one) => one.id === id)?.address),
    listed,
  );
  assert.equal(group.ask(group.members[0], 'GET', 'k'), '1');
});

/** Replaces a follower by a server that lists these names, and the others by new machines. */
function reuseAddress(group: Group, others: readonly string[]): RaftMember[] {
  const [reused] = group.followers;
  const listed = [reused.name, ...others];
  reused.machine.stop();
  reused.restore(new Map());
  reused.args = ['--raft-members', ...listed.map((name) => `${name}:6379`)];
  reused.boot();
  group.advance(3000);
  return [reused, ...others.map((name) => addServer(group, name, listed))];
}

test("a new group that is given an old member's address stays apart from the old group", () => {
  const group = new Group(8);
  const { leader } = group;
  group.ask(leader, 'SET', 'k', 'old');
  const [reused] = reuseAddress(group, ['n2', 'n3']);
  group.advance(3000);
  assert.equal(group.ask(reused, 'FLUSHALL'), 'OK');
  assert.equal(group.ask(leader, 'GET', 'k'), 'old');
  assert.notEqual(group.info(reused).raft_group_id, group.info(leader).raft_group_id);
});

test('a server that lists only itself neither joins nor replaces a group that lists it', () => {
  const group = new Group(9);
  const [reused] = reuseAddress(group, []);
  assert.match(String(group.ask(reused, 'FLUSHALL')), /^-NOLEADER .* an existing group lists/);
});

test('a member that has missed its removal gets nothing from the leader', () => {
  const group = new Group(10, { size: 4 });
  const { leader } = group;
  // The removed member can connect only until the key has been replaced.
  (leader.raft as Raft).members.key.tick = () => {};
  const [removed] = group.followers;
  removed.machine.stop();
  assert.equal(group.ask(leader, 'RAFT', 'REMOVE', removed.address), 'OK');
  removed.boot();
  const { id } = (leader.raft as Raft).state;
  const term = (leader.raft as Raft).consensus.term;
  const edit = new FieldWriter();
  writeSettings(edit, [['user intruder', 'user intruder on nopass +@all']]);
  const messages: Message[] = [
    { type: 'configure', settings: edit.bytes.slice(0, edit.length) },
    { type: 'order', kind: 'remove', subject: group.followers.at(-1)?.raft?.state.id ?? '' },
    { type: 'order', kind: 'leave', subject: id },
    { type: 'attach', term, attachment: 1 },
  ];
  for (const message of messages) {
    group.until('it is connected', () => removed.raft?.transport.inbound(id) !== undefined);
    removed.raft?.transport.inbound(id)?.send(message);
    group.advance(500);
  }
  assert.equal(group.leader.name, leader.name);
  assert.equal(votersOf(group).length, 3);
  assert.deepEqual(group.ask(leader, 'ACL', 'USERS'), ['default']);
  assert.equal(leader.raft?.leader?.remote.gateways.size, 2);
});

test("a removed member's key is void once all members have a new one, under any ID", () => {
  const group = new Group(11, { size: 5, args: ['--requirepass', 'old'] });
  const { leader } = group;
  const [removed, absent, imitated] = group.followers;
  const admin = group.connect(leader);
  const [{ state }, { term }] = [removed.raft as Raft, (leader.raft as Raft).consensus];
  const { key } = state;
  absent.machine.stop();
  group.ask(admin, 'AUTH', 'old');
  assert.equal(group.ask(admin, 'RAFT', 'REMOVE', removed.address), 'OK');
  group.advance(2000);
  group.ask(admin, 'CONFIG', 'SET', 'requirepass', 'new');
  // A member that was down has neither the new key nor the new password.
  absent.boot();
  group.advance(3000);
  assert.equal(absent.raft?.whyUnready, undefined);
  assert.equal((leader.raft as Raft).consensus.term, term);
  assert.equal(state.key, key);
  for (const { raft } of group.members.filter((member) => member !== removed)) {
    assert.deepEqual(raft?.members.key.accepted, [leader.raft?.state.key]);
    assert.notEqual(raft?.state.key, key);
  }
  Object.assign(state, { id: imitated.raft?.state.id });
  imitated.machine.stop();
  removed.raft?.transport.peers.reconnect();
  group.advance(2000);
  assert.equal(leader.raft?.transport.inbound(state.id)?.id, undefined);
  assert.match(
    removed.raft?.transport.peers.problemAt(leader.address) ?? '',
    /group key is different/,
  );
});

for (const isPasswordChanged of [false, true]) {
  const what = isPasswordChanged ? 'its removal and a new password' : 'its removal';
  test(`a member that has missed ${what} does not report the others as lost`, () => {
    const group = new Group(13);
    const { leader } = group;
    const [removed] = group.followers;
    removed.machine.stop();
    assert.equal(group.ask(leader, 'RAFT', 'REMOVE', removed.address), 'OK');
    group.advance(2000);
    if (isPasswordChanged) group.ask(leader, 'CONFIG', 'SET', 'requirepass', 'new');
    removed.boot();
    group.advance(2000);
    const refusal = new RegExp(`${leader.address}.* not accept this server as a member`);
    assert.match(String(group.ask(removed, 'GET', 'k')), refusal);
    assert.match(String(group.ask(removed, 'RAFT', 'RECOVER')), refusal);
  });
}

test('a member whose directory is from before a change of the key gets the new key', () => {
  const group = new Group(12, { size: 4 });
  const [removed, restored] = group.followers;
  const copy = restored.files();
  assert.equal(group.ask(group.leader, 'RAFT', 'REMOVE', removed.address), 'OK');
  removed.machine.stop();
  group.advance(2000);
  restored.machine.stop();
  restored.restore(copy);
  restored.boot();
  group.settle();
  assert.equal(restored.raft?.state.key, group.leader.raft?.state.key);
});

/** Starts the member, and leaves it no disk space for two seconds. */
function bootOnFullDisk(group: Group, member: RaftMember): void {
  const { disk } = member.machine;
  member.boot();
  disk.quotaBytes = disk.usedBytes;
  group.advance(2000);
  assert.match(member.machine.lines.join(), /Can't save the Raft state/);
  disk.quotaBytes = Number.POSITIVE_INFINITY;
  group.advance(5000);
}

test('a server whose disk is full when it is invited joins once it has space', () => {
  const group = new Group(14);
  bootOnFullDisk(group, new RaftMember(group.world.addMachine('m4'), [...names, 'm4'], []));
  assert.deepEqual(votersOf(group), [...names, 'm4']);
});

test('a member whose disk is full when it is sent a new key takes it once it has space', () => {
  const group = new Group(15);
  const [restored] = group.followers;
  const copy = restored.files();
  assert.equal(group.ask(group.leader, 'RAFT', 'REKEY'), 'OK');
  group.advance(2000);
  restored.machine.stop();
  restored.restore(copy);
  bootOnFullDisk(group, restored);
  assert.equal(restored.raft?.state.key, group.leader.raft?.state.key);
});
