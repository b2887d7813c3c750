import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { quoteText, splitWords } from '../../common/base/words.ts';

const byteString = fc
  .uint8Array({ maxLength: 40 })
  .map((bytes) => Buffer.from(bytes).toString('latin1'));

test('quoted words round-trip byte for byte', async () => {
  await fc.assert(
    fc.property(fc.array(byteString, { maxLength: 5 }), (words) => {
      assert.deepEqual(splitWords(words.map(quoteText).join(' ')), words);
    }),
  );
});

test('no line makes the reader fail or loop', async () => {
  await fc.assert(
    fc.property(byteString, (line) => {
      const words = splitWords(line);
      assert.ok(words === undefined || words.length <= line.length);
    }),
  );
});
