/**
 * Implements `Random` on the system's secure generator, reading in blocks to reduce the number of
 * calls.
 */
import { randomFillSync } from 'node:crypto';
import { assert } from '../../common/base/assert.ts';
import type { Random } from '../../common/platform/random.ts';

const blockWords = 1024;
const twoTo32 = 0x1_0000_0000;

export function nodeRandom(): Random {
  const block = new Uint32Array(blockWords);
  let at = blockWords;

  function next32(): number {
    if (at === blockWords) {
      randomFillSync(block);
      at = 0;
    }
    const drawn = block[at];
    // Erase the value, so that a later memory disclosure cannot reveal it.
    block[at++] = 0;
    return drawn;
  }

  return {
    next32,
    below(limit) {
      assert(limit >= 1 && limit <= twoTo32, 'random: a limit is in the range 1 … 2^32');
      // To avoid modulo bias, accept only values below `fair`, which is 2^32 rounded down to a
      // multiple of `limit`.
      const fair = twoTo32 - (twoTo32 % limit);
      for (;;) {
        const drawn = next32();
        if (drawn < fair) return drawn % limit;
      }
    },
    float: () => ((next32() >>> 11) * twoTo32 + next32()) / 2 ** 53,
    bytes(count) {
      return randomFillSync(new Uint8Array(count));
    },
  };
}
