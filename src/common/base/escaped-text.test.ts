import assert from 'node:assert/strict';
import { isUtf8 } from 'node:buffer';
import { test } from 'node:test';
import { escapedBytes, readEscaped } from './escaped-text.ts';
import { fc } from './fast-check.conformance.ts';

const read = (bytes: Buffer): string => readEscaped(bytes, 0, bytes.length);
const hex = (text: string): string => Buffer.from(escapedBytes(text)).toString('hex');

test('any bytes survive the conversion to a string, and valid UTF-8 is the usual text', async () => {
  const text = fc.string({ unit: 'binary' }).map((one) => Buffer.from(one));
  const awkward = fc
    .constantFrom('efbfbd', 'efbbbf', 'edb280', 'eda0bd', 'f09f9380', 'f09f93', 'c080')
    .map((digits) => Buffer.from(digits, 'hex'));
  await fc.assert(
    fc.property(fc.array(fc.oneof(text, awkward, fc.uint8Array())), (parts) => {
      const bytes = Buffer.concat(parts);
      assert.equal(hex(read(bytes)), bytes.toString('hex'));
      if (isUtf8(bytes)) assert.equal(read(bytes), bytes.toString());
    }),
  );
});

test('a long value survives, and only escapes become single bytes', () => {
  const long = Buffer.from('ff41c3a9f09f9380'.repeat(5000), 'hex');
  assert.equal(hex(read(long)), long.toString('hex'));
  const text = `a${'é📀'.repeat(5000)}`;
  assert.equal(read(Buffer.from(text)), text);
  assert.equal(read(Buffer.concat([Buffer.from(text), Buffer.of(0xff)])), `${text}\udcff`);
  assert.equal(readEscaped(Buffer.from('41ffc3a9', 'hex'), 1, 3), '\udcff\udcc3');
  assert.equal(read(Buffer.from('81a26964', 'hex')), '\udc81\udca2id');
  assert.equal(hex('\udcff\udc7f\ud83d'), 'ffefbfbdefbfbd');
});
