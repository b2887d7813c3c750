/** Compares a list of named blocks with a sorted array. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Prng } from '../../common/base/prng.ts';
import { PoisonedArena } from '../memory/testing.ts';
import { addBlock, blockCount, blockIn, createBlock, removeBlock } from './named-blocks.ts';

test('a list stays sorted while it grows to several tiers and shrinks to nothing', () => {
  const arena = new PoisonedArena();
  const random = new Prng(1);
  const model: { readonly name: string; readonly block: number }[] = [];
  let list = 0;
  let step = 0;
  for (const wanted of [800, 250, 520, 0]) {
    for (; model.length !== wanted; step++) {
      const grows = model.length < wanted === random.below(5) > 0;
      if (grows || model.length === 0) {
        const name = `${random.below(1e6)}:${step}`;
        const block = createBlock(arena, latin1Bytes(name), 0, name.length);
        list = addBlock(arena, list, block);
        model.splice(model.findLastIndex((one) => one.name < name) + 1, 0, { name, block });
      } else {
        const [{ block }] = model.splice(random.below(model.length), 1);
        list = removeBlock(arena, list, block);
        arena.free(block);
      }
      assert.equal(blockCount(arena, list), model.length);
      if (step % 20 === 0)
        assert.ok(model.every(({ block }, i) => blockIn(arena, list, i) === block));
    }
  }
  assert.equal(arena.usedBytes, 0);
});
