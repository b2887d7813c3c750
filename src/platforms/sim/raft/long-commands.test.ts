/** A member whose event loop is busy, as during a long command, is not taken for failed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import { greeting } from '../../../topologies/raft/transport/handshake.ts';
import { frameOf } from '../../../topologies/raft/transport/messages.ts';
import { serverPort } from '../simulation.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

function termsOf(group: Group): string[] {
  return group.members.map((member) => group.info(member).raft_term);
}

/** Returns the virtual time until another member leads. */
function replacementMs(group: Group, old: RaftMember): number {
  const startUs = group.world.nowUs;
  group.until('the leader is replaced', () => {
    return group.members.some((member) => member !== old && member.raft?.isLeading);
  });
  return (group.world.nowUs - startUs) / 1000;
}

test('a busy leader keeps leading, and the requests that waited for it run once', () => {
  const group = new Group(1);
  const { leader } = group;
  const terms = termsOf(group);
  const clients = group.members.map((member) => group.connect(member));
  leader.machine.compute(20_000);
  for (const [i, client] of clients.entries()) client.send(['INCR', `n${i}`]);
  assert.deepEqual(
    clients.flatMap((client) => group.replies(client, 1)),
    [1, 1, 1],
  );
  group.advance(3000);
  assert.deepEqual(termsOf(group), terms);
  assert.doesNotMatch(leader.machine.lines.join('\n'), /The clock of/);
});

test('a leader keeps leading while all followers are busy', () => {
  const group = new Group(2);
  const terms = termsOf(group);
  for (const { machine } of group.followers) machine.compute(4000);
  assert.equal(group.ask(group.leader, 'INCR', 'n'), 1);
  group.advance(3000);
  assert.deepEqual(termsOf(group), terms);
});

test('a leader that stays busy is replaced after 50 election timeouts', () => {
  const group = new Group(3);
  const { leader } = group;
  leader.machine.compute(50_000);
  const ms = replacementMs(group, leader);
  assert.ok(ms > 30_000 && ms < 32_000, `${ms} ms`);
});

test('a busy leader that is killed or partitioned is replaced as soon as an idle one', () => {
  for (const fault of ['kill', 'partition']) {
    const group = new Group(4);
    const { leader } = group;
    leader.machine.compute(20_000);
    group.advance(2000);
    if (fault === 'kill') leader.machine.stop();
    else group.isolate(leader);
    assert.ok(replacementMs(group, leader) < (fault === 'kill' ? 300 : 1200), fault);
  }
});

test('a busy member that has stepped down does not delay the next election', () => {
  const group = new Group(5);
  const { leader } = group;
  leader.raft?.failLeader('the test asked for it');
  group.until('the leader steps down', () => leader.raft?.leader === undefined);
  leader.machine.compute(20_000);
  assert.ok(replacementMs(group, leader) < 1200);
});

test('a stranger cannot signal that the leader is busy', () => {
  const group = new Group(6);
  const { followers, leader } = group;
  const signal = frameOf({ type: 'busy', token: '', term: Number(group.info(leader).raft_term) });
  const { network } = group.world.addMachine('stranger').boot();
  let closed = 0;
  for (const { machine } of followers) {
    let send = (_bytes: Uint8Array): void => {};
    const handler = { received: () => send(signal), drained() {}, closed: () => void closed++ };
    network.connect({ host: machine.address, port: serverPort }, handler, (connection) => {
      assert.ok(!(connection instanceof Failure));
      send = (bytes) => void connection.write(bytes, 0, bytes.length);
      send(greeting);
    });
  }
  group.advance(100);
  assert.equal(closed, 2);
});
