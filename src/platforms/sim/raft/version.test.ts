import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { dataEntry } from '../../../topologies/raft/storage/record.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

function restart(group: Group, member: RaftMember, version: number | undefined): void {
  member.machine.stop();
  member.version = version;
  member.boot();
  group.settle();
}

const versionsOf = (group: Group): string[] =>
  group.members.map((member) => group.info(member).raft_version);

function headingOf(member: RaftMember): string {
  const bytes = member.files().get('state') as Uint8Array;
  return latin1(bytes, 0, bytes.length).split('\n')[0];
}

test('a new group starts at the highest version that all its founders support', () => {
  const group = new Group(1);
  assert.deepEqual(versionsOf(group), ['2', '2', '2']);
  assert.deepEqual(group.members.map(headingOf), Array(3).fill('starling-raft 2'));
  for (const old of [0, 1, 2]) {
    const mixed = new Group(1, { starts: false });
    mixed.members[old].version = 1;
    for (const member of mixed.members) member.boot();
    mixed.settle();
    assert.deepEqual(versionsOf(mixed), ['1', '1', '1']);
  }
});

test('RAFT UPGRADE needs all members up and upgraded, and then keeps earlier releases out', () => {
  const group = new Group(2, { version: 1 });
  const [a, b, c] = group.members;
  for (const member of [a, b]) restart(group, member, undefined);
  assert.match(String(group.ask(a, 'RAFT', 'UPGRADE')), /m3:6379 runs an earlier release/);
  c.machine.stop();
  group.advance(2000);
  assert.match(String(group.ask(a, 'RAFT', 'UPGRADE')), /m3:6379 is down/);
  restart(group, c, undefined);
  group.advance(5000);
  assert.equal(group.info(a).raft_version_possible, '2');
  assert.deepEqual(group.members.map(headingOf), Array(3).fill('starling-raft 1'));
  assert.equal(group.ask(group.followers[0], 'RAFT', 'UPGRADE'), 'OK');
  assert.equal(group.info(group.followers[0]).raft_version, '2');
  group.until('the group has moved up', () => versionsOf(group).join() === '2,2,2');
  assert.deepEqual(group.members.map(headingOf), Array(3).fill('starling-raft 2'));
  c.machine.stop();
  c.restore(new Map());
  c.version = 1;
  c.boot();
  group.advance(3000);
  assert.match(String(c.raft?.whyUnavailable), /has version 2, and one server runs an earlier/);
});

test('a group moves up when every member has waited for its raft-upgrade-delay', () => {
  const group = new Group(3, { version: 1, args: ['--raft-upgrade-delay', '10'] });
  for (const member of group.members) restart(group, member, undefined);
  const [held] = group.followers;
  group.advance(5000);
  assert.equal(group.ask(held, 'CONFIG', 'SET', 'raft-upgrade-delay', '-1'), 'OK');
  group.advance(10_000);
  assert.deepEqual(group.members.map(headingOf), Array(3).fill('starling-raft 1'));
  assert.equal(group.ask(held, 'CONFIG', 'SET', 'raft-upgrade-delay', '10'), 'OK');
  group.until('the group has moved up', () => versionsOf(group).join() === '2,2,2');
});

test('writes that the previous release cannot apply are refused until the group moves up', () => {
  const group = new Group(5, { version: 1 });
  const ask = (line: string): string => String(group.ask(group.leader, ...line.split(' ')));
  const setup = ['CMS.INITBYDIM c 9 2', 'CMS.INCRBY c a 5', 'XADD s 1 f v', 'XGROUP CREATE s g 0'];
  for (const line of [...setup, 'XREADGROUP GROUP g c STREAMS s >', 'XDEL s 1']) ask(line);
  const writes = [
    'CMS.INITBYDIM d 9 2 CELL_SIZE 1',
    'CMS.INITBYPROB p 0.1 0.1 CELL_SIZE 4',
    'CMS.INCRBY c a 1 a -2',
    'XNACK s g FAIL IDS 1 1-0',
    "EVAL return(redis.call('CMS.INCRBY','c','a',-1)) 0",
  ];
  for (const line of writes) assert.match(ask(line), /needs RAFT UPGRADE first/, line);
  assert.equal(ask('CMS.QUERY c a'), '5');
  for (const member of group.members) restart(group, member, undefined);
  group.advance(2000);
  assert.equal(ask('RAFT UPGRADE'), 'OK');
  for (const line of writes) assert.doesNotMatch(ask(line), /^-/, line);
  assert.equal(ask('CMS.QUERY c a'), '3');
  assert.equal(ask('RAFT COMPARE'), '4');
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
