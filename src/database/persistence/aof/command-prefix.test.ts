import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { isCommandPrefix, likelyCause } from './command-prefix.ts';

function begins(text: string): boolean {
  // Surround the range with other bytes, which must not affect the result.
  const bytes = latin1Bytes(`$1${text}\r\n`);
  return isCommandPrefix(bytes, 2, 2 + text.length);
}

test('every proper prefix of a command is recognized, but not the whole command', () => {
  const random = new Prng(5);
  const letters = '\r\n$*1a\0';
  for (let round = 0; round < 300; round++) {
    const words = Array.from({ length: 1 + random.below(4) }, () =>
      Array.from({ length: random.below(13) }, () => letters[random.below(letters.length)]).join(
        '',
      ),
    );
    const bytes = encodeRequest(words);
    for (let end = 0; end < bytes.length; end++) {
      assert.equal(isCommandPrefix(bytes, 0, end), true, JSON.stringify([words, end]));
    }
    assert.equal(isCommandPrefix(bytes, 0, bytes.length), false);
  }
});

test('bytes that no server writes are not a command prefix', () => {
  const cases = [
    '*2\n$6\nSELECT\n$1\n0\n',
    '*2\r\n$6\r\nSELECT\n',
    '*2\r\n$6\r\nSELECT\rx',
    '*2\r\r\n$6',
    '*\r\n',
    '*2\r\n6',
    '*-1\r',
    '*12345678901234567',
    'SET',
    '\xef\xbb\xbf*2',
    '#TS:1\r\n',
  ];
  for (const text of cases) assert.equal(begins(text), false, JSON.stringify(text));
  assert.equal(begins('#TS:17'), true);
});

test('changed line endings and byte-order marks are diagnosed', () => {
  const causeOf = (text: string): string => {
    const bytes = latin1Bytes(text);
    return likelyCause(bytes, 0, bytes.length) ?? '';
  };
  assert.match(causeOf('*2\n$6\nSELECT'), /line endings are no longer CRLF/);
  assert.match(causeOf('*2\r\r\n$6'), /line endings are no longer CRLF/);
  assert.match(causeOf('*2\r$6\rSELECT'), /line endings are no longer CRLF/);
  assert.match(causeOf('\xff\xfe*\0'), /byte-order mark/);
  assert.equal(causeOf('*2\r\n$6\r\nSELECT!!'), '');
});
