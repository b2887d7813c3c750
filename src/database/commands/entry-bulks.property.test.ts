/**
 * Tests the WebAssembly code that writes many listpack entries as bulk strings. Its output must
 * equal what the reply writer produces when it writes the elements one at a time.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { ReplyBuffers } from '../../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { Element } from '../../storage/structures/element.ts';
import { headerBytes, nextAt, read } from '../../storage/structures/listpack.ts';
import { Listpacks } from '../../storage/structures/listpack-editor.ts';
import { anyText, testArena } from '../../storage/structures/listpack-twin.test.ts';
import { manyEntries, run, writeMany } from './entry-bulks.ts';
import { replyEntries } from './reply-elements.ts';

const arena = testArena();
const listpacks = new Listpacks(arena);
const element = new Element();

function listpackOf(texts: readonly string[]): number {
  let ref = listpacks.create(0);
  for (const text of texts) ref = listpacks.append(ref, latin1Bytes(text), 0, text.length);
  return ref;
}

/** A writer with pending bytes, so that chunk boundaries fall at varying offsets. */
function writerWith(pendingBytes: number): ReplyWriter {
  const reply = new ReplyWriter(new ReplyBuffers());
  reply.raw(new Uint8Array(pendingBytes), 0, pendingBytes);
  return reply;
}

test('bulk replies match per-entry replies, from any start and with any free space', async () => {
  const texts = fc.array(anyText, { minLength: manyEntries, maxLength: 300, size: 'max' });
  await fc.assert(
    fc.property(texts, fc.nat(40), fc.nat(60_000), (all, skipped, pendingBytes) => {
      const ref = listpackOf(all);
      const count = all.length - Math.min(skipped, all.length - manyEntries);
      let at = headerBytes;
      for (let i = count; i < all.length; i++) at = nextAt(arena, ref, at);
      const expected = writerWith(pendingBytes);
      for (let place = at, left = count; left > 0; place = nextAt(arena, ref, place), left--) {
        read(arena, ref, place, element);
        expected.bulk(element.bytes, element.start, element.end);
      }
      const reply = writerWith(pendingBytes);
      replyEntries(reply, arena, ref, at, count);
      assert.ok(Buffer.from(reply.take()).equals(expected.take()));
      arena.free(ref);
    }),
    { numRuns: 300 },
  );
});

test('WebAssembly writes all strings below 4096 bytes, and reports where it stopped', () => {
  const ref = listpackOf(['a', '-1', 'b'.repeat(4095), 'c'.repeat(4096), 'd']);
  const reply = writerWith(0);
  assert.equal(writeMany(reply, arena, ref, headerBytes, 5), 3);
  read(arena, ref, run.end, element);
  assert.equal(element.end - element.start, 4096);
  assert.equal(reply.length, 7 + 8 + (7 + 4095 + 2));
  assert.equal(writeMany(reply, arena, ref, run.end, 2), 0);
  arena.free(ref);
});
