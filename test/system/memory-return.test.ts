/** Only the garbage collector frees the arena's chunks, so this test uses the real one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeHost } from '../../src/platforms/node/host.ts';
import { TestServer } from '../../src/server/testing.ts';
import { Arena } from '../../src/storage/memory/arena.ts';
import { PageCopies } from '../../src/storage/memory/pages.ts';

/** A separate function, so that no variable of the suspended test refers to the chunk. */
function releaseAfterSnapshot(arena: Arena, copies: PageCopies): WeakRef<SharedArrayBuffer> {
  const refs: number[] = [];
  while (arena.memory[1] === undefined) refs.push(arena.alloc(1 << 20));
  const chunk = new WeakRef(arena.memory[1]);
  copies.begin();
  copies.end();
  for (const ref of refs) arena.free(ref);
  arena.purge();
  return chunk;
}

test('a chunk that the arena releases after a snapshot is collected', async () => {
  const host = nodeHost();
  const arena = new Arena();
  const copies = new PageCopies(arena);
  const chunk = releaseAfterSnapshot(arena, copies);
  // The target of a WeakRef stays alive until the end of the current turn.
  await new Promise(setImmediate);
  host.releaseMemory();
  assert.ok(chunk.deref() === undefined);
  assert.equal(copies.begin().chunks[1], undefined);
});

function renewAfter(subject: TestServer, commands: string): WeakRef<SharedArrayBuffer> {
  const client = subject.connect();
  for (const line of commands.split(';')) {
    client.ask(...line.replace('#', 'v'.repeat(40_000)).split(' '));
  }
  const { arena } = subject.server.engine.keyspace;
  const chunk = new WeakRef(arena.memory[0]!);
  arena.free(arena.alloc(8 << 20));
  arena.purge();
  subject.server.forgetRequests();
  return chunk;
}

for (const commands of [
  'SET a #;GET a;SET b 1 EX 9;SCAN 0;KEYS *;DUMP a',
  'HSET a f #;HSET b f 1;HGETALL b;HGETALL a',
  'RPUSH a # b;LRANGE a 0 -1;LPOP a',
  'SADD a # b;SMEMBERS a',
  'ZADD a 1 # 2 b;ZRANGE a 0 0',
  'XADD a * f #;XRANGE a - +',
  'JSON.SET a $ ["#"];JSON.GET a $[0]',
]) {
  test(`the old memory of a renewed chunk is collected after ${commands}`, async () => {
    const subject = new TestServer();
    const chunk = renewAfter(subject, commands);
    // A compilation that is in progress can refer to the chunk.
    for (let i = 0; i < 500 && chunk.deref() !== undefined; i++) {
      await new Promise(setImmediate);
      nodeHost().releaseMemory();
    }
    assert.ok(chunk.deref() === undefined);
    assert.equal(subject.connect().ask('EXISTS', 'a'), ':1\r\n');
  });
}
