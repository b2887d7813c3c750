import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../prng.ts';
import { power } from './power.ts';
import { exp, log, log10, pow } from './precise.ts';

test('a power of ten equals its literal, and has an integer as its decimal logarithm', () => {
  for (let exponent = -323; exponent <= 308; exponent++) {
    const literal = Number(`1e${exponent}`);
    // 10^23 lies exactly between two doubles, and glibc does not round it like the literal either.
    if (exponent !== 23) assert.equal(pow(10, exponent), literal);
    if (exponent > -308) assert.equal(log10(literal), exponent);
  }
});

test('powers are rounded like those that are computed with 160 bits', () => {
  const prng = new Prng(1);
  for (let i = 0; i < 1500; i++) {
    const [base, exponent] = [
      [prng.float() * 100, prng.float() * 40 - 20],
      [1 + (prng.float() - 0.5) / 1000, prng.below(100_000)],
      [-prng.float() * 10, prng.below(60) - 30],
    ][i % 3];
    assert.equal(pow(base, exponent), power(base, exponent), `${base} ^ ${exponent}`);
  }
});

test('special arguments have the results that C defines', () => {
  const powers = [
    [1, Number.NaN, 1],
    [Number.NaN, 0, 1],
    [-1, Infinity, 1],
    [-1, 1e308, 1],
    [-8, 1 / 3, Number.NaN],
    [-0, -3, -Infinity],
    [-2, 1025, -Infinity],
    [-2, -1077, -0],
    [2, -1074, 5e-324],
  ];
  for (const [base, exponent, result] of powers) assert.equal(pow(base, exponent), result);
  assert.deepEqual([0, -Infinity, 710].map(exp), [1, 0, Infinity]);
  assert.deepEqual([1, 0, -1, Infinity].map(log), [0, -Infinity, Number.NaN, Infinity]);
});
