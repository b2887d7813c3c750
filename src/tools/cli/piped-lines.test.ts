import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { PipedLines } from './piped-lines.ts';

test('lines are returned byte for byte however they arrive, even an unterminated one', async () => {
  const input = new PassThrough();
  const lines = new PipedLines(input, false);
  for (const byte of Buffer.from('one\n\ntwo \xff\r\nlast', 'latin1')) input.write(Buffer.of(byte));
  input.end();
  const read: (string | undefined)[] = [];
  for (let i = 0; i < 6; i++) read.push(await lines.next(''));
  assert.deepEqual(read, ['one', '', 'two \xff\r', 'last', undefined, undefined]);
});

test('a byte order mark selects the encoding', async () => {
  const text = '\ufeffSET a é\r\nGET a';
  const wide = Buffer.from(text, 'utf16le');
  for (const bytes of [Buffer.from(text), wide, Buffer.from(wide).swap16()]) {
    const lines = new PipedLines(new PassThrough().end(bytes), false);
    const read = [await lines.next(''), await lines.next(''), await lines.next('')];
    assert.deepEqual(read, ['SET a \xc3\xa9\r', 'GET a', undefined]);
  }
});

test('the start of input is detected without consuming it, also by several waiters', async () => {
  const input = new PassThrough();
  const lines = new PipedLines(input, false);
  const waiting = [lines.begun(), lines.begun()];
  input.write('pi');
  await Promise.all(waiting);
  input.end('ng\n');
  assert.equal(await lines.next(''), 'ping');
});
