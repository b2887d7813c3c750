import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Args } from './args.ts';

test('an argument too long for a string is refused before it is read', () => {
  const args = new Args();
  args.set(new Uint8Array(4), Int32Array.of(0, 4, 0, 2 ** 29), 2);
  assert.equal(args.longText(0), '\0\0\0\0');
  assert.throws(() => args.longText(1), {
    text: 'ERR script arguments must be smaller than 512 MiB',
  });
});
