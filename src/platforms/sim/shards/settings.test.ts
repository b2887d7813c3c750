import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Group } from '../raft/group.ts';
import type { RaftMember } from '../raft/member.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

const args = ['--cluster-node-timeout', '500', '--raft-wait-timeout', '1000'];
const small = { size: 1, args };

function libraryOf(name: string, result = name): string {
  const body = `redis.register_function('${name}', function() return '${result}' end)`;
  return `#!lua name=${name}\n${body}`;
}

function ask(group: Group, ...words: string[]): string {
  return String(group.ask(group.leader, ...words.map((word) => latin1Bytes(word))));
}

/** Returns what each leader replies. */
function each(groups: readonly Group[], ...words: string[]): string[] {
  return groups.map((group) => ask(group, ...words));
}

function assertAll(groups: readonly Group[], words: string, expected: string): void {
  assert.deepEqual(
    each(groups, ...words.split(' ')),
    groups.map(() => expected),
  );
}

function cut(group: Group, ...others: Group[]): void {
  const members = others.flatMap((other) => other.members);
  for (const member of group.members) group.isolate(member, members);
}

function usersOf({ server }: RaftMember): string {
  return (server?.engine.acl.users.all() ?? []).map(({ name }) => name).join();
}

test('a change on any member reaches all shards before its reply, and may be repeated', () => {
  const cluster = new ShardedCluster(1, 2, small);
  const large = cluster.add({ size: 3 });
  cluster.balance();
  const { groups } = cluster;
  const members = groups.flatMap((group) => group.members).reverse();
  const everywhere = (...words: string[]): string[] => {
    const request = words.map((word) => latin1Bytes(word));
    return [...new Set(members.map((member) => String(large.ask(member, ...request))))];
  };
  assert.equal(large.ask(large.followers[0], 'FUNCTION', 'LOAD', libraryOf('f')), 'f');
  assertAll(groups, 'FCALL f 0', 'f');
  assert.deepEqual(everywhere('FUNCTION', 'LOAD', libraryOf('f')), ['f']);
  assert.match(ask(large, 'FUNCTION', 'LOAD', libraryOf('f', 'other')), /already exists/);
  const payload = ask(large, 'FUNCTION', 'DUMP');
  assert.deepEqual(everywhere('FUNCTION', 'DELETE', 'f'), ['OK']);
  for (const reply of each(groups, 'FCALL', 'f', '0')) assert.match(reply, /Function not found/);
  assert.deepEqual(everywhere('FUNCTION', 'RESTORE', payload), ['OK']);
  assertAll(groups, 'FCALL f 0', 'f');
  assert.deepEqual(everywhere('FUNCTION', 'FLUSH'), ['OK']);
  assertAll(groups, 'FUNCTION LIST', '');

  assert.deepEqual(everywhere('ACL', 'SETROLE', 'reader', '+get', '~*'), ['OK']);
  assert.deepEqual(everywhere('ACL', 'SETUSER', 'ann', 'on', '>old', 'role=reader'), ['OK']);
  assert.deepEqual(everywhere('ACL', 'SETUSER', 'ann', '<old', '>new', '(+set ~a)'), ['OK']);
  assert.match(ask(large, 'ACL', 'SETUSER', 'ann', '<typo'), /does not exist/);
  assert.equal(ask(large, 'ACL', 'LIST').split('+set').length, 2);
  assertAll(groups, 'AUTH ann new', 'OK');
  assert.match(everywhere('AUTH', 'ann', 'old').join(), /^[^,]*WRONGPASS/);
  assert.deepEqual(everywhere('ACL', 'DELUSER', 'ann'), ['1', '0']);
  assert.deepEqual(everywhere('ACL', 'DELROLE', 'reader'), ['1', '0']);

  assert.deepEqual(everywhere('CONFIG', 'SET', 'hash-max-listpack-entries', '7'), ['OK']);
  assert.equal(ask(groups[1], 'FT.CONFIG', 'SET', 'DEFAULT_DIALECT', '2'), 'OK');
  assertAll(groups, 'CONFIG GET search-default-dialect', 'search-default-dialect,2');
  large.settle();
  assert.deepEqual(everywhere('CONFIG', 'GET', 'hash-max-listpack-entries'), [
    'hash-max-listpack-entries,7',
  ]);
  assert.equal(ask(groups[1], 'CONFIG', 'SET', 'requirepass', 'secret'), 'OK');
  large.settle();
  assert.deepEqual(everywhere('AUTH', 'secret'), ['OK']);
  assert.deepEqual(new Set(members.map(usersOf)), new Set(['default']));
  assert.deepEqual(large.alarms, []);

  const client = large.connect(large.leader);
  assert.equal(large.ask(client, 'AUTH', 'secret'), 'OK');
  large.isolate(large.leader, members);
  assert.notEqual(large.ask(client, 'CONFIG', 'SET', 'timeout', '900'), 'OK');
});

test('one shard is like a plain group, and a second refuses what cannot span shards', () => {
  const cluster = new ShardedCluster(2, 1, small);
  const [first] = cluster.groups;
  const mixed = ['CONFIG', 'SET', 'timeout', '900', 'loglevel', 'notice'];
  const script = "return redis.call('FT.CONFIG', 'SET', 'DEFAULT_DIALECT', '2')";
  const client = first.connect(first.leader);
  client.send(['MULTI'], ['ACL', 'SETUSER', 'ann'], ['EXEC'], ['MULTI'], ['ACL', 'DELUSER', 'ann']);
  assert.equal(first.replies(client, 5).join(), 'OK,QUEUED,OK,OK,QUEUED');
  assert.equal(ask(first, ...mixed), 'OK');
  assert.match(ask(first, 'FUNCTION', 'DELETE', 'f'), /Library not found/);
  const sha = ask(first, 'SCRIPT', 'LOAD', 'return 1');
  const second = cluster.add();
  cluster.balance();
  assert.match(String(first.ask(client, 'EXEC')), /EXECABORT.*cannot span shards/);
  client.send(['MULTI'], ['FUNCTION', 'FLUSH'], ['DISCARD']);
  assert.match(String(first.replies(client, 3)[1]), /cannot span shards/);
  assert.match(ask(second, 'EVAL', script, '0'), /cannot span shards/);
  assert.match(ask(second, ...mixed), /CONFIG SET of their own/);
  assert.equal(ask(second, 'CONFIG', 'SET', 'loglevel', 'notice'), 'OK');
  assertAll(cluster.groups, 'CONFIG GET search-default-dialect', 'search-default-dialect,1');
  assertAll(cluster.groups, 'CONFIG GET timeout', 'timeout,900');
  assertAll(cluster.groups, 'ACL USERS', 'ann,default');
  assert.match(String(cluster.ask('EVALSHA', sha, '1', keyIn(16_000))), /NOSCRIPT/);
  assert.equal(String(cluster.ask('EVALSHA', sha, '1', keyIn(0, 100))), '1');
});

test("a new shard serves nobody with its own users, and gets the cluster's", () => {
  const cluster = new ShardedCluster(3, 1, small);
  const [first] = cluster.groups;
  assert.equal(ask(first, 'FUNCTION', 'LOAD', libraryOf('f')), 'f');
  assert.equal(ask(first, 'ACL', 'SETUSER', 'ann', 'on', '>right', '+@all'), 'OK');
  const own = ['--user', 'ann', 'on', '>own', '+@all', '--user', 'bob', 'on', 'nopass'];
  const second = cluster.add({ starts: false, args: own });
  cut(second, first);
  second.members[0].boot();
  const client = second.connect(second.leader);
  assert.equal(second.ask(client, 'AUTH', 'ann', 'own'), 'OK');
  assert.match(String(second.ask(client, 'EVAL', 'return 1', '0')), /CLUSTERDOWN/);
  assert.match(String(second.ask(client, 'SHARD', 'STATUS')), /not in a cluster yet/);
  cluster.world.wire.healAll();
  const { leader: shardLeader } = cluster.shardOf(first);
  first.until('a move runs', () => shardLeader?.moves.export !== undefined);
  assert.equal(ask(first, 'FUNCTION', 'LOAD', libraryOf('g')), 'g');
  assertAll(cluster.groups, 'FCALL g 0', 'g');
  cluster.balance();
  assert.ok(client.isLost);
  assertAll(cluster.groups, 'ACL USERS', 'ann,default');
  assertAll(cluster.groups, 'AUTH ann right', 'OK');
  assertAll(cluster.groups, 'FCALL f 0', 'f');
});

test('a shard that was cut off catches up, and the role moves with the latest version', () => {
  const cluster = new ShardedCluster(4, 3, small);
  const [first, second, third] = cluster.groups;
  assert.equal(ask(third, 'ACL', 'SETUSER', 'ann', 'on', 'nopass', '+@all'), 'OK');
  assert.equal(ask(third, 'ACL', 'SETUSER', 'bob'), 'OK');
  const client = second.connect(second.leader);
  assert.equal(second.ask(client, 'AUTH', 'ann', 'any'), 'OK');
  cut(second, first, third);
  const revocations = ['ACL SETUSER ann -set', 'ACL DELUSER ann bob', 'ACL DELUSER ann'];
  for (const line of [...revocations, 'CONFIG SET requirepass ']) {
    assert.match(ask(third, ...line.split(' ')), /was made, but shard \w+ is unreachable/);
  }
  assert.equal(ask(third, 'CONFIG', 'SET', 'timeout', '900'), 'OK');
  assert.equal(ask(third, 'ACL', 'SETUSER', 'ann', 'on', 'nopass', '+@all'), 'OK');
  assert.match(ask(second, 'ACL', 'SETUSER', 'bob', 'on'), /controller.*unreachable/);
  assert.equal(ask(second, 'EVAL', 'return 1', '0'), '1');
  cluster.world.wire.healAll();
  assert.equal(ask(first, 'SHARD', 'REMOVE', cluster.idOf(first)), 'OK');
  cluster.balance();
  assert.ok(client.isLost, 'the user is another one');
  assert.equal(ask(second, 'ACL', 'SETUSER', 'cy'), 'OK');
  assertAll([second, third], 'ACL USERS', 'ann,cy,default');
  first.advance(2000);
  assert.match(ask(first, 'ACL', 'SETUSER', 'bob'), /was removed/);
});

test('a shard that takes the role by force first gets the changes that it has missed', () => {
  const cluster = new ShardedCluster(5, 3, small);
  const [first, second, third] = cluster.groups;
  assert.equal(ask(first, 'ACL', 'SETUSER', 'ann'), 'OK');
  cut(second, first, third);
  assert.match(ask(first, 'ACL', 'DELUSER', 'ann'), /was made/);
  cut(first, third);
  // The old controller counts more versions than the others ever see.
  for (const name of ['ann', 'x', 'y']) assert.equal(ask(first, 'ACL', 'SETUSER', name), 'OK');
  cluster.world.wire.healAll();
  cut(first, second, third);
  assert.equal(ask(second, 'SHARD', 'REMOVE', cluster.idOf(first), 'FORCE'), 'OK');
  assert.equal(ask(second, 'ACL', 'SETUSER', 'bob'), 'OK');
  cluster.world.wire.healAll();
  first.advance(5000);
  assertAll([second, third], 'ACL USERS', 'bob,default');
});

test('a recovered controller serves only with the changes that it had forgotten', () => {
  const cluster = new ShardedCluster(6, 1, { args });
  const [first] = cluster.groups;
  const second = cluster.add({ size: 1 });
  cluster.balance();
  assert.equal(ask(second, 'ACL', 'SETUSER', 'ann', 'on', 'nopass', '+@all', '~*'), 'OK');
  first.settle();
  const [survivor] = first.followers;
  first.isolate(survivor);
  assert.equal(ask(second, 'ACL', 'DELUSER', 'ann'), '1');
  for (const { machine } of first.members) if (machine !== survivor.machine) machine.crash();
  cut(first, second);
  first.advance(3000);
  assert.match(String(first.ask(survivor, 'RAFT', 'RECOVER', 'FORCE')), /now a new group/);
  assert.ok(cluster.shardOf(first).admission.isClosed, 'from the moment at which it leads');
  const client = first.connect(first.leader);
  assert.equal(first.ask(client, 'AUTH', 'ann', 'any'), 'OK');
  assert.match(String(first.ask(client, 'EVAL', 'return 1', '0')), /CLUSTERDOWN/);
  assert.match(String(first.ask(client, 'ACL', 'SETUSER', 'x')), /does not have them yet/);
  cluster.world.wire.healAll();
  first.until('the shard serves', () => cluster.shardOf(first).isVerified);
  assert.equal(usersOf(survivor), 'default');
  assert.equal(ask(first, 'ACL', 'SETUSER', 'bob'), 'OK');
  assert.ok(client.isLost);
  assertAll(cluster.groups, 'ACL USERS', 'bob,default');
});

test('a shard that cannot take a change is reported, and takes no slots', () => {
  const cluster = new ShardedCluster(7, 2, small);
  const [first, second] = cluster.groups;
  let refusal: string | undefined = 'not here';
  second.leader.server?.config.onApply(['timeout'], () => refusal);
  assert.match(ask(first, 'CONFIG', 'SET', 'timeout', '900'), /was made, but shard \w+ lacks it/);
  assert.match(ask(first, 'SHARD', 'STATUS'), /can't take the cluster's settings/);
  assert.equal(ask(first, 'SHARD', 'REMOVE', cluster.idOf(first)), 'OK');
  first.advance(3000);
  assert.deepEqual(cluster.slotCounts, [8192, 8192]);
  refusal = undefined;
  cluster.balance();
  assert.equal(ask(second, 'CONFIG', 'GET', 'timeout'), 'timeout,900');
});

test("a member's ACL file and edited configuration change the whole cluster", () => {
  const cluster = new ShardedCluster(8, 1, small);
  const second = cluster.add({ starts: false, args: ['--aclfile', 'users.acl'] });
  const [member] = second.members;
  let users = '';
  member.equip = (platform) => {
    const loadTextNow = (path: string) =>
      path.endsWith('users.acl') ? users : platform.disk.loadTextNow(path);
    const disk = new Proxy(platform.disk, {
      get(target, name) {
        const found = name === 'loadTextNow' ? loadTextNow : Reflect.get(target, name);
        return typeof found === 'function' ? found.bind(target) : found;
      },
    });
    return { ...platform, disk };
  };
  member.boot();
  cluster.balance();
  users = 'user ann nonsense\n';
  assert.match(ask(second, 'ACL', 'LOAD'), /users.acl:1/);
  users = 'user ann on nopass\n';
  assert.equal(ask(second, 'ACL', 'LOAD'), 'OK');
  assertAll(cluster.groups, 'ACL USERS', 'ann,default');
  member.machine.crash();
  member.args = ['--timeout', '900', ...member.args];
  member.boot();
  second.until('the edit has arrived', () => {
    return cluster.groups.every(({ members }) => members[0].server?.config.integer('timeout'));
  });
  assert.equal(ask(cluster.groups[0], 'CONFIG', 'SET', 'timeout', '800'), 'OK');
  second.advance(3000);
  assertAll(cluster.groups, 'CONFIG GET timeout', 'timeout,800');
});

test('a user is removed once the members of all shards have dropped its line', () => {
  const app = ['--user', 'app', 'on'];
  const cluster = new ShardedCluster(9, 2, { size: 1, args: [...args, ...app] });
  for (const { members } of cluster.groups) {
    const [member] = members;
    assertAll(cluster.groups, 'ACL USERS', 'app,default');
    member.machine.crash();
    member.args = member.args.toSpliced(member.args.indexOf('--user'), app.length);
    member.boot();
    cluster.groups[0].advance(8000);
  }
  assertAll(cluster.groups, 'ACL USERS', 'default');
});

test('a line that a later member adds does not revive a deleted user', () => {
  const cluster = new ShardedCluster(9, 1, small);
  assert.equal(cluster.ask('ACL', 'SETUSER', 'ann'), 'OK');
  assert.equal(cluster.ask('ACL', 'DELUSER', 'ann'), 1);
  const [member] = cluster.add().members;
  cluster.balance();
  member.machine.crash();
  member.args = ['--user', 'ann', 'on', '--user', 'bob', 'on', ...member.args];
  member.boot();
  cluster.groups[0].advance(4000);
  assertAll(cluster.groups, 'ACL USERS', 'bob,default');
  assert.match(member.machine.lines.join(), /Ignoring the configured user ann/);
  member.machine.crash();
  member.args = ['--user', 'ann', '&*', ...member.args.slice(2)];
  member.boot();
  cluster.groups[0].advance(4000);
  assertAll(cluster.groups, 'ACL USERS', 'bob,default');
  assert.equal(cluster.ask('ACL', 'SETUSER', 'ann'), 'OK');
  assertAll(cluster.groups, 'ACL USERS', 'ann,bob,default');
});
