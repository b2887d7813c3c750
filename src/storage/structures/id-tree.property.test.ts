/** Tests id trees against a sorted array, and checks their use of the arena. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { PoisonedArena } from '../memory/testing.ts';
import { Id } from './id.ts';
import { count, IdCursor } from './id-tree.ts';
import { IdTrees } from './id-tree-editor.ts';

const maxes = 2n ** 128n;

function idOf(value: bigint): Id {
  const word = (shift: bigint): number => Number(BigInt.asIntN(32, value >> shift));
  return new Id().set(word(96n), word(64n), word(32n), word(0n));
}

function numberOf(id: Id): bigint {
  const words = [id.high, id.highLow, id.low, id.lowLow];
  return words.reduce((value, word) => (value << 32n) | BigInt(word >>> 0), 0n);
}

/** Returns ids that are close together, cross word boundaries, or lie at either extreme. */
function randomId(random: Prng, range: number): bigint {
  if (random.below(50) === 0) return random.below(2) === 0 ? 0n : maxes - 1n;
  const base = [0n, 2n ** 32n, 2n ** 64n, 2n ** 96n, 2n ** 127n][random.below(5)];
  return base + BigInt(random.below(range)) - (base === 0n ? 0n : BigInt(range >>> 1));
}

class Twin {
  readonly arena = new PoisonedArena();
  readonly trees = new IdTrees(this.arena);
  readonly cursor = new IdCursor(this.arena);
  readonly root: number;
  readonly words: number;
  readonly naive = new Map<bigint, number>();

  constructor(words: number) {
    this.words = words;
    this.root = this.trees.create(words);
  }

  insert(value: bigint, word: number): void {
    assert.equal(this.trees.insert(this.root, idOf(value)), !this.naive.has(value));
    for (let i = 0; i < this.words; i++) this.trees.setWord(i, word + i);
    this.naive.set(value, word);
  }

  remove(value: bigint): void {
    assert.equal(this.trees.remove(this.root, idOf(value)), this.naive.delete(value));
  }

  check(random: Prng, range: number): void {
    const { cursor, naive, root } = this;
    const sorted = [...naive.keys()].sort((a, b) => (a < b ? -1 : 1));
    assert.equal(count(this.arena, root), sorted.length);
    const id = new Id();
    const forward: bigint[] = [];
    for (let is = cursor.first(root); is; is = cursor.next()) {
      const value = numberOf(cursor.readId(id));
      forward.push(value);
      for (let i = 0; i < this.words; i++) {
        assert.equal(cursor.word(i), (naive.get(value) ?? 0) + i);
      }
    }
    assert.deepEqual(forward, sorted);
    const backward: bigint[] = [];
    for (let is = cursor.last(root); is; is = cursor.previous()) {
      backward.push(numberOf(cursor.readId(id)));
    }
    assert.deepEqual(backward.reverse(), sorted);
    for (let i = 0; i < 20; i++) {
      const wanted = randomId(random, range);
      const next = cursor.seek(root, idOf(wanted)) ? numberOf(cursor.readId(id)) : undefined;
      assert.equal(
        next,
        sorted.find((value) => value >= wanted),
      );
      const last = cursor.seekBack(root, idOf(wanted)) ? numberOf(cursor.readId(id)) : undefined;
      assert.equal(last, sorted.filter((value) => value <= wanted).at(-1));
      assert.equal(cursor.find(root, idOf(wanted)), naive.has(wanted));
    }
  }
}

for (const words of [0, 1, 5]) {
  test(`a tree whose ids have ${words} words behaves like a sorted array`, () => {
    const random = new Prng(words + 1);
    for (let round = 0; round < 6; round++) {
      const twin = new Twin(words);
      const range = [10, 300, 5000][random.below(3)];
      for (const grows of [true, false, true, false]) {
        for (let i = 0; i < 1500; i++) {
          const isInsert = random.below(10) < (grows ? 8 : 2);
          const value = randomId(random, range);
          if (isInsert) twin.insert(value, random.below(1000));
          else twin.remove(value);
        }
        twin.check(random, range);
      }
      for (const value of [...twin.naive.keys()]) twin.remove(value);
      twin.check(random, range);
      twin.trees.free(twin.root);
      assert.equal(twin.arena.usedBytes, 0);
    }
  });
}

test('ascending ids fill their leaves, and can be removed from the front', () => {
  const twin = new Twin(1);
  const random = new Prng(3);
  const entries = 20_000;
  // The model's Map hashes only the low 64 bits.
  const idAt = (i: number): bigint => (BigInt(i) << 64n) + BigInt(i);
  for (let i = 0; i < entries; i++) twin.insert(idAt(i), i);
  assert.ok(twin.arena.usedBytes < 24 * entries, 'little more than an entry of 20');
  assert.equal(twin.trees.bytesUsed(twin.root), twin.arena.usedBytes);
  const copied = twin.trees.copy(twin.root);
  for (let i = 0; i < entries - 3; i++) twin.remove(idAt(i));
  twin.check(random, 100);
  assert.equal(
    twin.trees.bytesUsed(copied),
    twin.arena.usedBytes - twin.trees.bytesUsed(twin.root),
  );
  const found: number[] = [];
  while (twin.trees.takeLeaf(copied, found));
  assert.deepEqual(
    found,
    Array.from({ length: entries }, (_, i) => i),
  );
  twin.trees.free(twin.root);
  assert.equal(twin.arena.usedBytes, 0);
});

test('ids are incremented and decremented across word boundaries', () => {
  for (const value of [0n, 1n, 2n ** 32n, 2n ** 64n, 2n ** 96n, 5n * 2n ** 64n, maxes - 1n]) {
    const id = idOf(value);
    assert.equal(id.increment(), value !== maxes - 1n);
    assert.equal(numberOf(id), (value + 1n) % maxes);
    assert.equal(id.decrement(), value !== maxes - 1n);
    assert.equal(numberOf(id), value);
    assert.equal(id.decrement(), value !== 0n);
    assert.equal(numberOf(id), (value + maxes - 1n) % maxes);
  }
});
