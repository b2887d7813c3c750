/** MIGRATE from a Raft group. It is the one command with an effect outside the group. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serverPort } from '../simulation.ts';
import { Group } from './group.ts';
import { digestOn, Outsider } from './outsider.ts';

const migrate = ['MIGRATE', 'target', serverPort, 'k', 0, 20_000];

test('MIGRATE moves a key through any member, and an ordinary replica follows', () => {
  const group = new Group(1, { args: ['--repl-diskless-sync-delay', '0'] });
  const target = new Outsider(group, 'target', []);
  const replica = new Outsider(group, 'replica', ['--replicaof', 'm1', `${serverPort}`]);
  group.ask(group.leader, 'SET', 'other', 1);
  for (const member of group.members) {
    group.ask(member, 'SET', 'k', member.name);
    assert.equal(group.ask(member, ...migrate, 'REPLACE'), 'OK');
    assert.deepEqual([group.ask(member, 'GET', 'k'), target.ask('GET', 'k')], [null, member.name]);
  }
  group.advance(1000);
  assert.equal(new Set([...group.members, replica].map(digestOn)).size, 1);
});

test('MIGRATE sends no uncommitted value, and runs once if its leader is replaced first', () => {
  const group = new Group(2);
  const target = new Outsider(group, 'target', []);
  const old = group.leader;
  const [writer, mover] = [group.connect(old), group.connect(old)];
  group.ask(mover, 'SET', 'k', 'committed');
  group.isolate(old);
  writer.send(['SET', 'k', 'ghost']);
  group.advance(50);
  mover.send(migrate);
  group.advance(3000);
  assert.equal(target.ask('GET', 'k'), null);
  writer.close();
  group.world.wire.healAll();
  assert.deepEqual(group.replies(mover, 1), ['OK']);
  assert.deepEqual([group.ask(old, 'GET', 'k'), target.ask('GET', 'k')], [null, 'committed']);
});

test('a leader that steps down during MIGRATE deletes nothing, and the client is closed', () => {
  for (const isForwarded of [false, true]) {
    const group = new Group(3);
    const target = new Outsider(group, 'target', []);
    const old = group.leader;
    const mover = group.connect(isForwarded ? group.followers[0] : old);
    group.ask(mover, 'SET', 'k', 'moved');
    target.machine.pause();
    mover.send(migrate);
    group.advance(300);
    assert.equal(group.ask(old, 'RAFT', 'TRANSFER'), 'OK');
    assert.equal(group.ask(group.leader, 'SET', 'k', 'newer'), 'OK');
    group.advance(300);
    target.machine.resume();
    group.advance(1000);
    assert.deepEqual([mover.take(), mover.isLost], [[], true]);
    assert.equal(target.ask('GET', 'k'), 'moved');
    assert.equal(new Set(group.members.map(digestOn)).size, 1);
    assert.equal(group.ask(old, 'RAFT', 'TRANSFER', old.address), 'OK');
    assert.equal(group.ask(old, 'APPEND', 'k', '!'), 6);
  }
});
