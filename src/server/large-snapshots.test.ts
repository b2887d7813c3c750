import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RdbWriter } from '../database/persistence/rdb/rdb-writer.ts';
import { saved, testWriterOptions } from '../database/persistence/rdb/testing.ts';
import { rootsOf } from '../database/persistence/snapshot-jobs.ts';
import { PageCopies } from '../storage/memory/pages.ts';
import { SnapshotView, slotCount } from '../storage/memory/snapshot-view.ts';
import { TestServer } from './testing.ts';

const valueBytes = 300_000;

for (const command of ['SET #', 'RPUSH k', 'HSET k #', 'SADD k', 'ZADD k #', 'XADD k * f']) {
  test(`a job copies the large values of ${command} to one buffer`, (t) => {
    const subject = new TestServer();
    const client = subject.connect();
    for (let i = 0; i < 20; i++) {
      client.ask(...command.replace('#', `${i}`).split(' '), ''.padEnd(valueBytes, `${i},`));
    }
    const { keyspace } = subject.server.engine;
    const view = new SnapshotView(new PageCopies(keyspace.arena).begin());
    const { mock } = t.mock.method(view, 'bytes');
    const pieces: Uint8Array[] = [];
    const write = (bytes: Uint8Array, start: number, end: number): void =>
      void pieces.push(bytes.slice(start, end));
    const writer = new RdbWriter(view, { write }, { ...testWriterOptions, compresses: false });
    writer.begin(rootsOf(keyspace));
    let steps = 1;
    while (!writer.step(256)) steps++;
    assert.ok(Buffer.concat(pieces).equals(saved(keyspace, { compresses: false })));
    // Small blocks have another buffer.
    assert.equal(new Set(mock.calls.map(({ result }) => result)).size, 2);
    // A full sync can wait for its replica only between steps.
    assert.ok(steps >= 20, `${steps} steps`);
  });
}

test('values of mixed sizes leave no stream of dead buffers', () => {
  const { arena } = new TestServer().server.engine.keyspace;
  const refs = Array.from({ length: 200 }, (_, i) => arena.alloc(i % 2 ? valueBytes : 40_000));
  const memory = new PageCopies(arena).begin();
  const view = new SnapshotView(memory);
  const buffers = new Set(refs.map((ref) => view.recycle() ?? view.bytes(ref)));
  assert.equal(buffers.size, slotCount + 1);
  // The C library keeps the memory of shorter buffers.
  assert.ok(memory.areas.every(({ byteLength }) => byteLength > 32 << 20));
});

test('growing values of several megabytes share one buffer', () => {
  const { arena } = new TestServer().server.engine.keyspace;
  const refs = [2, 3, 5, 9].map((megabytes) => arena.alloc(megabytes << 20));
  const view = new SnapshotView(new PageCopies(arena).begin());
  assert.equal(new Set(refs.map((ref) => view.recycle() ?? view.bytes(ref))).size, 1);
});

for (const command of ['RPUSH k', 'HSET k #', 'SADD k', 'ZADD k #', 'XADD k * f']) {
  test(`a step writes about a megabyte of the small values of ${command}`, () => {
    const subject = new TestServer();
    const client = subject.connect();
    for (let i = 0; i < 1000; i++) {
      client.ask(...command.replace('#', `${i}`).split(' '), ''.padEnd(3000, `${i},`));
    }
    const { keyspace } = subject.server.engine;
    const view = new SnapshotView(new PageCopies(keyspace.arena).begin());
    const writer = new RdbWriter(view, { write() {} }, { ...testWriterOptions, compresses: false });
    writer.begin(rootsOf(keyspace));
    assert.equal(writer.step(256), false);
    assert.ok(writer.bytes < 1_100_000, `${writer.bytes} bytes`);
  });
}
