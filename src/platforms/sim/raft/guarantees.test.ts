/** The guarantees of docs/operations/raft.md, each in one failure that is arranged by hand. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { playPlainSeed, playSeed } from '../harness/topology.ts';
import { Group } from './group.ts';
import { raftGroup } from './stage.ts';

test('a reply means that a majority has fsynced the write', () => {
  const group = new Group(1);
  for (let i = 0; i < 20; i++) {
    const member = group.members[i % 3];
    assert.equal(group.ask(member, 'SET', 'k', `value-${i}.`), 'OK');
    const storing = group.members.filter(({ machine }) => machine.disk.keeps(`value-${i}.`));
    assert.ok(storing.length >= 2);
  }
});

test('acknowledged writes survive a power loss on all members at once', () => {
  const group = new Group(2, { args: ['--raft-log-size', '4096'] });
  for (let round = 1; round <= 5; round++) {
    const client = group.connect(group.members[round % 3]);
    for (let i = 0; i < 40; i++) group.ask(client, 'INCR', 'n');
    for (const { machine } of group.members) machine.crash();
    // Any majority is enough to continue.
    const back = group.members.filter((_, i) => i !== round % 3);
    for (const member of back) member.boot();
    assert.equal(group.ask(group.leader, 'GET', 'n'), `${40 * round}`);
    group.members[round % 3].boot();
    group.settle();
  }
});

test('a leader that was replaced during a pause answers no stale read', () => {
  const group = new Group(3);
  const old = group.leader;
  const client = group.connect(old);
  group.ask(client, 'SET', 'k', 'old');
  old.machine.pause();
  group.isolate(old);
  assert.equal(group.ask(group.leader, 'SET', 'k', 'new'), 'OK');
  old.machine.resume();
  client.send(['GET', 'k']);
  group.advance(1000);
  assert.deepEqual(client.take(), []);
  group.world.wire.healAll();
  assert.deepEqual(group.replies(client, 1), ['new']);
});

test('a read waits for the write that it saw, although the majority confirms the leader', () => {
  const group = new Group(5);
  const { followers, leader } = group;
  const [writer, reader] = [group.connect(leader), group.connect(leader)];
  for (const follower of followers) follower.isSyncFailing = true;
  writer.send(['SET', 'k', 'new']);
  group.advance(50);
  reader.send(['GET', 'k']);
  group.advance(500);
  assert.deepEqual(reader.take(), []);
  for (const follower of followers) follower.isSyncFailing = false;
  assert.deepEqual(group.replies(reader, 1), ['new']);
});

test('nothing uncommitted is visible', () => {
  const group = new Group(4, { args: ['--notify-keyspace-events', 'KEA'] });
  const old = group.leader;
  const setUps = [
    [['SUBSCRIBE', 'channel']],
    [['PSUBSCRIBE', '__keyspace@0__:*']],
    [['MONITOR']],
    [
      ['HELLO', 3],
      ['CLIENT', 'TRACKING', 'ON', 'BCAST'],
    ],
    [['RAFT', 'STALEREADS']],
    [['FT.CREATE', 'index', 'SCHEMA', 'text', 'TEXT']],
    [['PING']],
  ];
  const clients = setUps.map((requests) => {
    const client = group.connect(old);
    client.send(...requests);
    return client;
  });
  const [, , , , stale, searcher, blocked] = clients;
  blocked.send(['BLPOP', 'list', 0]);
  const writer = group.connect(old);
  group.advance(300);
  for (const client of clients) client.take();
  group.isolate(old);
  writer.send(
    ['RPUSH', 'list', 'ghost'],
    ['HSET', 'h', 'text', 'ghost'],
    ['PUBLISH', 'channel', 1],
  );
  group.advance(50);
  stale.send(['HGET', 'h', 'text']);
  searcher.send(['FT.SEARCH', 'index', 'ghost']);
  assert.equal(group.ask(old, 'BGSAVE'), 'Background saving started');
  group.advance(3000);
  assert.deepEqual(
    [...clients, writer].flatMap((client) => client.take()),
    [],
  );
  assert.equal(old.machine.disk.contentOf('/dump.rdb'), undefined);
  // The writer is gone, so its commands are not repeated on the new leader.
  writer.close();
  group.world.wire.healAll();
  group.settle();
  assert.deepEqual([group.replies(stale, 1), group.replies(searcher, 1)], [[null], [[0]]]);
  assert.equal(old.machine.disk.contentOf('/dump.rdb'), undefined);
  assert.equal(group.info(old).raft_rollbacks, '1');
});

test('BGSAVE writes an RDB file once its content is committed', () => {
  const group = new Group(5);
  group.ask(group.leader, 'SET', 'k', 'saved value');
  group.settle();
  for (const member of group.members) {
    group.ask(member, 'BGSAVE');
    group.advance(500);
    const file = member.machine.disk.contentOf('/dump.rdb') as Uint8Array;
    assert.match(latin1(file, 0, file.length), /saved value/);
  }
});

test('without a majority, commands fail after a bounded time and have no effect', () => {
  const group = new Group(6);
  const [survivor, other] = group.followers;
  const lost = [group.leader, other];
  const client = group.connect(survivor);
  group.ask(client, 'SET', 'k', 1);
  group.settle();
  for (const { machine } of lost) machine.stop();
  group.advance(100);
  const startUs = group.world.nowUs;
  client.send(['INCR', 'k'], ['MULTI'], ['INCR', 'k']);
  const [error, multi, queued] = group.replies(client, 3);
  assert.match(String(error), /^-NOLEADER .* no majority \(m\d:6379 is down, m\d:6379 is down\)/);
  assert.deepEqual([multi, queued], ['OK', error]);
  assert.ok(group.world.nowUs - startUs < 5_100_000);
  assert.match(String(group.ask(survivor, 'INFO', 'raft')), /raft_has_majority:0/);
  const reader = group.connect(survivor);
  reader.send(['RAFT', 'STALEREADS'], ['GET', 'k']);
  assert.deepEqual(group.replies(reader, 2), ['OK', '1']);
  for (const member of lost) member.boot();
  group.settle();
  // The rest of the transaction must not run by itself.
  client.send(['INCR', 'k'], ['EXEC'], ['GET', 'k']);
  assert.match(group.replies(client, 3).join(' '), /^QUEUED -EXECABORT .* 1$/);
});

test('a connection is closed if the outcome of its write stays unknown', () => {
  const group = new Group(7);
  const { leader } = group;
  const client = group.connect(leader);
  group.isolate(leader);
  assert.equal(group.ask(client, 'SET', 'k', 1), undefined);
  assert.equal(group.info(leader).raft_clients_closed_in_doubt, '1');
});

test('a key that has expired stays expired under a leader whose clock is behind', () => {
  const group = new Group(8);
  const old = group.leader;
  for (const { machine } of group.followers) machine.clockSkewMs = -1500;
  group.ask(old, 'SET', 'lock', 1, 'PX', 200);
  group.advance(250);
  assert.equal(group.ask(old, 'GET', 'lock'), null);
  old.machine.stop();
  assert.equal(group.ask(group.leader, 'GET', 'lock'), null);
});

test("a member whose clock is far ahead of the others' does not stay leader", () => {
  const group = new Group(9);
  const old = group.leader;
  old.machine.clockSkewMs = 3_600_000;
  group.advance(3000);
  assert.notEqual(group.leader, old);
});

test('a member whose clock is ahead passes on the only complete log, and expires nothing', () => {
  const group = new Group(9);
  const old = group.leader;
  const [ahead, behind] = group.followers;
  ahead.machine.clockSkewMs = 3_600_000;
  group.advance(3000);
  group.isolate(behind, [old]);
  assert.equal(group.ask(old, 'SET', 'k', 'v', 'EX', 600), 'OK');
  old.machine.stop();
  old.corrupt('snapshot-', 0.5);
  old.boot();
  group.advance(1000);
  group.world.wire.healAll();
  group.advance(8000);
  assert.notEqual(group.leader, ahead);
  assert.equal(group.ask(group.leader, 'GET', 'k'), 'v');
});

test('users, functions, scripts, indexes and shared directives are the same on all members', () => {
  const group = new Group(10, { args: ['--raft-log-size', '4096'] });
  const [follower, late] = group.followers;
  late.machine.stop();
  const client = group.connect(follower);
  const library = "#!lua name=l\nredis.register_function('f', function() return 7 end)";
  group.ask(client, 'ACL', 'SETUSER', 'app', 'on', '>secret', '~app:*', '+@all');
  group.ask(client, 'FUNCTION', 'LOAD', library);
  group.ask(client, 'FT.CREATE', 'index', 'SCHEMA', 'text', 'TEXT');
  const sha = String(group.ask(client, 'SCRIPT', 'LOAD', 'return 8'));
  client.send(['CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru'], ['CONFIG', 'SET', 'hz', 20]);
  client.send(['CONFIG', 'GET', 'maxmemory-policy']);
  assert.deepEqual(group.replies(client, 3), ['OK', 'OK', ['maxmemory-policy', 'allkeys-lru']]);
  // The stopped member gets all this from a snapshot.
  for (let i = 0; i < 100; i++) group.ask(client, 'SET', 'k', 'x'.repeat(200));
  late.boot();
  group.settle();
  assert.equal(group.info(late).raft_snapshots_received, '1');
  for (const member of group.members) {
    assert.equal(group.ask(member, 'RAFT', 'TRANSFER', member.address), 'OK');
    const user = group.connect(member);
    user.send(['AUTH', 'app', 'secret'], ['FCALL', 'f', 0], ['EVALSHA', sha, 0], ['FT._LIST']);
    user.send(['CONFIG', 'GET', 'maxmemory-policy'], ['CONFIG', 'GET', 'hz']);
    assert.deepEqual(group.replies(user, 6), [
      ...['OK', 7, 8, ['index'], ['maxmemory-policy', 'allkeys-lru']],
      ['hz', member === follower ? '20' : '10'],
    ]);
  }
});

test("a setting that is edited in one member's configuration becomes the group's", () => {
  const group = new Group(11, { args: ['--requirepass', 'old'] });
  const [follower] = group.followers;
  const admin = group.connect(group.leader);
  admin.send(['AUTH', 'old'], ['ACL', 'SETUSER', 'app', 'on', '>secret']);
  group.replies(admin, 2);
  follower.machine.stop();
  follower.args = ['--requirepass', 'new', ...follower.args.slice(2)];
  follower.boot();
  group.advance(2000);
  for (const member of group.members) {
    assert.equal(group.ask(member, 'AUTH', 'new'), 'OK');
    assert.equal(group.ask(member, 'AUTH', 'app', 'secret'), 'OK');
    assert.match(String(group.ask(member, 'AUTH', 'old')), /WRONGPASS/);
  }
  // A member that restarts with its unchanged configuration does not bring the old password back.
  const [, other] = group.followers.toSorted((one) => (one === follower ? -1 : 1));
  other.machine.stop();
  other.boot();
  group.advance(2000);
  assert.match(String(group.ask(other, 'AUTH', 'old')), /WRONGPASS/);
});

test('the leader does not accept a login that an out-of-date follower has accepted', () => {
  const group = new Group(12, { args: ['--raft-wait-timeout', '20000'] });
  const [follower] = group.followers;
  group.ask(follower, 'ACL', 'SETUSER', 'app', 'on', '>old', '~*', '+@all');
  group.ask(follower, 'ACL', 'SETUSER', 'default', '-set');
  group.isolate(follower);
  group.ask(group.leader, 'ACL', 'SETUSER', 'app', 'resetpass', '>new');
  group.advance(3000);
  const client = group.connect(follower);
  assert.equal(group.ask(client, 'AUTH', 'app', 'old'), 'OK');
  group.world.wire.healAll();
  assert.match(String(group.ask(client, 'SET', 'k', 1)), /^-NOPERM User default/);
});

test('commands for other kinds of persistence and replication work or are refused', () => {
  const group = new Group(13);
  for (const member of group.members) {
    const client = group.connect(member);
    client.send(['SET', 'k', 1], ['WAIT', 2, 0], ['WAITAOF', 1, 2, 0], ['DEBUG', 'RELOAD']);
    client.send(['GET', 'k']);
    assert.deepEqual(group.replies(client, 5), ['OK', 2, [1, 2], 'OK', '1']);
    assert.equal((group.ask(client, 'ROLE') as string[])[0], 'master');
    const refused = [
      'SAVE',
      'BGREWRITEAOF',
      'FAILOVER',
      'DEBUG LOADAOF',
      'DEBUG REPLICATE PING',
      'DEBUG CHANGE-REPL-ID',
      'CONFIG SET appendonly yes',
    ];
    for (const line of refused) {
      assert.match(String(group.ask(client, ...line.split(' '))), /^-ERR .*Raft/, line);
    }
  }
});

test('no client sees some of the deletions of FT.DROPINDEX without the others', () => {
  const group = new Group(14);
  const [dropper, reader] = [group.connect(group.leader), group.connect(group.leader)];
  group.ask(dropper, 'FT.CREATE', 'index', 'SCHEMA', 'n', 'NUMERIC');
  group.ask(dropper, 'EVAL', "for i = 1, 3000 do redis.call('HSET', i, 'n', i) end", 0);
  dropper.send(['FT.DROPINDEX', 'index', 'DD']);
  const sizes = new Set([3000]);
  group.until('the index is dropped', () => {
    sizes.add(group.leader.server?.engine.keyspace.databases[0].size ?? -1);
    return dropper.replies.length > 0;
  });
  assert.deepEqual([...sizes], [3000, 0]);
  assert.equal(group.ask(reader, 'DBSIZE'), 0);
});

test('the scenarios that once failed violate no invariant', () => {
  // A full disk, and a timer that is cancelled during a pause.
  for (const seed of [97_000_018, 97_000_398])
    assert.deepEqual(playPlainSeed(raftGroup, seed).violations, []);
});

test('random scenarios violate no invariant, and a seed always gives the same run', () => {
  for (let seed = 1; seed <= repetitions(3); seed++)
    assert.deepEqual(playSeed(raftGroup, seed).violations, []);
  assert.equal(playSeed(raftGroup, 3).hash, playSeed(raftGroup, 3).hash);
});
