import assert from 'node:assert/strict';
import { test } from 'node:test';
import { argumentBytes, byteText, fileLines, isUnicode, unicodeText } from './byte-text.ts';

test('a non-ASCII word round-trips through its UTF-8 bytes', () => {
  assert.equal(byteText('été'), '\xc3\xa9t\xc3\xa9');
  assert.equal(byteText('a€😀'), 'a\xe2\x82\xac\xf0\x9f\x98\x80');
  assert.equal(unicodeText('a\xe2\x82\xac\xf0\x9f\x98\x80'), 'a€😀');
  assert.equal(byteText('plain'), 'plain');
});

test('text with a replacement character is valid UTF-8, and text that decodes to one is not', () => {
  for (const bytes of ['', 'plain', '\xc3\xa9', 'a\xef\xbf\xbd', '\xef\xbb\xbfa']) {
    assert.equal(isUnicode(bytes), true, JSON.stringify(bytes));
    assert.equal(byteText(unicodeText(bytes)), bytes);
  }
  for (const bytes of ['\xe9', '\xc3', '\xc0\x80', '\xed\xa0\x80', '\xef\xbf\xbd\xff']) {
    assert.equal(isUnicode(bytes), false, JSON.stringify(bytes));
  }
});

test('a lone surrogate becomes a replacement character', () => {
  assert.equal(byteText('\ud83d!'), Buffer.from('\ud83d!', 'utf8').toString('latin1'));
});

test('arguments that are not UTF-8 are read from /proc', () => {
  const kernel = (): string => 'node\0server.js\0--dir\0/tmp/\xe9t\xe9\0';
  assert.deepEqual(argumentBytes(['--dir', '/tmp/\ufffdt\ufffd'], kernel), [
    '--dir',
    '/tmp/\xe9t\xe9',
  ]);
  assert.deepEqual(argumentBytes(['--dir', '/tmp/été'], kernel), [
    '--dir',
    '/tmp/\xc3\xa9t\xc3\xa9',
  ]);
  assert.deepEqual(
    argumentBytes(['\ufffd'], () => ''),
    ['\xef\xbf\xbd'],
  );
});

test('a text file reads the same in any encoding and with any line ending', () => {
  const text = 'port 1\r\n# été 😀\n';
  const bytes = byteText(text);
  const little = Buffer.from(`\ufeff${text}`, 'utf16le');
  const forms = [bytes, `\xef\xbb\xbf${bytes}`, little.toString('latin1')];
  for (const form of [...forms, Buffer.from(little).swap16().toString('latin1')]) {
    assert.equal(fileLines(form), bytes);
  }
  assert.equal(fileLines('port 1\rhz 20\r'), 'port 1\nhz 20\n');
  assert.equal(fileLines(''), '');
});
