/** Idempotent production: XADD with IDMP and IDMPAUTO, and XCFGSET. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { connectionCommands } from '../connection/connection.ts';
import { genericCommands } from '../generic/generic.ts';
import { streamCommands } from './stream.ts';

const newServer = () => testEngine([streamCommands, genericCommands, connectionCommands]);

function factsOf({ run }: TestEngine, key = 's'): Record<string, Plain> {
  const facts = run('XINFO', 'STREAM', key) as Plain[];
  return Object.fromEntries(
    facts.flatMap((name, i) => (i % 2 === 0 ? [[String(name), facts[i + 1]]] : [])),
  );
}

test('a message that a producer sends again is added once, and has the id of its entry', () => {
  const server = newServer();
  const { run } = server;
  const first = run('XADD', 's', 'IDMP', 'p1', 'm1', '*', 'f', 'v');
  assert.equal(run('XADD', 's', 'IDMP', 'p1', 'm1', '*', 'other', 'fields'), first);
  assert.notEqual(run('XADD', 's', 'IDMP', 'p1', 'm2', '*', 'f', 'v'), first);
  assert.notEqual(run('XADD', 's', 'IDMP', 'p2', 'm1', '*', 'f', 'v'), first);
  run('XDEL', 's', String(first));
  assert.equal(
    run('XADD', 's', 'NOMKSTREAM', 'IDMP', 'p1', 'm1', 'MAXLEN', 9, '*', 'f', 'v'),
    first,
  );
  assert.equal(run('XLEN', 's'), 2);
  const facts = factsOf(server);
  assert.equal(facts['pids-tracked'], 2);
  assert.equal(facts['iids-tracked'], 3);
  assert.equal(facts['iids-added'], 3);
  assert.equal(facts['iids-duplicates'], 2);
});

test('IDMPAUTO recognizes a message by its fields and values, in any order', () => {
  const { run } = newServer();
  const add = (...pairs: string[]) => run('XADD', 's', 'IDMPAUTO', 'p', '*', ...pairs);
  const first = add('a', '1', 'b', '2');
  assert.equal(add('b', '2', 'a', '1'), first);
  for (const other of ['a 2 b 1', 'a 1', 'a 1 b 2 b 2', '1 a b 2', 'a1 b 2 x']) {
    assert.notEqual(add(...other.split(' '), ...(other.split(' ').length % 2 ? ['y'] : [])), first);
  }
});

test('messages are forgotten after their duration, or when there are too many', () => {
  const server = newServer();
  const { run } = server;
  const add = (message: string) => run('XADD', 's', 'IDMP', 'p', message, '*', 'f', 'v');
  const first = add('m');
  server.nowMs += 99_999;
  assert.equal(add('m'), first);
  server.nowMs += 1;
  assert.notEqual(add('m'), first);
  assert.equal(run('XCFGSET', 's', 'IDMP-MAXSIZE', 2, 'IDMP-DURATION', 5), 'OK');
  assert.equal(factsOf(server)['iids-tracked'], 0);
  const ids = ['a', 'b', 'c'].map(add);
  assert.deepEqual(['c', 'b'].map(add), [ids[2], ids[1]]);
  assert.notEqual(add('a'), ids[0]);
  server.nowMs += 5000;
  assert.equal(factsOf(server)['pids-tracked'], 0);
  assert.equal(factsOf(server)['idmp-duration'], 5);
});

test("streams without producers have Redis 7.2's XINFO fields, and copies keep producers", () => {
  const server = newServer();
  server.run('XADD', 's', '1-1', 'f', 'v');
  assert.equal('idmp-duration' in factsOf(server), false);
  server.run('XADD', 's', 'IDMP', 'p', 'm', '*', 'f', 'v');
  server.run('COPY', 's', 't');
  assert.equal('idmp-duration' in factsOf(server), true);
  assert.deepEqual(factsOf(server, 't'), factsOf(server));
});

test('replicas get a plain XADD, and remember the messages after a failover', () => {
  const server = newServer();
  const replica = newServer();
  const link = replica.session();
  link.session.isPrimary = true;
  const id = server.run('XADD', 's', 'IDMP', 'p', 'm', '*', 'f', 'v');
  const [added, options] = server.feed();
  assert.equal(added, `XADD s ${id} f v`);
  assert.equal(options, `PING starling:produced m1:s1:p1:m${String(id).length}:${id}`);
  link.send('XADD', 's', String(id), 'f', 'v');
  link.send('PING', options.slice('PING '.length));
  assert.equal(replica.run('XADD', 's', 'IDMP', 'p', 'm', '*', 'f', 'v'), id);
  server.run('XCFGSET', 's', 'IDMP-DURATION', 7);
  link.send('PING', server.feed()[0].slice('PING '.length));
  assert.equal(factsOf(replica)['idmp-duration'], 7);
  assert.equal(factsOf(replica)['iids-tracked'], 0);
});

test('invalid arguments add nothing', () => {
  const { run } = newServer();
  const errors: readonly (readonly [string[], string])[] = [
    [
      ['IDMP', 'p', 'm', '1-1'],
      'syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs',
    ],
    [
      ['IDMP', 'p', 'm', 'IDMPAUTO', 'p', '*'],
      'syntax error, IDMP/IDMPAUTO specified multiple times',
    ],
    [['IDMP', '', 'm', '*'], 'syntax error, IDMP requires a non-empty producer ID'],
    [['IDMP', 'p', '', '*'], 'syntax error, IDMP requires a non-empty idempotent ID'],
    [['IDMPAUTO', '', '*'], 'syntax error, IDMPAUTO requires a non-empty producer ID'],
    [['IDMP', 'p', '*'], 'Invalid stream ID specified as stream command argument'],
  ];
  for (const [words, error] of errors) {
    assert.deepEqual(run('XADD', 's', ...words, 'f', 'v'), { error: `ERR ${error}` });
  }
  assert.equal(run('EXISTS', 's'), 0);
  assert.deepEqual(run('XCFGSET', 's', 'IDMP-DURATION', 1), { error: 'ERR no such key' });
  run('XADD', 's', '*', 'f', 'v');
  for (const [words, error] of [
    ['', 'At least one parameter must be specified'],
    ['IDMP-DURATION 0', 'IDMP-DURATION must be between 1 and 86400 seconds'],
    ['IDMP-MAXSIZE 10001', 'IDMP-MAXSIZE must be between 1 and 10000 entries'],
    ['IDMP-MAXSIZE 1 IDMP-MAXSIZE 2', 'IDMP-MAXSIZE specified multiple times'],
    ['IDMP-MAXSIZE', 'syntax error'],
  ]) {
    const parts = words === '' ? [] : words.split(' ');
    assert.deepEqual(run('XCFGSET', 's', ...parts), { error: `ERR ${error}` });
  }
});

slowTest('remembered messages match a simple list, and all their memory is freed', () => {
  const prng = new Prng(5);
  const server = newServer();
  const { keyspace, run } = server;
  run('XADD', 's', 'MAXLEN', 0, '*', 'f', 'v');
  const before = keyspace.arena.usedBytes;
  run('XCFGSET', 's', 'IDMP-MAXSIZE', 10, 'IDMP-DURATION', 3);
  let known: { producer: string; message: string; id: string; atMs: number }[] = [];
  for (let i = 0; i < 3000; i++) {
    server.nowMs += prng.below(40);
    const producer = `p${prng.below(5)}`;
    const message = `m${prng.below(30)}`;
    known = known.filter(({ atMs }) => atMs > server.nowMs - 3000);
    const expected = known.find((one) => one.producer === producer && one.message === message);
    const id = String(run('XADD', 's', 'MAXLEN', 0, 'IDMP', producer, message, '*', 'f', 'v'));
    if (expected !== undefined) {
      assert.equal(id, expected.id, `step ${i}`);
      continue;
    }
    assert.ok(
      known.every((one) => one.id !== id),
      `step ${i}`,
    );
    known.push({ producer, message, id, atMs: Number(id.split('-')[0]) });
    const own = known.filter((one) => one.producer === producer);
    if (own.length > 10) known.splice(known.indexOf(own[0]), 1);
  }
  assert.equal(factsOf(server)['iids-tracked'], known.length);
  run('DEL', 's');
  run('XADD', 's', 'MAXLEN', 0, '*', 'f', 'v');
  assert.equal(keyspace.arena.usedBytes, before);
});

test('an idempotent entry from a Redis primary is propagated, and its duplicate never added', () => {
  const server = newServer();
  const primary = server.session();
  primary.session.isPrimary = true;
  primary.run('XADD', 's', 'IDMP', 'p', 'm', '5-1', 'f', 'v');
  assert.equal(server.feed()[0], 'XADD s 5-1 f v');
  // A duplicate whose original is no longer remembered, as happens when an old AOF is loaded.
  primary.run('XADD', 's', 'IDMP', 'p', 'm', '*', 'f', 'v');
  assert.equal(server.run('XLEN', 's'), 1);
});

test('IDMPAUTO recognizes the IDs of Redis 8.8 and of earlier releases', () => {
  const redis = '034b44ffc743320ce2cb07999104fc02';
  for (const hex of [redis, '28b147b67a2ac8da313db3412b007cde']) {
    const { run } = newServer();
    const entry = run('XADD', 's', '*', 'a', '1') as string;
    assert.equal(run('XIDMPRECORD', 's', 'p', Buffer.from(hex, 'hex'), entry), 'OK');
    assert.equal(run('XADD', 's', 'IDMPAUTO', 'p', '*', 'a', '1'), entry);
  }
});
