import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplyCount } from './reply-count.ts';

test('replies are counted, however they are split', () => {
  const text =
    '+OK\r\n$-1\r\n$4\r\n\r\n*1\r\n*2\r\n$1\r\na\r\n*0\r\n:-12\r\n*-1\r\n*0\r\n$0\r\n\r\n';
  const bytes = Buffer.from(text);
  for (let size = 1; size <= bytes.length; size++) {
    const count = new ReplyCount();
    let whole = 0;
    for (let at = 0; at < bytes.length; at += size) {
      const piece = bytes.subarray(at, at + size);
      whole += count.take(piece, piece.length);
    }
    assert.equal(whole, 8);
  }
});
