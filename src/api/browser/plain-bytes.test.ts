import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Bytes, open } from './index.ts';

test('a binary reply has the constructor Uint8Array, and it and its parts decode as text', async (t) => {
  const db = await open();
  t.after(() => db.close());
  await db.call('SET', 'key', 'aé');
  const [[nested]] = await db.transactionBuffer<Bytes[][]>([['MGET', 'key']]);
  for (const bytes of [await db.callBuffer<Bytes>('GET', 'key'), nested]) {
    assert.deepEqual([bytes.constructor, ...bytes], [Uint8Array, 97, 0xc3, 0xa9]);
    assert.equal(bytes.slice(0, 1).constructor, Uint8Array);
    const parts = [bytes.slice(1), bytes.subarray(1).subarray(0), bytes.filter((it) => it > 97)];
    assert.deepEqual(
      [bytes, bytes.map((it) => it), ...parts].map(String),
      'aé aé é é é'.split(' '),
    );
    assert.equal(Reflect.apply(bytes.toString, bytes, ['hex', 1]), 'c3a9');
  }
});
