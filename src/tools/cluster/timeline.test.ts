import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ObservedEvent } from '../../server/services/journal/timeline.ts';
import { journalEvents } from '../../topologies/cluster/journal.ts';
import { timeline } from './timeline.ts';

const ids = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(40));
const [a, b, c, d] = ids;
const addresses = new Map(ids.map((id, i) => [id, `host:${7000 + i}`]));

function entry(
  atMs: number,
  witness: string,
  event: string,
  node: string,
  detail = '',
): ObservedEvent {
  return { atMs, witness, event, node, detail };
}

test('the journals of all nodes are merged into one timeline', () => {
  const lines = timeline(
    [
      entry(3000, c, 'vote-granted', d, 'offset=5'),
      entry(1000, b, 'suspected', a),
      entry(1200, c, 'suspected', a),
      entry(1300, c, 'reported', a, `by=${b}`),
      entry(2000, b, 'failed', a),
      entry(3100, d, 'vote-received', c),
      entry(3200, d, 'slots-taken', d, `from=${a} slots=0-5460`),
    ],
    addresses,
  );
  assert.deepEqual(lines, [
    '1970-01-01 00:00:01.000  host:7000 is unreachable from host:7001, host:7002',
    '1970-01-01 00:00:02.000  host:7000 IS MARKED AS FAILED',
    '1970-01-01 00:00:03.000  host:7003 gets the votes of host:7002',
    '1970-01-01 00:00:03.200  host:7003 serves more slots (from=host:7000 slots=0-5460)',
  ]);
});

test('a partitioned node that learns of a new primary late adds no second line', () => {
  const entries = [
    entry(1000, b, 'promoted', b),
    entry(60_000, a, 'promoted', b),
    entry(60_001, a, 'follows', a),
    entry(90_000, b, 'follows', b),
    entry(99_000, b, 'promoted', b),
  ];
  const lines = timeline(entries, addresses).filter((line) => line.includes('is now a primary'));
  assert.equal(lines.length, 2);
});

test("a replica's loss of the primary role gets no line of its own", () => {
  const entries = [entry(1000, a, 'follows', a), entry(1500, b, 'demoted', a)];
  assert.equal(timeline(entries, addresses).length, 1);
  assert.equal(timeline(entries.slice(1), addresses).length, 1);
});

test('a Sentinel that learns of a new address late adds no line', () => {
  const moves = ['x -> y', 'x -> y', 'y -> x', 'x -> y'].map((way, i) => {
    return entry(i * 60_000, ids[i], 'switched', 'shop', way);
  });
  assert.equal(timeline(moves, addresses).length, 3);
});

test('a repeated event gets a new line', () => {
  const entries = [1000, 1100, 60_000].map((atMs) => entry(atMs, b, 'suspected', a));
  assert.equal(timeline(entries, addresses).length, 3);
});

test('there is a message for every event that nodes record', () => {
  for (const event of journalEvents) {
    const [line] = timeline([entry(0, a, event, b)], addresses, true);
    assert.doesNotMatch(line, new RegExp(`: ${event}`), event);
  }
});

test('an unknown node is shown by the prefix of its ID', () => {
  const [line] = timeline([entry(0, a, 'news', 'f'.repeat(40), 'x')], addresses);
  assert.match(line, / {2}ffffffff\.\.\.: news \(x\)$/);
});

test('a node that alone cannot reach the others is shown as partitioned and down', () => {
  const lines = timeline(
    [
      entry(1000, a, 'suspected', b),
      entry(1000, a, 'suspected', c),
      entry(1000, a, 'state-fail', a),
      entry(1100, b, 'suspected', a),
      entry(1150, c, 'suspected', a),
      entry(1400, a, 'suspected', d),
      entry(1900, b, 'state-fail', b),
      entry(1910, c, 'state-fail', c),
    ],
    addresses,
  );
  assert.deepEqual(lines, [
    '1970-01-01 00:00:01.000  host:7000 cannot reach host:7001, host:7002, host:7003',
    '1970-01-01 00:00:01.000  the cluster is DOWN for host:7000: requests are rejected',
    '1970-01-01 00:00:01.100  host:7000 is unreachable from host:7001, host:7002',
    '1970-01-01 00:00:01.900  the cluster is DOWN for host:7001, host:7002: requests are rejected',
  ]);
});
