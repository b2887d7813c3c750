import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import { testEngine } from '../../engine/testing.ts';
import { stringCommands } from './string.ts';

const syntax = { error: 'ERR syntax error' };
const max = '9223372036854775807';
const min = '-9223372036854775808';

function counter() {
  const tested = testEngine([stringCommands]);
  const count = (...words: (string | number)[]) => tested.run('INCREX', 'k', ...words);
  return { ...tested, tested, count, run: tested.run };
}

test('a window admits requests up to its limit, and then none until it ends', () => {
  const { count, run, tested } = counter();
  const ask = () => count('BYINT', 1, 'UBOUND', 2, 'EX', 60, 'ENX');
  assert.deepEqual(
    [ask(), ask(), ask()],
    [
      [1, 1],
      [2, 1],
      [2, 0],
    ],
  );
  tested.nowMs += 59_000;
  assert.deepEqual(ask(), [2, 0]);
  tested.nowMs += 1001;
  assert.deepEqual(ask(), [1, 1]);
  assert.equal(run('GET', 'k'), '1');
});

test('a sum beyond the bounds is refused, or clamped with SATURATE', () => {
  const { count, run } = counter();
  run('SET', 'k', 50);
  assert.deepEqual(count('BYINT', 5, 'UBOUND', 30), [50, 0]);
  assert.deepEqual(count('BYINT', 5, 'UBOUND', 30, 'SATURATE'), [30, -20]);
  assert.deepEqual(count('BYINT', -100, 'LBOUND', 0, 'SATURATE'), [0, -30]);
  assert.deepEqual(count('BYFLOAT', '42.75', 'UBOUND', '42.5', 'SATURATE'), ['42.5', '42.5']);
  assert.deepEqual(count('BYFLOAT', 1, 'UBOUND', '42.75'), ['42.5', '0']);
  assert.deepEqual(run('INCREX', 'none', 'BYINT', 5, 'LBOUND', 10), [0, 0]);
  assert.equal(run('GET', 'none'), null);
});

test('sums and increments are limited to 64 bits', () => {
  const { count, run } = counter();
  run('SET', 'k', '9223372036854775800');
  assert.deepEqual(count('BYINT', max), [9223372036854775800n, 0]);
  assert.deepEqual(count('BYINT', max, 'SATURATE'), [BigInt(max), 7]);
  assert.deepEqual(count('SATURATE', 'UBOUND', min), {
    error: 'ERR applied increment would overflow',
  });
  assert.equal(run('GET', 'k'), max);
});

test('an invalid value is refused and changes nothing', () => {
  const { count, run } = counter();
  const refused: readonly (readonly [string, string])[] = [
    ['BYINT x', 'ERR Increment is not an integer or out of range'],
    ['BYFLOAT x', 'ERR Increment is not a valid float'],
    ['BYFLOAT inf', 'ERR BYFLOAT increment cannot be Infinity'],
    ['LBOUND 1.5', 'ERR LBOUND is not an integer or out of range'],
    ['BYFLOAT 1 UBOUND x', 'ERR UBOUND is not a valid float'],
    ['LBOUND 10 UBOUND 5', "ERR LBOUND can't be greater than UBOUND"],
    ['BYFLOAT 1 LBOUND 1.5 UBOUND 1.25', "ERR LBOUND can't be greater than UBOUND"],
    ['ENX', 'ERR ENX flag requires an expiration'],
    ['EX 0', "ERR invalid expire time in 'increx' command"],
  ];
  for (const [words, error] of refused) assert.deepEqual(count(...words.split(' ')), { error });
  const unclear = ['BYINT 1 BYFLOAT 1', 'EX 1 PX 1', 'PERSIST ENX', 'SATURATE SATURATE', 'EX', 'X'];
  for (const words of unclear) assert.deepEqual(count(...words.split(' ')), syntax, words);
  assert.equal(run('GET', 'k'), null);
  run('SET', 'k', 'inf');
  assert.deepEqual(count('BYFLOAT', 1), { error: 'ERR value cannot be Infinity' });
  assert.deepEqual(count(), { error: 'ERR value is not an integer or out of range' });
});

test('replicas get the sum, and when the key expires', () => {
  const { count, run, tested } = counter();
  const inSeconds = tested.nowMs + 100_000;
  run('SET', 'k', 10);
  count('BYFLOAT', '0.5');
  count('BYFLOAT', '0.5', 'EX', 100);
  count('EX', 10, 'ENX');
  count('PERSIST');
  count('EXAT', 1);
  assert.deepEqual(tested.feed().slice(1), [
    'SET k 10.5 KEEPTTL',
    `SET k 11 PXAT ${inSeconds}`,
    'SET k 12 KEEPTTL',
    'SET k 13',
    'DEL k',
  ]);
  assert.deepEqual(tested.events().slice(1), [
    ...['incrbyfloat k', 'incrbyfloat k', 'expire k', 'incrby k'],
    ...['incrby k', 'persist k', 'del k'],
  ]);
});

test('sums within bounds are those of exact integers', async () => {
  const { count, run } = counter();
  const near = fc
    .tuple(fc.constantFrom(0n, 2n ** 53n, -(2n ** 53n), BigInt(max), BigInt(min)), fc.nat(9))
    .map(([middle, by]) => middle + BigInt(by - 4))
    .filter((value) => value >= BigInt(min) && value <= BigInt(max));
  await fc.assert(
    fc.property(near, near, near, near, (value, step, one, other) => {
      const [least, most] = one < other ? [one, other] : [other, one];
      run('SET', 'k', String(value));
      const sum = value + step;
      const held = [least, sum, most].sort((a, b) => (a < b ? -1 : 1))[1];
      const change = held - value;
      const isKnown = change >= BigInt(min) && change <= BigInt(max);
      const bounds = ['LBOUND', String(least), 'UBOUND', String(most)];
      const reply = count('BYINT', String(step), ...bounds, 'SATURATE');
      const reported = Array.isArray(reply) ? reply.map(String) : reply;
      const error = 'ERR applied increment would overflow';
      assert.deepEqual(reported, isKnown ? [String(held), String(change)] : { error });
      assert.equal(run('GET', 'k'), String(isKnown ? held : value));
    }),
  );
});
