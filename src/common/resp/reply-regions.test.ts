import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../base/bytes.ts';
import { ReplyBuffers } from './reply-buffers.ts';
import { ReplyWriter } from './reply-writer.ts';

const mebibyte = 1024 * 1024;

/** The writer of a client that has stopped reading. */
function stalledWriter(buffers: ReplyBuffers): ReplyWriter {
  const writer = new ReplyWriter(buffers);
  writer.guard = { allows: () => true };
  writer.ok();
  writer.send({ write: () => false });
  return writer;
}

for (const messageBytes of [1000, 100_000]) {
  test(`the output of a closed slow client is dropped: messages of ${messageBytes} bytes`, () => {
    const buffers = new ReplyBuffers();
    const writer = stalledWriter(buffers);
    const message = new Uint8Array(messageBytes);
    while (writer.length < 40 * mebibyte) writer.bulk(message, 0, messageBytes);
    assert.equal(buffers.decay() + buffers.decay(), 0);
    writer.reset();
    assert.ok(buffers.decay() > 39 * mebibyte);
    assert.equal(buffers.decay(), 0);
  });
}

test('slow clients get every byte, and blocks that the network keeps are not reused', () => {
  const buffers = new ReplyBuffers();
  const clients = [1, 2].map((step) => ({
    step,
    writer: stalledWriter(buffers),
    expected: '',
    received: [] as Uint8Array[],
  }));
  for (let round = 0; round < 40; round++) {
    for (const client of clients) {
      const { received, step, writer } = client;
      const text = `${round * step},`.repeat(10_000 + 997 * round);
      const mark = writer.deferArray();
      writer.bulk(latin1Bytes(text), 0, text.length);
      writer.bulkText(text);
      writer.closeArray(mark, 2);
      client.expected += `*2\r\n${`$${text.length}\r\n${text}\r\n`.repeat(2)}`;
      // The sink alternates between copying a chunk and keeping a reference to it.
      let isTaken = false;
      writer.send({
        write: (bytes, start, end) => {
          isTaken = !isTaken;
          received.push(isTaken ? bytes.slice(start, end) : bytes.subarray(start, end));
          return isTaken;
        },
      });
    }
  }
  for (const { expected, received, writer } of clients) {
    const all = [...received, writer.take()].map((bytes) => latin1(bytes, 0, bytes.length));
    assert.ok(all.join('') === expected);
  }
  assert.ok(buffers.decay() + buffers.decay() > mebibyte);
});

test('a block that the network splits is distinguished from its neighbours', () => {
  const buffers = new ReplyBuffers();
  const [read, lost] = [buffers.takeForBacklog(), buffers.takeForBacklog()];
  buffers.rest();
  buffers.give(read);
  buffers.give(lost);
  buffers.lose(lost.bytes.subarray(5, 9));
  buffers.wake();
  assert.equal(buffers.takeForBacklog().bytes.byteOffset, read.bytes.byteOffset);
  assert.notEqual(buffers.takeForBacklog().bytes.byteOffset, lost.bytes.byteOffset);
});
