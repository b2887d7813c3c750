/** Invariants of vector sets: links are bidirectional, and all memory is freed. */
import assert from 'node:assert/strict';
import '../registry.ts';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { PoisonedArena } from '../../../storage/memory/testing.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Hasher } from '../../../storage/structures/hasher.ts';
import { Tables } from '../../../storage/structures/table.ts';
import { linksAt, nodeAt, nodeWords } from '../../../storage/structures/vectors/layout.ts';
import { encodings, rootOf } from '../../../storage/values/value.ts';
import { Values } from '../../../storage/values/values.ts';
import { quantizations, vectorWords } from './layout.ts';
import { vectorSetsOf, vectorSetTag } from './tag.ts';
import { Vector } from './vector-space.ts';

const dimension = 6;

/** One set in an arena of its own. */
class TestSet {
  readonly arena = new PoisonedArena();
  readonly values = new Values({
    arena: this.arena,
    tables: new Tables(this.arena),
    hasher: new Hasher(1, 2),
  });
  readonly sets = vectorSetsOf(this.values);
  readonly prng = new Prng(3);
  readonly bytesBefore = this.arena.usedBytes;
  readonly vector = new Vector();
  readonly ref = this.#record(this.sets.create({ dimension, quantization: 1, degree: 4 }));

  #record(root: number): number {
    const key = latin1Bytes('v');
    return this.values.records.createCollection(
      key,
      0,
      1,
      vectorSetTag,
      encodings.registered,
      root,
    );
  }

  get count(): number {
    return this.sets.fact(this.ref, vectorWords.count);
  }

  put(name: string): boolean {
    const components = Float32Array.from({ length: dimension }, () => this.prng.below(201) - 100);
    this.vector.take(quantizations.int8, components);
    return this.sets.put(this.ref, this.vector, 30, latin1Bytes(name), 0, name.length);
  }

  remove(name: string): boolean {
    return this.sets.remove(this.ref, latin1Bytes(name), 0, name.length);
  }

  nameOf(node: number): string {
    const name = new Element();
    this.sets.readName(node, name);
    return latin1(name.bytes, name.start, name.end);
  }
}

/** Returns each node's neighbours by name and layer. Links must be bidirectional. */
function linksOf(set: TestSet, ref = set.ref): Map<string, string[]> {
  const { arena } = set;
  const root = rootOf(arena, ref);
  const links = new Map<string, string[]>();
  for (let i = arena.i32(root, vectorWords.count) - 1; i >= 0; i--) {
    const node = nodeAt(arena, root, i);
    assert.equal(arena.i32(node, nodeWords.index), i);
    for (let layer = arena.i32(node, nodeWords.top); layer >= 0; layer--) {
      const word = linksAt(arena, root, node, layer);
      const count = arena.i32(node, word) & 0xffff;
      const others = Array.from({ length: count }, (_, at) => arena.i32(node, word + 1 + at));
      links.set(
        `${set.nameOf(node)} ${layer}`,
        others.map((other) => set.nameOf(other)),
      );
    }
  }
  for (const [place, others] of links) {
    const [name, layer] = place.split(' ');
    assert.equal(new Set(others).size, others.length);
    for (const other of others) assert.ok(links.get(`${other} ${layer}`)?.includes(name));
  }
  return links;
}

slowTest(
  'links are bidirectional and no node is isolated, after any additions and removals',
  () => {
    const set = new TestSet();
    const names = new Set<string>();
    for (let i = 0; i < 3000; i++) {
      const name = `e${set.prng.below(i < 2000 ? 400 : 40)}`;
      if (set.prng.chance(i < 1500 ? 0.7 : 0.45)) assert.equal(set.put(name), !names.has(name));
      else assert.equal(set.remove(name), names.has(name));
      if (set.sets.find(set.ref, latin1Bytes(name), 0, name.length) === 0) names.delete(name);
      else names.add(name);
      assert.equal(set.count, names.size);
      if (i % 250 > 0 || names.size < 2) continue;
      for (const [place, others] of linksOf(set))
        if (place.endsWith(' 0')) assert.ok(others.length);
    }
    for (const name of names) assert.ok(set.remove(name));
    set.values.free(set.ref);
    assert.equal(set.arena.usedBytes, set.bytesBefore);
  },
);

test('a copy has the same links, and outlives the set, which is freed in slices', () => {
  const set = new TestSet();
  for (let i = 0; i < 1500; i++) set.put(`e${i}`);
  const text = latin1Bytes('{}');
  const element = set.sets.find(set.ref, latin1Bytes('e7'), 0, 2);
  set.sets.setAttribute(set.ref, element, text, 0, 2);
  const copy = set.values.copy(set.ref, latin1Bytes('c'), 0, 1);
  const links = linksOf(set);
  const exact = set.values.bytesUsed(set.ref, 0);
  assert.equal(exact, set.values.bytesUsed(copy, 0));
  assert.equal(set.arena.usedBytes - set.bytesBefore, 2 * exact);
  let slices = 1;
  while (!set.values.freeSlice(set.ref, 100)) slices++;
  assert.ok(slices >= 15);
  assert.deepEqual(linksOf(set, copy), links);
  set.values.free(copy);
  assert.equal(set.arena.usedBytes, set.bytesBefore);
});
