import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Bytes, open } from './index.ts';

test('a binary reply is a plain Uint8Array', async (t) => {
  const db = await open();
  t.after(() => db.close());
  await db.call('SET', 'key', 'aé');
  const [[nested]] = await db.transactionBuffer<Bytes[][]>([['MGET', 'key']]);
  for (const bytes of [await db.callBuffer<Bytes>('GET', 'key'), nested]) {
    assert.deepEqual(bytes, Uint8Array.of(97, 0xc3, 0xa9));
  }
});
