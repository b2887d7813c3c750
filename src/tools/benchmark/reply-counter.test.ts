import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Prng } from '../../common/base/prng.ts';
import { ReplyCounter } from './reply-counter.ts';

const replies = [
  '+OK\r\n',
  ':-12\r\n',
  '$-1\r\n',
  '$0\r\n\r\n',
  '$7\r\n+OK\r\n:1\r\n',
  '*-1\r\n',
  '*0\r\n',
  '*2\r\n*2\r\n:1\r\n$1\r\n*\r\n+x\r\n',
  '%2\r\n+a\r\n*1\r\n:1\r\n+b\r\n_\r\n',
  '~1\r\n#t\r\n',
  ',-1.5e-3\r\n',
  '(-123456789012345678901234567890\r\n',
  '=5\r\ntxt:-\r\n',
  '|1\r\n+ttl\r\n:3\r\n$1\r\nv\r\n',
];
const push = '>2\r\n+invalidate\r\n*1\r\n$1\r\nk\r\n';

test('replies of every kind are counted, however they are split', () => {
  for (let seed = 0; seed < 300; seed++) {
    const random = new Prng(seed);
    const counter = new ReplyCounter();
    const count = 1 + random.below(20);
    let text = '';
    for (let i = 0; i < count; i++) {
      if (random.chance(0.2)) text += push;
      text += replies[random.below(replies.length)];
    }
    const bytes = latin1Bytes(text);
    for (let at = 0; at < bytes.length;) {
      const end = Math.min(bytes.length, at + 1 + random.below(10));
      const piece = bytes.subarray(at, end);
      counter.feed(piece, piece.length);
      at = end;
    }
    assert.equal(counter.count, count, JSON.stringify(text));
    assert.equal(counter.error, undefined);
  }
});

test('the text of an error is kept', () => {
  const counter = new ReplyCounter();
  const bytes = latin1Bytes('+OK\r\n-ERR no - such\r\n+O');
  counter.feed(bytes, bytes.length);
  assert.deepEqual([counter.count, counter.error], [2, 'ERR no - such']);
});
