/** A Raft group that replicates from an ordinary server, and takes over from it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { someUnit } from '../testing.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';
import { digestOn, infoOf, Outsider } from './outsider.ts';

function setUp(seed: number, args: readonly string[] = []): { group: Group; source: Outsider } {
  const group = new Group(seed, { args });
  const source = new Outsider(group, 'source', ['--repl-diskless-sync-delay', '0']);
  return { group, source };
}

function follow(group: Group, source: Outsider): void {
  assert.equal(group.ask(group.followers[0], 'REPLICAOF', source.name, 6379), 'OK');
}

function fieldOf(group: Group, member: RaftMember, name: string): string {
  return infoOf(group, member)[name];
}

function isUp(group: Group, member: RaftMember = group.leader): boolean {
  return member.raft?.import.infoFields?.some(([, value]) => value === 'up') === true;
}

function assertSame(group: Group, source: Outsider): void {
  group.until('the group has the whole stream', () => {
    const { committed } = group.leader.raft?.import ?? {};
    return committed?.position?.offset === source.server?.replication.offset;
  });
  group.settle();
  for (const member of group.members.filter(({ server }) => server !== undefined)) {
    assert.equal(digestOn(member), digestOn(source), member.name);
  }
}

/** Starts a full sync and stops it in the middle, by blocking the source's traffic. */
function interruptSync(group: Group, source: Outsider): void {
  source.ask('DEBUG', 'POPULATE', 4000, 'key', 100);
  source.ask('CONFIG', 'SET', 'rdbcompression', 'no');
  source.ask('CONFIG', 'SET', 'rdb-key-save-delay', 500);
  follow(group, source);
  const { leader } = group;
  group.until('a part is committed', () => leader.raft?.import.committed?.isPartial === true);
  for (const { machine } of group.members) group.world.wire.cut(source.machine, machine);
}

test('a group replicates all kinds of data, refuses writes, and takes over', () => {
  const { group, source } = setUp(1);
  const [follower] = group.followers;
  const library = '#!lua name=lib\nredis.register_function("f", function() return 7 end)';
  group.ask(follower, 'SET', 'old', 1);
  source.ask('FUNCTION', 'LOAD', library);
  source.ask('FT.CREATE', 'index', 'PREFIX', 1, 'doc:', 'SCHEMA', 'title', 'TEXT');
  source.ask('HSET', 'doc:1', 'title', 'starling');
  source.ask('HPEXPIRE', 'doc:1', 1e9, 'FIELDS', 1, 'title');
  source.ask('JSON.SET', 'json', '$', '{"a":[1,2]}');
  source.ask('XADD', 'stream', '*', 'a', 1);
  source.ask('XGROUP', 'CREATE', 'stream', 'readers', 0);
  source.ask('XREADGROUP', 'GROUP', 'readers', 'one', 'STREAMS', 'stream', '>');
  source.ask('TS.CREATE', 'raw');
  source.ask('TS.CREATE', 'sums', 'LABELS', 'kind', 'sum');
  source.ask('TS.CREATERULE', 'raw', 'sums', 'AGGREGATION', 'sum', 10);
  source.ask('TS.ADD', 'raw', 1, 5);
  source.ask('RPUSH', 'long', ...Array.from({ length: 30_000 }, (_, i) => `element ${i}`));
  source.ask('SELECT', 3);
  source.ask('SET', 'before', 1, 'EX', 1000);
  const blocked = group.connect(follower);
  blocked.send(['BLPOP', 'long', 0]);
  group.advance(100);
  follow(group, source);
  assert.match(String(group.replies(blocked, 1)), /^-UNBLOCKED/);
  group.until('the link is up', () => isUp(group, follower));
  source.ask('SET', 'after', 1);
  source.ask('SELECT', 0);
  source.ask('TS.ADD', 'raw', 20, 1);
  assert.equal(source.ask('WAIT', 1, 0), 1);
  assert.deepEqual(group.ask(follower, 'TS.QUERYINDEX', 'kind=sum'), ['sums']);
  assertSame(group, source);
  assert.equal(fieldOf(group, follower, 'master_host'), 'source');
  assert.match(String(group.ask(follower, 'SET', 'a', 1)), /^-READONLY/);
  assert.match(String(group.ask(follower, 'EVAL', 'redis.call("set","a",1)', 0)), /READONLY/);
  assert.equal(group.ask(follower, 'REPLICAOF', 'NO', 'ONE'), 'OK');
  assert.equal(group.ask(follower, 'SET', 'a', 1), 'OK');
  source.ask('SET', 'late', 1);
  group.leader.machine.crash();
  const { leader } = group;
  assert.deepEqual(group.ask(leader, 'MGET', 'a', 'late', 'old'), ['1', null, null]);
  assert.equal(group.ask(leader, 'FCALL', 'f', 0), 7);
  assert.deepEqual(group.ask(leader, 'FT.SEARCH', 'index', 'starling', 'NOCONTENT'), [1, 'doc:1']);
  assert.equal(fieldOf(group, leader, 'master_host'), undefined);
});

test('every member reports a replica that Sentinels may not use, until the takeover', () => {
  const { group, source } = setUp(1);
  const rolesOf = (member: RaftMember): string => {
    const info = infoOf(group, member);
    const fields = ['role', 'slave_priority', 'replica_announced'].map((name) => info[name]);
    const [word] = group.ask(member, 'ROLE') as string[];
    return [word, ...fields].join(' ').trim();
  };
  follow(group, source);
  assertSame(group, source);
  for (const member of group.members) assert.equal(rolesOf(member), 'slave slave 0 0');
  group.ask(group.followers[0], 'SLAVEOF', 'NO', 'ONE');
  group.settle();
  for (const member of group.members) assert.equal(rolesOf(member), 'master master');
});

test("a Sentinel's attempt to reconfigure a member disconnects no client", () => {
  const group = new Group(1);
  for (const member of [group.leader, group.followers[0]]) {
    const [client, sentinel] = [group.connect(member), group.connect(member)];
    group.ask(client, 'SET', 'a', 1);
    group.ask(sentinel, 'CLIENT', 'SETNAME', 'sentinel-1-cmd');
    sentinel.send(
      ['MULTI'],
      ['SLAVEOF', 'old', 6379],
      ['CLIENT', 'KILL', 'TYPE', 'normal'],
      ['EXEC'],
    );
    assert.match(String(group.replies(sentinel, 4)[3]), /^-EXECABORT/);
    assert.equal(group.ask(client, 'GET', 'a'), '1');
  }
});

test('the leader keeps a copy of the data that another history replaces', () => {
  const { group, source } = setUp(1);
  const { leader } = group;
  group.ask(leader, 'SET', 'precious', 1);
  // The copy takes longer than an election timeout.
  leader.server?.snapshots.setKeyDelay(3_000_000);
  follow(group, source);
  group.until('the link is up', () => isUp(group));
  assert.equal(group.leader, leader);
  assert.equal(group.ask(leader, 'DBSIZE'), 0);
  const copy = leader.machine.disk.contentOf(leader.server?.previousData.latest ?? '');
  assert.match(String.fromCharCode(...(copy ?? [])), /precious/);
});

test('no write is lost or repeated when leaders fail, and each continues with PSYNC', () => {
  for (let seed = 1; seed <= repetitions(3); seed++) {
    const { group, source } = setUp(seed, ['--raft-log-size', '64kb']);
    const random = new Prng(seed);
    follow(group, source);
    group.until('the link is up', () => isUp(group));
    const write = (): void => {
      for (let i = 0; i < 20; i++) {
        source.client.send(...someUnit(random), ['APPEND', 'count', 'x'.repeat(300)]);
        group.world.runUntil(() => false, random.below(2000));
      }
    };
    for (let round = 0; round < 8; round++) {
      const { leader } = group;
      write();
      if (round % 4 === 0) leader.machine.crash();
      else if (round % 4 === 1) group.isolate(leader);
      else if (round % 4 === 2) group.connect(leader).send(['RAFT', 'TRANSFER']);
      else for (const { machine } of group.members) machine.crash();
      write();
      group.advance(2000);
      group.world.wire.healAll();
      for (const member of group.members) member.boot();
      group.settle();
    }
    assertSame(group, source);
    assert.match(String(source.askAlone('INFO', 'stats')), /sync_full:1\r/, `seed ${seed}`);
  }
});

test('a leader without a majority acknowledges nothing, and stops reading', () => {
  const { group, source } = setUp(2, ['--raft-election-timeout', '10000']);
  follow(group, source);
  group.until('the link is up', () => isUp(group));
  const { leader } = group;
  const before = leader.server?.replication.offset ?? 0;
  group.isolate(leader);
  for (let i = 0; i < 100; i++) source.ask('SET', 'large', `${i}`.padEnd(100_000));
  assert.equal(source.ask('WAIT', 1, 1500), 0);
  const taken = (leader.server?.replication.offset ?? 0) - before;
  assert(taken > 1e6 && taken < 5e6, `the leader took ${taken} bytes`);
  group.world.wire.healAll();
  assert.equal(source.ask('WAIT', 1, 0), 1);
  assertSame(group, source);
});

test('keys neither expire nor are evicted until the group takes over', () => {
  const { group, source } = setUp(3, ['--maxmemory', '1', '--maxmemory-policy', 'allkeys-lru']);
  source.ask('SET', 'short', 1, 'PX', 3000);
  source.ask('SET', 'kept', 1);
  follow(group, source);
  group.until('the link is up', () => isUp(group));
  source.machine.crash();
  group.advance(5000);
  group.leader.machine.crash();
  assert.deepEqual(group.ask(group.leader, 'MGET', 'short', 'kept'), [null, '1']);
  assert.equal(group.ask(group.leader, 'DBSIZE'), 2);
  assert.equal(fieldOf(group, group.followers[0], 'master_link_status'), 'down');
  group.ask(group.leader, 'CONFIG', 'SET', 'maxmemory', 0);
  group.ask(group.leader, 'REPLICAOF', 'NO', 'ONE');
  group.advance(1000);
  assert.equal(group.ask(group.leader, 'DBSIZE'), 1);
});

test('a partial data set is neither served nor taken over, even by the next leader', () => {
  const { group, source } = setUp(4);
  interruptSync(group, source);
  const first = group.leader;
  first.machine.crash();
  const reader = group.connect(group.followers[0]);
  assert.equal(group.ask(reader, 'RAFT', 'STALEREADS'), 'OK');
  assert.match(String(group.ask(reader, 'GET', 'key:1')), /^-LOADING/);
  assert.match(String(group.ask(group.leader, 'DBSIZE')), /^-LOADING/);
  assert.match(String(group.ask(reader, 'REPLICAOF', 'NO', 'ONE')), /^-ERR .* only part/);
  assert.equal(fieldOf(group, group.leader, 'master_sync_in_progress'), '1');
  group.world.wire.healAll();
  first.boot();
  assertSame(group, source);
  assert.match(String(group.ask(reader, 'REPLICAOF', 'NO', 'DATA')), /^-ERR No full sync/);
  assert.equal(group.ask(reader, 'DBSIZE'), 4000);
});

test('REPLICAOF NO DATA gives up a full sync whose source is gone', () => {
  const { group, source } = setUp(5);
  interruptSync(group, source);
  assert.equal(group.ask(group.followers[0], 'REPLICAOF', 'NO', 'DATA'), 'OK');
  assert.equal(group.ask(group.followers[0], 'SET', 'a', 1), 'OK');
  group.leader.machine.crash();
  assert.equal(group.ask(group.leader, 'DBSIZE'), 1);
});

test('a source that cannot be used leaves the data alone, and INFO says why', () => {
  const { group, source } = setUp(6);
  const [member] = group.followers;
  const failure = (): string => fieldOf(group, member, 'master_link_setback');
  group.ask(member, 'SET', 'own', 1);
  group.ask(member, 'REPLICAOF', member.name, 6379);
  group.advance(7000);
  assert.match(failure(), /own data/);
  source.ask('CONFIG', 'SET', 'requirepass', 'secret');
  follow(group, source);
  group.advance(2000);
  assert.match(failure(), /NOAUTH/);
  assert.equal(group.ask(member, 'GET', 'own'), '1');
  assert.equal(group.ask(member, 'CONFIG', 'SET', 'masterauth', 'secret'), 'OK');
  assertSame(group, source);
  const sentinel = group.connect(member);
  group.ask(sentinel, 'CLIENT', 'SETNAME', 'sentinel-1-cmd');
  assert.match(String(group.ask(sentinel, 'REPLICAOF', 'other', 6379)), /^-ERR .* Sentinel/);
});

test('replication stops at a command that cannot run, and recovers with a full sync', () => {
  const { group, source } = setUp(7);
  follow(group, source);
  group.until('the link is up', () => isUp(group));
  source.ask('SET', 'a', 1);
  source.ask('DEBUG', 'REPLICATE', 'NOSUCHCOMMAND');
  source.ask('SET', 'a', 2);
  assert.equal(source.ask('WAIT', 1, 500), 0);
  assert.equal(group.ask(group.leader, 'GET', 'a'), '1');
  assert.match(fieldOf(group, group.leader, 'master_link_setback'), /unknown command/);
  assertSame(group, source);
});
