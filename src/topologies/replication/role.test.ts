/** Tests the effects of each role transition, and their order. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  becomeFollower,
  becomeLeader,
  becomePrimary,
  becomeReplica,
  type PrimaryAddress,
  type Role,
  type Transition,
} from './role.ts';

const oldLink = { host: 'old', port: 1 };
const newLink = { host: 'new', port: 2 };
const primary: Role<PrimaryAddress> = { is: 'primary' };
const replica: Role<PrimaryAddress> = { is: 'replica', link: oldLink };
const leader: Role<PrimaryAddress> = { is: 'leader' };
const follower: Role<PrimaryAddress> = { is: 'follower', database: 3 };

const namesOf = ({ effects }: Transition<unknown>): string[] => effects.map((one) => one.do);

test('a promoted replica drops its link and takes a new ID before it accepts writes', () => {
  const names = namesOf(becomePrimary(replica));
  assert.ok(names.includes('dropLink'));
  assert.ok(names.indexOf('dropLink') < names.indexOf('forkHistory'));
  assert.ok(names.indexOf('forkHistory') < names.indexOf('applyRole'));
  assert.ok(names.includes('disconnectReplicas'));
  assert.deepEqual(becomePrimary(primary), { role: primary, effects: [] });
});

test('a new replica stops its old stream first and connects last', () => {
  assert.deepEqual(becomeReplica(primary, newLink).effects[0], { do: 'closeStream' });
  const { effects, role } = becomeReplica(replica, newLink);
  assert.deepEqual(role, { is: 'replica', link: newLink });
  assert.deepEqual(effects[0], { do: 'dropLink', link: oldLink });
  assert.deepEqual(effects.at(-1), { do: 'connect', link: newLink });
});

test('the Raft roles keep the ID, the replicas, blocked clients and replicaof', () => {
  for (const from of [primary, leader]) {
    const transition = becomeFollower(from, 5);
    assert.deepEqual(transition.role, { is: 'follower', database: 5 });
    assert.deepEqual(namesOf(transition), ['closeStream', 'openBacklog', 'applyRole']);
  }
  assert.deepEqual(namesOf(becomeLeader(follower)), ['ownData', 'openBacklog', 'applyRole']);
  assert.equal(namesOf(becomeLeader(leader))[0], 'closeStream');
  assert.deepEqual(becomeFollower(follower, 0), { role: follower, effects: [] });
});

test('a Raft member does not become a primary or a replica', () => {
  for (const from of [leader, follower]) {
    assert.throws(() => becomePrimary(from), /Raft member/);
    assert.throws(() => becomeReplica(from, newLink), /Raft member/);
  }
});
