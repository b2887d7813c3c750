/** Claiming and releasing pending entries: XREADGROUP with CLAIM, and XNACK. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { genericCommands } from '../generic/generic.ts';
import { streamCommands } from './stream.ts';

const most = 9_223_372_036_854_775_807n;

/**
 * Creates entries 1-0 to 4-0, and delivers the first three to the consumer `old`, one second apart.
 */
function delivered(): TestEngine {
  const server = testEngine([streamCommands, genericCommands]);
  const { run } = server;
  for (const id of ['1-0', '2-0', '3-0', '4-0']) run('XADD', 's', id, 'f', id);
  run('XGROUP', 'CREATE', 's', 'g', '0');
  for (let i = 0; i < 3; i++) {
    run('XREADGROUP', 'GROUP', 'g', 'old', 'COUNT', 1, 'STREAMS', 's', '>');
    server.nowMs += 1000;
  }
  server.feed();
  return server;
}

const claim = (ms: number, count = 0) =>
  ['XREADGROUP', 'GROUP', 'g', 'new', 'COUNT', count, 'CLAIM', ms, 'STREAMS', 's', '>'] as const;

test('CLAIM returns long-pending entries, oldest first, and then new entries', () => {
  const server = delivered();
  const { run } = server;
  run('XCLAIM', 's', 'g', 'old', 0, '1-0', 'IDLE', 1500);
  server.feed();
  assert.deepEqual(run(...claim(1500)), [
    [
      's',
      [
        ['2-0', ['f', '2-0'], 2000, 1],
        ['1-0', ['f', '1-0'], 1500, 2],
        ['4-0', ['f', '4-0'], 0, 0],
      ],
    ],
  ]);
  const at = server.nowMs;
  assert.deepEqual(server.feed().slice(-4), [
    `XCLAIM s g new 0 2-0 TIME ${at} RETRYCOUNT 2 FORCE JUSTID LASTID 3-0`,
    `XCLAIM s g new 0 1-0 TIME ${at} RETRYCOUNT 3 FORCE JUSTID LASTID 3-0`,
    `XCLAIM s g new 0 4-0 TIME ${at} RETRYCOUNT 1 FORCE JUSTID LASTID 4-0`,
    'XGROUP SETID s g 4-0 ENTRIESREAD 4',
  ]);
  assert.deepEqual((run('XPENDING', 's', 'g') as unknown[])[3], [
    ['new', '3'],
    ['old', '1'],
  ]);
  assert.equal(run(...claim(1500)), null);
});

test('COUNT covers claimed and new entries together, and deleted ones are skipped', () => {
  const { run } = delivered();
  run('XDEL', 's', '1-0');
  assert.deepEqual(run(...claim(0, 1)), [['s', [['2-0', ['f', '2-0'], 2000, 1]]]]);
  assert.deepEqual(run(...claim(500, 2)), [
    [
      's',
      [
        ['3-0', ['f', '3-0'], 1000, 1],
        ['4-0', ['f', '4-0'], 0, 0],
      ],
    ],
  ]);
});

test("CLAIM does not apply to a consumer's history, and is not an option of XREAD", () => {
  const { run } = delivered();
  const own = run('XREADGROUP', 'GROUP', 'g', 'old', 'CLAIM', 0, 'STREAMS', 's', '2');
  assert.deepEqual(own, [['s', [['3-0', ['f', '3-0']]]]]);
  assert.deepEqual(run('XREAD', 'CLAIM', 0, 'STREAMS', 's', '0'), {
    error: 'ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.',
  });
  assert.deepEqual(run('XREADGROUP', 'GROUP', 'g', 'c', 'CLAIM', -1, 'STREAMS', 's', '>'), {
    error: 'ERR min-idle-time must be a positive integer',
  });
  assert.deepEqual(run('XREADGROUP', 'GROUP', 'g', 'c', 'CLAIM', 'x', 'STREAMS', 's', '>'), {
    error: 'ERR min-idle-time is not an integer or out of range',
  });
});

test('a consumer blocked with CLAIM is served when an entry has been pending long enough', () => {
  const server = delivered();
  const { engine, run } = server;
  run('XREADGROUP', 'GROUP', 'g', 'old', 'STREAMS', 's', '>');
  const waiting = server.session();
  const deadlines: number[] = [];
  engine.deadlineSet.add((atMs) => deadlines.push(atMs));
  waiting.send('XREADGROUP', 'GROUP', 'g', 'new', 'BLOCK', 0, 'CLAIM', 5000, 'STREAMS', 's', '>');
  assert.deepEqual(deadlines, [server.nowMs + 2000]);
  const pass = (ms: number): unknown[] => {
    server.nowMs += ms;
    engine.time.is(server.nowMs, engine.monotonicUs());
    engine.expireWaits();
    return waiting.received();
  };
  assert.deepEqual(pass(1999), []);
  assert.deepEqual(pass(1), [[['s', [['1-0', ['f', '1-0'], 5000, 1]]]]]);
});

test('released entries have no owner, and come first, in the order of their release', () => {
  const server = delivered();
  const { run } = server;
  assert.equal(run('XNACK', 's', 'g', 'FAIL', 'IDS', 2, '3-0', '9-0'), 1);
  assert.equal(run('XNACK', 's', 'g', 'SILENT', 'IDS', 1, '2-0'), 1);
  assert.deepEqual(server.feed(), [
    'XCLAIM s g  0 3-0 TIME 1 RETRYCOUNT 1 FORCE JUSTID LASTID 3-0',
    'XCLAIM s g  0 2-0 TIME 2 RETRYCOUNT 0 FORCE JUSTID LASTID 3-0',
  ]);
  assert.deepEqual(run('XPENDING', 's', 'g', '-', '+', 10), [
    ['1-0', 'old', 3000, 1],
    ['2-0', '', -1, 0],
    ['3-0', '', -1, 1],
  ]);
  assert.deepEqual(run('XPENDING', 's', 'g'), [3, '1-0', '3-0', [['old', '1']]]);
  assert.equal((run('XINFO', 'CONSUMERS', 's', 'g') as unknown[]).length, 1);
  assert.match(JSON.stringify(run('XINFO', 'STREAM', 's', 'FULL')), /"nacked-count",2/);
  assert.equal(run('XGROUP', 'DELCONSUMER', 's', 'g', ''), 0);
  assert.deepEqual(run(...claim(10_000, 2)), [
    [
      's',
      [
        ['3-0', ['f', '3-0'], server.nowMs, 1],
        ['2-0', ['f', '2-0'], server.nowMs, 0],
      ],
    ],
  ]);
  assert.doesNotMatch(JSON.stringify(run('XINFO', 'STREAM', 's', 'FULL')), /nacked/);
});

test('FATAL, RETRYCOUNT and FORCE set the number of deliveries', () => {
  const { run } = delivered();
  const deliveries = (id: string) =>
    ((run('XPENDING', 's', 'g', id, id, 1) as unknown[][])[0] ?? [])[3];
  run('XNACK', 's', 'g', 'FATAL', 'IDS', 1, '1-0');
  assert.equal(deliveries('1-0'), most);
  run('XCLAIM', 's', 'g', 'new', 0, '1-0');
  assert.equal(deliveries('1-0'), most);
  run('XNACK', 's', 'g', 'FATAL', 'IDS', 1, '2-0', 'RETRYCOUNT', 7);
  assert.equal(deliveries('2-0'), 7);
  assert.equal(run('XNACK', 's', 'g', 'FAIL', 'IDS', 2, '4-0', '5-0'), 0);
  assert.equal(run('XNACK', 's', 'g', 'FAIL', 'IDS', 2, '4-0', '5-0', 'FORCE'), 1);
  assert.equal(deliveries('4-0'), 0);
});

test('releases are propagated as commands that every version knows', () => {
  const server = delivered();
  const replica = testEngine([streamCommands, genericCommands]);
  for (const id of ['1-0', '2-0', '3-0', '4-0']) replica.run('XADD', 's', id, 'f', id);
  replica.run('XGROUP', 'CREATE', 's', 'g', '0');
  const link = replica.session();
  link.session.isPrimary = true;
  server.run('XNACK', 's', 'g', 'FATAL', 'IDS', 2, '3-0', '1-0');
  for (const command of server.feed()) link.send(...command.split(' '));
  assert.deepEqual(replica.run('XPENDING', 's', 'g', '-', '+', 10), [
    ['1-0', '', -1, most],
    ['3-0', '', -1, most],
  ]);
  assert.deepEqual(replica.run('XINFO', 'CONSUMERS', 's', 'g'), []);
  replica.run('COPY', 's', 't');
  assert.deepEqual(replica.run('XPENDING', 't', 'g', '-', '+', 1), [['1-0', '', -1, most]]);
});

test("a consumer's name may be empty", () => {
  const { run } = delivered();
  run('XNACK', 's', 'g', 'FAIL', 'IDS', 1, '1-0');
  assert.equal(run('XGROUP', 'CREATECONSUMER', 's', 'g', ''), 1);
  assert.equal(run('XGROUP', 'CREATECONSUMER', 's', 'g', ''), 0);
  assert.equal((run('XINFO', 'CONSUMERS', 's', 'g') as unknown[]).length, 2);
});

test('invalid arguments release nothing', () => {
  const { run } = delivered();
  const errors: readonly (readonly [string, string])[] = [
    ['s none FAIL IDS 1 1-0', "NOGROUP No such key 's' or consumer group 'none'"],
    ['s g MAYBE IDS 1 1-0', 'ERR mode must be SILENT, FAIL, or FATAL'],
    ['s g FAIL IDS 0 1-0', 'ERR numids must be a positive integer'],
    ['s g FAIL IDS 2 1-0', "ERR number of IDs doesn't match numids"],
    ['s g FAIL IDS 1 1-0 x', "ERR Unrecognized XNACK option 'x'"],
    ['s g FAIL FORCE RETRYCOUNT 1', 'ERR syntax error, expected IDS keyword'],
    ['s g FAIL IDS 1 1-0 RETRYCOUNT -1', 'ERR Invalid RETRYCOUNT value, must be >= 0'],
    ['s g FAIL IDS 1 x', 'ERR Invalid stream ID specified as stream command argument'],
  ];
  for (const [words, error] of errors) {
    assert.deepEqual(run('XNACK', ...words.split(' ')), { error }, words);
  }
  assert.deepEqual((run('XPENDING', 's', 'g') as unknown[])[3], [['old', '3']]);
});

slowTest('the order of pending entries is kept through any changes', () => {
  const prng = new Prng(3);
  const server = testEngine([streamCommands, genericCommands]);
  const { run } = server;
  run('XGROUP', 'CREATE', 's', 'g', '0', 'MKSTREAM');
  for (let i = 1; i <= 300; i++) run('XADD', 's', i, 'f', i);
  const read = (name: string, ...claims: (string | number)[]) =>
    run('XREADGROUP', 'GROUP', 'g', name, 'COUNT', 5, ...claims, 'STREAMS', 's', '>');
  const id = () => `${1 + prng.below(300)}-0`;
  const name = () => `c${prng.below(4)}`;
  const changes = [
    () => read(name()),
    () => run('XACK', 's', 'g', id(), id()),
    () => run('XCLAIM', 's', 'g', name(), 0, id(), id(), 'IDLE', prng.below(5000)),
    () => run('XNACK', 's', 'g', 'FAIL', 'IDS', 2, id(), id()),
    () => run('XGROUP', 'DELCONSUMER', 's', 'g', name()),
    () => run('XREADGROUP', 'GROUP', 'g', name(), 'STREAMS', 's', '0'),
    () => run('XGROUP', 'SETID', 's', 'g', id()),
    () => run('COPY', 's', 'copy', 'REPLACE'),
  ];
  for (let i = 0; i < 3000; i++) {
    server.nowMs += prng.below(20);
    changes[prng.below(changes.length)]();
    if (i % 10 > 0) continue;
    const pending = run('XPENDING', 's', 'g', '-', '+', 300) as [string, string, number][];
    const idle = pending.map(([, , ms]) => (ms < 0 ? server.nowMs : ms));
    const expected = idle.sort((one, other) => other - one).slice(0, 5);
    const [[, entries]] = (read('new', 'CLAIM', 0) ?? [['s', []]]) as [[string, unknown[][]]];
    const claimed = entries.slice(0, expected.length).map(([, , ms]) => ms);
    assert.deepEqual(claimed, expected, `step ${i}`);
  }
});

test('released entries keep their order with and without the delivery index', () => {
  for (const pending of [10, 200]) {
    const { run } = testEngine([streamCommands]);
    for (let i = 1; i <= pending; i++) run('XADD', 's', `${i}-0`, 'f', 'v');
    run('XGROUP', 'CREATE', 's', 'g', '0');
    run('XREADGROUP', 'GROUP', 'g', 'old', 'STREAMS', 's', '>');
    run('XNACK', 's', 'g', 'FAIL', 'IDS', 3, '7-0', '2-0', '9-0');
    run('XNACK', 's', 'g', 'FAIL', 'IDS', 3, '4-0', '7-0', '4-0');
    const [[, entries]] = run(...claim(1000)) as [[string, [string][]]];
    assert.deepEqual(
      entries.map(([id]) => id),
      ['2-0', '9-0', '7-0', '4-0'],
    );
  }
});
