/**
 * What a snapshot relies on, for every command and type: writers announce each byte before they
 * change it, and readers never return to a block that they have passed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { BaseCommands } from '../../src/database/persistence/aof/base-commands.ts';
import { RdbWriter } from '../../src/database/persistence/rdb/rdb-writer.ts';
import { rootsOf } from '../../src/database/persistence/snapshot-jobs.ts';
import { rdbFormat } from '../../src/server/persistence/rdb-format.ts';
import type { Arena } from '../../src/storage/memory/arena.ts';
import type { View } from '../../src/storage/memory/view.ts';
import { shapeCount, shapeOf } from './data.ts';
import { drawRequest, type Request } from './requests.ts';
import { Stage } from './stage.ts';
import { table } from './table.ts';

function* requests(seeds: number): Generator<Request> {
  const random = new Prng(1);
  for (const entry of table.filter(({ reach }) => reach === 'keys')) {
    const count = entry.flags.includes('write') ? seeds * shapeCount : seeds;
    for (let i = 0; i < count; i++) {
      yield drawRequest(entry, shapeOf(random.below(60), random.below(60)), random);
    }
  }
}

/** Returns the number of announced writes, and fails if any other byte changes. */
function watchWrites(arena: Arena, what: string, run: () => void): number {
  const live = arena.memory.map((memory) => memory && Buffer.from(memory, 0, arena.residentBytes));
  const expected = live.map((bytes) => bytes && Buffer.from(bytes));
  const announced: [chunk: number, start: number, end: number][] = [];
  arena.setBarrier({
    before(ref, at, length) {
      announced.push([ref >>> 22, arena.base(ref) + at, arena.base(ref) + at + length]);
    },
    removing: () => false,
  });
  run();
  arena.setBarrier(null);
  for (const [chunk, start, end] of announced) {
    live[chunk]?.subarray(start, end).copy(expected[chunk]!.subarray(start));
  }
  live.forEach((bytes, chunk) => void assert.ok(bytes?.equals(expected[chunk]!) ?? true, what));
  return announced.length;
}

test('no command changes a byte that it has not announced to the write barrier', () => {
  const stage = new Stage(1);
  const node = stage.add('server').boot();
  let writes = 0;
  for (const { setup, words } of requests(repetitions(2))) {
    if (node.server.engine.keyspace.arena.residentBytes > 2 ** 21) node.boot();
    node.askAll([['FLUSHALL'], ...setup]);
    writes += watchWrites(node.server.engine.keyspace.arena, words.join(' '), () => {
      const client = node.send([words]);
      stage.world.advance(10);
      client.close();
    });
  }
  assert.ok(writes > 10_000, `${writes} writes`);
});

function readingOnce(arena: Arena, passed: Set<number>): View {
  const unpassed = (ref: number): number => {
    assert.ok(!passed.has(ref), 'a block is read after it was passed');
    return ref;
  };
  return {
    bytes: (ref) => arena.bytes(unpassed(ref)),
    base: (ref) => arena.base(unpassed(ref)),
    words: (ref) => arena.words(unpassed(ref)),
    u8: (ref, at) => arena.u8(unpassed(ref), at),
    i32: (ref, word) => arena.i32(unpassed(ref), word),
    f64: (ref, index) => arena.f64(unpassed(ref), index),
    prepare: (refs, count) => refs.subarray(0, count).forEach(unpassed),
    isChanging: true,
    pass: (ref) => void passed.add(unpassed(ref)),
  };
}

test('neither format reads a block after it has passed it', () => {
  const stage = new Stage(1);
  const node = stage.add('server').boot();
  const byCommand = new Map([...requests(1)].map((request) => [request.prefix, request]));
  for (const { setup, words } of byCommand.values()) node.send([...setup, words]);
  stage.world.advance(1000);
  const { keyspace } = node.server.engine;
  const sink = { write() {} };
  for (const writerFor of [
    (view: View) => new RdbWriter(view, sink, rdbFormat(node.server, 'file')),
    (view: View) => new BaseCommands(view, sink, { stampSeconds: 0 }),
  ]) {
    const passed = new Set<number>();
    const writer = writerFor(readingOnce(keyspace.arena, passed));
    writer.begin(rootsOf(keyspace));
    while (!writer.step(100));
    assert.ok(writer.keys > 200 && passed.size > writer.keys);
  }
});
