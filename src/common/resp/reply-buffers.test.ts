import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../base/fast-check.conformance.ts';
import { ReplyBuffer, ReplyBuffers } from './reply-buffers.ts';

test('the most recently returned buffer is lent first', () => {
  const buffers = new ReplyBuffers();
  const [one, other] = [buffers.takeSmall(), buffers.takeSmall()];
  buffers.give(one);
  buffers.give(other);
  assert.equal(buffers.takeSmall(), other);
  assert.equal(buffers.takeSmall(), one);
});

test('a buffer returned while still being read is reused later, unless it was lost', () => {
  const buffers = new ReplyBuffers();
  const [read, lost] = [buffers.takeSmall(), buffers.takeSmall()];
  buffers.rest();
  buffers.give(read);
  buffers.give(lost);
  const meanwhile = buffers.takeSmall();
  assert.ok(meanwhile !== read && meanwhile !== lost);
  buffers.lose(lost.bytes.subarray(0, 9));
  buffers.wake();
  assert.equal(buffers.takeSmall(), read);
  assert.notEqual(buffers.takeSmall(), lost);
});

test("a buffer's view has the requested length, whatever was requested before", async () => {
  const ends = fc.array(fc.oneof(fc.nat(600), fc.constantFrom(5, 72, 517)), { minLength: 1 });
  await fc.assert(
    fc.property(ends, (all) => {
      const buffer = new ReplyBuffer(600);
      for (const end of all) {
        const { buffer: memory, byteOffset, length } = buffer.until(end);
        assert.equal(memory, buffer.bytes.buffer);
        assert.deepEqual([byteOffset, length], [0, end]);
      }
    }),
  );
});

test('views of a few alternating lengths are created once', () => {
  const buffer = new ReplyBuffer(600);
  const lengths = [5, 72, 9];
  for (const end of lengths) buffer.until(end);
  const views = lengths.map((end) => buffer.until(end));
  assert.deepEqual(
    lengths.map((end) => buffer.until(end) === views[lengths.indexOf(end)]),
    [true, true, true],
  );
});

test('a fitted buffer is reused for a similar length, until it has been idle', () => {
  const buffers = new ReplyBuffers();
  const first = buffers.takeFitted(100_000);
  buffers.give(first);
  assert.notEqual(buffers.takeFitted(40_000), first);
  assert.notEqual(buffers.takeFitted(first.bytes.length), first);
  assert.equal(buffers.takeFitted(90_000), first);
  buffers.give(first);
  assert.deepEqual([buffers.decay(), buffers.decay()], [0, first.bytes.length]);
  assert.notEqual(buffers.takeFitted(100_000), first);
});
