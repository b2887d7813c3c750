import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { TextCache } from './text-cache.ts';

test('the cache returns the string in the packet, whatever its entry held before', () => {
  const cache = new TextCache(12, (text) => /^[a-d]*$/.test(text));
  const random = new Prng(3);
  const packet = new Uint8Array(20);
  for (let round = 0; round < 20_000; round++) {
    const text = Array.from({ length: random.below(13) }, () => 'abcde'[random.below(5)]).join('');
    packet.fill(0);
    packet.set(latin1Bytes(text), 5);
    assert.equal(cache.read(packet, 5), text.includes('e') ? undefined : text);
  }
});
