import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { ByteBuilder } from './byte-builder.ts';
import { Heap } from './heap.ts';

test('a builder concatenates its pieces and charges them to the heap', () => {
  const random = new Prng(1);
  for (let round = 0; round < 100; round++) {
    const heap = new Heap(() => 2 ** 30);
    const builder = new ByteBuilder(heap);
    let expected = '';
    for (let left = random.below(30 * round + 1); left > 0; left--) {
      const code = random.below(256);
      const character = String.fromCharCode(code);
      if (code % 4 === 0) {
        const piece = character.repeat(random.below(code === 0 ? 9000 : 40));
        builder.add(piece);
        expected += piece;
      } else if (code % 16 === 1) {
        builder.number(-1.2345678901234e-300);
        expected += '-1.2345678901234e-300';
      } else {
        builder.byte(code);
        expected += character;
      }
    }
    assert.equal(builder.finish(), expected);
    assert.equal(heap.allocated, expected.length);
  }
});
