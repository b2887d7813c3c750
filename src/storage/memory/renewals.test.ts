import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { Arena } from './arena.ts';
import { PageCopies } from './pages.ts';

const blockBytes = 40_000;

/**
 * Returns an arena that has begun to renew its half-empty chunk, and the expected bytes of its
 * blocks. A renewal copies the chunk's used pages to new memory, so that the old memory can be
 * released.
 */
function renewing(): { arena: Arena; blocks: Map<number, Uint8Array> } {
  const arena = new Arena();
  const blocks = new Map<number, Uint8Array>();
  const refs = Array.from({ length: 400 }, () => arena.alloc(blockBytes));
  for (const [i, ref] of refs.entries()) {
    arena.fill(ref, 0, blockBytes, i);
    if (i % 2 === 0) arena.free(ref);
    else blocks.set(ref, new Uint8Array(blockBytes).fill(i));
  }
  arena.compaction.paged.renewals.isIncremental = true;
  arena.compaction.paged.renewals.begin(0);
  return { arena, blocks };
}

test('an incremental renewal keeps what is written and allocated between its slices', () => {
  const { arena, blocks } = renewing();
  const [memory] = arena.memory;
  const random = new Prng(3);
  let slices = 0;
  for (; arena.compaction.paged.renewals.isActive; slices++) {
    arena.decaySlice(() => true);
    if (slices % 10 === 0) {
      const ref = arena.alloc(blockBytes);
      arena.fill(ref, 0, blockBytes, 7);
      blocks.set(ref, new Uint8Array(blockBytes).fill(7));
    }
    const [ref, expected] = [...blocks][random.below(blocks.size)];
    const at = random.below(blockBytes - 5000);
    arena.fill(ref, at, 5000, slices);
    expected.fill(slices, at, at + 5000);
  }
  assert.ok(slices > 100);
  assert.notEqual(arena.memory[0], memory);
  for (const [ref, expected] of blocks) {
    const start = arena.base(ref);
    assert.equal(Buffer.compare(arena.bytes(ref).subarray(start, start + blockBytes), expected), 0);
    assert.ok(arena.sizeOf(ref) >= blockBytes);
  }
});

test('a snapshot ends an incremental renewal, which cannot see its writes', () => {
  const { arena } = renewing();
  arena.decaySlice(() => true);
  new PageCopies(arena).begin();
  assert.equal(arena.compaction.paged.renewals.isActive, false);
});
