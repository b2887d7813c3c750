/** An idle Raft group does little, and is as quick and as stable as a busy one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SubjectSums } from '../../../topologies/raft/comparison/subject-sums.ts';
import { Consensus } from '../../../topologies/raft/core/consensus.ts';
import { Peers } from '../../../topologies/raft/transport/peers.ts';
import { Group } from './group.ts';

function idleGroup(seed: number): Group {
  const group = new Group(seed);
  group.advance(3000);
  return group;
}

test('idle members tick six times a second and open no connections', (t) => {
  const group = idleGroup(1);
  const ticks = t.mock.method(Consensus.prototype, 'tick').mock;
  const accepts = t.mock.method(Peers.prototype, 'accept').mock;
  group.advance(10_000);
  assert.ok(ticks.callCount() <= 3 * 60, `${ticks.callCount()} ticks`);
  assert.equal(accepts.callCount(), 0);
});

test('an idle leader can stall for 350 ms at any moment without losing a follower', () => {
  const group = idleGroup(2);
  const { leader, members, world } = group;
  const hasLoss = (): boolean => members.some(({ raft }) => raft?.consensus.leader === undefined);
  for (let i = 0; i < 20; i++) {
    leader.machine.pause();
    assert.ok(!world.runUntil(hasLoss, 350_000));
    leader.machine.resume();
    assert.ok(!world.runUntil(hasLoss, 1_000_000 + 10_000 * i));
  }
});

test('an idle leader that falls silent is replaced after at most 1.5 election timeouts', () => {
  for (let seed = 1; seed <= 4; seed++) {
    const { followers, leader, world } = idleGroup(seed);
    leader.machine.pause();
    assert.ok(world.runUntil(() => followers.some(({ raft }) => raft?.isLeading), 1_000_000));
  }
});

test('one stalled save raises the election timeout only during an election', () => {
  const group = idleGroup(3);
  const timeoutsAfter = (ms: number): unknown[] => {
    group.advance(ms);
    return group.members.map(({ raft }) => raft?.consensus.electionTimeoutMs);
  };
  group.followers[0].raft?.transport.latencies.saved(5000, false);
  assert.deepEqual(timeoutsAfter(1000), [600, 600, 600]);
  group.followers[1].raft?.transport.latencies.saved(5000, true);
  assert.ok(timeoutsAfter(1000).every((ms) => Number(ms) >= 3000));
  assert.deepEqual(timeoutsAfter(8000), [600, 600, 600]);
});

test('the comparison idles while a member is down, and resumes when it returns', (t) => {
  const group = idleGroup(4);
  const { followers, leader } = group;
  assert.ok(leader.raft);
  const { comparison, host } = leader.raft;
  // The rests depend on the time that a round takes, which is 0 in the simulator.
  const rounds = t.mock.method(SubjectSums.prototype, 'round').mock;
  const { monotonicUs } = host.engine;
  Object.assign(host.engine, { monotonicUs: () => monotonicUs() + 5000 * rounds.callCount() });
  followers[0].machine.stop();
  group.ask(leader, 'SET', 'k', 1);
  group.advance(3000);
  const before = comparison.passes;
  group.until('a pass ends', () => comparison.passes > before);
  group.advance(11_000);
  assert.equal(comparison.passes, before + 3);
  followers[0].boot();
  group.advance(2000);
  assert.ok(comparison.passes > before + 3);
});
