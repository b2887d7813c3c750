import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { latin1Bytes } from './bytes.ts';
import { sha1Hex, sha1OfText } from './sha1.ts';

const digest = 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db';

test('a range of bytes has the digest of its text', () => {
  assert.equal(sha1OfText('return 1'), digest);
  assert.equal(sha1Hex(latin1Bytes('xxreturn 1x').subarray(1), 1, 9), digest);
});

test('the bytes may be a subclass from another realm', () => {
  const bytes = runInNewContext('new (class Buffer extends Uint8Array {})(8)');
  bytes.set(latin1Bytes('return 1'));
  assert.equal(sha1Hex(bytes, 0, 8), digest);
});
