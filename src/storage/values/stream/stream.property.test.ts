/** Compares streams with a sorted array of entries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { PoisonedArena } from '../../memory/testing.ts';
import { Hasher } from '../../structures/hasher.ts';
import { Id, idBytes } from '../../structures/id.ts';
import { IdCursor } from '../../structures/id-tree.ts';
import { IdTrees } from '../../structures/id-tree-editor.ts';
import { checkListpack } from '../../structures/listpack-check.ts';
import { Tables } from '../../structures/table.ts';
import { encodings, rootOf, types } from '../value.ts';
import { Values } from '../values.ts';
import { StreamTrim } from './stream.ts';
import { checkStreamNode } from './stream-check.ts';
import { greatestId, smallestId, streamWords } from './stream-cursor.ts';
import { streamIdText } from './stream-id.ts';

interface Entry {
  readonly ms: number;
  readonly sequence: number;
  readonly data: readonly string[];
}

const fieldSets = [['a', 'b'], ['a', 'b'], ['a', 'b'], ['a'], ['7', 'long'.repeat(30)], ['b', 'a']];

class Twin {
  readonly arena = new PoisonedArena();
  readonly values: Values;
  readonly ref: number;
  entries: Entry[] = [];

  constructor(random: Prng) {
    const { arena } = this;
    this.values = new Values({ arena, tables: new Tables(arena), hasher: new Hasher(1, 2) });
    const { records, streams } = this.values;
    streams.maxNodeBytes = [0, 200, 4096][random.below(3)];
    streams.maxNodeEntries = [0, 3, 20][random.below(3)];
    this.ref = records.createCollection(
      latin1Bytes('s'),
      0,
      1,
      types.stream,
      encodings.stream,
      streams.create(),
    );
  }

  idOf({ ms, sequence }: Pick<Entry, 'ms' | 'sequence'>): Id {
    const id = new Id().setFirst(ms);
    id.lowLow = sequence;
    return id;
  }

  append(random: Prng): void {
    const last = this.entries.at(-1) ?? { ms: 1_700_000_000_000, sequence: 0 };
    const isLater = random.below(2) === 0;
    const known = this.values.streams.lastId(this.ref, new Id());
    const ms = (known.isZero ? last.ms : known.first) + (isLater ? 1 + random.below(70_000) : 0);
    const sequence = isLater ? random.below(3) : (known.isZero ? 0 : known.lowLow) + 1;
    const fields = fieldSets[random.below(fieldSets.length)];
    const data = fields.flatMap((field) => [field, randomValue(random)]);
    const bytes = latin1Bytes(data.join(''));
    const bounds = new Int32Array(2 * data.length);
    let at = 0;
    data.forEach((text, i) => {
      bounds[2 * i] = at;
      at += text.length;
      bounds[2 * i + 1] = at;
    });
    const entry = { ms, sequence, data };
    const id = this.idOf(entry);
    this.values.streams.append(this.ref, id, bytes, bounds, 0, fields.length);
    this.entries.push(entry);
  }

  delete(random: Prng): void {
    const { streams } = this.values;
    const entry = this.entries[random.below(this.entries.length)];
    const id = this.idOf(entry);
    assert.equal(streams.has(this.ref, id), true);
    assert.equal(streams.delete(this.ref, id), true);
    assert.equal(streams.delete(this.ref, id), false);
    this.entries = this.entries.filter((other) => other !== entry);
  }

  trim(random: Prng): void {
    const plan = new StreamTrim();
    const kept = random.below(this.entries.length + 1);
    plan.by = random.below(2) === 0 ? 'length' : 'id';
    plan.length = this.entries.length - kept;
    if (kept < this.entries.length) plan.id.copy(this.idOf(this.entries[kept]));
    else plan.id.setMax();
    plan.isRough = random.below(3) === 0;
    const trimmed = this.values.streams.trim(this.ref, plan);
    if (plan.isRough) assert.ok(trimmed <= kept);
    else assert.equal(trimmed, kept);
    this.entries = this.entries.slice(trimmed);
  }

  walk(from: Id, to: Id, isForward: boolean): string[] {
    const { cursor } = this.values.streams;
    const found: string[] = [];
    cursor.begin(rootOf(this.arena, this.ref), from, to, isForward);
    while (cursor.next()) {
      const data: string[] = [];
      while (cursor.pairs > 0) {
        cursor.readPair();
        for (const { bytes, end, start } of [cursor.field, cursor.value]) {
          data.push(latin1(bytes, start, end));
        }
        // A reader may skip the rest of an entry.
        if (found.length % 7 === 3) break;
      }
      found.push(`${streamIdText(cursor.id)} ${data.slice(0, 2).join(' ')}`);
    }
    return isForward ? found : found.reverse();
  }

  check(random: Prng): void {
    const { streams } = this.values;
    const text = ({ data, ms, sequence }: Entry): string =>
      `${ms}-${sequence} ${data.slice(0, 2).join(' ')}`;
    const all = this.entries.map(text);
    assert.equal(streams.length(this.ref), all.length);
    assert.deepEqual(this.walk(smallestId, greatestId, true), all);
    assert.deepEqual(this.walk(smallestId, greatestId, false), all);
    const from = random.below(all.length + 1);
    const to = from + random.below(all.length + 1 - from);
    if (from < to) {
      const first = this.idOf(this.entries[from]);
      const last = this.idOf(this.entries[to - 1]);
      assert.deepEqual(this.walk(first, last, true), all.slice(from, to));
      assert.deepEqual(this.walk(first, last, false), all.slice(from, to));
    }
    const nodes = new IdCursor(this.arena);
    const root = rootOf(this.arena, this.ref);
    let live = 0;
    const nodeIds: Id[] = [];
    for (let is = nodes.first(this.arena.i32(root, streamWords.nodes)); is; is = nodes.next()) {
      const bytes = this.arena.bytes(nodes.word(0));
      const start = this.arena.base(nodes.word(0));
      assert.ok(checkListpack(bytes, start, start + this.arena.i32(nodes.word(0), 0)) > 0);
      const entries = checkStreamNode(bytes, start);
      assert.ok(entries >= 0);
      live += entries;
      nodeIds.push(nodes.readId(new Id()));
    }
    assert.equal(streams.radixNodes.count(root), radixNodesOf(nodeIds));
    assert.equal(live, all.length);
  }
}

/** A node begins at the root, at each branch and leaf, and one byte below each branch. */
function radixNodesOf(ids: readonly Id[]): number {
  const children = new Map<string, Set<string>>();
  for (const id of ids) {
    const bytes = new Uint8Array(idBytes);
    id.writeBytes(bytes, 0);
    for (let depth = 0; depth < idBytes; depth++) {
      const prefix = latin1(bytes, 0, depth);
      children.set(prefix, (children.get(prefix) ?? new Set()).add(latin1(bytes, 0, depth + 1)));
    }
  }
  const starts = [...children.values()].flatMap((all) =>
    [...all].filter((child) => all.size > 1 || children.get(child)?.size !== 1),
  );
  return 1 + starts.length;
}

function randomValue(random: Prng): string {
  const kinds = [
    (): string => String(random.below(100_000)),
    (): string => 'x'.repeat(random.below(70)),
    (): string => '9007199254740993',
    (): string => 'y'.repeat(random.below(5000)),
  ];
  return kinds[Math.min(random.below(20), kinds.length - 1) % kinds.length]();
}

test('a stream behaves like a sorted array of entries', () => {
  for (let seed = 1; seed <= repetitions(25); seed++) {
    const random = new Prng(seed);
    const twin = new Twin(random);
    for (let step = 0; step < 300; step++) {
      const what = random.below(100);
      if (what < 85 || twin.entries.length === 0) twin.append(random);
      else if (what < 98) twin.delete(random);
      else twin.trim(random);
      if (step % 50 === 49) twin.check(random);
    }
    const { streams } = twin.values;
    const copied = streams.copy(twin.ref);
    twin.values.free(twin.ref);
    const ref = twin.values.records.createCollection(
      latin1Bytes('t'),
      0,
      1,
      types.stream,
      encodings.stream,
      copied,
    );
    assert.equal(streams.length(ref), twin.entries.length);
    while (!twin.values.freeSlice(ref, 3));
    assert.equal(twin.arena.usedBytes, 0);
  }
});

test('the count of radix nodes follows IDs that diverge at any byte', () => {
  const random = new Prng(1);
  const { arena, ref, values } = new Twin(random);
  const { radixNodes } = values.streams;
  const trees = new IdTrees(arena);
  const root = rootOf(arena, ref);
  const tree = arena.i32(root, streamWords.nodes);
  const ids: Id[] = [];
  for (let step = 0; step < 600; step++) {
    if (random.below(20) < ids.length) {
      const [id] = ids.splice(random.below(ids.length), 1);
      trees.remove(tree, id);
      radixNodes.change(root, id, -1);
    } else {
      const bytes = new Uint8Array(idBytes);
      ids[random.below(ids.length + 1)]?.writeBytes(bytes, 0);
      bytes[random.below(idBytes)] = [0, 1, 128, 255][random.below(4)];
      const id = new Id().readBytes(bytes, 0);
      if (trees.find(tree, id)) continue;
      radixNodes.change(root, id, 1);
      trees.insert(tree, id);
      ids.push(id);
    }
    assert.equal(radixNodes.count(root), radixNodesOf(ids));
  }
});
