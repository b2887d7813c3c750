import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asciiLower, asciiUpper, splitOnWhitespace, trimEnds } from './ascii.ts';

const allBytes = String.fromCharCode(...Array.from({ length: 256 }, (_, byte) => byte));

test('only ASCII letters have a case', () => {
  const others = allBytes.replace(/[A-Za-z]/g, '');
  assert.equal(asciiLower(others), others);
  assert.equal(asciiUpper(others), others);
  assert.equal(asciiLower('ABC-xyz \xc9'), 'abc-xyz \xc9');
  assert.equal(asciiUpper('ABC-xyz \xb5\xdf\xff'), 'ABC-XYZ \xb5\xdf\xff');
});

test("only C's whitespace characters are trimmed, or separate words", () => {
  const whitespace = ' \t\n\v\f\r';
  assert.equal(trimEnds(`${whitespace}\xa0l\xc3\xa0${whitespace}`), '\xa0l\xc3\xa0');
  assert.equal(trimEnds('\v\fx\f\r\n', ' \t\r\n'), '\v\fx\f');
  assert.equal(trimEnds(whitespace), '');
  assert.deepEqual(splitOnWhitespace(`${whitespace}a\xa0b${whitespace}c\x85${whitespace}`), [
    'a\xa0b',
    'c\x85',
  ]);
  assert.deepEqual(splitOnWhitespace(whitespace), []);
});
