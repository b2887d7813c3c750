/** Compares arrays with a simple model: a map from index to string. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import { integerOf } from '../../../common/base/integer.ts';
import { PoisonedArena } from '../../../storage/memory/testing.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Arrays } from './arrays.ts';
import { ArrayCursor, countOf } from './cursor.ts';

const last = 2n ** 64n - 2n;

/**
 * Most indexes are close together, so that an array's slices of 4096 indexes fill up. The others
 * are scattered over the whole range.
 */
const index = fc.oneof(
  { weight: 6, arbitrary: fc.bigInt(0n, 40n) },
  { weight: 3, arbitrary: fc.bigInt(4000n, 4200n) },
  { weight: 2, arbitrary: fc.bigInt(0n, 20_000n) },
  fc.bigInt(2n ** 53n - 3n, 2n ** 53n + 3n),
  fc.bigInt(last - 5000n, last),
);

const text = fc.oneof(
  fc.uint8Array({ maxLength: 9 }).map((bytes) => latin1(bytes, 0, bytes.length)),
  fc.stringMatching(/^-?\d{0,18}(\.\d{0,16})?$/),
  fc.constantFrom('-0.00000', '0.000000', '00000001', '2251799813685247', '2251799813685248'),
  fc.string({ minLength: 30, maxLength: 60, unit: 'grapheme-ascii' }),
);

const step = fc.oneof(
  { weight: 8, arbitrary: fc.record({ is: fc.constant('set' as const), at: index, text }) },
  fc.record({ is: fc.constant('run' as const), at: index, count: fc.nat(300) }),
  { weight: 2, arbitrary: fc.record({ is: fc.constant('remove' as const), at: index, to: index }) },
  fc.record({ is: fc.constant('take' as const), at: index }),
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

class Twins {
  readonly arena = new PoisonedArena();
  readonly arrays = new Arrays(this.arena);
  readonly before = this.arena.usedBytes;
  readonly root = this.arrays.create();
  readonly twin = new Map<bigint, string>();

  take(change: Step): void {
    if (change.is === 'set') this.set(change.at, change.text);
    else if (change.is === 'take') this.remove(change.at, change.at);
    else if (change.is === 'remove') {
      const [low, high] = change.at < change.to ? [change.at, change.to] : [change.to, change.at];
      this.remove(low, high);
    } else {
      for (let i = 0n; i < change.count && change.at + i <= last; i++) {
        this.set(change.at + i, `value ${i}`);
      }
    }
  }

  set(at: bigint, value: string): void {
    const bytes = latin1Bytes(value);
    const isNew = this.arrays.set(this.root, integerOf(at), bytes, 0, bytes.length);
    assert.equal(isNew, !this.twin.has(at));
    this.twin.set(at, value);
  }

  remove(low: bigint, high: bigint): void {
    const gone = [...this.twin.keys()].filter((at) => at >= low && at <= high);
    for (const at of gone) this.twin.delete(at);
    assert.equal(this.arrays.remove(this.root, integerOf(low), integerOf(high)), gone.length);
  }

  /** All elements from one index to another, as the cursor finds them. */
  found(from: bigint, to: bigint, root = this.root): [bigint, string][] {
    const cursor = new ArrayCursor(this.arena);
    const element = new Element();
    const found: [bigint, string][] = [];
    cursor.begin(root, integerOf(from), integerOf(to));
    while (cursor.next()) {
      cursor.read(element);
      found.push([BigInt(cursor.index), latin1(element.bytes, element.start, element.end)]);
    }
    return found;
  }

  expected(from: bigint, to: bigint): [bigint, string][] {
    const [low, high] = from < to ? [from, to] : [to, from];
    const all = [...this.twin].filter(([at]) => at >= low && at <= high);
    return all.sort(([a], [b]) => (a < b === from <= to ? -1 : 1));
  }
}

test('an array matches its model from any start index, and leaks nothing', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), index, index, (steps, one, other) => {
      const twins = new Twins();
      const { arena, arrays, root } = twins;
      for (const change of steps) twins.take(change);
      assert.equal(countOf(arena, root), twins.twin.size);
      const all = twins.expected(0n, last);
      assert.equal(
        BigInt(arrays.length(root)),
        all.length === 0 ? 0n : all[all.length - 1][0] + 1n,
      );
      assert.deepEqual(twins.found(0n, last), all);
      assert.deepEqual(twins.found(last, 0n), all.toReversed());
      assert.deepEqual(twins.found(one, other), twins.expected(one, other));
      const element = new Element();
      assert.equal(arrays.read(root, integerOf(one), element), twins.twin.has(one));
      const copied = arrays.copy(root);
      arrays.set(root, 0, latin1Bytes('another'), 0, 7);
      assert.deepEqual(twins.found(0n, last, copied), all);
      const used = arrays.bytesUsed(root, 0) + arrays.bytesUsed(copied, 0);
      assert.equal(arena.usedBytes - twins.before, used);
      arrays.free(copied);
      while (!arrays.freeSlices(root, 10));
      assert.equal(arena.usedBytes, twins.before);
    }),
    { numRuns: 60 },
  );
});

test('elements take little space, however they are spread and in any insertion order', () => {
  for (const gap of [1, 2, 3, 50, 4096, 1_000_000]) {
    for (const isDown of [false, true]) {
      const { arena, arrays, before, root } = new Twins();
      const count = 1000;
      for (let i = 0; i < count; i++) {
        const at = gap * (isDown ? count - 1 - i : i);
        arrays.set(root, at, latin1Bytes('12.345678'), 0, 9);
      }
      const each = (arena.usedBytes - before) / count;
      assert.ok(each < (gap < 4096 ? 24 : 100), `${each} bytes with gaps of ${gap}`);
    }
  }
});
