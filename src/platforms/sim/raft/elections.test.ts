/** Who leads a Raft group, and how soon. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Group } from './group.ts';

/** Returns the virtual time until a write through the member succeeds. */
function outageMs(group: Group, fault: () => void): number {
  const client = group.connect(group.followers[0]);
  group.ask(client, 'SET', 'k', 1);
  const startUs = group.world.nowUs;
  fault();
  assert.equal(group.ask(client, 'INCR', 'k'), 2);
  return (group.world.nowUs - startUs) / 1000;
}

test('a killed leader is replaced without waiting for the election timeout', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const group = new Group(seed);
    assert.ok(outageMs(group, () => group.leader.machine.stop()) < 300);
  }
});

test('a paused or partitioned leader is replaced within two election timeouts', () => {
  const [one, other] = [new Group(1), new Group(2)];
  assert.ok(outageMs(one, () => one.leader.machine.pause()) < 1200);
  assert.ok(outageMs(other, () => other.isolate(other.leader)) < 1200);
});

test('a member that returns, or reaches only followers, does not disturb the group', () => {
  const group = new Group(3);
  const { leader } = group;
  const [follower] = group.followers;
  const term = group.info(leader).raft_term;
  for (const from of [group.members, [leader]]) {
    group.isolate(follower, from);
    group.advance(10_000);
    group.world.wire.healAll();
    group.settle();
  }
  assert.deepEqual(
    group.members.map((member) => group.info(member).raft_term),
    [term, term, term],
  );
});

test('a leader that can send but not receive steps down', () => {
  const group = new Group(4);
  const old = group.leader;
  for (const { machine } of group.followers) group.world.wire.cut(machine, old.machine);
  group.advance(4000);
  assert.notEqual(group.info(old).raft_role, 'leader');
  assert.equal(group.ask(group.leader, 'SET', 'k', 1), 'OK');
});

test('RAFT TRANSFER and SIGTERM hand over without an error or a rollback', () => {
  const group = new Group(5);
  const old = group.leader;
  const [next, other] = group.followers;
  group.advance(50);
  const clients = group.members.map((member) => group.connect(member));
  const counts = clients.map(() => 0);
  for (const [i, client] of clients.entries()) {
    client.changed = () => {
      for (const reply of client.take()) {
        assert.equal(reply, ++counts[i]);
        client.send(['INCR', `n${i}`]);
      }
    };
    client.send(['INCR', `n${i}`], ['INCR', `n${i}`]);
  }
  assert.equal(group.ask(other, 'RAFT', 'TRANSFER', next.address), 'OK');
  assert.equal(group.leader, next);
  next.machine.signal('SIGTERM');
  group.until('the leader exits', () => !next.machine.isRunning);
  const before = [...counts];
  group.advance(300);
  for (const [i, member] of group.members.entries()) {
    if (member !== next) assert.ok(!clients[i].isLost && counts[i] > before[i]);
  }
  assert.equal(group.info(old).raft_rollbacks, '0');
  assert.match(JSON.stringify(group.ask(old, 'RAFT', 'ELECTIONS')), /the leader handed over/);
  assert.match(String(group.ask(old, 'RAFT', 'TRANSFER', next.address)), /^-ERR Can't transfer/);
});

test('RAFT CANSTOP and RAFT STATUS say whether a member may be stopped', () => {
  const group = new Group(6);
  const { leader } = group;
  const [one, other] = group.followers;
  group.advance(300);
  assert.equal(group.ask(one, 'RAFT', 'CANSTOP'), 'OK');
  other.machine.stop();
  group.advance(300);
  assert.match(String(group.ask(one, 'RAFT', 'CANSTOP')), /^-ERR Not safe to stop: only 1 of 3/);
  assert.equal(group.ask(leader, 'RAFT', 'CANSTOP', other.address), 'OK');
  const status = (group.ask(leader, 'RAFT', 'STATUS') as string[]).join('\n');
  assert.match(status, new RegExp(`${other.address} .* follower +down +- +yes`));
  assert.match(status, /\(this one\) .* leader +up +0 bytes +NO/);
});

test('reads do not wait for a heartbeat when the follower that confirmed them stalls', () => {
  const group = new Group(8, { args: ['--raft-election-timeout', '5000'] });
  const client = group.connect(group.leader);
  for (const { machine } of [...group.followers, ...group.followers]) {
    group.ask(client, 'GET', 'k');
    machine.pause();
    const startUs = group.world.nowUs;
    assert.equal(group.ask(client, 'GET', 'k'), null);
    assert.ok(group.world.nowUs - startUs < 50_000);
    machine.resume();
  }
});

test('a handover in a healthy group waits for no timeout', () => {
  const group = new Group(9, { args: ['--raft-election-timeout', '5000'] });
  const { leader } = group;
  group.advance(2000);
  const client = group.connect(leader);
  group.ask(client, 'GET', 'k');
  client.send(['RAFT', 'TRANSFER']);
  group.until('the handover begins', () => leader.raft?.leaderRole.transfer.isRunning === true);
  const startUs = group.world.nowUs;
  group.until('the leader steps down', () => leader.raft?.leader === undefined);
  assert.ok(group.world.nowUs - startUs < 20_000);
});
