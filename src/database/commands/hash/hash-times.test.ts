import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { encodingNames, encodingOf } from '../../../storage/values/value.ts';
import { type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { genericCommands } from '../generic/generic.ts';
import { hashCommands } from './hash.ts';

const noKey = -2;
const noTime = -1;

function engine(): TestEngine {
  return testEngine([hashCommands, genericCommands]);
}

/** Creates a hash `h` with the fields `a`, `b` and `c`. Field `a` has a TTL of 100 ms. */
function engineWithHash(): TestEngine {
  const tested = engine();
  tested.run('HSET', 'h', 'a', 1, 'b', 2, 'c', 3);
  tested.run('HPEXPIRE', 'h', 100, 'FIELDS', 1, 'a');
  tested.events();
  tested.feed();
  return tested;
}

function cycle({ engine: { time }, keyspace, nowMs }: TestEngine): void {
  time.is(nowMs, 0);
  keyspace.activeExpiry.cycle(() => 0);
}

test('under a fake clock, a field expires at its deadline, as a key does', () => {
  for (const expire of [cycle, ({ run }: TestEngine) => run('HGET', 'h', 'a')]) {
    const tested = engineWithHash();
    tested.keyspace.expiryLeadMs = 1;
    tested.nowMs += 99;
    assert.equal(tested.run('HGET', 'h', 'a'), '1');
    tested.nowMs++;
    assert.deepEqual(tested.run('HKEYS', 'h'), ['b', 'c']);
    expire(tested);
    assert.equal(tested.keyspace.fieldExpiry.expired, 1);
  }
});

test('an expired field is deleted, and its hash with the last one', () => {
  const tested = engineWithHash();
  const { run } = tested;
  assert.deepEqual(run('HPTTL', 'h', 'FIELDS', 3, 'a', 'b', 'x'), [100, noTime, noKey]);
  tested.nowMs += 100;
  assert.equal(run('HGET', 'h', 'a'), '1');
  tested.nowMs++;
  assert.deepEqual(run('HGETALL', 'h'), ['b', '2', 'c', '3']);
  assert.deepEqual(run('HKEYS', 'h'), ['b', 'c']);
  assert.deepEqual(run('HSCAN', 'h', 0), ['0', ['b', '2', 'c', '3']]);
  assert.equal(run('HLEN', 'h'), 3);
  assert.deepEqual(tested.feed(), []);
  assert.equal(run('HGET', 'h', 'a'), null);
  assert.equal(run('HLEN', 'h'), 2);
  assert.deepEqual(tested.feed(), ['HDEL h a']);
  assert.deepEqual(tested.events(), ['hexpired h']);
  run('HPEXPIRE', 'h', 5, 'FIELDS', 2, 'b', 'c');
  tested.nowMs += 6;
  assert.deepEqual(run('HMGET', 'h', 'b', 'c', 'b'), [null, null, null]);
  assert.equal(tested.keyspace.databases[0].size, 0);
  assert.deepEqual(tested.events(), ['hexpire h', 'hexpired h', 'del h']);
});

test('active expiry deletes fields that are never accessed', () => {
  const tested = engineWithHash();
  tested.run('HSET', 'other', 'f', 1);
  tested.run('HPEXPIRE', 'other', 50, 'FIELDS', 1, 'f');
  tested.events();
  tested.feed();
  tested.nowMs += 100;
  cycle(tested);
  assert.deepEqual(tested.feed(), ['HDEL other f']);
  assert.deepEqual(tested.events(), ['hexpired other', 'del other']);
  tested.nowMs++;
  cycle(tested);
  assert.deepEqual(tested.feed(), ['HDEL h a']);
  assert.equal(tested.run('HLEN', 'h'), 2);
  assert.equal(tested.keyspace.databases[0].timedHashes, 0);
  assert.equal(tested.keyspace.fieldExpiry.expired, 2);
});

test("conditions compare with the field's expiry, and no expiry counts as infinite", () => {
  const set = (condition: string): Plain => {
    const { run } = engineWithHash();
    return run('HPEXPIRE', 'h', 200, condition, 'FIELDS', 3, 'a', 'b', 'x');
  };
  assert.deepEqual(set('NX'), [0, 1, noKey]);
  assert.deepEqual(set('xx'), [1, 0, noKey]);
  assert.deepEqual(set('GT'), [1, 0, noKey]);
  assert.deepEqual(set('LT'), [0, 1, noKey]);
});

test('the absolute time is propagated, for the fields that got it', () => {
  const tested = engineWithHash();
  const { nowMs, run } = tested;
  run('HEXPIRE', 'h', 10, 'NX', 'FIELDS', 3, 'a', 'b', 'x');
  run('HEXPIREAT', 'h', nowMs / 1000 + 20, 'fields', 1, 'c');
  run('HPERSIST', 'h', 'FIELDS', 2, 'x', 'c');
  run('HPERSIST', 'h', 'FIELDS', 1, 'c');
  run('HPEXPIREAT', 'h', nowMs - 1, 'FIELDS', 2, 'a', 'b');
  assert.deepEqual(tested.feed(), [
    `HPEXPIREAT h ${nowMs + 10_000} FIELDS 1 b`,
    `HPEXPIREAT h ${nowMs + 20_000} FIELDS 1 c`,
    'HPERSIST h FIELDS 2 x c',
    'HDEL h a',
    'HDEL h b',
  ]);
  assert.deepEqual(tested.events(), ['hexpire h', 'hexpire h', 'hpersist h', 'hdel h']);
});

test('times are reported as relative or absolute, rounded up', () => {
  const { nowMs, run } = engineWithHash();
  run('HPEXPIRE', 'h', 1001, 'FIELDS', 1, 'a');
  assert.deepEqual(run('HTTL', 'h', 'FIELDS', 2, 'a', 'b'), [2, noTime]);
  assert.deepEqual(run('HEXPIRETIME', 'h', 'FIELDS', 1, 'a'), [nowMs / 1000 + 2]);
  assert.deepEqual(run('HPEXPIRETIME', 'h', 'FIELDS', 1, 'a'), [nowMs + 1001]);
  assert.deepEqual(run('HTTL', 'none', 'FIELDS', 2, 'a', 'b'), [noKey, noKey]);
});

test("HSET removes a field's expiry, and HINCRBY keeps it", () => {
  const tested = engineWithHash();
  const { nowMs, run } = tested;
  const ttl = (): Plain => run('HPTTL', 'h', 'FIELDS', 1, 'a');
  run('HINCRBY', 'h', 'a', 1);
  run('HINCRBYFLOAT', 'h', 'a', '0.5');
  assert.deepEqual(ttl(), [100]);
  assert.deepEqual(tested.feed(), [
    'HINCRBY h a 1',
    'HSET h a 2.5',
    `HPEXPIREAT h ${nowMs + 100} FIELDS 1 a`,
  ]);
  run('HSET', 'h', 'a', 'x');
  assert.deepEqual(ttl(), [noTime]);
  assert.equal(tested.keyspace.databases[0].timedHashes, 0);
});

test('an expired field counts from 0, and is new to HSETNX', () => {
  const tested = engineWithHash();
  const { run } = tested;
  run('HPEXPIRE', 'h', 100, 'FIELDS', 1, 'b');
  tested.feed();
  tested.nowMs += 101;
  assert.equal(run('HINCRBY', 'h', 'a', 5), 5);
  assert.equal(run('HSETNX', 'h', 'b', 7), 1);
  assert.deepEqual(run('HTTL', 'h', 'FIELDS', 2, 'a', 'b'), [noTime, noTime]);
  assert.deepEqual(tested.feed(), ['HDEL h a', 'HINCRBY h a 5', 'HDEL h b', 'HSETNX h b 7']);
});

test('HGETEX returns values and changes their expiry', () => {
  const tested = engineWithHash();
  const { nowMs, run } = tested;
  assert.deepEqual(run('HGETEX', 'h', 'FIELDS', 2, 'a', 'x'), ['1', null]);
  assert.deepEqual(run('HGETEX', 'h', 'PERSIST', 'FIELDS', 2, 'a', 'b'), ['1', '2']);
  assert.deepEqual(run('HGETEX', 'h', 'EX', 5, 'FIELDS', 2, 'b', 'x'), ['2', null]);
  assert.deepEqual(run('HGETEX', 'h', 'PXAT', 1, 'FIELDS', 3, 'a', 'b', 'c'), ['1', '2', '3']);
  assert.equal(tested.keyspace.databases[0].size, 0);
  assert.deepEqual(run('HGETEX', 'h', 'PX', 1, 'FIELDS', 1, 'a'), [null]);
  assert.deepEqual(tested.feed(), [
    'HPERSIST h FIELDS 1 a',
    `HPEXPIREAT h ${nowMs + 5000} FIELDS 1 b`,
    'HDEL h a',
    'HDEL h b',
    'HDEL h c',
  ]);
  assert.deepEqual(tested.events(), ['hpersist h', 'hexpire h', 'hdel h', 'del h']);
});

test('HSETEX sets all fields or none, with an expiry', () => {
  const tested = engineWithHash();
  const { nowMs, run } = tested;
  assert.equal(run('HSETEX', 'h', 'FXX', 'EX', 5, 'FIELDS', 2, 'a', 9, 'x', 9), 0);
  assert.equal(run('HSETEX', 'h', 'FNX', 'FIELDS', 2, 'x', 9, 'a', 9), 0);
  assert.equal(run('HSETEX', 'h', 'NX', 'FIELDS', 1, 'x', 9), 0);
  assert.equal(run('HSETEX', 'h', 'NX', 'EX', -4, 'FIELDS', 1, 'x', 9), 0);
  assert.equal(run('HSETEX', 'none', 'XX', 'FIELDS', 1, 'x', 9), 0);
  assert.match(
    JSON.stringify(run('HSETEX', 'h', 'EX', 'nx', 'FIELDS', 1, 'x', 9)),
    /not an integer/,
  );
  assert.equal(run('HSETEX', 'new', 'FXX', 'FIELDS', 1, 'x', 9), 0);
  assert.equal(tested.keyspace.databases[0].size, 1);
  assert.deepEqual(tested.feed(), []);
  assert.equal(run('HSETEX', 'h', 'KEEPTTL', 'FXX', 'FIELDS', 1, 'a', 9), 1);
  assert.equal(run('HSETEX', 'h', 'PX', 7, 'FIELDS', 2, 'b', 8, 'd', 7), 1);
  assert.deepEqual(run('HPTTL', 'h', 'FIELDS', 4, 'a', 'b', 'c', 'd'), [100, 7, noTime, 7]);
  assert.equal(run('HSETEX', 'h', 'PXAT', 1, 'FIELDS', 1, 'b', 8), 1);
  assert.deepEqual(run('HMGET', 'h', 'a', 'b', 'd'), ['9', null, '7']);
  assert.deepEqual(tested.feed(), [
    'HSETEX h KEEPTTL FIELDS 1 a 9',
    'HSET h b 8 d 7',
    `HPEXPIREAT h ${nowMs + 7} FIELDS 2 b d`,
    'HDEL h b',
  ]);
  assert.deepEqual(tested.events(), ['hset h', 'hset h', 'hexpire h', 'hset h', 'hdel h']);
});

test('HGETDEL returns values and deletes their fields', () => {
  const tested = engineWithHash();
  const { run } = tested;
  assert.deepEqual(run('HGETDEL', 'h', 'FIELDS', 3, 'a', 'x', 'a'), ['1', null, null]);
  assert.deepEqual(run('HGETDEL', 'h', 'FIELDS', 2, 'b', 'c'), ['2', '3']);
  assert.equal(tested.keyspace.databases[0].size, 0);
  assert.deepEqual(run('HGETDEL', 'h', 'FIELDS', 1, 'b'), [null]);
  assert.deepEqual(tested.feed(), ['HDEL h a', 'HDEL h b c']);
  assert.deepEqual(tested.events(), ['hdel h', 'hdel h', 'del h']);
});

test('bad requests get the errors of Redis and change nothing', () => {
  const tested = engineWithHash();
  const mandatory = 'ERR Mandatory argument FIELDS is missing or not at the right position';
  const mismatch = 'ERR The `numfields` parameter must match the number of arguments';
  const tooFew = 'ERR wrong number of arguments';
  const count = 'ERR Number of fields must be a positive integer';
  const invalid = (name: string): string => `ERR invalid expire time in '${name}' command`;
  const arity = (name: string): string => `ERR wrong number of arguments for '${name}' command`;
  const once = 'ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified';
  const cases: readonly (readonly [request: string, error: string])[] = [
    ['HEXPIRE h 1 FIELDS a', arity('hexpire')],
    ['HEXPIRE h x FIELDS 1 a', 'ERR value is not an integer or out of range'],
    ['HEXPIRE h -1 FIELDS 1 a', 'ERR invalid expire time, must be >= 0'],
    [`HEXPIRE h ${2 ** 46} FIELDS 1 a`, invalid('hexpire')],
    [`HPEXPIREAT h ${2 ** 46} FIELDS 1 a`, invalid('hpexpireat')],
    ['HPEXPIREAT h 9223372036854775807 FIELDS 1 a', invalid('hpexpireat')],
    ['HEXPIRE h 1 NY FIELDS 1 a', 'ERR unknown argument: NY'],
    ['HEXPIRE h 1 XX FIELDS 1 a GT', 'ERR Multiple condition flags specified'],
    ['HEXPIRE h 1 FIELDS 0 a', 'ERR Parameter `numFields` should be greater than 0'],
    ['HEXPIRE h 1 FIELDS 2 a', tooFew],
    ['HEXPIRE h 1 NX FIELDS 1', 'ERR FIELDS requires at least numfields and one field argument'],
    ['HTTL h FIELDS 0 a', count],
    ['HTTL h FIELDS x a', count],
    ['HTTL h FIELD 1 a', mandatory],
    ['HPERSIST h FIELDS 2 a', mismatch],
    ['HGETDEL h FIELDS 2 a', mismatch],
    ['HGETEX h EX 10 FIELDS', tooFew],
    ['HGETEX h EX 0 a b', 'ERR unknown argument: a'],
    ['HGETEX h EX -1 FIELDS 1 b', 'ERR invalid expire time, must be >= 0'],
    ['HSETEX h FIELDS 2 a 1', tooFew],
    ['HSETEX h FIELDS x a 1', 'ERR invalid number of fields'],
    ['HSETEX h EX 1 PX 1 FIELDS 1 a 1', once],
    ['HSETEX h EX 1 KEEPTTL FIELDS 1 a 1', once],
    ['HSETEX h FXX FNX FIELDS 1 a 1', 'ERR Only one of FXX or FNX arguments can be specified'],
    ['HSETEX h MAYBE FIELDS 1 a 1', 'ERR unknown argument: MAYBE'],
    ['HSETEX h MAY\0BE FIELDS 1 a 1', 'ERR unknown argument: MAY'],
    ['HSETEX h FXX KEEPTTL FIELDS 1', tooFew],
  ];
  for (const [request, error] of cases) {
    assert.deepEqual(tested.run(...request.split(' ')), { error }, request);
  }
  assert.deepEqual(tested.feed(), []);
  assert.deepEqual(tested.run('HPTTL', 'h', 'FIELDS', 2, 'a', 'b'), [100, noTime]);
});

slowTest('HRANDFIELD deletes expired fields, and picks among the others', () => {
  const tested = engine();
  const { run } = tested;
  for (let i = 0; i < 3000; i++) run('HSET', 'h', `old${i}`, i);
  for (let i = 0; i < 3000; i++) run('HPEXPIRE', 'h', 1, 'FIELDS', 1, `old${i}`);
  run('HSET', 'h', 'a', 1, 'b', 2);
  tested.nowMs += 2;
  const drawn = new Set(Array.from({ length: 30 }, () => run('HRANDFIELD', 'h')));
  assert.deepEqual(drawn, new Set(['a', 'b']));
  assert.deepEqual((run('HRANDFIELD', 'h', 9) as string[]).sort(), ['a', 'b']);
  run('HSET', 'gone', 'f', 1);
  run('HPEXPIRE', 'gone', 1, 'FIELDS', 1, 'f');
  tested.nowMs += 2;
  tested.feed();
  assert.equal(run('HRANDFIELD', 'gone'), null);
  assert.deepEqual(run('HRANDFIELD', 'gone', 2), []);
  assert.deepEqual(tested.feed(), ['HDEL gone f']);
});

test('a small hash stays small with expiry times, and keeps them when it grows', () => {
  const tested = engineWithHash();
  const { keyspace, nowMs, run } = tested;
  const [db] = keyspace.databases;
  const encoding = (): string =>
    encodingNames[encodingOf(keyspace.arena, db.find(latin1Bytes('h'), 0, 1))];
  assert.equal(encoding(), 'listpackex');
  run('HPERSIST', 'h', 'FIELDS', 1, 'a');
  assert.equal(encoding(), 'listpack');
  run('HPEXPIRE', 'h', 100, 'FIELDS', 2, 'a', 'b');
  run('HSET', 'h', 'long', 'x'.repeat(65));
  assert.equal(encoding(), 'hashtable');
  const times = run('HPEXPIRETIME', 'h', 'FIELDS', 4, 'a', 'b', 'c', 'long');
  assert.deepEqual(times, [nowMs + 100, nowMs + 100, noTime, noTime]);
  tested.nowMs += 101;
  cycle(tested);
  assert.deepEqual((run('HKEYS', 'h') as string[]).sort(), ['c', 'long']);
  assert.equal(db.timedHashes, 0);
});

test('COPY, RENAME and MOVE keep the expiry of fields', () => {
  const tested = engineWithHash();
  const { run } = tested;
  run('COPY', 'h', 'copy');
  run('RENAME', 'h', 'renamed');
  run('EXPIRE', 'renamed', 100);
  run('PERSIST', 'renamed');
  tested.nowMs += 101;
  tested.feed();
  cycle(tested);
  assert.deepEqual(tested.feed().sort(), ['HDEL copy a', 'HDEL renamed a']);
});

test('options may follow the fields', () => {
  const tested = testEngine([hashCommands]);
  const { run } = tested;
  assert.equal(run('HSETEX', 'h', 'FIELDS', 2, 'f', 'v', 'NX', 'w', 'EX', 100), 1);
  assert.deepEqual(run('HEXPIRE', 'h', 200, 'FIELDS', 1, 'f', 'NX'), [0]);
  assert.deepEqual(run('HGETEX', 'h', 'FIELDS', 1, 'NX', 'EX', 300), ['w']);
  assert.deepEqual(run('HTTL', 'h', 'FIELDS', 3, 'f', 'NX', 'EX'), [100, 300, -2]);
});

test('from a Valkey primary, two conditions and times beyond 46 bits are accepted', () => {
  const tested = testEngine([hashCommands]);
  const primary = tested.session();
  primary.session.isPrimary = true;
  tested.run('HSETEX', 'h', 'EX', 100, 'FIELDS', 1, 'f', 'v');
  const far = '999999999999999999';
  assert.deepEqual(primary.run('HPEXPIREAT', 'h', far, 'XX', 'GT', 'FIELDS', 2, 'f', 'g'), [1, -2]);
  assert.deepEqual(tested.run('HPEXPIRETIME', 'h', 'FIELDS', 1, 'f'), [2 ** 46 - 1]);
});
