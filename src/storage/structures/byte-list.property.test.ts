import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { ByteList } from './byte-list.ts';

test('a list returns and compares the strings that were pushed', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 600, size: 'max' })), (strings) => {
      const list = new ByteList(0);
      for (const bytes of strings) list.push(bytes, 0, bytes.length);
      assert.equal(list.length, strings.length);
      for (const [i, bytes] of strings.entries()) {
        assert.deepEqual(list.view(i), bytes);
        assert.equal(Math.sign(list.compare(0, i)), Buffer.compare(strings[0], bytes));
      }
    }),
  );
});
