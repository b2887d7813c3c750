import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseSlots, planBalance } from './resharding.ts';
import { nodeOf } from './testing.ts';

test('each source gives its lowest slots, in proportion to what it has', () => {
  const small = nodeOf('small', { slots: [[0, 99]] });
  const large = nodeOf('large', { slots: [[200, 399]] });
  const moves = chooseSlots([small, large], 10);
  assert.deepEqual(
    moves.map(({ slot, source }) => `${source.id} ${slot}`),
    [
      ...[200, 201, 202, 203, 204, 205, 206].map((i) => `large ${i}`),
      'small 0',
      'small 1',
      'small 2',
    ],
  );
});

test('there are no more moves than slots', () => {
  assert.equal(chooseSlots([nodeOf('one', { slots: [[5, 7]] })], 10).length, 3);
  assert.deepEqual(chooseSlots([nodeOf('none')], 10), []);
});

const three = [
  nodeOf('a', { slots: [[0, 5460]] }),
  nodeOf('b', { slots: [[5461, 10_922]] }),
  nodeOf('c', { slots: [[10_923, 16_383]] }),
];

test('nodes within the threshold are left alone', () => {
  const even = three.map((node) => ({ node, weight: 1 }));
  assert.equal(planBalance(even, 2), undefined);
});

function planned(weights: readonly number[], nodes = three): string[] {
  const balance = planBalance(
    nodes.map((node, i) => ({ node, weight: weights[i] })),
    2,
  );
  return (balance?.transfers ?? []).map(
    ({ source, target, count }) => `${source.id}>${target.id} ${count}`,
  );
}

test('an empty node gets its share from all others', () => {
  const nodes = [...three, nodeOf('d')];
  assert.deepEqual(planned([1, 1, 1, 1], nodes), ['b>d 1366', 'c>d 1365', 'a>d 1365']);
});

test("weights determine each node's share", () => {
  assert.deepEqual(planned([2, 1, 1]), ['b>a 1366', 'c>a 1365']);
  assert.deepEqual(planned([0, 1, 1]), ['a>c 2731', 'a>b 2730']);
});
