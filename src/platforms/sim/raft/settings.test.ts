/** Users and shared directives: their order in the log, restarts, and edits of a member's files. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import type { Answer } from '../answer.ts';
import type { PipelinedClient } from '../pipelined-client.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';
import { Outsider } from './outsider.ts';

/** Sends the lines as one pipeline. */
function run(group: Group, client: PipelinedClient, ...lines: readonly string[]): Answer[] {
  client.send(...lines.map((line) => line.split(' ')));
  return group.replies(client, lines.length);
}

function runOn(group: Group, member: RaftMember, ...lines: readonly string[]): Answer[] {
  const client = group.connect(member);
  const replies = run(group, client, ...lines);
  client.close();
  return replies;
}

function restart(group: Group, member: RaftMember, args?: readonly string[]): void {
  member.machine.stop();
  if (args !== undefined) member.args = [...args, ...member.args.slice(-4)];
  member.boot();
  group.settle();
  group.advance(1000);
}

function writeAclFile({ machine: { disk } }: RaftMember, text: string): void {
  const inode = disk.open('/users.acl', 'write');
  assert.ok(!(inode instanceof Failure));
  inode.write(0, latin1Bytes(text), 0, text.length);
}

const usersOf = ({ server }: RaftMember): string => server?.engine.acl.users.text ?? 'stopped';

function assertSameUsers(group: Group): void {
  group.settle();
  for (const member of group.members) assert.equal(usersOf(member), usersOf(group.leader));
}

/** Logs a setting that no command would produce. */
function plant(group: Group, name: string, value: string): void {
  const raft = group.leader.raft as Raft;
  raft.event(() => raft.settings.set(name, value));
  group.advance(300);
}

const replays = {
  'hll-sparse-max-bytes': ['0', '3000', 'PFADD KEY a b c', 'STRLEN KEY'],
  'stream-idmp-maxsize': ['1', '100', 'XADD KEY IDMP producer 1 * f v', 'XINFO STREAM KEY'],
  'hash-max-listpack-entries': ['1', '128', 'HSET KEY a 1 b 2', 'OBJECT ENCODING KEY'],
};

for (const [name, [other, usual, write, read]] of Object.entries(replays)) {
  test(`each write is replayed with the ${name} that it ran with`, () => {
    const group = new Group(1);
    const { followers, leader } = group;
    const keys = ['alone', 'piped', 'queued', 'before', 'after'];
    const [alone, piped, queued, before, after] = keys.map((key) => write.replace('KEY', key));
    const [change, undo] = [other, usual].map((value) => `CONFIG SET ${name} ${value}`);
    for (const line of [change, alone, undo]) runOn(group, leader, line);
    runOn(group, leader, change, piped, undo);
    runOn(group, leader, 'MULTI', before, change, queued, undo, after, 'EXEC');
    const reads = ['RAFT STALEREADS', ...keys.map((key) => read.replace('KEY', key))];
    const expected = runOn(group, leader, ...reads);
    assert.notDeepEqual(expected[1], expected[5]);
    restart(group, followers[0]);
    for (const member of followers) assert.deepEqual(runOn(group, member, ...reads), expected);
  });
}

test('a restarted member indexes documents with the search-min-stem-len of the group', () => {
  const group = new Group(2);
  const { followers, leader } = group;
  const lines = ['CONFIG SET search-min-stem-len 8', 'FT.CREATE i SCHEMA t TEXT'];
  lines.push('HSET whole t running', 'HSET stemmed t connecting');
  for (const line of lines) runOn(group, leader, line);
  restart(group, followers[0]);
  for (const member of group.members) {
    const replies = runOn(group, member, 'RAFT STALEREADS', 'FT.SEARCH i run|connect NOCONTENT');
    assert.deepEqual(replies, ['OK', [1, 'stemmed']]);
  }
});

test('a restarting member never accepts a password that its log revokes', () => {
  const group = new Group(3, { args: ['--requirepass', 'old'] });
  const [member] = group.followers;
  runOn(group, group.leader, 'AUTH old', 'CONFIG SET requirepass new');
  group.advance(500);
  member.machine.stop();
  group.isolate(member);
  member.boot();
  group.until('it has loaded its data', () => {
    const user = member.server?.engine.acl.users.default;
    assert.notEqual(user?.knows(latin1Bytes('old')), true);
    return member.raft?.applier.isReadable === true;
  });
  assert.equal(group.ask(member, 'AUTH', 'new'), 'OK');
});

test('a login with a password that was revoked meanwhile ends when the member learns of it', () => {
  const group = new Group(4, { args: ['--requirepass', 'old'] });
  const [member] = group.followers;
  const honest = group.connect(member);
  run(group, honest, 'AUTH old');
  group.isolate(member);
  runOn(group, group.leader, 'AUTH old', 'CONFIG SET requirepass new');
  group.advance(3000);
  const [late, guessing] = [group.connect(member), group.connect(member)];
  for (const client of [late, guessing]) assert.deepEqual(run(group, client, 'AUTH old'), ['OK']);
  group.world.wire.healAll();
  group.settle();
  assert.match(String(run(group, late, 'CONFIG GET requirepass')), /^-NOAUTH/);
  const replies = run(group, guessing, 'AUTH guess', 'CONFIG GET requirepass');
  assert.match(String(replies[1]), /^-NOAUTH/);
  assert.deepEqual(run(group, honest, 'CONFIG GET requirepass'), [['requirepass', 'new']]);
});

test('a replica that logged in with a revoked password gets no later writes', () => {
  const group = new Group(16, {
    args: ['--requirepass', 'old', '--repl-diskless-sync-delay', '0'],
  });
  const [member] = group.followers;
  const follow = (name: string): Outsider => {
    const args = ['--masterauth', 'old', '--replicaof', member.name, '6379'];
    const replica = new Outsider(group, name, args);
    group.until('it is in sync', () => /link_status:up/.test(String(replica.ask('INFO'))));
    return replica;
  };
  const honest = follow('honest');
  group.isolate(member);
  runOn(group, group.leader, 'AUTH old', 'CONFIG SET requirepass new', 'SET secret v');
  group.advance(3000);
  const late = follow('late');
  group.world.wire.healAll();
  group.settle();
  group.advance(3000);
  assert.deepEqual([honest.ask('GET', 'secret'), late.ask('GET', 'secret')], ['v', null]);
});

test('replicas that connected without a password stay connected when one is set', () => {
  const group = new Group(17, { args: ['--repl-diskless-sync-delay', '0'] });
  const replicas = [group.leader, group.followers[0]].map(({ name }) => {
    return new Outsider(group, `of-${name}`, ['--replicaof', name, '6379']);
  });
  group.advance(2000);
  runOn(group, group.leader, 'CONFIG SET requirepass new', 'SET k v');
  group.advance(1000);
  for (const replica of replicas) assert.equal(replica.ask('GET', 'k'), 'v');
});

test('a deposed leader does not admit a client to a group that now has a password', () => {
  const group = new Group(15, { args: ['--raft-election-timeout', '3000'] });
  const old = group.leader;
  const earlier = group.connect(old);
  run(group, earlier, 'GET k');
  group.isolate(old);
  old.machine.pause();
  runOn(group, group.leader, 'CONFIG SET requirepass new');
  old.machine.resume();
  const late = group.connect(old);
  late.send(['GET', 'k']);
  group.advance(100);
  assert.equal(old.raft?.isLeading, true);
  group.world.wire.healAll();
  assert.match(String(group.replies(late, 1)), /^-NOAUTH/);
  assert.deepEqual(run(group, earlier, 'GET k'), [null]);
});

test('every ACL rule that is accepted reaches all members', () => {
  const group = new Group(5);
  const client = group.connect(group.leader);
  const random = new Prng(5);
  const starts = ['+select|', '+get|', '~', '%R~', '&', '>', '(~', '(+select|', 'role=', 'db=', ''];
  const pieces = [...' \t\n\r\0()"\'\\|*,\xa0\x85', '0', 'r', '+get'];
  const piece = (): string => random.pick(pieces);
  assert.match(String(group.ask(client, 'ACL', 'SETUSER', 'app', '+select|0 1')), /Syntax error/);
  for (let i = 0; i < 600; i++) {
    const rule = random.pick(starts) + Array.from({ length: random.below(4) }, piece).join('');
    const name = `r${random.chance(0.2) ? piece() : ''}`;
    const words = ['ACL', random.pick(['SETUSER', 'SETROLE']), name, rule];
    client.send(words.map((word) => latin1Bytes(word)));
  }
  group.replies(client, 600);
  run(group, client, 'ACL SETROLE unused +get');
  run(group, client, 'ACL DELROLE unused');
  assertSameUsers(group);
  restart(group, group.followers[0]);
  assertSameUsers(group);
  for (const { machine } of group.members) assert.doesNotMatch(machine.lines.join(), /Can't apply/);
});

test('a rule with a space that version 1 has logged is dropped, and later changes apply', () => {
  const group = new Group(6);
  const { followers } = group;
  plant(group, 'version', '1');
  plant(
    group,
    'user app',
    'user app on nopass ~* -@all +select|0 1 +get (-@all +get|a b) (-@all +select|1\t2)',
  );
  plant(group, 'rest of', 'rest of a line');
  runOn(group, group.leader, 'ACL SETUSER default off');
  group.settle();
  for (const member of followers) {
    assert.match(usersOf(member), /^user app on .* -@all \+get \(.*\nuser default off /);
    assert.doesNotMatch(usersOf(member), /\|/);
  }
});

for (const [name, value] of [
  ['user app', 'user app on nopass +@all +nonsense'],
  ['config maxmemory-policy', 'nonsense'],
  [`script ${'0'.repeat(40)}`, 'knot Lua'],
]) {
  test(`a member that cannot apply '${name.slice(0, 23)}' stops applying and must not lead`, () => {
    const group = new Group(7);
    const [member] = group.followers;
    runOn(group, group.leader, 'ACL SETUSER app on nopass +@all');
    plant(group, name, value);
    assert.match(member.machine.lines.join(), /Can't apply the Raft log at entry/);
    assert.equal(member.raft?.consensus.mayLead, false);
    assert.notEqual(member.raft?.whyUnready, undefined);
    assert.equal(usersOf(member).includes('user app off'), name === 'user app');
  });
}

test('what a configuration omits is not an edit, and neither is stating it again', () => {
  const args = ['--requirepass', 'pw', '--maxmemory', '1gb', '--user', 'app', 'on', '>a', '+@all'];
  const group = new Group(8, { args });
  const [member] = group.followers;
  const users = usersOf(member);
  const limit = (): Answer => runOn(group, group.leader, 'AUTH pw', 'CONFIG GET maxmemory')[1];
  restart(group, member, []);
  for (const one of group.members) assert.equal(usersOf(one), users);
  assert.deepEqual(limit(), ['maxmemory', `${2 ** 30}`]);
  runOn(group, member, 'AUTH pw', 'CONFIG SET maxmemory 2gb', 'ACL DELUSER app');
  restart(group, member, args);
  assert.deepEqual(limit(), ['maxmemory', `${2 ** 31}`]);
  assert.doesNotMatch(usersOf(group.leader), /user app/);
});

test('a group has cache-prefixes only once it is set, so older members can join until then', () => {
  const group = new Group(8);
  const values = (): unknown[] => {
    group.advance(4000);
    return group.members.flatMap(({ raft, server }) => [
      raft?.settings.get('config cache-prefixes'),
      server?.engine.keyspace.settings.cachePrefixes,
    ]);
  };
  assert.deepEqual(new Set(values()), new Set([undefined, '']));
  const [member] = group.followers;
  restart(group, member, ['--cache-prefixes', 'a:', 'b:']);
  assert.deepEqual(new Set(values()), new Set(['a: b:']));
  restart(group, member, []);
  assert.deepEqual(new Set(values()), new Set(['']));
  assert.deepEqual(runOn(group, member, 'CONFIG SET cache-prefixes c:'), ['OK']);
  restart(group, member, []);
  assert.deepEqual(new Set(values()), new Set(['c:']));
});

test('what no configuration states any longer is removed, except for passwords', () => {
  const app = ['--role', 'r', '+get', '--user', 'app', 'on', '>a', 'role=r'];
  const args = ['--requirepass', 'pw', '--maxmemory', '1gb', '--timeout', '900', ...app];
  const group = new Group(8, { args });
  const ask = (line: string): string => {
    group.advance(4000);
    return String(runOn(group, group.leader, 'AUTH pw', line));
  };
  assert.equal(ask('ACL SETUSER other on'), 'OK,OK');
  assert.equal(ask('CONFIG SET timeout 800'), 'OK,OK');
  const [last, ...others] = group.members;
  for (const member of others) restart(group, member, []);
  assert.equal(ask('ACL USERS'), 'OK,app,default,other');
  last.machine.stop();
  group.advance(10_000);
  assert.equal(ask('ACL USERS'), 'OK,app,default,other');
  last.args = last.args.slice(-4);
  last.boot();
  group.settle();
  assert.equal(ask('ACL USERS'), 'OK,default,other');
  assert.equal(ask('CONFIG GET maxmemory'), 'OK,maxmemory,0');
  assert.equal(ask('CONFIG GET timeout'), 'OK,timeout,800');
  assert.doesNotMatch(usersOf(group.leader), /role r/);
  assertSameUsers(group);

  restart(group, last, ['--maxmemory', '1gb', ...app]);
  assert.equal(ask('ACL USERS'), 'OK,app,default,other');
  assert.equal(ask('CONFIG GET maxmemory'), `OK,maxmemory,${2 ** 30}`);
});

function groupWithAclFiles(): Group {
  const group = new Group(11, { args: ['--aclfile', '/users.acl'], starts: false });
  for (const member of group.members) {
    writeAclFile(member, '');
    member.boot();
  }
  group.settle();
  return group;
}

function usersAfterRestart(group: Group, member: Group['leader']): unknown {
  writeAclFile(member, '');
  restart(group, member);
  group.advance(4000);
  return group.ask(group.leader, 'ACL', 'USERS');
}

test("a user that one member's file got with ACL LOAD is removed with its line", () => {
  const group = groupWithAclFiles();
  const [member] = group.followers;
  writeAclFile(member, 'user app on nopass\n');
  runOn(group, member, 'ACL LOAD', 'ACL SETUSER other on');
  group.advance(4000);
  assert.deepEqual(group.ask(group.leader, 'ACL', 'USERS'), ['app', 'default', 'other']);
  assert.deepEqual(usersAfterRestart(group, member), ['default', 'other']);
  runOn(group, member, 'ACL SETUSER app on nopass');
  assert.deepEqual(usersAfterRestart(group, member), ['app', 'default', 'other']);
});

test('a user from ACL SETUSER is removed only with the lines that every member has saved', () => {
  const group = groupWithAclFiles();
  const [first, second, third] = group.members;
  runOn(group, first, 'ACL SETUSER app on nopass', 'ACL SAVE');
  restart(group, first);
  group.advance(4000);
  assert.deepEqual(usersAfterRestart(group, first), ['app', 'default']);
  for (const member of group.members) runOn(group, member, 'ACL SAVE');
  assert.deepEqual(usersAfterRestart(group, first), ['app', 'default']);
  assert.deepEqual(usersAfterRestart(group, second), ['app', 'default']);
  assert.deepEqual(usersAfterRestart(group, third), ['default']);
});

test("an edited requirepass changes only the default user's password", () => {
  const group = new Group(9, { args: ['--requirepass', 'old'] });
  runOn(group, group.leader, 'AUTH old', 'ACL SETUSER default -flushall');
  restart(group, group.followers[0], ['--requirepass', 'new']);
  const [login, flush] = runOn(group, group.leader, 'AUTH new', 'FLUSHALL');
  assert.equal(login, 'OK');
  assert.match(String(flush), /^-NOPERM/);
  assertSameUsers(group);
});

test('each member logs each change with its origin, and no secret', () => {
  const group = new Group(10);
  const [edited, other] = group.followers;
  const lines = ['ACL SETUSER app on >hush', 'ACL DELUSER app', 'CONFIG SET masterauth hush'];
  runOn(group, other, ...lines);
  restart(group, edited, ['--maxmemory', '1gb']);
  const client = 'by order of client [\\d.]+:\\d+ \\(default\\)';
  for (const { machine } of group.members) {
    const log = machine.lines.join('\n');
    for (const change of ['changes user app', 'deletes user app', 'changes masterauth']) {
      assert.match(log, new RegExp(`Raft entry \\d+ ${change}, ${client}`));
    }
    assert.ok(log.includes(`to '${2 ** 30}', by order of the configuration of ${edited.address}`));
    assert.doesNotMatch(log, /hush/);
  }
});

test('the names of deleted users are kept up to a limit in bytes', () => {
  const group = new Group(14);
  for (let i = 0; i < 14; i++) {
    const name = String(i).padEnd(100_000, 'x');
    runOn(group, group.leader, `ACL SETUSER ${name}`, `ACL DELUSER ${name}`);
  }
  group.advance(1000);
  for (const { server } of group.members) {
    const names = server!.raft!.settings.access.incarnations.map(([name]) => /\d+/.exec(name)?.[0]);
    assert.equal(names.join(), '4,5,6,7,8,9,10,11,12,13');
  }
});

test('changes of users that would fill the heap cause a snapshot', () => {
  const group = new Group(15);
  const servers = group.members.map(({ server }) => server!);
  for (const { engine } of servers) engine.heapUse.limitBytes = 32 * 500_000;
  runOn(group, group.leader, `ACL SETUSER app ~${'x'.repeat(100_000)}`);
  for (let i = 0; i < 20; i++) {
    assert.deepEqual(runOn(group, group.leader, `ACL SETUSER app ${i % 2 ? 'on' : 'off'}`), ['OK']);
    group.advance(300);
  }
  for (const { raft } of servers) assert(raft!.log.configurationBytes < 700_000);
  assertSameUsers(group);
});

test('ACL LOAD on a follower loads the file that ACL SAVE wrote there', () => {
  const group = new Group(11, { args: ['--aclfile', '/users.acl'], starts: false });
  for (const member of group.members) {
    writeAclFile(member, 'user gone on nopass\n');
    member.boot();
  }
  group.settle();
  const [member] = group.followers;
  const replies = runOn(group, member, 'ACL DELUSER gone', 'ACL SAVE', 'ACL LOAD', 'ACL USERS');
  assert.deepEqual(replies, [1, 'OK', 'OK', ['default']]);
  writeAclFile(member, 'role r +get\nuser new on nopass role=r\n');
  assert.deepEqual(runOn(group, member, 'ACL LOAD', 'ACL USERS'), ['OK', ['default', 'new']]);
  assertSameUsers(group);
  writeAclFile(member, 'user broken +nonsense\n');
  assert.match(String(runOn(group, member, 'ACL LOAD')), /^-ERR \/users.acl:1/);
  assert.match(String(runOn(group, member, 'MULTI', 'ACL SAVE', 'DISCARD')), /only outside MULTI/);
});

for (const missed of ['entries', 'a snapshot']) {
  test(`a deleted user's connection does not survive on a follower that gets ${missed}`, () => {
    const args = ['--raft-log-size', '4096', '--raft-wait-timeout', '20000'];
    const group = new Group(12, { args });
    const { followers, leader } = group;
    const [member] = followers;
    runOn(group, leader, ...['app', 'kept'].map((name) => `ACL SETUSER ${name} on >a ~* +get`));
    const [app, kept] = [group.connect(member), group.connect(member)];
    run(group, app, 'AUTH app a');
    run(group, kept, 'AUTH kept a');
    member.machine.pause();
    group.advance(3000);
    runOn(group, leader, 'ACL DELUSER app', 'ACL SETUSER app on >b ~* +@all');
    for (let i = 0; missed === 'a snapshot' && i < 10; i++) {
      runOn(group, leader, `SET filler ${'x'.repeat(5000)}`);
      group.advance(300);
    }
    app.send(['SET', 'stolen', 1]);
    member.machine.resume();
    group.settle();
    assert.deepEqual(group.replies(app, 1), []);
    assert.equal(group.ask(leader, 'EXISTS', 'stolen'), 0);
    assert.equal(group.ask(kept, 'GET', 'stolen'), null);
    assert.equal(group.info(member).raft_snapshots_received, missed === 'entries' ? '1' : '2');
  });
}

test('a deposed leader undoes the settings that the group did not commit', () => {
  const group = new Group(13);
  const old = group.leader;
  const client = group.connect(old);
  group.isolate(old);
  client.send(
    ['ACL', 'SETUSER', 'ghost', 'on'],
    ['CONFIG', 'SET', 'maxmemory', '1gb', 'requirepass', 'x'],
  );
  group.advance(7000);
  runOn(group, group.leader, 'ACL SETUSER real on');
  group.world.wire.healAll();
  assertSameUsers(group);
  assert.doesNotMatch(usersOf(old), /ghost/);
  assert.deepEqual(runOn(group, old, 'CONFIG GET maxmemory'), [['maxmemory', '0']]);
});

test('a log of version 1 moves up under its next leader, with the directives that it lacked', () => {
  const group = new Group(14);
  const raft = group.leader.raft as Raft;
  const valuesOf = (name: string): unknown[] =>
    group.members.map((member) => member.raft?.settings.get(name));
  raft.event(() => {
    for (const name of ['version', 'config slowlog-max-len']) raft.settings.set(name, undefined);
  });
  group.advance(300);
  assert.equal(group.info(group.followers[0]).raft_version, '1');
  runOn(group, group.leader, 'RAFT TRANSFER');
  group.advance(300);
  assert.deepEqual(valuesOf('version'), ['2', '2', '2']);
  assert.deepEqual(valuesOf('config slowlog-max-len'), ['128', '128', '128']);
});
