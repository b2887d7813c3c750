import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../bytes.ts';
import { repetitions } from '../extent.conformance.ts';
import { doubleBytesMax, parseDouble, writeGeneral } from '../number.ts';
import { Prng } from '../prng.ts';
import { quickDigits, writeDecimals } from './double-digits.ts';
import { formatGeneral } from './general-text.ts';
import { shortDigits } from './grisu.ts';

const rounds = repetitions(20_000);
const prng = new Prng(1);
const digits = new Uint8Array(doubleBytesMax);

const anyFraction = (): number => (prng.below(2 ** 21) * 2 ** 32 + prng.next32()) / 2 ** 53;
const textOf = (found: number): string => `${latin1(digits, 0, found & 31)}e${found >> 5}`;

/** Checks both kinds of digits. Returns false if `quickDigits` declines. */
function checkDigits(value: number): boolean {
  assert.equal(latin1(digits, 0, writeGeneral(-value, digits, 0)), formatGeneral(-value));
  const found = quickDigits(value, digits);
  if (found !== 0) assert.equal(textOf(found), textOf(shortDigits(value, digits)));
  return found !== 0;
}

function checkParsing(text: string): void {
  assert.equal(parseDouble(latin1Bytes(text), 0, text.length), Number(text), text);
}

test('digits are those of the general algorithms, and are rarely declined', () => {
  let accepted = 0;
  for (let i = 0; i < rounds; i++) {
    const value = (1 + anyFraction()) * 2 ** (prng.below(65) - 16);
    if (checkDigits(value)) accepted++;
    checkDigits(Number(value.toPrecision(1 + prng.below(16))));
  }
  assert.ok(accepted > 0.9 * rounds);
});

test('digits are those of the general algorithms around powers of two and of ten', () => {
  for (let power = -60; power <= 60; power++) {
    for (let steps = -20; steps <= 20; steps++) {
      checkDigits(2 ** power * (1 + steps * 2 ** -53));
      checkDigits(Number(`1e${power}`) * (1 + steps * 2 ** -53));
    }
  }
});

test('17 decimals are those of toFixed', () => {
  for (let i = 0; i < rounds; i++) {
    const scale = 2 ** prng.below(54);
    const coarse = Math.floor(anyFraction() * scale);
    for (const fraction of [coarse / scale, coarse / 2 ** 53, 1 - 1 / scale]) {
      const expected = fraction.toFixed(17).slice(2).replace(/0+$/, '');
      assert.equal(latin1(digits, 0, writeDecimals(fraction, digits, 0)), expected);
    }
  }
});

test('16 to 20 digits are rounded correctly, even halfway between two doubles', () => {
  for (let i = 0; i < rounds; i++) {
    const whole = BigInt(Math.floor((1 + anyFraction()) * 2 ** 52));
    const places = prng.below(5);
    const halfway = (2n * whole + 1n) * 5n ** BigInt(places);
    checkParsing(`${halfway + BigInt(prng.below(3) - 1)}e-${places}`);
    checkParsing(`${whole}${prng.below(10 ** places)}e-${prng.below(24)}`);
  }
});
