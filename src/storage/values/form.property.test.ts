/**
 * Compares many small hashes with Maps. Most hashes start with the same fields in the same order,
 * so they share one stored list of field names (a form). Later changes make their fields differ.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes, strideBytes } from '../../common/base/bytes.ts';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { Prng } from '../../common/base/prng.ts';
import { slowTest } from '../../common/base/slow-test.conformance.ts';
import { PoisonedArena } from '../memory/testing.ts';
import type { Element } from '../structures/element.ts';
import { Hasher } from '../structures/hasher.ts';
import { byteLength } from '../structures/listpack.ts';
import { checkListpack } from '../structures/listpack-check.ts';
import { Tables } from '../structures/table.ts';
import { pairsOf } from './form.ts';
import { encodingNames, encodingOf, encodings, rootOf, types } from './value.ts';
import { Values } from './values.ts';

type Pairs = readonly (readonly [string, string])[];

function textOf({ bytes, start, end }: Element): string {
  return latin1(bytes, start, end);
}

class World {
  readonly arena = new PoisonedArena();
  readonly values = new Values({
    arena: this.arena,
    tables: new Tables(this.arena),
    hasher: new Hasher(1, 2),
  });
  readonly hashes = this.values.hashes;
  readonly bytesBefore = this.arena.usedBytes;
  readonly twins = new Map<number, Map<string, string>>();
  readonly prng = new Prng(3);

  constructor(entriesMax: number) {
    this.hashes.maxListpackEntries = entriesMax;
  }

  /** Creates a hash from several pairs, as HSET does. */
  create(pairs: Pairs): number {
    const texts = pairs.flat();
    const bytes = latin1Bytes(texts.join(''));
    const ends = texts.map((_, i) => texts.slice(0, i + 1).join('').length);
    const bounds = Int32Array.from(ends.flatMap((end, i) => [end - texts[i].length, end]));
    const filled = this.hashes.createFilled(bytes, bounds, 0, texts.length);
    const encoding = filled === 0 ? encodings.listpack : encodings.form;
    const root = filled === 0 ? this.hashes.create() : filled;
    const ref = this.values.records.createCollection(bytes, 0, 0, types.hash, encoding, root);
    this.twins.set(ref, new Map(pairs));
    if (filled === 0) for (const [name, value] of pairs) this.set(ref, name, value);
    return ref;
  }

  set(ref: number, name: string, value: string): boolean {
    const bytes = latin1Bytes(name + value);
    return this.hashes.set(ref, bytes, 0, name.length, bytes, name.length, bytes.length);
  }

  entries(ref: number): [string, string][] {
    const { cursor } = this.hashes;
    const found: [string, string][] = [];
    cursor.begin(ref);
    while (cursor.next()) found.push([textOf(cursor.field), textOf(cursor.value)]);
    return found;
  }

  look(ref: number, twin: Map<string, string>): void {
    assert.equal(this.hashes.count(ref), twin.size);
    const isTable = encodingNames[encodingOf(this.arena, ref)] === 'hashtable';
    const sorted = (pairs: Iterable<[string, string]>): [string, string][] =>
      isTable ? [...pairs].sort(([a], [b]) => (a < b ? -1 : 1)) : [...pairs];
    assert.deepEqual(sorted(this.entries(ref)), sorted(twin));
  }

  delete(ref: number): void {
    this.values.free(ref);
    this.twins.delete(ref);
  }
}

const names = [...'abcdefgh'].map((letter) => `${letter}-name`).concat('17', '-1000000', '');
const name = fc.constantFrom(...names);
const value = fc.oneof(
  fc.integer({ min: -5, max: 300 }).map(String),
  fc.string({ maxLength: 12 }),
  fc.integer({ min: 62, max: 66 }).map((length) => 'v'.repeat(length)),
);

const step = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({ do: fc.constant('create' as const), fields: fc.constantFrom(2, 6, 10) }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ do: fc.constant('grow' as const), fields: fc.constantFrom(7, 8, 10) }),
  },
  { weight: 6, arbitrary: fc.record({ do: fc.constant('set' as const), name, value }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('delete' as const), name }) },
  fc.record({ do: fc.constant('deleteLast' as const) }),
  fc.record({ do: fc.constant('get' as const), name }),
  fc.record({ do: fc.constant('random' as const) }),
  fc.record({ do: fc.constant('copy' as const) }),
  fc.record({ do: fc.constant('spread' as const) }),
  fc.record({ do: fc.constant('settle' as const) }),
  fc.record({ do: fc.constant('setTime' as const), name }),
  fc.record({ do: fc.constant('free' as const) }),
);
type Step = typeof step extends fc.Arbitrary<infer S> ? S : never;

function take(world: World, action: Step): void {
  const { hashes, prng, twins } = world;
  if (action.do === 'create') {
    world.create(names.slice(0, action.fields + 1).map((text, i) => [text, `${i}`]));
    return;
  }
  if (action.do === 'grow') {
    const ref = world.create([]);
    for (const text of names.slice(0, action.fields + 1)) {
      assert(world.set(ref, text, text));
      hashes.grew(ref);
      twins.get(ref)?.set(text, text);
    }
    return;
  }
  if (twins.size === 0) return;
  const [ref, twin] = [...twins][prng.below(twins.size)];
  if (twin.size === 0) return;
  const text = 'name' in action ? action.name : ([...twin.keys()].at(-1) ?? '');
  const bytes = latin1Bytes(text);
  switch (action.do) {
    case 'set':
      assert.equal(world.set(ref, text, action.value), !twin.has(text));
      twin.set(text, action.value);
      break;
    case 'delete':
    case 'deleteLast':
      assert.equal(hashes.delete(ref, bytes, 0, bytes.length), twin.delete(text));
      if (twin.size === 0) world.delete(ref);
      break;
    case 'get': {
      const isThere = hashes.get(ref, bytes, 0, bytes.length);
      assert.equal(isThere ? textOf(hashes.value) : undefined, twin.get(text));
      assert.equal(hashes.has(ref, bytes, 0, bytes.length), twin.has(text));
      break;
    }
    case 'random':
      hashes.random(ref, prng);
      assert.equal(textOf(hashes.cursor.value), twin.get(textOf(hashes.cursor.field)));
      break;
    case 'copy':
      twins.set(world.values.copy(ref, bytes, 0, 0), new Map(twin));
      break;
    case 'spread':
      hashes.spread(ref);
      assert.notEqual(encodingOf(world.arena, ref), encodings.form);
      break;
    case 'settle':
      if (encodingOf(world.arena, ref) === encodings.listpack) hashes.forms.settle(ref);
      break;
    case 'setTime':
      if (twin.has(text)) hashes.setTime(ref, bytes, 0, bytes.length, 10_000);
      break;
    case 'free':
      world.delete(ref);
      break;
  }
}

slowTest('hashes with the same fields behave like Maps, and leak nothing', async () => {
  let formed = 0;
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 150 }), fc.nat(1), (steps, isLong) => {
      const world = new World(isLong === 1 ? 128 : 6);
      const { arena, hashes, twins, values } = world;
      for (const action of steps) take(world, action);
      for (const [ref, twin] of twins) {
        world.look(ref, twin);
        if (encodingOf(arena, ref) !== encodings.form) continue;
        formed++;
        const bytes = pairsOf(arena, rootOf(arena, ref));
        const pairs = latin1(bytes, 0, new DataView(bytes.buffer).getInt32(0, true));
        hashes.spread(ref);
        const plain = rootOf(arena, ref);
        const start = arena.base(plain);
        assert.equal(pairs, latin1(arena.bytes(plain), start, start + byteLength(arena, plain)));
        world.look(ref, twin);
      }
      // Each hash reports a rounded share of its form's memory, so allow one byte of error per
      // hash.
      const reported = [...twins.keys()].reduce((sum, ref) => sum + values.bytesUsed(ref, 0), 0);
      assert(Math.abs(reported - (arena.usedBytes - world.bytesBefore)) <= twins.size);
      for (const ref of [...twins.keys()]) world.delete(ref);
      assert.equal(arena.usedBytes, world.bytesBefore);
    }),
    { numRuns: 400 },
  );
  assert(formed > 300, `${formed} hashes filled in a form at the end`);
});

test('the names of a form are stored once, and counted in equal shares', () => {
  const world = new World(128);
  const pairs: Pairs = names.map((text) => [text, '1']);
  const plain = world.create(pairs);
  const refs = Array.from({ length: 100 }, () => world.create(pairs));
  const last = refs[99];
  assert.equal(encodingOf(world.arena, last), encodings.form);
  assert(2 * world.values.bytesUsed(last, 0) < world.values.bytesUsed(plain, 0) + 40);
  for (const ref of [plain, ...refs]) world.delete(ref);
  assert.equal(world.arena.usedBytes, world.bytesBefore);
});

test('a loaded listpack takes the latest form exactly if it has the first names of that form', async () => {
  const names = ['identifier', '7', 'created-at', 'x'];
  const world = new World(128);
  const { arena, hashes, values } = world;
  for (let i = 0; i < 5; i++) world.create(names.map((name) => [name, 'v']));
  const anyValue = fc.oneof(fc.string(), fc.integer().map(String), fc.constant('long'.repeat(40)));
  const anyValues = fc.array(anyValue, { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(anyValues, fc.nat(7), fc.nat(10), (texts, changed, at) => {
      const pairs = texts.map((text, i): [string, string] => {
        const name = names[i] ?? 'surplus';
        return [i === changed ? `${name.slice(0, at)}?${name.slice(at + 1)}` : name, text];
      });
      let plain = hashes.create();
      for (const text of pairs.flat()) {
        plain = values.listpacks.append(plain, latin1Bytes(text), 0, text.length);
      }
      const start = arena.base(plain);
      const end = byteLength(arena, plain);
      const bytes = arena.bytes(plain).slice(start, start + end + strideBytes);
      assert.equal(hashes.forms.adopt({ bytes, start: 0, end }, pairs.length - 1), 0);
      const root = hashes.forms.adopt({ bytes, start: 0, end }, pairs.length);
      const matches = pairs.every(([name], i) => name === names[i]);
      assert.equal(root !== 0, matches);
      if (!matches) return;
      const ref = values.records.createCollection(bytes, 0, 0, types.hash, encodings.form, root);
      world.look(ref, new Map(pairs));
    }),
    { numRuns: 200 },
  );
});

slowTest(
  'a listpack with any damaged byte takes a form only if it is valid, and stays unchanged',
  () => {
    const pairs: Pairs = [
      ['7', '5'],
      ['identifier', 'long'.repeat(40)],
      ['x', '70000'],
      ['created-at', 'text'],
    ];
    const world = new World(128);
    const { arena, hashes } = world;
    hashes.maxListpackValueBytes = 200;
    const refs = Array.from({ length: 5 }, () => world.create(pairs));
    const end = byteLength(arena, rootOf(arena, refs[0]));
    const intact = pairsOf(arena, rootOf(arena, refs[4])).slice(0, end + strideBytes);
    let adopted = 0;
    for (let change = 0; change < 256 * end; change++) {
      const bytes = intact.slice();
      bytes[change >> 8] = change;
      const root = hashes.forms.adopt({ bytes, start: 0, end }, 128);
      if (root === 0) continue;
      adopted++;
      assert.equal(checkListpack(bytes, 0, end), 2 * pairs.length);
      assert.deepEqual(pairsOf(arena, root).subarray(0, end), bytes.subarray(0, end));
      hashes.forms.free(root);
    }
    assert.ok(adopted > 256 * 160, 'a string value may hold any byte');
  },
);
