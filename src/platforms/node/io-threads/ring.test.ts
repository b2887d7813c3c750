import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { makeRing, RingReader, RingWriter, recordBytesMax } from './ring.ts';

interface Made {
  readonly kind: number;
  readonly id: number;
  readonly length: number;
  readonly first: number;
}

test('records arrive whole and in order, whatever their lengths and however full the ring is', () => {
  const random = new Prng(7);
  const memory = makeRing();
  const writer = new RingWriter(memory);
  const reader = new RingReader(memory);
  const expected: Made[] = [];
  const bytes = new Uint8Array(recordBytesMax);
  let refused = 0;
  let read = 0;
  const readSome = (count: number): void => {
    for (let i = 0; i < count && reader.next(); i++) {
      const { end, id, kind, start } = reader;
      const first = end > start ? reader.bytes[start] : -1;
      const made = { kind, id, length: end - start, first };
      assert.deepEqual(made, expected.shift());
      if (end > start) assert.equal(reader.bytes[end - 1], first);
      read++;
    }
    reader.free();
  };
  for (let i = 0; i < 20_000; i++) {
    const length = random.chance(0.1) ? random.below(recordBytesMax + 1) : random.below(300);
    const [kind, id, value] = [1 + random.below(15), random.below(65_536), random.below(256)];
    bytes.fill(value, 0, length);
    const isForced = random.chance(0.05);
    if (isForced) writer.force(kind, id, bytes, 0, length);
    const isIn = isForced || writer.write(kind, id, bytes, 0, length);
    if (isIn) expected.push({ kind, id, length, first: length > 0 ? value : -1 });
    else refused++;
    writer.publish();
    if (random.chance(0.3)) readSome(random.below(6));
  }
  while (expected.length > 0) {
    writer.publish();
    readSome(100);
  }
  assert.ok(refused > 1000 && read > 5000);
  assert.equal(reader.next(), false);
  assert.ok(writer.isRead);
});

test('a sleeping reader is woken once, and does not sleep if data is pending', () => {
  const memory = makeRing();
  const writer = new RingWriter(memory);
  const reader = new RingReader(memory);
  assert.ok(reader.sleep());
  writer.force(1, 1);
  assert.equal(writer.publish(), true);
  writer.force(1, 2);
  assert.equal(writer.publish(), false);
  assert.equal(reader.sleep(), false);
  assert.ok(reader.next() && reader.next());
  assert.ok(reader.sleep());
  reader.awake();
  writer.force(1, 3);
  assert.equal(writer.publish(), false);
});

test('a refused writer is notified when there is space', () => {
  const memory = makeRing();
  const writer = new RingWriter(memory);
  const reader = new RingReader(memory);
  const bytes = new Uint8Array(recordBytesMax);
  while (writer.write(1, 1, bytes, 0, bytes.length));
  writer.publish();
  assert.equal(writer.waitsForRoom(), false);
  assert.ok(reader.next());
  assert.equal(reader.free(), true);
  assert.equal(writer.mayRetry(), true);
  assert.ok(writer.write(1, 1, bytes, 0, bytes.length));
});
