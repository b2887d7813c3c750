/** A query over all shards, in a simulated cluster: TOY.KEYS must list every key exactly once. */
import './register.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../src/common/base/prng.ts';
import { textOf } from '../../../src/platforms/sim/answer.ts';
import type { ClusterMember } from '../../../src/platforms/sim/cluster/member.ts';
import { isPrimary, TestCluster } from '../../../src/platforms/sim/cluster/testing.ts';
import { RequestClient } from '../../../src/platforms/sim/request-client.ts';
import { serverPort } from '../../../src/platforms/sim/simulation.ts';

/** The tags are in slots 3300, 7365 and 15495: one for each shard. */
const tags = ['b', 'c', 'a'];
const names = tags.flatMap((tag) => Array.from({ length: 8 }, (_, i) => `{${tag}}${i}`));
const all = names.toSorted().join(' ');

function filled(replicasEach: number): TestCluster {
  const cluster = new TestCluster(replicasEach);
  for (const [i, name] of names.entries()) {
    assert.equal(cluster.ask(cluster.members[i >> 3], 'SET', name, 'v'), 'OK');
  }
  return cluster;
}

/** Keeps a query in flight on each node. Returns the replies so far. */
function keepQuerying({ members, world }: TestCluster): string[] {
  const replies: string[] = [];
  const requestClient = new RequestClient(world.addMachine('reader').boot());
  const query = (member: ClusterMember): void =>
    requestClient.ask(member.machine.address, ['TOY.KEYS'], (reply) => {
      replies.push(textOf(reply));
      query(member);
    });
  for (const member of members) query(member);
  return replies;
}

test('no key is missed or repeated while slots move, key by key or atomically', () => {
  const cluster = filled(0);
  const replies = keepQuerying(cluster);
  const random = new Prng(1);
  const ok = (member: ClusterMember, ...words: (string | number)[]): void => {
    assert.equal(cluster.ask(member, ...words), 'OK');
    cluster.advance(1 + random.below(3));
  };
  const id = (member: ClusterMember): string => cluster.ask(member, 'CLUSTER', 'MYID');
  for (let round = 0; round < 6; round++) {
    const [source, target] = [cluster.members[round % 3], cluster.members[(round + 1) % 3]];
    if (round % 2 === 1) {
      ok(source, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 3300, 3300, 'NODE', id(target));
      cluster.until(() => source.cluster?.myself.slots.has(3300) === false);
      continue;
    }
    ok(target, 'CLUSTER', 'SETSLOT', 3300, 'IMPORTING', id(source));
    ok(source, 'CLUSTER', 'SETSLOT', 3300, 'MIGRATING', id(target));
    for (const name of names.slice(0, 8)) {
      ok(source, 'MIGRATE', target.machine.address, serverPort, name, 0, 5000);
    }
    for (const member of [target, source])
      ok(member, 'CLUSTER', 'SETSLOT', 3300, 'NODE', id(target));
  }
  assert.ok(replies.length > 50);
  assert.deepEqual([...new Set(replies)], [all]);
});

test('a query fails while a shard is down, and is complete after the failover', () => {
  const cluster = filled(1);
  const [first, second, , replica] = cluster.members;
  assert.equal(cluster.ask(replica, 'TOY.KEYS'), all);
  first.machine.stop();
  assert.match(cluster.ask(second, 'TOY.KEYS'), /^CLUSTERDOWN Shard \S+ is unreachable$/);
  cluster.until(() => isPrimary(replica));
  cluster.settle();
  assert.equal(cluster.ask(second, 'TOY.KEYS'), all);
});

test("every shard applies the user's key patterns", () => {
  const cluster = filled(0);
  const [first, second] = cluster.members;
  const user = ['ACL', 'SETUSER', 'app', 'on', '>secret', '+@all', '~*1'];
  cluster.ask(first, ...user);
  const requestClient = new RequestClient(cluster.world.addMachine('reader').boot());
  const ask = (...words: string[]): string => {
    let text: string | undefined;
    requestClient.ask(first.machine.address, words, (reply) => {
      text = textOf(reply);
    });
    cluster.until(() => text !== undefined);
    return text!;
  };
  assert.equal(ask('AUTH', 'app', 'secret'), 'OK');
  assert.equal(ask('TOY.KEYS'), 'NOPERM The user is missing on a shard');
  for (const member of cluster.members) cluster.ask(member, ...user);
  assert.equal(ask('TOY.KEYS'), '{a}1 {b}1 {c}1');
  assert.match(ask('SHARDSCOPE', '1'), /^NOPERM SHARDSCOPE requires read access to all keys/);
  assert.equal(cluster.ask(second, 'SHARDSCOPE', '1', 'nonsense'), 'ERR invalid shard request');
});

test('the user that nodes log in with must be able to read all keys of the database', () => {
  const cluster = filled(0);
  const [first] = cluster.members;
  const allow = (...rules: string[]): void => {
    for (const member of cluster.members) {
      assert.equal(cluster.ask(member, 'ACL', 'SETUSER', 'node', ...rules), 'OK');
    }
  };
  allow('on', '>secret', '+@all', '~*1', '(+@all ~* resetdbs)');
  cluster.ask(first, 'CONFIG', 'SET', 'masteruser', 'node', 'masterauth', 'secret');
  assert.match(cluster.ask(first, 'TOY.KEYS'), /NOPERM SHARDSCOPE requires read access to all/);
  allow('(+@all ~* db=0)');
  assert.equal(cluster.ask(first, 'TOY.KEYS'), all);
});

test('a shard that refuses the login is named, and the shared password is used', () => {
  const cluster = filled(0);
  const [first, second] = cluster.members;
  cluster.ask(second, 'CONFIG', 'SET', 'requirepass', 'secret');
  assert.match(cluster.ask(first, 'TOY.KEYS'), /^ERR Shard \S+ refused this node, set masteruser/);
  cluster.ask(first, 'CONFIG', 'SET', 'masterauth', 'secret');
  assert.equal(cluster.ask(first, 'TOY.KEYS'), all);
});
