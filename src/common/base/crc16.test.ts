import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from './bytes.ts';
import { crc16, keySlot, patternSlot, slotCount } from './crc16.ts';
import { fc } from './fast-check.conformance.ts';

const slotOf = (key: string) => keySlot(latin1Bytes(`{${key}}`), 1, 1 + key.length);

/** The reference implementation: computes the remainder of the polynomial division bit by bit. */
function twin(bytes: Uint8Array): number {
  let remainder = 0n;
  for (const byte of bytes) remainder = (remainder << 8n) | BigInt(byte);
  remainder <<= 16n;
  for (let bit = BigInt(bytes.length) * 8n + 15n; bit >= 16n; bit--) {
    if ((remainder >> bit) & 1n) remainder ^= 0x11021n << (bit - 16n);
  }
  return Number(remainder);
}

test('the check value of CRC-16/XMODEM', () => {
  assert.equal(crc16(latin1Bytes('123456789'), 0, 9), 0x31c3);
  assert.equal(crc16(latin1Bytes(''), 0, 0), 0);
});

test('any range gives the remainder of the division', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      const around = Uint8Array.of(7, ...bytes, 7);
      assert.equal(crc16(around, 1, 1 + bytes.length), twin(bytes));
    }),
  );
});

test('slots match CLUSTER KEYSLOT', () => {
  const rows: [string, number][] = [
    ['', 0],
    ['foo', 12182],
    ['bar', 5061],
    ['hello', 866],
    ['{foo}bar', 12182],
    ['user{foo}', 12182],
  ];
  for (const [key, slot] of rows) assert.equal(slotOf(key), slot, key);
});

test('only the first hash tag counts, and only if it is not empty', () => {
  const whole = (key: string) => crc16(latin1Bytes(key), 0, key.length) % slotCount;
  for (const key of ['{}foo', '{}{foo}', 'a{b', 'a}b{', 'a{}b{c}', '}{']) {
    assert.equal(slotOf(key), whole(key), key);
  }
  assert.equal(slotOf('a{b}c{d}'), whole('b'));
  assert.equal(slotOf('{{b}}'), whole('{b'));
  assert.equal(slotOf('x}{b}'), whole('b'));
});

test('a pattern has a slot if all keys that it matches have the same', () => {
  const patternOf = (text: string): number => patternSlot(latin1Bytes(text), 0, text.length);
  const tag = keySlot(latin1Bytes('user'), 0, 4);
  assert.equal(patternOf('{user}:*'), tag);
  assert.equal(patternOf('weight:{user}:*->name'), tag);
  assert.equal(patternOf('user'), tag);
  for (const text of ['*', 'a*{user}', '{us*r}', '{}*', '\\{user}', 'k[ab]']) {
    assert.equal(patternOf(text), -1, text);
  }
});
