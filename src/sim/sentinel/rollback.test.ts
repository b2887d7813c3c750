/** A primary restarts with less data before the Sentinels have marked it as down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { playSeed } from '../harness/topology.ts';
import { serverPort } from '../simulation.ts';
import { type DataMember, Group } from './group.ts';
import { sentinels } from './stage.ts';

const keysOf = ({ servers }: Group) =>
  servers.map(({ server }) => server?.engine.keyspace.databases[0].size);

function send(group: Group, { machine }: DataMember, ...words: string[]): void {
  group.order(machine, serverPort, words);
  group.advance(50);
}

/** The primary has two keys. With `older`, its RDB file has one. */
function groupOf(seed: number, from: 'empty' | 'older', ...lines: string[]): Group {
  const group = new Group(seed, { downAfterMs: 30_000, serverLines: () => lines });
  group.settle();
  send(group, group.primary, 'SET', 'saved', '1');
  if (from === 'older') send(group, group.primary, 'SAVE');
  send(group, group.primary, 'SET', 'later', '1');
  return group;
}

function restart(group: Group, member: DataMember): void {
  member.machine.stop();
  member.boot();
  group.until(() => member.server !== undefined);
}

function awaitSuccessor(group: Group, old: DataMember, limitMs: number): void {
  group.until(() => !old.isPrimary && group.isAgreed(), limitMs * 1000);
  group.advance(3000);
}

for (const from of ['empty', 'older'] as const) {
  for (const confirmers of [0, 1]) {
    test(`the best replica replaces an ${from} primary (repl-sync-replicas ${confirmers})`, () => {
      const group = groupOf(1 + confirmers, from, `repl-sync-replicas ${confirmers}`);
      const [old, behind, best] = group.servers;
      send(group, behind, 'CLIENT', 'PAUSE', '300', 'WRITE');
      send(group, old, 'SET', 'last', '1');
      for (const { machine } of [behind, best]) machine.pause();
      restart(group, old);
      send(group, old, 'SET', 'before-the-replicas', '1');
      for (const { machine } of [behind, best]) machine.resume();
      group.until(() => old.server?.replication.startupData.awaitsFailover === true);
      send(group, old, 'SET', 'after-the-replicas', '1');
      awaitSuccessor(group, old, 10_000);
      assert.equal(group.primary, best);
      assert.deepEqual(keysOf(group), [3, 3, 3]);
      assert.match(old.ledger, /before-the-replicas.*after-the-replicas/s);
    });
  }
}

test('a replica that has followed the empty primary is not promoted, despite its priority', () => {
  const group = groupOf(3, 'empty');
  const [old, follower, keeper] = group.servers;
  send(group, follower, 'CONFIG', 'SET', 'replica-on-rollback', 'follow', 'replica-priority', '1');
  keeper.machine.pause();
  restart(group, old);
  group.until(() => !follower.hasKeys);
  keeper.machine.resume();
  awaitSuccessor(group, old, 10_000);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

test('a replica that returns long after the restart causes no failover', () => {
  const group = groupOf(4, 'older');
  const [old, follower, late] = group.servers;
  send(group, follower, 'CONFIG', 'SET', 'replica-on-rollback', 'follow');
  late.machine.pause();
  restart(group, old);
  group.advance(61_000);
  late.machine.resume();
  group.advance(12_000);
  assert.equal(group.primary, old);
  assert.deepEqual(keysOf(group), [1, 1, 1]);
});

test('without a quorum, the replicas follow after a minute', () => {
  const group = groupOf(5, 'empty');
  for (const { machine } of group.sentinels.slice(1)) machine.stop();
  restart(group, group.primary);
  group.advance(55_000);
  assert.deepEqual(keysOf(group), [0, 2, 2]);
  group.advance(10_000);
  assert.deepEqual(keysOf(group), [0, 0, 0]);
});

test('confirmed writes outlast the wait, and the Sentinels adopt a manual promotion', () => {
  const group = groupOf(6, 'empty', 'repl-sync-replicas 1');
  const [old, , chosen] = group.servers;
  for (const { machine } of group.sentinels) machine.stop();
  restart(group, old);
  group.advance(65_000);
  for (const sentinel of group.sentinels) sentinel.boot();
  group.advance(3000);
  send(group, chosen, 'REPLICAOF', 'NO', 'ONE');
  awaitSuccessor(group, old, 10_000);
  assert.equal(group.primary, chosen);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

test('two Sentinels with one ID each warn once, and no other does', () => {
  const group = new Group(7);
  group.settle();
  const [first, second] = group.sentinels.map(({ node }) => node?.sentinel.state);
  assert.ok(first !== undefined && second !== undefined);
  second.myId = first.myId;
  group.advance(10_000);
  const warnings = group.sentinels.map(
    ({ machine }) => machine.lines.filter((line) => line.includes('has the same ID')).length,
  );
  assert.deepEqual(warnings, [1, 1, 0]);
});

test('quick restarts under load lose no confirmed write', () => {
  assert.deepEqual(playSeed(sentinels, 1, 'rollbacks').violations, []);
});
