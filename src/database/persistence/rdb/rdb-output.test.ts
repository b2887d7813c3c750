/** Tests which strings are compressed in RDB output. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { type OutputOptions, RdbOutput } from './rdb-output.ts';

/** Returns the encoded size of a string of one repeated character. */
function writtenOf(length: number, options: Partial<OutputOptions>): number {
  const output = new RdbOutput({ write() {} }, { compresses: true, sums: false, ...options });
  output.string(latin1Bytes('x'.repeat(length)), 0, length);
  return output.written;
}

test('strings are compressed from the configured length on', () => {
  assert.equal(writtenOf(20, {}), 21);
  assert.ok(writtenOf(64, {}) < 20);
  assert.equal(writtenOf(255, { compressedBytesMin: 256 }), 257);
  assert.ok(writtenOf(256, { compressedBytesMin: 256 }) < 20);
  assert.equal(writtenOf(256, { compresses: false, compressedBytesMin: 256 }), 258);
});
