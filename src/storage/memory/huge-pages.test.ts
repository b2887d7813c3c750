import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Arena } from './arena.ts';

const mebibyte = 1024 * 1024;
/** The blocks are never written, so these arenas take little physical memory. */
const blockBytes = mebibyte / 16;

/** Returns an arena, and the length that was advised for each buffer. */
function watchedArena(): { arena: Arena; advised: Map<SharedArrayBuffer | undefined, number> } {
  const arena = new Arena();
  const advised = new Map<SharedArrayBuffer | undefined, number>();
  arena.hugePages.advise = (memory, length) => {
    assert.ok(!advised.has(memory), 'a buffer is advised once');
    advised.set(memory, length);
  };
  return { arena, advised };
}

function grow(arena: Arena, mebibytes: number): number[] {
  return Array.from({ length: (mebibytes * mebibyte) / blockBytes }, () => arena.alloc(blockBytes));
}

test('a small arena asks for no huge pages', () => {
  const { arena, advised } = watchedArena();
  grow(arena, 100);
  arena.alloc(24);
  arena.allocForKernels(100);
  assert.equal(advised.size, 0);
});

test('a large arena asks for huge pages in its full chunks and in new ones', () => {
  const { arena, advised } = watchedArena();
  const barelyUsed = arena.bytes(arena.allocForKernels(100)).buffer;
  const full = new Set(grow(arena, 200).map((ref) => arena.bytes(ref).buffer));
  assert.equal(full.size, 4);
  assert.deepEqual([...advised.values()], new Array(4).fill(64 * mebibyte));
  assert.ok([...advised.keys()].every((memory) => memory !== barelyUsed));
});

test('a large load gets huge pages from its start, and a small one gets none', () => {
  const { arena, advised } = watchedArena();
  grow(arena, 1);
  arena.hugePages.expect(100 * mebibyte);
  assert.equal(advised.size, 0);
  arena.hugePages.expect(500 * mebibyte);
  assert.equal(advised.size, 1);
  grow(arena, 70);
  assert.equal(advised.size, 2);
});

test('only the usable half of a fine chunk gets huge pages', () => {
  const { arena, advised } = watchedArena();
  grow(arena, 130);
  const { buffer } = arena.bytes(arena.alloc(24));
  assert.equal(advised.get(buffer as SharedArrayBuffer), 32 * mebibyte);
});

test('a chunk that has returned its free pages does not get them back as huge pages', () => {
  const { arena, advised } = watchedArena();
  const inFirst = grow(arena, 200).filter((ref) => arena.bytes(ref).buffer === arena.memory[0]);
  const [before] = arena.memory;
  for (const [i, ref] of inFirst.entries()) if (i % 8 !== 0) arena.free(ref);
  arena.purge();
  assert.notEqual(arena.memory[0], before);
  // These blocks fit in no gap, so the arena grows.
  for (let i = 0; i < 100; i++) arena.alloc(mebibyte);
  assert.ok(advised.size > 4);
  assert.ok(!advised.has(arena.memory[0]));
  grow(arena, 200);
  assert.ok(advised.has(arena.memory[0]), 'the chunk is full again');
});
