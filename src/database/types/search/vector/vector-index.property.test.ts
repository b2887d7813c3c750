/** Compares vector fields with a naive scan, while documents change and graphs are restored. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../../common/base/extent.conformance.ts';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import { SnapshotView } from '../../../../storage/memory/snapshot-view.ts';
import { IndexingFailure } from '../index/field-index.ts';
import type { VectorField } from '../schema/definition.ts';
import { type FrozenGraph, graphPieces } from './stored-graph.ts';
import { VectorIndex } from './vector-index.ts';

const dimensions = 12;

function fieldWith(options: Partial<VectorField>): VectorField {
  return {
    ...({ name: 'v', path: 'v', number: 0, type: 'VECTOR' } as VectorField),
    algorithm: 'HNSW',
    elementType: 'FLOAT32',
    metric: 'L2',
    dimensions,
    m: 8,
    efConstruction: 50,
    efRuntime: 25,
    epsilon: 0.01,
    ...options,
  };
}

function blobOf(vector: readonly number[]): Uint8Array {
  return new Uint8Array(Float32Array.from(vector).buffer);
}

/** An index and its model. The vectors have integer components, so distances are exact. */
class Subject {
  readonly prng = new Prng(5);
  readonly documents = new Map<number, number[][]>();
  readonly host: { arena: { droppedBytes: number } };
  readonly index: VectorIndex;

  constructor(options: Partial<VectorField> = {}, host = { arena: { droppedBytes: 0 } }) {
    this.host = host;
    this.index = new VectorIndex(fieldWith(options), host);
  }

  /** Returns a vector in one of 16 clusters. */
  random(): number[] {
    const cluster = this.prng.below(16);
    return Array.from(
      { length: dimensions },
      (_, i) => this.prng.below(200) + 400 * ((cluster >>> i) & 1),
    );
  }

  put(slot: number, vectors = [this.random()]): void {
    const value = this.index.parse({ kind: 'json', matches: vectors });
    assert.ok(Array.isArray(value));
    this.index.add(slot, value);
    this.documents.set(slot, vectors);
  }

  fill(count: number): this {
    for (let slot = 0; slot < count; slot++) this.put(slot);
    return this;
  }

  remove(slot: number): void {
    this.index.remove(slot);
    this.documents.delete(slot);
  }

  settle(): number {
    let slices = 0;
    while (this.index.maintain()) slices++;
    return slices;
  }

  /** Returns the sorted distances of the accepted documents. */
  expected(query: readonly number[], accepts = (_slot: number) => true): number[] {
    const distanceOf = (vector: number[]) => {
      let sum = 0;
      for (let i = 0; i < dimensions; i++) sum += (vector[i] - query[i]) ** 2;
      return sum;
    };
    const distances: number[] = [];
    for (const [slot, vectors] of this.documents) {
      if (accepts(slot)) distances.push(Math.min(...vectors.map(distanceOf)));
    }
    return [...Float64Array.from(distances).sort()];
  }

  /** Returns the fraction of the 10 nearest documents that queries find. */
  recall(queries = 40, accepts?: (slot: number) => boolean): number {
    let found = 0;
    for (let i = 0; i < queries; i++) {
      const query = this.random();
      const { distances, slots } = this.index.nearest(blobOf(query), 10, { accepts });
      const expected = this.expected(query, accepts);
      assert.equal(new Set(slots).size, 10);
      assert.ok(slots.every((slot) => this.documents.has(slot) && accepts?.(slot) !== false));
      found += distances.filter((distance) => distance <= expected[9]).length;
    }
    return found / (10 * queries);
  }
}

test('a FLAT field with several vectors per document equals a scan', () => {
  const subject = new Subject({ algorithm: 'FLAT' });
  const { index, prng } = subject;
  for (let i = 0; i < 1500; i++) {
    const slot = prng.below(200);
    const kept = subject.documents.get(slot)?.slice(0, prng.below(3)) ?? [];
    const added = Array.from({ length: prng.below(3) }, () => subject.random());
    if (kept.length + added.length === 0) subject.remove(slot);
    else subject.put(slot, [...kept, ...added]);
    if (i % 10 > 0) continue;
    const query = subject.random();
    const blob = blobOf(query);
    const all = subject.expected(query);
    const k = prng.below(30);
    const slots = Array.from({ length: 80 }, (_, i) => 3 * i);
    const accepts = (it: number) => it % 2 === 0;
    assert.deepEqual(index.nearest(blob, k).distances, all.slice(0, k));
    assert.deepEqual(
      index.nearest(blob, k, { slots, accepts }).distances,
      subject.expected(query, (it) => it % 6 === 0).slice(0, k),
    );
    const radius = all[k] ?? 0;
    const near = all.filter((it) => it <= radius);
    assert.deepEqual(index.within(blob, radius).distances, near);
    assert.equal(index.distance(blob, slot), subject.expected(query, (it) => it === slot)[0]);
  }
  assert.equal(index.count, [...subject.documents.values()].flat().length);
});

slowTest('recall and memory stay stable while every document is replaced or deleted', () => {
  const subject = new Subject().fill(2000);
  const { bytes } = subject.index;
  assert.ok(subject.recall() >= 0.97);
  for (let i = 0; i < 4000; i++) subject.put(subject.prng.below(2000));
  assert.ok(subject.recall() >= 0.97);
  assert.ok(subject.index.bytes < 1.02 * bytes);
  for (let slot = 0; slot < 2000; slot++) if (slot % 3 > 0) subject.remove(slot);
  assert.ok(subject.recall() >= 0.97);
  subject.settle();
  assert.ok(subject.recall() >= 0.97);
  assert.ok(subject.index.bytes < 0.4 * bytes);
});

slowTest('filters, ranges and several vectors per document work on the graph', () => {
  const subject = new Subject();
  const { index } = subject;
  for (let slot = 0; slot < 1500; slot++) subject.put(slot, [subject.random(), subject.random()]);
  assert.ok(subject.recall() >= 0.95);
  assert.ok(subject.recall(20, (slot) => slot % 2 === 0) >= 0.95);
  assert.equal(
    subject.recall(20, (slot) => slot % 150 === 0),
    1,
  );
  const slots = Array.from({ length: 1400 }, (_, i) => 100 + i);
  let found = 0;
  for (let i = 0; i < 20; i++) {
    const query = subject.random();
    const radius = subject.expected(query)[49];
    const { distances } = index.within(blobOf(query), radius);
    assert.ok(distances.every((distance) => distance <= radius));
    found += distances.length;
    const chosen = index.nearest(blobOf(query), 10, { slots }).slots;
    assert.equal(chosen.filter((slot) => slot >= 100).length, 10);
  }
  assert.ok(found >= 0.97 * 20 * 50);
});

test('KNN returns k documents even if all vectors are equal', () => {
  const subject = new Subject();
  const vector = subject.random();
  for (let slot = 0; slot < 1200; slot++) subject.put(slot, [vector]);
  for (const k of [1, 40, 1200]) {
    assert.equal(new Set(subject.index.nearest(blobOf(vector), k).slots).size, k);
  }
});

/**
 * Returns a new index that restores the saved graph `items` and is then given the documents of
 * `from`, under different document numbers (slots).
 */
function restored(from: Subject, items = from.index.save(), keeps = (_slot: number) => true) {
  const subject = new Subject();
  subject.index.restore(items);
  while (subject.index.prepare());
  for (const [slot, vectors] of [...from.documents].reverse()) {
    if (keeps(slot)) subject.put(5000 - slot, vectors);
  }
  subject.index.built();
  return subject;
}

test('a restored graph returns the same results without any insertion', () => {
  const original = new Subject().fill(1500);
  const subject = restored(original);
  assert.equal(subject.recall(5), 1);
  assert.deepEqual(Buffer.concat(subject.index.save()), Buffer.concat(original.index.save()));
  // Few background steps are needed. Inserting the vectors again would take one step for each.
  assert.ok(subject.settle() < 40);
  const size = ({ index }: Subject) => Buffer.concat(index.save()).length;
  assert.equal(size(subject), size(original));
  assert.ok(subject.recall() >= 0.97);
});

test('later changes to the fields do not affect the encoding of a frozen graph', () => {
  const subject = new Subject().fill(600);
  const other = new Subject({}, subject.host).fill(200);
  const indexes = [subject.index, other.index];
  const encoded = (graph: FrozenGraph): Buffer => {
    assert.ok('memory' in graph);
    return Buffer.concat([...graphPieces(new SnapshotView(graph.memory), graph.root)]);
  };
  for (const isLast of [false, true]) {
    const before = indexes.map((index) => Buffer.concat(index.save()));
    const frozen = indexes.map((index) => index.freeze());
    for (let slot = 0; slot < 600; slot += 3) subject.put(slot);
    if (isLast) other.index.close();
    assert.equal(subject.settle(), 0);
    assert.notDeepEqual(Buffer.concat(subject.index.save()), before[0]);
    if (isLast) subject.index.close();
    assert.deepEqual(frozen.map(encoded), before);
    for (const index of indexes) index.thaw();
  }
});

test('a stored graph is read in steps, during which documents can change', () => {
  const original = new Subject({ efConstruction: 10 }).fill(1000);
  const subject = new Subject();
  subject.index.restore(original.index.save());
  let steps = 0;
  for (; subject.index.prepare(); steps++) subject.put(steps % 3);
  assert.ok(steps >= 2 * Math.floor(1000 / 64));
  for (const [slot, vectors] of original.documents) subject.put(slot + 3, vectors);
  subject.index.built();
  assert.ok(subject.settle() < 200);
  assert.ok(subject.recall() >= original.recall() - 0.1);
});

test('a stored graph is repaired if documents differ or change while it is restored', () => {
  const original = new Subject().fill(1200);
  for (const share of [0.85, 0.3]) {
    const subject = restored(original, undefined, (slot) => slot < share * 1200);
    for (let slot = 0; slot < 400; slot++) {
      subject.put(slot);
      if (slot % 4 === 0) subject.remove(5000 - slot);
      subject.index.maintain();
    }
    subject.settle();
    assert.ok(subject.recall() >= 0.96);
  }
});

slowTest('no damage to a stored graph makes the index fail or lose a document', () => {
  const original = new Subject().fill(60);
  const prng = new Prng(11);
  const whole = Buffer.concat(original.index.save());
  for (let round = 0; round < repetitions(200); round++) {
    const bytes = new Uint8Array(whole.subarray(0, round % 8 > 0 ? undefined : prng.below(999)));
    const words = new Int32Array(bytes.buffer, 0, bytes.length >>> 2);
    for (let i = prng.below(6); i >= 0 && words.length > 0; i--) {
      const other = words[prng.below(words.length)];
      words[prng.below(words.length)] = [other, other, other + 1, -1, 2 ** 31 - 1][prng.below(5)];
    }
    const subject = restored(original, [bytes]);
    subject.settle();
    assert.equal(subject.index.nearest(blobOf(subject.random()), 100).slots.length, 60);
    // Removal follows every link, and insertion searches the graph.
    for (const slot of [...subject.documents.keys()]) {
      subject.remove(slot);
      if (slot % 20 === 0) subject.put(5000 - slot);
    }
    assert.equal(subject.index.count, 3);
    subject.index.close();
  }
});

test('memory is released after most documents or another field are gone', () => {
  const subject = new Subject().fill(300);
  const large = new VectorIndex(fieldWith({ algorithm: 'FLAT', dimensions: 1100 }), subject.host);
  const blob = new Uint8Array(4400);
  for (let slot = 0; slot < 4000; slot++) {
    blob[3] = slot % 100;
    large.add(slot, large.parse({ kind: 'hash', bytes: blob }) as []);
  }
  for (let slot = 0; slot < 4000; slot++) if (slot % 20 > 0) large.remove(slot);
  subject.settle();
  subject.settle();
  assert.ok(subject.host.arena.droppedBytes > 16e6);
  assert.equal(large.nearest(new Uint8Array(4400), 999).slots.length, 200);
  large.close();
  assert.ok(subject.settle() > 0);
  for (let slot = 0; slot < 300; slot += 2) subject.remove(slot);
  assert.equal(subject.recall(5), 1);
});

test('JSON numbers are rounded to the element type, and other values are refused', () => {
  const stored = (elementType: VectorField['elementType'], value: unknown) => {
    const { index } = new Subject({ elementType, dimensions: 1, algorithm: 'FLAT' });
    const parsed = index.parse({ kind: 'json', matches: [null, [value as number]] });
    index.close();
    return parsed instanceof IndexingFailure
      ? parsed.reason
      : Buffer.from(parsed![0].vector).reverse().toString('hex');
  };
  const halves = [1, -2, 0.1, 65_504, 65_520, 2 ** -24, 2 ** -25, 1 + 2 ** -11, 2047.9, 0];
  assert.equal(
    halves.map((value) => stored('FLOAT16', value)).join(' '),
    '3c00 c000 2e66 7bff 7c00 0001 0000 3c00 6800 0000',
  );
  assert.equal(stored('BFLOAT16', -0.1), 'bdcd');
  assert.equal(stored('INT8', -128), '80');
  for (const value of [128, 1.5, '1', null]) {
    assert.equal(stored('INT8', value), 'Invalid vector element at index 0');
  }
  assert.equal(stored('UINT8', -1), 'Invalid vector element at index 0');
});

test('removed vectors are hidden at once, and unlinked in the background', () => {
  const subject = new Subject().fill(1500);
  const { index } = subject;
  const fullBytes = index.bytes;
  for (let slot = 0; slot < 1500; slot++) if (slot % 3 > 0) subject.remove(slot);
  assert.deepEqual([index.count, index.markedCount], [500, 1000]);
  for (let slot = 1500; slot < 1700; slot++) subject.put(slot);
  assert.deepEqual([index.count, index.markedCount], [700, 800]);
  for (const isSettled of [false, true]) {
    if (isSettled) assert.ok(subject.settle() >= 800);
    assert.ok(subject.recall() > 0.95);
    const query = subject.random();
    const radius = subject.expected(query)[20];
    const { slots } = index.within(blobOf(query), radius);
    assert.ok(slots.length > 15 && slots.every((slot) => subject.documents.has(slot)));
  }
  assert.equal(index.markedCount, 0);
  assert.ok(index.bytes < 0.5 * fullBytes);
});
