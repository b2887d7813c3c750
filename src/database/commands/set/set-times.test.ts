import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { Digester } from '../../engine/digest.ts';
import { type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { databaseCommands, genericCommands } from '../generic/generic.ts';
import { listCommands } from '../list/list.ts';
import { pubsubCommands } from '../pubsub/pubsub.ts';
import { sortedSetCommands } from '../sorted-set/sorted-set.ts';
import { setCommands } from './set.ts';

function engine(): TestEngine {
  return testEngine([
    setCommands,
    sortedSetCommands,
    listCommands,
    genericCommands,
    databaseCommands,
  ]);
}

/** Creates a set `s` with the members `a`, `b` and `c`. Member `a` has a TTL of 100 ms. */
function engineWithSet(): TestEngine {
  const tested = engine();
  tested.run('SADD', 's', 'a', 'b', 'c');
  tested.run('SPEXPIRE', 's', 100, 'MEMBERS', 1, 'a');
  tested.events();
  tested.feed();
  return tested;
}

function cycle({ engine: { time }, keyspace, nowMs }: TestEngine): void {
  time.is(nowMs, 0);
  keyspace.activeExpiry.cycle(() => 0);
}

function sorted(reply: Plain): string[] {
  return [...(reply as string[])].sort();
}

test('SEXPIRE replies for each member, and propagates absolute times', () => {
  const tested = engineWithSet();
  const { nowMs, run } = tested;
  assert.deepEqual(run('SEXPIRE', 's', 9, 'NX', 'MEMBERS', 3, 'a', 'b', 'x'), [0, 1, -2]);
  assert.deepEqual(run('STTL', 's', 'MEMBERS', 4, 'a', 'b', 'c', 'x'), [1, 9, -1, -2]);
  assert.deepEqual(run('SPERSIST', 's', 'MEMBERS', 3, 'b', 'c', 'x'), [1, -1, -2]);
  assert.deepEqual(run('SPEXPIREAT', 's', 1, 'MEMBERS', 3, 'a', 'b', 'c'), [2, 2, 2]);
  assert.deepEqual(tested.events(), ['sexpire s', 'spersist s', 'srem s', 'del s']);
  assert.deepEqual(tested.feed(), [
    `SPEXPIREAT s ${nowMs + 9000} MEMBERS 1 b`,
    'SPERSIST s MEMBERS 3 b c x',
    'SREM s a',
    'SREM s b',
    'SREM s c',
  ]);
});

test('the errors speak of members', () => {
  const { run } = engine();
  for (const [request, error] of [
    ['SEXPIRE s 1 NX XX GT', 'missing MEMBERS argument'],
    ['SEXPIRE s 1 MEMBERS 0 a', 'Parameter `numMembers` should be greater than 0'],
    ['SEXPIRE s 1 NX XX MEMBERS 1 a', 'Multiple condition flags specified'],
    ['STTL s FIELDS 1 a', 'Mandatory argument MEMBERS is missing or not at the right position'],
    ['STTL s MEMBERS 2 a', 'The `nummembers` parameter must match the number of arguments'],
    ['SADDEX s MEMBERS 1 a MEMBERS 1 a', 'MEMBERS keyword specified multiple times'],
    ['SADDEX s MNX MXX MEMBERS 1 a', 'Only one of MXX or MNX arguments can be specified'],
    ['SADDEX s MEMBERS 1 a EX', 'missing expire time'],
  ]) {
    assert.deepEqual(run(...request.split(' ')), { error: `ERR ${error}` });
  }
});

test('SADDEX sets, keeps or removes TTLs, and SADD leaves them alone', () => {
  const tested = engineWithSet();
  const { nowMs, run } = tested;
  const times = (): Plain => run('SPTTL', 's', 'MEMBERS', 3, 'a', 'b', 'd');
  assert.equal(run('SADDEX', 's', 'MNX', 'PX', 7, 'MEMBERS', 2, 'b', 'd'), 0);
  assert.equal(run('SADDEX', 's', 'MXX', 'PX', 7, 'MEMBERS', 2, 'b', 'd'), 0);
  assert.equal(run('SADDEX', 's', 'MEMBERS', 2, 'b', 'd', 'PX', 7), 1);
  assert.deepEqual(tested.feed(), [`SADDEX s PXAT ${nowMs + 7} MEMBERS 2 b d`]);
  assert.deepEqual(tested.events(), ['sadd s', 'sexpire s']);
  run('SADD', 's', 'a');
  run('SADDEX', 's', 'KEEPTTL', 'MEMBERS', 1, 'b');
  assert.deepEqual(times(), [100, 7, 7]);
  run('SADDEX', 's', 'MEMBERS', 1, 'b');
  assert.equal(run('SADDEX', 's', 'EX', 0, 'MEMBERS', 2, 'd', 'd'), 1);
  assert.deepEqual(times(), [100, -1, -2]);
  assert.equal(run('SADDEX', 'other', 'EX', 0, 'MEMBERS', 1, 'd'), 0);
  assert.equal(run('EXISTS', 'other'), 0);
});

test('readers hide an expired member until active expiry removes it', () => {
  const tested = engineWithSet();
  const { keyspace, run } = tested;
  tested.nowMs += 101;
  for (const request of [
    'SMEMBERS s',
    'SUNION s',
    'SINTER s s',
    'SDIFF s x',
    'SRANDMEMBER s 9',
    'SORT s ALPHA',
    'ZUNION 1 s',
  ]) {
    keyspace.deletesExpired = false;
    assert.deepEqual(sorted(run(...request.split(' '))), ['b', 'c'], request);
  }
  assert.deepEqual(sorted((run('SSCAN', 's', 0) as Plain[])[1]), ['b', 'c']);
  assert.deepEqual(
    [run('SISMEMBER', 's', 'a'), run('SCARD', 's'), run('SUNIONCARD', 1, 's')],
    [0, 3, 2],
  );
  assert(keyspace.needsRedis812);
  keyspace.deletesExpired = true;
  tested.events();
  cycle(tested);
  assert.deepEqual([tested.feed(), tested.events()], [['SREM s a'], ['sexpired s']]);
  assert(!keyspace.needsRedis812);
});

test('active expiry does not wait for a set in a hidden slot', () => {
  const tested = engineWithSet();
  tested.run('SADDEX', 't', 'PX', 200, 'MEMBERS', 1, 'a');
  tested.keyspace.hideSlots([keySlot(latin1Bytes('s'), 0, 1)]);
  tested.feed();
  tested.nowMs += 300;
  cycle(tested);
  assert.deepEqual(tested.feed(), ['SREM t a']);
});

test('SUNIONCARD and SDIFFCARD count up to their limit', () => {
  const { run } = engine();
  run('SADD', 'a', 1, 2, 3, 'x');
  run('SADD', 'b', 3, 4);
  assert.equal(run('SUNIONCARD', 3, 'a', 'b', 'none', 'APPROX', 'LIMIT', 0), 5);
  assert.equal(run('SUNIONCARD', 2, 'a', 'b', 'LIMIT', 4), 4);
  assert.equal(run('SDIFFCARD', 3, 'a', 'b', 'none'), 3);
  assert.equal(run('SDIFFCARD', 2, 'a', 'b', 'LIMIT', 2), 2);
  assert.deepEqual([run('SDIFFCARD', 2, 'a', 'a'), run('SDIFFCARD', 2, 'none', 'a')], [0, 0]);
  assert.deepEqual(run('SDIFFCARD', 1, 'a', 'APPROX'), { error: 'ERR syntax error' });
});

test('SMOVE gives the destination the TTL that the member had, or its lack of one', () => {
  const tested = engineWithSet();
  const { nowMs, run } = tested;
  run('SADDEX', 'to', 'PX', 500, 'MEMBERS', 1, 'b');
  tested.feed();
  assert.deepEqual([run('SMOVE', 's', 'to', 'a'), run('SMOVE', 's', 'to', 'b')], [1, 1]);
  assert.deepEqual(run('SPTTL', 'to', 'MEMBERS', 2, 'a', 'b'), [100, -1]);
  assert.deepEqual(tested.feed(), [
    'SMOVE s to a',
    `SPEXPIREAT to ${nowMs + 100} MEMBERS 1 a`,
    'SMOVE s to b',
    'SPERSIST to MEMBERS 1 b',
  ]);
  tested.nowMs += 101;
  cycle(tested);
  assert.equal(run('SCARD', 'to'), 1);
});

test('a union or intersection keeps the earliest TTL, and a difference that of the first set', () => {
  for (const [request, times] of [
    ['SUNIONSTORE to s t', [100, 500, -1, 500]],
    ['SUNIONSTORE s t s', [100, 500, -1, 500]],
    ['SINTERSTORE to t s', [100, 500, -2, -2]],
    ['SDIFFSTORE to t s', [-2, -2, -2, 500]],
    ['SDIFFSTORE to s none', [100, -1, -1, -2]],
  ] as const) {
    const tested = engineWithSet();
    const words = request.split(' ');
    tested.run('SADDEX', 't', 'PX', 500, 'MEMBERS', 3, 'a', 'b', 7);
    tested.run(...words);
    assert.deepEqual(tested.run('SPTTL', words[1], 'MEMBERS', 4, 'a', 'b', 'c', 7), times, request);
    tested.nowMs += 501;
    cycle(tested);
    assert.equal(tested.run('SCARD', words[1]), times.filter((time) => time === -1).length);
  }
});

for (const request of [
  'SUNIONSTORE to s',
  'SUNIONSTORE to s s',
  'SINTERSTORE to s',
  'SDIFFSTORE to s',
  'ZUNIONSTORE to 1 s',
  'SORT s ALPHA STORE to',
  'SPOP s 5',
  'COPY s to',
]) {
  test(`${request} gives a replica the same result if thousands of members have expired`, () => {
    const [primary, replica] = [engine(), engine()];
    replica.keyspace.settings.expiry = 'off';
    const members = Array.from({ length: 3000 }, (_, i) => `m${i}`);
    primary.run('SADD', 's', 'kept', ...members);
    primary.run('SPEXPIRE', 's', 20, 'MEMBERS', members.length, ...members);
    primary.nowMs += 21;
    primary.run(...request.split(' '));
    for (const line of primary.feed()) replica.run(...line.split(' '));
    const [own, copy] = [primary, replica].map(({ keyspace }) => new Digester(keyspace).dataSet());
    assert.equal(copy, own);
  });
}

test('subkey notifications list the members, if set events are enabled', () => {
  const tested = testEngine([setCommands, pubsubCommands]);
  const listener = tested.session();
  listener.run('PSUBSCRIBE', '__subkey*');
  const heard = (flags: string): string[] => {
    const source = { isLocal: true, isLoading: false };
    tested.engine.config.set([['notify-keyspace-events', flags]], source);
    tested.run('SADDEX', 's', 'PX', 5, 'MEMBERS', 3, 'a', 'b', 'c');
    tested.run('SPERSIST', 's', 'MEMBERS', 2, 'a', 'x');
    tested.run('SEXPIRE', 's', 0, 'MEMBERS', 1, 'b');
    tested.run('SREM', 's', 'a');
    tested.nowMs += 6;
    cycle(tested);
    return listener.received().map((message) => (message as string[])[3]);
  };
  assert.deepEqual(heard('Sh'), []);
  assert.deepEqual(heard('Ss'), [
    'sadd|1:a,1:b,1:c',
    'sexpire|1:a,1:b,1:c',
    'spersist|1:a',
    'srem|1:b',
    'sexpired|1:c',
  ]);
});

const requests = [
  'SADD K M M M',
  'SADDEX K PX T MEMBERS 3 M M M',
  'SADDEX K MNX PX T MEMBERS 1 M',
  'SADDEX K MXX MEMBERS 1 M',
  'SADDEX K KEEPTTL MEMBERS 1 M',
  'SPEXPIRE K T MEMBERS 2 M M',
  'SPEXPIRE K T GT MEMBERS 1 M',
  'SPERSIST K MEMBERS 1 M',
  'SREM K M',
  'SMOVE K K M',
  'SPOP K',
  'SPOP K 3',
  'SRANDMEMBER K -2',
  'SUNIONSTORE K K K',
  'SINTERSTORE K K K',
  'SDIFFSTORE K K K',
  'ZUNIONSTORE z 2 K K',
  'SORT K ALPHA STORE l',
  'COPY K K REPLACE',
  'RENAME K K',
  'UNLINK K',
  'PEXPIRE K 900',
  'PERSIST K',
];

slowTest('a replica whose clock is far ahead stays equal to its primary, and nothing leaks', () => {
  const prng = new Prng(1);
  const [primary, replica] = [engine(), engine()];
  const emptyBytes = primary.keyspace.arena.usedBytes;
  replica.keyspace.settings.expiry = 'off';
  replica.nowMs += 1e9;
  const words: Readonly<Record<string, () => string | number>> = {
    K: () => `s${prng.below(3)}`,
    M: () => [prng.below(4), `m${prng.below(4)}`, 'long'.repeat(70)][prng.below(3)],
    T: () => prng.below(30),
  };
  for (let i = 0; i < 4000; i++) {
    const request = requests[prng.below(prng.below(requests.length) + 1)];
    primary.run(...request.split(' ').map((word) => words[word]?.() ?? word));
    primary.nowMs += prng.below(4);
    if (i % 50 === 0) cycle(primary);
    for (const line of primary.feed()) replica.run(...line.split(' '));
    const [own, copy] = [primary, replica].map(({ keyspace }) => new Digester(keyspace).dataSet());
    assert.equal(copy, own, `${i}: ${request}`);
  }
  assert(primary.keyspace.fieldExpiry.expired > 500);
  primary.run('FLUSHALL', 'SYNC');
  assert.equal(primary.keyspace.arena.usedBytes, emptyBytes);
});
