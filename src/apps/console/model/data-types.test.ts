import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reply } from '../../../common/replies/reply.ts';
import type { Words } from './edits.ts';
import {
  isWritten,
  memberNames,
  pathOf,
  readCurrent,
  readNodes,
  removal,
  type TreeNode,
} from './json-tree.ts';
import { infoFacts } from './key-types.ts';
import { indexInfo, readResults } from './search.ts';
import { lastPeriod, readPoints, seriesInfo, timestampText } from './series.ts';

const map = (fields: Record<string, Reply>): Reply => ({ map: Object.entries(fields) });

/** Answers with the given replies in order, and records the commands. */
function answering(...replies: Reply[]) {
  const sent: string[] = [];
  const one = async (command: Words): Promise<Reply> => replies[sent.push(command.join(' ')) - 1];
  return { sent, one, all: (commands: readonly Words[]) => Promise.all(commands.map(one)) };
}

test('a JSON path quotes any member name', () => {
  assert.equal(pathOf([]), '$');
  assert.equal(pathOf(['a.b', 0, '0', '', '"]\\\n']), '$["a.b"][0]["0"][""]["\\"]\\\\\n"]');
});

test('JSON nodes keep their digits, and containers and long strings are not fetched', async () => {
  const outline: Reply[] = [[['integer']], [null], [['array']], [null], [['string']], [9000]];
  const server = answering(...outline, [[]], [], '[18446744073709551615]', [7]);
  const nodes = await readNodes(server.all, 'k', [[0], [1], [2], [3]]);
  assert.deepEqual(server.sent.slice(8), ['JSON.GET k $[0]', 'JSON.ARRLEN k $[1]']);
  assert.deepEqual(
    nodes.map(({ size, text }) => text ?? size),
    ['18446744073709551615', 7, 9000],
  );
});

test('a large or missing JSON value is not opened', async () => {
  const server = answering([10_000_000]);
  assert.equal((await readCurrent(server.all, 'k', [])).text, undefined);
  assert.deepEqual(server.sent, ['JSON.DEBUG MEMORY k $']);
  await assert.rejects(readCurrent(answering([]).all, 'k', ['a']), /no longer exists/);
});

test('a member name that may be cut off is not listed', () => {
  assert.deepEqual(memberNames([['a', 'b']]), ['a', 'b']);
  assert.deepEqual(memberNames({ part: [['a', 'b']], of: 3e6 }), ['a']);
});

test('removing the last member of the root keeps the key', () => {
  const root: TreeNode = { steps: [], kind: 'object', size: 1, text: undefined };
  const child = { ...root, steps: ['a'] };
  const basis = { command: ['JSON.GET', 'k', '$["a"]'], reply: '[1]' };
  assert.deepEqual(removal('k', root, child, basis), {
    bases: [basis, { command: ['JSON.OBJLEN', 'k', '$'], reply: '1' }],
    commands: [['JSON.CLEAR', 'k', '$']],
  });
  assert.equal(removal('k', { ...root, size: 2 }, child, basis).commands[0][0], 'JSON.DEL');
});

test('a JSON write without effect is recognized', () => {
  assert.deepEqual([null, 0, [], [null]].filter(isWritten), []);
  assert.ok([{ status: 'OK' }, 1, [3]].every(isWritten));
});

test('many samples are aggregated into at most 500 buckets, and empty ones are gaps', async () => {
  const nan = { double: 'nan' };
  const buckets = [
    [0, 0, 1, -1],
    [3, nan, nan, nan],
  ];
  const server = answering(Array(501).fill([0, 1]), buckets);
  const { lines } = await readPoints(server.one, 'k', { from: 0n, to: 1000n });
  assert.equal(server.sent[1], 'TS.RANGE k 0 1000 ALIGN - AGGREGATION avg,max,min 3 EMPTY');
  assert.deepEqual(lines[0], { name: 'avg', values: [0, null] });
});

test('timestamps keep 63 bits, and an empty series has no extent', () => {
  const last = { integer: '9223372036854775807' };
  const info = (totalSamples: number) =>
    seriesInfo(map({ totalSamples, firstTimestamp: 0, lastTimestamp: last }));
  assert.equal(info(0).extent, undefined);
  assert.equal(timestampText(lastPeriod(info(2).extent!, 1000).from), '9223372036854774807');
  assert.deepEqual(lastPeriod({ from: 5n, to: 9n }, 1000), { from: 5n, to: 9n });
  assert.ok(Number.isNaN(info(2).retentionMs));
});

test('an index that cannot be read is neither ready nor free of failures', () => {
  for (const reply of [{ error: 'NOPERM' }, { part: map({ indexing: 0 }), of: 3e6 }, map({})]) {
    const { documents, failures, state } = indexInfo('i', reply);
    assert.deepEqual([state, documents, failures], ['unknown', Number.NaN, Number.NaN]);
  }
  const building = map({ indexing: 1, percent_indexed: { double: '0.5' } });
  assert.equal(indexInfo('i', building).state, 'building 50%');
});

test('a page of results that is too large is read again without fields', async () => {
  const attributes = [
    map({ attribute: 't', type: 'TEXT' }),
    map({ attribute: 'v', type: 'VECTOR' }),
  ];
  const keys = map({ total_results: 41, results: [map({ id: 'a', score: 1 })] });
  const server = answering({ part: map({}), of: 3e6 }, keys);
  const query = { text: '*', dialect: '', page: 2 };
  const { hits, warnings } = await readResults(
    server.one,
    indexInfo('i', map({ attributes })),
    query,
  );
  assert.deepEqual(server.sent, [
    'FT.SEARCH i * WITHSCORES LIMIT 40 20 RETURN 1 t',
    'FT.SEARCH i * WITHSCORES LIMIT 40 20 NOCONTENT',
  ]);
  assert.deepEqual(hits, [{ key: 'a', score: 1, fields: [] }]);
  assert.match(warnings[0], /too large/);
});

test('the facts of a probabilistic type are exact, and a missing one is not zero', () => {
  const count = { integer: '9007199254740993' };
  const reply = map({ Size: 2048, width: 12345, count, decay: { double: '0.9' }, Rate: null });
  assert.deepEqual(
    infoFacts(reply).map((fact) => fact.join(' ')),
    ['Size 2 KB', 'Width 12,345', 'Count 9007199254740993', 'Decay 0.9', 'Rate –'],
  );
});
