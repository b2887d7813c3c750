import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../common/base/extent.conformance.ts';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { Prng } from '../../common/base/prng.ts';
import { slowTest } from '../../common/base/slow-test.conformance.ts';
import { Arena } from './arena.ts';
import { PageCopies } from './pages.ts';
import { SpareChunks } from './spare-chunks.ts';
import { PoisonedArena } from './testing.ts';

const mebibyte = 1 << 20;

interface Block {
  readonly ref: number;
  readonly length: number;
  /** The number of leading bytes that were written. */
  readonly filled: number;
  readonly seed: number;
}

/** Returns content that is unique to the block, to detect mix-ups. */
function pattern(block: Block): Uint8Array {
  const random = new Prng(block.seed);
  return Uint8Array.from({ length: block.filled }, () => random.below(256));
}

/** Mostly small lengths, some of several pages, and a few that need their own run of pages. */
const lengths = fc.oneof(
  { weight: 8, arbitrary: fc.integer({ min: 1, max: 700 }) },
  { weight: 2, arbitrary: fc.integer({ min: 701, max: 40_000 }) },
  { weight: 1, arbitrary: fc.integer({ min: 40_001, max: 400_000 }) },
);
const step = fc.record({ length: lengths, frees: fc.boolean(), at: fc.nat(), seed: fc.nat() });
const history = fc.array(step, { minLength: 20, maxLength: 300 });

class Heap {
  readonly arena: Arena;
  readonly blocks: Block[] = [];

  constructor(arena: Arena) {
    this.arena = arena;
  }

  run(steps: readonly { length: number; frees: boolean; at: number; seed: number }[]): void {
    for (const { length, frees, at, seed } of steps) {
      if (frees && this.blocks.length > 0) this.freeAt(at % this.blocks.length);
      else this.add(length, seed);
    }
  }

  add(length: number, seed: number, filled = length): void {
    const block = { ref: this.arena.alloc(length), length, filled, seed };
    assert.ok(this.arena.sizeOf(block.ref) >= length);
    this.arena.copyIn(block.ref, 0, pattern(block), 0, filled);
    this.blocks.push(block);
  }

  freeAt(index: number): void {
    const [block] = this.blocks.splice(index, 1);
    this.check(block);
    this.arena.free(block.ref);
  }

  check(block: Block): void {
    const start = this.arena.base(block.ref);
    const stored = this.arena.bytes(block.ref).subarray(start, start + block.filled);
    assert.deepEqual(new Uint8Array(stored), pattern(block));
  }

  end(): void {
    for (const block of this.blocks) {
      this.check(block);
      this.arena.free(block.ref);
    }
    assert.equal(this.arena.usedBytes, 0);
    assert.equal(this.arena.activeBytes, 0);
  }
}

test('blocks keep their bytes, and used bytes equal the sum of their sizes', async () => {
  await fc.assert(
    fc.property(history, (steps) => {
      const heap = new Heap(new Arena());
      heap.run(steps);
      const sizes = heap.blocks.map(({ ref }) => heap.arena.sizeOf(ref));
      assert.equal(
        heap.arena.usedBytes,
        sizes.reduce((sum, size) => sum + size, 0),
      );
      heap.end();
    }),
    { numRuns: repetitions(40) },
  );
});

test('a poisoned arena reports no misuse after valid operations', async () => {
  await fc.assert(
    fc.property(history, (steps) => {
      const arena = new PoisonedArena();
      const heap = new Heap(arena);
      heap.run(steps);
      heap.end();
      assert.equal(arena.liveBlocks, 0);
    }),
    { numRuns: repetitions(25) },
  );
});

test('a copy has every block at the same reference, and is independent', async () => {
  await fc.assert(
    fc.property(history, history, history, (steps, other, more) => {
      const spares = new SpareChunks(Number.POSITIVE_INFINITY);
      const original = new Heap(new Arena());
      original.run(steps);
      original.add(33 * mebibyte, 1, 100);
      const before = new Heap(new Arena(spares));
      before.run(other);
      before.arena.end();
      const copy = new Heap(new Arena(spares));
      copy.run(other);
      copy.arena.become(original.arena);
      copy.blocks.length = 0;
      copy.blocks.push(...original.blocks);
      assert.equal(copy.arena.usedBytes, original.arena.usedBytes);
      assert.equal(copy.arena.activeBytes, original.arena.activeBytes);
      copy.run(more);
      original.run(other);
      original.end();
      copy.end();
    }),
    { numRuns: repetitions(15) },
  );
});

test('the memory of an ended arena is reused by the next one, up to a limit', () => {
  const spares = new SpareChunks(4 * mebibyte);
  const first = new Arena(spares);
  const [memory] = first.memory;
  first.fill(first.alloc(2 * mebibyte), 0, 2 * mebibyte, 7);
  first.end();
  assert.ok(spares.bytes > 2 * mebibyte);
  const second = new Arena(spares);
  assert.equal(second.memory[0], memory);
  assert.equal(spares.bytes, 0);
  assert.ok(second.residentBytes > 2 * mebibyte);
  second.alloc(5 * mebibyte);
  second.end();
  assert.equal(spares.bytes, 0);
});

test('a poisoned arena detects double frees, overruns, use after free and stale references', () => {
  const arena = new PoisonedArena();
  const twice = arena.alloc(40);
  const neighbour = arena.alloc(40);
  arena.free(twice);
  assert.throws(() => arena.free(twice), /and once/);
  assert.throws(() => arena.bytes(twice), /handed out/);
  assert.throws(() => arena.u8(twice, 0), /handed out/);
  assert.throws(() => arena.setU8(twice, 20, 1), /handed out/);
  const behind = arena.sizeOf(neighbour);
  assert.throws(() => arena.u8(neighbour, behind), /out of its block/);
  assert.throws(() => arena.setI32(neighbour, behind >> 2, 1), /out of its block/);
  assert.throws(() => arena.fill(neighbour, behind - 1, 2, 0), /out of its block/);
  const bytes = arena.bytes(neighbour);
  bytes[arena.base(twice) + 20] = 1;
  assert.throws(() => arena.alloc(40), /freed/);
  bytes[arena.base(neighbour) + behind] = 1;
  assert.throws(() => arena.free(neighbour), /behind its block/);
});

test('a block of more than 32 MiB gets its own chunk and releases it', () => {
  const arena = new Arena();
  const chunks = (): number => arena.memory.filter((memory) => memory !== undefined).length;
  const before = chunks();
  const big = arena.alloc(40 * 1024 * 1024);
  assert.equal(chunks(), before + 1);
  arena.setU8(big, 40 * 1024 * 1024 - 1, 7);
  assert.equal(arena.u8(big, 40 * 1024 * 1024 - 1), 7);
  arena.free(big);
  assert.equal(chunks(), before);
  assert.equal(arena.usedBytes, 0);
});

test('unused memory is retained, and released by halves or all at once', () => {
  const arena = new Arena();
  const chunks = (): number => arena.memory.filter((memory) => memory !== undefined).length;
  const blocks = Array.from({ length: 5 * 3 }, () => arena.alloc(20 * 1024 * 1024));
  assert.equal(chunks(), 5);
  for (const block of blocks) arena.free(block);
  assert.equal(chunks(), 5);
  arena.decay();
  assert.equal(chunks(), 2);
  arena.decay();
  assert.equal(chunks(), 1);
  const again = arena.alloc(20 * 1024 * 1024);
  assert.equal(chunks(), 1);
  arena.free(again);
  for (const block of [1, 2, 3, 4].map(() => arena.alloc(20 * 1024 * 1024))) arena.free(block);
  arena.purge();
  assert.equal(chunks(), 1);
});

test('free pages between blocks are released, and blocks keep their bytes and references', async () => {
  await fc.assert(
    fc.property(history, (steps) => {
      const arena = new PoisonedArena();
      const heap = new Heap(arena);
      const others = Array.from({ length: 3 }, () => arena.alloc(7 * mebibyte));
      heap.run(steps);
      for (const ref of others) arena.free(ref);
      const before = arena.residentBytes;
      arena.purge();
      // Every chunk is released except the small chunk for 8-byte-aligned blocks (the fine chunk),
      // which has no pages to release.
      assert.ok(arena.droppedBytes >= 21 * mebibyte);
      assert.ok(before - arena.droppedBytes < 2 * mebibyte);
      arena.droppedBytes = 0;
      assert.ok(arena.residentBytes <= arena.activeBytes + mebibyte);
      heap.run(steps);
      heap.end();
    }),
    { numRuns: repetitions(20) },
  );
});

test('memory that stays unused is released automatically, and used memory is kept', () => {
  const arena = new Arena();
  const kept = arena.alloc(100);
  arena.free(arena.alloc(20 * mebibyte));
  arena.decay();
  assert.equal(arena.droppedBytes, 0);
  arena.decay();
  arena.decaySlice();
  assert.ok(arena.droppedBytes > 20 * mebibyte);
  arena.droppedBytes = 0;
  assert.ok(arena.residentBytes < mebibyte);
  assert.equal(arena.sizeOf(kept), 104);
  arena.decay();
  assert.equal(arena.droppedBytes, 0);
});

slowTest('a chunk is renewed in slices while blocks are allocated and freed', async () => {
  await fc.assert(
    fc.property(history, fc.boolean(), (steps, hasSnapshot) => {
      const arena = new PoisonedArena();
      const copies = new PageCopies(arena);
      const heap = new Heap(arena);
      const others = Array.from({ length: 4 }, () => arena.alloc(7 * mebibyte));
      for (const ref of others.splice(1)) arena.free(ref);
      arena.decay();
      arena.decay();
      const [memory] = arena.memory;
      let slices = 0;
      for (; arena.memory[0] === memory; slices++) {
        assert.ok(slices < 20);
        heap.run(steps.slice(slices * 10, slices * 10 + 10));
        if (hasSnapshot && slices === 2) copies.begin();
        arena.decaySlice();
        if (hasSnapshot && slices === 7) copies.end();
      }
      assert.ok(slices > (hasSnapshot ? 7 : 2));
      assert.ok(arena.droppedBytes >= 28 * mebibyte);
      assert.ok(arena.residentBytes - arena.droppedBytes <= arena.activeBytes + 2 * mebibyte);
      arena.free(others[0]);
      heap.run(steps);
      heap.end();
    }),
    { numRuns: repetitions(20), endOnFailure: true },
  );
});

test('a renewal is abandoned when the chunk is needed again', () => {
  const arena = new Arena();
  const kept = arena.alloc(10 * mebibyte);
  arena.free(arena.alloc(20 * mebibyte));
  arena.decay();
  arena.decay();
  arena.decaySlice();
  const before = arena.residentBytes;
  const again = arena.alloc(20 * mebibyte);
  arena.decaySlice();
  assert.equal(arena.residentBytes, before);
  assert.equal(arena.droppedBytes, 2 * mebibyte);
  arena.free(again);
  arena.free(kept);
});

test('memory released during a snapshot is collectable unless the snapshot needs it', () => {
  const arena = new Arena();
  const copies = new PageCopies(arena);
  const old = arena.alloc(40 * mebibyte);
  copies.begin();
  const fresh = arena.alloc(50 * mebibyte);
  arena.free(fresh);
  assert.equal(arena.droppedBytes, 50 * mebibyte);
  arena.free(old);
  assert.equal(arena.droppedBytes, 50 * mebibyte);
  copies.end();
  assert.equal(arena.droppedBytes, 90 * mebibyte + copies.copiedBytes);
});

slowTest('when no fine chunk is left, blocks are multiples of 16 bytes', () => {
  const arena = new Arena();
  const fine = arena.alloc(24);
  assert.equal(arena.sizeOf(fine), 24);
  arena.fineChunksMax = 1;
  const refs = [fine];
  while (arena.sizeOf(refs[refs.length - 1]) === 24) refs.push(arena.alloc(24));
  assert.ok(refs.length > (31 * mebibyte) / 24);
  assert.equal(arena.sizeOf(refs[refs.length - 1]), 32);
  assert.equal(arena.sizeFor(24), 32);
  for (const ref of refs) arena.free(ref);
  assert.equal(arena.usedBytes, 0);
});
