import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { Prng } from '../../common/base/prng.ts';
import { Arena } from './arena.ts';
import { PageCopies } from './pages.ts';
import { SnapshotView, slotCount } from './snapshot-view.ts';
import { preparedMax } from './view.ts';

const lineBytes = 128;

interface Block {
  readonly ref: number;
  readonly length: number;
  readonly seed: number;
}

/** Returns content that is unique to the block, to detect mix-ups. */
function pattern({ length, seed }: Block): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = Math.imul(i + seed, 0x9e3779b1) >>> 13;
  return bytes;
}

/** Mostly small lengths, some of several pages, and a few that need their own run of pages. */
const lengths = fc.oneof(
  { weight: 8, arbitrary: fc.integer({ min: 1, max: 700 }) },
  { weight: 2, arbitrary: fc.integer({ min: 701, max: 40_000 }) },
  { weight: 1, arbitrary: fc.integer({ min: 40_001, max: 400_000 }) },
);
const step = fc.record({
  does: fc.constantFrom('add', 'add', 'free', 'change'),
  length: lengths,
  at: fc.nat(),
  seed: fc.nat(),
});
type Step = typeof step extends fc.Arbitrary<infer Made> ? Made : never;
const history = fc.array(step, { minLength: 10, maxLength: 120 });

class Heap {
  readonly arena = new Arena();
  readonly blocks: Block[] = [];

  run(steps: readonly Step[]): void {
    for (const one of steps) this.do(one);
  }

  do({ at, does, length, seed }: Step): void {
    const { arena, blocks } = this;
    const index = blocks.length === 0 ? 0 : at % blocks.length;
    if (does === 'add' || blocks.length === 0) {
      const block = { ref: arena.alloc(length), length, seed };
      arena.copyIn(block.ref, 0, pattern(block), 0, length);
      blocks.push(block);
    } else if (does === 'change') {
      const block = { ...blocks[index], seed };
      arena.copyIn(block.ref, 0, pattern(block), 0, block.length);
      blocks[index] = block;
    } else {
      arena.free(blocks.splice(index, 1)[0].ref);
    }
  }

  freeAll(): void {
    for (const { ref } of this.blocks.splice(0)) this.arena.free(ref);
  }
}

/** A block's size at the beginning of a snapshot. */
type Sized = Block & { readonly size: number };

function sized(heap: Heap): Sized[] {
  return heap.blocks.map((block) => ({ ...block, size: heap.arena.sizeOf(block.ref) }));
}

/** Reads the block through each of the view's methods and checks the results. */
function check(view: SnapshotView, block: Sized, random: Prng): void {
  const expected = pattern(block);
  const { length, ref } = block;
  const at = random.below(length);
  if (random.below(2) === 0) assert.equal(view.u8(ref, at), expected[at]);
  const words = new DataView(expected.buffer);
  const word = random.below(Math.max(1, length >>> 2));
  if (length >= 4) assert.equal(view.i32(ref, word), words.getInt32(4 * word, true));
  assert.equal(view.sizeOf(ref), block.size);
  if (length >= 8) assert.equal(view.f64(ref, 0), words.getFloat64(0, true));
  const base = view.base(ref);
  assert.deepEqual(new Uint8Array(view.bytes(ref).subarray(base, base + length)), expected);
  assert.equal(view.u8(ref, at), expected[at]);
}

test('a snapshot reads the state at its start, despite later writes, frees and allocations', async () => {
  await fc.assert(
    fc.property(history, history, fc.nat(), (before, after, seed) => {
      const heap = new Heap();
      const random = new Prng(seed);
      heap.run(before);
      const kept = sized(heap);
      const copies = new PageCopies(heap.arena);
      const view = new SnapshotView(copies.begin());
      for (const one of after) {
        heap.do(one);
        if (kept.length > 0) check(view, kept[random.below(kept.length)], random);
      }
      heap.freeAll();
      const refs = Int32Array.from(kept, ({ ref }) => ref);
      view.prepare(refs, random.below(refs.length + 1), () => refs[random.below(refs.length)]);
      for (const block of kept) check(view, block, random);
      copies.end();
    }),
    { numRuns: 60 },
  );
});

test('consecutive snapshots reuse the same areas, and keep the blocks that were not passed', async () => {
  await fc.assert(
    fc.property(fc.array(history, { minLength: 2, maxLength: 5 }), fc.nat(), (histories, seed) => {
      const heap = new Heap();
      const copies = new PageCopies(heap.arena);
      const random = new Prng(seed);
      for (const steps of histories) {
        const kept = sized(heap);
        const view = new SnapshotView(copies.begin(), { passes: true });
        for (const one of steps) {
          heap.do(one);
          if (kept.length === 0 || random.chance(0.7)) continue;
          view.pass(kept.splice(random.below(kept.length), 1)[0].ref);
        }
        for (const block of kept) check(view, block, random);
        copies.end();
        heap.run(steps.slice(0, 10));
      }
    }),
    { numRuns: 25 },
  );
});

test('a released chunk stays in the snapshot, and its replacement is not in it', () => {
  const length = 40 * 1024 * 1024;
  const arena = new Arena();
  const copies = new PageCopies(arena);
  const big = arena.alloc(length);
  arena.setI32(big, 0, 1);
  arena.setI32(big, length / 4 - 1, 2);
  const view = new SnapshotView(copies.begin());
  assert.equal(view.sizeOf(big), length);
  arena.setI32(big, 0, 3);
  arena.free(big);
  const next = arena.alloc(length + 4096);
  assert.equal(next, big);
  arena.fill(next, 0, length, 9);
  assert.equal(view.sizeOf(big), length);
  assert.equal(view.i32(big, 0), 1);
  assert.equal(view.i32(big, length / 4 - 1), 2);
  assert.equal(view.bytes(big)[length - 4], 2);
  assert.equal(copies.copiedBytes, 2 * lineBytes);
  copies.end();
  const again = new SnapshotView(copies.begin());
  assert.equal(again.i32(big, 0), 0x09090909);
  assert.equal(again.sizeOf(big), length + 4096);
  copies.end();
});

test("a block's bytes stay valid while other blocks are requested and a batch is prepared", () => {
  const random = new Prng(1);
  const heap = new Heap();
  for (let seed = 0; seed < 600; seed++) {
    const length = seed < 400 ? 512 : seed < 570 ? 8192 : seed < 598 ? 20_000 : 1_100_000;
    heap.do({ does: 'add', length, at: 0, seed });
  }
  const refs = Int32Array.from(heap.blocks, ({ ref }) => ref);
  const view = new SnapshotView(new PageCopies(heap.arena).begin());
  for (let round = 0; round < 300; round++) {
    const block = heap.blocks[random.below(refs.length)];
    const held = view.bytes(block.ref).subarray(view.base(block.ref));
    const first = round % 4 === 0 ? 570 : 400;
    for (let i = 1; i < slotCount; i++) view.bytes(refs[first + random.below(600 - first)]);
    view.prepare(refs.subarray(random.below(200)), preparedMax, () => refs[random.below(400)]);
    assert.deepEqual(held.subarray(0, block.length), pattern(block));
  }
});

test('every writer of the arena copies the lines before it changes them, and only once', () => {
  const writers: ((arena: Arena, ref: number) => void)[] = [
    (arena, ref) => arena.setU8(ref, 4100, 1),
    (arena, ref) => arena.setU16(ref, 4100, 1),
    (arena, ref) => arena.setU32(ref, 4100, 1),
    (arena, ref) => arena.setI32(ref, 1025, 1),
    (arena, ref) => arena.setF64(ref, 513, 1),
    (arena, ref) => arena.copyIn(ref, 4100, Uint8Array.of(1, 2, 3, 4, 5), 0, 5),
    (arena, ref) => arena.copyIn(ref, 4100, new Uint8Array(400).fill(1), 0, 400),
    (arena, ref) => arena.move(ref, 4100, 0, 30),
    (arena, ref) => arena.copyBlock(ref, 0, ref, 4100, 30),
    (arena, ref) => arena.fill(ref, 4100, 10, 1),
  ];
  for (const write of writers) {
    const arena = new Arena();
    const ref = arena.alloc(16_384);
    arena.fill(ref, 0, 16_384, 9);
    arena.fill(ref, 0, 64, 7);
    const start = arena.base(ref);
    const before = arena.bytes(ref).slice(start, start + 16_384);
    const copies = new PageCopies(arena);
    const view = new SnapshotView(copies.begin());
    write(arena, ref);
    const { copiedBytes } = copies;
    assert.ok(copiedBytes <= 5 * lineBytes);
    write(arena, ref);
    assert.deepEqual(view.bytes(ref).slice(view.base(ref), view.base(ref) + 16_384), before);
    assert.notDeepEqual(arena.bytes(ref).slice(start, start + 16_384), before);
    copies.end();
    write(arena, ref);
    assert.equal(copies.copiedBytes, copiedBytes);
  }
});

test('a block in memory supplied to the arena is read like any other', () => {
  const arena = new Arena();
  const length = 33 * 2 ** 20;
  const offered = new Uint8Array(new SharedArrayBuffer(length + 4096));
  const [start, end] = [1012, 1012 + length];
  offered.fill(7, start, end);
  arena.offer(offered);
  const ref = arena.allocFrom(4, offered, start, end);
  assert.equal(arena.endOffer(), true);
  assert.equal(arena.bytes(ref).buffer, offered.buffer);
  arena.setI32(ref, 0, 12_345);
  const copies = new PageCopies(arena);
  const view = new SnapshotView(copies.begin());
  arena.setU8(ref, 4, 8);
  assert.ok(view.sizeOf(ref) >= 4 + length);
  assert.equal(view.i32(ref, 0), 12_345);
  const bytes = view.bytes(ref);
  assert.deepEqual([bytes[4], bytes[3 + length]], [7, 7]);
  copies.end();
  arena.free(ref);
  assert.equal(arena.usedBytes, 0);
});

test('passing a block saves its copy, and leaves its neighbors preserved', () => {
  const random = new Prng(1);
  for (const length of [16, 24, 248, 256, 512, 1040, 40_000]) {
    const heap = new Heap();
    const copies = new PageCopies(heap.arena);
    for (let seed = 0; seed < 70; seed++) heap.do({ does: 'add', length, at: 0, seed });
    for (const parity of [0, 1]) {
      const blocks = sized(heap);
      const view = new SnapshotView(copies.begin(), { passes: true });
      for (let at = parity; at < blocks.length; at += 2) {
        view.pass(blocks[at].ref);
        heap.do({ does: 'change', length, at, seed: random.next32() });
      }
      assert.equal(copies.copiedBytes, 0);
      for (let at = 1 - parity; at < blocks.length; at += 2) {
        heap.arena.setI32(blocks[at].ref, 0, 0);
        heap.arena.setI32(blocks[at].ref, length / 4 - 1, 0);
        heap.do({ does: 'change', length, at, seed: random.next32() });
        check(view, blocks[at], random);
      }
      copies.end();
    }
  }
});

test('pages are copied if they were freed during the snapshot, but not if they were free before', () => {
  const heap = new Heap();
  const copies = new PageCopies(heap.arena);
  const add = { does: 'add', length: 100_000, at: 0 } as const;
  heap.do({ ...add, seed: 1 });
  const [old] = sized(heap);
  const view = new SnapshotView(copies.begin());
  heap.do({ ...add, seed: 2 });
  assert.equal(copies.copiedBytes, 2 * lineBytes, 'only the page table has changed');
  heap.freeAll();
  heap.do({ ...add, seed: 3 });
  assert.equal(heap.blocks[0].ref, old.ref);
  check(view, old, new Prng(1));
});
