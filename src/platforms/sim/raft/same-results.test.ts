/**
 * Commands whose effect could depend on the member: it must be the same after a change of leader.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Answer } from '../answer.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

function ask(group: Group, command: string): Answer | undefined {
  return group.ask(group.leader, ...command.split(' '));
}

function handOver(group: Group, to: RaftMember): void {
  group.settle();
  assert.equal(group.ask(to, 'RAFT', 'TRANSFER', to.address), 'OK');
}

/** Makes the member rebuild its data from a new snapshot. */
function reload(group: Group, member: RaftMember): void {
  group.settle();
  const { applier, snapshots } = member.raft!;
  snapshots.want(applier.appliedIndex);
  group.until('it has a snapshot', () => !snapshots.isWanted);
  member.machine.stop();
}

test('redis.set_repl cannot keep a write out of the log', () => {
  const group = new Group(1);
  for (const mode of ['REPL_NONE', 'REPL_AOF']) {
    const script = `redis.set_repl(redis.${mode}) return redis.call('incr', 'n')`;
    group.ask(group.leader, 'EVAL', script, '0');
  }
  handOver(group, group.followers[0]);
  assert.equal(ask(group, 'GET n'), '2');
});

test('SORT STORE stores no expired hash field on any member', () => {
  const group = new Group(2);
  for (const command of ['DEBUG SET-ACTIVE-EXPIRE 0', 'RPUSH ids 1', 'HSET h1 f old g kept']) {
    ask(group, command);
  }
  ask(group, 'HPEXPIRE h1 10 FIELDS 1 f');
  group.advance(50);
  ask(group, 'SORT ids GET h*->f GET h*->g STORE out');
  handOver(group, group.followers[0]);
  assert.deepEqual(ask(group, 'LRANGE out 0 -1'), ['', 'kept']);
});

test('SORT STORE breaks ties in a set the same way on all members', () => {
  const group = new Group(3);
  ask(group, `SADD set ${Array.from({ length: 200 }, (_, i) => `m${i}`).join(' ')}`);
  ask(group, 'SORT set BY missing* ALPHA LIMIT 0 20 STORE out');
  const stored = ask(group, 'LRANGE out 0 -1');
  handOver(group, group.followers[0]);
  assert.deepEqual(ask(group, 'LRANGE out 0 -1'), stored);
});

test('a BITFIELD whose writes all overflow still extends the string on every member', () => {
  const group = new Group(3);
  assert.deepEqual(ask(group, 'BITFIELD bits OVERFLOW FAIL INCRBY u2 80 9'), [null]);
  handOver(group, group.followers[0]);
  assert.equal(ask(group, 'STRLEN bits'), 11);
});

test('pending entries keep their delivery count and time on a member whose clock is behind', () => {
  const group = new Group(4);
  const [next] = group.followers;
  next.machine.clockSkewMs = -1500;
  for (const command of ['XADD s 1 f v', 'XADD s 2 f v', 'XGROUP CREATE s g 0'])
    ask(group, command);
  ask(group, 'XREADGROUP GROUP g c STREAMS s >');
  ask(group, 'XREADGROUP GROUP g c COUNT 1 STREAMS s 0');
  const pending = (): Answer => {
    const [groupInfo] = (ask(group, 'XINFO STREAM s FULL') as Answer[][][]).at(-1)!;
    return groupInfo[groupInfo.indexOf('pending') + 1];
  };
  const before = pending() as Answer[][];
  assert.deepEqual(
    before.map((entry) => entry[3]),
    [2, 1],
  );
  handOver(group, next);
  assert.deepEqual(pending(), before);
});

test('a member that loads a snapshot does not index what SKIPINITIALSCAN left out', () => {
  const group = new Group(5);
  const [next] = group.followers;
  ask(group, 'MSET a 1 b 2');
  for (const key of ['old', 'rewritten']) ask(group, `HSET ${key} t word`);
  ask(group, 'FT.CREATE idx SKIPINITIALSCAN SCHEMA t TEXT');
  ask(group, 'HSET new t word');
  reload(group, next);
  ask(group, 'HSET rewritten t again');
  next.boot();
  handOver(group, next);
  assert.equal(ask(group, 'FT.DROPINDEX idx DD'), 'OK');
  assert.deepEqual((ask(group, 'KEYS *') as string[]).sort(), ['a', 'b', 'old']);
});

test('an index finds the same documents before and after a member has rebuilt it', () => {
  const group = new Group(6);
  const [next] = group.followers;
  const changes = [
    'FT.ALTER idx SKIPINITIALSCAN SCHEMA ADD u TEXT',
    'FT.SYNUPDATE idx g SKIPINITIALSCAN cats pets',
    'CONFIG SET search-min-stem-len 20',
  ];
  for (const command of [
    'FT.CREATE idx SCHEMA t TEXT',
    'HSET doc t running,cats u late',
    ...changes,
  ]) {
    ask(group, command);
  }
  const found = (): unknown[] =>
    ['late', 'pets', 'run'].map((word) => ask(group, `FT.SEARCH idx ${word} NOCONTENT`));
  const before = found();
  reload(group, next);
  next.boot();
  handOver(group, next);
  assert.deepEqual(found(), before);
});

test('what a command has hidden as expired stays expired under a leader whose clock is behind', () => {
  const many = Array.from({ length: 1000 }, (_, i) => `m${i}`).join(' ');
  for (const [write, expire, read, hidden] of [
    [`SADD key kept ${many}`, `SPEXPIREAT key TIME MEMBERS 1000 ${many}`, 'SMEMBERS key', ['kept']],
    ['SET key v', 'PEXPIREAT key TIME', 'KEYS *', []],
    ['HSET key f v g v', 'HPEXPIREAT key TIME FIELDS 1 f', 'HKEYS key', ['g']],
    ['HSET key t word', 'PEXPIREAT key TIME', 'FT.SEARCH idx word', [0]],
  ] as const) {
    // With one tick a second, active expiry does not get there first.
    const group = new Group(7, { args: ['--hz', '1', '--dynamic-hz', 'no'] });
    const { leader } = group;
    for (const { machine } of group.followers) machine.clockSkewMs = -1900;
    const atMs = Math.floor(group.world.wallMs) + 100;
    ask(group, 'FT.CREATE idx SCHEMA t TEXT');
    ask(group, write);
    ask(group, expire.replace('TIME', String(atMs)));
    group.advance(atMs + 2 - group.world.wallMs);
    assert.deepEqual(ask(group, read), hidden);
    leader.machine.stop();
    assert.deepEqual(ask(group, read), hidden, read);
  }
});

for (const policy of ['allkeys-lru', 'allkeys-lfu']) {
  test(`the next leader evicts cold keys first under ${policy}`, () => {
    const group = new Group(8, {
      args: ['--maxmemory-policy', policy, '--maxmemory-samples', '10'],
    });
    const [next] = group.followers;
    const client = group.connect(group.leader);
    const all = (count: number, make: (i: number) => string[]): Answer[] => {
      client.send(...Array.from({ length: count }, (_, i) => make(i)));
      return group.replies(client, count);
    };
    const value = 'x'.repeat(1000);
    all(300, (i) => ['SET', `hot${i}`, value]);
    group.advance(2000);
    all(3000, (i) => ['SET', `cold${i}`, value]);
    group.advance(2000);
    for (let i = 0; i < 5; i++) all(300, (n) => ['STRLEN', `hot${n}`]);
    handOver(group, next);
    ask(group, `CONFIG SET maxmemory ${group.countedBytes(next) - 1_500_000}`);
    group.advance(1000);
    assert(Number(ask(group, 'DBSIZE')) < 2300, 'keys were evicted');
    assert.equal(all(300, (i) => ['EXISTS', `hot${i}`]).filter((one) => one === 1).length, 300);
  });
}
