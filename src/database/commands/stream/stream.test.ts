import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { databaseCommands, genericCommands } from '../generic/generic.ts';
import { stringCommands } from '../string/string.ts';
import { transactionCommands } from '../transactions/transactions.ts';
import { streamCommands } from './stream.ts';

function engine(): TestEngine {
  return testEngine([
    databaseCommands,
    genericCommands,
    streamCommands,
    stringCommands,
    transactionCommands,
  ]);
}

const noGroup = (key: string): { error: string } => ({
  error: `NOGROUP No such key '${key}' or consumer group 'g' in XREADGROUP with GROUP option`,
});

test('the generated ID and the result of approximate trimming are propagated', () => {
  const made = engine();
  const { run } = made;
  assert.equal(run('XADD', 's', '5-*', 'a', 1), '5-0');
  assert.equal(run('XADD', 's', '7-7', 'a', 1), '7-7');
  run('CONFIG', 'SET', 'stream-node-max-entries', 2);
  assert.equal(run('XADD', 's', 'MAXLEN', '~', 1, 'LIMIT', 50, '7-*', 'a', 1), '7-8');
  assert.equal(run('XADD', 's', 'MINID', '~', '7', '8-1', 'a', 1), '8-1');
  assert.equal(run('XTRIM', 's', 'MAXLEN', '=', 1), 3);
  assert.deepEqual(made.feed(), [
    'XADD s 5-0 a 1',
    'XADD s 7-7 a 1',
    'XADD s MAXLEN = 3 LIMIT 50 7-8 a 1',
    'XADD s MINID = 5-0 8-1 a 1',
    'XTRIM s MAXLEN = 1',
  ]);
});

test('IDs do not go back when the clock does', () => {
  const made = engine();
  made.nowMs = 1000;
  assert.equal(made.run('XADD', 's', '*', 'a', 1), '1000-0');
  made.nowMs = 900;
  assert.equal(made.run('XADD', 's', '*', 'a', 1), '1000-1');
  assert.equal(
    made.run('XADD', 's', '1000-18446744073709551615', 'a', 1),
    '1000-18446744073709551615',
  );
  assert.equal(made.run('XADD', 's', '*', 'a', 1), '1001-0');
  const last = '18446744073709551615-18446744073709551615';
  assert.equal(made.run('XADD', 's', last, 'a', 1), last);
  assert.deepEqual(made.run('XADD', 's', '*', 'a', 1), {
    error: 'ERR The stream has exhausted the last possible ID, unable to add more items',
  });
});

test('all clients blocked on an existing stream get the new entry', () => {
  const made = engine();
  made.run('XADD', 's', '1-1', 'a', 1);
  const first = made.session();
  const second = made.session();
  const third = made.session();
  first.run('XREAD', 'BLOCK', 0, 'STREAMS', 's', 't', '$', '$');
  second.run('XREAD', 'BLOCK', 0, 'STREAMS', 's', '$');
  third.run('XREAD', 'BLOCK', 0, 'STREAMS', 's', '2-5');
  made.run('XADD', 's', '2-1', 'a', 2);
  const entry = [['s', [['2-1', ['a', '2']]]]];
  assert.deepEqual(first.received(), [entry]);
  assert.deepEqual(second.received(), [entry]);
  assert.deepEqual(third.received(), []);
  made.run('XADD', 's', '2-6', 'a', 3);
  assert.deepEqual(first.received(), []);
  assert.deepEqual(third.received(), [[['s', [['2-6', ['a', '3']]]]]]);
});

test('what a transaction adds is read at its end, all at once', () => {
  const made = engine();
  const reader = made.session();
  reader.run('XREAD', 'BLOCK', 0, 'STREAMS', 's', '$');
  made.run('MULTI');
  made.run('XADD', 's', '1-1', 'a', 1);
  made.run('XADD', 's', '1-2', 'a', 2);
  assert.deepEqual(reader.received(), []);
  made.run('EXEC');
  const entries = [
    ['1-1', ['a', '1']],
    ['1-2', ['a', '2']],
  ];
  assert.deepEqual(reader.received(), [[['s', entries]]]);
});

test('consumers of one group get one entry each, in the order in which they waited', () => {
  const made = engine();
  made.run('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
  const waiting = ['a', 'b', 'c'].map((name) => {
    const session = made.session();
    session.run('XREADGROUP', 'GROUP', 'g', name, 'COUNT', 1, 'BLOCK', 0, 'STREAMS', 's', '>');
    return session;
  });
  made.run('XADD', 's', '1-1', 'f', 'v');
  made.run('XADD', 's', '1-2', 'f', 'v');
  const received = waiting.map((session) => session.received());
  assert.deepEqual(received, [
    [[['s', [['1-1', ['f', 'v']]]]]],
    [[['s', [['1-2', ['f', 'v']]]]]],
    [],
  ]);
  assert.deepEqual(made.run('XPENDING', 's', 'g'), [
    2,
    '1-1',
    '1-2',
    [
      ['a', '1'],
      ['b', '1'],
    ],
  ]);
});

for (const [name, end] of [
  ['deleted', ['DEL', 's']],
  ['overwritten', ['SET', 's', 'x']],
  ['renamed', ['RENAME', 's', 't']],
  ['flushed', ['FLUSHALL']],
  ['swapped away', ['SWAPDB', 0, 1]],
  ['without its group', ['XGROUP', 'DESTROY', 's', 'g']],
] as const) {
  test(`a blocked consumer learns that its stream is ${name}`, () => {
    const made = engine();
    made.run('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
    const consumer = made.session();
    const reader = made.session();
    consumer.run('XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', 0, 'STREAMS', 's', '>');
    reader.run('XREAD', 'BLOCK', 0, 'STREAMS', 's', '$');
    assert.equal(made.engine.blocking.neededKeyCount, 1);
    made.run(...end);
    const wrongType = {
      error: 'WRONGTYPE Operation against a key holding the wrong kind of value',
    };
    assert.deepEqual(consumer.received(), [name === 'overwritten' ? wrongType : noGroup('s')]);
    assert.deepEqual(reader.received(), []);
    assert.equal(made.engine.blocking.neededKeyCount, 0);
  });
}

test("the owner of a pending entry and a group's read position are propagated", () => {
  const made = engine();
  const { run } = made;
  made.nowMs = 5000;
  for (const id of ['1-1', '1-2', '1-3']) run('XADD', 's', id, 'f', 'v');
  run('XGROUP', 'CREATE', 's', 'g', 0);
  made.feed();
  run('XREADGROUP', 'GROUP', 'g', 'a', 'COUNT', 1, 'STREAMS', 's', '>');
  run('XREADGROUP', 'GROUP', 'g', 'b', 'COUNT', 1, 'NOACK', 'STREAMS', 's', '>');
  made.nowMs = 6000;
  run('XREADGROUP', 'GROUP', 'g', 'a', 'STREAMS', 's', 0);
  run('XCLAIM', 's', 'g', 'b', 0, '1-1');
  run('XDEL', 's', '1-1');
  run('XAUTOCLAIM', 's', 'g', 'a', 0, 0);
  run('XACK', 's', 'g', '1-1');
  run('XCLAIM', 's', 'g', 'b', 0, '9-9', 'LASTID', '1-3');
  assert.deepEqual(made.feed(), [
    'XGROUP CREATECONSUMER s g a',
    'XCLAIM s g a 0 1-1 TIME 5000 RETRYCOUNT 1 FORCE JUSTID LASTID 1-1',
    'XGROUP SETID s g 1-1 ENTRIESREAD 1',
    'XGROUP CREATECONSUMER s g b',
    'XGROUP SETID s g 1-2 ENTRIESREAD 2',
    'XCLAIM s g a 0 1-1 TIME 6000 RETRYCOUNT 2 FORCE JUSTID LASTID 1-2',
    'XCLAIM s g b 0 1-1 TIME 6000 RETRYCOUNT 3 FORCE JUSTID LASTID 1-2',
    'XDEL s 1-1',
    'XCLAIM s g b 0 1-1 TIME 6000 RETRYCOUNT 3 FORCE JUSTID LASTID 1-2',
    'XGROUP SETID s g 1-3 ENTRIESREAD 2',
  ]);
});

test("a group's lag is reported if it is known", () => {
  const { run } = engine();
  for (let i = 1; i <= 5; i++) run('XADD', 's', `${i}-0`, 'f', 'v');
  run('XGROUP', 'CREATE', 's', 'g', 0);
  const progress = (): unknown => {
    const [group] = run('XINFO', 'GROUPS', 's') as unknown[][];
    return group.slice(8);
  };
  assert.deepEqual(progress(), ['entries-read', null, 'lag', 5]);
  run('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 2, 'STREAMS', 's', '>');
  assert.deepEqual(progress(), ['entries-read', 2, 'lag', 3]);
  run('XDEL', 's', '4-0');
  assert.deepEqual(progress(), ['entries-read', 2, 'lag', null]);
  run('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 's', '>');
  assert.deepEqual(progress(), ['entries-read', 5, 'lag', 0]);
  // A group cannot have read more than was added.
  run('XGROUP', 'SETID', 's', 'g', '5-0', 'ENTRIESREAD', '9223372036854775807');
  run('XADD', 's', '6-0', 'f', 'v');
  run('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 's', '>');
  assert.deepEqual(progress(), ['entries-read', 6, 'lag', 0]);
});

test('entries that were trimmed before a group read them do not count as lag', () => {
  const { run } = engine();
  for (let i = 1; i <= 5; i++) run('XADD', 's', `${i}-0`, 'f', 'v');
  run('XGROUP', 'CREATE', 's', 'g', 0);
  run('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', 's', '>');
  run('XTRIM', 's', 'MAXLEN', 2);
  run('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', 's', '>');
  const [group] = run('XINFO', 'GROUPS', 's') as unknown[][];
  assert.deepEqual(group.slice(8), ['entries-read', 4, 'lag', 1]);
});

test("a primary's stream and group state is accepted even if a client's would be refused", () => {
  const made = engine();
  const { run } = made;
  run('XADD', 's', '9-1', 'f', 'v');
  run('XGROUP', 'CREATE', 's', 'g', 0);
  run('XDEL', 's', '9-1');
  const primary = made.session();
  primary.session.isPrimary = true;
  for (const words of [
    ['XSETID', 's', '5-1'],
    ['XGROUP', 'SETID', 's', 'g', '4-0', 'ENTRIESREAD', '-7'],
  ]) {
    assert.ok('error' in (run(...words) as object), words.join(' '));
    primary.send(...words);
  }
  const info = run('XINFO', 'STREAM', 's') as unknown[];
  assert.equal(info[info.indexOf('last-generated-id') + 1], '5-1');
  const [group] = run('XINFO', 'GROUPS', 's') as unknown[][];
  assert.equal(group[group.indexOf('last-delivered-id') + 1], '4-0');
  assert.equal(group[group.indexOf('entries-read') + 1], -7);
});

test('XREAD with + reads the last entry, or waits for one', () => {
  const { run } = engine();
  assert.equal(run('XREAD', 'STREAMS', 's', '+'), null);
  run('XADD', 's', '1-0', 'a', 1);
  run('XADD', 's', '2-0', 'a', 2);
  run('XADD', 's', '3-0', 'a', 3);
  run('XDEL', 's', '3-0');
  assert.deepEqual(run('XREAD', 'COUNT', 5, 'STREAMS', 's', '+'), [['s', [['2-0', ['a', '2']]]]]);
  run('XGROUP', 'CREATE', 's', 'g', 0);
  assert.match(
    (run('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 's', '+') as { error: string }).error,
    /^ERR The \+ ID is meaningless/,
  );
});

/** Entries 1-0 to 5-0; group g has read four and acknowledged two, group h has read the first. */
function shared(): TestEngine {
  const made = engine();
  const { run } = made;
  for (let i = 1; i <= 5; i++) run('XADD', 's', `${i}-0`, 'a', i);
  run('XGROUP', 'CREATE', 's', 'g', 0);
  run('XGROUP', 'CREATE', 's', 'h', 0);
  run('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 4, 'STREAMS', 's', '>');
  run('XREADGROUP', 'GROUP', 'h', 'c', 'COUNT', 1, 'STREAMS', 's', '>');
  run('XACK', 's', 'g', '1-0', '2-0');
  run('XACK', 's', 'h', '1-0');
  made.feed();
  return made;
}

const idsOf = (made: TestEngine): unknown[] =>
  (made.run('XRANGE', 's', '-', '+') as unknown[][]).map(([id]) => id);
const pendingOf = (made: TestEngine, group: string): unknown =>
  (made.run('XPENDING', 's', group) as unknown[])[0];

test('XDELEX deletes entries that groups are done with, or removes their references', () => {
  const made = shared();
  const { run } = made;
  assert.deepEqual(run('XDELEX', 's', 'ACKED', 'IDS', 4, '1-0', '2-0', '3-0', '9-0'), [1, 2, 2, 2]);
  assert.deepEqual(run('XDELEX', 's', 'IDS', 1, '3-0', 'DELREF'), [1]);
  assert.equal(pendingOf(made, 'g'), 1);
  assert.deepEqual(run('XDELEX', 's', 'IDS', 1, '4-0'), [1]);
  assert.equal(pendingOf(made, 'g'), 1);
  assert.deepEqual(idsOf(made), ['2-0', '5-0']);
  assert.deepEqual(made.feed(), ['XDEL s 1-0', 'XACK s g 3-0', 'XDEL s 3-0', 'XDEL s 4-0']);
  assert.deepEqual(run('XDELEX', 'none', 'IDS', 2, '1', '2'), [-1, -1]);
});

test('XACKDEL acknowledges, and deletes what no other group needs', () => {
  const made = shared();
  const { run } = made;
  run('XREADGROUP', 'GROUP', 'h', 'c', 'COUNT', 2, 'STREAMS', 's', '>');
  run('XACK', 's', 'h', '3-0');
  assert.deepEqual(run('XACKDEL', 's', 'g', 'ACKED', 'IDS', 3, '3-0', '4-0', '5-0'), [1, 2, -1]);
  assert.deepEqual(idsOf(made), ['1-0', '2-0', '4-0', '5-0']);
  assert.equal(pendingOf(made, 'g'), 0);
});

test('trimming can be limited to entries that all groups have acknowledged', () => {
  const made = shared();
  const { run } = made;
  assert.equal(run('XTRIM', 's', 'MAXLEN', 1, 'ACKED'), 1);
  assert.deepEqual(idsOf(made), ['2-0', '3-0', '4-0', '5-0']);
  assert.equal(run('XADD', 's', 'DELREF', 'MAXLEN', 2, '6-0', 'a', 6), '6-0');
  assert.deepEqual(idsOf(made), ['5-0', '6-0']);
  assert.equal(pendingOf(made, 'g'), 0);
  assert.deepEqual(made.feed(), [
    'XDEL s 1-0',
    'PING starling:produced d1:s3:0-0',
    'XADD s 6-0 a 6',
    'XACK s g 3-0',
    'XACK s g 4-0',
    'XDEL s 2-0 3-0 4-0',
    'PING starling:produced d1:s3:0-0',
  ]);
});

test('the ID list must match its count, and has at most one policy', () => {
  const { run } = shared();
  const error = (...args: (string | number)[]): string =>
    (run('XDELEX', 's', ...args) as { error: string }).error;
  assert.equal(error('IDS', 0, '1-0'), 'ERR Number of IDs must be a positive integer');
  assert.match(error('IDS', 2, '1-0'), /^ERR The `numids` parameter must match/);
  assert.equal(error('ACKED', 'DELREF', 'IDS', 1, '1-0'), 'ERR syntax error');
  assert.match(error('IDS', 1, 'x'), /^ERR Invalid stream ID/);
});

test('trimmed entries are not counted as unread', () => {
  const { run } = engine();
  run('XGROUP', 'CREATE', 's', 'g', 0, 'MKSTREAM');
  for (let i = 1; i <= 5; i++) run('XADD', 's', `${i}-0`, 'a', i);
  run('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', 's', '>');
  run('XTRIM', 's', 'MAXLEN', 2);
  const lag = (): unknown => (run('XINFO', 'GROUPS', 's') as unknown[][])[0].at(-1);
  assert.equal(lag(), 2);
  run('XTRIM', 's', 'MAXLEN', 0);
  assert.equal(lag(), 0);
});

slowTest('a node that moves when its entry count needs a second byte keeps its entries', () => {
  // One of these sizes fills the node's block exactly at the 128th entry.
  const { keyspace, run } = engine();
  keyspace.values.streams.maxNodeEntries = 0;
  keyspace.values.streams.maxNodeBytes = 0;
  for (let size = 0; size < 300; size++) {
    run('DEL', 's');
    for (let i = 1; i <= 130; i++) run('XADD', 's', `${i}-1`, 'f', i === 1 ? 'x'.repeat(size) : i);
    assert.equal((run('XRANGE', 's', '-', '+') as unknown[]).length, 130);
  }
});

test('a range starts at the right entry if the differences within a node wrap around', () => {
  const tested = engine();
  const numbers = [0n, 1n, 200n, 2n ** 31n, 2n ** 63n, 2n ** 64n - 2n, 2n ** 64n - 1n];
  const all = numbers.flatMap((ms) => numbers.map((sequence) => `${ms}-${sequence}`));
  for (let first = 1; first < 15; first++) {
    const [key, ids] = [`s${first}`, all.slice(first)];
    for (const [i, id] of ids.entries()) tested.run('XADD', key, id, `f${i % 2}`, 'v');
    const found = ids.map(
      (id) => `${tested.run('XRANGE', key, id, '+', 'COUNT', '1')}`.split(',')[0],
    );
    assert.deepEqual(found, ids);
  }
});
