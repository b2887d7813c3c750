import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import { RequestOutput } from './request-output.ts';

test('a string larger than the buffer, such as a function library, is written whole', () => {
  for (const length of [65_519, 65_520, 65_521, 65_536, 200_000]) {
    let written = '';
    const output = new RequestOutput({
      write(bytes, start, end) {
        written += latin1(bytes, start, end);
      },
    });
    const text = 'x'.repeat(length);
    output.head(1);
    output.text(text);
    output.flush();
    assert(written === `*1\r\n$${length}\r\n${text}\r\n`, `length ${length}`);
  }
});
